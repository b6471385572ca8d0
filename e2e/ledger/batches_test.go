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

	path := "/app/batches"
	send := func(count int64, status int, args ...string) {
		t.Helper()
		out := harness.In(l.home).Run(t, "curl", append(args, "-sS", "--noproxy", "*", "--cacert", l.ServiceCert, l.URL+path)...)
		if m := metricsOf(l.URL); m.RefusedBatches != count || m.RefusedBatchStatus != status {
			t.Errorf("%d refused batches, the last with %d, after %s", m.RefusedBatches, m.RefusedBatchStatus, out)
		}
	}
	cert, key := l.Users[1]+"_cert.pem", l.Users[1]+"_privk.pem"
	send(0, 0, "-d", "1")
	send(0, 0, "-d", "1", "--cert", cert, "--key", key)

	admin := harness.In(l.home).WithEnv(append(l.Env(), "SYNOD_USER="+l.Users[0], "XDG_STATE_HOME="+l.home))
	const huge = "content-length: 1000000000" // no interceptor sees its refusal
	admin.Run(t, harness.Bin("synod"), "entry", "user", "add", cert, "--role", "Reader")
	send(0, 0, "-d", "1", "--cert", cert, "--key", key)
	send(0, 0, "-d", "1", "-H", huge, "--cert", cert, "--key", key)
	send(0, 0, "-d", "1", "-H", huge)
	send(0, 0, "-d", "1", "-H", "authorization: Bearer "+strings.Repeat("x", 20_000))

	// A writer counts before any of its batches was accepted.
	admin.Run(t, harness.Bin("synod"), "entry", "user", "remove", cert)
	admin.Run(t, harness.Bin("synod"), "entry", "user", "add", cert, "--role", "Contributor")
	path = "/app/batch"
	send(0, 0, "-d", "1")
	send(1, 404, "-d", "1", "--cert", cert, "--key", key)
	path = "/app/batches"
	send(2, 413, "-d", "1", "-H", huge, "--cert", cert, "--key", key)

	send(2, 413, "-d", "1", "--cert", cert, "--key", key)
	admin.Run(t, harness.Bin("synod"), "entry", "user", "remove", cert)
	send(3, 401, "-d", "1", "--cert", cert, "--key", key)
	send(4, 401, "--data-binary", "@batch", "-H", "expect: 100-continue", "--cert", cert, "--key", key)
}
