package provision

import (
	"context"
	"errors"
	"sync"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/base/progress"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/backupjob"
	"synod/internal/managed/provision/observe"
	"synod/internal/managed/provision/plan"
)

// confirmEvery is the time between two observations while the worker takes a step or waits to retry one.
const confirmEvery = 5 * time.Second

// whileConfirming runs a step, and meanwhile keeps the status recent. A step that copies a ledger takes
// minutes, in which the worker observes nothing, so a healthy network would become Unknown. It still does
// if the state of its nodes changes, or if the step makes no progress for stuckAfter.
func (w *worker) whileConfirming(ctx context.Context, step func(context.Context) error) error {
	advancing, touch, stop := backupjob.WithStallTimeout(ctx, stuckAfter)
	seen, certificate := w.seen, w.net.Status.ServiceCertificate
	var confirming sync.WaitGroup
	defer confirming.Wait()
	defer stop(nil)
	// Goroutine: asks the nodes until the step ends. The caller waits.
	confirming.Go(func() { w.confirmStatus(advancing, seen, certificate) })
	return step(progress.Listen(ctx, func(progress.Status) { touch() }))
}

// confirmStatus advances the time of the status whenever the nodes are still as in seen, until ctx ends.
// It does not call the driver, which is busy with the step.
func (w *worker) confirmStatus(ctx context.Context, seen *plan.Observed, certificate string) {
	watcher := observe.NewWatcher(w.id.Name, w.m.o.Operator)
	defer watcher.Close()
	for ctxtime.Sleep(ctx, confirmEvery) == nil {
		now := w.m.o.Now()
		if !watcher.Confirms(ctx, seen, certificate, now) {
			continue
		}
		err := w.advanceObservedAt(ctx, seen.Now, now)
		if err != nil && !errors.Is(err, model.ErrNotFound) {
			w.logError(ctx, "failed to store network status", err)
		}
	}
}

// advanceObservedAt sets the time of the stored status to now, unless that status is from before the
// observation that was confirmed, or newer than now.
func (w *worker) advanceObservedAt(ctx context.Context, confirmed, now time.Time) error {
	w.storing.Lock()
	defer w.storing.Unlock()
	n, _, err := w.m.o.Store.NetworkAndOperation(ctx, w.id)
	if err != nil || n.Status.ObservedAt.Before(confirmed) || n.Status.ObservedAt.After(now) {
		return err
	}
	n.Status.ObservedAt = now.UTC()
	return w.m.o.Store.PutStatusUnlessChanged(ctx, n)
}
