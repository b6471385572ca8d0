package provision

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"synod/internal/managed/model"
)

const (
	// busyPause is the pause between two rounds while there are steps to take, idlePause
	// while the network is in its desired state.
	busyPause = 50 * time.Millisecond
	waitPause = 150 * time.Millisecond
	mutePause = 500 * time.Millisecond // while a node does not answer
	idlePause = 2 * time.Second
	// backoffMin and backoffMax bound the pause after a step that failed.
	backoffMin = 250 * time.Millisecond
	backoffMax = 30 * time.Second
	// stepsMax bounds the steps that an operation shows; older ones are dropped.
	stepsMax = 200
	// stuckAfter is how long an operation may make no progress before it fails. Waiting for members
	// does not count.
	stuckAfter = 10 * time.Minute
)

// worker manages one network. In each round it observes the network, plans, takes steps
// and stores the status. One goroutine runs it. After a restart, a new worker needs
// nothing from this one.
type worker struct {
	m       *Manager
	id      model.NetworkID
	name    string // name of the network, for the driver
	watcher *watcher
	mover   mover
	nudge   chan struct{}

	net      model.Network
	op       *model.Operation // running, or nil
	opID     string           // of the operation that was running last
	seen     *Observed
	endpoint Endpoint
	readers  Router   // leads to the readers; nil if it is not open
	routes   []string // the addresses that the endpoint forwards to
	serving  string   // the certificate that the endpoint was seen to serve
	// openRefused: by the constitution, only members can open the service.
	openRefused  bool
	checked      string // the last constitution that passed checkConstitution
	cannotOpen   string // why the endpoint is not open
	keepPolicy   bool   // only members can remove the replaced release from the join policy
	ended        bool   // the network was deleted
	failures     int    // steps in a row that failed
	startAfter   time.Time
	startPause   time.Duration
	readerFailed bool      // startAfter is due to a reader, so voters do not wait for it
	progress     time.Time // when a step was taken last
	recorded     time.Time // when recordShare read the share last

	explained map[string]string // messages of the last plan's steps that explain has written, by step

	incident     *model.Incident // the open one, or nil
	incidentRead bool            // the open incident was read from the store
}

func newWorker(m *Manager, id model.NetworkID) *worker {
	watcher := newWatcher(id.Name)
	if op := m.o.Operator; op != nil {
		watcher.polling = op.polling
	}
	return &worker{m: m, id: id, name: m.o.Key(id), watcher: watcher, nudge: make(chan struct{}, 1)}
}

// logError logs an error that is not the error of a step.
func (w *worker) logError(ctx context.Context, what string, err error) {
	if errors.Is(err, context.Canceled) {
		return // the next process repeats the work
	}
	w.m.o.Log.ErrorContext(ctx, what, "network", w.name, "err", err.Error())
}

// wake starts the next round of the worker at once.
func (w *worker) wake() {
	select {
	case w.nudge <- struct{}{}:
	default:
	}
}

// run manages the network until the context ends or the network is deleted.
func (w *worker) run(ctx context.Context) {
	defer w.watcher.close()
	defer w.closeEndpoint()
	w.progress = time.Now()
	stale := true // the desired state has to be read again
	for {
		pause := backoffMax
		if stale {
			if err := w.readWanted(ctx); err != nil {
				w.logError(ctx, "failed to read network", err)
			} else {
				stale = false
			}
		}
		if w.ended {
			return
		}
		if !stale {
			pause = w.runRound(ctx)
		}
		if w.ended {
			return
		}
		nudged, ok := w.waitForNextRound(ctx, pause)
		if !ok {
			return
		}
		stale = stale || nudged || w.op != nil // it may have been canceled
	}
}

// waitForNextRound waits for a pause, or until wake is called. After a failed step, wake does
// not shorten the pause, unless the running operation was cancelled or another one begins.
func (w *worker) waitForNextRound(ctx context.Context, pause time.Duration) (nudged, ok bool) {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return false, false
		case <-timer.C:
			return nudged, true
		case <-w.nudge:
			if nudged = true; w.failures == 0 || w.m.overtaken(ctx, w.id, w.op) {
				return true, true
			}
		}
	}
}

// readWanted reads the desired state of the network, and its running operation.
func (w *worker) readWanted(ctx context.Context) error {
	net, op, err := w.m.o.Store.NetworkAndOperation(ctx, w.id)
	gone := errors.Is(err, model.ErrNotFound)
	if err != nil && !gone {
		return err
	}
	if w.op = op; w.op != nil && w.opID != w.op.ID {
		w.opID, w.progress = w.op.ID, time.Now()
	}
	if gone {
		// The record of the network is removed last. Only the operation has to be ended.
		w.ended = true
		if w.op != nil {
			return w.endOperation(ctx, model.OperationSucceeded, nil)
		}
		return nil
	}
	w.net = net
	if net.Status.MadeAt.IsZero() && net.Status.RestoredBy != "" && net.Desired.RestoreFrom == nil {
		w.forgetService() // a restore failed, and the new request names no backup
	}
	return nil
}

// runRound is one round. It returns how long to wait until the next.
func (w *worker) runRound(ctx context.Context) time.Duration {
	if w.op != nil && w.op.CancelRequested {
		switch err := w.cancel(ctx); {
		case err == nil:
			return busyPause
		case !errors.Is(err, errTooLate): // do nothing else for the operation meanwhile
			w.logError(ctx, "failed to cancel operation", err)
			w.failures++
			return w.backoff()
		}
	}
	if w.creationFailed() {
		return idlePause
	}
	if handler := w.handler(); handler != nil {
		return w.runHandler(ctx, handler)
	}
	return w.advance(ctx, false)
}

// advance observes the network, plans, and takes the planned steps. It returns the pause until the
// next round. If read is set, a backup is reading the nodes' files, so retired nodes are not
// removed.
func (w *worker) advance(ctx context.Context, read bool) time.Duration {
	if err := w.observe(ctx); err != nil {
		return w.retryLater(ctx, Step{Kind: StepWait, Ordinal: -1, Reason: "Look"}, err)
	}
	steps := w.mover.delay(Plan(w.net.Desired, *w.seen), w.seen.Now, w.op == nil || w.op.Kind == model.KindBackup)
	if read {
		steps = slices.DeleteFunc(steps, func(s Step) bool { return s.Kind == StepForget })
	}
	if mark, ok := w.replacementStep(); ok {
		steps = append([]Step{mark}, steps...)
	}
	if renew, ok := w.renewalStep(); ok {
		steps = append([]Step{renew}, steps...)
	}
	w.explain(ctx, steps)
	w.reportStatus(ctx, steps)
	meant, pause := w.op, idlePause
	for _, s := range steps {
		switch s.Kind {
		case StepWait, StepWaitMembers:
			if s.Background {
				if s.Reason == reasonHistory {
					pause = min(pause, mutePause)
				}
				continue
			}
			w.recordStep(ctx, s, model.OperationRunning, s.Message)
			if s.Kind == StepWait {
				if pause = waitPause; s.Reason == reasonHistory { // it ends when nothing is fetched any more
					w.progress = time.Now()
				}
			} else {
				w.recordInIncident(ctx, s, w.m.o.Now())
				pause = time.Second
				w.progress = time.Now()
			}
			w.failIfStuck(ctx, s)
			w.failures = 0
			return pause
		case StepFail:
			w.failOperation(ctx, &model.Error{Code: s.Reason, Message: s.Message})
			return pause
		case StepStart:
			if now := time.Now(); now.Before(w.startAfter) && (s.Reader || !w.readerFailed) {
				return min(w.startAfter.Sub(now), idlePause)
			}
		}
		w.m.callFault("before", s)
		if w.recordStep(ctx, s, model.OperationRunning, s.Message); w.op != meant || w.m.overtaken(ctx, w.id, meant) {
			w.wake()
			return busyPause // the operation of this step has ended or was replaced
		}
		began := w.m.o.Now()
		if err := w.takeStepWhileWanted(ctx, s); errors.Is(err, errPreempted) || errors.Is(err, errUnwanted) {
			w.wake()
			return busyPause
		} else if err != nil {
			return w.retryLater(ctx, s, err)
		}
		w.m.callFault("after", s)
		w.failures = 0
		if s.Kind != StepStart && s.Kind != StepDiscard { // a node that fails at each start is no progress
			w.progress = time.Now()
		}
		w.recordStep(ctx, s, model.OperationSucceeded, s.Message)
		w.recordInIncident(ctx, s, began)
		w.delayRestarts(s)
		pause = busyPause
		if s.Kind == StepTakeDown {
			w.ended = true
			if w.op != nil {
				if err := w.endOperation(ctx, model.OperationSucceeded, nil); err != nil {
					w.logError(ctx, "failed to end operation", err)
				}
			}
			return 0
		}
	}
	if nothingToDo(steps) {
		if err := w.completeOperation(ctx); err != nil {
			w.logError(ctx, "failed to end operation", err)
		}
		w.startPause, w.failures = 0, 0
	}
	if w.watcher.anyMute() {
		pause = min(pause, mutePause)
	}
	return pause
}

// replacementStep returns the first step of a replacement that a user requested. It returns false
// if the step is done.
func (w *worker) replacementStep() (Step, bool) {
	if w.op == nil || w.op.Kind != model.KindReplace {
		return Step{}, false
	}
	var in model.ReplaceInput
	if json.Unmarshal(w.op.Input, &in) != nil {
		return Step{}, false
	}
	s := Step{Kind: StepMark, Ordinal: in.Ordinal, Reason: "Asked"}
	there := slices.ContainsFunc(w.seen.Nodes, func(n NodeView) bool { return n.Ordinal == in.Ordinal && !n.Replace })
	return s, there
}

// nothingToDo reports whether all steps are background waits, which do not keep the network from
// its desired state.
func nothingToDo(steps []Step) bool {
	return !slices.ContainsFunc(steps, func(s Step) bool { return !s.Background })
}

// delayRestarts increases the pause before the next start when nodes fail at their start.
func (w *worker) delayRestarts(s Step) {
	// The files of failed recoveries are kept, so there is no StepDiscard for them.
	again := s.Kind == StepStart && s.NodeKind == KindRecover
	if again || s.Kind == StepDiscard && (s.Reason == "Ended" || s.Reason == reasonNotJoined) {
		w.startPause = min(max(2*w.startPause, backoffMin), backoffMax)
		w.startAfter, w.readerFailed = time.Now().Add(w.startPause), s.Reader
	}
}

// retryLater records a failed step, and returns the pause before the next attempt.
func (w *worker) retryLater(ctx context.Context, s Step, err error) time.Duration {
	if ctx.Err() != nil {
		return 0
	}
	w.failures++
	w.m.o.Log.WarnContext(ctx, "step failed; retrying", "network", w.name, "step", string(s.Kind), "node", s.Ordinal, "err", err.Error())
	w.recordStep(ctx, s, model.OperationRunning, err.Error())
	if (s.Kind == StepOpen || s.Kind == StepReopen) && errors.Is(err, errNotAlone) {
		w.openRefused = true
		return busyPause
	}
	var wrong *model.Error
	if errors.Is(err, errNotAlone) {
		wrong = &model.Error{Code: CodeConstitutionDeniesOperator, Message: err.Error()}
	}
	if wrong != nil || errors.As(err, &wrong) {
		w.failOperation(ctx, wrong)
		return idlePause
	}
	w.failIfStuck(ctx, Step{Kind: s.Kind, Ordinal: s.Ordinal, Message: err.Error()})
	return w.backoff()
}

// backoff returns the pause after consecutive failures.
func (w *worker) backoff() time.Duration { return min(backoffMin<<min(w.failures-1, 7), backoffMax) }

// renewalStep returns the step of a renewal that a user requested. It returns false if the step is
// done. The message of the step, which is stored before the renewal, has the digest of the old
// certificate. The step is done when the service has another one.
func (w *worker) renewalStep() (Step, bool) {
	if w.op == nil || w.op.Kind != model.KindRenew || w.seen.Service.Primary == "" {
		return Step{}, false
	}
	const place = "in the place of "
	now := place + digestText(w.seen.Service.Certificate)
	s := Step{Kind: StepRenew, Ordinal: -1, NodeID: w.seen.Service.Primary, Reason: "Asked", Message: now}
	done := slices.ContainsFunc(w.op.Steps, func(t model.OperationStep) bool {
		return t.Name == string(StepRenew) && strings.HasPrefix(t.Message, place) && t.Message != now
	})
	return s, !done
}

func digestText(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:8])
}

// creationFailed reports whether the creation of the network failed or was canceled. Then the
// worker does nothing until a user changes the network.
func (w *worker) creationFailed() bool {
	s := w.net.Status
	ended := s.ProvisioningState == model.StateFailed || s.ProvisioningState == model.StateCanceled
	return w.op == nil && s.MadeAt.IsZero() && ended && s.ObservedRevision == w.net.Revision
}

func (w *worker) closeEndpoint() {
	w.closeReaders()
	if w.endpoint != nil {
		w.endpoint.Close()
		w.endpoint, w.routes, w.serving = nil, nil, ""
	}
}
