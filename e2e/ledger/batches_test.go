//go:build e2e

package ledger

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/node/memory"
	"synod/internal/node/nodewire"
)

// vectorBatch returns what Vector's HTTP sink sends by default for short lines. It ends a batch at 10,000,000 bytes
// of JSON, and counts neither escapes nor separators (Vector: src/sinks/http/batch.rs).
func vectorBatch() (body string, lines int) {
	const event = `{"file":"/var/log/app.log","host":"web","message":"\"a\" \"b\"","source_type":"file","timestamp":"2026-05-01T12:00:00Z"}`
	lines = 10_000_000 / (len(event) - strings.Count(event, `\`))
	return "[" + strings.Repeat(event+",", lines-1) + event + "]", lines
}

func TestTheSmallestNodesTakeVectorsBatchAndCountRefusals(t *testing.T) {
	t.Parallel()
	l := &ledger{home: t.TempDir()}
	small := harness.In(l.home).WithEnv(append(os.Environ(), fmt.Sprint("GOMEMLIMIT=", memory.TotalMin/10*9)))
	flags := []string{"--kind", "ledger", "--workspace", t.TempDir(), "--election-timeout-ms", "30000", "--members", "1", "--users", "2"}
	l.Sandbox = small.StartSandbox(t, append(flags, harness.LocalNodes(2)...)...)
	body, lines := vectorBatch()
	l.write(t, "batch", body)
	harness.In(l.home).Run(t, "gzip", "--fast", "--keep", "batch")
	metricsOf := func(node string) nodewire.SynodMetrics {
		var m nodewire.Metrics
		testkit.NoError(t, json.Unmarshal([]byte(l.curl(t, node+"/node/metrics")), &m))
		return m.Synod
	}
	for _, node := range []string{l.URL, l.Others[0].URL} {
		for _, args := range [][]string{{"--data-binary", "@batch"}, {"--data-binary", "@batch.gz", "-H", "content-encoding: gzip"}} {
			out := l.curl(t, node+"/app/batches?packed=true", args...)
			if !strings.Contains(out, fmt.Sprintf(`"lines":%d,"state":"Committed"`, lines)) {
				t.Errorf("%s, %s: %s", node, args[1], out)
			}
		}
		if m := metricsOf(node); m.MemoryBudget != memory.TotalMin || m.Process.MemoryBytes > memory.TotalMin || m.RefusedBatches != 0 {
			t.Errorf("%s has %d of %d bytes, and has refused %d batches", node, m.Process.MemoryBytes, m.MemoryBudget, m.RefusedBatches)
		}
	}

	// No interceptor sees the first three.
	for i, c := range []struct {
		status int
		args   []string
	}{
		{413, []string{"-d", "1", "-H", "content-length: 1000000000"}},
		{431, []string{"-d", "1", "-H", "authorization: Bearer " + strings.Repeat("x", 20_000)}},
		{401, []string{"--data-binary", "@batch", "-H", "expect: 100-continue"}},
		{401, []string{"-d", "1", "--cert", l.Users[1] + "_cert.pem", "--key", l.Users[1] + "_privk.pem"}},
	} {
		out := harness.In(l.home).Run(t, "curl", append(c.args, "-sS", "--noproxy", "*", "--cacert", l.ServiceCert, l.URL+"/app/batches")...)
		if m := metricsOf(l.URL); m.RefusedBatches != int64(i+1) || m.RefusedBatchStatus != c.status {
			t.Errorf("%d refused batches, the last with %d, after %s", m.RefusedBatches, m.RefusedBatchStatus, out)
		}
	}
}
