package managedcmd

import (
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/redact"
	"synod/internal/cli/command"
	"synod/internal/managed/api"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

// NewTokens makes the command synod server tokens.
func NewTokens(env *command.Env) *cobra.Command {
	return command.NewGroup("tokens", "Personal access tokens, with which scripts and tools act for a user",
		newTokensCreate(env), newTokensList(env), newTokensShow(env), newTokensRenew(env), newTokensRevoke(env))
}

// callTokens sends one request about access tokens. The path of call is relative to their list.
func (n *control) callTokens(cmd *cobra.Command, call armclient.Call, out any) error {
	ctx, cl, done, err := n.dial(cmd.Context())
	if err != nil {
		return err
	}
	defer done()
	call.Path = "/providers/" + model.ProviderName + "/accessTokens" + call.Path
	_, err = cl.Do(ctx, call, out)
	return err
}

func newTokensCreate(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "create NAME",
		Short: "Create an access token",
		Long: `Prints a new token. The server cannot show it again. The token has one role at
one scope, and never more rights than you have at the time of its use.

Pass it to commands in SYNOD_TOKEN, or with --token-file.`,
		Example: "  synod server tokens create backups --role operator --days 90",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), newControl(env, c)
	role := c.Flags().String("role", "reader", "reader, member, operator or owner")
	scope := c.Flags().String("scope", "/", "scope of the role: /, or the resource ID of a subscription, group or network")
	days := c.Flags().Int("days", model.TokenDays, fmt.Sprintf("number of days for which the token is valid, up to %d", model.TokenDaysMax))
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		err := env.KeepOutputPrivate()
		if err != nil {
			return err
		}
		var made struct {
			redact.Struct

			model.AccessToken
			Token string `json:"token"`
		}
		body := map[string]any{"name": argv[0], "role": *role, "scope": *scope, "days": *days}
		if err := n.callTokens(cmd, armclient.Call{Method: http.MethodPost, In: body}, &made); err != nil {
			return err
		}
		return p.Line(made, "%s", made.Token)
	}
	return c
}

func newTokensList(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "list", Short: "List access tokens", Long: "Lists your access tokens. For an owner of everything, it lists those of all users.",
		Example: "  synod server tokens list", Args: command.Args(cobra.NoArgs),
	}
	p, n := command.NewPrinter(env, c), newControl(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		var page struct{ Value []model.AccessToken }
		if err := n.callTokens(cmd, armclient.Call{Method: http.MethodGet}, &page); err != nil {
			return err
		}
		return command.PrintList(p, page.Value, []string{"id", "name", "owner", "role", "scope", "expires"}, func(t model.AccessToken) []string {
			return []string{t.ID, t.Name, t.Owner, t.Role, t.Scope, t.ExpiresAt.Local().Format(time.DateOnly)}
		})
	}
	return c
}

func newTokensShow(env *command.Env) *cobra.Command {
	return command.NewShow(newTokensList(env), command.Show{
		Use: "show ID", Short: "Show an access token, without its secret", Example: "  synod server tokens show k3vq7m2xw5ab",
		What: "token", IDColumn: "id", NameColumn: "name",
	})
}

func newTokensRenew(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "renew ID",
		Short: "Give an access token a new expiry date",
		Long: `The token stays the same, so scripts need no change. This also works for 30 days
after the token has expired. Only its owner can renew it, and not with an access token.`,
		Example: "  synod server tokens renew k3vq7m2xw5ab --days 90",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), newControl(env, c)
	days := c.Flags().Int("days", 0, fmt.Sprintf("number of days from now, up to %d; by default as many as before", model.TokenDaysMax))
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		id, err := n.resolveToken(cmd, argv[0])
		if err != nil {
			return err
		}
		var renewed model.AccessToken
		call := armclient.Call{Method: http.MethodPost, Path: "/" + url.PathEscape(id) + "/renew", In: api.TokenRenewal{Days: *days}}
		if err := n.callTokens(cmd, call, &renewed); err != nil {
			return err
		}
		return p.Line(renewed, "token %s is valid until %s", id, renewed.ExpiresAt.Local().Format(time.DateOnly))
	}
	return c
}

func newTokensRevoke(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "revoke ID", Short: "Revoke an access token", Long: "The token stops working at once. `synod server tokens list` shows its ID.",
		Example: "  synod server tokens revoke k3vq7m2xw5ab", Args: command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), newControl(env, c)
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		id, err := n.resolveToken(cmd, argv[0])
		if err != nil {
			return err
		}
		if err := n.callTokens(cmd, armclient.Call{Method: http.MethodDelete, Path: "/" + url.PathEscape(id)}, nil); err != nil {
			return err
		}
		return p.Line(map[string]string{"id": id}, "token %s is revoked", id)
	}
	return c
}
