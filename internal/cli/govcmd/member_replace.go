package govcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/member/activation"
	"synod/internal/member/pemfile"
	"synod/internal/member/propdiff"
	"synod/internal/member/replacement"
	"synod/internal/store/tables"
)

// memberReplace has the flags of synod member replace.
type memberReplace struct {
	env     *command.Env
	cmd     *cobra.Command
	printer *command.Printer
	conn    *command.Conn
	offline *propose.Offline

	as              []string
	encryptionKey   string
	certificateFile string // of the new key
}

func newMemberReplace(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "replace MEMBER NEW_CERTIFICATE --as MEMBER",
		Short: "Propose a new key for a member, and vote for it",
		Long: `Replaces the keys of a member with one proposal. The member keeps its name, data
and recovery role, and gets a new ID. The first argument is its name or its ID.

A member with a recovery share needs a new encryption key too. The command finds
NAME_enc_pubk.pem beside NAME_cert.pem.

The first member of --as proposes, unless an equal proposal is open. So the other
members run the same command, or synod proposal vote. Exit code 6: the proposal
needs more votes.

The proposal ends all that the old key could do. If it is also a user, the new
key gets that user's ID and data, and its roles in a ledger.

With one or two members, a key that nobody holds would end all voting. There, the
new key must be able to sign on this machine, or you confirm that the member
holds it. Scripts confirm with --yes.`,
		Example: "  synod member replace carol carol2_cert.pem --as alice",
		Args:    command.Args(cobra.ExactArgs(2)),
	}
	r := &memberReplace{env: env, cmd: c, printer: command.NewPrinter(env, c), conn: command.NewConn(env, c), offline: propose.NewOffline(c)}
	c.Flags().StringArrayVar(&r.as, "as", nil, propose.AsHelp+"; may be repeated to cast several votes")
	c.Flags().StringVar(&r.encryptionKey, "encryption-key", "", "PEM `file` of the new public encryption key (default: the one beside the certificate)")
	propose.AddReasonFlags(c)
	command.AddYes(c)
	c.RunE = func(_ *cobra.Command, a []string) error { return r.run(a[0], a[1]) }
	return c
}

func (r *memberReplace) run(member, certificateFile string) error {
	r.certificateFile = certificateFile
	ctx, cl, done, err := r.conn.Dial(r.cmd.Context())
	if err != nil {
		return err
	}
	defer done()
	id, err := command.ResolveMember(ctx, r.cmd, cl, member)
	if err != nil {
		return err
	}
	service, err := replacement.Read(ctx, cl.Governance)
	if err != nil {
		return err
	}
	old, found := service.Member(synod.MemberID(id))
	if !found {
		return hint.Add(fmt.Errorf("%s is not a member", id), "its key may have been replaced already: see synod member list")
	}
	keys, err := r.readKeys(old, certificateFile)
	if err != nil {
		return err
	}
	actions, err := service.Make(old, keys)
	if err != nil {
		return hint.Add(err, adviceOnKeys(err, old.ID == keys.ID()))
	}
	actions = append(actions, r.userActions(ctx, cl, old, keys)...)
	body, err := client.ProposalBody(actions...)
	if err != nil {
		return err
	}
	err = propose.CheckReason(r.cmd, body)
	if err != nil {
		return err
	}
	if err := r.preview(ctx, cl, service, body); err != nil {
		return err
	}
	if err := r.confirm(service, keys); err != nil {
		return err
	}
	if r.offline.Wanted() {
		return r.offline.Write(r.cmd, r.printer, "members/proposals:create", client.Message{Kind: client.KindProposal, Payload: body})
	}
	return r.decide(ctx, cl, body, old, keys.ID())
}

func (r *memberReplace) readKeys(old client.MemberInfo, certificateFile string) (keys replacement.Keys, err error) {
	keys.Certificate, err = pemfile.Read(certificateFile, pemfile.MemberLeaf)
	switch {
	case err != nil:
	case r.encryptionKey != "":
		keys.EncryptionKey, err = pemfile.Read(r.encryptionKey, pemfile.EncryptionKey)
	case old.PublicEncryptionKey != "":
		keys.EncryptionKey, err = encryptionKeyBeside(certificateFile)
	}
	return keys, err
}

// encryptionKeyBeside returns the encryption key in or beside a certificate's file, or "" if there is none.
func encryptionKeyBeside(certificateFile string) (string, error) {
	beside, unreadable := activation.KeysBeside(activation.NameOf(certificateFile))
	found, _ := pemfile.Read(certificateFile, pemfile.EncryptionKey) // only the portal's files have both
	for file, text := range beside {
		key, err := pemfile.EncryptionKey([]byte(text))
		if err != nil {
			return "", fmt.Errorf("%s: %w", file, err)
		}
		if found != "" && !replacement.SameKey(found, key) {
			return "", hint.Add(fmt.Errorf("the files beside %s have different encryption keys", certificateFile), "pass the new one with --encryption-key")
		}
		found = key
	}
	if found == "" {
		return "", unreadable
	}
	return found, nil
}

func adviceOnKeys(err error, hasCertificate bool) string {
	switch {
	case hasCertificate:
		return "if this is the new certificate, the replacement is in force already, and needs no more votes"
	case errors.Is(err, replacement.ErrLosesShare):
		return "put NAME_enc_pubk.pem beside NAME_cert.pem, or pass --encryption-key. synod member keygen makes both"
	case errors.Is(err, replacement.ErrGainsShare):
		return "leave out --encryption-key, and give it a share afterwards with synod member add"
	case errors.Is(err, replacement.ErrReused):
		return "the member makes new ones with synod member keygen"
	}
	return "compare with synod member show"
}

const withoutReplaces = "this constitution does not know replacements. The new key has no vote and no share until its member has joined with it, " +
	"so fewer members are a majority meanwhile. Proposals on which the old key has voted stay open, and the new key can vote on them again"

// preview shows the replacement, and runs the constitution on a copy of the tables. Otherwise, a proposal
// that cannot be carried out would fail only with the last vote.
func (r *memberReplace) preview(ctx context.Context, cl *client.Client, service replacement.Service, body []byte) error {
	state, err := propdiff.FromService(ctx, cl.Governance)
	if err != nil {
		return err
	}
	fmt.Fprintln(r.env.Stderr, state.Title(body))
	propose.ShowCheckCodes(ctx, r.env, r.env.Stderr, cl.Governance, body)
	propose.ShowServiceCode(r.env, cl, body)
	if !service.Enforced {
		command.Warn(r.env, withoutReplaces)
	}
	_, err = state.Preview(ctx, body)
	if errors.Is(err, propdiff.ErrRefused) && !service.Enforced {
		return hint.Add(err, "nothing was proposed. If too few shares would be left, lower the recovery threshold first. "+
			"Or take three steps: synod member add, activate and remove")
	}
	if err == nil {
		propose.ShowMargins(ctx, r.env.Stderr, cl.Governance, body)
	}
	return err
}

// correctingVoters is the smallest number of voters who still have a majority if one key is useless.
const correctingVoters = 3

// confirm asks before the vote. Where a wrong key could not be replaced again, a script needs evidence or --yes.
func (r *memberReplace) confirm(service replacement.Service, keys replacement.Keys) error {
	voters := 0
	for _, m := range service.Members {
		if tables.IsVoter(tables.MemberStatus(m.Status), m.Data) {
			voters++
		}
	}
	if voters >= correctingVoters || r.cmd.Flag("yes").Value.String() == "true" {
		return command.Confirm(r.env, r.cmd, "Is the check code the same, and do you vote for the replacement?")
	}
	err := r.signWithNewKey(keys)
	if err == nil {
		fmt.Fprintln(r.env.Stderr, "the new key has signed a test message on this machine")
		return command.Confirm(r.env, r.cmd, "Vote for the replacement?")
	}
	risk := fmt.Sprintf("the service has %s: if nobody holds the new key, no proposal may ever pass again. It cannot sign here (%s)",
		command.Counted(voters, "voting member"), err)
	if !command.Asks(r.env, r.cmd) {
		return hint.Add(errors.New(risk), "have the member run synod member check-code --as NEW_KEY, compare the code, and pass --yes")
	}
	command.Warn(r.env, "%s", risk)
	return command.Confirm(r.env, r.cmd, "Has the member confirmed that it holds the key with this check code?")
}

// newName returns the name of the new key, as --as takes it.
func (r *memberReplace) newName() string { return strings.TrimSuffix(r.certificateFile, "_cert.pem") }

func (r *memberReplace) signWithNewKey(keys replacement.Keys) error {
	signer, err := r.env.Keys().Signer(r.newName())
	if err != nil {
		return err
	}
	return keys.CheckSigner(signer)
}

func (r *memberReplace) decide(ctx context.Context, cl *client.Client, body []byte, old client.MemberInfo, newID synod.MemberID) error {
	prop, waits, err := propose.DecideTogether(ctx, r.cmd, cl, r.as, body)
	if err != nil {
		return err
	}
	result := map[string]any{"proposal": prop, "transactionId": prop.TxID.String(), "oldMemberId": old.ID, "memberId": newID}
	fmt.Fprintf(r.env.Stderr, "once the new key is in force, its member:\n"+
		"  joins with it: synod member activate --as %s\n"+
		"  replaces its keeper, which ends with the old key: synod keeper setup\n", hint.Quote(r.newName()))
	if waits != nil {
		return waits.Print(r.printer, result, "in force")
	}
	return r.printer.Brief().Line(result, "member %s replaced with %s by proposal %s (transaction %s)", string(old.ID), string(newID), prop.ID, prop.TxID)
}
