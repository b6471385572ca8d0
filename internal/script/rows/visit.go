package rows

import (
	"bytes"
	"slices"

	"synod/internal/base/tuple"
)

// The first byte of a key among the findings of a check. See findings.ts.
const (
	futureTuple = 3
	futureShard = 4
	tooLarge    = 5
)

func findingOf(kind byte, id string) []byte { return tuple.AppendText([]byte{kind}, []byte(id)) }

// rowsAtOnce is small, because a step conflicts with the writes of all rows that it has read.
const rowsAtOnce = 8

// Step is what is left of one step of a table's job.
type Step struct {
	From        []byte // the first key
	Rows, Bytes int    // it takes no further row once it has had so many
	// IsRewrite selects the phase. The other one is the check, which changes only the findings.
	IsRewrite bool
	// Building has the IDs of the views that are not ready.
	Building []string
}

// Visited is the result of Visit.
type Visited struct {
	// HasNext says that the step is full, or that the row at Next is not a usual one.
	HasNext     bool
	Next        []byte
	Rows, Bytes int
	// Differs says whether any row is stored otherwise than the running code would store it.
	Differs bool
	// Stale has the IDs of the views in which a row has another share than the running code gives it.
	Stale []string
}

type visit struct {
	*Table
	h    Host
	step Step
	Visited
}

// Visit checks or rewrites rows in the order of their keys.
func (t *Table) Visit(h Host, step Step) Visited {
	v := visit{Table: t, h: h, step: step}
	from := step.From
	for {
		entries := h.Range(t.name, from, []byte{tuple.Escape}, false, rowsAtOnce)
		for _, e := range entries {
			isFull := v.Rows >= step.Rows || v.Bytes >= step.Bytes
			if isFull || !v.take(e.Key, e.Value) {
				v.HasNext, v.Next = true, e.Key
				return v.Visited
			}
			v.Rows++
			v.Bytes += len(e.Value)
		}
		if len(entries) < rowsAtOnce {
			return v.Visited
		}
		from = slices.Concat(entries[rowsAtOnce-1].Key, []byte{0})
	}
}

// take reports whether the row is a usual one.
func (v *visit) take(key, value []byte) bool {
	old, e, ok := v.plan(key, value)
	if !ok {
		return false
	}
	exchanges := exchangesOf(v.h, old.shares, e.shares)
	differs := old.version != v.version || len(exchanges) > 0
	switch {
	case !v.step.IsRewrite:
		ok = v.check(key, e.shares, exchanges, differs)
	case differs:
		e.writtenAt, e.from = v.writtenAt(v.h, key, old), old.version
		size, err := v.replace(v.h, key, old.shares, e)
		v.Bytes += size
		ok = err == nil
	}
	v.Differs = v.Differs || ok && differs
	return ok
}

// plan returns a row as it is stored, and as the running code would store it.
func (v *visit) plan(key, value []byte) (old, e envelope, ok bool) {
	old, err := unpack(v.h, value)
	if err != nil || old.version == 0 || old.version > v.version {
		return old, e, false
	}
	row := old.row
	if old.version < v.version {
		row, ok = v.h.Upgrade(row, old.version, key)
		if !ok {
			return old, e, false
		}
	}
	own, e, ok := v.derive(v.h, row)
	return old, e, ok && bytes.Equal(own, key)
}

func (v *visit) check(key []byte, shares []share, exchanges []exchange, differs bool) bool {
	if differs {
		_, isTooLarge := v.h.Get(v.findings, slices.Concat([]byte{tooLarge}, key))
		if isTooLarge {
			return false
		}
	}
	stale := v.staleAfter(exchanges)
	future, ok := v.futureEntries(key, shares, stale)
	if !ok {
		return false
	}
	written, err := v.trial(v.h, key, exchanges)
	if err != nil {
		return false
	}
	for _, entry := range future {
		v.h.Put(v.findings, entry, key)
		written += len(entry) + len(key)
	}
	v.Bytes += written
	v.Stale = stale
	return true
}

// staleAfter returns Stale with the declared views among the exchanges.
func (v *visit) staleAfter(exchanges []exchange) []string {
	stale := v.Stale
	for _, x := range exchanges {
		id := x.is.id
		v.h.Spend(len(v.views) * len(id))
		isDeclared := slices.ContainsFunc(v.views, func(w view) bool { return w.id == id })
		if isDeclared && !slices.Contains(stale, id) {
			stale = append(slices.Clip(stale), id)
		}
	}
	return stale
}

// futureEntries returns the findings that reserve a row's tuples in the unique indexes which are being built.
// It reports false if another row may have one of these tuples.
func (v *visit) futureEntries(key []byte, shares []share, stale []string) (entries [][]byte, ok bool) {
	isOther := func(e Entry) bool { return !bytes.Equal(e.Value, key) }
	held := 0
	for _, index := range v.views {
		v.h.Spend((len(v.step.Building) + len(stale)) * len(index.id))
		if !index.unique || !slices.Contains(v.step.Building, index.id) && !slices.Contains(stale, index.id) {
			continue
		}
		for _, own := range shareIn(v.h, shares, index.id).tuples {
			future := slices.Concat(findingOf(futureTuple, index.id), own)
			holders := slices.Concat(entriesOf(v.h, v.mapOf(index.id), own, 2), entriesOf(v.h, v.findings, future, 2))
			if slices.ContainsFunc(holders, isOther) {
				return nil, false
			}
			entries = append(entries, entryKey(future, key))
			held += len(future) + len(key) + itemBytes
			v.h.Hold(held)
		}
	}
	return entries, true
}
