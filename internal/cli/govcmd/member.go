package govcmd

import (
	"context"
	"errors"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/consortium/genesis"
	"synod/internal/crypto/identity"
	"synod/internal/member/pemfile"
	"synod/internal/member/replacement"
)

// NewMember makes the command synod member.
func NewMember(env *command.Env) *cobra.Command {
	return command.NewGroup("member", "Members of a service, and their keys",
		newKeygen(env, "member"), newCheckKey(env), newPKCS11Helper(env),
		newMemberActivate(env), newMemberAdd(env), newMemberList(env), newHideOperator(env), newTakeShares(env),
		newShow(env, "show ID", "Show a member", "  synod member show 5f3c…", entityPath("member")),
		newMemberRemove(env), newMemberReplace(env), newMemberCheckCode(env), newSetData(env, "member"))
}

func newMemberRemove(env *command.Env) *cobra.Command {
	return newMemberChange(env, "keep", removalOf("member", `Proposes remove_member. A member with a recovery share can only be removed if
enough other shareholders remain. The service then creates a new ledger secret.
The member's key also ends as a user, and in a ledger's roles.

The command first shows how many lost keys the network survives, before and
after the change. With --recovery-threshold auto, the same proposal lowers the
threshold to a majority of the remaining members with a share.`))
}

func newMemberAdd(env *command.Env) *cobra.Command {
	var key, data, role string
	c := newMemberChange(env, "auto", propose.Spec{
		Use: "add CERTIFICATE", Short: "Propose a member, and vote for it",
		Long: `Proposes set_member for the PEM certificate. With --encryption-key the member
takes part in recovery: as a participant, who holds a share, unless
--recovery-role says otherwise. The member is accepted then, and becomes active
with synod member activate.

The command first shows how many lost keys the network survives, before and
after the change. The recovery threshold rises to a majority of the members with
a share, unless you pass --recovery-threshold with keep or a number. If the
change makes a danger worse, the command asks first, and a script needs --yes.`,
		Example: "  synod member add member3_cert.pem --encryption-key member3_enc_pubk.pem --as keys/member0 --as keys/member1",
		Args:    cobra.ExactArgs(1),
		Action: func(c *cobra.Command, a []string) (client.Action, string, error) {
			cert, err := pemfile.Read(a[0], pemfile.MemberLeaf)
			if err != nil {
				return client.Action{}, "", err
			}
			id, _, err := client.MemberOf([]byte(cert))
			if err != nil {
				return client.Action{}, "", err
			}
			err = refuseUnmarkedOperator(cert, data)
			if err != nil {
				return client.Action{}, "", err
			}
			act := map[string]any{"cert": cert}
			if key != "" {
				if act["encryption_pub_key"], err = pemfile.Read(key, pemfile.EncryptionKey); err != nil {
					return client.Action{}, "", err
				}
			}
			if role != "" {
				act["recovery_role"] = role
			}
			if data != "" {
				if act["member_data"], err = jsonArgument(c, "--data", data); err != nil {
					return client.Action{}, "", err
				}
			}
			if key == "" && role != "NonParticipant" {
				noteUnusedKey(c, a[0])
			}
			action := client.Action{Name: "set_member", Args: act}
			body, err := client.ProposalBody(action)
			if err != nil {
				return client.Action{}, "", err
			}
			c.PrintErr(replacement.CheckCodes(body, env.CheckCode))
			return action, "member " + string(id) + " added", nil
		},
	})
	f := c.Flags()
	f.StringVar(&key, "encryption-key", "", "PEM file of the member's public encryption key")
	f.StringVar(&role, "recovery-role", "", "NonParticipant, Participant or Owner")
	f.StringVar(&data, "data", "", "the member's data: a JSON object, or a file with one")
	return c
}

// refuseUnmarkedOperator keeps a forgotten flag from giving a managed server a vote. It knows the server's certificate by its name.
func refuseUnmarkedOperator(certificate, data string) error {
	cert, err := identity.ParseCertPEM([]byte(certificate))
	if err != nil || data != "" || cert.Subject.CommonName != genesis.OperatorName {
		return err
	}
	return hint.Add(errors.New("nothing was proposed: the certificate has the name of a managed server's operator member, and would get a vote"),
		`for a server, pass --data '{"is_operator":true,"hidden_from_applications":true}'. To give it a vote, pass --data '{}'`)
}

// noteUnusedKey points to an encryption key beside a certificate. To use it unasked would hand out a recovery share.
func noteUnusedKey(c *cobra.Command, certificate string) {
	name, named := strings.CutSuffix(certificate, "_cert.pem")
	file := name + "_enc_pubk.pem"
	_, err := os.Stat(file)
	if named && err == nil {
		c.PrintErrf("note: %s is not used, so this proposal gives the member no recovery share. For a share, pass --encryption-key %[1]s\n", file)
	}
}

func newMemberList(env *command.Env) *cobra.Command {
	return command.NewQuery(env, &cobra.Command{
		Use:     "list",
		Short:   "List the members of a service",
		Example: "  synod member list --service-cert service_cert.pem -o json",
		Args:    command.Args(cobra.NoArgs),
	}, func(ctx context.Context, cl *client.Client, p *command.Printer, _ []string) error {
		members, err := cl.Members(ctx)
		if err != nil {
			return err
		}
		return command.PrintList(p.Brief(), members, []string{"member", "status", "recovery role", "data", "name"}, func(m client.MemberInfo) []string {
			return []string{string(m.ID), m.Status, m.RecoveryRole, dataColumn(m.Data), nameColumn(m.Data, m.Certificate)}
		})
	})
}
