package managedcmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/ledger"
)

// storedBackups is a store with the backups "whole" and "cut" of one ledger.
type storedBackups struct {
	t   *testing.T
	dir string
}

func newStoredBackups(t *testing.T) storedBackups {
	s := storedBackups{t, t.TempDir()}
	files := t.TempDir()
	testkit.NoError(t, os.CopyFS(files, os.DirFS("../../store/ledger/testdata/ledger")))
	st := testkit.Must(openStore("file://" + s.dir))
	write := func(name string) {
		testkit.Must(backup.Append(t.Context(), st, name, nodefiles.Dirs{Ledgers: []string{files}}, backup.About{Now: time.Now()}))
	}
	write("whole")
	chunks, _, err := ledger.List(files)
	testkit.NoError(t, err)
	for _, c := range chunks[2:] {
		testkit.NoError(t, os.Remove(c.File))
	}
	write("cut")
	return s
}

// verify also returns the bytes of each step.
func (s storedBackups) verify(ctx context.Context, args ...string) (string, map[string]int64, error) {
	var out bytes.Buffer
	c := newBackupVerify(&command.Env{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }})
	c.SilenceErrors, c.SilenceUsage = true, true
	c.SetArgs(append([]string{"--consistency-only", "file://" + s.dir}, args...))
	steps := map[string]int64{}
	err := c.ExecuteContext(progress.Listen(ctx, func(s progress.Status) { steps[s.Step] = s.Total }))
	return out.String(), steps, err
}

func (s storedBackups) wantOutput(args []string, wanted ...string) map[string]int64 {
	s.t.Helper()
	out, steps, err := s.verify(s.t.Context(), args...)
	for _, want := range wanted {
		if err != nil || !strings.Contains(out, want) {
			s.t.Fatalf("%v: got %v and\n%s\nwant %q", args, err, out, want)
		}
	}
	return steps
}

func TestCutBackupHasACaveatAndFailsEachDemand(t *testing.T) {
	t.Parallel()
	s, checkpoint := newStoredBackups(t), filepath.Join(t.TempDir(), "verified.json")
	s.wantOutput([]string{"cut"}, "good      up to 2.20,", "end       nothing shows")
	s.wantOutput([]string{"whole", "--contains", "2.40", "--governance"}, "contains  2.40", "findings   0 violations")
	s.wantOutput([]string{"whole", "--contains", "2.40", "--checkpoint", checkpoint, "-o", "json"}, `"Good": `, `"verified": true`, `"contains": "2.40"`)
	for _, demand := range [][]string{{"--contains", "2.40"}, {"--checkpoint", checkpoint}} {
		out, _, err := s.verify(t.Context(), append([]string{"cut"}, demand...)...)
		if !errors.As(err, new(*command.UnverifiedError)) || hint.Of(err) == "" || strings.HasPrefix(out, "consistent") {
			t.Errorf("%v: got %v and\n%s\nwant a refusal", demand, err, out)
		}
	}
	_, err := os.Stat(filepath.Join(s.dir, "cut", "damaged.json"))
	if err == nil {
		t.Error("a user's demand has marked the backup as damaged")
	}
}

func TestBackupVerifyGoesOnWithoutFetchingAgain(t *testing.T) {
	t.Parallel()
	s, checkpoint := newStoredBackups(t), filepath.Join(t.TempDir(), "verified.json")
	args := []string{"whole", "--checkpoint", checkpoint, "--governance"}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	_, first, err := s.verify(progress.Listen(ctx, func(s progress.Status) {
		if s.Step == "verifying the ledger" {
			interrupt()
		}
	}), args...)
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want an interruption", err)
	}
	files := filepath.Join(s.dir, "whole", "ledger")
	testkit.NoError(t, os.Rename(files, files+"-hidden"))
	s.wantOutput(args, "findings   0 violations")
	testkit.NoError(t, os.Rename(files+"-hidden", files))
	later := s.wantOutput(args, "the checkpoint stands in", "read      entries ", "findings   0 violations")
	for _, step := range []string{"downloading the backup", "verifying the ledger"} {
		if later[step] == 0 || later[step] > first[step]/4 {
			t.Errorf("%s: got %d of %d bytes after a checkpoint, want those of the last file", step, later[step], first[step])
		}
	}
	left := testkit.Must(os.ReadDir(filepath.Dir(checkpoint)))
	if len(left) != 1 {
		t.Errorf("got %v, want only the checkpoint", left)
	}
}

// A continuous backup has the nodes' open file in pieces, and later joins them.
func TestCheckpointOutlastsThePiecesOfABackup(t *testing.T) {
	t.Parallel()
	s, checkpoint, joined := newStoredBackups(t), filepath.Join(t.TempDir(), "verified.json"), t.TempDir()
	st := testkit.Must(openStore("file://" + s.dir))
	m := testkit.Must(backup.Read(t.Context(), st, "whole"))
	m.Open, m.Continuous = 21, true
	testkit.NoError(t, os.WriteFile(filepath.Join(s.dir, "whole", "manifest.json"), testkit.Must(json.Marshal(m)), 0o600))
	options := []string{"--checkpoint", checkpoint, "--governance"}
	whole, _, err := s.verify(t.Context(), append([]string{"whole"}, options...)...)
	testkit.NoError(t, err)
	history, _, _ := strings.Cut(whole, "consistent: ")
	s.wantOutput(append([]string{"whole"}, options...), history, "the checkpoint stands in")

	s.wantOutput([]string{"whole", "--to", joined})
	m = testkit.Must(backup.Append(t.Context(), st, "joined", nodefiles.Dirs{Ledgers: []string{filepath.Join(joined, "ledger")}}, backup.About{Now: time.Now()}))
	if len(m.Files) != 3 {
		t.Fatalf("got %v, want two files and the joined pieces", m.Files)
	}
	for range 2 {
		s.wantOutput(append([]string{"joined"}, options...), history, "the checkpoint stands in")
	}
}
