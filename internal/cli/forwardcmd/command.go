package forwardcmd

import (
	"errors"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/redact"
	"synod/internal/base/sha256hex"
	"synod/internal/cli/command"
	"synod/internal/member/state"
	"synod/internal/net/webhook"
	"synod/internal/script/delivery"
)

// Values of --since, besides a transaction's ID.
const (
	sinceStart = delivery.PositionStart
	sinceNow   = "now"
)

type flags struct {
	redact.Struct
	to, webhook, as, checkpoint, since string
	skipGone                           bool
}

// New makes the command synod app forward.
func New(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "forward FEED",
		Short: "Deliver the committed events of a feed to a webhook",
		Long: `Posts the JSON of each event to the receiver, in order and at least once, until
Ctrl-C. Repeats an event until the receiver responds with 2xx; the header
Webhook-Id shows a repeat. Run it on the receiver's machine: it sees the events.

A checkpoint file remembers the last delivery, and the next run continues there.
The first run begins with the service's first transaction, or at --since.

The receiver needs HTTPS, unless it is on this machine. To sign the requests, or
to keep the URL out of the command line, use --webhook instead of --to.`,
		Example: "  synod app forward /events --to https://erp.example/hook --as bank",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	f := &forwarder{env: env, printer: command.NewPrinter(env, c), conn: command.NewConn(env, c)}
	f.conn.SignsNothing = true
	var given flags
	set := c.Flags()
	set.StringVar(&given.to, "to", "", "URL of the receiver")
	set.StringVar(&given.webhook, "webhook", "", `JSON file with the receiver's "url", and the "secret" that signs requests`)
	set.StringVar(&given.as, "as", "", "follow the feed with the certificate NAME_cert.pem and NAME_privk.pem")
	set.StringVar(&given.checkpoint, "checkpoint", "", "file that remembers the last delivery (default in synod/forward, below XDG_STATE_HOME)")
	set.StringVar(&given.since, "since", sinceStart, "without a checkpoint, begin after this transaction: <view>.<seqno>, now or start")
	set.BoolVar(&given.skipGone, "skip-gone", false, "go on after events that the service no longer has, because of its retention")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		err := given.prepare(cmd, a[0], f)
		if err != nil {
			return err
		}
		defer f.Checkpoint.Close()
		err = f.run(cmd.Context())
		if cmd.Context().Err() != nil {
			return nil //nolint:nilerr // the user has ended it
		}
		return f.explain(err)
	}
	return c
}

// prepare completes a forwarder, and locks its checkpoint. It sends nothing.
func (given *flags) prepare(cmd *cobra.Command, feed string, f *forwarder) error {
	feed, err := feedPath(cmd, feed)
	if err != nil {
		return err
	}
	var since synod.TxID
	if given.since != sinceStart && given.since != sinceNow {
		since, err = synod.ParseTxID(given.since)
		if err != nil {
			return command.Usagef(cmd, "--since: %w", err)
		}
	}
	f.Receiver, err = given.receiver(cmd, f.env)
	if err != nil {
		return err
	}
	f.user, err = command.ReadUser(f.env, given.as)
	if err != nil {
		return err
	}
	f.Path = feed
	if given.skipGone {
		f.Skipped = f.warnOfGone
	}
	f.Checkpoint, err = openCheckpoint(f.env.State(), given.checkpoint, delivery.Route{
		Feed: sha256hex.Sum([]byte(feed)), Caller: sha256hex.Sum(f.user.PublicKey), Receiver: sha256hex.Sum([]byte(f.Receiver.URL)),
	})
	if err != nil {
		return err
	}
	if f.Checkpoint.IsNew() {
		f.Checkpoint.After = since
		f.BeginsNow = given.since == sinceNow
	} else if cmd.Flags().Changed("since") { // a supervisor restarts the command with the same flags
		command.Note(f.env, "--since has no effect, because there is a checkpoint")
	}
	return nil
}

// openCheckpoint takes the route's own file, unless the user names one.
func openCheckpoint(dir state.Dir, file string, r delivery.Route) (*delivery.Checkpoint, error) {
	if file == "" {
		if dir == "" {
			return nil, errors.New("there is no home directory for the checkpoint: pass --checkpoint, or set XDG_STATE_HOME")
		}
		file = dir.Path("forward", r.FileName())
	}
	return delivery.OpenCheckpoint(file, r)
}

func (given *flags) receiver(cmd *cobra.Command, env *command.Env) (*delivery.Receiver, error) {
	if (given.to == "") == (given.webhook == "") {
		return nil, command.Usagef(cmd, "name the receiver with either --to or --webhook")
	}
	address := webhook.Receiver{URL: given.to}
	var err error
	if given.webhook != "" {
		address, _, err = webhook.ReadFile(given.webhook)
		if err != nil {
			return nil, err
		}
	}
	r, err := delivery.NewReceiver(address, func(text string) { command.Warn(env, "%s", text) })
	if err != nil {
		return nil, command.Usagef(cmd, "%w", err)
	}
	return r, nil
}

// feedPath returns one spelling for /events and /app/events, so that they share a checkpoint.
func feedPath(cmd *cobra.Command, feed string) (string, error) {
	u, err := url.Parse(feed)
	switch {
	case err != nil || !strings.HasPrefix(feed, "/") || u.Host != "":
		return "", command.Usagef(cmd, "FEED must be a path, such as /events")
	case u.Query().Has("since"):
		return "", command.Usagef(cmd, "FEED has the parameter since: use --since")
	case strings.HasPrefix(feed, "/app/") || strings.HasPrefix(feed, "/node/"):
		return feed, nil
	}
	return "/app" + feed, nil
}
