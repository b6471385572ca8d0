package state

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"synod"
	"synod/client"
	"synod/internal/consortium/servicefile"
	"synod/internal/trust/evidence"
)

// saveEvery is the least time between two saves for a feed, whose events can be faster than a disk.
const saveEvery = time.Second

// Witness saves what a command shows. The command's clients tell it each transaction that a node names, and the command
// calls BeforeOutput before it prints. It is safe for concurrent use.
type Witness struct {
	dir Dir

	mu       sync.Mutex
	services map[string]*sighted // by certificate; guarded by mu

	// saving guards the other fields. It is held during requests, which take mu.
	saving  sync.Mutex
	active  bool
	policy  *evidence.Policy
	endless bool
	savedAt time.Time
	timer   *time.Timer // nil unless a save is due
	failure error       // that was not returned yet
}

// sighted is what is not saved yet of one key of a service.
type sighted struct {
	client    *client.Client
	read      servicefile.Transactions // that an election may still undo
	committed servicefile.Transactions
}

// NewWitness returns a witness that saves nothing before Start.
func (d Dir) NewWitness() *Witness { return &Witness{dir: d, services: map[string]*sighted{}} }

// Start follows a comparison that has found no conflict. policy is that of Check. endless is for a command without a
// time limit, during which the service may open.
func (w *Witness) Start(policy *evidence.Policy, endless bool) {
	w.saving.Lock()
	defer w.saving.Unlock()
	w.active = w.dir != ""
	w.policy = policy
	w.endless = endless
}

// Observe is for client.WithObserver. Of what may be uncommitted, only governance counts: commands print it as decided.
func (w *Witness) Observe(o client.Observation) {
	tx := servicefile.Transaction{TxID: o.TxID}
	if isGovernance(o.Path) {
		tx.Rules = o.TxID.SeqNo
	}
	if !o.Committed && tx.Rules == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	certificate := string(o.Client.ServiceCertificate())
	s := w.services[certificate]
	if s == nil {
		s = &sighted{}
		w.services[certificate] = s
	}
	s.client = o.Client
	if o.Committed {
		s.committed = s.committed.With(tx)
	} else {
		s.read = s.read.With(tx)
	}
}

// isGovernance reports whether a path shows what members decide.
func isGovernance(path string) bool {
	isFeed := strings.HasPrefix(path, "/node/changes?") && strings.Contains(path, ".gov.")
	return isFeed || strings.HasPrefix(path, "/gov/") || strings.HasPrefix(path, "/node/network")
}

// BeforeOutput saves what the command has read, after a short wait for its commit. What the node has already
// reported as committed is saved at most once in saveEvery. The error is a warning for the user.
func (w *Witness) BeforeOutput(ctx context.Context) error {
	w.saving.Lock()
	defer w.saving.Unlock()
	if !w.active {
		return nil
	}
	hasRead, hasCommitted := w.pending()
	pause := saveEvery - time.Since(w.savedAt)
	switch {
	case hasRead, hasCommitted && pause <= 0:
		w.saveAll(ctx, true)
	case hasCommitted && w.timer == nil:
		// Goroutine: saves the last events before a feed falls silent. Close stops it, or waits for it.
		w.timer = time.AfterFunc(pause, func() { w.saveLate(ctx) })
	}
	return w.takeFailure()
}

func (w *Witness) saveLate(ctx context.Context) {
	w.saving.Lock()
	defer w.saving.Unlock()
	w.timer = nil
	w.saveAll(ctx, false)
}

// Close saves the rest of what is committed. What the command has read since its last output was not shown.
func (w *Witness) Close(ctx context.Context) error {
	w.saving.Lock()
	defer w.saving.Unlock()
	if w.timer != nil {
		w.timer.Stop()
	}
	w.saveAll(ctx, false)
	w.active = false
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.services {
		s.client.Close() // the command may have printed after it closed the client
	}
	return w.takeFailure()
}

func (w *Witness) takeFailure() error {
	err := w.failure
	w.failure = nil
	return err
}

func (w *Witness) pending() (hasRead, hasCommitted bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.services {
		hasRead = hasRead || len(s.read) > 0
		hasCommitted = hasCommitted || len(s.committed) > 0
	}
	return hasRead, hasCommitted
}

// take returns what is to be saved, and forgets it.
func (w *Witness) take(withReads bool) []sighted {
	w.mu.Lock()
	defer w.mu.Unlock()
	var all []sighted
	for _, s := range w.services {
		taken := sighted{client: s.client, committed: s.committed}
		s.committed = nil
		if withReads {
			taken.read = s.read
			s.read = nil
		}
		all = append(all, taken)
	}
	return all
}

// saveAll goes on after Ctrl-C, which is how a feed ends.
func (w *Witness) saveAll(ctx context.Context, withReads bool) {
	for _, s := range w.take(withReads) {
		if w.active && len(s.read)+len(s.committed) > 0 {
			w.failure = errors.Join(w.failure, w.save(context.WithoutCancel(ctx), s))
		}
	}
}

func (w *Witness) save(ctx context.Context, s sighted) error {
	m, err := w.readOpen(ctx, s.client)
	if err != nil || m.Newest == nil {
		// A service that has never been seen open has nothing to lose. The check at the start has reported a damaged file.
		return nil //nolint:nilerr // see above
	}
	s.read = slices.DeleteFunc(s.read, m.covers)
	s.committed = slices.DeleteFunc(s.committed, func(tx servicefile.Transaction) bool {
		return m.covers(tx) || (tx.TxID.View < m.Newest.Committed.View && tx.TxID.SeqNo < m.Newest.Committed.SeqNo)
	})
	if len(s.read)+len(s.committed) == 0 {
		return nil
	}
	defer func() { w.savedAt = time.Now() }()
	isGoverned := slices.ContainsFunc(slices.Concat(s.read, s.committed), func(tx servicefile.Transaction) bool { return tx.Rules > 0 })
	unconfirmed := s.confirm(ctx)
	if len(s.committed) > 0 {
		err = w.dir.update(ctx, m.Key, func(now *memory) { now.Shown = now.Shown.With(s.committed...) })
	}
	if err != nil {
		w.active = false // or a feed would warn each second
		return errors.Join(unconfirmed, fmt.Errorf("what this command shows was not saved, so a recovery could undo it unnoticed: %w", err))
	}
	if !isGoverned {
		return nil
	}
	return errors.Join(unconfirmed, w.compare(ctx, s.client))
}

// covers reports whether the file already demands a transaction, with its rules.
func (m *memory) covers(tx servicefile.Transaction) bool {
	saved := slices.Clone(m.Shown).With(servicefile.Transaction{TxID: m.Newest.Committed, Rules: m.Newest.Committed.SeqNo})
	return slices.ContainsFunc(saved, func(old servicefile.Transaction) bool {
		return old.TxID.View == tx.TxID.View && old.TxID.SeqNo >= tx.TxID.SeqNo && old.Rules >= tx.Rules
	})
}

// readOpen reads the state of a client's key. For an endless command, it first looks whether the service has opened.
func (w *Witness) readOpen(ctx context.Context, cl *client.Client) (*memory, error) {
	key, err := keyOf(cl.ServiceCertificate())
	if err != nil {
		return nil, err
	}
	m, err := w.dir.memory(key)
	if err != nil || m.Newest != nil || !w.endless {
		return m, err
	}
	w.savedAt = time.Now()
	err = w.advance(ctx, cl)
	if err != nil {
		return nil, err
	}
	return w.dir.memory(key)
}

// confirm adds the reads to what is committed. One that stays uncommitted is left out, or an election would look like a loss.
func (s *sighted) confirm(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var unconfirmed error
	for _, tx := range s.read {
		err := s.waitCommitted(ctx, tx.TxID)
		if err != nil {
			unconfirmed = fmt.Errorf("the node has not confirmed that what this command shows is committed, so it may be undone: %w. Run the command again", err)
			continue
		}
		s.committed = s.committed.With(tx)
	}
	return unconfirmed
}

func (s *sighted) waitCommitted(ctx context.Context, id synod.TxID) error {
	for _, tx := range s.committed {
		if tx.TxID.View == id.View && tx.TxID.SeqNo >= id.SeqNo {
			return nil
		}
	}
	return s.client.WaitCommitted(ctx, id)
}

// compare saves the root and the join policy. If a host breaks that, the transaction stays saved, and the join policy counts as outdated.
func (w *Witness) compare(ctx context.Context, cl *client.Client) error {
	err := w.advance(ctx, cl)
	conflict, contradicts := errors.AsType[*ConflictError](err)
	if contradicts {
		w.active = false
		return fmt.Errorf("%w: %s", conflict, conflict.Advice())
	}
	return nil
}

func (w *Witness) advance(ctx context.Context, cl *client.Client) error {
	ctx, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()
	v, err := w.dir.Check(ctx, cl, w.policy)
	if err != nil {
		return err
	}
	return v.Advance(ctx)
}
