//go:build e2e

package chaos

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"synod/internal/lab/linearize"
	"synod/internal/lab/testkit"
)

// A primary that is cut off does not know it at first. Callers that send no header must see one copy of the data
// even then. Each half of the earlier timing must break that, or the check could not fail.
func TestEachHalfOfTheGuaranteeIsNeeded(t *testing.T) {
	ctx := t.Context()
	// The primary must still take a write after the cut, also on a busy machine.
	const election = 5 * time.Second
	s, err := newService(ctx, testkit.Repo("bin", "synod-node"), t.TempDir(), 3, election)
	if s != nil {
		defer s.stop()
	}
	testkit.NoError(t, err)
	r := &run{t: t, service: s, workload: &workload{began: time.Now()}}
	testkit.NoError(t, r.settle(ctx))
	old, view, err := s.primary(ctx)
	testkit.NoError(t, err)

	ask := func(n *node, kind kind, key, value string) linearize.Operation {
		o := &operation{Kind: kind, Key: key, Value: value}
		c, err := s.dial(ctx, n, waitTimeout)
		if err != nil {
			t.Error(err)
			return linearize.Operation{Outcome: linearize.Failed}
		}
		defer c.conn.Close()
		c.do(o, responseTimeout, r.workload.now)
		op := linearize.Operation{Write: o.write(), Key: key, Value: o.Value, Call: int64(o.Call), Return: int64(o.Return)}
		if !o.ok() {
			op.Outcome = linearize.Unknown
		}
		return op
	}
	var history []linearize.Operation
	succeed := func(n *node, kind kind, key, value string) {
		t.Helper()
		testkit.NoError(t, poll(ctx, waitTimeout, func() error {
			op := ask(n, kind, key, value)
			history = append(history, op)
			if op.Outcome != linearize.Done {
				return errors.New("no success: " + op.String())
			}
			return nil
		}))
	}

	for _, key := range []string{"held", "early", "replaced"} {
		succeed(old, kindCommitted, key, "first")
	}
	r.isolate(old)
	earlyWrite := ask(old, kindPlain, "early", "lost")
	var heldWrite, blockedRead linearize.Operation
	var waiting sync.WaitGroup
	waiting.Go(func() { heldWrite = ask(old, kindCommitted, "held", "lost") })
	waiting.Go(func() { blockedRead = ask(old, kindLinearizable, "early", "") })
	waiting.Wait()
	history = append(history, heldWrite, blockedRead)

	var next *node
	testkit.NoError(t, poll(ctx, waitTimeout, func() error {
		var nextView uint64
		next, nextView, err = s.primary(ctx)
		if err == nil && nextView == view {
			return errors.New("the others have not elected a primary")
		}
		return err
	}))
	succeed(next, kindCommitted, "replaced", "second")
	succeed(next, kindLinearizable, "held", "")
	succeed(next, kindLinearizable, "early", "")
	localRead := ask(old, kindRead, "replaced", "")
	history = append(history, ask(old, kindLinearizable, "replaced", ""))

	testkit.NoError(t, linearize.Check(history, registerTime))
	for half, op := range map[string]linearize.Operation{"an early response": earlyWrite, "a local read": localRead} {
		err := linearize.Check(append(slices.Clip(history), op), registerTime)
		if err == nil || errors.Is(err, linearize.ErrUndecided) {
			t.Errorf("with %s (%s): got %v, want a violation", half, op, err)
		}
	}
}
