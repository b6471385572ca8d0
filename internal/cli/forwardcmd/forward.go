package forwardcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
)

// errReopen means that an event is not known to be part of the verified history. The feed sends it again if it is.
var errReopen = errors.New("the feed must be opened again")

// forwarder is one run of the command.
type forwarder struct {
	env        *command.Env
	printer    *command.Printer
	conn       *command.Conn
	user       command.User
	path       string // of the feed
	beginsNow  bool
	receiver   *receiver
	checkpoint *checkpoint
	service    *client.Service
}

// delivery is the line of output for an event.
type delivery struct {
	TransactionID synod.TxID `json:"transaction_id"`
	WebhookID     string     `json:"webhook_id"`
}

// run delivers events until ctx ends, or until a person has to act.
func (f *forwarder) run(ctx context.Context) error {
	err := f.connect(ctx)
	if err != nil {
		return err
	}
	defer f.service.Close()
	command.Note(f.env, "forwarding to %s since %s; the checkpoint is %s", f.receiver.host, f.checkpoint.position(), f.checkpoint.file)
	if f.receiver.Secret == "" {
		command.Note(f.env, "the requests are not signed: to sign them, pass a secret with --webhook")
	}
	var reminder sync.WaitGroup
	defer reminder.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// Goroutine: warns before the user's certificate ends. run waits.
	reminder.Go(func() { f.user.WarnDaily(ctx, f.env) })
	for {
		feed := client.Feed{Path: f.path, Since: f.checkpoint.After, FromStart: true, Positions: true, Strict: true}
		err = f.service.Follow(ctx, feed, func(e client.Event) error { return f.forward(ctx, e) })
		if !errors.Is(err, errReopen) {
			return err
		}
		err = ctxtime.Sleep(ctx, retryMin)
		if err != nil {
			return err
		}
	}
}

// connect fails unless the service continues the checkpoint's history.
func (f *forwarder) connect(ctx context.Context) (err error) {
	c := f.checkpoint
	options := f.user.Options
	if !c.isNew() {
		options = append(options, client.WithState(*c.Service))
	}
	f.service, err = f.conn.Connect(ctx, options...)
	if err != nil || !c.isNew() {
		return err
	}
	c.Source = shortDigest(f.service.Fingerprint() + c.Feed + c.Caller)
	if !f.beginsNow {
		return nil // the service has yet to accept --since
	}
	state := f.service.State()
	return c.save(state.Root.TxID, state)
}

// forward delivers an event, and then saves its position. It also saves a position without an event, so that
// the next run need not read the ledger from a rare event on.
func (f *forwarder) forward(ctx context.Context, e client.Event) error {
	if e.ID.SeqNo <= f.checkpoint.After.SeqNo {
		return nil
	}
	state, err := f.stateWith(ctx, e.ID)
	if err != nil {
		return err
	}
	if e.Data == nil {
		return f.checkpoint.save(e.ID, state)
	}
	// Standard Webhooks allows no dot in an ID.
	id := fmt.Sprintf("%s-%d-%d", f.checkpoint.Source, e.ID.View, e.ID.SeqNo)
	err = f.receiver.deliver(ctx, id, e)
	if err != nil {
		return err
	}
	err = f.checkpoint.save(e.ID, state)
	if err != nil {
		return err
	}
	if f.printer.WantsJSON() {
		return f.printer.JSONLine(delivery{e.ID, id})
	}
	_, err = fmt.Fprintf(f.printer.Out, "delivered %s\n", e.ID)
	return err
}

// stateWith returns a state whose root covers a transaction of the open feed. It saves a new root before
// the delivery: after a crash, the receiver may have an event that the checkpoint has not passed.
func (f *forwarder) stateWith(ctx context.Context, id synod.TxID) (client.State, error) {
	saved := f.checkpoint.Service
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
	return state, f.checkpoint.save(f.checkpoint.After, state)
}

// explain says what a failure means for the receiver, and how to go on.
func (f *forwarder) explain(err error) error {
	c := f.checkpoint
	identity, refused := errors.AsType[*client.IdentityError](err)
	refusal, _ := errors.AsType[*synod.Error](err)
	// The client's errors about an identity advise synod monitor accept, which cannot move a checkpoint.
	switch stage := client.StageOf(err); {
	case stage == client.StageHistory:
		return c.notContinued(err)
	case refused && identity.Reason == client.ReasonOtherService && !c.isNew():
		return c.notContinued(command.Unverified(errors.New("nothing proves a link between the checkpoint's service certificate and the trusted one")))
	case refused && identity.Reason == client.ReasonChanged:
		return hint.Add(command.Unverified(fmt.Errorf("the service at %s has a key that you do not trust, or that it had left", f.conn.URL)),
			"check --url. After a recovery, pass the new --service-cert, or a trust file with --policy")
	case stage == client.StageRequest:
		return explainRefusal(refusal, c.position())
	}
	return err
}

func (c *checkpoint) notContinued(cause error) error {
	err := fmt.Errorf("the service does not continue the checkpoint at %s: a disaster recovery has lost transactions, "+
		"or this is another service: %w", c.position(), cause)
	return hint.Add(err, "check --service-cert or --policy. If they are right, the receiver may have events that the service lacks: compare the two. Then remove "+c.file+
		", and pass --since with the last transaction that both have. For another service, pass another --checkpoint")
}

// explainRefusal leaves out the message of a failure in the application, because an exception can quote a row.
func explainRefusal(refusal *synod.Error, position string) error {
	advice := "no event is skipped: mend the cause, and run this command again"
	switch {
	case refusal.Status >= http.StatusInternalServerError:
		refusal = synod.Errorf(refusal.Status, refusal.Code, "the application has failed")
	case refusal.Status == http.StatusNotFound:
		advice = "check FEED and --since. The node's ledger must have all transactions after that one"
	}
	return hint.Add(fmt.Errorf("the feed cannot be followed since %s: %w", position, refusal), advice)
}
