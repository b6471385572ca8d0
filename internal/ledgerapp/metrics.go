package ledgerapp

import (
	"fmt"
	"path"
	"strings"
	"sync/atomic"

	"synod/app"
)

const metricsPath = "/metrics"

// counters are about the requests of one node's own clients, since it started. They have no labels, because
// the names of fields and collections are private.
type counters struct {
	batchEntries, interruptedBatches, refusedBatches atomic.Int64

	shippers shippers
	batches  *app.Endpoint
}

// noteRefusal counts a response after which shippers drop a batch, and reports whether it raises the alert.
// They retry after 408, 429 and most statuses from 500 on. 410 goes only to verifying clients, which retry too.
func (n *counters) noteRefusal(req *app.Request, status int, mayCall func(*app.Endpoint) bool) bool {
	retried := status == 408 || status == 410 || status == 429 || status >= 500 && status != 501
	// A shipper with a wrong method or a misspelled path loses its lines as well.
	sends := req.Method == "POST" || req.Method == "PUT"
	if retried || !sends || !strings.HasPrefix(strings.ToLower(path.Base(req.Path)), "batch") {
		return false
	}
	n.refusedBatches.Add(1)
	return n.shippers.has(req) || mayCall(n.batches) // a stranger must not be able to call the operator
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
	add("synod_ledger_batches_refused_total", "Batches that were refused with a status after which shippers drop them.", &n.refusedBatches)
	c.Bytes("text/plain; version=0.0.4; charset=utf-8", text)
	return "", nil
}
