package forwardcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/script/delivery"
)

// forwarder is one run of the command.
type forwarder struct {
	delivery.Forwarder
	env     *command.Env
	printer *command.Printer
	conn    *command.Conn
	user    command.User
}

// delivered is the line of output for an event.
type delivered struct {
	TransactionID synod.TxID `json:"transaction_id"`
	WebhookID     string     `json:"webhook_id"`
}

// run delivers events until ctx ends, or until a person has to act.
func (f *forwarder) run(ctx context.Context) error {
	err := f.Connect(ctx, f.conn.Connect, f.user.Options...)
	if err != nil {
		return err
	}
	defer f.Close()
	command.Note(f.env, "forwarding to %s since %s; the checkpoint is %s", f.Receiver.Host, f.Checkpoint.Position(), f.Checkpoint.File)
	if f.Receiver.Secret == "" {
		command.Note(f.env, "the requests are not signed: to sign them, pass a secret with --webhook")
	}
	var reminder sync.WaitGroup
	defer reminder.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// Goroutine: warns before the user's certificate ends. run waits.
	reminder.Go(func() { f.user.WarnDaily(ctx, f.env) })
	f.Delivered = f.print
	return f.Run(ctx)
}

func (f *forwarder) print(event synod.TxID, webhookID string) error {
	if f.printer.WantsJSON() {
		return f.printer.JSONLine(delivered{event, webhookID})
	}
	_, err := fmt.Fprintf(f.printer.Out, "delivered %s\n", event)
	return err
}

func (f *forwarder) warnOfGone(horizon synod.TxID) {
	command.Warn(f.env, "any events since %s and up to %s are skipped: the service no longer has them", f.Checkpoint.Position(), horizon)
}

// explain says what a failure means for the receiver, and how to go on.
func (f *forwarder) explain(err error) error {
	c := f.Checkpoint
	identity, refused := errors.AsType[*client.IdentityError](err)
	refusal, _ := errors.AsType[*synod.Error](err)
	// The client's errors about an identity advise synod monitor accept, which cannot move a checkpoint.
	switch stage := client.StageOf(err); {
	case stage == client.StageHistory:
		return notContinued(c, err)
	case refused && identity.Reason == client.ReasonOtherService && !c.IsNew():
		return notContinued(c, command.Unverified(errors.New("nothing proves a link between the checkpoint's service certificate and the trusted one")))
	case refused && identity.Reason == client.ReasonChanged:
		return hint.Add(command.Unverified(fmt.Errorf("the service at %s has a key that you do not trust, or that it had left", f.conn.URL)),
			"check --url. After a recovery, pass the new --service-cert, or a trust file with --policy")
	case stage == client.StageRequest:
		return explainRefusal(refusal, c.Position())
	}
	return err
}

func notContinued(c *delivery.Checkpoint, cause error) error {
	err := fmt.Errorf("the service does not continue the checkpoint at %s: a disaster recovery has lost transactions, "+
		"or this is another service: %w", c.Position(), cause)
	return hint.Add(err, "check --service-cert or --policy. If they are right, the receiver may have events that the service lacks: compare the two. Then remove "+c.File+
		", and pass --since with the last transaction that both have. For another service, pass another --checkpoint")
}

// explainRefusal leaves out the message of a failure in the application, because an exception can quote a row.
func explainRefusal(refusal *synod.Error, position string) error {
	advice := "no event is skipped: mend the cause, and run this command again"
	switch {
	case refusal.Status >= http.StatusInternalServerError:
		refusal = synod.Errorf(refusal.Status, refusal.Code, "the application has failed")
	case refusal.Code == synod.CodeHistoryGone:
		advice = "the receiver will never get the events up to that transaction. To go on without them, pass --skip-gone"
	case refusal.Status == http.StatusNotFound:
		advice = "check FEED and --since. The node's ledger must have all transactions after that one"
	}
	return hint.Add(fmt.Errorf("the feed cannot be followed since %s: %w", position, refusal), advice)
}
