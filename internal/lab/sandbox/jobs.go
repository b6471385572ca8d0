package sandbox

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"synod/internal/lab/launcher"
	"synod/internal/script/jobs"
)

// deployCheck is how soon the jobs of a new deployment begin, whoever has deployed it.
const deployCheck = 250 * time.Millisecond

// progressEvery is the time between two lines about a table's job.
const progressEvery = 2 * time.Second

// startJobs calls the application's jobs until stop. It uses the first node, which runs as long as the sandbox.
func (r *service) startJobs(ctx context.Context) (stop func(), err error) {
	if r.s.NoJobs || r.s.native {
		return func() {}, nil
	}
	// The connection that stays open must not count against the sessions of the clients' interface.
	address, err := r.first.Address(context.WithoutCancel(ctx), joinInterface)
	if err != nil {
		return nil, err
	}
	idle, err := launcher.Dial("https://"+address, r.certificate)
	if err != nil {
		return nil, err
	}
	options := jobs.Options{
		Dial:     func(context.Context) (jobs.Node, error) { return launcher.Dial(r.url, r.certificate) },
		Checksum: func(ctx context.Context) (uint32, error) { return jobs.Checksum(ctx, idle) },
		Interval: deployCheck, OnEvent: (&jobPrinter{out: r.s.Messages, shown: map[string]time.Time{}}).show,
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	// Goroutine: calls jobs until stop, which waits.
	running.Go(func() { jobs.Watch(ctx, options) })
	return func() {
		cancel()
		running.Wait()
		idle.Close()
	}, nil
}

// jobPrinter shows jobs in the terminal.
type jobPrinter struct {
	out   io.Writer
	shown map[string]time.Time // when a running job had its last line
}

// show prints failures, and the start, the progress and the end of long jobs. Short ones would fill the terminal.
func (p *jobPrinter) show(e jobs.Event) {
	switch {
	case e.Err != nil:
		_, _ = fmt.Fprintf(p.out, "warning: %s\n", e.Err)
	case e.Steps == 1 && !e.Done:
		p.shown[e.Job] = time.Now()
		_, _ = fmt.Fprintf(p.out, "job %s: %s\n", e.Job, cmp.Or(e.Progress.Text(), "running"))
	case e.Steps > 1 && e.Done:
		_, _ = fmt.Fprintf(p.out, "job %s: done in %d steps\n", e.Job, e.Steps)
	case e.Progress.Phase != "" && time.Since(p.shown[e.Job]) >= progressEvery:
		p.shown[e.Job] = time.Now()
		_, _ = fmt.Fprintf(p.out, "job %s: %s\n", e.Job, e.Progress.Text())
	}
}
