package seat

import (
	"context"
	"fmt"
	"sync"

	"synod/internal/base/printable"
	"synod/internal/script/jobs"
)

// callJobs calls the application's jobs at the host's node, until that ends. Each host does so, because a host that
// calls none must not keep a migration from ending. It presents no certificate: the application must not see the host
// as its caller.
func (h *host) callJobs(ctx context.Context) {
	if h.node.stopJobs != nil {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	service, _ := h.node.home.certificate(ServiceCertificateFile)
	url, log := h.OwnURL, h.Log
	options := jobs.Options{
		Dial:     func(context.Context) (jobs.Node, error) { return dial(url, service) },
		Interval: calmPause,
		OnEvent: func(e jobs.Event) {
			switch {
			case e.Err != nil:
				log.WarnContext(ctx, "seat: "+printable.OneLine(fmt.Sprintf("%.1000s", e.Err)))
			case e.Done && e.Steps > 1: // short jobs would fill the log
				log.InfoContext(ctx, fmt.Sprintf("seat: the job %s is done", e.Job))
			}
		},
	}
	var running sync.WaitGroup
	// Goroutine: calls jobs until endJobs, which waits. The host calls that at each end of its node.
	running.Go(func() { jobs.Watch(ctx, options) })
	h.node.stopJobs = func() {
		cancel()
		running.Wait()
	}
}

func (n *node) endJobs() {
	if n.stopJobs != nil {
		n.stopJobs()
	}
}
