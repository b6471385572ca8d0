package ledgercmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/consensus/recovery"
	"synod/internal/store/check"
)

func TestVerifyReadsAWholeLedgerOnce(t *testing.T) {
	t.Parallel()
	for name, x := range map[string]struct {
		change func(open check.Chunk) error
		reads  int
	}{
		"whole":               {func(check.Chunk) error { return nil }, 1},
		"only committed":      {func(c check.Chunk) error { return os.Remove(c.File) }, 1},
		"torn":                {func(c check.Chunk) error { return os.Truncate(c.File, c.SizeBytes-1) }, 2},
		"empty file":          {func(c check.Chunk) error { return os.Truncate(c.File, 8) }, 2},
		"unfinished recovery": {func(c check.Chunk) error { return os.Rename(c.File, c.File+".recovery") }, 2},
	} {
		dir := t.TempDir()
		err := os.CopyFS(dir, os.DirFS(filepath.FromSlash("../../store/ledger/testdata/ledger")))
		chunks, _, listErr := check.List(dir)
		if err := errors.Join(err, listErr, x.change(chunks[len(chunks)-1])); err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		c, steps := newLedgerVerify(&command.Env{Stdout: &out, Stderr: io.Discard, Getenv: func(string) string { return "" }}), map[string]bool{}
		c.SetArgs([]string{dir, "-o", "json"})
		err = c.ExecuteContext(progress.Listen(t.Context(), func(s progress.Status) { steps[s.Step] = true }))
		var got struct{ Cut *recovery.Cut }
		want, refusal := recovery.Forecast(t.Context(), dir)
		if err := errors.Join(err, refusal, json.Unmarshal(out.Bytes(), &got)); err != nil || !reflect.DeepEqual(got.Cut, want) || len(steps) != x.reads {
			t.Errorf("%s: got %+v and %v after %v, want %+v after %d reads", name, got.Cut, err, steps, want, x.reads)
		}
	}
}
