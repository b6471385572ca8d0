package ledgercheck

import (
	"encoding/json"
	"fmt"
	"slices"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// Of an entry that retention has removed, a pruned file has only the leaf. A leaf does not show what its entry was, so a
// host could remove a vote too, and each signature would still verify. The service therefore records how many entries
// it keeps. A host cannot add a kept entry, because each must have its signed leaf. So if the files have as many as
// the service has recorded, none is missing.

// Pruned says which entries the files lack, and which record of the service allows that.
type Pruned struct {
	First   synod.SeqNo `json:"first"`
	Last    synod.SeqNo `json:"last"`
	Entries uint64      `json:"entries"` // how many from First to Last are gone

	Horizon    synod.SeqNo `json:"horizon"`
	RecordedAt synod.TxID  `json:"recorded_at"` // the transaction that has moved the horizon there
}

// Describe says it in one line.
func (p *Pruned) Describe() string {
	return fmt.Sprintf("retention has removed %d of the entries %d to %d. That all of them were the application's, and none a vote, rests on the service's record in %s",
		p.Entries, p.First, p.Last, p.RecordedAt)
}

// Unproven is the error for pruned files that may lack more than the service has let go.
type Unproven struct {
	Text string
	Hint string
}

// Error returns the text.
func (u *Unproven) Error() string { return u.Text }

// Tally is what a run has found out about retention. Its JSON is part of a checkpoint.
type Tally struct {
	First   synod.SeqNo `json:"first,omitempty"` // these three are those of Pruned
	Last    synod.SeqNo `json:"last,omitempty"`
	Entries uint64      `json:"entries,omitempty"`

	Record record `json:"record"`
	// Marks has the counts that a later row may name, in order. The last one is that of the last entry.
	Marks []mark `json:"marks"`
	// Unsure has the removed entries between two views. Nothing shows in which one they were.
	Unsure []span `json:"unsure,omitempty"`
}

// record is what the service has written about retention so far, compared with the files.
type record struct {
	Horizon    synod.SeqNo `json:"horizon,omitempty"`
	RecordedAt synod.TxID  `json:"recorded_at,omitzero"`

	// A run that begins after the first entry does not know how many were kept before. The first row that it can check
	// tells: Earlier is that number. All later rows must agree, and so prove the entries between From and To.
	Anchored bool        `json:"anchored,omitempty"`
	Earlier  uint64      `json:"earlier,omitempty"`
	From     synod.SeqNo `json:"from,omitempty"`
	To       synod.SeqNo `json:"to,omitempty"`
	Wrong    string      `json:"wrong,omitempty"` // about the first row that disagrees
}

type span struct {
	First synod.SeqNo `json:"first"`
	Last  synod.SeqNo `json:"last"`
}

// tally makes a Tally of the entries of one run.
type tally struct {
	Tally
	kept  keptSet
	inUse bool       // the ledger has anything of retention
	whole synod.TxID // the last entry that is not removed
}

// newTally begins after an entry. from is nil without a checkpoint, and if its ledger had nothing of retention.
func newTally(last synod.TxID, from *Checkpoint) (*tally, error) {
	after := last.SeqNo
	if from == nil || from.Retention == nil {
		start := mark{SeqNo: after}
		return &tally{Tally: Tally{Record: record{Anchored: after == 0}, Marks: []mark{start}}, kept: newKeptSet([]mark{start}), whole: last}, nil
	}
	saved := *from.Retention
	if len(saved.Marks) == 0 || saved.Marks[len(saved.Marks)-1].SeqNo != after {
		return nil, fmt.Errorf("the checkpoint is unusable: it has no count of the kept entries up to %d", after)
	}
	saved.Marks = slices.Clip(saved.Marks)
	saved.Unsure = slices.Clip(saved.Unsure)
	return &tally{Tally: saved, kept: newKeptSet(saved.Marks), inUse: true, whole: last}, nil
}

// saved returns the state between two files. Without retention it is nil, so that earlier releases can read the checkpoint.
func (t *tally) saved() *Tally {
	if !t.inUse {
		return nil
	}
	saved := t.Tally
	return &saved
}

// add takes the next entry with its public writes. A run needs the proof only for removed entries that it wants.
func (t *tally) add(e *ledger.Entry, maps []kv.MapWrites, wanted bool) {
	seqno := e.TxID.SeqNo
	t.kept.add(ledger.AreKept(maps))
	if e.Pruned {
		t.addRemoved(seqno, wanted)
		return
	}
	if seqno > t.whole.SeqNo+1 && e.TxID.View != t.whole.View {
		t.Unsure = append(t.Unsure, span{t.whole.SeqNo + 1, seqno - 1})
	}
	t.whole = e.TxID
	for _, m := range maps {
		switch m.Name {
		case tables.Retention:
			t.inUse = true
		case tables.KeptCounts:
			t.inUse = true
			t.compareRows(e.TxID, m.Writes)
		case tables.Horizon:
			t.inUse = true
			t.moveHorizon(e.TxID, m.Writes)
		}
	}
}

func (t *tally) addRemoved(seqno synod.SeqNo, wanted bool) {
	t.inUse = true
	if !wanted {
		return
	}
	if t.First == 0 {
		t.First = seqno
	}
	t.Last = seqno
	t.Entries++
}

// endFile notes the entries of a file for which the service may record a count after the next checkpoint.
func (t *tally) endFile(c ledger.Chunk) {
	for _, seqno := range []synod.SeqNo{c.Pruned, c.Last} {
		count, known := t.kept.upTo(seqno)
		if known && seqno > t.Marks[len(t.Marks)-1].SeqNo {
			t.Marks = append(t.Marks, mark{seqno, count})
		}
	}
	for len(t.Marks) > 1 && t.Marks[0].SeqNo < t.Record.To { // the horizon only moves forward
		t.Marks = t.Marks[1:]
	}
}

// compareRows passes over rows that it cannot read or check. They prove nothing, and the replay of governance reports the former.
func (t *tally) compareRows(id synod.TxID, rows []kv.Write) {
	r := &t.Record
	for _, row := range rows {
		seqno, recorded, ok := tables.ParseKeptCount(row.Key, row.Value)
		counted, known := t.kept.upTo(seqno)
		switch {
		case !ok || !known || seqno >= id.SeqNo || r.Wrong != "":
		case !r.Anchored && recorded >= counted:
			r.Anchored, r.Earlier = true, recorded-counted
			r.From, r.To = seqno, seqno
		case r.Anchored && recorded == r.Earlier+counted:
			r.From, r.To = min(r.From, seqno), max(r.To, seqno)
		default:
			r.Wrong = fmt.Sprintf("in %s, the service has recorded that it keeps %d of the entries up to %d, but the files have %d", id, recorded, seqno, r.Earlier+counted)
		}
	}
}

func (t *tally) moveHorizon(id synod.TxID, rows []kv.Write) {
	for _, row := range rows {
		var horizon tables.HorizonRecord
		err := json.Unmarshal(row.Value, &horizon)
		if err == nil && slices.Equal(row.Key, tables.UnitKey()) && horizon.SeqNo > t.Record.Horizon && horizon.SeqNo < id.SeqNo {
			t.Record.Horizon, t.Record.RecordedAt = horizon.SeqNo, id
		}
	}
}

// count is Entry.KeptUpTo.
func (t *tally) count(seqno synod.SeqNo) (uint64, bool) {
	counted, known := t.kept.upTo(seqno)
	return t.Record.Earlier + counted, known && t.Record.Anchored
}

const (
	hintLaterFiles = "the record comes after the pruned files: add the later files, or run synod ledger download again. If the service has no such record, the host has removed entries"
	hintOtherCopy  = "get these files from another node or a backup, and tell the members"
)

// prove returns an *Unproven unless the signed record allows all that the files lack. Without removed entries, the result is nil.
func (t *tally) prove(signed record) (*Pruned, error) {
	lack := fmt.Sprintf("pruned files lack entries between %d and %d", t.First, t.Last)
	switch {
	case t.Entries == 0:
		return nil, nil //nolint:nilnil // a whole ledger needs no proof
	case signed.Wrong != "":
		return nil, &Unproven{"pruned files lack a transaction that must stay, such as a vote: " + signed.Wrong, hintOtherCopy}
	case signed.Horizon == 0:
		return nil, &Unproven{lack + ", but the signed entries have no record of a horizon", hintLaterFiles}
	case signed.Horizon < t.Last:
		return nil, &Unproven{fmt.Sprintf("%s, but the signed entries record a horizon only at %d", lack, signed.Horizon), hintLaterFiles}
	case !signed.Anchored || signed.From >= t.First:
		return nil, &Unproven{
			fmt.Sprintf("%s, and the service has recorded no count of kept entries where this run begins, so a vote could be among them", lack),
			"verify the ledger from its first entry, without a checkpoint",
		}
	case signed.To < t.Last:
		return nil, &Unproven{lack + ", but no signed count of kept entries reaches that far, so a vote could be among them", hintLaterFiles}
	}
	return &Pruned{First: t.First, Last: t.Last, Entries: t.Entries, Horizon: signed.Horizon, RecordedAt: signed.RecordedAt}, nil
}

// provePruned is prove with the record at the last good signature. Anybody could have written later rows.
func (d *reader) provePruned() (*Pruned, error) {
	var signed record
	if d.signatures.good != nil {
		signed = d.signatures.good.record
	}
	return d.tally.prove(signed)
}

// knowsViewOf refuses a wanted transaction of which the files show only the sequence number.
func (t *tally) knowsViewOf(wanted synod.TxID) error {
	if !slices.ContainsFunc(t.Unsure, func(s span) bool { return s.First <= wanted.SeqNo && wanted.SeqNo <= s.Last }) {
		return nil
	}
	return &Mismatch{
		fmt.Sprintf("retention has removed entry %d, and the view has changed around it, so the files do not show whether it was %s", wanted.SeqNo, wanted),
		"name a later transaction",
	}
}
