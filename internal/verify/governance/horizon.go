package governance

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// The primary moves the horizon by itself, and what is below it is gone for ever. So each move must follow from the
// members' vote for retention. Package ledgercheck proves that pruned files lack only what that horizon allows.

// keptCounter is ledgercheck.Entry.KeptUpTo.
type keptCounter func(synod.SeqNo) (count uint64, known bool)

// checkKeptCounts also runs for a whole ledger: a wrong row would later let a host leave out a vote.
func (t *transaction) checkKeptCounts() {
	m := t.writes(tables.KeptCounts)
	if m == nil {
		return
	}
	for _, key := range m.Removes {
		t.found(Violation, tables.KeptCounts, string(key), "a count of kept transactions was removed")
	}
	for _, w := range m.Writes {
		seqno, recorded, ok := tables.ParseKeptCount(w.Key, w.Value)
		old, existed := t.before.Get(tables.KeptCounts, w.Key)
		counted, known := t.keptUpTo(seqno)
		switch {
		case !ok || seqno >= t.id.SeqNo:
			t.found(Violation, tables.KeptCounts, string(w.Key), "the row is no count of earlier transactions")
		case existed && !bytes.Equal(old, w.Value):
			t.found(Violation, tables.KeptCounts, string(w.Key), "the count of kept transactions up to %d was changed to %d", seqno, recorded)
		case known && recorded != counted:
			t.found(Violation, tables.KeptCounts, string(w.Key), "the service has recorded that it keeps %d transactions up to %d, but the ledger has %d", recorded, seqno, counted)
		}
	}
}

const movedHorizon = "moved the horizon of retention to entry "

// checkHorizon checks a move of the horizon.
func (t *transaction) checkHorizon() {
	if t.writes(tables.Horizon) == nil {
		return
	}
	var next tables.HorizonRecord
	value, _ := t.unitValue(tables.Horizon)
	err := json.Unmarshal(value, &next)
	if err != nil || next.SeqNo >= t.id.SeqNo {
		t.found(Violation, tables.Horizon, "", "the horizon was removed, or names no earlier transaction")
		return
	}
	t.reportMove(next.SeqNo)
	// A row that cannot be read allows nothing.
	last, _, _ := tables.GetJSON[tables.HorizonRecord](t.before, tables.Horizon, tables.UnitKey())
	policy, _, _ := tables.GetJSON[tables.RetentionPolicy](t.before, tables.Retention, tables.UnitKey())
	votedAt, _ := t.before.VersionOfPreviousWrite(tables.Retention, tables.UnitKey())
	switch {
	case next.SeqNo < last.SeqNo:
		t.found(Violation, tables.Horizon, "", "the horizon moves back from %d to %d", last.SeqNo, next.SeqNo)
	case next.SeqNo <= policy.UpTo && next.SeqNo < votedAt:
	case policy.PeriodSeconds > 0:
		t.ages.Moves = append(t.ages.Moves, move{t.id, next.SeqNo, policy.PeriodSeconds})
	default:
		t.found(Violation, tables.Horizon, "", "the horizon moves to %d, but no vote for retention that is in force allows that", next.SeqNo)
	}
	if !t.hasKeptCount(next) {
		t.found(Violation, tables.Horizon, "", "the horizon says that %d transactions up to %d are kept, but %s has no such row", next.Kept, next.SeqNo, tables.KeptCounts)
	}
}

// reportMove replaces the last event if that is a move too, because a period moves the horizon again and again.
func (t *transaction) reportMove(to synod.SeqNo) {
	events := t.report.Events
	if len(events) > 0 && strings.HasPrefix(events[len(events)-1].What, movedHorizon) {
		t.report.Events = events[:len(events)-1]
	}
	t.event(Event{What: fmt.Sprint(movedHorizon, to), Tables: []string{tables.Horizon}})
}

// hasKeptCount reports whether the count in a horizon is in its row, after the transaction.
func (t *transaction) hasKeptCount(h tables.HorizonRecord) bool {
	key := tables.SeqNoKey(h.SeqNo)
	value, written := rowsOf(t.maps)[row{tables.KeptCounts, string(key)}]
	if !written {
		value, _ = t.before.Get(tables.KeptCounts, key)
	}
	var count uint64
	err := json.Unmarshal(value, &count)
	return err == nil && count == h.Kept
}

// ages knows roughly how old entries are, from the times in signatures. Clocks differ between nodes and can be set, so each
// doubt makes an entry older. A checkpoint stores it as JSON.
type ages struct {
	// Since ascends in both fields. The entries from one element up to the next may be as old as its time.
	Since []since `json:"since,omitempty"`
	Last  int64   `json:"last,omitempty"` // the time of the last signature
	// Moves rely on a period, and wait for the next signature. A quiet service may have no recent one before them.
	Moves []move `json:"moves,omitempty"`
}

type since struct {
	SeqNo synod.SeqNo `json:"seqno"`
	Time  int64       `json:"time"`
}

type move struct {
	TxID          synod.TxID  `json:"transaction_id"`
	To            synod.SeqNo `json:"to"`
	PeriodSeconds int64       `json:"period_seconds"`
}

// All three are in seconds.
const (
	clockSlack = 5 * 60 // how much two nodes' clocks may differ
	// The replay notes a time once in a sixteenth of the period, but within these limits.
	ageStepMin = 60
	ageStepMax = 24 * 60 * 60
)

// noteTime takes a signature, after the store has it, and judges the moves that wait for one.
func (r *replay) noteTime(e *ledger.Entry) {
	a := &r.ages
	moves := a.Moves
	a.Moves = nil
	signature, _, err := cose.ParseLedgerSignature(check.Decode(e).ServiceSignature())
	if err != nil || signature.IssuedAt <= 0 {
		return // the signatures of CCF before 6.0 have no time
	}
	now := max(a.Last, signature.IssuedAt)
	a.add(e.TxID.SeqNo, signature.IssuedAt, r.ageStep())
	for _, m := range moves {
		i := a.indexOf(m.To)
		if i < 0 {
			continue
		}
		age := now - a.Since[i].Time
		if age < m.PeriodSeconds-clockSlack {
			r.report.Findings = append(r.report.Findings, Finding{
				TxID: m.TxID, Kind: Violation, Table: tables.Horizon,
				Text: fmt.Sprintf("the horizon moves to %d, which by the signatures' times is at most %s old, but members have voted for a period of %d seconds",
					m.To, time.Duration(age)*time.Second, m.PeriodSeconds),
			})
		}
		a.Since = a.Since[i:]
	}
}

func (r *replay) ageStep() int64 {
	tx := r.store.Begin()
	defer tx.Release()
	policy, _, err := tables.GetJSON[tables.RetentionPolicy](tx, tables.Retention, tables.UnitKey())
	if err != nil || policy.PeriodSeconds <= 0 {
		return ageStepMax
	}
	return min(max(policy.PeriodSeconds/16, ageStepMin), ageStepMax)
}

func (a *ages) add(seqno synod.SeqNo, at, step int64) {
	a.Last = at
	last := len(a.Since) - 1
	switch {
	case last < 0 || at-a.Since[last].Time >= step:
		a.Since = append(a.Since, since{seqno, at})
	case at < a.Since[last].Time: // the clock went back, so the later times before it may have been wrong
		i := slices.IndexFunc(a.Since, func(s since) bool { return s.Time >= at })
		a.Since = append(a.Since[:i], since{a.Since[i].SeqNo, at})
	}
}

// indexOf returns the element of Since for an entry, or -1 for one before the first signature with a time.
func (a *ages) indexOf(seqno synod.SeqNo) int {
	next := slices.IndexFunc(a.Since, func(s since) bool { return s.SeqNo > seqno })
	if next < 0 {
		next = len(a.Since)
	}
	return next - 1
}
