package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"synod/internal/base/progress"
	"synod/internal/base/sha256hex"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/ledger"
)

// ccfLedger is a ledger that CCF wrote.
const ccfLedger = "../../store/check/testdata/ledger"

func stores(t *testing.T) map[string]backupstore.Store {
	t.Helper()
	dir, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	backend := s3mem.New()
	if err := backend.CreateBucket("networks"); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(gofakes3.New(backend).Server())
	t.Cleanup(server.Close)
	s3, err := backupstore.OpenS3(backupstore.S3{
		Endpoint: strings.TrimPrefix(server.URL, "http://"), Plain: true, Bucket: "networks", Prefix: "team/a",
		Region: "us-east-1", AccessKey: "key", SecretKey: "a secret",
	})
	if err != nil {
		t.Fatal(err)
	}
	return map[string]backupstore.Store{"directory": dir, "s3": s3}
}

// source is the committed chunks of CCF's ledger up to the last that ends at
// or before an entry, in a new directory.
func source(t *testing.T, names ...string) nodefiles.Dirs {
	t.Helper()
	src := nodefiles.Dirs{Ledgers: []string{t.TempDir()}, Snapshots: []string{t.TempDir()}}
	for _, n := range names {
		b, err := os.ReadFile(filepath.Join(ccfLedger, n))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(src.Ledgers[0], n), b, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return src
}

func committedNames(t *testing.T) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(ccfLedger)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".committed") {
			names = append(names, e.Name())
		}
	}
	slices.SortFunc(names, func(a, b string) int {
		x, _ := ledger.ParseName(a)
		y, _ := ledger.ParseName(b)
		return int(x.Start) - int(y.Start) //nolint:gosec // a test's numbers are small
	})
	return names
}

// anyLedger is for the tests of storage. verify_test.go has those with keys and true snapshots.
var anyLedger = Options{WithoutKey: true, Sparse: true, opaqueSnapshots: true}

var about = About{Verification: anyLedger, Network: "/networks/bank", Now: time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC)}

// TestExtendedBackupVerifies makes a backup, lets it grow, fetches it and verifies it.
func TestExtendedBackupVerifies(t *testing.T) {
	names := committedNames(t)
	for name, st := range stores(t) {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			src := source(t, names[:3]...)
			m, err := Append(ctx, st, "bank-1", src, about)
			if err != nil {
				t.Fatal(err)
			}
			if m.Last == 0 || len(m.Files) != 3 {
				t.Fatalf("manifest: %+v", m)
			}
			counted := &counting{Store: st}
			var done, total int64
			listening := progress.Listen(ctx, func(s progress.Status) { done, total = s.Done, s.Total })
			grown, err := Append(listening, counted, "bank-1", source(t, names...), about)
			if err != nil {
				t.Fatal(err)
			}
			if want := len(names) - 3 + 1; counted.puts != want {
				t.Errorf("%d files were sent, want %d: the new ones and the manifest", counted.puts, want)
			}
			if done != total || total == 0 {
				t.Errorf("progress ended at %d of %d", done, total)
			}
			dir := t.TempDir()
			found, err := Fetch(ctx, st, "bank-1", dir, anyLedger)
			if err != nil {
				t.Fatal(err)
			}
			if uint64(found.Manifest.Last) != found.Entries || found.Good.SeqNo == 0 || found.Good.SeqNo > grown.Last {
				t.Errorf("check: %+v", found)
			}
			for _, n := range names {
				want, _ := os.ReadFile(filepath.Join(ccfLedger, n))
				got, err := os.ReadFile(filepath.Join(dir, "ledger", n))
				if err != nil || !bytes.Equal(got, want) {
					t.Errorf("%s differs from what was backed up (%v)", n, err)
				}
			}
			list, broken, err := List(ctx, st)
			if err != nil || len(list) != 1 || len(broken) != 0 || list[0].Manifest.Network != about.Network {
				t.Errorf("list: %v, %v, %v", list, broken, err)
			}
			if err := Delete(ctx, st, "bank-1"); err != nil {
				t.Fatal(err)
			}
			if left, _ := st.List(ctx, ""); len(left) != 0 {
				t.Errorf("left after delete: %v", left)
			}
			if err := Delete(ctx, st, "bank-1"); !errors.Is(err, backupstore.ErrNotFound) {
				t.Errorf("second delete: %v", err)
			}
		})
	}
}

// TestDamagedOrMissingFileIsDetected flips a bit of each file of a backup in turn, and takes each away.
func TestDamagedOrMissingFileIsDetected(t *testing.T) {
	st, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	ctx := t.Context()
	m, err := Append(ctx, st, "b", source(t, committedNames(t)...), about)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range m.Files {
		key := "b/" + f.Path
		good := get(t, st, key)
		bad := bytes.Clone(good)
		bad[len(bad)/2] ^= 4
		store(t, st, key, bad)
		expectDamage(t, st, f.Path)
		if err := st.Delete(ctx, key); err != nil {
			t.Fatal(err)
		}
		expectDamage(t, st, f.Path)
		store(t, st, key, good)
	}
	// A manifest that vouches for a changed file: the signatures do not.
	f := m.Files[1]
	bad := get(t, st, "b/"+f.Path)
	bad[len(bad)/2] ^= 4
	store(t, st, "b/"+f.Path, bad)
	text := strings.Replace(string(get(t, st, "b/manifest.json")), f.SHA256, sha256hex.Sum(bad), 1)
	store(t, st, "b/manifest.json", []byte(text))
	if _, err := Verify(ctx, st, "b", t.TempDir(), anyLedger); !errors.Is(err, ErrDamaged) {
		t.Errorf("changed file under a changed manifest: %v", err)
	}
}

func TestABackupUnderAnotherNameIsDamaged(t *testing.T) {
	st, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"noise": "{", "renamed": `{"format":1,"name":"b"}`, "later": `{"format":4,"name":"later"}`} {
		store(t, st, name+"/manifest.json", []byte(text))
		if _, err := Read(t.Context(), st, name); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: got %v, want ErrDamaged with the name", name, err)
		}
	}
}

func expectDamage(t *testing.T, st backupstore.Store, file string) {
	t.Helper()
	dir := t.TempDir()
	_, err := Fetch(t.Context(), st, "b", dir, anyLedger)
	if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), file) {
		t.Errorf("damage of %s: %v", file, err)
	}
	if left, _ := os.ReadDir(dir); len(left) != 0 {
		t.Errorf("a failed fetch left %v", left)
	}
}

func TestInvalidManifestsAreRefused(t *testing.T) {
	file := func(p string) string {
		return fmt.Sprintf(`{"path":%q,"size_bytes":1,"sha256":%q}`, p, strings.Repeat("0", 64))
	}
	for _, c := range []struct{ files, last, want string }{
		{file("../../etc/cron.d/x"), "0", "does not belong"},
		{file("ledger/../x"), "0", "does not belong"},
		{file("ledger/ledger_1-4"), "4", "committed"},
		{file("ledger/ledger_5-9.committed"), "9", "begins at transaction 5 instead of 1"},
		{file("ledger/ledger_1-4.committed"), "5", "transaction 5 as the last"},
		{file("ledger/ledger_1-4.committed") + "," + file("ledger/ledger_1-4.committed"), "4", "invalid or duplicate"},
		{file("snapshots/snapshot_4_5"), "0", "committed"},
		{`{"path":"ledger/ledger_1-4.committed","size_bytes":-1,"sha256":""}`, "4", "invalid or duplicate"},
	} {
		st, err := backupstore.OpenDir(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		store(t, st, "b/manifest.json", []byte(`{"format":1,"name":"b","last":`+c.last+`,"files":[`+c.files+`]}`))
		if _, err := Read(t.Context(), st, "b"); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.files, err, c.want)
		}
		if broken, _, err := List(t.Context(), st); err != nil || len(broken) != 1 || broken[0].Damage == "" {
			t.Errorf("%s: list: %v, %v", c.files, broken, err)
		}
	}
	st, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	store(t, st, "b/manifest.json", []byte(`{"format":4,"name":"b"}`))
	if _, err := Read(t.Context(), st, "b"); err == nil || !strings.Contains(err.Error(), "format 4") {
		t.Errorf("format: %v", err)
	}
	for _, name := range []string{"", "..", "a/b", ".hidden", strings.Repeat("x", 200)} {
		if _, err := Append(t.Context(), st, name, source(t), about); err == nil {
			t.Errorf("name %q was taken", name)
		}
	}
}

func TestIncompleteSourceIsRefused(t *testing.T) {
	names := committedNames(t)
	st, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Append(t.Context(), st, "b", source(t), about); !errors.Is(err, ErrNothing) {
		t.Errorf("empty source: %v", err)
	}
	gap := source(t, slices.Delete(slices.Clone(names), 2, 3)...)
	if _, err := Append(t.Context(), st, "b", gap, about); err == nil || !strings.Contains(err.Error(), "is missing in the nodes' committed ledger files") {
		t.Errorf("gap: %v", err)
	}
	// Two nodes that each lack something hold all of it together.
	both := source(t, names[:3]...)
	both.Ledgers = append(both.Ledgers, source(t, names[2:]...).Ledgers...)
	if _, err := Append(t.Context(), st, "b", both, about); err != nil {
		t.Error(err)
	}
}

// TestFaultyStoreLeavesTheBackupUnchanged: a failed or lying store leaves the backup as it was.
func TestFaultyStoreLeavesTheBackupUnchanged(t *testing.T) {
	names := committedNames(t)
	good, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	ctx := t.Context()
	before, err := Append(ctx, good, "b", source(t, names[:2]...), about)
	if err != nil {
		t.Fatal(err)
	}
	src := source(t, names...)
	for at := range len(names) - 2 {
		for _, lie := range []bool{false, true} {
			if _, err := Append(ctx, &faulty{Store: good, at: at, lie: lie}, "b", src, about); err == nil {
				t.Fatalf("fault at write %d (lie %v) went unseen", at, lie)
			}
			m, err := Read(ctx, good, "b")
			if err != nil || m.Last != before.Last {
				t.Fatalf("after a fault at write %d: %+v, %v", at, m, err)
			}
			if _, err := Verify(ctx, good, "b", t.TempDir(), anyLedger); err != nil {
				t.Fatal(err)
			}
		}
	}
	if _, err := Append(ctx, good, "b", src, about); err != nil {
		t.Fatal(err)
	}
	if _, err := Verify(ctx, good, "b", t.TempDir(), anyLedger); err != nil {
		t.Error(err)
	}
}

func FuzzManifest(f *testing.F) {
	f.Add([]byte(`{"format":1,"name":"b","last":4,"files":[{"path":"ledger/ledger_1-4.committed","size_bytes":1,"sha256":"` + strings.Repeat("0", 64) + `"}]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := parseManifest(b, "b")
		if err != nil {
			return
		}
		for _, file := range m.Files {
			if !filepath.IsLocal(filepath.FromSlash(file.Path)) {
				t.Errorf("a manifest leads to %q", file.Path)
			}
		}
	})
}

func get(t *testing.T, st backupstore.Store, key string) []byte {
	t.Helper()
	r, err := st.Get(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	b, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func store(t *testing.T, st backupstore.Store, key string, b []byte) {
	t.Helper()
	if err := st.Put(t.Context(), key, bytes.NewReader(b), int64(len(b))); err != nil {
		t.Fatal(err)
	}
}

type counting struct {
	backupstore.Store
	puts int
}

func (c *counting) Put(ctx context.Context, key string, r io.ReaderAt, size int64) error {
	c.puts++
	return c.Store.Put(ctx, key, r, size)
}

// faulty fails the write of a number, or stores something else.
type faulty struct {
	backupstore.Store
	at, n int
	lie   bool
}

func (f *faulty) Put(ctx context.Context, key string, r io.ReaderAt, size int64) error {
	f.n++
	if f.n-1 != f.at {
		return f.Store.Put(ctx, key, r, size)
	}
	if !f.lie {
		return errors.New("no space left on device")
	}
	b := make([]byte, size)
	if _, err := r.ReadAt(b, 0); err != nil {
		return err
	}
	b[0] ^= 1
	return f.Store.Put(ctx, key, bytes.NewReader(b), size)
}

func TestCOSEOnlyBackup(t *testing.T) {
	st, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	src := nodefiles.Dirs{Ledgers: []string{"../../store/check/testdata/cose-only"}, Snapshots: []string{t.TempDir()}}
	if _, err := Append(t.Context(), st, "b", src, about); err != nil {
		t.Fatal(err)
	}
	if c, err := Verify(t.Context(), st, "b", t.TempDir(), anyLedger); err != nil || c.Good.SeqNo != 9 {
		t.Errorf("verified: %v", err)
	}
}
