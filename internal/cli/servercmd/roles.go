//go:build linux && !nonodes

package servercmd

import (
	"context"
	"errors"
	"fmt"
	"os/user"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/managed/model"
	"synod/internal/managed/server"
)

func newServerRoles(env *command.Env) *cobra.Command {
	return command.NewGroup("roles", "Roles: the rights of users on a managed service", newRolesList(env), newRolesShow(env), newRolesAdd(env), newRolesRemove(env))
}

// addServerData adds the flag that names a server's data directory.
func addServerData(env *command.Env, c *cobra.Command) *string {
	return c.Flags().String("data", command.ServerData(env), "the server's data directory (SYNOD_SERVER_DATA)")
}

// withStore runs fn on the store of a data directory, beside the server if one
// runs.
func withStore(ctx context.Context, data string, fn func(*model.Store) error) error {
	store, err := server.OpenStore(ctx, data)
	if err != nil {
		return err
	}
	return errors.Join(fn(store), store.Close())
}

func newRolesList(env *command.Env) *cobra.Command {
	return listingRoles(env, &cobra.Command{
		Use: "list", Short: "List the assigned roles", Example: "  synod server roles list --data managed", Args: command.Args(cobra.NoArgs),
	})
}

func newRolesShow(env *command.Env) *cobra.Command {
	return listingRoles(env, &cobra.Command{
		Use: "show PRINCIPAL", Short: "Show the roles that are assigned to one principal",
		Example: "  synod server roles show group:ops --data managed", Args: command.Args(cobra.ExactArgs(1)),
	})
}

// listingRoles makes c print the assigned roles: all, or those of the principal in its argument.
func listingRoles(env *command.Env, c *cobra.Command) *cobra.Command {
	p := command.NewPrinter(env, c)
	data := addServerData(env, c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		return withStore(cmd.Context(), *data, func(s *model.Store) error {
			all, err := s.RoleAssignments(cmd.Context())
			if err != nil {
				return err
			}
			if len(args) > 0 {
				all = slices.DeleteFunc(all, func(a model.RoleAssignment) bool { return !strings.EqualFold(a.Principal, args[0]) })
			}
			return command.PrintList(p, all, []string{"role", "principal", "scope", "since", "by"}, func(a model.RoleAssignment) []string {
				return []string{a.Role, a.Principal, a.Scope, a.AddedAt.Format("2006-01-02 15:04"), a.AddedBy}
			})
		})
	}
	return c
}

const roleHelp = `ROLE is owner (everything), operator (create, change, back up, upgrade), member
(read, and hand signed governance messages to nodes) or reader. PRINCIPAL is a
name as a refusal shows it: oidc:ISSUER#SUBJECT, email:ADDRESS (verified by the
issuer), group:NAME (a group of the token) or cert:NAME (common name of a client
certificate). The server can keep running.`

func newRoleChange(env *command.Env, use, short, done string, change func(*model.Store, context.Context, model.RoleAssignment) error) *cobra.Command {
	c := &cobra.Command{
		Use: use + " PRINCIPAL ROLE", Short: short, Long: roleHelp,
		Example: "  synod server roles " + use + " group:ops operator --scope / --data managed", Args: command.Args(cobra.ExactArgs(2)),
	}
	p := command.NewPrinter(env, c)
	data := addServerData(env, c)
	scope := c.Flags().String("scope", "/", "scope of the role: /, or the resource ID of a subscription, group or network")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		given := model.RoleAssignment{Principal: a[0], Role: a[1], Scope: model.ScopeOf(*scope), AddedBy: "server"}
		if me, err := user.Current(); err == nil {
			given.AddedBy = "local:" + me.Username
		}
		if err := given.Check(); err != nil {
			return command.Usagef(cmd, "%w", err)
		}
		return withStore(cmd.Context(), *data, func(s *model.Store) error {
			err := change(s, cmd.Context(), given)
			if errors.Is(err, model.ErrNotFound) {
				err = hint.Add(fmt.Errorf("%s does not have the role %s on %s", a[0], a[1], *scope), "list the assigned roles with: synod server roles list")
			}
			if err != nil {
				return err
			}
			entry := model.AuditEntry{Principal: given.AddedBy, Action: "roles/" + use, Target: given.Scope, Result: given.Role + " " + given.Principal}
			if err := s.AppendAudit(cmd.Context(), entry); err != nil {
				return err
			}
			return p.Line(given, "%s %s %s on %s", given.Principal, done, given.Role, given.Scope)
		})
	}
	return c
}

func newRolesAdd(env *command.Env) *cobra.Command {
	return newRoleChange(env, "add", "Assign a role", "is", (*model.Store).AddRole)
}

func newRolesRemove(env *command.Env) *cobra.Command {
	return newRoleChange(env, "remove", "Remove a role", "is no longer", (*model.Store).RemoveRole)
}
