package unpack

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

const chunk = "ledger_1-9.committed"

func file(name string) tar.Header { return tar.Header{Name: name, Size: 3} }

func pack(t *testing.T, members ...tar.Header) []byte {
	t.Helper()
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, h := range members {
		testkit.NoError(t, w.WriteHeader(&h))
		testkit.Must(w.Write(bytes.Repeat([]byte("x"), int(h.Size))))
	}
	testkit.NoError(t, w.Close())
	return out.Bytes()
}

func compress(t *testing.T, b []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	testkit.Must(w.Write(b))
	testkit.NoError(t, w.Close())
	return out.Bytes()
}

func saved(t *testing.T, name string, content []byte) string {
	t.Helper()
	name = filepath.Join(t.TempDir(), name)
	testkit.NoError(t, os.WriteFile(name, content, 0o600))
	return name
}

func TestLedgerIsFoundInEachForm(t *testing.T) {
	t.Parallel()
	ours := pack(t, file("b/manifest.json"), file("b/ledger/"+chunk), file("b/snapshots/snapshot_4_5.committed"))
	long := strings.Repeat("n", 128) + "/ledger/" + chunk
	unpacked := t.TempDir()
	testkit.NoError(t, extract(t.Context(), saved(t, "b.tar", ours), unpacked))
	for name, path := range map[string]string{
		"ours":       saved(t, "b.tar", ours),
		"compressed": saved(t, "b (1)", compress(t, ours)),
		"padded":     saved(t, "b.tar", append(slices.Clone(ours), make([]byte, 8192)...)),
		"flat":       saved(t, "b.tar", pack(t, tar.Header{Name: "./", Typeflag: tar.TypeDir}, file("./"+chunk))),
		"macOS":      saved(t, "b.tar", pack(t, file("._b"), file("b/.DS_Store"), file("b/ledger/._"+chunk), file("b/ledger/"+chunk))),
		"GNU":        saved(t, "b.tar", pack(t, tar.Header{Name: long, Size: 3, Format: tar.FormatGNU})),
		"PAX":        saved(t, "b.tar", pack(t, tar.Header{Name: long, Size: 3, Format: tar.FormatPAX})),
		"one file":   saved(t, chunk, []byte("xxx")),
		"top":        filepath.Join(unpacked, "b"),
		"above":      unpacked,
	} {
		var s Scratch
		dirs, err := s.Ledger(t.Context(), []string{path})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		content, err := os.ReadFile(filepath.Join(dirs[0], chunk))
		if err != nil || string(content) != "xxx" || len(testkit.Must(os.ReadDir(dirs[0]))) != 1 {
			t.Errorf("%s: got %q and %v in %s, want only the ledger file", name, content, err, dirs)
		}
		testkit.NoError(t, s.Close())
		if exists(s.dir) || !exists(path) {
			t.Errorf("%s: Close has left its files, or removed the user's", name)
		}
	}
}

func TestMisleadingArchiveIsRefused(t *testing.T) {
	t.Parallel()
	good := file("b/ledger/" + chunk)
	whole := pack(t, good, file("b/ledger/ledger_10-12.committed"))
	zipped := compress(t, whole)
	extended := pack(t, good, tar.Header{Name: "b/ledger/ledger_10-12.committed", PAXRecords: map[string]string{"comment": "x"}})
	wrongSum := slices.Clone(zipped)
	wrongSum[len(wrongSum)-8] ^= 1
	for want, archives := range map[string][][]byte{
		"leads outside":      {pack(t, good, file("../x")), pack(t, good, file("/x")), pack(t, file("b/../"+chunk)), pack(t, good, file(`..\x`))},
		"no plain file":      {pack(t, tar.Header{Name: "b/ledger", Typeflag: tar.TypeSymlink, Linkname: "."}, good), pack(t, good, tar.Header{Name: "b/x", Typeflag: tar.TypeLink, Linkname: good.Name})},
		"twice":              {pack(t, good, good), pack(t, good, file("./"+good.Name))},
		"ends too early":     {whole[:514], whole[:1024], whole[:1100], whole[:2048], whole[:2560], zipped[:len(zipped)-4], extended[:2048]},
		"data after its end": {slices.Concat(whole, whole)},
		"checksum":           {wrongSum},
		"in several":         {pack(t, good, file("c/ledger/"+chunk)), pack(t, good, file("b/more/ledger_10")), pack(t, good, file("b/"+chunk))},
		"in and beside":      {pack(t, good, file("b/manifest.json"), file("b/"+chunk))},
	} {
		for i, archive := range archives {
			var s Scratch
			_, err := s.Ledger(t.Context(), []string{saved(t, "b.tar", archive)})
			if !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), want) {
				t.Errorf("archive %d: got %v, want a refusal with %q", i, err, want)
			}
			testkit.NoError(t, s.Close())
		}
	}
}

func TestUnpackingStopsAtItsLimit(t *testing.T) {
	t.Parallel()
	in := &counter{in: bytes.NewReader(pack(t, tar.Header{Name: chunk, Size: 1 << 20})), most: 1000}
	err := writeMembers(in, t.TempDir())
	rest := testkit.Must(io.Copy(io.Discard, in.in))
	if err == nil || !strings.Contains(err.Error(), "times its size") || rest < 1<<19 {
		t.Errorf("got %v with %d bytes unread, want an early refusal", err, rest)
	}
}

// As in synod ledger export b.tar | head.
func TestFilesAreRemovedIfTheOutputIsClosed(t *testing.T) {
	const variable = "UNPACK_TEST_ARCHIVE"
	archive := os.Getenv(variable)
	if archive != "" {
		var s Scratch
		testkit.Must(s.Top(t.Context(), archive))
		_, _ = os.Stdout.WriteString("an entry")
		testkit.NoError(t, s.Close())
		testkit.NoError(t, os.WriteFile(archive, nil, 0o600)) //nolint:gosec // the test's own file
		return
	}
	t.Parallel()
	archive, temp := saved(t, "b.tar", pack(t, file(chunk))), t.TempDir()
	r, w, err := os.Pipe()
	testkit.NoError(t, err)
	defer w.Close()
	testkit.NoError(t, r.Close())
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$") //nolint:gosec // the test's own binary
	child.Env, child.Stdout = append(os.Environ(), variable+"="+archive, "TMPDIR="+temp), w
	_ = child.Run() // it cannot print its result, so it empties the archive
	left := testkit.Must(os.ReadDir(temp))
	if len(left) > 0 || testkit.Must(os.Stat(archive)).Size() > 0 {
		t.Errorf("the process has ended before Close, and left %v", left)
	}
}
