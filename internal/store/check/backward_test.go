package check

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/internal/crypto/merkle"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/ledger"
)

// vectors is a ledger that CCF wrote. See testdata/README.md.
const vectors = "testdata/ledger"

// committedChunks returns the committed chunks of the vectors, and the root after each.
func committedChunks(t *testing.T) (names []ledger.Name, roots map[synod.SeqNo]merkle.Hash) {
	t.Helper()
	roots = map[synod.SeqNo]merkle.Hash{0: merkle.New().Root()}
	tree := merkle.New()
	err := ledger.Walk(vectors, ledger.WalkOptions{Uncommitted: true}, func(_ ledger.Place, e *ledger.Entry) error {
		tree.Append(e.Leaf())
		roots[e.TxID.SeqNo] = tree.Root()
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	files, _, err := ledger.List(vectors)
	files = ledger.OnlyCommitted(files)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		names = append(names, f.Name())
	}
	return names, roots
}

// TestBeforeVerifiesChunksNewestFirst verifies a ledger of CCF with two recoveries, the newest
// chunk first.
func TestBeforeVerifiesChunksNewestFirst(t *testing.T) {
	names, roots := committedChunks(t)
	root := roots[names[len(names)-1].End]
	for _, name := range slices.Backward(names) {
		file, err := os.ReadFile(filepath.Join(vectors, name.String()))
		if err != nil {
			t.Fatal(err)
		}
		before, err := Before(bytes.NewReader(file), int64(len(file)), name, root, Kept{})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if before != roots[name.Start-1] {
			t.Fatalf("%s: the root before it is %x, want %x", name, before, roots[name.Start-1])
		}
		root = before
	}
}

// TestBeforeRefusesAnyChangedChunk changes each byte of a chunk, and cuts, extends and exchanges
// it.
func TestBeforeRefusesAnyChangedChunk(t *testing.T) {
	stride := tier.Size(t, "bytes between flipped bits", 97, 13)
	names, roots := committedChunks(t)
	for _, name := range []ledger.Name{names[0], names[len(names)/2]} {
		file, err := os.ReadFile(filepath.Join(vectors, name.String()))
		if err != nil {
			t.Fatal(err)
		}
		refuses := func(what string, name ledger.Name, b []byte) {
			t.Helper()
			if _, err := Before(bytes.NewReader(b), int64(len(b)), name, roots[name.End], Kept{}); err == nil {
				t.Errorf("%s: %s passes", name, what)
			}
		}
		for at := 0; at < len(file); at += stride {
			changed := slices.Clone(file)
			changed[at] ^= 1 << (at % 8)
			refuses("a changed byte", name, changed)
		}
		refuses("nothing", name, nil)
		refuses("an empty file", name, make([]byte, 8))
		refuses("a file without its last byte", name, file[:len(file)-1])
		refuses("half a file", name, file[:len(file)/2])
		refuses("a file with a byte more", name, append(slices.Clone(file), 0))
		shorter, longer := name, name
		shorter.End--
		longer.End++
		refuses("a name with fewer entries", shorter, file)
		refuses("a name with more entries", longer, file)
		if _, err := Before(bytes.NewReader(file), int64(len(file)), name, roots[name.End-1], Kept{}); err == nil || !strings.Contains(err.Error(), "signed tree") {
			t.Errorf("%s: the root of another entry: %v", name, err)
		}
	}
}

// BenchmarkBefore verifies a chunk of small transactions, as most ledgers have them.
func BenchmarkBefore(b *testing.B) {
	file, name, root := smallEntries(20000)
	b.SetBytes(int64(len(file)))
	for b.Loop() {
		if _, err := Before(bytes.NewReader(file), int64(len(file)), name, root, Kept{}); err != nil {
			b.Fatal(err)
		}
	}
}

// smallEntries makes a chunk that begins a ledger, with the root over its entries.
func smallEntries(n int) (file []byte, name ledger.Name, root merkle.Hash) {
	tree := merkle.New()
	file = make([]byte, 8)
	var table []byte
	for i := range n {
		id := synod.TxID{View: 2, SeqNo: synod.SeqNo(i + 1)}
		raw := ledger.Build(0, [16]byte{}, ledger.IV(id), ledger.AppendPublicHeader(nil, id.SeqNo, [32]byte{1}, [32]byte{2}), make([]byte, 130))
		e, err := ledger.ParseEntry(raw)
		if err != nil {
			panic(err)
		}
		tree.Append(e.Leaf())
		table = append(table, byte(len(file)), byte(len(file)>>8), byte(len(file)>>16), byte(len(file)>>24)) //nolint:gosec // a test's numbers are small
		file = append(file, raw...)
	}
	for i := range 4 {
		file[i] = byte(len(file) >> (8 * i)) //nolint:gosec // a test's numbers are small
	}
	return append(file, table...), ledger.Name{Start: 1, End: synod.SeqNo(n), Committed: true}, tree.Root() //nolint:gosec // a test's numbers are small
}
