package browse

import (
	"encoding/binary"
	"slices"
	"strings"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

const (
	// batchBytesMax is the size from which a batch becomes a run before its ledger file ends, in bytes.
	batchBytesMax = 8 << 20
	// heldBytes is about the memory that a record of a batch needs beside its key and value, in bytes.
	heldBytes = 64
)

// batch has the writes of some entries in memory, until they become a run.
type batch struct {
	records []held
	data    []byte              // their keys and values
	changes map[string]*changes // by table
	size    int                 // in bytes, about

	lastID       int64
	historyBytes int64 // see stretch
}

// held is a record whose value is in memory.
type held struct {
	record
	value []byte
}

// changes lists the entries that wrote to one table; see kindChanges.
type changes struct {
	last      synod.SeqNo
	distances []byte
}

// entry adds the writes of an entry.
func (b *batch) entry(seqno synod.SeqNo, maps []kv.MapWrites) {
	for _, m := range maps {
		b.changed(m.Name, seqno)
		size := (len(m.Removes) + len(m.Writes)) * (rowOverhead + 3*len(m.Name))
		for _, key := range m.Removes {
			b.lastID++
			b.hold(record{id: b.lastID, seqno: seqno, removed: true}, kindWrite, m.Name, key, nil)
			size += 2 * len(key)
		}
		for _, w := range m.Writes {
			b.lastID++
			b.hold(record{id: b.lastID, seqno: seqno}, kindWrite, m.Name, w.Key, w.Value)
			size += 2*len(w.Key) + len(w.Value)
		}
		if !strings.HasPrefix(m.Name, tables.GovPrefix) {
			b.historyBytes += int64(size)
		}
	}
}

// changed notes that an entry writes to a table.
func (b *batch) changed(table string, seqno synod.SeqNo) {
	c := b.changes[table]
	if c == nil {
		c = &changes{}
		b.changes[table] = c
		name := record{key: append([]byte{kindName}, table...), id: nameID(b.lastID + 1), seqno: seqno}
		b.records = append(b.records, held{record: name})
		b.size += 3 * (heldBytes + len(table))
	}
	c.distances = binary.AppendUvarint(c.distances, uint64(seqno-c.last))
	c.last = seqno
}

// hold adds a record, with copies of its key and value.
func (b *batch) hold(r record, kind byte, table string, key, value []byte) {
	keyAt := len(b.data)
	b.data = append(appendTable(b.data, kind, table), key...)
	valueAt := len(b.data)
	b.data = append(b.data, value...)
	r.key = b.data[keyAt:valueAt]
	r.size = len(value)
	b.records = append(b.records, held{r, b.data[valueAt:]})
	b.size += heldBytes + len(b.data) - keyAt
}

// write turns the batch, which must not be empty, into a run, and empties it.
func (b *batch) write(dir string) (*run, error) {
	defer b.clear()
	for table, c := range b.changes {
		b.hold(record{seqno: c.last}, kindChanges, table, binary.BigEndian.AppendUint64(nil, uint64(c.last)), c.distances)
	}
	sorted := make([]*held, len(b.records))
	for i := range sorted {
		sorted[i] = &b.records[i]
	}
	slices.SortFunc(sorted, func(a, b *held) int { return a.compare(&b.record) })
	return writeRun(dir, func(w *runWriter) error {
		w.run.lastID = b.lastID
		for _, h := range sorted {
			err := w.add(&h.record, h.value)
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// clear removes the records, and keeps their memory for the next ones.
func (b *batch) clear() {
	clear(b.records)
	b.records = b.records[:0]
	b.data = b.data[:0]
	b.changes = map[string]*changes{}
	b.size = 0
}
