package ledgerapp

import (
	"crypto/rand"
	"encoding/json"
	"time"

	"synod"
	"synod/app"
	"synod/internal/ledgerapp/wire"
	"synod/internal/ledgerapp/wire/manifest"
)

// manifestMap has one key, with the JSON of a manifest. Only a reset reads it from the store, and a manifest
// is only about committed transactions, so it conflicts with no append.
const manifestMap = "private:synod.manifest"

type newManifest struct {
	selection
	Previous string `query:"previous,optional" json:"-"`
}

// query returns the selection without its end, which moves when an export is extended.
func (in newManifest) query() (manifest.Query, error) {
	q := manifest.Query{Tag: in.Tag, Writer: in.Writer}
	if !in.All {
		q.CollectionID = in.collection()
	}
	since, until, err := in.times()
	if in.Since != "" {
		q.Since = since.UTC().Format(time.RFC3339Nano)
	}
	if in.Until != "" {
		q.Until = until.UTC().Format(time.RFC3339Nano)
	}
	if err == nil && in.Writer != "" {
		err = wire.CheckName("writer", in.Writer, nameMax)
	}
	if err == nil && in.From != "" {
		var from synod.TxID
		from, err = parseID(in.From)
		q.From = from.SeqNo
	}
	return q, err
}

func (l *ledger) writeManifest(c *app.Context, in newManifest) (manifest.Manifest, error) {
	m, err := beginManifest(c, in)
	if err != nil {
		return m, err
	}
	if err := l.fillManifest(c, in.selection, &m); err != nil {
		return m, err
	}
	value, err := json.Marshal(m)
	if err != nil {
		return m, err
	}
	c.Tx().Put(manifestMap, onlyKey, value)
	c.Claim(m.ClaimsDigest())
	return m, nil
}

// beginManifest returns a manifest without the fields that depend on its entries.
func beginManifest(c *app.Context, in newManifest) (manifest.Manifest, error) {
	q, err := in.query()
	m := manifest.Manifest{Query: q, First: max(q.From, 1), End: c.Node().Committed(), Salt: rand.Text()}
	if err == nil && in.To != "" {
		m.End, err = committedID(c, in.To)
	}
	if err == nil {
		err = checkKept(c, m.End.SeqNo)
	}
	if err != nil {
		return m, err
	}
	if in.Previous == "" && q.From == 0 {
		m.Horizon = c.Horizon().SeqNo
		m.First = m.Horizon + 1
	}
	if in.Previous == "" {
		return m, checkKept(c, m.First)
	}
	previous, err := manifestAt(c, in.Previous)
	switch {
	case err != nil:
		return m, err
	case previous.Query != q:
		return m, badQuery("The manifest %s has another query. Repeat its parameters, or leave previous out to begin a new export.", in.Previous)
	case m.End.SeqNo < previous.Last.SeqNo:
		return m, badQuery("The range ends at %s, but the manifest %s already reaches %s.", m.End, in.Previous, previous.Last)
	}
	m.First = max(m.First, previous.Last.SeqNo+1)
	m.Previous = previous.ID()
	m.Horizon = previous.Horizon
	return m, checkKept(c, m.First)
}

// manifestAt reads a manifest from this ledger. One that the client sent could be of another ledger, or of a
// history that a recovery has lost.
func manifestAt(c *app.Context, transaction string) (m manifest.Manifest, _ error) {
	id, err := committedID(c, transaction)
	if err != nil {
		return m, err
	}
	states, err := c.ReadHistory([]synod.SeqNo{id.SeqNo}, 0)
	if err != nil {
		return m, err
	}
	value, ok := states[0].Get(manifestMap, onlyKey)
	if !ok || isBlank(value) {
		return m, badQuery("Transaction %s wrote no manifest. Set previous to the transaction of the export's last manifest.", id)
	}
	err = json.Unmarshal(value, &m)
	return m, err
}

// fillManifest reads as many entries as a manifest holds.
func (l *ledger) fillManifest(c *app.Context, in selection, m *manifest.Manifest) error {
	_, until, err := in.times()
	if err != nil {
		return err
	}
	s := search{lists: l.listsOf(entryRange{selection: in}), from: m.First, to: m.End.SeqNo}
	parts, passed, err := l.splitByTimes(c, in, s)
	if err != nil {
		return err
	}
	// Only an entry shows that until has passed. The host's clock does not, because it can be set back. But it must
	// agree: no reset goes back into a closed period, so a reader could otherwise make a wrong time last.
	m.Closed = passed && !c.Now().Before(until)
	rest, resume, err := runAll(c, parts, manifest.EntriesMax+1)
	if err != nil {
		return err
	}
	var d manifest.Digest
	for len(rest) > 0 && !d.Full() {
		records, err := readRecords(c, rest[:min(len(rest), wire.PageMax)], pageBytes)
		if err != nil {
			return err
		}
		for i := 0; i < len(records) && !d.Full(); i++ {
			d.Add(records[i].Entry)
			rest = rest[1:]
		}
	}
	m.Entries, m.Digest = d.Entries, d.Sum()
	if len(rest) > 0 {
		resume = rest[0]
	}
	m.Last = m.End
	if resume != 0 {
		m.Last = idOf(c, resume-1)
	}
	return nil
}
