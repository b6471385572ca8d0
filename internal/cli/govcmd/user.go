package cli

import (
	"context"
	"encoding/json"

	"github.com/spf13/cobra"

	"synod/client"
)

func newUser(env *Env) *cobra.Command {
	return newGroup("user", "Users of a service, and their keys",
		newKeygen(env, "user"), newUserAdd(env), newUserList(env),
		newShow(env, "show ID", "Show a user", "  synod user show 5f3c…", entityPath("user")),
		newRemove(env, "user", "Proposes remove_user: requests of that user are refused from then on."), newSetData(env, "user"))
}

func newUserAdd(env *Env) *cobra.Command {
	var data string
	c := newAct(env, act{
		use: "add CERTIFICATE", short: "Propose a user, and vote for it",
		long:    "Proposes set_user for the certificate, PEM or DER, with an ECDSA, RSA or Ed25519\nkey. Of a chain in any order, it takes the leaf.",
		example: "  synod user add user1_cert.pem --as keys/member0 --as keys/member1 --data '{\"isAdmin\":true}'",
		args:    cobra.ExactArgs(1),
		action: func(c *cobra.Command, a []string) (client.Action, string, error) {
			cert, err := readWith(a[0], leafOf)
			if err != nil {
				return client.Action{}, "", err
			}
			id, err := fingerprint([]byte(cert))
			if err != nil {
				return client.Action{}, "", err
			}
			act := map[string]any{"cert": cert}
			if data != "" {
				if act["user_data"], err = jsonArgument(c, "--data", data); err != nil {
					return client.Action{}, "", err
				}
			}
			return client.Action{Name: "set_user", Args: act}, "user " + id + " added", nil
		},
	})
	c.Flags().StringVar(&data, "data", "", "the user's data, which the application can read: a JSON object, or a file with one")
	return c
}

// userInfo is a user as /gov/service/users shows it.
type userInfo struct {
	ID          string          `json:"userId"`
	Data        json.RawMessage `json:"userData"`
	Certificate string          `json:"certificate"`
}

func newUserList(env *Env) *cobra.Command {
	return newQuery(env, &cobra.Command{
		Use:     "list",
		Short:   "List the users of a service",
		Example: "  synod user list --service-cert service_cert.pem",
		Args:    args(cobra.NoArgs),
	}, func(ctx context.Context, cl *client.Client, p *printer, _ []string) error {
		var users struct {
			Value []userInfo `json:"value"`
		}
		if err := cl.Governance(ctx, "service/users", &users); err != nil {
			return err
		}
		return printList(p, users.Value, []string{"user", "data"}, func(u userInfo) []string {
			return []string{u.ID, string(u.Data)}
		})
	})
}

// asMembers does something about a proposal's text as the members of the given names.
func (n *conn) asMembers(cmd *cobra.Command, as []string, body []byte,
	do func(context.Context, *client.Client, []*client.Member, []byte) (*client.Proposal, error),
) (*client.Proposal, error) {
	ctx, cl, done, err := n.dial(cmd.Context())
	if err != nil {
		return nil, err
	}
	defer done()
	members, err := loadMembers(cmd, cl, as)
	if err != nil {
		return nil, err
	}
	return do(ctx, cl, members, body)
}
