package rows

import "slices"

// separator ends the tuple in the key of an index or a sum. It sorts before each further part.
const separator = 0

// Write stores a row in a table whose indexes and sums are all ready. It reports whether the row is a usual one.
func (t *Table) Write(h Host, row []byte, mayReplace bool) bool {
	key, e, ok := t.derive(h, row)
	if !ok {
		return false
	}
	var old envelope
	value, exists := h.Get(t.name, key)
	if exists {
		var err error
		old, err = unpack(h, value)
		if !mayReplace || err != nil || old.version != t.version {
			return false
		}
	}
	if t.takesUsedTuple(h, old.shares, e.shares) {
		return false
	}
	_, err := t.replace(h, key, old.shares, e)
	return err == nil
}

func (t *Table) takesUsedTuple(h Host, before, after []share) bool {
	for _, v := range t.views {
		if !v.unique {
			continue
		}
		kept := shareIn(h, before, v.id)
		for _, tuple := range shareIn(h, after, v.id).tuples {
			if !kept.has(tuple) && len(entriesOf(h, t.mapOf(v.id), tuple, 1)) > 0 {
				return true
			}
		}
	}
	return false
}

// entriesOf returns the entries of an index that have exactly this tuple.
func entriesOf(h Host, mapName string, tuple []byte, limit int) []Entry {
	return h.Range(mapName, entryKey(tuple, nil), slices.Concat(tuple, []byte{separator + 1}), false, limit)
}

func entryKey(tuple, key []byte) []byte { return slices.Concat(tuple, []byte{separator}, key) }

// Change is a write that the module has judged itself.
type Change struct {
	Key    []byte
	Row    []byte // nil deletes the row
	Shares []byte // as JSON
	// IsRewrite says that the table's job writes, and From is then the version that the row counted as.
	IsRewrite bool
	From      int64
}

// Store makes a change, and returns the size of what it has stored. With an error, it has changed nothing.
func (t *Table) Store(h Host, c Change) (int, error) {
	old, shares, err := t.readChange(h, c)
	if err != nil {
		return 0, err
	}
	e := envelope{shares: shares, row: c.Row}
	if c.IsRewrite {
		e.writtenAt, e.from = t.writtenAt(h, c.Key, old), c.From
	}
	return t.replace(h, c.Key, old.shares, e)
}

func (t *Table) readChange(h Host, c Change) (old envelope, shares []share, err error) {
	shares, err = parseShares(h, c.Shares)
	if err != nil {
		return old, nil, err
	}
	value, _ := h.Get(t.name, c.Key) // a missing row has no shares, like one of other code
	old, err = unpack(h, value)
	return old, shares, err
}

func (t *Table) writtenAt(h Host, key []byte, old envelope) uint64 {
	if old.writtenAt > 0 {
		return old.writtenAt
	}
	seqno, exists := h.VersionOfPreviousWrite(t.name, key)
	if !exists {
		return 0
	}
	return uint64(seqno)
}

// replace exchanges the shares of a row, also in views that the running code does not know.
func (t *Table) replace(h Host, key []byte, before []share, e envelope) (size int, err error) {
	exchanges := exchangesOf(h, before, e.shares)
	shards, err := t.planShards(h, key, exchanges, false)
	if err != nil {
		return 0, err
	}
	if e.row == nil {
		h.Delete(t.name, key)
	} else {
		value := t.pack(e)
		size = len(value)
		h.Put(t.name, key, value)
	}
	for _, s := range shards {
		s.save(h)
	}
	for _, x := range exchanges {
		if !isSum(x.is.id) {
			t.exchangeEntries(h, key, x)
		}
	}
	return size, nil
}

// An exchange has two different shares of a row in one view.
type exchange struct{ was, is share }

func exchangesOf(h Host, before, after []share) []exchange {
	exchanges := make([]exchange, 0, len(after))
	for _, is := range after {
		was := shareIn(h, before, is.id)
		if !was.equal(is) {
			exchanges = append(exchanges, exchange{was, is})
		}
	}
	for _, was := range before {
		is := shareIn(h, after, was.id)
		if len(is.tuples) == 0 {
			exchanges = append(exchanges, exchange{was, is})
		}
	}
	return exchanges
}

func (t *Table) exchangeEntries(h Host, key []byte, x exchange) {
	index := t.mapOf(x.is.id)
	for _, tuple := range x.was.tuples {
		if !x.is.has(tuple) {
			h.Delete(index, entryKey(tuple, key))
		}
	}
	for _, tuple := range x.is.tuples {
		if !x.was.has(tuple) {
			h.Put(index, entryKey(tuple, key), key)
		}
	}
}
