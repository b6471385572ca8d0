package monitor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/store/filelock"
	"synod/internal/store/founding"
	"synod/internal/store/wholefile"
	"synod/internal/verify/anchors"
	"synod/receipt"
)

// roundEvery is the number of polls after which the monitor checks all nodes again, with their
// evidence. A node's firmware gives fresh evidence only once a second, to all clients together.
const roundEvery = 10

// Monitor follows one service. It belongs to one goroutine.
type Monitor struct {
	service
	dir           Directory
	unprovenAfter time.Duration
	running       *os.File // holds runLock

	node  *client.Service // the last node that has proven the history, or nil
	polls int
}

// Open takes a directory, which it creates if needed, until Close. If polls fail for the time
// unprovenAfter, they raise an alert: otherwise a host could hide a rollback behind an outage.
func Open(cfg Config, dir Directory, unprovenAfter time.Duration) (*Monitor, error) {
	if err := cfg.Check(); err != nil {
		return nil, err
	}
	if anchors.File(cfg.Getenv, "") == "" {
		return nil, hint.Add(errors.New("there is no home directory for the anchor"), "set XDG_STATE_HOME to the directory that your recovery commands use")
	}
	if err := os.MkdirAll(string(dir), 0o700); err != nil {
		return nil, err
	}
	lock, err := filelock.TryLock(dir.path(runLock))
	if errors.Is(err, filelock.ErrLocked) {
		return nil, hint.Add(fmt.Errorf("another monitor uses %s", dir), "end it, or pass another --dir")
	}
	if err != nil {
		return nil, err
	}
	return &Monitor{service: service{Config: cfg}, dir: dir, unprovenAfter: unprovenAfter, running: lock}, nil
}

// Close ends the connection, and releases the directory.
func (p *Monitor) Close() {
	p.disconnect()
	_ = p.running.Close() // nothing was written to it
}

// Trusted returns the member's key that a node has matched in the last poll, or nil.
func (p *Monitor) Trusted() *string { return trustedBy(p.node) }

// Outcome is the result of a poll.
type Outcome struct {
	*State
	Failure error // why no node has proven the history
}

// Poll asks the service once, and stores what it finds. An error ends the monitor.
func (p *Monitor) Poll(ctx context.Context) (Outcome, error) {
	lock, err := p.dir.lock(ctx)
	if err != nil {
		return Outcome{}, err
	}
	defer lock.Close()
	m, err := p.dir.load() // accept may have changed it
	if err != nil {
		return Outcome{}, err
	}
	failure := p.ask(ctx, m)
	if m.Verified == nil { // a first contact that fails is a wrong address or file, not an alert
		return Outcome{}, failure
	}
	if now := time.Now().UTC(); failure == nil {
		m.Proven, m.Failing = now, time.Time{}
	} else if ctx.Err() == nil {
		if m.Failing.IsZero() {
			m.Failing = now
		}
		if now.Sub(m.Failing) >= p.unprovenAfter {
			m.raise(kindUnproven, "", "no node has proven the history since %s: %s", m.Failing.Format(time.RFC3339), failure)
		}
	}
	return Outcome{m, failure}, p.dir.save(m)
}

// ask returns nil if a node has proven the history.
func (p *Monitor) ask(ctx context.Context, m *State) error {
	p.polls++
	if p.node == nil || p.polls%roundEvery == 0 || !same(new(p.node.State()), m.Verified) || p.follow(ctx, p.node, m) != nil {
		if err := p.round(ctx, m); err != nil {
			return err
		}
	}
	if len(m.Alerts) > 0 {
		return nil
	}
	return p.keepAnchor(ctx, &m.Seen.Anchor)
}

// round checks each node against the same history, so that it finds a fork behind one address.
func (p *Monitor) round(ctx context.Context, m *State) error {
	p.disconnect()
	var failures []error
	for _, url := range p.URLs {
		known := m.Verified
		node, err := p.connect(ctx, url, known)
		switch {
		case err != nil && known != nil:
			err = p.judge(m, url, err)
		case err != nil:
		case known == nil:
			m.Verified = new(node.State())
			err = wholefile.WriteJSON(p.dir.path(stateFile), m.Verified) // a record without a state counts as damage
		}
		if err == nil {
			err = p.follow(ctx, node, m)
		}
		if err == nil {
			p.disconnect()
			p.node = node
			continue
		}
		if failures = append(failures, fmt.Errorf("%s: %w", url, err)); node != nil {
			node.Close()
		}
	}
	if p.node != nil {
		return nil
	}
	return errors.Join(failures...)
}

func (p *Monitor) disconnect() {
	if p.node != nil {
		p.node.Close()
		p.node = nil
	}
}

// follow moves the memory to what a node has committed.
func (p *Monitor) follow(ctx context.Context, node *client.Service, m *State) error {
	cl := node.Client()
	now, unseen := p.look(ctx, cl, m.Seen)
	ctx, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()
	if unseen == nil { // else the caller connects again, which shows a rollback too
		if _, err := node.Sync(ctx); err != nil {
			return p.judge(m, cl.URL(), err)
		}
	}
	state := new(node.State())
	if was, is := Fingerprint(m.Verified), Fingerprint(state); was != is {
		m.raise(kindIdentity, is, "the service was recovered, as your policy allows and without a loss up to %s: its fingerprint was %s, and is %s", m.Verified.Root.TxID, was, is)
	}
	if m.Verified = state; unseen != nil {
		return unseen
	}
	// The host can send each request to another node.
	if state.Root.TxID.SeqNo < now.watch.Root.TxID.SeqNo {
		return fmt.Errorf("the node is behind transaction %s", now.watch.Root.TxID)
	}
	fork, err := relate(ctx, cl, now.watch.Root, state.Root)
	if err != nil {
		return err
	}
	if fork != nil {
		return errors.Join(receipt.ErrFork, p.raiseFork(m, cl.URL(), fork))
	}
	if m.Seen != nil {
		if last := m.Seen.Anchor.Committed; now.Anchor.Committed.SeqNo < last.SeqNo {
			return fmt.Errorf("the node is behind transaction %s", last)
		}
		m.compare(m.Seen, now)
	}
	m.Seen = &now.seen
	return nil
}

// judge raises the alert that a client's error calls for, if any, and returns the error.
func (p *Monitor) judge(m *State, url string, err error) error {
	history, broken := errors.AsType[*client.HistoryError](err)
	identity, stranger := errors.AsType[*client.IdentityError](err)
	evidence, refused := errors.AsType[*client.EvidenceError](err)
	switch { // the member's own wrong files make a poll fail, and say nothing about the service
	case broken && history.Fork != nil:
		return errors.Join(err, p.raiseFork(m, url, history.Fork))
	case broken && history.Kind == client.Rollback:
		m.raise(kindRollback, "", "%s has lost committed transactions: its root at %s does not extend the known one at %s", url, history.Seen.TxID, history.Known.TxID)
	case broken:
		m.raise(kindRollback, string(history.Kind), "%s gives a wrong proof that its root at %s extends the known one at %s", url, history.Seen.TxID, history.Known.TxID)
	case stranger && identity.Reason != client.ReasonOtherService:
		m.raise(kindIdentity, "", "%s does not prove the identity %s: %s", url, Fingerprint(m.Verified), identity.Message)
	case refused && !evidence.Unusable:
		m.raise(kindEvidence, evidence.Reason, "%s: %s", url, evidence)
	}
	return err
}

// raiseFork writes the fork file. Each alert has its own, so that none replaces evidence.
func (p *Monitor) raiseFork(m *State, url string, fork *receipt.Fork) error {
	if m.has(kindFork) {
		return nil
	}
	file := p.dir.path(fmt.Sprintf("fork-%s-%x.json", fork.Newer.TxID, fork.Newer.Root[:4]))
	m.raise(kindFork, "", "%s shows another history: the service has signed %s and %s, which contradict each other. The evidence is in %s",
		url, fork.Older.TxID, fork.Newer.TxID, file)
	return wholefile.WriteJSON(file, fork)
}

// keepAnchor saves the anchor for the recovery commands.
func (p *Monitor) keepAnchor(ctx context.Context, a *founding.Anchor) error {
	ctx, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()
	var current *founding.Statement
	old, err := anchors.Load(p.Getenv, a.ServiceKey)
	if err == nil && old != nil && old.Statement != a.Statement {
		current, err = statementOf(ctx, p.node.Client(), a)
	}
	if err == nil {
		err = anchors.Save(p.Getenv, a, current)
	}
	if err != nil {
		return errors.New(anchors.NotSaved(err))
	}
	return nil
}
