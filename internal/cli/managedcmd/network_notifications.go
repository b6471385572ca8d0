package managedcmd

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/managed/armclient"
	"synod/internal/managed/azure"
	"synod/internal/managed/notify"
	"synod/internal/managed/portal"
)

func newNetworkNotifications(env *command.Env) *cobra.Command {
	return command.NewGroup("notifications", "A member's own subscriptions to votes and alerts",
		newSubscriptionAdd(env), newSubscriptionConfirm(env), newSubscriptionList(env), newSubscriptionShow(env),
		newSubscriptionTest(env), newSubscriptionRemove(env))
}

// subscriber calls the managed service with a member's key instead of a token.
type subscriber struct {
	*control
	as string
}

func newSubscriber(env *command.Env, c *cobra.Command) *subscriber {
	s := &subscriber{control: newTokenlessControl(env, c)}
	c.Use += " --as MEMBER"
	c.Flags().StringVar(&s.as, "as", "", propose.AsHelp)
	return s
}

// call sends one request. Its path is below the subscriptions to a network.
func (s *subscriber) call(c *cobra.Command, network string, call armclient.Call, out any) error {
	if s.as == "" {
		return command.Usagef(c, "pass a member with --as")
	}
	err := s.withProof(c.Context(), s.as, func(ctx context.Context, cl *armclient.Client, proof azure.KeyProof) error {
		text, err := json.Marshal(proof)
		if err != nil {
			return err
		}
		call.Token = portal.ProofPrefix + base64.StdEncoding.EncodeToString(text)
		call.Path = "/portal/v1/networks/" + url.PathEscape(network) + "/subscriptions" + call.Path
		_, err = cl.Do(ctx, call, out)
		return err
	})
	if missing(err) {
		return hint.Add(err, "synod network notifications list shows your subscriptions. The server needs its portal")
	}
	return err
}

func newSubscriptionAdd(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "add NETWORK --email ADDRESS|--webhook URL",
		Short: "Subscribe to the votes of a network",
		Long: `Has the managed service tell you when a proposal opens or ends, and when a
recovery needs you. You need only your member's key: no token and no role.
The subscription ends when that key is removed or replaced.

An e-mail address first gets a code, with which you confirm it. A webhook needs
HTTPS and a public address, unless the server's notifications.allowForMembers
lists it.`,
		Example: "  synod network notifications add bank --email north@example.com --as north",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, s := command.NewPrinter(env, c), newSubscriber(env, c)
	var in notify.SubscriptionRequest
	c.Flags().StringVar(&in.Email, "email", "", "your e-mail `address`")
	c.Flags().StringVar(&in.URL, "webhook", "", "`URL` of a webhook, such as one of Slack or Teams")
	alerts := c.Flags().Bool("alerts", false, "also get the network's alerts")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		if (in.Email == "") == (in.URL == "") {
			return command.Usagef(cmd, "pass either --email or --webhook")
		}
		if *alerts {
			in.Kinds = []string{notify.KindVote, notify.KindAlert}
		}
		var made notify.SubscriptionView
		if err := s.call(cmd, a[0], armclient.Call{Method: http.MethodPost, In: in}, &made); err != nil {
			return err
		}
		if made.Confirmed {
			return p.Line(made, "subscription %s added\nsecret of its signatures, shown only now: %s", made.ID, made.Secret)
		}
		return p.Line(made, "a code was sent to %s; confirm it with:\n  synod network notifications confirm %s %s CODE --as %s",
			in.Email, hint.Quote(a[0]), hint.Quote(made.ID), hint.Quote(s.as))
	}
	return c
}

func newSubscriptionList(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "list NETWORK", Short: "List your subscriptions",
		Example: "  synod network notifications list bank --as north", Args: command.Args(cobra.ExactArgs(1)),
	}
	p, s := command.NewPrinter(env, c), newSubscriber(env, c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		var list portal.SubscriptionList
		if err := s.call(cmd, a[0], armclient.Call{Method: http.MethodGet}, &list); err != nil {
			return err
		}
		return command.PrintList(p, list.Subscriptions, []string{"subscription", "receiver", "kinds", "state"}, func(v notify.SubscriptionView) []string {
			state := cmp.Or(v.Error, "active")
			if !v.Confirmed {
				state = "waits for its code"
			}
			return []string{v.ID, v.Receiver, strings.Join(v.Kinds, ","), state}
		})
	}
	return c
}

func newSubscriptionShow(env *command.Env) *cobra.Command {
	return command.NewShow(newSubscriptionList(env), command.Show{
		Use: "show NETWORK ID", Short: "Show one of your subscriptions",
		Example: "  synod network notifications show bank 5f3c9a0e71d2b846 --as north",
		What:    "subscription", IDColumn: "subscription",
	})
}

func newSubscriptionConfirm(env *command.Env) *cobra.Command {
	return newSubscriptionAction(env, &cobra.Command{
		Use: "confirm NETWORK ID CODE", Short: "Confirm an e-mail address with the code that it got",
		Example: "  synod network notifications confirm bank 5f3c9a0e71d2b846 K7QF2MXA4RTB --as north", Args: command.Args(cobra.ExactArgs(3)),
	}, "confirmed", func(a []string) armclient.Call {
		return armclient.Call{Method: http.MethodPost, Path: "/confirm", In: map[string]string{"code": a[2]}}
	})
}

func newSubscriptionTest(env *command.Env) *cobra.Command {
	return newSubscriptionAction(env, &cobra.Command{
		Use: "test NETWORK ID", Short: "Send a test message to a subscription",
		Example: "  synod network notifications test bank 5f3c9a0e71d2b846 --as north", Args: command.Args(cobra.ExactArgs(2)),
	}, "got the test message", func([]string) armclient.Call { return armclient.Call{Method: http.MethodPost, Path: "/test"} })
}

func newSubscriptionRemove(env *command.Env) *cobra.Command {
	return newSubscriptionAction(env, &cobra.Command{
		Use: "remove NETWORK ID", Short: "End a subscription",
		Example: "  synod network notifications remove bank 5f3c9a0e71d2b846 --as north", Args: command.Args(cobra.ExactArgs(2)),
	}, "removed", func([]string) armclient.Call { return armclient.Call{Method: http.MethodDelete} })
}

// newSubscriptionAction completes a command whose first arguments are a network and a subscription.
func newSubscriptionAction(env *command.Env, c *cobra.Command, done string, request func(a []string) armclient.Call) *cobra.Command {
	p, s := command.NewPrinter(env, c), newSubscriber(env, c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		call := request(a)
		call.Path = "/" + url.PathEscape(a[1]) + call.Path
		if err := s.call(cmd, a[0], call, nil); err != nil {
			return err
		}
		return p.Line(map[string]string{"id": a[1]}, "subscription %s %s", a[1], done)
	}
	return c
}
