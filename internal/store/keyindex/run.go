package keyindex

import (
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"path/filepath"
	"slices"

	"synod"
	"synod/internal/store/ledger"
)

const (
	// blockEntries is the number of entries in a block, but for the last one of a run. Memory has one
	// entry for each block.
	blockEntries = 512
	// syncEvery is the number of blocks, about 8 MB, after which a file is synced. Nothing has to survive a
	// crash, but a larger backlog could delay the syncs of the ledger.
	syncEvery = 700
	// These are sizes in bytes.
	entrySize = 24
	tagSize   = 16
	blockSize = blockEntries*entrySize + tagSize
)

// digest stands for a key. Among 2^40 keys, two have the same with a chance of 2^-49.
type digest struct{ high, low uint64 }

type entry struct {
	key   digest
	seqno synod.SeqNo
}

func compare(a, b entry) int {
	switch {
	case a.key.high != b.key.high:
		return cmp.Compare(a.key.high, b.key.high)
	case a.key.low != b.key.low:
		return cmp.Compare(a.key.low, b.key.low)
	}
	return cmp.Compare(a.seqno, b.seqno)
}

// run has the entries of some adjacent transactions. It does not change once searches can find it.
type run struct {
	level          int // 0 is in memory; all others are in a file
	oldest, newest synod.SeqNo
	unsorted       []entry // of level 0, in the order of Add

	file   ledger.File
	path   string // "" if the file has no name
	aead   cipher.AEAD
	count  int
	firsts []entry // the first entry of each block
}

func inMemory(entries []entry) *run {
	return &run{oldest: entries[0].seqno, newest: entries[len(entries)-1].seqno, unsorted: entries}
}

// create gives a run its file and its key. The file loses its name at once, so that the system frees it
// however the process ends.
func (r *run) create(fs ledger.FS, dir string) error {
	block, err := aes.NewCipher(randomKey())
	if err != nil {
		return err
	}
	if r.aead, err = cipher.NewGCM(block); err != nil {
		return err
	}
	path := filepath.Join(dir, "index_"+rand.Text()+".ignored")
	if r.file, err = fs.Create(path); err != nil {
		return err
	}
	if fs.Remove(path) != nil {
		r.path = path // Windows removes no open file
	}
	return nil
}

// close ignores errors, because nobody needs the content.
func (r *run) close(fs ledger.FS) {
	if r.file != nil {
		_ = r.file.Close()
	}
	if r.path != "" {
		_ = fs.Remove(r.path)
	}
}

func nonceOf(block int) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, 4, 12), uint64(block)) //nolint:gosec // not negative
}

// buffer has the memory for one block.
type buffer struct {
	bytes   [blockSize]byte
	entries [blockEntries]entry
}

// write appends a block. Only the last one may have fewer than blockEntries.
func (r *run) write(entries []entry, buf *buffer) error {
	b := buf.bytes[:0]
	for _, e := range entries {
		b = binary.BigEndian.AppendUint64(b, e.key.high)
		b = binary.BigEndian.AppendUint64(b, e.key.low)
		b = binary.BigEndian.AppendUint64(b, uint64(e.seqno))
	}
	block := len(r.firsts)
	r.firsts, r.count = append(r.firsts, entries[0]), r.count+len(entries)
	_, err := r.file.WriteAt(r.aead.Seal(b[:0], nonceOf(block), b, nil), int64(block)*blockSize)
	if err == nil && len(r.firsts)%syncEvery == 0 {
		err = r.file.Sync()
	}
	return err
}

// read returns the entries of a block, in buf. Its position and size come from memory, not from the file.
func (r *run) read(block int, buf *buffer) ([]entry, error) {
	entries := buf.entries[:min(blockEntries, r.count-block*blockEntries)]
	b := buf.bytes[:len(entries)*entrySize+tagSize]
	if n, err := r.file.ReadAt(b, int64(block)*blockSize); n < len(b) {
		return nil, fmt.Errorf("read a block: %w", err)
	}
	b, err := r.aead.Open(b[:0], nonceOf(block), b, nil)
	if err != nil {
		return nil, fmt.Errorf("a block was changed: %w", err)
	}
	for i := range entries {
		e := b[i*entrySize:]
		entries[i] = entry{digest{binary.BigEndian.Uint64(e), binary.BigEndian.Uint64(e[8:])}, synod.SeqNo(binary.BigEndian.Uint64(e[16:]))}
	}
	return entries, nil
}

// each visits the transactions of a key from an entry on, in ascending order, until visit returns false.
func (r *run) each(from entry, visit func(synod.SeqNo) bool) error {
	if r.file == nil {
		for _, e := range r.unsorted {
			if e.key == from.key && e.seqno >= from.seqno && !visit(e.seqno) {
				break
			}
		}
		return nil
	}
	var buf buffer
	after, _ := slices.BinarySearchFunc(r.firsts, from, compare)
	for block := max(after-1, 0); block < len(r.firsts); block++ {
		entries, err := r.read(block, &buf)
		if err != nil {
			return err
		}
		i, _ := slices.BinarySearchFunc(entries, from, compare)
		for _, e := range entries[i:] {
			if e.key != from.key || !visit(e.seqno) {
				return nil
			}
		}
	}
	return nil
}
