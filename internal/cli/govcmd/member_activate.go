package govcmd

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/activate"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/consortium/charter"
	"synod/internal/consortium/delegation"
	"synod/internal/member/activation"
	"synod/internal/member/keeper"
	"synod/internal/member/seats"
)

// memberActivate has the flags of synod member activate.
type memberActivate struct {
	env     *command.Env
	printer *command.Printer
	conn    *command.Conn
	offline *propose.Offline

	as                                            []string
	digest, charter, encryptionKey, acceptChanges string
}

func newMemberActivate(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "activate --as MEMBER",
		Short: "Check a service, and activate a member by acknowledging its state",
		Long: `Fetches the digest of the service's latest state, signs it and submits it. An
accepted member becomes active: it can propose and vote, and has a recovery
share if it has an encryption key.

First it compares the service with the charter, and with the member's own
encryption key in MEMBER_enc_pubk.pem and MEMBER_enc_privk.pem. It finds the
charter of a network that you have created. Other founders pass --charter. It
also shows who can open the data. Exit code 3: the service differs. On hardware,
the charter or --policy must list the allowed code, unless you pass --charter none.

With a new share, the recovery threshold rises to a majority of the holders. Under
a constitution of CCF or of an earlier release, the command proposes that.

If the key is kept elsewhere, sign two requests there and send each with synod
proposal submit. --cert and --digest-out write the first; its response contains a
state digest. With --state-digest they write the second, which acknowledges this
digest. Then synod proposal submit makes the comparison, before it sends either.`,
		Example: "  synod member activate --as keys/member0 --service-cert service_cert.pem\n  synod member activate --as bob --charter charter.json",
		Args:    command.Args(cobra.NoArgs),
	}
	as := c.Flags().StringArray("as", nil, propose.AsHelp+"; may be repeated")
	AddActivation(env, c, func() []string { return *as })
	return c
}

// AddActivation gives a command the flags and the work of synod member activate, and returns its printer. as returns
// the values of the command's own --as.
func AddActivation(env *command.Env, c *cobra.Command, as func() []string) *command.Printer {
	a := &memberActivate{env: env, printer: command.NewPrinter(env, c), conn: command.NewConn(env, c), offline: propose.NewOffline(c)}
	f := c.Flags()
	f.StringVar(&a.digest, "state-digest", "", "with --digest-out: the digest to acknowledge, 64 hex digits")
	f.StringVar(&a.charter, "charter", "", "`file` with the charter, or none (default: the one that synod network create has saved)")
	f.StringVar(&a.encryptionKey, "encryption-key", "", "`file` with the encryption key that the service must have for you, or none")
	f.StringVar(&a.acceptChanges, "accept-changes", "", "accept the changes since the founding that a refusal has listed under this `digest`")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		a.as = slices.DeleteFunc(as(), func(name string) bool { return name == "" })
		switch {
		case a.offline.Wanted():
			return a.prepare(cmd)
		case a.digest != "":
			return command.Usagef(cmd, "--state-digest requires --digest-out")
		case a.encryptionKey != "" && len(a.as) > 1:
			return command.Usagef(cmd, "--encryption-key is that of one member: activate them one by one")
		}
		return a.run(cmd)
	}
	return a.printer
}

// expected returns what the flags and the members' files say.
func (a *memberActivate) expected(names []string, ids []synod.MemberID) (want activate.Expected, err error) {
	want.AcceptChanges = a.acceptChanges
	want.NoCharter = a.charter == "none"
	if a.charter != "" && !want.NoCharter {
		_, want.Charter, err = activate.ReadCharter(a.env, a.charter)
		if err != nil {
			return want, err
		}
	}
	for i, name := range names {
		want.Members = append(want.Members, activate.Own(a.env, name, ids[i]))
	}
	if a.encryptionKey == "" {
		return want, nil
	}
	key := charter.NoKey
	if a.encryptionKey != charter.NoKey {
		key, err = a.env.Keys().PublicEncryptionKey(a.encryptionKey)
	}
	want.Members[0].EncryptionKeys = map[string]string{"--encryption-key": key}
	want.Members[0].WantsShare = true
	return want, err
}

// prepare writes a request to be signed elsewhere. It asks no service, because this machine may reach none.
func (a *memberActivate) prepare(cmd *cobra.Command) error {
	// synod proposal submit takes the member's ID from the request.
	want, err := a.expected([]string{activation.NameOf(cmd.Flag("cert").Value.String())}, []synod.MemberID{""})
	if err != nil {
		return err
	}
	a.offline.Activation = &want
	if a.digest == "" {
		return a.offline.Write(cmd, a.printer, "members/state-digests/{member}:update", client.Message{Kind: client.KindStateDigest})
	}
	return a.offline.WriteAck(cmd, a.printer, a.digest)
}

func (a *memberActivate) run(cmd *cobra.Command) error {
	ctx, cl, done, err := a.conn.Dial(cmd.Context())
	if err != nil {
		return err
	}
	defer done()
	members, err := propose.LoadMembers(cmd, cl, a.as)
	if err != nil {
		return err
	}
	var ids []synod.MemberID
	for _, m := range members {
		ids = append(ids, m.ID())
	}
	want, err := a.expected(a.as, ids)
	if err != nil {
		return err
	}
	checked, err := checkActivation(ctx, a.env, a.conn, cl, want)
	if err != nil {
		return err
	}
	raise := planRaise(ctx, a.env, cmd, cl, members)
	for _, m := range members {
		id, err := m.ActivateUnchecked(ctx)
		if err != nil {
			return err
		}
		if err := cl.WaitCommitted(ctx, id); err != nil {
			return err
		}
		err = a.printer.Brief().Line(map[string]string{"member_id": string(m.ID()), "status": "Active", "transaction_id": id.String()},
			"member %s is active (transaction %s)", string(m.ID()), id)
		if err != nil {
			return err
		}
	}
	activate.Finish(ctx, a.env, cl, checked)
	raise()
	a.suggestKeepers(ctx, cl, ids)
	return nil
}

// suggestKeepers is for a service with seats, which returns by itself after a power cut only if most members have
// keepers. The activation has succeeded, so a node that does not respond is no error.
func (a *memberActivate) suggestKeepers(ctx context.Context, cl *client.Client, ids []synod.MemberID) {
	seated, err := seats.List(ctx, cl)
	if err != nil || len(seated) == 0 {
		return
	}
	summary, err := keeper.Status(ctx, cl)
	if err != nil {
		return
	}
	for _, k := range summary.Keepers {
		i := slices.Index(ids, k.Member)
		if i >= 0 && k.State == delegation.None {
			command.Note(a.env, "after a loss of the quorum, the service returns by itself only if most members have a keeper. "+
				"Set yours up: synod keeper setup --as %s --dir keeper --policy TRUST_FILE --url %s", hint.Quote(a.as[i]), hint.Quote(cl.URL()))
		}
	}
}

// checkActivation is activate.Check with the policy of the connection.
func checkActivation(ctx context.Context, env *command.Env, n *command.Conn, cl *client.Client, want activate.Expected) (_ *activation.Checked, err error) {
	want.Policy, err = n.ReadPolicy()
	if err != nil {
		return nil, err
	}
	return activate.Check(ctx, env, cl, n.URL, want)
}

// checkPrepared checks the service before either request of an activation is sent. For other requests it returns nil.
func checkPrepared(ctx context.Context, env *command.Env, n *command.Conn, cl *client.Client, r *propose.Prepared) (*activation.Checked, error) {
	if r.Kind != client.KindStateDigest && r.Kind != client.KindAck {
		return nil, nil
	}
	var want activate.Expected
	if r.Activation != nil {
		want = *r.Activation
	}
	if len(want.Members) == 0 { // a request's file need not name the member's keys
		want.Members = []charter.Own{{}}
	}
	want.Members[0].ID = r.MemberID
	return checkActivation(ctx, env, n, cl, want)
}
