package ledger_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/faultfs"
	"synod/internal/store/ledger/ledgertest"
)

// second is the name of the second file of usual.
var second = ledger.Name{Start: 7, End: 14, Committed: true}

// file returns the bytes of one of the history's whole files.
func (h history) file(t testing.TB, name ledger.Name) []byte {
	t.Helper()
	disk := faultfs.New()
	h.open(t, ledger.Config{FS: disk})
	return disk.Files()[filepath.Join(dir, name.String())]
}

func prunedBytes(t testing.TB, file []byte, name ledger.Name, upTo synod.SeqNo) ([]byte, error) {
	var out bytes.Buffer
	err := ledger.WritePruned(t.Context(), &out, bytes.NewReader(file), int64(len(file)), name, upTo)
	return out.Bytes(), err
}

// scanByName returns the leaves of a file.
func scanByName(file []byte, name ledger.Name) (leaves [][32]byte, err error) {
	s, err := ledger.NewScannerByName(bytes.NewReader(file), int64(len(file)), name)
	for err == nil {
		var e *ledger.Entry
		if e, err = s.Next(); err == nil {
			leaves = append(leaves, e.Leaf())
		}
	}
	if errors.Is(err, io.EOF) {
		return leaves, nil
	}
	return nil, err
}

func TestNamesOfPrunedFiles(t *testing.T) {
	for text, valid := range map[string]bool{
		"ledger_7-14.pruned_7": true, "ledger_7-14.pruned_14": true, "ledger_7-14.pruned_9.ignored": true,
		"ledger_7-14.pruned_6": false, "ledger_7-14.pruned_15": false, "ledger_7-14.pruned_09": false, "ledger_7-14.pruned_": false,
		"ledger_7.pruned_7": false, "ledger_7-14.pruned_9.committed": false, "ledger_7-14.committed.pruned_9": false,
		"ledger_7-14.pruned_9.recovery": false, "ledger_7-14.pruned_9.pruned_9": false,
	} {
		name, ok := ledger.ParseName(text)
		if ok != valid || ok && (name.String() != text || !name.Committed) {
			t.Errorf("%s: %+v, %t", text, name, ok)
		}
	}
}

func TestListPrefersTheLeastPrunedFile(t *testing.T) {
	first, other := t.TempDir(), t.TempDir()
	for _, path := range []string{first + "/ledger_1-6.pruned_6", other + "/ledger_1-6.committed", first + "/ledger_7-14.pruned_14", first + "/ledger_7-14.pruned_9"} {
		testkit.NoError(t, os.WriteFile(path, nil, 0o600))
	}
	chunks, skipped, err := ledger.List(first, other)
	if err != nil || len(chunks) != 2 || chunks[0].Pruned != 0 || chunks[1].Pruned != 9 || !chunks[1].Committed || len(skipped) != 2 {
		t.Errorf("%+v, skipped %v, %v", chunks, skipped, err)
	}
}

func TestPrunedBytesDependOnlyOnTheName(t *testing.T) {
	whole := makeHistory(usual, 100).file(t, second)
	want := testkit.Must(prunedBytes(t, whole, second, 13))
	for first := second.Start; first <= 13; first++ {
		partly := testkit.Must(prunedBytes(t, whole, second, first))
		if got := testkit.Must(prunedBytes(t, partly, second.PrunedTo(first), 13)); !bytes.Equal(got, want) {
			t.Errorf("the bytes differ after a first step to %d", first)
		}
	}
	// The magic, view 2, and the rows of the entries 9, 11 and 14.
	table := want[len(want)-3*8-4:]
	if !bytes.HasPrefix(want, []byte("SYNODPR1\x02\x00\x00\x00")) || table[0] != 12 || table[4] != 2 || table[12] != 4 || table[20] != 7 || table[24] != 3 {
		t.Errorf("header %q, table %x", want[:12], table)
	}
	if bytes.Contains(want, []byte(personal)) || !bytes.Contains(whole, []byte(personal)) {
		t.Error("want the application's value only in the whole file")
	}
}

// Readers of CCF and of earlier releases take the first eight bytes for an offset in the file.
func TestReadersThatReplayRefusePrunedFiles(t *testing.T) {
	file := testkit.Must(prunedBytes(t, makeHistory(usual, 100).file(t, second), second, 7))
	r, size := bytes.NewReader(file), int64(len(file))
	if offset := binary.LittleEndian.Uint64(file); offset < 1<<40 {
		t.Errorf("%d could be the offset of a positions table", offset)
	}
	errs := map[string]error{"Leaves": ledger.Leaves(r, size, second, func([32]byte) error { return nil })}
	_, errs["NewScanner"] = ledger.NewScanner(r, size, second.Start)
	_, errs["a whole file's name"] = scanByName(file, second)
	for _, err := range (ledger.Excerpt{Count: 1}).Read(r, size, second.Start) {
		errs["Excerpt"] = err
	}
	disk := faultfs.New()
	disk.WriteFile(dir+"/ledger_7-14.pruned_7", file)
	errs["Walk"] = ledger.Walk(dir, ledger.WalkOptions{FS: disk}, func(ledger.Place, *ledger.Entry) error { return nil })
	for reader, err := range errs {
		if !errors.Is(err, ledger.ErrMalformed) {
			t.Errorf("%s: %v", reader, err)
		}
	}
}

func TestScannerRefusesForgedPrunedFiles(t *testing.T) {
	h := makeHistory(usual, 100)
	whole, name := h.file(t, second), second.PrunedTo(10)
	sound := testkit.Must(prunedBytes(t, whole, second, 10))
	with := func(seqnos ...synod.SeqNo) []byte {
		var entries []*ledger.Entry
		for _, seqno := range seqnos {
			entries = append(entries, testkit.Must(ledger.ParseEntry(h.entries[seqno-1])))
		}
		return ledgertest.Forge(sound, name, entries)
	}
	if !bytes.Equal(with(9, 11, 12, 13, 14), sound) {
		t.Fatal("the forger does not write the format")
	}
	changed := func(at int, value uint32) []byte {
		b := slices.Clone(sound)
		binary.LittleEndian.PutUint32(b[(at+len(b))%len(b):], value)
		return b
	}
	for what, x := range map[string]struct {
		file []byte
		name ledger.Name
	}{
		"a dropped entry is back":         {with(8, 9, 11, 12, 13, 14), name},
		"a later entry is left out":       {with(9, 11, 13, 14), name},
		"the last signature is left out":  {with(9, 11), second.PrunedTo(14)},
		"the leaves' signature is gone":   {with(9, 14), second.PrunedTo(14)},
		"another order":                   {with(11, 9, 12, 13, 14), name},
		"an entry twice":                  {with(9, 9, 11, 12, 13, 14), name},
		"an entry of the next file":       {with(9, 11, 12, 13, 14, 15), name},
		"no entries":                      {with(), name},
		"a count without end":             {changed(-4, 1<<32-1), name},
		"a smaller count":                 {changed(-4, 4), name},
		"a position beyond the file":      {changed(-12, 1<<31), name},
		"a row with another seqno":        {changed(-40, 1), name},
		"no view":                         {changed(8, 0), name},
		"a view from the future":          {changed(8, 9), name},
		"a cut file":                      {sound[:len(sound)-1], name},
		"only a header":                   {sound[:12], name},
		"bytes at the end":                {append(slices.Clone(sound), 0, 0, 0, 0), name},
		"a name that claims more erasure": {sound, second.PrunedTo(14)},
		"a name that claims less":         {sound, second.PrunedTo(9)},
		"a name with another start":       {sound, ledger.Name{Start: 6, End: 13, Pruned: 10, Committed: true}},
		"a name without end":              {sound, ledger.Name{Start: 7, End: 1<<64 - 1, Pruned: 1<<64 - 1, Committed: true}},
		"a whole file":                    {whole, name},
	} {
		if _, err := scanByName(x.file, x.name); !errors.Is(err, ledger.ErrMalformed) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// A flipped bit in a map's name turns a vote into an application's entry.
func TestWriterDropsOnlyEntriesWhoseLeafStays(t *testing.T) {
	whole := makeHistory(usual, 100).file(t, second)
	unsigned := makeHistory("vsa", 100)
	unsigned.entries = append(unsigned.entries, makeEntry(synod.TxID{View: 2, SeqNo: 4}, before, 0, 0))
	first := ledger.Name{Start: 1, End: 3, Committed: true}
	for what, x := range map[string]struct {
		file []byte
		name ledger.Name
	}{
		"a damaged vote":             {bytes.Replace(whole, []byte("ccf.gov"), []byte("ccg.gov"), 1), second},
		"a signature without a tree": {bytes.Replace(whole, []byte("internal.tree"), []byte("internal.trde"), 1), second},
		"no signature at the end":    {unsigned.file(t, first), first},
		"another end":                {whole, ledger.Name{Start: 7, End: 15, Committed: true}},
	} {
		if _, err := prunedBytes(t, x.file, x.name, 99); len(x.file) == 0 || !errors.Is(err, ledger.ErrMalformed) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// FuzzPrunedFile: no reader panics, and Leaves agrees with the scanner.
func FuzzPrunedFile(f *testing.F) {
	sound := testkit.Must(prunedBytes(f, makeHistory(usual, 10).file(f, second), second, 10))
	f.Add(uint16(0), uint8(0), []byte{}, uint8(3))
	f.Add(uint16(len(sound)-8), uint8(1), []byte{6}, uint8(7)) //nolint:gosec // the file is small
	f.Fuzz(func(t *testing.T, at uint16, cut uint8, insert []byte, upTo uint8) {
		file, name := testkit.Splice(sound, at, cut, insert), second.PrunedTo(second.Start+synod.SeqNo(upTo))
		_, _ = ledgertest.Remaining(file, name)
		_, _ = prunedBytes(t, file, name, name.End)
		var streamed [][32]byte
		streamErr := ledger.Leaves(bytes.NewReader(file), int64(len(file)), name, func(leaf [32]byte) error {
			streamed = append(streamed, leaf)
			return nil
		})
		leaves, err := scanByName(file, name)
		if err == nil && (streamErr != nil || !slices.Equal(leaves, streamed) || len(leaves) != 8) {
			t.Errorf("%d leaves from the scanner, %d from Leaves: %v", len(leaves), len(streamed), streamErr)
		}
	})
}

// heapWatch records the most memory in use during the reads of a file.
type heapWatch struct {
	io.ReaderAt
	reads int
	most  uint64
}

func heapInUse() uint64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}

func (w *heapWatch) ReadAt(b []byte, off int64) (int, error) {
	if w.reads++; w.reads%16 == 0 {
		w.most = max(w.most, heapInUse())
	}
	return w.ReaderAt.ReadAt(b, off)
}

// A busy service signs every hundred transactions. The file has ten times the default of ledger.chunk_size.
func TestLargeBusyFileShrinksToATenthInLittleMemory(t *testing.T) {
	tier.Check(t)
	h := makeHistory(strings.Repeat(strings.Repeat("a", 100)+"s", 1000)+"aE", 350)
	name := ledger.Name{Start: 1, End: h.last(), Committed: true}
	whole := h.file(t, name)
	out := testkit.Must(os.Create(filepath.Join(t.TempDir(), "pruned")))
	defer out.Close()
	began := heapInUse()
	watch := &heapWatch{ReaderAt: bytes.NewReader(whole)}
	testkit.NoError(t, ledger.WritePruned(t.Context(), out, watch, int64(len(whole)), name, name.End))
	size := testkit.Must(out.Stat()).Size()
	t.Logf("%d of %d bytes remain; %d bytes of memory", size, len(whole), watch.most-began)
	if len(whole) < 50<<20 || size > int64(len(whole))/10 || watch.most > began+4<<20 {
		t.Errorf("%d of %d bytes remain, and the heap grew from %d to %d", size, len(whole), began, watch.most)
	}
	runtime.KeepAlive(h)
}
