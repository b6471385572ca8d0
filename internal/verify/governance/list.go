package governance

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/segment"
	"synod/internal/store/tables"
)

// Nodes serve the history of governance from a list that earlier primaries have recorded. A primary with bad code could
// leave out its own admission, and honest nodes would then hide it for ever. So the replay compares each new segment of
// that list with the transactions that it has read itself.

// list has what the replay needs for that. A checkpoint stores it as JSON.
type list struct {
	// Terms has the transactions of each term, by the term in hex.
	Terms map[string][]synod.SeqNo `json:"terms"`
	// Blocks has the blocks since the last segment, by their transactions.
	Blocks map[synod.SeqNo][]byte `json:"blocks"`
}

func newList() list { return list{Terms: map[string][]synod.SeqNo{}, Blocks: map[synod.SeqNo][]byte{}} }

var listPrefix = segment.PrefixOf(tables.ListVersion)

// note records the terms and the block of a transaction.
func (l *list) note(seqno synod.SeqNo, maps []kv.MapWrites) {
	for _, m := range maps {
		if len(m.Writes)+len(m.Removes) == 0 {
			continue
		}
		for _, term := range tables.ListTerms(m.Name) {
			key := hex.EncodeToString(segment.Shorten([]byte(term)))
			l.Terms[key] = append(l.Terms[key], seqno)
		}
		if m.Name == tables.ListBlocks && len(m.Writes) == 1 && string(m.Writes[0].Key) == string(listPrefix[:]) {
			l.Blocks[seqno] = slices.Clone(m.Writes[0].Value)
		}
	}
}

// checkList checks the segments that a transaction adds. It reads the rows as nodes do, so no odd row escapes it.
func (t *transaction) checkList() {
	m := t.writes(tables.ListSegments)
	if m == nil {
		return
	}
	before := segment.ReadDirectory(t.before, tables.ListSegments, listPrefix)
	tx := t.store.Begin()
	defer tx.Release()
	tx.Apply(&kv.WriteSet{Maps: []kv.MapWrites{*m}})
	after := segment.ReadDirectory(tx, tables.ListSegments, listPrefix)
	if after.Equal(before) {
		return // the rows are of another version, which nodes of this release do not use
	}
	known := map[segment.Ref]bool{}
	for _, ref := range before.Refs {
		known[ref] = before.Salt == after.Salt
	}
	for _, ref := range after.Refs {
		if known[ref] {
			continue
		}
		err := t.list.check(after.Salt, ref, known)
		if ref.To >= t.id.SeqNo {
			err = errors.New("it names transactions that did not exist yet")
		}
		if err != nil {
			t.found(Violation, tables.ListSegments, "", "the list of governance for the transactions %d to %d is wrong, so nodes may hide some of them: %s", ref.From, ref.To, err)
		}
	}
	clear(t.list.Blocks)
}

// check compares a segment with the ledger. checked has the segments that may be its children.
func (l *list) check(salt segment.Salt, ref segment.Ref, checked map[segment.Ref]bool) error {
	s, err := segment.Open(salt, ref, l.block)
	if err != nil {
		return err
	}
	for _, child := range s.Children {
		if !checked[child] {
			return fmt.Errorf("its part from %d to %d was never recorded", child.From, child.To)
		}
	}
	for key, all := range l.Terms {
		term, _ := hex.DecodeString(key) // note has encoded it
		err = leadsTo(s, term, within(all, ref.Range))
		if err != nil {
			return err
		}
	}
	return nil
}

// leadsTo returns an error unless a search of a segment for a term finds these transactions. Further ones do no harm,
// because a node reads each transaction that it reports.
func leadsTo(s *segment.Segment, term []byte, wanted []synod.SeqNo) error {
	if len(wanted) == 0 {
		return nil
	}
	var found []synod.SeqNo
	var may [segment.FanIn]bool
	var err error
	if s.Level == 0 {
		found, err = s.Find(nil, term, s.Range)
	} else {
		may, err = s.MayHave([][]byte{term})
	}
	if err != nil {
		return err
	}
	for _, seqno := range wanted {
		_, isFound := slices.BinarySearch(found, seqno)
		child := slices.IndexFunc(s.Children, func(child segment.Ref) bool { return child.To >= seqno })
		if !isFound && (child < 0 || !may[child]) {
			return fmt.Errorf("it leaves out transaction %d", seqno)
		}
	}
	return nil
}

// block implements segment.Get.
func (l *list) block(at segment.Pointer) ([]byte, error) {
	return l.Blocks[at.SeqNo], at.Check(l.Blocks[at.SeqNo])
}

// within returns the part of an ascending list that is in a range.
func within(all []synod.SeqNo, r segment.Range) []synod.SeqNo {
	first, _ := slices.BinarySearch(all, r.From)
	rest := all[first:]
	end := slices.IndexFunc(rest, func(seqno synod.SeqNo) bool { return seqno > r.To })
	if end < 0 {
		return rest
	}
	return rest[:end]
}
