package node

import (
	"context"
	"fmt"
	"slices"

	"synod"
	"synod/app"
	"synod/internal/node/idempotency"
	"synod/internal/store/kv"
)

// eraseBatch is the number of idempotency records that one transaction erases. Other writes wait meanwhile.
const eraseBatch = 512

// forgetUpTo removes from the state the copies of the transactions up to a horizon. The primary calls it before it
// records that horizon, so that no later snapshot has them. It returns nil when all its writes are ordered.
func (n *Node) forgetUpTo(ctx context.Context, horizon synod.SeqNo) error {
	err := n.eraseResponses(ctx, horizon)
	if err != nil {
		return fmt.Errorf("erase the responses that are kept for idempotency keys: %w", err)
	}
	step := n.opts.App.HorizonStep()
	if step == nil {
		return nil
	}
	err = runStep(step, horizon, func(handler app.Handler) error { return n.transactAsApp(ctx, handler) })
	if err != nil {
		return fmt.Errorf("the application's step before the horizon: %w", err)
	}
	return nil
}

func (n *Node) eraseResponses(ctx context.Context, horizon synod.SeqNo) error {
	tx := n.store.Begin()
	rows := idempotency.UpTo(tx, horizon)
	tx.Release()
	for batch := range slices.Chunk(rows, eraseBatch) {
		err := n.transact(func(tx *kv.Tx) error {
			idempotency.Erase(tx, batch, horizon)
			return ctx.Err()
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// runStep turns a panic into an error, or one row could stop each primary in turn. The value can be private.
func runStep(step app.HorizonStep, horizon synod.SeqNo, transact func(app.Handler) error) (err error) {
	defer func() {
		v := recover()
		if v != nil {
			err = fmt.Errorf("it panicked with a %T", v)
		}
	}()
	return step(horizon, transact)
}

// transactAsApp runs a handler of the application as a transaction without a request.
func (n *Node) transactAsApp(ctx context.Context, handler app.Handler) error {
	return n.transact(func(tx *kv.Tx) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		c := app.NewContext(ctx, &app.Request{}, tx, nil, nil)
		c.Attach(n.host)
		return handler(c)
	})
}
