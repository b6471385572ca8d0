package observer

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"encoding/json"
	"regexp"
	"slices"
)

// The observer reads files by docs/reference/formats/ledger.md. It looks for entries at every position, whatever a
// file's name is, so that it also reads snapshots, pieces, archives and files that were never finished.

// The positions in an entry.
const (
	tagAt       = 8
	ivAt        = 24 // the sequence number, and then the view
	publicLenAt = 36
	publicAt    = 44
	entryMin    = publicAt + 9 // with the type and the sequence number again
)

// markFormat is the contents of a write. No other text in a file looks like it.
const markFormat = "entry #%d#"

var markPattern = regexp.MustCompile(`entry #\d+#`)

// content is what a file has.
type content struct {
	plain   []string // the marks that anybody can read
	entries []*entry
}

// entry is a transaction or a snapshot.
type entry struct {
	seqno   uint64
	isWhole bool
	marks   []string // in its private domain

	sealed []byte // the entry, until a key has opened it
	tried  int    // the number of keys that have not
}

// reader finds the marks in files. It learns the keys from the files too, as members who pool their shares would.
type reader struct {
	secretOf func(shares []byte) []byte
	keys     []cipher.Block
	records  map[string]bool   // of shares that secretOf has got
	known    map[string]*entry // the whole entries, by their heads
}

func newReader(secretOf func(shares []byte) []byte) *reader {
	return &reader{secretOf: secretOf, records: map[string]bool{}, known: map[string]*entry{}}
}

func marksIn(b []byte) (marks []string) {
	for _, mark := range markPattern.FindAll(b, -1) {
		marks = append(marks, string(mark))
	}
	return marks
}

func (r *reader) read(b []byte) content {
	c := content{plain: marksIn(b)}
	for len(b) >= entryMin {
		size := entrySize(b)
		if size == 0 {
			b = b[1:]
			continue
		}
		e := r.entryOf(b[:min(size, uint64(len(b)))], size)
		c.entries = append(c.entries, e)
		if !e.isWhole {
			size = 1 // the file ends in it, unless its size is damaged
		}
		b = b[size:]
	}
	return c
}

// entrySize returns the size of the entry that begins b, or 0 if none does. b has at least its public domain.
func entrySize(b []byte) uint64 {
	if b[0] != 1 || b[1] > 3 {
		return 0
	}
	number := binary.LittleEndian.Uint64
	size, public := number(b)>>16+tagAt, number(b[publicLenAt:])
	seqno := number(b[ivAt:])
	if seqno == 0 || seqno != number(b[publicAt+1:]) || public > uint64(len(b)) || publicAt+public > min(size, uint64(len(b))) {
		return 0
	}
	return size
}

func (r *reader) entryOf(b []byte, size uint64) *entry {
	head, isWhole := string(b[:publicAt]), uint64(len(b)) == size
	if isWhole && r.known[head] != nil {
		return r.known[head]
	}
	e := &entry{seqno: binary.LittleEndian.Uint64(b[ivAt:]), isWhole: isWhole}
	public, private := domains(b)
	r.learnKey(public)
	if len(private) > 0 {
		e.sealed = bytes.Clone(b)
	}
	if isWhole {
		r.known[head] = e
	}
	return e
}

func domains(b []byte) (public, private []byte) {
	end := publicAt + binary.LittleEndian.Uint64(b[publicLenAt:])
	return b[publicAt:end], b[end:]
}

func (r *reader) learnKey(public []byte) {
	at := bytes.Index(public, []byte(`{"encrypted_shares"`))
	if at < 0 {
		return
	}
	var record json.RawMessage
	err := json.NewDecoder(bytes.NewReader(public[at:])).Decode(&record)
	if err != nil || r.records[string(record)] {
		return
	}
	r.records[string(record)] = true
	key, err := aes.NewCipher(r.secretOf(record))
	if err == nil {
		r.keys = append(r.keys, key)
	}
}

// open returns the marks in an entry's private domain, as far as the keys that are known by now show them.
func (r *reader) open(e *entry) []string {
	for ; e.sealed != nil && e.tried < len(r.keys); e.tried++ {
		key, iv := r.keys[e.tried], e.sealed[ivAt:publicLenAt]
		public, private := domains(e.sealed)
		if !e.isWhole { // its tag cannot match, but GCM is a counter mode that begins with 2
			text := make([]byte, len(private))
			cipher.NewCTR(key, slices.Concat(iv, []byte{0, 0, 0, 2})).XORKeyStream(text, private)
			e.marks = append(e.marks, marksIn(text)...)
			continue
		}
		gcm, _ := cipher.NewGCM(key) // it refuses only other ciphers than AES
		text, err := gcm.Open(nil, iv, slices.Concat(private, e.sealed[tagAt:ivAt]), public)
		if err == nil {
			e.marks, e.sealed = marksIn(text), nil
		}
	}
	return e.marks
}

// marksOf returns the marks in a file, both the plain and the encrypted ones.
func (r *reader) marksOf(c content) []string {
	marks := slices.Clone(c.plain)
	for _, e := range c.entries {
		marks = append(marks, r.open(e)...)
	}
	return marks
}
