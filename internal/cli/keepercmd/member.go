package keepercmd

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/cose"
	"synod/internal/member/keeper"
	"synod/internal/member/records"
	"synod/internal/member/seats"
	"synod/internal/member/state"
)

// memberCommand has the flags of a command for which one member signs, here or elsewhere.
type memberCommand struct {
	env     *command.Env
	printer *command.Printer
	conn    *command.Conn
	offline *propose.Offline
	as      string
}

func newMemberCommand(env *command.Env, c *cobra.Command) *memberCommand {
	m := &memberCommand{env: env, printer: command.NewPrinter(env, c), conn: command.NewConn(env, c), offline: propose.NewOffline(c)}
	c.Flags().StringVar(&m.as, "as", "", propose.AsHelp)
	return m
}

func (m *memberCommand) checkMember(cmd *cobra.Command) error {
	if m.as == "" && !m.offline.Wanted() {
		return command.Usagef(cmd, "pass a member with --as")
	}
	return nil
}

// member returns no client.Member if the key is kept elsewhere.
func (m *memberCommand) member(cmd *cobra.Command, cl *client.Client) (synod.MemberID, *client.Member, error) {
	if m.offline.Wanted() {
		ids, err := propose.MemberIDs(cmd)
		if err != nil {
			return "", nil, err
		}
		return ids[0], nil, nil
	}
	signer, err := m.env.Keys().Signer(m.as)
	if err != nil {
		return "", nil, err
	}
	return signer.ID(), client.NewMember(cl, signer), nil
}

// withService runs a command on a service that knows keepers.
func (m *memberCommand) withService(cmd *cobra.Command, run func(context.Context, *cobra.Command, *client.Client) error) error {
	err := m.checkMember(cmd)
	if err != nil {
		return err
	}
	ctx, cl, done, err := m.conn.Dial(cmd.Context())
	if err != nil {
		return err
	}
	defer done()
	_, err = keeper.Delegations(ctx, cl)
	if err != nil {
		return err
	}
	return run(ctx, cmd, cl)
}

// writeRequest prepares the delegation to a key, or for nil, the revocation.
func (m *memberCommand) writeRequest(ctx context.Context, cmd *cobra.Command, cl *client.Client, key *ecdsa.PublicKey) error {
	root, err := state.NewestRoot(ctx, cl)
	if err != nil {
		return err
	}
	payload, err := cose.EncodeDelegation(key, root.TxID.SeqNo)
	if err != nil {
		return err
	}
	return m.offline.Write(cmd, m.printer, "members/keepers:set", client.Message{Kind: client.KindKeeper, Payload: payload})
}

func (m *memberCommand) say(format string, a ...any) {
	_, _ = fmt.Fprintf(m.env.Stderr, format+"\n", a...)
}

const ifStolen = `If the keeper's directory was stolen, a revocation is not enough:
  - The thief has your encryption key, and so your share. Make a new key, and
    have the members vote for it, and for a new ledger secret.
  - Older trust files still count the keeper's signature. Write a new one with
    synod trust write, and give it to all clients.`

func newRevoke(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "revoke --as MEMBER", Short: "Revoke your keeper's right to act for you",
		Long:    "The service refuses your keeper from now on. That needs no vote.\n\n" + ifStolen,
		Example: "  synod keeper revoke --as keys/member0 --policy trust.json", Args: command.Args(cobra.NoArgs),
	}
	m := newMemberCommand(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error { return m.withService(cmd, m.revoke) }
	return c
}

func (m *memberCommand) revoke(ctx context.Context, cmd *cobra.Command, cl *client.Client) error {
	id, member, err := m.member(cmd, cl)
	if err != nil {
		return err
	}
	if member == nil {
		m.say("%s", ifStolen)
		err = m.writeRequest(ctx, cmd, cl, nil)
	} else {
		_, err = member.SetKeeper(ctx, nil)
	}
	if err != nil {
		return err
	}
	key, _ := client.ServiceIDOf(cl.ServiceCertificate()) // the connection has read it
	err = m.env.State().NoteRevocation(id, key)
	if err != nil {
		command.Warn(m.env, "your votes for bans on this machine still expect the keeper: %v", err)
	}
	if member == nil {
		return nil
	}
	err = m.printer.Line(map[string]any{"member_id": id, "revoked": true},
		"member %s has no keeper now: stop the keeper, and delete its directory", command.ShortID(string(id)))
	m.say("%s", ifStolen)
	return err
}

func newVouch(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "vouch --as HOST --service-cert FILE", Short: "Tell keepers that you have started this recovery on virtual nodes",
		Long: `Virtual nodes cannot prove who runs them. So a keeper approves a recovery only
after the member of its --host has signed the new key, which this command does.
Run it after you have started a recovery that is to replace the lost service,
and never for a copy. A managed service signs for you.

--service-cert must be the file that your own recovering node has written. With a
certificate from the network, an impostor would get the keepers' shares.`,
		Example: "  synod keeper vouch --as keys/member0 --service-cert node0/service_cert.pem", Args: command.Args(cobra.NoArgs),
	}
	m := newMemberCommand(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if m.conn.ServiceCert == "" {
			return command.Usagef(cmd, "pass the certificate that your recovering node has written with --service-cert")
		}
		return m.withService(cmd, m.vouch)
	}
	return c
}

func (m *memberCommand) vouch(ctx context.Context, cmd *cobra.Command, cl *client.Client) error {
	id, member, err := m.member(cmd, cl)
	if err != nil {
		return err
	}
	roster, err := records.Ask(ctx, cl, signing.ReadRoster)
	if err != nil {
		return err
	}
	cert := roster.Certificate(id)
	if cert == nil {
		return hint.Add(errors.New("the host is no member of this service"), "pass the member whose certificate the keepers have as --host")
	}
	key, err := client.ServiceIDOf(cl.ServiceCertificate())
	if err != nil {
		return err
	}
	statements, err := seats.HostStatements(ctx, cl, cert)
	if err != nil {
		return err
	}
	if member == nil && len(statements) > 0 {
		m.say("%s to sign, of which this request has the first", command.Counted(len(statements), "statement"))
		return m.offline.Write(cmd, m.printer, "members/successions:submit", client.Message{Kind: client.KindSuccession, Payload: statements[0]})
	}
	for _, statement := range statements {
		tx, err := member.SubmitSuccession(ctx, statement)
		if err != nil {
			return err
		}
		err = cl.WaitCommitted(ctx, tx)
		if err != nil {
			return err
		}
	}
	return m.printer.Line(map[string]any{"member_id": id, "fingerprint": key}, "member %s has signed the new key of the recovery, %s", command.ShortID(string(id)), key)
}
