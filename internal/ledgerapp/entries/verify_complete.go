package entries

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"
	"strconv"
	"strings"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/ledgerapp/wire"
	"synod/internal/ledgerapp/wire/manifest"
)

// Completeness says that a file has all entries that match a query, up to a transaction, and no others.
type Completeness struct {
	Query  manifest.Query `json:"query"`
	UpTo   synod.TxID     `json:"upTo"`
	Closed bool           `json:"closed"` // no later entry can match
	// Horizon limits the claim: the members had let the entries up to here go before the export began.
	Horizon synod.SeqNo `json:"horizon,omitempty"`
}

// DescribeQuery returns the entries that a query selects, in words. It quotes what the exporter chose, which
// could otherwise pass for more of the sentence.
func DescribeQuery(q manifest.Query) string {
	words := []string{"all collections"}
	if q.CollectionID != "" {
		words = []string{"the collection " + strconv.Quote(q.CollectionID)}
	}
	if q.Tag != "" {
		words = append(words, "only with the tag "+strconv.Quote(q.Tag))
	}
	if q.Writer != "" {
		words = append(words, "only of the writer "+strconv.Quote(q.Writer))
	}
	if q.Since != "" {
		words = append(words, "since "+q.Since)
	}
	if q.Until != "" {
		words = append(words, "before "+q.Until)
	}
	if q.From != 0 {
		words = append(words, fmt.Sprintf("from sequence number %d", q.From))
	}
	return strings.Join(words, ", ")
}

// beginsComplete reports whether a file with this first line can verify only by manifests.
func beginsComplete(text []byte) bool {
	_, err := parseEntry(text)
	return err == nil || manifest.IsLine(text) || manifest.IsReorderedLine(text)
}

// completeFile verifies a complete export.
type completeFile struct {
	*verifier
	manifestChain
	result       *Verified
	manifestLine int // the number of the last one
}

func (f *completeFile) add(batch []line) error {
	entries := make([]wire.Entry, len(batch))
	good, fault := inParallel(len(batch), runtime.GOMAXPROCS(0), func(i int) (err error) {
		if !manifest.IsLine(batch[i].text) {
			entries[i], err = parseEntry(batch[i].text)
		}
		return err
	})
	for i, l := range batch[:good] {
		var err error
		if manifest.IsLine(l.text) {
			err = f.endPart(l)
		} else {
			err = f.addEntry(l.number, entries[i])
			f.result.countPack(entries[i])
		}
		if err != nil {
			return LineError{l.number, err}
		}
	}
	if fault != nil {
		return LineError{batch[good].number, fault}
	}
	return nil
}

func (f *completeFile) endPart(l line) error {
	parsed, err := manifest.ParseLine(l.text)
	if err != nil {
		return err
	}
	signer, err := f.verifyManifest(parsed)
	if err != nil {
		return err
	}
	p, err := f.addManifest(parsed)
	if err != nil {
		return err
	}
	f.manifestLine = l.number
	v := f.result
	v.Entries += p.Entries
	v.WithMetadata += p.withMetadata
	v.First = cmp.Or(v.First, p.first)
	v.Last = f.last
	v.addSigned(SignedRun{Signer: signer, Entries: p.Entries, First: p.first, Last: p.last})
	return nil
}

// end checks that the file ends where its export did.
func (f *completeFile) end() error {
	const resume = "if the export was interrupted, run it again with --complete"
	switch {
	case f.previous == nil:
		return LineError{f.open.firstLine, hint.Add(errors.New("it has no receipt, and no manifest follows"), "export with --complete or --receipts; "+resume)}
	case f.open.Entries > 0:
		return LineError{f.open.firstLine, hint.Add(
			fmt.Errorf("no manifest proves the last entries, %s: they were added, or the end of the export is missing", f.open.describe()), resume)}
	}
	m := f.previous.Manifest
	if !m.EndsExport() {
		return LineError{f.manifestLine, hint.Add(
			fmt.Errorf("the end of the export is missing: this manifest reaches %s, but the export goes on to %s", m.Last, m.End), resume)}
	}
	f.result.Unproven = []string{}
	f.result.Complete = &Completeness{Query: m.Query, UpTo: m.End, Closed: m.Closed, Horizon: m.Horizon}
	return nil
}
