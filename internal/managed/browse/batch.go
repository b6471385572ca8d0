package browse

import (
	"cmp"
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
	heldBytes = 104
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

	// These decide most comparisons between the writes to one table, which are slow with whole keys.
	table *changes // nil unless it is a write
	start uint64   // the first bytes of the row's key
}

func (h *held) compare(other *held) int {
	if h.table == other.table && h.start != other.start {
		return cmp.Compare(h.start, other.start)
	}
	return h.record.compare(&other.record)
}

// changes lists the entries that wrote to one table; see kindChanges.
type changes struct {
	short     string // see shortName
	last      synod.SeqNo
	distances []byte
}

// entry adds the writes of an entry.
func (b *batch) entry(seqno synod.SeqNo, maps []kv.MapWrites) {
	for _, m := range maps {
		table := b.changed(m.Name, seqno)
		size := (len(m.Removes) + len(m.Writes)) * (rowOverhead + 3*len(table.short))
		for _, key := range m.Removes {
			b.holdWrite(record{seqno: seqno, removed: true}, table, key, nil)
			size += 2 * len(key)
		}
		for _, w := range m.Writes {
			b.holdWrite(record{seqno: seqno}, table, w.Key, w.Value)
			size += 2*len(w.Key) + len(w.Value)
		}
		if !strings.HasPrefix(m.Name, tables.GovPrefix) {
			b.historyBytes += int64(size)
		}
	}
}

// changed notes that an entry writes to a table.
func (b *batch) changed(table string, seqno synod.SeqNo) *changes {
	c := b.changes[table]
	if c == nil {
		c = &changes{short: shortName(table)}
		b.changes[table] = c
		name := record{key: append([]byte{kindName}, table...), id: nameID(b.lastID + 1), seqno: seqno}
		b.records = append(b.records, held{record: name})
		b.size += 3 * (heldBytes + len(table))
	}
	c.distances = binary.AppendUvarint(c.distances, uint64(seqno-c.last))
	c.last = seqno
	return c
}

// holdWrite adds the next write.
func (b *batch) holdWrite(r record, to *changes, key, value []byte) {
	b.lastID++
	r.id = b.lastID
	var start [8]byte
	copy(start[:], key)
	b.hold(held{record: r, table: to, start: binary.BigEndian.Uint64(start[:])}, kindWrite, to.short, key, value)
}

// hold adds a record, with copies of its key and value.
func (b *batch) hold(h held, kind byte, short string, key, value []byte) {
	keyAt := len(b.data)
	b.data = append(appendShortName(b.data, kind, short), key...)
	valueAt := len(b.data)
	b.data = append(b.data, value...)
	h.key = b.data[keyAt:valueAt]
	h.value = b.data[valueAt:]
	h.size = len(value)
	b.records = append(b.records, h)
	b.size += heldBytes + len(b.data) - keyAt
}

// write turns the batch, which must not be empty, into a run, and empties it.
func (b *batch) write(dir string) (*run, error) {
	defer b.clear()
	for _, c := range b.changes {
		b.hold(held{record: record{seqno: c.last}}, kindChanges, c.short, binary.BigEndian.AppendUint64(nil, uint64(c.last)), c.distances)
	}
	sorted := make([]*held, len(b.records))
	for i := range sorted {
		sorted[i] = &b.records[i]
	}
	slices.SortFunc(sorted, (*held).compare)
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
