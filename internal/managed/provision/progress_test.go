package provision

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/base/progress"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/observe"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

// writesOf is a store that records the progress of each write of an operation.
type writesOf struct {
	Store
	progress []*model.Progress
}

func (s *writesOf) UpdateOperation(_ context.Context, op model.Operation) error {
	s.progress = append(s.progress, op.Progress())
	return nil
}
func (s *writesOf) PutStatus(context.Context, model.NetworkID, model.Status) error { return nil }
func (s *writesOf) Operation(context.Context, string) (model.Operation, error) {
	return model.Operation{}, nil
}

func workerWith(store Store) *worker {
	m := &Manager{o: Options{Store: store, Now: time.Now, Log: slog.New(slog.DiscardHandler)}}
	return &worker{m: m, op: &model.Operation{}, progress: time.Now(), net: model.Network{Status: model.Status{MadeAt: time.Now()}}}
}

func TestMetersShowInTheStepAndKeepItAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &writesOf{}
		w, step, began := workerWith(store), plan.Step{Kind: plan.StepFetch, Ordinal: -1}, time.Now()
		w.recordStep(t.Context(), step, model.OperationRunning, "")
		err := w.runAlongside(t.Context(), func(context.Context) time.Duration { return time.Hour }, func(ctx context.Context, _ func(func())) error {
			return w.m.whileWanted(ctx, "", func(ctx context.Context, _ func()) error {
				for m := progress.Begin(ctx, "copying", 1e9); time.Since(began) < time.Hour && ctx.Err() == nil; m.Add(5e4) {
					time.Sleep(time.Second)
				}
				return ctx.Err()
			})
		})
		text, _ := json.Marshal(w.op.Progress())
		if p := w.op.Progress(); err != nil || p == nil || p.Status().Percent() != 17 || p.SecondsLeft == 0 {
			t.Errorf("got %v and %s after an hour, want 17 %% and an estimate", err, text)
		}
		if n, most := len(store.progress), int(time.Hour/progressEvery)+2; n > most || n < most/2 {
			t.Errorf("%d writes in an hour, want about %d", n, most)
		}
		if w.recordStep(t.Context(), step, model.OperationSucceeded, ""); w.op.Progress() != nil {
			t.Error("a step that has ended shows progress")
		}
	})
}

func TestOperationFailsOnlyWithoutProgress(t *testing.T) {
	const works = time.Hour
	for failed, want := range map[int]time.Duration{0: works + stuckAfter + time.Minute, plan.FirstTries: stuckAfter + time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			w, wait, began := workerWith(&writesOf{}), plan.Step{Kind: plan.StepWait, Ordinal: -1}, time.Now()
			for range failed {
				w.delayRestarts(plan.Step{Kind: plan.StepDiscard, Reason: plan.ReasonNotJoined})
			}
			for w.op != nil && time.Since(began) < 2*works {
				time.Sleep(time.Minute)
				if time.Since(began) <= works {
					w.showProgress(t.Context(), &model.Progress{Done: 1})
				}
				w.failIfStuck(t.Context(), wait)
			}
			if took := time.Since(began); took != want || w.notJoined != failed {
				t.Errorf("after %d nodes that failed: ended after %v, want %v; %d are counted", failed, took, want, w.notJoined)
			}
		})
	}
}

// savingDriver fails if it has only some time for a ledger.
type savingDriver struct{ driver.Local }

func (savingDriver) Stop(context.Context, string, int, bool) error { return nil }

func (savingDriver) SaveLedger(ctx context.Context, _ string, _ int) error {
	if _, limited := ctx.Deadline(); limited {
		return context.DeadlineExceeded
	}
	return nil
}

func TestLedgerOfARetiredNodeIsSavedWithoutDeadline(t *testing.T) {
	t.Parallel()
	w, o := workerWith(&writesOf{}), provisiontest.Scene("0 Pvt", "1 t")
	o.Nodes[0].Address, o.Service.Certificate = provisiontest.NewNode(t, http.NotFound)
	o.Nodes[1].Alive = false
	w.seen, w.watcher, w.m.o.Driver, w.m.o.Operator = &o, observe.NewWatcher("bank", nil), savingDriver{}, &member.Operator{}
	if err := w.forgetNode(t.Context(), plan.Step{Ordinal: 1, NodeID: o.Nodes[1].NodeID, Save: true}); err != nil {
		t.Error(err)
	}
}
