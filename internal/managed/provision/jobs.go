package provision

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"synod/client"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/script/jobs"
)

// jobTarget is the node at which jobs are called. The zero value is none.
type jobTarget struct{ address, certificate string }

// jobCaller calls an application's jobs beside the worker, so that no application can delay a repair.
type jobCaller struct {
	target  jobTarget
	cancel  context.CancelFunc
	running sync.WaitGroup
	// checksum comes from the worker's observations, so a network without due jobs gets no further request.
	checksum atomic.Uint32
	failure  atomic.Pointer[string] // see plan.Observed.JobFailure
}

// jobTargetOf returns the primary of a network that is meant to serve. Jobs stop before the steps of a pause,
// a restore or a deletion: otherwise the last backup would always lack their newest writes.
func jobTargetOf(d model.Desired, o *plan.Observed) jobTarget {
	ends := d.Deleted || d.RunningState == model.RunningPaused || o.Restoring || !o.Recovering.IsZero()
	if ends || d.Kind == model.KindLedger || !o.AcceptsWrites() {
		return jobTarget{}
	}
	return jobTarget{o.PrimaryAddress(), o.Service.Certificate}
}

// followJobs starts, moves or stops the caller after an observation, and adds its result to that.
func (w *worker) followJobs(ctx context.Context) {
	target := jobTargetOf(w.net.Desired, w.seen)
	if w.jobs != nil && w.jobs.target != target {
		w.stopJobs()
	}
	if target.address == "" {
		return
	}
	if w.jobs == nil {
		err := w.startJobs(ctx, target)
		if err != nil {
			w.logError(ctx, "failed to call the application's jobs", err)
			return
		}
	}
	w.jobs.checksum.Store(w.watcher.AppChecksum(w.seen.Service.Primary))
	w.seen.JobFailure = w.jobs.failure.Load()
}

func (w *worker) startJobs(ctx context.Context, target jobTarget) error {
	observer, err := w.m.o.Operator.Dial(target.address, target.certificate)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // it outlasts this round
	c := &jobCaller{target: target, cancel: cancel}
	options := jobs.Options{
		Dial: target.dial, Observer: observer, Interval: idlePause,
		Checksum: func(context.Context) (uint32, error) { return c.checksum.Load(), nil },
		OnHealth: func(failures []error) { c.failure.Store(new(summaryOf(failures))) },
	}
	// Goroutine: calls jobs until stopJobs, which waits. The worker calls that at its end too.
	c.running.Go(func() { jobs.Watch(ctx, options) })
	w.jobs = c
	return nil
}

func (w *worker) stopJobs() {
	if w.jobs == nil {
		return
	}
	w.jobs.cancel()
	w.jobs.running.Wait()
	w.jobs = nil
}

// dial presents no certificate: the application must not see the operator as its caller.
func (t jobTarget) dial(context.Context) (jobs.Node, error) {
	return client.Dial("https://"+t.address, client.WithServiceCertificate([]byte(t.certificate)), client.WithoutProxy())
}

// summaryOf names one failure, because a status must stay small.
func summaryOf(failures []error) string {
	switch len(failures) {
	case 0:
		return ""
	case 1:
		return failures[0].Error()
	}
	return fmt.Sprintf("%s; %d jobs fail in all", failures[0], len(failures))
}
