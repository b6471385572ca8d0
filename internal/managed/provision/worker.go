package provision

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/base/sha256hex"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/endpoint"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/observe"
	"synod/internal/managed/provision/plan"
)

const (
	// busyPause is the pause between two rounds while there are steps to take, idlePause
	// while the network is in its desired state.
	busyPause    = 50 * time.Millisecond
	waitPause    = 150 * time.Millisecond
	recheckPause = 500 * time.Millisecond // while a node does not respond
	idlePause    = observe.IdleInterval
	// backoffMin and backoffMax bound the pause after a step that failed.
	backoffMin = 250 * time.Millisecond
	backoffMax = 30 * time.Second
	// stuckAfter is how long an operation may make no progress before it fails. Waiting for members
	// does not count.
	stuckAfter = 10 * time.Minute
	// progressEvery is the least time between two writes of an operation's progress.
	progressEvery = 2 * time.Second
)

// worker manages one network. In each round it observes the network, plans, takes steps
// and stores the status. One goroutine runs it. After a restart, a new worker needs
// nothing from this one.
type worker struct {
	m       *Manager
	id      model.NetworkID
	name    string // name of the network, for the driver
	watcher *observe.Watcher
	routing endpoint.Routing
	mover   plan.Mover
	resume  resumeTries
	jobs    *jobCaller // nil while no job may run
	nudge   chan struct{}
	storing sync.Mutex // held while the status is stored, because confirmStatus runs beside a step
	logged  loggedErrors

	net  model.Network
	op   *model.Operation // running, or nil
	opID string           // of the operation that was running last
	seen *plan.Observed
	// beside is the ID of the operation beside which a backup or its test is running, or "". See runBeside.
	beside string
	// openRefused: by the constitution, only members can open the service.
	openRefused  bool
	checked      string // the last constitution that passed checkConstitution
	diskFault    string // see plan.Observed.DiskFault
	keepPolicy   bool   // only members can remove the replaced release from the join policy
	ended        bool   // the network was deleted
	failures     int    // steps in a row that failed
	failing      failingSteps
	disksUnknown bool // the last observation has failed before it had the nodes, so seen is old
	unopened     bool // this worker has confirmed the disks, and their service has not been open since
	startAfter   time.Time
	startPause   time.Duration
	readerFailed bool      // startAfter is due to a read replica, so voters do not wait for it
	progress     time.Time // when a step was taken last, or work has advanced
	shown        time.Time // when showProgress wrote last
	restarts     int       // calls of delayRestarts that have delayed, since a step made progress
	notJoined    int       // see plan.Observed.NotJoined
	recorded     time.Time // when recordShare read the share last
	vouchFailed  time.Time // when vouch failed last

	loweringFailed time.Time // when lowerVoters failed last

	hostFailure error     // see plan.Host
	hostFailed  time.Time // when hostFailure was set
	hostLogged  string    // the last message of logHost

	explained map[string]string // messages of the last plan's steps that explain has written, by step

	incident        *model.Incident // the open one, or nil
	incidentRead    bool            // the open incident was read from the store
	incidentUnsaved bool            // the store lacks changes of incident
	followed        bool            // followIncident has had an observation of this process

	sizesRecalled bool     // the watcher has got Options.Sizes
	versionsRead  []string // releases whose nodes have reported a version that is not too old
}

func newWorker(m *Manager, id model.NetworkID) *worker {
	w := &worker{m: m, id: id, name: m.o.Key(id), watcher: observe.NewWatcher(id.Name, m.o.Operator), nudge: make(chan struct{}, 1), failing: failingSteps{}}
	w.routing = endpoint.Routing{Provider: m.o.Endpoints, Name: w.name, Lost: w.wake, Network: &w.net, StoreStatus: w.putStatus}
	return w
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
	defer w.watcher.Close()
	defer w.stopJobs()
	w.routing.Lifetime = ctx
	defer w.routing.Close()
	w.progress = time.Now()
	stale := true // the desired state has to be read again
	for {
		pause := backoffMax
		if stale {
			if err := w.readDesired(ctx); err != nil {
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
		var refresh <-chan time.Time
		if w.failures > 0 && w.seen != nil { // the pause after failed steps can outlast a status
			refresh = time.After(confirmEvery)
		}
		select {
		case <-refresh:
			w.refreshStatus(ctx)
		case <-ctx.Done():
			return false, false
		case <-timer.C:
			return nudged, true
		case <-w.nudge:
			if nudged = true; w.failures == 0 || w.m.preempted(ctx, w.id, w.op) {
				return true, true
			}
		}
	}
}

// readDesired reads the desired state of the network, and its running operation.
func (w *worker) readDesired(ctx context.Context) error {
	net, op, err := w.m.o.Store.NetworkAndOperation(ctx, w.id)
	gone := errors.Is(err, model.ErrNotFound)
	if err != nil && !gone {
		return err
	}
	if net.IsAttached() { // package attach follows it, and runs its operations
		w.ended = true
		return nil
	}
	if w.op = op; w.op != nil && w.opID != w.op.ID {
		w.opID, w.progress, w.restarts = w.op.ID, time.Now(), 0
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
	pause, canceled := w.cancelIfRequested(ctx)
	if canceled {
		return pause
	}
	if w.creationFailed() {
		return idlePause
	}
	if handler := w.handler(); handler != nil {
		return w.runHandler(ctx, handler)
	}
	if w.op != nil {
		running, err := w.m.o.Store.RunningOperationsOf(ctx, w.id)
		if err != nil {
			w.logError(ctx, "failed to read operations", err)
		}
		if len(running) > 1 && running[0].ID == w.op.ID {
			return w.runBeside(ctx, running[1])
		}
	}
	return w.advance(ctx, false)
}

// cancelIfRequested cancels the running operation if a user has asked for that. If it reports true, the round is
// over, even if the attempt has failed.
func (w *worker) cancelIfRequested(ctx context.Context) (pause time.Duration, canceled bool) {
	if w.op == nil || !w.op.CancelRequested {
		return 0, false
	}
	err := w.cancel(ctx)
	if err == nil || errors.Is(err, errTooLate) {
		return busyPause, err == nil
	}
	w.logError(ctx, "failed to cancel operation", err)
	w.failures++
	return w.backoff(), true
}

// advance observes the network, plans, and takes the planned steps. It returns the pause until the
// next round. If read is set, a backup is reading the nodes' files, so retired nodes are not
// removed.
func (w *worker) advance(ctx context.Context, read bool) time.Duration {
	looked := time.Now()
	if err := w.observe(ctx); err != nil {
		w.failing.add(lookStep, err, looked)
		w.reportFailedLook(ctx)
		return w.retryLater(ctx, lookStep, err)
	}
	steps := w.mover.Delay(plan.Next(w.net.Desired, *w.seen), w.seen.Now, w.op == nil || w.op.Kind == model.KindBackup)
	unfinished := w.op != nil && !plan.NothingToDo(steps) // also if its only step has to wait for the backup
	if read {
		steps = slices.DeleteFunc(steps, func(s plan.Step) bool { return s.Kind == plan.StepForget })
	}
	if mark, ok := w.replacementStep(); ok {
		steps = append([]plan.Step{mark}, steps...)
	}
	if renew, ok := w.renewalStep(); ok {
		steps = append([]plan.Step{renew}, steps...)
	}
	w.failing.keepOnly(steps)
	w.explain(ctx, steps)
	w.reportStatus(ctx, steps)
	meant, pause := w.op, idlePause
	for _, s := range steps {
		switch s.Kind {
		case plan.StepWait, plan.StepWaitMembers:
			if s.Background {
				if s.Reason == plan.ReasonHistory {
					pause = min(pause, recheckPause)
				}
				continue
			}
			w.recordStep(ctx, s, model.OperationRunning, s.Message)
			work := w.seen.Work()
			if s.Reason == plan.ReasonHistory {
				work = w.watcher.HistoryWork(w.seen)
			}
			w.showProgress(ctx, work)
			if !s.WaitsForOthers() {
				pause = waitPause
				if s.Reason == plan.ReasonHistory || s.Reason == plan.ReasonPrivateLedger { // these end with the nodes' work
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
		case plan.StepFail:
			w.failStep(ctx, s)
			return pause
		case plan.StepStart:
			if now := time.Now(); now.Before(w.startAfter) && (s.Reader || !w.readerFailed) {
				return min(w.startAfter.Sub(now), idlePause)
			}
		}
		if s.Independent && w.failing.isPausing(s) {
			pause = min(pause, recheckPause)
			continue
		}
		if ctx.Err() != nil {
			return 0 // the server stops, so the observation may lack nodes that are well
		}
		w.m.callFault("before", s)
		if w.recordStep(ctx, s, model.OperationRunning, s.Message); w.op != meant || w.m.preempted(ctx, w.id, meant) {
			w.wake()
			return busyPause // the operation of this step has ended or was replaced
		}
		began, tried := w.m.o.Now(), time.Now()
		err := w.takeStepWhileWanted(ctx, s)
		if errors.Is(err, errPreempted) || errors.Is(err, errUnwanted) {
			w.wake()
			return busyPause
		}
		if err != nil {
			w.failing.add(s, err, tried)
			retry := w.retryLater(ctx, s, err)
			if !s.Independent {
				return retry
			}
			return busyPause // the next round skips this step, and takes the others
		}
		delete(w.failing, s.Name())
		w.m.callFault("after", s)
		w.failures = 0
		if s.Kind != plan.StepStart && s.Kind != plan.StepDiscard { // a node that fails at each start is no progress
			w.progress, w.restarts = time.Now(), 0
		}
		w.recordStep(ctx, s, model.OperationSucceeded, s.Message)
		w.recordInIncident(ctx, s, began)
		w.delayRestarts(s)
		w.noteReplacement(s, nil)
		pause = busyPause
		if s.Kind == plan.StepTakeDown {
			w.ended = true
			if w.op != nil {
				if err := w.endOperation(ctx, model.OperationSucceeded, nil); err != nil {
					w.logError(ctx, "failed to end operation", err)
				}
			}
			return 0
		}
	}
	if plan.NothingToDo(steps) && !unfinished {
		if err := w.completeOperation(ctx); err != nil {
			w.logError(ctx, "failed to end operation", err)
		}
		w.startPause, w.failures, w.notJoined = 0, 0, 0
	}
	if w.watcher.AnyUnresponsive() || w.seen.Sealing.Settling() {
		pause = min(pause, recheckPause)
	}
	return pause
}

// replacement returns the input of the running replacement, or nil.
func (w *worker) replacement() *model.ReplaceInput {
	if w.op == nil || w.op.Kind != model.KindReplace {
		return nil
	}
	var in model.ReplaceInput
	err := json.Unmarshal(w.op.Input, &in)
	if err != nil {
		return nil
	}
	return &in
}

// replacementStep returns the first step of a replacement that a user requested. It returns false
// if the step is done, if the node has not started yet, or if it has ended: then it is replaced anyway.
func (w *worker) replacementStep() (plan.Step, bool) {
	in := w.replacement()
	if in == nil || w.seen.HasOldNodes() {
		return plan.Step{}, false
	}
	s := plan.Step{Kind: plan.StepMark, Ordinal: in.Ordinal, Reason: "Asked", Independent: true}
	there := slices.ContainsFunc(w.seen.Nodes, func(n plan.NodeView) bool { return n.Ordinal == in.Ordinal && n.Alive && n.Waiting == "" && !n.Replace })
	return s, there
}

// delayRestarts increases the pause before the next start when nodes fail at their start, and the time
// that the next node has to join.
func (w *worker) delayRestarts(s plan.Step) {
	// The next start removes the nodes of a failed recovery, so there is no plan.StepDiscard for them.
	again := s.Kind == plan.StepStart && s.NodeKind == driver.KindRecover
	if again || s.Kind == plan.StepDiscard && (s.Reason == "Ended" || s.Reason == plan.ReasonNotJoined) {
		w.startPause = backoff.Next(w.startPause, backoffMin, backoffMax)
		w.startAfter, w.readerFailed = time.Now().Add(w.startPause), s.Reader
		w.restarts++
	}
	if s.Reason == plan.ReasonNotJoined {
		w.notJoined++
	}
}

// retryLater records a failed step, and returns the pause before the next attempt.
func (w *worker) retryLater(ctx context.Context, s plan.Step, err error) time.Duration {
	if ctx.Err() != nil {
		return 0
	}
	w.failures++
	w.noteReplacement(s, err)
	w.m.o.Log.WarnContext(ctx, "step failed; retrying", "network", w.name, "step", string(s.Kind), "node", s.Ordinal, "err", err.Error())
	status := model.OperationRunning
	if s.Independent { // other steps follow it in the record, which would show it as succeeded
		status = model.OperationFailed
	}
	w.recordStep(ctx, s, status, err.Error())
	if (s.Kind == plan.StepOpen || s.Kind == plan.StepReopen) && errors.Is(err, member.ErrNeedsVotes) {
		w.openRefused = true
		return busyPause
	}
	var wrong *model.Error
	if errors.Is(err, member.ErrNeedsVotes) {
		wrong = &model.Error{Code: model.CodeConstitutionDeniesOperator, Message: err.Error()}
	}
	if wrong != nil || errors.As(err, &wrong) {
		w.failOperation(ctx, wrong)
		return idlePause
	}
	w.failIfStuck(ctx, plan.Step{Kind: s.Kind, Ordinal: s.Ordinal, Message: err.Error()})
	return w.backoff()
}

// backoff returns the pause after consecutive failures.
func (w *worker) backoff() time.Duration { return backoff.Pause(w.failures-1, backoffMin, backoffMax) }

// renewalStep returns the step of a renewal that a user requested. It returns false if the step is
// done. The message of the step, which is stored before the renewal, has the digest of the old
// certificate. The step is done when the service has another one.
func (w *worker) renewalStep() (plan.Step, bool) {
	if w.op == nil || w.op.Kind != model.KindRenew || w.seen.Service.Primary == "" || w.seen.HasOldNodes() {
		return plan.Step{}, false
	}
	const place = "in the place of "
	now := place + sha256hex.Sum([]byte(w.seen.Service.Certificate))[:16]
	s := plan.Step{Kind: plan.StepRenew, Ordinal: -1, NodeID: w.seen.Service.Primary, Reason: "Asked", Message: now, Independent: true}
	done := slices.ContainsFunc(w.op.Steps, func(t model.OperationStep) bool {
		return t.Name == string(plan.StepRenew) && strings.HasPrefix(t.Message, place) && t.Message != now
	})
	return s, !done
}

// creationFailed reports whether the creation of the network failed or was canceled. Then the
// worker does nothing until a user changes the network.
func (w *worker) creationFailed() bool {
	s := w.net.Status
	return w.op == nil && s.CreationFailed() && s.ObservedRevision == w.net.Revision
}
