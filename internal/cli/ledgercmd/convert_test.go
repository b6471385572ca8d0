package ledgercmd

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/store/snapshot"
)

const (
	ccfReleases  = "../../node/testdata/ccf-releases/"
	snapshotName = "snapshot_8_9.committed"
)

func convertSnapshot(t *testing.T, file, dir, certificate, out string) error {
	t.Helper()
	c := newLedgerConvertSnapshot(&command.Env{Stdout: io.Discard, Stderr: io.Discard, Getenv: func(string) string { return "" }})
	c.SetArgs([]string{file, dir, "--service-cert", certificate, "--out", out})
	c.SilenceErrors, c.SilenceUsage = true, true
	return c.ExecuteContext(t.Context())
}

func TestConvertedSnapshotHasACOSEReceiptAndTheSameState(t *testing.T) {
	t.Parallel()
	for _, dir := range []string{"../testdata/release-0.3.0", ccfReleases + "6"} {
		original, certificate, out := filepath.Join(dir, "snapshots", snapshotName), filepath.Join(dir, "service_cert.pem"), t.TempDir()
		testkit.NoError(t, convertSnapshot(t, original, filepath.Join(dir, "ledger"), certificate, out))
		copied := filepath.Join(out, snapshotName)
		proof, err := verifySnapshot(copied, snapshot.Trust{Service: testkit.Must(os.ReadFile(certificate))})
		testkit.NoError(t, err)
		before, after := testkit.Must(os.ReadFile(original)), testkit.Must(os.ReadFile(copied))
		if !bytes.Equal(before[:proof.Size], after[:proof.Size]) || before[proof.Size] != '{' || after[proof.Size] != 0xd2 {
			t.Errorf("%s: the receipts begin with %#x and %#x, want the same entry with JSON and with COSE", dir, before[proof.Size], after[proof.Size])
		}
		for file, want := range map[string]string{original: "already exists", copied: "already has a COSE receipt"} {
			to := map[string]string{original: out, copied: t.TempDir()}[file]
			err := convertSnapshot(t, file, filepath.Join(dir, "ledger"), certificate, to)
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", file, err, want)
			}
		}
	}
}

func TestSnapshotThatCannotBeConvertedLeavesNoFile(t *testing.T) {
	t.Parallel()
	five, six := ccfReleases+"5/", ccfReleases+"6/"
	good, early := six+"snapshots/"+snapshotName, t.TempDir()
	testkit.NoError(t, os.WriteFile(filepath.Join(early, "ledger_1-8.committed"), testkit.Must(os.ReadFile(six+"ledger/ledger_1-8.committed")), 0o600))
	damaged, changed := filepath.Join(t.TempDir(), snapshotName), testkit.Must(os.ReadFile(good))
	changed[len(changed)/2] ^= 1
	testkit.NoError(t, os.WriteFile(damaged, changed, 0o600))
	for name, c := range map[string]struct{ file, ledger, service, want string }{
		"another service":         {good, six + "ledger", five, "not signed on behalf of the trusted service"},
		"another ledger":          {good, five + "ledger", six, "the ledger lacks transaction"},
		"a ledger that ends soon": {good, early, six, "the ledger lacks transaction"},
		"a changed snapshot":      {damaged, six + "ledger", six, "does not match its receipt"},
		"before CCF 6":            {five + "snapshots/" + snapshotName, five + "ledger", five, "has no signature of the service"},
	} {
		out := t.TempDir()
		err := convertSnapshot(t, c.file, c.ledger, c.service+"service_cert.pem", out)
		left := testkit.Must(os.ReadDir(out))
		if err == nil || !strings.Contains(err.Error(), c.want) || len(left) > 0 {
			t.Errorf("%s: got %v and the files %v, want %q and none", name, err, left, c.want)
		}
	}
}
