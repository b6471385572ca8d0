package ledgercmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/consensus/recovery"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
	"synod/internal/verify/ledgercheck"
)

func TestVerifyReadsAWholeLedgerOnce(t *testing.T) {
	t.Parallel()
	for name, x := range map[string]struct {
		change func(open ledger.Chunk) error
		reads  int
	}{
		"whole":               {func(ledger.Chunk) error { return nil }, 1},
		"only committed":      {func(c ledger.Chunk) error { return os.Remove(c.File) }, 1},
		"torn":                {func(c ledger.Chunk) error { return os.Truncate(c.File, c.SizeBytes-1) }, 2},
		"empty file":          {func(c ledger.Chunk) error { return os.Truncate(c.File, 8) }, 2},
		"unfinished recovery": {func(c ledger.Chunk) error { return os.Rename(c.File, c.File+".recovery") }, 2},
	} {
		dir := t.TempDir()
		err := os.CopyFS(dir, os.DirFS(filepath.FromSlash("../../store/ledger/testdata/ledger")))
		chunks, _, listErr := ledger.List(dir)
		if err := errors.Join(err, listErr, x.change(chunks[len(chunks)-1])); err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		c, steps := newLedgerVerify(&command.Env{Stdout: &out, Stderr: io.Discard, Getenv: func(string) string { return "" }}), map[string]bool{}
		c.SetArgs([]string{dir, "--consistency-only", "-o", "json"})
		err = c.ExecuteContext(progress.Listen(t.Context(), func(s progress.Status) { steps[s.Step] = true }))
		var got struct{ Cut *recovery.Cut }
		want, refusal := recovery.Forecast(t.Context(), dir)
		if err := errors.Join(err, refusal, json.Unmarshal(out.Bytes(), &got)); err != nil || !reflect.DeepEqual(got.Cut, want) || len(steps) != x.reads {
			t.Errorf("%s: got %+v and %v after %v, want %+v after %d reads", name, got.Cut, err, steps, want, x.reads)
		}
	}
}

func TestSecondSignatureIsReportedAsUnchecked(t *testing.T) {
	t.Parallel()
	const text = "is not checked (keys: 0, signatures: 1, endorsements: 0)"
	dir := t.TempDir()
	testkit.NoError(t, os.CopyFS(dir, os.DirFS("../../node/testdata/ccf-releases/7/ledger")))
	for _, second := range []bool{false, true} {
		if second {
			testkit.NoError(t, fakeledger.AddSecondSignature(dir))
		}
		for _, x := range []struct {
			command func(*command.Env) *cobra.Command
			args    []string
			want    string
		}{
			{newLedgerVerify, []string{dir}, text},
			{newLedgerVerify, []string{dir, "--governance"}, text},
			{newLedgerVerify, []string{dir, "-o", "json"}, `"unchecked"`},
			{newLedgerShow, []string{dir, "22"}, text},
			{newLedgerExport, []string{dir}, text},
		} {
			var out bytes.Buffer
			c := x.command(&command.Env{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }})
			c.SetArgs(append(x.args, "--consistency-only"))
			err := c.ExecuteContext(t.Context())
			if err != nil || strings.Contains(out.String(), x.want) != second {
				t.Errorf("%s %v, second signature %t: got %v and\n%s", c.Name(), x.args[1:], second, err, &out)
			}
		}
	}
}

// interruption is a context that ends after a number of entries: the verifier asks once for each.
type interruption struct {
	context.Context
	left int
}

func (c *interruption) Err() error {
	if c.left--; c.left < 0 {
		return context.Canceled
	}
	return nil
}

func TestInterruptedVerifySavesWholeFiles(t *testing.T) {
	t.Parallel()
	const dir = "../../store/ledger/testdata/ledger"
	whole, err := ledgercheck.Inspect(t.Context(), ledgercheck.Options{}, dir)
	if err != nil {
		t.Fatal(err)
	}
	file, cert := filepath.Join(t.TempDir(), "verified.json"), filepath.Join(t.TempDir(), "cert.pem")
	if err := os.WriteFile(cert, []byte(whole.Services[len(whole.Services)-1].Certificate), 0o600); err != nil {
		t.Fatal(err)
	}
	end := whole.Checkpoint
	var saved ledgercheck.Checkpoint
	for _, step := range []struct {
		name, cert string
		entries    int
		through    synod.SeqNo
		err        error
	}{
		{"in the first file", "", 5, 0, context.Canceled},
		{"before the trusted identity", cert, 15, 11, context.Canceled},
		{"in the third file", "", 22, 20, context.Canceled},
		{"before the checkpoint's end", "", 2, 20, context.Canceled},
		{"in the last file", cert, int(whole.Entries) - 12, end.Through.SeqNo, context.Canceled}, //nolint:gosec // a small test ledger
		{"never", cert, 1000, end.Through.SeqNo, nil},
	} {
		c := newLedgerVerify(&command.Env{Stdout: io.Discard, Stderr: io.Discard, Getenv: func(string) string { return "" }})
		c.SilenceErrors, c.SilenceUsage = true, true
		c.SetArgs([]string{dir, "--checkpoint", file, "--service-cert", step.cert, "--consistency-only"})
		err := c.ExecuteContext(&interruption{t.Context(), step.entries})
		saved = ledgercheck.Checkpoint{}
		if text, missing := os.ReadFile(file); missing == nil && json.Unmarshal(text, &saved) != nil || !errors.Is(err, step.err) || saved.Through.SeqNo != step.through {
			t.Fatalf("%s: got %v and a checkpoint through %s, want %v and %d", step.name, err, saved.Through, step.err, step.through)
		}
	}
	if !reflect.DeepEqual(&saved, end) {
		t.Errorf("got %+v, want %+v", saved, end)
	}
}

// A host shows other files to a run that is interrupted before the trusted key has signed.
func TestProgressInOtherFilesDoesNotCountAgainstTheLedger(t *testing.T) {
	t.Parallel()
	const dir, other = "../../node/testdata/ccf-releases/7/ledger", "../../store/ledger/testdata/ledger"
	whole := testkit.Must(ledgercheck.Inspect(t.Context(), ledgercheck.Options{}, dir))
	file, cert := filepath.Join(t.TempDir(), "verified.json"), filepath.Join(t.TempDir(), "cert.pem")
	testkit.NoError(t, os.WriteFile(cert, []byte(whole.Services[len(whole.Services)-1].Certificate), 0o600))
	verify := func(ctx context.Context, dir string) (string, error) {
		var out bytes.Buffer
		c := newLedgerVerify(&command.Env{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }})
		c.SilenceErrors, c.SilenceUsage = true, true
		c.SetArgs([]string{dir, "--checkpoint", file, "--service-cert", cert})
		err := c.ExecuteContext(ctx)
		return out.String(), err
	}
	out, err := verify(&interruption{t.Context(), 22}, other)
	if !errors.Is(err, context.Canceled) || !strings.Contains(out, "checked only up to 2.20") {
		t.Fatalf("got %v and\n%s\nwant saved progress", err, out)
	}
	out, err = verify(t.Context(), dir)
	if err != nil || !strings.Contains(out, "read again") || !strings.Contains(out, "\nverified: ") || strings.Contains(out, "stands in") {
		t.Fatalf("got %v and\n%s\nwant a run from the first entry", err, out)
	}
	out, err = verify(t.Context(), other)
	if !errors.As(err, new(*command.UnverifiedError)) || strings.Contains(out, "read again") {
		t.Errorf("after a complete run: got %v and\n%s\nwant a refusal of the other files", err, out)
	}
}
