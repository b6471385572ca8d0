package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/ledger"
)

// openLedger is a source with CCF's ledger up to a commit. Its files end with the entries in ends.
type openLedger struct {
	*entryFiles
	ends      []synod.SeqNo
	committed synod.SeqNo
}

func (s *openLedger) chunk(start, end synod.SeqNo) nodefiles.File {
	var content bytes.Buffer
	testkit.NoError(s.t, ledger.WriteChunk(&content, func(do func([]byte) error) (err error) {
		for _, e := range s.entries[start-1 : end] {
			err = errors.Join(err, do(e))
		}
		return err
	}))
	return s.file(ledger.Name{Start: start, End: end, Committed: true}.String(), content.Bytes())
}

func (s *openLedger) Ledger(_ context.Context, from synod.SeqNo) (files []nodefiles.File, _ error) {
	start := synod.SeqNo(1)
	for _, end := range s.ends {
		if from <= end && end <= s.committed {
			files = append(files, s.chunk(start, end))
		}
		start = end + 1
	}
	return files, nil
}

func (s *openLedger) Piece(_ context.Context, start, end synod.SeqNo) (found *nodefiles.File, _ error) {
	inOneFile := end <= s.committed
	for _, last := range s.ends {
		inOneFile = inOneFile && (last < start || end <= last)
	}
	if inOneFile {
		found = new(s.chunk(start, end))
	}
	return found, nil
}

// round does what the server does after a commit, some time later.
func (s *openLedger) round(st backupstore.Store, committed synod.SeqNo, later time.Duration) *Manifest {
	s.t.Helper()
	s.committed, s.about.Committed, s.about.Now = committed, committed, s.about.Now.Add(later)
	s.about.Service = ""
	m, err := Append(s.t.Context(), st, "live", s, s.about)
	if err != nil || m.Last != committed {
		s.t.Fatalf("got %+v, %v, want a backup up to %d", m, err, committed)
	}
	testkit.NoError(s.t, DropPieces(s.t.Context(), st, m))
	return m
}

func TestPiecesOfTheOpenFileDoNotPileUp(t *testing.T) {
	t.Parallel()
	st, src := newMemory(), &openLedger{entryFiles: newEntryFiles(t), ends: []synod.SeqNo{4, 150}}
	var m *Manifest
	for committed := synod.SeqNo(1); committed <= 155; committed++ {
		m = src.round(st, committed, ReplacedGrace)
		// A piece goes with the round after the one that has replaced it.
		if len(m.pieces()) > piecesMax || len(st.keys("ledger_")) > piecesMax+2 {
			t.Fatalf("at entry %d, the manifest has %d pieces, and the store %v", committed, len(m.pieces()), st.keys("ledger_"))
		}
		intact(t, st, "live")
	}
	if len(st.keys("ledger_")) != 2+5 || len(m.Replaced) > 0 {
		t.Errorf("got %v, and %v as replaced, want two files and five pieces", st.keys("ledger_"), m.Replaced)
	}
	found, err := Verify(t.Context(), st, "live", t.TempDir(), anyLedger)
	if err != nil || found.Entries != 155 {
		t.Errorf("got %+v, %v, want 155 entries", found, err)
	}
}

// TestPiecesAreCopiedOnlyAFewTimes fills a file of 128 MiB with single writes, as a quiet network does in months.
func TestPiecesAreCopiedOnlyAFewTimes(t *testing.T) {
	t.Parallel()
	const writeBytes, writes = 2500, 50_000
	m, copied := &Manifest{Open: 1}, int64(0)
	for m.Last < writes {
		start := m.nextPieceStart()
		m.replacePieces(start, nil, time.Time{})
		m.Open, m.Last, m.Replaced = 1, m.Last+1, nil
		size := int64(m.Last-start+1) * writeBytes //nolint:gosec // a few entries
		m.Files = append(m.Files, File{Path: fmt.Sprintf("ledger/ledger_%d-%d.committed", start, m.Last), SizeBytes: size})
		copied += size
	}
	if copied > 8*writes*writeBytes {
		t.Errorf("each entry was copied %d times, want at most 8", copied/writes/writeBytes)
	}
}

func TestRestoreThatBeganEarlierFindsItsPieces(t *testing.T) {
	t.Parallel()
	st, src := newMemory(), &openLedger{entryFiles: newEntryFiles(t), ends: []synod.SeqNo{11}}
	src.round(st, 2, 0)
	earlier := src.round(st, 8, time.Minute)
	src.round(st, 12, time.Minute)
	src.round(st, 13, ReplacedGrace-time.Second)
	testkit.NoError(t, WriteTar(t.Context(), st, earlier, &bytes.Buffer{}))
	src.round(st, 14, time.Second)
	err := WriteTar(t.Context(), st, earlier, &bytes.Buffer{})
	damaged, _ := markDamage(t.Context(), st, "live", err)
	if !errors.Is(err, backupstore.ErrNotFound) || damaged {
		t.Errorf("got %v, damaged: %t, want a missing piece that is no damage", err, damaged)
	}
}

func TestFetchJoinsThePiecesToTheFileThatANodeWrites(t *testing.T) {
	t.Parallel()
	st, src := newMemory(), &openLedger{entryFiles: newEntryFiles(t), ends: []synod.SeqNo{30}}
	for _, committed := range []synod.SeqNo{40, 50, 59} {
		src.round(st, committed, time.Minute)
	}
	dir := t.TempDir()
	_, err := Fetch(t.Context(), st, "live", dir, anyLedger)
	testkit.NoError(t, err)
	const name = "ledger_31-59.committed"
	got := testkit.Must(os.ReadFile(filepath.Clean(filepath.Join(dir, ledgerDir, name))))
	want := testkit.Must(os.ReadFile(filepath.Join(ccfLedger, name)))
	files := testkit.Must(os.ReadDir(filepath.Join(dir, ledgerDir)))
	if !bytes.Equal(got, want) || len(files) != 2 {
		t.Errorf("got %v, want two files, of which the second is CCF's", files)
	}
	st.objects["live/ledger/ledger_41-50.committed"][40] ^= 1
	_, err = Verify(t.Context(), st, "live", t.TempDir(), anyLedger)
	if !errors.Is(err, ErrDamaged) {
		t.Errorf("with a changed piece: got %v, want ErrDamaged", err)
	}
}

// filesOnly hides that a source has pieces.
type filesOnly struct{ nodefiles.Source }

func TestPiecesShowWhetherTheLedgerWasCut(t *testing.T) {
	t.Parallel()
	st, src := newMemory(), &openLedger{entryFiles: newEntryFiles(t), ends: []synod.SeqNo{11}}
	src.round(st, 20, 0)
	m := src.round(st, 30, time.Minute)
	other := newEntryFiles(t)
	other.entries[29][len(other.entries[29])-9] ^= 1
	stopped := t.TempDir()
	open := testkit.Must(new(src.chunk(12, 35)).Open(t.Context()))
	testkit.NoError(t, errors.Join(open.Close(), os.Rename(open.Name(), filepath.Join(stopped, "ledger_12"))))
	for name, c := range map[string]struct {
		now  nodefiles.Source
		want error
	}{
		"the open file":            {&openLedger{src.entryFiles, []synod.SeqNo{11}, 35}, nil},
		"a stopped node":           {nodefiles.Dirs{Ledgers: []string{t.TempDir(), stopped}}, nil},
		"the complete file":        {filesOnly{&openLedger{src.entryFiles, []synod.SeqNo{11, 35}, 35}}, nil},
		"a node that lags":         {&openLedger{src.entryFiles, []synod.SeqNo{11}, 25}, ErrBehind},
		"a shorter file":           {&openLedger{src.entryFiles, []synod.SeqNo{11, 25}, 27}, ErrCut},
		"a new file after the cut": {&openLedger{src.entryFiles, []synod.SeqNo{11, 25, 40}, 40}, ErrCut},
		"other entries":            {&openLedger{other, []synod.SeqNo{11}, 35}, ErrCut},
		"another complete file":    {filesOnly{&openLedger{other, []synod.SeqNo{11, 35}, 35}}, ErrCut},
	} {
		err := m.ContinuesIn(t.Context(), st, c.now, "")
		if !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestManifestCannotNameOtherFilesAsPieces(t *testing.T) {
	t.Parallel()
	file := fmt.Sprintf(`{"path":"ledger/ledger_1-4.committed","size_bytes":1,"sha256":"%064d"}`, 0)
	for _, keys := range []string{
		`"open":2`, `"open":5`, `"replaced":[{"path":"../other/ledger/ledger_1-4.committed"}]`, `"replaced":[{"path":"manifest.json"}]`,
	} {
		_, err := parseManifest([]byte(`{"format":2,"name":"b","last":4,"files":[`+file+`],`+keys+`}`), "b")
		if err == nil || !strings.Contains(err.Error(), "of its own") {
			t.Errorf("%s: got %v, want a refusal", keys, err)
		}
	}
}

func TestScrubberDoesNotBeginAgainWhenPiecesAreReplaced(t *testing.T) {
	t.Parallel()
	st, src := newMemory(), &openLedger{entryFiles: newEntryFiles(t), ends: []synod.SeqNo{11, 20, 61}}
	s := Scrubber{Intact: Intact{}, Verification: &anyLedger, Scratch: t.TempDir()}
	scrub := func(m *Manifest) (damage string) {
		t.Helper()
		for step := 0; damage == "" && step < 2; step++ { // the complete files, and the pieces
			var err error
			damage, err = s.Step(t.Context(), st, m, src.about.Now)
			testkit.NoError(t, err)
		}
		return damage
	}
	src.round(st, 30, 0)
	scrub(src.round(st, 59, time.Second))
	// A scrubber that began again would need this file, which goes just after the listing.
	first := "live/ledger/ledger_1-11.committed"
	m := src.round(st, 93, time.Second)
	testkit.NoError(t, s.list(t.Context(), st, m, src.about.Now))
	content := st.objects[first]
	delete(st.objects, first)
	damage := scrub(m)
	if damage != "" || s.verified != 4 || s.listed != nil {
		t.Errorf("got %q with %d verified files, want all four without the first being read", damage, s.verified)
	}
	st.objects[first] = content

	// The store changes a piece together with its digest.
	src.entries[99][10] ^= 1
	if scrub(src.round(st, 114, time.Minute)) == "" {
		t.Error("a forged piece was not found")
	}
}

func TestListsAndFilesThatReplacePiecesAreRetained(t *testing.T) {
	t.Parallel()
	b := &lockingBucket{until: map[string]time.Time{}}
	st, src := bucket(t, b.serve), &openLedger{entryFiles: newEntryFiles(t)}
	for end := synod.SeqNo(1); end <= manifestFilesMax; end++ {
		src.ends = append(src.ends, end)
	}
	src.ends = append(src.ends, 40)
	var locked Locked
	for _, committed := range []synod.SeqNo{35, 38, 42, 44} {
		b.with(func() { b.now = src.about.Now.Add(time.Hour) })
		m := src.round(st, committed, time.Hour)
		locked = testkit.Must(Lock(t.Context(), st, m, locked))
		files, lists, err := m.contents(t.Context(), st, 1)
		testkit.NoError(t, err)
		b.with(func() {
			for _, f := range append(files, lists...) {
				if b.until["/networks/"+m.key(f.Path)].Before(locked.Until) || locked.Until.IsZero() {
					t.Errorf("at entry %d, %s is not retained until %v", committed, f.Path, locked.Until)
				}
			}
		})
	}
}
