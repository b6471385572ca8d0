package ledgerapp

import (
	"fmt"
	"sync/atomic"

	"synod/app"
)

const metricsPath = "/metrics"

// counters are about the requests of one node's own clients, since it started. They have no labels, because
// the names of fields and collections are private.
type counters struct {
	batchEntries, interruptedBatches, droppedFields atomic.Int64
}

type metricsQuery struct {
	Version string `query:"api-version,optional"`
}

// show responds in Prometheus' text format.
func (n *counters) show(c *app.Context, _ metricsQuery) (string, error) {
	var text []byte
	add := func(name, help string, counter *atomic.Int64) {
		text = fmt.Appendf(text, "# HELP %[1]s %[2]s\n# TYPE %[1]s counter\n%[1]s %[3]d\n", name, help, counter.Load())
	}
	add("synod_ledger_batch_entries_total", "Entries in batches that were acknowledged.", &n.batchEntries)
	add("synod_ledger_batches_interrupted_total", "Batches that failed while they were written. Their retries can duplicate entries.", &n.interruptedBatches)
	add("synod_ledger_dropped_fields_total", "Fields in the bodies of single entries that were not stored.", &n.droppedFields)
	c.Bytes("text/plain; version=0.0.4; charset=utf-8", text)
	return "", nil
}
