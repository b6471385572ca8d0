package managedcmd

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/managed/api"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

// invitation is the result of `network invite`.
type invitation struct {
	ID        string    `json:"id"`
	Name      string    `json:"name"`
	Role      string    `json:"role"`
	Recovery  bool      `json:"recovery"`
	ExpiresAt time.Time `json:"expiresAt"`
	Link      string    `json:"link"`
}

func newNetworkInvite(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "invite NAME ORGANISATION",
		Short: "Invite an organisation to a network",
		Long: `Prints a link for one organisation. The link works once. Its visitor creates a
key in the browser, with which they sign in to this network only. Members are
then added by a proposal, which the portal prepares under Members. For a key
in a file or an HSM, the link goes to synod network join.

Whoever has the link can accept the invitation: send the link privately.`,
		Example: "  synod network invite bank Contoso\n  synod network invite bank \"Audit Ltd\" --role reader --days 30",
		Args:    command.Args(cobra.ExactArgs(2)),
	}
	p := command.NewPrinter(env, c)
	_, name := newNetworkControl(env, c)
	role := c.Flags().String("role", "member", "member (votes) or reader (follows what members do)")
	days := c.Flags().Int("days", 7, "number of days for which the link is valid, up to 30")
	purpose := c.Flags().String("purpose", "", "what the network does, for the page of the invitation")
	noShare := c.Flags().Bool("no-share", false, "the member holds no recovery share")
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		if *role != "member" && *role != "reader" {
			return command.Usagef(cmd, "invalid role %q: use member or reader", *role)
		}
		if *days < 1 || *days > 30 {
			return command.Usagef(cmd, "invalid number of days %d: use 1 to 30", *days)
		}
		err := env.KeepOutputPrivate()
		if err != nil {
			return err
		}
		ctx, cl, path, done, err := name.dialAt(cmd, argv[:1])
		if err != nil {
			return err
		}
		defer done()
		warnOfNamesake(ctx, env, cl, path, argv[1])
		var i invitation
		body := api.InvitationRequest{Name: argv[1], Role: *role, Days: *days, Purpose: *purpose, Recovery: new(!*noShare)}
		if _, err := cl.Do(ctx, armclient.Call{Method: http.MethodPost, Path: path + "/invitations", In: body}, &i); err != nil {
			return err
		}
		return p.Line(i, "%s\nvalid until %s, for one use", i.Link, i.ExpiresAt.Local().Format("2006-01-02 15:04"))
	}
	return c
}

// warnOfNamesake looks for the name among the invitations in force.
func warnOfNamesake(ctx context.Context, env *command.Env, cl *armclient.Client, path, name string) {
	var earlier api.List[api.Invitation]
	_, _ = cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: path + "/invitations"}, &earlier) // the next call reports a failure
	for _, i := range earlier.Value {
		inForce := i.State == model.InvitationOpen || i.State == model.InvitationAccepted
		if inForce && strings.EqualFold(i.Name, strings.TrimSpace(name)) {
			command.Warn(env, "%q is invited already, and voters could not tell the two apart. To give a member a new key, use synod member replace", i.Name)
			return
		}
	}
}
