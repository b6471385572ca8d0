package wholefile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"testing"
)

func check(t *testing.T, errs ...error) {
	t.Helper()
	err := errors.Join(errs...)
	if err != nil {
		t.Fatal(err)
	}
}

func opened(t *testing.T, name string) *os.File {
	t.Helper()
	f, err := os.Open(name)
	check(t, err)
	t.Cleanup(func() { check(t, f.Close()) })
	return f
}

func wantContent(t *testing.T, f *os.File, want string) {
	t.Helper()
	got, err := io.ReadAll(f)
	if err != nil || string(got) != want {
		t.Errorf("%s: got %q, %v, want %q", f.Name(), got, err, want)
	}
}

func TestOutputReplacesALinksTargetAndKeepsItsMode(t *testing.T) {
	t.Chdir(t.TempDir())
	const mode = fs.FileMode(0o660)
	check(t, MkdirAll("a/b/", 0o700), Create("a/file", []byte("earlier"), 0o600), os.Chmod("a/file", mode)) //nolint:gosec // the test is about such modes
	check(t, os.Symlink("a/b", "dir"), os.Symlink("../file", "dir/link"))
	old := opened(t, "a/file")
	check(t, Output("dir/link", []byte("new"), 0o644))
	wantContent(t, old, "earlier") // it was never truncated, so no crash could have emptied it
	wantContent(t, opened(t, "a/file"), "new")
	info, err := os.Stat("a/file")
	check(t, err)
	if info.Mode() != mode {
		t.Errorf("got the mode %v, want %v", info.Mode(), mode)
	}
}

func TestOutputWritesInPlaceWhatItCannotReplace(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, Create("file", []byte("earlier"), 0o600), os.Link("file", "hard"), os.Symlink("missing", "dangling"))
	longest := strings.Repeat("n", 255)
	for name, target := range map[string]string{"hard": "file", "dangling": "missing", longest: longest} {
		check(t, Output(name, []byte("new"), 0o600))
		wantContent(t, opened(t, target), "new")
	}
}

func TestOutputReachesOpenDescriptors(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, Create("redirected", []byte("earlier"), 0o600))
	redirected := opened(t, "redirected")
	check(t, os.Symlink(fmt.Sprint("/dev/fd/", redirected.Fd()), "stdout"), Output("stdout", []byte("new"), 0o600))
	wantContent(t, redirected, "new")

	r, w, err := os.Pipe()
	check(t, err)
	check(t, Output(fmt.Sprint("/dev/fd/", w.Fd()), []byte("new"), 0o600), w.Close())
	wantContent(t, r, "new")
	check(t, r.Close())
}

func TestFailedWritesLeaveTheOldFileAndNoOther(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, Create("file", []byte("earlier"), 0o600))
	fail := func(*os.File) error { return io.ErrShortWrite }
	for _, tc := range []struct{ got, want error }{
		{Create("file", nil, 0o600), fs.ErrExist},
		{WriteFunc("file", 0o600, fail), io.ErrShortWrite},
		{CreateFunc("other", 0o600, fail), io.ErrShortWrite},
	} {
		if !errors.Is(tc.got, tc.want) {
			t.Errorf("got %v, want %v", tc.got, tc.want)
		}
	}
	wantContent(t, opened(t, "file"), "earlier")
	left, err := os.ReadDir(".")
	if err != nil || len(left) != 1 {
		t.Errorf("left %v, %v", left, err)
	}
}
