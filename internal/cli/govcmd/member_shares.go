package govcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/consortium/margins"
	"synod/internal/consortium/tally"
	"synod/internal/consortium/todo"
	"synod/internal/member/pemfile"
	"synod/internal/store/keyfile"
	"synod/internal/store/tables"
)

// takeShares has the flags of synod member take-shares.
type takeShares struct {
	env     *command.Env
	cmd     *cobra.Command
	printer *command.Printer
	conn    *command.Conn

	as            []string
	encryptionKey string
}

func newTakeShares(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "take-shares --as MEMBER",
		Short: "Propose the next step in taking the recovery shares from the operator",
		Long: `This is for a service in which the operator member holds a recovery share.

If the first member of --as has no share, the command proposes one, and votes
for it. It makes NAME_enc_privk.pem if the member has no encryption key. Under
the rules of CCF or of an earlier release, that member has to activate again.

When most members hold a share, run the command again. It then proposes to take
the operator's share away, to set the recovery threshold to a majority of the
holders, and to replace the ledger secret. The operator's earlier share still
opens the data that was written until then.

Exit code 6: the proposal needs more votes.`,
		Example: "  synod member take-shares --as keys/member0",
		Args:    command.Args(cobra.NoArgs),
	}
	t := &takeShares{env: env, cmd: c, printer: command.NewPrinter(env, c), conn: command.NewConn(env, c)}
	c.Flags().StringArrayVar(&t.as, "as", nil, propose.AsHelp+"; may be repeated to cast several votes")
	c.Flags().StringVar(&t.encryptionKey, "encryption-key", "", "`file` with the member's private encryption key (default: the one beside the certificate)")
	propose.AddReasonFlags(c)
	command.AddYes(c)
	c.RunE = func(*cobra.Command, []string) error { return t.run() }
	return c
}

func (t *takeShares) run() error {
	if len(t.as) == 0 {
		return command.Usagef(t.cmd, "pass your key with --as")
	}
	ctx, cl, done, err := t.conn.Dial(t.cmd.Context())
	if err != nil {
		return err
	}
	defer done()
	actions, outcome, err := t.nextStep(ctx, cl)
	if err != nil {
		return err
	}
	body, err := client.ProposalBody(actions...)
	if err != nil {
		return err
	}
	proposal, waits, err := propose.DecideTogether(ctx, t.cmd, cl, t.as, body)
	if err != nil {
		return err
	}
	result := map[string]any{"proposal": proposal, "transactionId": proposal.TxID.String()}
	if waits != nil {
		return waits.Print(t.printer, result, "in force")
	}
	return t.printer.Brief().Line(result, "proposal %s is accepted (transaction %s): %s", proposal.ID, proposal.TxID, outcome)
}

// nextStep returns the actions to propose, and what to say once they are in force.
func (t *takeShares) nextStep(ctx context.Context, cl *client.Client) (actions []client.Action, outcome string, err error) {
	key, err := t.env.Keys().Open(t.as[0])
	if err != nil {
		return nil, "", err
	}
	state, err := margins.Read(ctx, cl.Governance)
	if err != nil {
		return nil, "", err
	}
	var listed []tally.Member
	byID := map[synod.MemberID]margins.Member{}
	participants := 0
	for _, m := range state.Members {
		listed = append(listed, m.Member)
		byID[m.ID] = m
		if m.Active && m.Role == tables.RecoveryParticipant && !tables.IsOperator(m.Data) {
			participants++
		}
	}
	handover := todo.HandoverOf(listed)
	switch {
	case len(handover.Operators) == 0:
		return nil, "", errors.New("there is nothing to propose: no operator member holds a recovery share")
	case slices.Contains(handover.Keyless, key.ID()):
		err = t.confirmLossOfVote(state)
		if err != nil {
			return nil, "", err
		}
		args := setAgain(key.CertificatePEM(), byID[key.ID()].Data)
		args["encryption_pub_key"], err = t.ownEncryptionKey(key)
		outcome = "you hold a recovery share"
		if !state.Rules.KeepsVoters {
			outcome = "to get your share, join again with synod member activate --as " + hint.Quote(t.as[0])
		}
		return []client.Action{{Name: "set_member", Args: args}}, outcome, err
	case !handover.Ready:
		return nil, "", hint.Add(errors.New("too few members hold a share to take the operator's away: more than half of them must"),
			"each member without a share runs this command. synod member list shows who is missing")
	}
	actions = []client.Action{setThreshold(margins.Fitting(participants))} // first, because the present one may count on the operator
	for _, id := range handover.Operators {
		actions = append(actions, client.Action{Name: "set_member", Args: setAgain(byID[id].Certificate, byID[id].Data)})
	}
	return append(actions, rekey), "only members get recovery shares from now on", nil
}

// confirmLossOfVote asks if the rules do not count a member between its proposal and its new activation. The other
// members, or a single one, could then remove it.
func (t *takeShares) confirmLossOfVote(state margins.State) error {
	if state.Rules.KeepsVoters || state.Margin().Voters < 2 {
		return nil
	}
	command.Warn(t.env, "once the proposal has passed, the other members decide without you until you have activated again. "+
		"New rules prevent that: first run synod constitution upgrade")
	return command.ConfirmWarning(t.env, t.cmd, "Propose it anyway?")
}

// setAgain returns the arguments of a set_member that keeps a member's data, and gives it no encryption key.
func setAgain(certificate string, data json.RawMessage) map[string]any {
	args := map[string]any{"cert": certificate}
	if len(data) > 0 && string(data) != "null" {
		args["member_data"] = data
	}
	return args
}

// ownEncryptionKey returns the public half of the member's private encryption key. A file with only the public
// half may have come from the host.
func (t *takeShares) ownEncryptionKey(key *pemfile.Key) (string, error) {
	private, err := key.Decrypter(t.encryptionKey)
	if errors.Is(err, pemfile.ErrNoEncryptionKey) {
		return t.makeEncryptionKey(key)
	}
	if err != nil {
		return "", err
	}
	return pemfile.PublicPEM(private.Public())
}

// makeEncryptionKey writes the key without a passphrase only if the signing key is in the clear too.
func (t *takeShares) makeEncryptionKey(key *pemfile.Key) (public string, err error) {
	var protect func(string) (string, error)
	if !key.IsInTheClear() {
		protect, err = newProtection(t.env)
	}
	if err != nil {
		return "", err
	}
	public, written, err := keyfile.Locate(key.Name).AddEncryptionKey(protect)
	if err != nil {
		return "", hint.Add(fmt.Errorf("make an encryption key: %w", err), "pass a private RSA key with --encryption-key")
	}
	command.Note(t.env, "wrote %s: back up the private key, because a recovery needs it", strings.Join(written, ", "))
	return public, nil
}
