package delivery

import (
	"context"
	"errors"
	"fmt"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
)

// errReopen means that an event is not known to be part of the verified history. The feed sends it again if it is.
var errReopen = errors.New("the feed must be opened again")

// Forwarder takes the events of one feed to one receiver. Call Connect, Run and Close.
type Forwarder struct {
	Path       string // of the feed
	BeginsNow  bool   // a new checkpoint skips what is committed already
	Receiver   *Receiver
	Checkpoint *Checkpoint
	// Delivered is called when the checkpoint has passed an event. Its error ends Run.
	Delivered func(event synod.TxID, webhookID string) error
	// Skipped is called before the checkpoint passes events that the members have let go. Without it, Run ends there.
	Skipped func(horizon synod.TxID)

	service *client.Service
}

// Connector connects to the service that the user trusts.
type Connector = func(context.Context, ...client.Option) (*client.Service, error)

// Run delivers events until ctx ends, or until a person has to act.
func (f *Forwarder) Run(ctx context.Context) error {
	for {
		feed := client.Feed{Path: f.Path, Since: f.Checkpoint.After, FromStart: true, Positions: true, Strict: true, SkipGone: f.Skipped != nil}
		err := f.service.Follow(ctx, feed, func(e client.Event) error { return f.forward(ctx, e) })
		if !errors.Is(err, errReopen) {
			return err
		}
		err = ctxtime.Sleep(ctx, retryMin)
		if err != nil {
			return err
		}
	}
}

// Close ends the connection that Connect has made.
func (f *Forwarder) Close() { f.service.Close() }

// Connect fails unless the service continues the checkpoint's history.
func (f *Forwarder) Connect(ctx context.Context, connect Connector, options ...client.Option) (err error) {
	c := f.Checkpoint
	if !c.IsNew() {
		options = append(options, client.WithState(*c.Service))
	}
	f.service, err = connect(ctx, options...)
	if err != nil || !c.IsNew() {
		return err
	}
	c.Source = shortDigest(f.service.Fingerprint() + c.Feed + c.Caller)
	if !f.BeginsNow {
		return nil // the service has yet to accept --since
	}
	state := f.service.State()
	return c.save(state.Root.TxID, state)
}

// forward delivers an event, and then saves its position. It also saves a position without an event, so that
// the next run need not read the ledger from a rare event on.
func (f *Forwarder) forward(ctx context.Context, e client.Event) error {
	if e.ID.SeqNo <= f.Checkpoint.After.SeqNo {
		return nil
	}
	state, err := f.stateWith(ctx, e.ID)
	if err != nil {
		return err
	}
	if e.Skipped {
		f.Skipped(e.ID)
	}
	if e.Data == nil {
		return f.Checkpoint.save(e.ID, state)
	}
	// Standard Webhooks allows no dot in an ID.
	id := fmt.Sprintf("%s-%d-%d", f.Checkpoint.Source, e.ID.View, e.ID.SeqNo)
	err = f.Receiver.deliver(ctx, id, e)
	if err != nil {
		return err
	}
	err = f.Checkpoint.save(e.ID, state)
	if err != nil {
		return err
	}
	return f.Delivered(e.ID, id)
}

// stateWith returns a state whose root covers a transaction of the open feed. It saves a new root before
// the delivery: after a crash, the receiver may have an event that the checkpoint has not passed.
func (f *Forwarder) stateWith(ctx context.Context, id synod.TxID) (client.State, error) {
	saved := f.Checkpoint.Service
	if saved != nil && saved.Root.TxID.SeqNo >= id.SeqNo {
		return *saved, nil
	}
	before := f.service.Fingerprint()
	root, err := f.service.Sync(ctx)
	switch {
	case client.StageOf(err) == client.StageConnection:
		return client.State{}, errReopen
	case err != nil:
		return client.State{}, err
	case root.TxID.SeqNo < id.SeqNo || f.service.Fingerprint() != before:
		return client.State{}, errReopen
	}
	state := f.service.State()
	return state, f.Checkpoint.save(f.Checkpoint.After, state)
}
