package entries

import (
	"cmp"
	"errors"
	"fmt"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/words"
	"synod/internal/ledgerapp/wire"
	"synod/internal/ledgerapp/wire/manifest"
)

// manifestChain checks that the lines of a complete export belong to its manifests, and these to each other. It checks
// no receipt. A part is the entries before a manifest, with that manifest.
type manifestChain struct {
	previous *manifest.Line // the last manifest
	written  synod.TxID     // the transaction that wrote it
	last     synod.TxID     // of the last entry
	open     part           // the entries after the last manifest
}

type part struct {
	manifest.Digest
	firstLine, lastLine int
	first, last         synod.TxID
	withMetadata        int
}

// parseEntry reads a line of a complete export that is no manifest.
func parseEntry(text []byte) (wire.Entry, error) {
	r, err := parseProof(text)
	switch {
	case err != nil && manifest.IsReorderedLine(text):
		return wire.Entry{}, hint.Add(errors.New(`it is a manifest, but "manifest" is not its first key: a tool has reordered the keys`),
			"verify the file as it was exported, or move that key to the front")
	case err != nil:
		return wire.Entry{}, err
	case r.CollectionID == nil || r.Contents == nil || r.TransactionID == "":
		return wire.Entry{}, errors.New("an entry needs the fields collectionId, contents and transactionId")
	case r.Export != nil || r.Receipt != nil || r.ApplicationClaims != nil || r.Metadata != nil || r.State != "":
		return wire.Entry{}, errors.New("it has a receipt or another field that no manifest proves: the file mixes two kinds of export")
	}
	return wire.Entry{CollectionID: *r.CollectionID, Contents: *r.Contents, Tags: r.Tags, TransactionID: r.TransactionID, Time: r.Time, Writer: r.Writer}, nil
}

func (c *manifestChain) addEntry(number int, e wire.Entry) error {
	id, err := parseNext(e.TransactionID, c.last)
	if err != nil {
		return err
	}
	c.last = id
	p := &c.open
	p.Add(e)
	p.firstLine, p.lastLine = cmp.Or(p.firstLine, number), number
	p.first, p.last = cmp.Or(p.first, id), id
	if e.Writer != "" {
		p.withMetadata++
	}
	return nil
}

// addManifest ends a part, and returns it.
func (c *manifestChain) addManifest(l manifest.Line) (part, error) {
	m, p := l.Manifest, c.open
	switch {
	case c.previous == nil && m.Previous != "":
		return p, fmt.Errorf("the start of the export, or an earlier manifest, is missing: this manifest begins at sequence number %d, and continues one that is not before it", m.First)
	case c.previous != nil && m.Previous != c.previous.Manifest.ID():
		return p, fmt.Errorf("this manifest begins at sequence number %d, and does not continue the one before it, which reaches %s: "+
			"a part was removed, repeated or moved, or is from another export", m.First, c.previous.Manifest.Last)
	case p.Entries < m.Entries:
		return p, fmt.Errorf("entries are missing: this manifest proves %s, but the file has %s", words.Counted(m.Entries, "entry"), p.describe())
	case p.Entries > m.Entries:
		return p, fmt.Errorf("entries were added: this manifest proves %s, but the file has %s", words.Counted(m.Entries, "entry"), p.describe())
	case p.Sum() != m.Digest:
		return p, fmt.Errorf("an entry was changed or replaced: this manifest does not prove the %s", p.describe())
	}
	if err := c.checkReach(l); err != nil {
		return p, err
	}
	c.previous = &l
	c.open = part{}
	return p, nil
}

// checkReach refuses what no honest service signs. A key from before a recovery is trusted only for the transactions
// of its time, so whoever has it must not speak of later ones, or change the meaning of a later key's manifest.
func (c *manifestChain) checkReach(l manifest.Line) error {
	own, err := synod.ParseTxID(l.TransactionID)
	switch {
	case err != nil:
		return err
	case !precedes(l.Manifest.End, own):
		return fmt.Errorf("the manifest of transaction %s cannot prove the ledger up to %s", own, l.Manifest.End)
	case !precedes(c.last, own):
		return fmt.Errorf("the manifest of transaction %s cannot prove the entry %s", own, c.last)
	case !precedes(c.written, own):
		return fmt.Errorf("the manifest of transaction %s cannot continue the later one of %s", own, c.written)
	case c.previous != nil && l.Manifest.Query != c.previous.Manifest.Query:
		return errors.New("this manifest has another query than the one before it")
	case c.previous != nil && l.Manifest.Horizon != c.previous.Manifest.Horizon:
		return errors.New("this manifest has another horizon than the one before it")
	}
	c.written = own
	return nil
}

// describe counts the entries, and names their lines.
func (p *part) describe() string {
	switch p.Entries {
	case 0:
		return "none before it"
	case 1:
		return fmt.Sprintf("1 in line %d", p.firstLine)
	}
	return fmt.Sprintf("%d in lines %d to %d", p.Entries, p.firstLine, p.lastLine)
}

// precedes reports whether one history can have a before b.
func precedes(a, b synod.TxID) bool { return a.SeqNo < b.SeqNo && a.View <= b.View }
