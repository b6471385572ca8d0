package ledgerapp

import (
	"slices"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/base/redact"
	"synod/internal/ledgerapp/wire"
)

// The maps of entries (docs/ledger/api.md has their format). Those with one key are overwritten by
// each entry, so their past values are only in the ledger's files.
const (
	recordsMap = "private:synod.record" // one key → record
	tagsMap    = "private:synod.tags"   // listKey → nothing
)

// contentMaps has the maps whose names depend on the type of the ledger.
type contentMaps struct {
	logs  string // collection → contents, as in Azure; or largeMark, or a blank
	large string // one key → contents
}

var contentMapsByType = map[string]contentMaps{
	wire.Private: {"private:confidentialledger.logs", "private:confidentialledger.large"},
	wire.Public:  {"public:confidentialledger.logs", "public:confidentialledger.large"},
}

const (
	// inlineMax is Azure's limit of an entry. Larger contents do not stay in memory, where a million
	// collections would need a terabyte.
	inlineMax = 8 << 10
	largeMark = "\xff" // no UTF-8 text

	separator = "\x00" // in no name
)

var (
	onlyKey    = make([]byte, 8)
	ledgerType = app.ValueWith("public:ccf.gov.synod.ledger_type", app.JSONCodec[string]())
)

// typeOf returns the type of the ledger, or "" if it is not set up.
func typeOf(c *app.Context) string {
	kind, _, err := ledgerType.Get(c.Tx())
	if _, known := contentMapsByType[kind]; err != nil || !known {
		return ""
	}
	return kind
}

// mapsOf is for handlers, which run only in a ledger that is set up.
func mapsOf(c *app.Context) contentMaps { return contentMapsByType[typeOf(c)] }

// record is an entry with the key of its claim.
type record struct {
	redact.Struct
	wire.Entry
	secretKey []byte
	metadata  *wire.Metadata // nil if a node of 0.3.0 wrote the entry
}

func (r record) claim() wire.Claim { return wire.NewClaim(r.CollectionID, r.Contents, r.secretKey) }

// put writes the record, and reads nothing.
func (m contentMaps) put(tx app.Tx, r record) {
	names := strings.Join(append([]string{r.CollectionID}, r.Tags...), separator)
	tx.Put(recordsMap, onlyKey, slices.Concat(r.secretKey, []byte(names)))
	contents := []byte(r.Contents)
	if len(contents) > inlineMax {
		tx.Put(m.large, onlyKey, contents)
		contents = []byte(largeMark)
	}
	tx.Put(m.logs, []byte(r.CollectionID), contents)
}

// decodeRecord reads a value of recordsMap, which has no contents.
func decodeRecord(value []byte) record {
	names := strings.Split(string(value[wire.SecretKeySize:]), separator)
	return record{Entry: wire.Entry{CollectionID: names[0], Tags: names[1:]}, secretKey: value[:wire.SecretKeySize]}
}

// recordIn returns the entry that a transaction has written, if any.
func recordIn(s *app.State) (record, bool) {
	value, ok := s.Get(recordsMap, onlyKey)
	if !ok || isBlank(value) {
		return record{}, false
	}
	r := decodeRecord(value)
	r.TransactionID = s.ID().String()
	if value, ok := s.Get(metadataMap, onlyKey); ok {
		r.metadata = decodeMetadata(value).withTags(r.Tags)
		r.Writer, r.Time = r.metadata.Writer, r.metadata.Time
	}
	for _, m := range contentMapsByType {
		contents, ok := s.Get(m.logs, []byte(r.CollectionID))
		if string(contents) == largeMark {
			contents, ok = s.Get(m.large, onlyKey)
		}
		if ok {
			r.Contents = string(contents)
			return r, true
		}
	}
	return record{}, false
}

// readRecords reads at least the first of some transactions that have written entries.
func readRecords(c *app.Context, seqnos []synod.SeqNo, maxBytes int) ([]record, error) {
	states, err := c.ReadHistory(seqnos, maxBytes)
	records := make([]record, len(states))
	for i, s := range states {
		var ok bool
		if records[i], ok = recordIn(s); !ok {
			return nil, synod.Errorf(500, synod.CodeInternalError, "Transaction %s has no entry that this node can read.", s.ID())
		}
	}
	return records, err
}

// listKey names a list of entries. An empty collection or tag stands for all.
func listKey(collection, tag string) []byte { return []byte(collection + separator + tag) }

// listKeysOf returns the lists in which a record appears.
func listKeysOf(w app.Write) [][]byte {
	r := decodeRecord(w.Value)
	keys := [][]byte{listKey("", ""), listKey(r.CollectionID, "")}
	for _, tag := range r.Tags {
		keys = append(keys, listKey("", tag), listKey(r.CollectionID, tag))
	}
	return keys
}
