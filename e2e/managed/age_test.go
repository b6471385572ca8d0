//go:build e2e && linux

package managed

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// This is the small form of synod bench --only age. It counts bytes, because time depends on the machine's other work.
func TestRoutineJobsReadNoMoreInAnOlderLedger(t *testing.T) {
	t.Parallel()
	// The signatures that a proof reads are larger on a busy machine. The ledgers differ by forty times as much.
	const proofMB = 5
	run := harness.Runner{Dir: t.TempDir(), Timeout: 15 * time.Minute}
	var result struct {
		Figures []struct {
			Of     string
			Values map[string]float64
		}
	}
	// Each start searches the newest 64 MiB for damage, so both ledgers are larger than that.
	out := run.Run(t, harness.Bin("synod"), "bench", "--only", "age", "--age", "routine=22000,routine=88000", "--value-bytes", "2600", "-o", "json")
	testkit.NoError(t, json.Unmarshal([]byte(out), &result))
	compared := 0
	for _, figure := range result.Figures {
		ratio, isCompared := figure.Values["read_ratio"]
		switch {
		case !isCompared:
		case strings.Contains(figure.Of, "first backup"):
			// Four times the entries give about three times the bytes, because the job also has a fixed part.
			if ratio < 2 {
				t.Errorf("%s: got %.1f times the bytes, want clearly more than the other jobs may have, or the count misses reads", figure.Of, ratio)
			}
		case strings.Contains(figure.Of, "replacement"): // the new node fetches old files meanwhile, as fast as the machine allows
		case ratio > 1.5 && figure.Values["read_mb"]*(1-1/ratio) > proofMB:
			t.Errorf("%s: got %.1f times the bytes of the smaller ledger, want at most 1.5:\n%s", figure.Of, ratio, out)
		default:
			compared++
		}
	}
	if compared != 6 && !t.Failed() {
		t.Errorf("got %d jobs, want 6:\n%s", compared, out)
	}
}
