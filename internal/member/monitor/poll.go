package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/oldest"
	"synod/internal/consortium/majority"
	"synod/internal/consortium/recovery"
	"synod/internal/member/ask"
	"synod/internal/member/changes"
	"synod/internal/member/state"
	"synod/internal/store/filelock"
	"synod/internal/store/founding"
	"synod/internal/store/wholefile"
	"synod/internal/trust"
	"synod/receipt"
)

// verifyAllEvery is the number of polls after which the monitor checks all nodes again, with their
// evidence. A node's firmware gives fresh evidence only once a second, to all clients together.
const verifyAllEvery = 10

// Monitor follows one service. It belongs to one goroutine.
type Monitor struct {
	service
	dir           Directory
	unprovenAfter time.Duration
	running       *os.File // holds RunLock

	node       *client.Service // the last node that has proven the history, or nil
	polls      int
	succession string              // see Outcome
	notices    []Alert             // see Outcome
	supported  []changes.Supported // see Outcome
	hidden     recovery.Baseline   // the bans that saveHidden has not saved yet
	unsaved    *State              // of the last poll, if the directory lacks it
	searched   majority.Searches   // by CheckVotes, which stores nothing

	// hasFollowed is set once a node has proven the history to this process. From then on, the monitor asks for
	// no version, because a node that calls itself too old would end the monitor.
	hasFollowed bool

	// failing is since when this process has seen polls fail. State.Failing can be from a clock that was ahead,
	// but must not move, because a keeper's wait begins there.
	failing time.Time
}

// Open takes a directory, which it creates if needed, until Close. If polls fail for the time
// unprovenAfter, they raise an alert: otherwise a host could hide a rollback behind an outage.
func Open(cfg Config, dir Directory, unprovenAfter time.Duration) (*Monitor, error) {
	if err := cfg.Check(); err != nil {
		return nil, err
	}
	if cfg.StateDir == "" {
		return nil, hint.Add(errors.New("there is no home directory for the saved state"), "set XDG_STATE_HOME to the directory that your recovery commands use")
	}
	if err := wholefile.MkdirAll(string(dir), 0o700); err != nil {
		return nil, err
	}
	lock, err := filelock.TryLock(dir.path(RunLock))
	if errors.Is(err, filelock.ErrLocked) {
		user := "another monitor"
		if cfg.Keeper != nil {
			user = "a running keeper"
		}
		return nil, hint.Add(fmt.Errorf("%s uses %s", user, dir), "stop that process, or pass another --dir")
	}
	if err != nil {
		return nil, err
	}
	return &Monitor{service: service{Config: cfg}, dir: dir, unprovenAfter: unprovenAfter, running: lock, searched: majority.Searches{}}, nil
}

// Close ends the connection, and releases the directory.
func (m *Monitor) Close() {
	m.disconnect()
	_ = m.running.Close() // nothing was written to it
}

// Trusted returns the member's key that a node has matched in the last poll, or nil.
func (m *Monitor) Trusted() *string { return trustedBy(m.node) }

// Client returns one for the node that has proven the history. Call it only after a poll without a failure.
func (m *Monitor) Client() *client.Client { return m.node.Client() }

// Outcome is the result of a poll.
type Outcome struct {
	*State
	Failure error // why no node has proven the history
	// Succession describes a recovery that this poll has followed by the members' signatures, or is "".
	Succession string
	// Notices has what a keeper has followed in this poll without its member. They stop nothing.
	Notices []Alert
	// Supported has the proposals that have passed since the last poll with the yes of a keeper's member.
	Supported []changes.Supported
	Warnings  []string // about the policy and the trusted state
}

// Poll asks the service once, and stores what it finds. If only that fails, it returns both the outcome and
// the error, and the next poll goes on from what this one has seen.
func (m *Monitor) Poll(ctx context.Context) (Outcome, error) {
	ctx = trust.WithRoots(ctx, m.Roots)
	lock, err := m.dir.lock(ctx)
	if err != nil {
		return Outcome{}, err
	}
	defer lock.Close()
	state, err := m.load()
	if err != nil {
		return Outcome{}, err
	}
	m.succession, m.notices, m.supported = "", nil, nil
	failure := m.verifyHistory(ctx, state)
	// A first contact that fails is a wrong address or file, and an old node is a skipped upgrade. Neither is an alert.
	if state.Verified == nil || errors.As(failure, new(*oldest.Error)) {
		return Outcome{}, failure
	}
	if failure == nil && m.Keeper != nil {
		state.Alerts = state.Blocking()
	}
	var anchorErr error
	var conflicts []string
	// A recovery is checked against the anchor, so it must not take in a change that is in doubt.
	if failure == nil && len(state.Alerts) == 0 {
		conflicts = m.followState(ctx)
		anchorErr = m.saveAnchor(ctx, state)
	}
	if anchorErr != nil && m.Keeper == nil { // a keeper must not take its own disk for a lost service
		failure, anchorErr = anchorErr, nil
	}
	anchorErr = cmp.Or(m.saveHidden(ctx, state), anchorErr)
	if failure == nil || ctx.Err() == nil {
		m.noteResult(state, failure)
	}
	outcome := Outcome{State: state, Failure: failure, Succession: m.succession, Notices: m.notices, Supported: m.supported}
	if m.node != nil {
		outcome.Warnings = slices.Concat(m.node.Warnings(), conflicts)
	}
	m.unsaved = nil
	err = m.dir.save(state)
	if err != nil {
		m.unsaved = state
	}
	return outcome, cmp.Or(err, anchorErr)
}

// load reads the directory, which AcceptAlerts may have changed, unless that lacks the last poll.
func (m *Monitor) load() (*State, error) {
	if m.unsaved == nil {
		return m.dir.load()
	}
	state := *m.unsaved // the caller still has the last outcome
	state.Alerts = slices.Clone(state.Alerts)
	state.Searched = maps.Clone(state.Searched)
	return &state, nil
}

func (m *Monitor) noteResult(state *State, failure error) {
	now := m.now().UTC()
	if failure == nil {
		state.Proven = now
		state.Failing = time.Time{}
		return
	}
	if state.Failing.IsZero() || m.failing.IsZero() {
		m.failing = time.Now()
	}
	if state.Failing.IsZero() {
		state.Failing = now
	}
	if max(now.Sub(state.Failing), time.Since(m.failing)) >= m.unprovenAfter {
		state.raise(kindUnproven, "", "no node has proven the service's history since %s. Ask the operator why. The last error: %s", state.Failing.Format(time.RFC3339), failure)
	}
}

// verifyHistory returns nil if a node has proven the history.
func (m *Monitor) verifyHistory(ctx context.Context, state *State) error {
	m.polls++
	// The connection is of no use once AcceptAlerts has moved the state to another history.
	reusable := m.node != nil && sameState(new(m.node.State()), state.Verified)
	if reusable && m.polls%verifyAllEvery != 0 {
		err := m.follow(ctx, m.node, state)
		if err == nil {
			return nil
		}
	}
	return m.verifyAllNodes(ctx, state)
}

func (m *Monitor) nodes(ctx context.Context, state *State) ([]string, error) {
	if m.Keeper == nil {
		return m.URLs, nil
	}
	return m.Keeper.Nodes(ctx, state)
}

// verifyAllNodes checks each node against the same history, so that it finds a fork behind one address.
func (m *Monitor) verifyAllNodes(ctx context.Context, state *State) error {
	m.disconnect()
	urls, err := m.nodes(ctx, state)
	if err != nil {
		return err
	}
	var failures []error
	for _, url := range urls {
		known := state.Verified
		node, err := m.connect(ctx, url, known)
		if err == nil && !m.hasFollowed {
			refusal := ask.CheckRelease(ctx, node.Client())
			if refusal != nil {
				node.Close()
				return refusal
			}
		}
		switch {
		case err != nil && known != nil:
			err = m.raiseFor(state, url, m.explainFloor(ctx, url, known, err))
		case err != nil:
		case known == nil:
			state.Verified = new(node.State())
			err = wholefile.WriteJSON(m.dir.path(stateFile), state.Verified) // a record without a state counts as damage
		}
		if err == nil {
			err = m.follow(ctx, node, state)
		}
		if err == nil {
			m.disconnect()
			m.node = node
			continue
		}
		failures = append(failures, fmt.Errorf("%s: %w", url, err))
		if node != nil {
			node.Close()
		}
	}
	if m.node != nil {
		m.hasFollowed = true
		return nil
	}
	return errors.Join(failures...)
}

func (m *Monitor) disconnect() {
	if m.node != nil {
		m.node.Close()
		m.node = nil
	}
}

// follow moves the state to what a node has committed.
func (m *Monitor) follow(ctx context.Context, node *client.Service, stored *State) error {
	cl := node.Client()
	if stored.Searched == nil {
		stored.Searched = majority.Searches{}
	}
	now, observeErr := m.observe(ctx, cl, stored.Baseline, knowledge{dir: m.dir, keys: node.State().Previous, unread: stored.Unread, searched: stored.Searched})
	ctx, cancel := context.WithTimeout(ctx, m.Timeout)
	defer cancel()
	if observeErr == nil { // else the caller connects again, which shows a rollback too
		if _, err := node.Sync(ctx); err != nil {
			return m.raiseFor(stored, cl.URL(), err)
		}
	}
	verified := new(node.State())
	m.noteRecovery(stored, verified)
	stored.Verified = verified
	if observeErr != nil {
		return observeErr
	}
	// The host can send each request to another node, so the observation may be of a fork. It counts
	// only if its root is a part of the history that was just verified.
	if verified.Root.TxID.SeqNo < now.watch.Root.TxID.SeqNo {
		return fmt.Errorf("the node is behind transaction %s", now.watch.Root.TxID)
	}
	fork, err := state.CheckConsistency(ctx, cl, now.watch.Root, verified.Root)
	if err != nil {
		return err
	}
	if fork != nil {
		return errors.Join(receipt.ErrFork, m.raiseFork(stored, cl.URL(), fork))
	}
	if stored.Baseline != nil {
		if last := stored.Baseline.Anchor.Committed; now.Anchor.Committed.SeqNo < last.SeqNo {
			return fmt.Errorf("the node is behind transaction %s", last)
		}
		err = m.retryFeed(&stored.record, now)
		if err != nil {
			return err
		}
		err = m.judgeRecovery(ctx, cl, stored, now)
		if err != nil {
			return err
		}
		m.compare(&stored.record, stored.Baseline, now)
		if m.Keeper != nil {
			m.notices = slices.Concat(m.notices, now.outvoted(), now.weakened.Alerts)
			m.supported = append(m.supported, now.supported()...)
			m.hidden.AddBans(now.hidden)
		}
	}
	stored.Baseline = &now.baseline
	return nil
}

// raiseFor raises the alert that a client's error calls for, if any, and returns the error.
func (m *Monitor) raiseFor(state *State, url string, err error) error {
	history, broken := errors.AsType[*client.HistoryError](err)
	identity, wrongIdentity := errors.AsType[*client.IdentityError](err)
	evidence, refused := errors.AsType[*client.EvidenceError](err)
	switch { // the member's own wrong files make a poll fail, and say nothing about the service
	case broken && history.Fork != nil:
		return errors.Join(err, m.raiseFork(state, url, history.Fork))
	case broken && history.Kind == client.Rollback:
		state.raise(kindRollback, "", "%s has lost committed transactions: its ledger, at %s, lacks the known transaction %s. Tell the other members",
			url, history.Seen.TxID, history.Known.TxID)
	case broken:
		state.raise(kindRollback, string(history.Kind), "%s has sent an invalid proof that its ledger, at %s, contains the known transaction %s. Tell the other members",
			url, history.Seen.TxID, history.Known.TxID)
	case m.Keeper != nil && anybodyCauses(err):
	case wrongIdentity && m.byMembers && slices.Contains(trustFileReasons, identity.Reason):
		state.raiseForTrustFile(url, identity)
	case wrongIdentity && identity.Reason != client.ReasonOtherService:
		state.raise(kindIdentity, "", "%s could not prove that it belongs to the service %s: %s", url, Fingerprint(state.Verified), identity.Message)
	case refused && !evidence.Unusable:
		state.raise(kindEvidence, evidence.Reason, "%s: %s", url, evidence)
	}
	return err
}

// raiseFork writes the fork file. Each alert has its own, so that none replaces evidence.
func (m *Monitor) raiseFork(state *State, url string, fork *receipt.Fork) error {
	if state.has(kindFork) {
		return nil
	}
	file := m.dir.path(fmt.Sprintf("fork-%s-%x.json", fork.Newer.TxID, fork.Newer.Root[:4]))
	state.raise(kindFork, "", "%s shows a second history: the service has signed %s and %s, which contradict each other. Show the other members the proof in %s",
		url, fork.Older.TxID, fork.Newer.TxID, file)
	return wholefile.WriteJSON(file, fork)
}

// followState advances the trusted state, or returns a warning: the member's commands may have seen what was
// undone between two polls. The next poll repeats whatever else fails.
func (m *Monitor) followState(ctx context.Context) []string {
	if m.Keeper != nil {
		return nil // no command shares its directory
	}
	ctx, cancel := context.WithTimeout(ctx, m.Timeout)
	defer cancel()
	policy, _, err := m.readPolicy()
	if err == nil {
		err = m.StateDir.Follow(ctx, m.Client(), policy)
	}
	conflict, contradicts := errors.AsType[*state.ConflictError](err)
	switch {
	case contradicts:
		return []string{conflict.Reason + ": " + conflict.Advice()}
	case errors.Is(err, state.ErrUnchecked):
		return []string{err.Error()} // a host could break just these requests
	}
	return nil
}

// saveHidden saves bans also during an alert, because no later poll reads their ballots again.
func (m *Monitor) saveHidden(ctx context.Context, polled *State) error {
	if len(m.hidden.Bans) == 0 {
		return nil
	}
	err := m.StateDir.UpdateBaseline(ctx, polled.Baseline.Anchor.ServiceKey, func(b *recovery.Baseline) { b.Impose(m.hidden) })
	if err == nil {
		m.hidden = recovery.Baseline{}
	}
	return err
}

// saveAnchor saves the anchor for the recovery commands.
func (m *Monitor) saveAnchor(ctx context.Context, polled *State) error {
	seen := polled.Baseline
	a := &seen.Anchor
	ctx, cancel := context.WithTimeout(ctx, m.Timeout)
	defer cancel()
	var current *founding.Statement
	old, err := m.StateDir.Anchor(a.ServiceKey)
	if err == nil && old != nil && old.Statement != a.Statement {
		current, err = statementOf(ctx, m.node.Client(), a)
	}
	if err == nil && old == nil {
		err = m.StateDir.Inherit(ctx, a.ServiceKey, polled.Verified.Previous)
	}
	if err == nil {
		err = m.StateDir.SaveAnchor(ctx, a, current)
	}
	if err == nil && m.Keeper != nil {
		err = m.StateDir.SavePoll(ctx, a, seen.JoinPolicy, m.now())
	}
	if err != nil {
		return errors.New(state.NotSaved(err))
	}
	return nil
}
