package recovery_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod"
	"synod/internal/consensus/recovery"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
)

// TestForecastIsWhatARecoveryDoes changes the last files of a ledger, and then recovers it for real.
func TestForecastIsWhatARecoveryDoes(t *testing.T) {
	uncommit := func(c ledger.Chunk) error {
		return os.Rename(c.File, filepath.Join(filepath.Dir(c.File), fmt.Sprint("ledger_", c.First)))
	}
	for name, x := range map[string]struct {
		change  func(c []ledger.Chunk) error // of the last three files
		keeps   int                          // how many of them; -1 if the recovery is refused
		dropped uint64
	}{
		"whole":                           {func([]ledger.Chunk) error { return nil }, 3, 0},
		"a gap between committed files":   {func(c []ledger.Chunk) error { return os.Remove(c[0].File) }, -1, 0},
		"a gap before the open file":      {func(c []ledger.Chunk) error { return os.Remove(c[1].File) }, 1, 2},
		"a gap between uncommitted files": {func(c []ledger.Chunk) error { return errors.Join(uncommit(c[0]), os.Remove(c[1].File)) }, 1, 2},
		"a truncated committed file":      {func(c []ledger.Chunk) error { return os.Truncate(c[0].File, c[0].SizeBytes/2) }, -1, 0},
		"a torn signature":                {func(c []ledger.Chunk) error { return os.Truncate(c[2].File, c[2].SizeBytes-1) }, 2, 1},
		"an unfinished recovery":          {func(c []ledger.Chunk) error { return os.Rename(c[2].File, c[2].File+".recovery") }, 2, 2},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			err := os.CopyFS(dir, os.DirFS("../../store/ledger/testdata/ledger"))
			chunks, _, listErr := ledger.List(dir)
			if err := errors.Join(err, listErr); err != nil {
				t.Fatal(err)
			}
			chunks = chunks[len(chunks)-3:]
			chunks[2].Last = 157
			if err := x.change(chunks); err != nil {
				t.Fatal(err)
			}
			before := fmt.Sprint(ledger.List(dir))
			cut, refusal := recovery.Forecast(t.Context(), t.TempDir(), dir)
			if after := fmt.Sprint(ledger.List(dir)); after != before {
				t.Errorf("got the files %s, want them unchanged: %s", after, before)
			}

			var out *recovery.Outcome
			log, err := ledger.Open(ledger.Config{Dir: dir, Recover: true})
			if err == nil {
				out, err = recovery.Public(t.Context(), log, kv.New(), recovery.Begin{}, func(synod.TxID) {})
				err = errors.Join(err, log.Close())
			}
			if (refusal != nil) != (x.keeps < 0) || fmt.Sprint(refusal) != fmt.Sprint(err) {
				t.Fatalf("the forecast has the error %v, the recovery %v; want a refusal: %t", refusal, err, x.keeps < 0)
			}
			if err != nil {
				return
			}
			if want := name == "a torn signature"; cut.Damaged != want {
				t.Errorf("damaged: got %t, want %t", cut.Damaged, want)
			}
			want := chunks[x.keeps-1]
			if cut.After != out.Last || cut.After.SeqNo != want.Last || cut.Dropped != x.dropped || !strings.HasPrefix(want.File, cut.File) {
				t.Errorf("got %+v, and the recovery ends at %s; want entry %d in %s, and %d dropped", cut, out.Last, want.Last, want.File, x.dropped)
			}
		})
	}
}
