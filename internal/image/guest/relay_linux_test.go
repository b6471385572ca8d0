package guest

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/internal/image/launch"
)

// newRelay returns a relay of a directory with some files, and the names that it has reported.
func newRelay(t *testing.T, files map[string]string) (*relay, *[]string) {
	t.Helper()
	dir := t.TempDir()
	err := os.Mkdir(filepath.Join(dir, launch.EndorsementsDir), 0o700)
	for name, content := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	report := func(s launch.Status) { names = append(names, s.File) }
	return &relay{output: dir, disk: dir, report: report, log: slog.New(slog.DiscardHandler), sent: map[string][]byte{}}, &names
}

func TestCertificateIsSavedOnceTheDiskHasRoom(t *testing.T) {
	const begin = "-----BEGIN CERTIFICATE-----\nAAAA\n"
	r, reported := newRelay(t, map[string]string{launch.NodeCertificateFile: begin + "-----END CERTIFICATE-----\n", launch.ServiceCertificateFile: begin})
	var tried []string
	r.keep = func(name string, _ []byte) error {
		tried = append(tried, name)
		if len(tried) == 1 {
			return errors.New("no space left on device")
		}
		return nil
	}
	for range 3 {
		r.pass(t.Context())
	}
	if len(tried) != 2 || !slices.Equal(*reported, []string{launch.NodeCertificateFile}) {
		t.Errorf("tried to save %q, and reported %q", tried, *reported)
	}
}

func TestOnlyEndorsementsAreReported(t *testing.T) {
	chip := "endorsements/" + strings.Repeat("ab", 64) + "_db18000000000004.pem"
	r, reported := newRelay(t, map[string]string{
		chip: "a", chip + ".ABCDEFGH.tmp": "a", "endorsements/large.pem": strings.Repeat("a", relayedSizeMax+1), "key": "a", "key2": "a",
	})
	err := errors.Join(os.Symlink("../key", r.disk+"/endorsements/a.pem"), os.Link(r.disk+"/key2", r.disk+"/endorsements/b.pem"))
	if err != nil {
		t.Fatal(err)
	}
	r.pass(t.Context())
	r.pass(t.Context())
	if !slices.Equal(*reported, []string{chip}) {
		t.Errorf("reported %q", *reported)
	}
}

func TestHostCannotFillTheMemoryWithEndorsements(t *testing.T) {
	files := map[string]string{}
	for i := range endorsementsMax + 1 {
		files[fmt.Sprintf("endorsements/%d.pem", i)] = "a"
	}
	r, reported := newRelay(t, files)
	r.pass(t.Context())
	if len(*reported) != endorsementsMax {
		t.Errorf("reported %d files, want %d", len(*reported), endorsementsMax)
	}
}
