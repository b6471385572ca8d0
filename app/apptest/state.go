package apptest

import (
	"context"
	"errors"
	"slices"

	"synod"
	"synod/app"
	"synod/internal/consensus/apply"
	"synod/internal/store/kv"
)

// Read calls f with the newest state. Writes by f are discarded.
func (s *Service) Read(f func(tx app.Tx)) {
	tx := s.store.Begin()
	defer tx.Release()
	f(tx)
}

// Write runs f as a transaction without a request, and returns the transaction's ID once it is
// committed, so that the next request reads it. After a conflict, f runs again.
func (s *Service) Write(f func(tx app.Tx)) synod.TxID {
	s.t.Helper()
	for {
		id, err := s.submit(f)
		if errors.Is(err, kv.ErrConflict) {
			continue
		}
		if err != nil {
			s.t.Fatalf("apptest: write: %s", err)
		}
		s.wait(id)
		return id
	}
}

func (s *Service) submit(f func(app.Tx)) (synod.TxID, error) {
	tx := s.store.Begin()
	defer tx.Release()
	f(tx)
	if !tx.Written() {
		return tx.ReadVersion(), nil
	}
	return s.replica.Submit(apply.Prepare(tx, [32]byte{}))
}

// Interrupt runs f as a separate transaction between the next request's handler and the
// commit of the request's transaction. If f writes a key that the handler has read, the
// request has a conflict, and its handler runs again. f runs after each run of a handler,
// at most the given number of times. Endpoints of a Resolver are not interrupted.
func (s *Service) Interrupt(times int, f func(tx app.Tx)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.before, s.times = f, times
}

func (s *Service) interruption() func(app.Tx) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.times == 0 {
		return nil
	}
	s.times--
	return s.before
}

// interruptible returns a copy of an application whose handlers support Interrupt.
func (s *Service) interruptible(a *app.App) *app.App {
	out := app.New(a.Name()).Describe(a.Info()).Resolve(a.Resolver()).Intercept(a.Interceptor()).CountRefusedBatches(a.BatchFilter())
	out.OnlyCommonEndpoints(slices.DeleteFunc([]string{"/commit", "/tx", "/receipt", "/receipt/cose", "/api"},
		func(path string) bool { return !a.HasCommonEndpoint(path) })...)
	for _, e := range a.Endpoints() {
		handler := e.Handler
		clone := out.Handle(e.Method, e.Path, handler)
		*clone = *e
		clone.Handler = func(c *app.Context) error {
			err := handler(c)
			if f := s.interruption(); f != nil {
				if _, err := s.submit(f); err != nil {
					s.t.Errorf("apptest: interrupt: %s", err)
				}
			}
			return err
		}
	}
	return out
}

// Committed returns the last committed transaction of the service.
func (s *Service) Committed() synod.TxID { return s.host.Committed() }

// Status returns the status of a transaction.
func (s *Service) Status(id synod.TxID) synod.TxStatus { return s.host.Status(id) }

// Proof returns the proof of a transaction, when it is committed.
func (s *Service) Proof(id synod.TxID) *app.Proof {
	s.t.Helper()
	s.wait(id)
	p, err := s.host.Proof(id)
	if err != nil {
		s.t.Fatalf("apptest: proof of %s: %s", id, err)
	}
	return p
}

// wait waits until the transaction is committed.
func (s *Service) wait(id synod.TxID) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), commitMax)
	defer cancel()
	if status, _, err := s.replica.WaitCommitted(ctx, id, false); err != nil || status != synod.TxCommitted {
		s.t.Fatalf("apptest: %s is not committed: status %q, %v", id, status, err)
	}
}
