package backup

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/verify/ledgercheck"
)

// memory is a store that counts bytes. It calls before, if set, ahead of each request.
type memory struct {
	objects       map[string][]byte
	read, written int
	before        func() error
}

func newMemory() *memory { return &memory{objects: map[string][]byte{}} }

func (s *memory) String() string { return "memory" }

func (s *memory) ask() error {
	if s.before == nil {
		return nil
	}
	return s.before()
}

func (s *memory) Put(_ context.Context, key string, r io.ReaderAt, size int64) error {
	b, err := io.ReadAll(io.NewSectionReader(r, 0, size))
	if err := errors.Join(err, s.ask()); err != nil {
		return err
	}
	s.objects[key], s.written = b, s.written+len(b)
	return nil
}

func (s *memory) Get(_ context.Context, key string) (io.ReadCloser, error) {
	if err := s.ask(); err != nil {
		return nil, err
	}
	b, ok := s.objects[key]
	if !ok {
		return nil, backupstore.ErrNotFound
	}
	s.read += len(b)
	return io.NopCloser(bytes.NewReader(b)), nil
}

func (s *memory) List(_ context.Context, prefix string) (found []backupstore.Object, err error) {
	err = s.ask()
	for _, key := range s.keys(prefix) {
		if strings.HasPrefix(key, prefix) {
			found = append(found, backupstore.Object{Key: key, SizeBytes: int64(len(s.objects[key]))})
		}
	}
	return found, err
}

func (s *memory) Dirs(context.Context) (names []string, err error) {
	err = s.ask()
	for _, key := range s.keys("/") {
		name, _, _ := strings.Cut(key, "/")
		names = append(names, name)
	}
	return slices.Compact(names), err
}

func (s *memory) Delete(_ context.Context, key string) error {
	if err := s.ask(); err != nil {
		return err
	}
	delete(s.objects, key)
	return nil
}

// keys returns the keys that contain a text.
func (s *memory) keys(part string) (found []string) {
	for key := range s.objects {
		if strings.Contains(key, part) {
			found = append(found, key)
		}
	}
	slices.Sort(found)
	return found
}

// at makes the store call do ahead of the request with a number. The result reports whether it has.
func (s *memory) at(request int, do func() error) (reached func() bool) {
	s.before = func() error {
		if request--; request >= 0 {
			return nil
		}
		s.before = nil
		return do()
	}
	return func() bool {
		s.before = nil
		return request < 0
	}
}

// entryFiles is a source with CCF's ledger in one file for each entry, up to last. Its snapshots are only bytes.
type entryFiles struct {
	t        *testing.T
	dir      string
	entries  [][]byte
	about    About
	last     int
	snapshot *nodefiles.File
}

func newEntryFiles(t *testing.T) *entryFiles {
	t.Helper()
	s := &entryFiles{t: t, dir: t.TempDir(), about: about}
	for _, name := range committedNames(t) {
		b, err := os.ReadFile(filepath.Join(ccfLedger, name))
		if err != nil {
			t.Fatal(err)
		}
		for b = b[8:binary.LittleEndian.Uint64(b)]; len(b) > 0; {
			size := 8 + binary.LittleEndian.Uint64(b)>>16
			s.entries, b = append(s.entries, b[:size]), b[size:]
		}
	}
	r, err := ledgercheck.Inspect(t.Context(), ledgercheck.Options{}, source(t, committedNames(t)[0]).Ledgers...)
	if err != nil {
		t.Fatal(err)
	}
	s.about.Service = r.Services[0].Certificate
	return s
}

func (s *entryFiles) file(name string, content []byte) nodefiles.File {
	return nodefiles.NewFile(name, int64(len(content)), func() (*os.File, error) {
		if err := os.WriteFile(filepath.Join(s.dir, name), content, 0o600); err != nil {
			return nil, err
		}
		return os.Open(filepath.Join(s.dir, name))
	})
}

func (s *entryFiles) Ledger(_ context.Context, from synod.SeqNo) (files []nodefiles.File, _ error) {
	for i, e := range s.entries[:s.last][min(int(from)-1, s.last):] { //nolint:gosec // a few entries
		b := append(binary.LittleEndian.AppendUint64(nil, uint64(len(e))+8), e...)
		files = append(files, s.file(fmt.Sprintf("ledger_%d-%[1]d.committed", from+synod.SeqNo(i)), binary.LittleEndian.AppendUint32(b, 8)))
	}
	return files, nil
}

func (s *entryFiles) Snapshot(context.Context) (*nodefiles.File, error) { return s.snapshot, nil }

// grow lets the ledger go on to an entry, with a snapshot of a size just before it.
func (s *entryFiles) grow(last, snapshotBytes int) *entryFiles {
	s.last, s.snapshot = last, new(s.file(fmt.Sprintf("snapshot_%d_%d.committed", last-1, last), make([]byte, snapshotBytes)))
	return s
}

// create makes a backup. Its base is that of from, which may be nil, after a round through JSON.
func (s *entryFiles) create(st backupstore.Store, name string, from *Created) (*Created, error) {
	var base *Base
	if from != nil {
		text, err := json.Marshal(from.Base)
		if err := errors.Join(err, json.Unmarshal(text, &base)); err != nil {
			return nil, err
		}
	}
	return Create(s.t.Context(), st, name, s, s.about, base, s.dir)
}

func (s *entryFiles) mustCreate(st backupstore.Store, name string, from *Created) *Created {
	s.t.Helper()
	made, err := s.create(st, name, from)
	if err != nil {
		s.t.Fatalf("backup %s: %v", name, err)
	}
	return made
}

// intact fails unless all files of the backups have their digests.
func intact(t *testing.T, st backupstore.Store, names ...string) {
	t.Helper()
	for _, name := range names {
		m, err := Read(t.Context(), st, name)
		if err == nil {
			err = WriteTar(t.Context(), st, m, io.Discard)
		}
		if err != nil {
			t.Fatalf("backup %s: %v", name, err)
		}
	}
}

func mustDelete(t *testing.T, st backupstore.Store, names ...string) {
	t.Helper()
	for _, name := range names {
		if err := Delete(t.Context(), st, name); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSecondBackupCostsWhatIsNew(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	st, src := newMemory(), newEntryFiles(t)
	src.about.Service = nodefiles.OpenService(t.Context(), ccfLedger) // that after its recoveries
	first := src.grow(145, 100_000).mustCreate(st, "one", nil)
	st.read, st.written = 0, 0
	second := src.grow(155, 100_000).mustCreate(st, "two", first)
	if second.AddedBytes > 9_000 || st.written > 15_000 || st.read > 90_000 || second.Unshared != nil {
		t.Errorf("for 8 kB of entries in %d bytes: %d added, %d written, %d read; %v", second.Check.Bytes, second.AddedBytes, st.written, st.read, second.Unshared)
	}
	mustDelete(t, st, "one")
	whole, err := Verify(t.Context(), st, "two", t.TempDir(), anyLedger)
	if err != nil {
		t.Fatal(err)
	}
	if got := second.Check; got.Good != whole.Good || got.Entries != 155 || got.Files != len(whole.Manifest.Files) || got.Bytes != sizeOf(nil, whole.Manifest.Files) {
		t.Errorf("the backup reports %+v, and its verification %+v", got, whole)
	}
	unpacked := unpack(t, st, second.Manifest)
	mustDelete(t, st, "two")
	if left := st.keys(""); len(left) > 0 {
		t.Errorf("left after the last backup: %v", left)
	}
	intact(t, unpacked, "two")
}

func TestNewEntriesMustContinueTheBase(t *testing.T) {
	t.Parallel()
	st, src := newMemory(), newEntryFiles(t)
	first := src.grow(11, 10).mustCreate(st, "one", nil)
	src.entries[11][10] ^= 1
	if _, err := src.grow(20, 10).create(st, "two", first); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want ErrDamaged", err)
	}
	if err := errors.Join(DropPartial(t.Context(), st, "two"), DropPartial(t.Context(), st, "one")); err != nil || len(st.keys("two")) > 0 {
		t.Errorf("left: %v, %v", st.keys("two"), err)
	}
	intact(t, st, "one")
}

// A sealed resume keeps the service's key, and may drop committed entries.
func TestBaseOfACutLedgerIsNotShared(t *testing.T) {
	t.Parallel()
	src := newEntryFiles(t)
	other := source(t, committedNames(t)...)
	for name, now := range map[string]nodefiles.Source{"shorter": newEntryFiles(t).grow(8, 10), "other files": other} {
		st := newMemory()
		first := src.grow(20, 10).mustCreate(st, "one", nil)
		second, err := Create(t.Context(), st, "two", now, src.about, &first.Base, t.TempDir())
		if err != nil || second.Unshared == nil || second.Manifest.Last == first.Manifest.Last {
			t.Fatalf("%s: got %+v, %v, want a backup of the present ledger", name, second, err)
		}
		intact(t, st, "one", "two")
	}
}

// Networks of two servers or namespaces may have one name, one store and one schedule.
func TestBackupsWithOneNameDoNotReplaceEachOther(t *testing.T) {
	t.Parallel()
	st, src, twin := newMemory(), newEntryFiles(t).grow(8, 10), newEntryFiles(t).grow(2, 10)
	twin.about.Network += "-elsewhere"
	first := src.mustCreate(st, "one", nil)
	if _, err := twin.create(st, "one", nil); err == nil {
		t.Error("a backup has replaced that of another network")
	}
	st.at(1, func() error { return DropPartial(t.Context(), st, "two") }) // just after the claim
	if _, err := src.create(st, "two", first); err == nil {
		t.Error("a backup is complete without its claim")
	}
}

func TestDamagedBaseIsNotShared(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	remove := func(part string) func(*memory, *entryFiles) {
		return func(st *memory, _ *entryFiles) { delete(st.objects, st.keys(part)[0]) }
	}
	flip := func(part string, later time.Duration) func(*memory, *entryFiles) {
		return func(st *memory, src *entryFiles) {
			st.objects[st.keys(part)[0]][20] ^= 1
			src.about.Now = src.about.Now.Add(later)
		}
	}
	src := newEntryFiles(t)
	clean := newMemory()
	first := src.grow(59, 100_000).mustCreate(clean, "one", nil)
	for name, damage := range map[string]func(*memory, *entryFiles){
		"no manifest": remove("manifest"), "no ledger file": remove("ledger_3-"), "no snapshot": remove("snapshot_"), "no list": remove("lists/"),
		"changed list": flip("lists/", 0), "changed last file": flip("ledger_59-", 0), "changed snapshot": flip("snapshot_", rereadAfter),
		"failed check": func(st *memory, _ *entryFiles) {
			if err := Unshare(t.Context(), st, "one"); err != nil {
				t.Error(err)
			}
		},
	} {
		st := newMemory()
		for key, b := range clean.objects {
			st.objects[key] = bytes.Clone(b)
		}
		src.about.Now = about.Now
		damage(st, src)
		if second := src.grow(59, 10).mustCreate(st, "two", first); second.Unshared == nil || second.Manifest.Series == first.Manifest.Series {
			t.Errorf("%s: the files are shared", name)
		}
		intact(t, st, "two")
	}
}

func TestFileThatWasWrittenIsReadAgain(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	dir, err := backupstore.OpenDir(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, st := range []backupstore.Store{dir, bucket(t, func(inner http.Handler) http.HandlerFunc { return inner.ServeHTTP })} {
		src := newEntryFiles(t)
		first := src.grow(2, 100_000).mustCreate(st, "one", nil)
		src.about.Now = src.about.Now.Add(time.Hour)
		second := src.grow(8, 10).mustCreate(st, "two", first)
		if second.Unshared != nil || !second.ReadAt.Equal(first.ReadAt) {
			t.Errorf("%s: unchanged files were read at %v: %v", st, second.ReadAt, second.Unshared)
		}
		f := first.Manifest.Files[0]
		key := first.Manifest.key(f.Path)
		err := st.Put(t.Context(), key, bytes.NewReader(make([]byte, f.SizeBytes)), f.SizeBytes)
		if err == nil && st == dir { // the clock of a file system is coarse
			err = os.Chtimes(filepath.Join(root, key), time.Time{}, time.Now().Add(time.Hour))
		}
		if err != nil {
			t.Fatal(err)
		}
		src.mustCreate(st, "three", second)
		intact(t, st, "three")
	}
}

func TestManifestInTheStoreDoesNotDecideWhatIsShared(t *testing.T) {
	t.Parallel()
	st, src := newMemory(), newEntryFiles(t)
	first := src.grow(11, 100_000).mustCreate(st, "one", nil)
	snapshot, _ := first.Manifest.snapshot()
	st.objects["one/manifest.json"] = bytes.Replace(st.objects["one/manifest.json"], []byte(snapshot.SHA256), bytes.Repeat([]byte("0"), 64), 1)
	if got, _ := src.grow(20, 10).mustCreate(st, "two", first).Manifest.snapshot(); got != snapshot {
		t.Errorf("got %+v, want %+v", got, snapshot)
	}
	st.objects["two/manifest.json"] = bytes.Replace(st.objects["two/manifest.json"], []byte(about.Network), []byte("/networks/shop"), 1)
	if _, err := Read(t.Context(), st, "two"); !errors.Is(err, ErrDamaged) {
		t.Errorf("the files of another network: got %v, want ErrDamaged", err)
	}
}

func TestRecoveredServiceSharesTheFilesOfItsHistory(t *testing.T) {
	t.Parallel()
	st, src := newMemory(), newEntryFiles(t)
	first := src.grow(20, 100_000).mustCreate(st, "one", nil)
	src.about.Service = nodefiles.OpenService(t.Context(), ccfLedger) // that after its recoveries
	second := src.grow(155, 10).mustCreate(st, "two", first)
	if second.Manifest.Series != first.Manifest.Series || len(st.keys("ledger_1-")) != 1 || len(second.Check.Services) < 2 {
		t.Errorf("got %v, %v, with %d services, want one copy of the files from before the recovery", st.keys("ledger_1-"), second.Unshared, len(second.Check.Services))
	}
	mustDelete(t, st, "one")
	intact(t, st, "two")
}

// Another history may have files of the same names and sizes. The base may be older than the last backup.
func TestOtherHistoryReplacesNoSharedFile(t *testing.T) {
	t.Parallel()
	st, src := newMemory(), newEntryFiles(t)
	first := src.grow(11, 100_000).mustCreate(st, "one", nil)
	second := src.grow(20, 10).mustCreate(st, "two", first)
	src.entries[19][10] ^= 1
	for _, base := range []*Created{first, second} {
		next, err := begin(t.Context(), st, "three", src, src.about, &base.Base)
		if err != nil || !errors.Is(next.Unshared, ErrCut) || next.Manifest.Series == first.Manifest.Series {
			t.Errorf("after backup %s: got %+v, %v, want a new series", base.Manifest.Name, next, err)
		}
	}
}

// TestDeleteNeverHarmsARunningBackup deletes the only other backup at each request of a new one, and the reverse.
func TestDeleteNeverHarmsARunningBackup(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	src, clean := newEntryFiles(t), newMemory()
	first := src.grow(2, 100_000).mustCreate(clean, "one", nil)
	src.grow(8, 100_000)
	for _, deleteInside := range []bool{true, false} {
		for request := 0; ; request++ {
			st := &memory{objects: maps.Clone(clean.objects)}
			outer := func() error { return Delete(t.Context(), st, "one") }
			inner := func() error { _, err := src.create(st, "two", first); return err }
			if deleteInside {
				outer, inner = inner, outer
			}
			reached := st.at(request, inner)
			if err := outer(); err != nil {
				t.Fatalf("request %d: %v", request, err)
			}
			if !reached() {
				break
			}
			intact(t, st, "two")
			if mustDelete(t, st, "two"); len(st.objects) > 0 {
				t.Fatalf("request %d: left %v", request, st.keys(""))
			}
		}
	}
}

// TestDeleteFreesWhatNobodyNeeds also interrupts Delete at each request, and runs two at a time.
func TestDeleteFreesWhatNobodyNeeds(t *testing.T) {
	t.Parallel()
	src, clean := newEntryFiles(t), newMemory()
	first := src.grow(2, 10).mustCreate(clean, "one", nil)
	if err := (claim{first.Manifest.Series, "failed"}).put(t.Context(), clean); err != nil {
		t.Fatal(err)
	}
	src.grow(8, 10).mustCreate(clean, "two", first)
	for request := 0; ; request++ {
		st := &memory{objects: maps.Clone(clean.objects)}
		reached := st.at(request, func() error { return Delete(t.Context(), st, "two") })
		if mustDelete(t, st, "one"); !reached() {
			break
		}
		if len(st.objects) > 0 {
			t.Errorf("request %d: two at a time left %v", request, st.keys(""))
		}
		st = &memory{objects: maps.Clone(clean.objects)}
		st.at(request, func() error { return errors.New("connection lost") })
		if Delete(t.Context(), st, "one") == nil {
			t.Errorf("request %d: no error", request)
		}
		if err := Delete(t.Context(), st, "one"); err != nil && !errors.Is(err, backupstore.ErrNotFound) {
			t.Fatal(err)
		}
		if intact(t, st, "two"); len(st.keys("snapshot_")) != 1 {
			t.Errorf("request %d: got the snapshots %v, want one", request, st.keys("snapshot_"))
		}
	}
}

// TestContinuousBackupGrowsWithTheLedger offers a new snapshot with each file.
func TestContinuousBackupGrowsWithTheLedger(t *testing.T) {
	t.Parallel()
	const snapshotBytes = 30_000
	st, src := newMemory(), newEntryFiles(t)
	var m *Manifest
	for last := 2; last <= 155; last++ {
		var err error
		if m, err = Append(t.Context(), st, "live", src.grow(last, snapshotBytes), about); err != nil {
			t.Fatal(err)
		}
		if size := len(st.objects["live/manifest.json"]); size > 7_000 {
			t.Fatalf("the manifest of %d files has %d bytes", last, size)
		}
	}
	if taken, grown := len(st.keys("snapshot_")), int(m.SizeBytes())-snapshotBytes; taken < 3 || (taken-1)*snapshotBytes > grown {
		t.Errorf("%d snapshots for a ledger of %d bytes", taken, grown)
	}
	if err := DropSnapshots(t.Context(), st, m); err != nil || len(st.keys("snapshot_")) != 2 {
		t.Errorf("got %v, %v, want two snapshots", st.keys("snapshot_"), err)
	}
	if found, err := Verify(t.Context(), st, "live", t.TempDir(), anyLedger); err != nil || found.Entries != 155 {
		t.Errorf("got %+v, %v, want 155 entries", found, err)
	}
}

func TestBackupsOfReleasesAreFetchedAndExtended(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"0.1.0", "0.2.0"} {
		root := t.TempDir()
		err := os.CopyFS(root, os.DirFS("../../../e2e/managed/testdata/release-"+release+"/data/backups"))
		st, openErr := backupstore.OpenDir(root)
		if err := errors.Join(err, openErr); err != nil {
			t.Fatal(err)
		}
		all, _, err := List(t.Context(), st)
		if err != nil || len(all) != 1 || all[0].Manifest.Format != 1 {
			t.Fatalf("%s: got %v, %v, want one backup of format 1", release, all, err)
		}
		m := all[0].Manifest
		if found, err := Fetch(t.Context(), st, m.Name, t.TempDir(), anyLedger); err != nil || found.Good.SeqNo != m.Last || found.Service().KeyID == "" {
			t.Errorf("%s: got %+v, %v", release, found, err)
		}
		grown, err := Append(t.Context(), st, m.Name, newEntryFiles(t).grow(int(m.Last)+1, 10), about) //nolint:gosec // a few entries
		if err != nil || grown.Last != m.Last+1 || len(grown.Files) != len(m.Files)+1 {
			t.Fatalf("%s: got %+v, %v, want one more file", release, grown, err)
		}
		intact(t, st, m.Name)
	}
}
