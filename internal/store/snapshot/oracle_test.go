package snapshot

import (
	"bytes"
	"strings"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
)

// privateRows counts the private values that the parser has read.
type privateRows struct {
	private bool
	count   int
}

func (p *privateRows) Map(name string, _ synod.SeqNo) error {
	p.private = !strings.HasPrefix(name, tables.PublicPrefix)
	return nil
}

func (p *privateRows) Put(_, _ []byte, _ synod.SeqNo) error {
	if p.private {
		p.count++
	}
	return nil
}

// flipping is a file in which one bit changes after it was read honest times.
type flipping struct {
	*bytes.Reader
	at     int64
	honest int
}

func (f *flipping) ReadAt(p []byte, off int64) (int, error) {
	n, err := f.Reader.ReadAt(p, off)
	if off <= f.at && f.at < off+int64(n) {
		if f.honest--; f.honest < 0 {
			p[f.at-off] ^= 1
		}
	}
	return n, err
}

// A changed bit of the ciphertext changes the same bit of the text. The host could make the parser take
// a private byte for a length or for padding, and see from the times of its reads whether it went on.
func TestChangedCiphertextIsNotParsed(t *testing.T) {
	s := newService(t, 2)
	s.set("records", []byte("k"), []byte("a secret"))
	file, trust := s.snapshot()
	for honest, want := range []int{0, 0, 1} {
		f := &flipping{Reader: bytes.NewReader(file), at: -1}
		r := testkit.Must(open(f, f.Size(), trust))
		f.at, f.honest = r.head.ReceiptAt-1, honest
		rows := &privateRows{}
		err := r.maps(testkit.Must(s.chain.At(r.head.SeqNo)), rows)
		if rows.count != want || (err == nil) != (want > 0) {
			t.Errorf("a change after %d reads: parsed %d private values, with the error %v; want %d", honest, rows.count, err, want)
		}
	}
}
