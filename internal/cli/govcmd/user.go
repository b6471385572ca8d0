package govcmd

import (
	"bytes"
	"context"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/govwire"
	"synod/internal/ledgerapp/wire"
	"synod/internal/member/pemfile"
)

// NewUser makes the command synod user.
func NewUser(env *command.Env) *cobra.Command {
	return command.NewGroup("user", "Users of a service, and their keys",
		newKeygen(env, "user"), newUserAdd(env), newUserRenew(env), newUserReplace(env), newUserList(env),
		newShow(env, "show ID", "Show a user", "  synod user show 5f3c…", entityPath("user")),
		newUserRemove(env), newSetData(env, "user"))
}

func newUserAdd(env *command.Env) *cobra.Command {
	var data, earlierID string
	c := propose.NewCommand(env, propose.Spec{
		Use: "add CERTIFICATE", Short: "Propose a user, and vote for it",
		Long:    "Proposes set_user for the certificate, PEM or DER, with an ECDSA, RSA or Ed25519\nkey. Of a chain in any order, it takes the leaf.",
		Example: "  synod user add user1_cert.pem --as keys/member0 --as keys/member1 --data '{\"isAdmin\":true}'",
		Args:    cobra.ExactArgs(1),
		Action: func(c *cobra.Command, a []string) (client.Action, string, error) {
			cert, err := pemfile.Read(a[0], pemfile.Leaf)
			if err != nil {
				return client.Action{}, "", err
			}
			id, err := pemfile.CertificateDigest([]byte(cert))
			if err != nil {
				return client.Action{}, "", err
			}
			act := map[string]any{"cert": cert}
			if data != "" {
				if act["user_data"], err = jsonArgument(c, "--data", data); err != nil {
					return client.Action{}, "", err
				}
			}
			if earlierID != "" {
				var isID bool
				id, isID = command.FullID(earlierID)
				if !isID {
					return client.Action{}, "", command.Usagef(c, "--id takes all 64 digits of a user's ID")
				}
				act["replaces"], earlierID = id, id
			}
			return client.Action{Name: "set_user", Args: act}, "user " + id + " added", nil
		},
		Plan: func(ctx context.Context, c *cobra.Command, cl *client.Client, add client.Action) ([]client.Action, error) {
			if earlierID == "" {
				return []client.Action{add}, nil
			}
			return []client.Action{add, removeUser(earlierID)}, checkNodesAt(ctx, c, cl)
		},
		After: func(ctx context.Context, cl *client.Client, a []string) {
			if isLedger(ctx, cl) {
				command.Warn(env, "this gives no access to a ledger. An administrator gives the user a role with synod entry user add, or members do: "+
					`synod proposal create --action %s --arg cert=@%s --arg roles='["Contributor"]' --as MEMBER --vote`, wire.SetUserAction, hint.Quote(a[0]))
			}
		},
	})
	c.Flags().StringVar(&data, "data", "", "the user's data, which the application can read: a JSON object, or a file with one")
	c.Flags().StringVar(&earlierID, "id", "", "give the certificate the ID of an earlier user, and so all that the application has stored for that user")
	command.AddYes(c)
	return c
}

// isLedger reports whether the constitution has the actions of a ledger. It is only for advice, so a failure means no.
func isLedger(ctx context.Context, cl *client.Client) bool {
	is, _ := hasLedgerActions(ctx, cl)
	return is
}

func hasLedgerActions(ctx context.Context, cl *client.Client) (bool, error) {
	var text []byte
	err := cl.Governance(ctx, govwire.ResourceConstitution, &text)
	return bytes.Contains(text, []byte(wire.SetUserAction)), err
}

func newUserList(env *command.Env) *cobra.Command {
	return command.NewQuery(env, &cobra.Command{
		Use:     "list",
		Short:   "List the users of a service",
		Example: "  synod user list --service-cert service_cert.pem",
		Args:    command.Args(cobra.NoArgs),
	}, func(ctx context.Context, cl *client.Client, p *command.Printer, _ []string) error {
		users, err := govwire.ReadUsers(ctx, cl.Governance)
		if err != nil {
			return err
		}
		return command.PrintList(p.Brief(), users, []string{"user", "data", "name"}, func(u govwire.User) []string {
			return []string{u.ID, dataColumn(u.Data), nameColumn(u.Data, u.Certificate)}
		})
	})
}
