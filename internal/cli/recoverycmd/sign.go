package recoverycmd

import (
	"cmp"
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
	"synod/internal/consortium/signing"
	"synod/internal/member/records"
	"synod/internal/trust/evidence"
)

// signCommand is synod trust sign.
type signCommand struct {
	successionSigner
	printer         *command.Printer
	conn            *command.Conn
	offline         *propose.Offline
	as              []string
	members         string
	firmware        string
	replaceOriginal bool

	with []synod.MemberID // those of --as
}

// signed is the result for one member.
type signed struct {
	Member     synod.MemberID  `json:"member_id"`
	OldKeys    []string        `json:"old_keys,omitempty"`
	Statements int             `json:"new_statements"`
	Unproven   *signing.Change `json:"unproven,omitempty"`
}

// NewSign makes the command synod trust sign.
func NewSign(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "sign --as MEMBER",
		Short: "Sign a recovered service's succession, or its present members",
		Long: `Signs that the service of --service-cert succeeds the lost one, which your vote,
your trust file or --previous-identity names. The service must be open, pass the
check of synod recovery open, and extend all that you have signed before. You
need no recovery share, and can repeat the command.

If too few members have signed the present members, the command shows the
difference and a digest. Check it, and confirm it with --members.
Exit code 3: a check failed, or the members wait for your confirmation.

If the key is kept elsewhere, --cert and --digest-out write one request to be
signed; see synod proposal submit. Repeat both until nothing is left to sign.`,
		Example: "  synod trust sign --as keys/member0 --service-cert new_cert.pem --policy trust.json",
		Args:    command.Args(cobra.NoArgs),
	}
	s := &signCommand{printer: command.NewPrinter(env, c), conn: command.NewConn(env, c), offline: propose.NewOffline(c)}
	s.addFlags(env, c)
	f := c.Flags()
	f.StringArrayVar(&s.as, "as", nil, propose.AsHelp+"; may be repeated")
	f.StringVar(&s.members, "members", "", "sign only the present members, which must have this digest")
	f.StringVar(&s.firmware, "firmware", "", "sign only this firmware, for trust files that follow firmware: MRTD and RTMR0 as one value, or Azure's launch measurement")
	f.BoolVar(&s.replaceOriginal, "replace-original", false, "make a copy the successor of the original service")
	f.Lookup("accept-loss").Usage = "sign although the history lacks this number of transactions that you have seen or signed"
	c.RunE = func(cmd *cobra.Command, _ []string) error { return withRemedy(s.run(cmd)) }
	return c
}

func (s *signCommand) run(cmd *cobra.Command) error {
	err := s.prepare(cmd)
	if err != nil {
		return err
	}
	ctx, cl, done, err := s.conn.Dial(cmd.Context())
	if err != nil {
		return err
	}
	defer done()
	if s.offline.Wanted() {
		return s.writeRequest(ctx, cmd, cl)
	}
	members, err := s.load(cmd, cl, s.as)
	if err != nil {
		return err
	}
	for _, m := range members {
		s.with = append(s.with, m.ID)
	}
	var results []signed
	var lines []string
	var unconfirmed *signing.Output
	for _, m := range members {
		out, err := s.decide(ctx, cmd, m)
		if err != nil {
			return fmt.Errorf("member %s: %w", command.ShortID(string(m.ID)), err)
		}
		results = append(results, signed{Member: m.ID, OldKeys: out.OldKeys, Statements: len(out.Statements), Unproven: out.Unproven})
		lines = append(lines, s.describe(m.ID, out))
		if out.Unproven != nil {
			unconfirmed = out
		}
	}
	progress := successionOf(ctx, s.env, cl)
	if progress != nil && len(results[0].OldKeys) > 0 {
		lines = append(lines, SuccessionLine(progress))
	}
	err = s.printer.Line(results, "%s", strings.Join(lines, "\n"))
	if err != nil || unconfirmed == nil {
		return err
	}
	return s.askToConfirm(ctx, cl, unconfirmed)
}

// prepare reads the flags, and waits for the opening.
func (s *signCommand) prepare(cmd *cobra.Command) error {
	if s.isCopy && s.replaceOriginal {
		return command.Usagef(cmd, "--copy and --replace-original exclude each other")
	}
	err := s.readFirmware(cmd)
	if err != nil {
		return err
	}
	if !cmd.Flags().Changed("service-cert") {
		s.policyFile = cmp.Or(s.policyFile, s.env.Getenv("SYNOD_POLICY"))
	}
	err = s.readPolicy()
	if err != nil {
		return err
	}
	// A trust file leads to a key that has its succession. Any other key must be the member's own choice.
	byFile := s.conn.ServiceCert == "" && command.IsTrustFile(s.policy)
	if byFile {
		s.conn.Policy = s.policyFile
		s.conn.IgnoresCode = s.firmware != "" // the file refuses the service until the firmware is signed
	}
	_, cl, done, err := s.conn.Dial(cmd.Context())
	if err != nil && byFile {
		return hint.Add(err, "to sign for a recovered service, pass its new certificate with --service-cert")
	}
	if err != nil {
		return err
	}
	defer done()
	return s.awaitOpening(cmd.Context(), s.conn, cl, false)
}

func (s *signCommand) readFirmware(cmd *cobra.Command) (err error) {
	if !cmd.Flags().Changed("firmware") {
		return nil
	}
	if s.members != "" {
		return command.Usagef(cmd, "--firmware and --members exclude each other")
	}
	s.firmware, err = evidence.ParseFirmware(s.firmware)
	if err != nil {
		return command.Usagef(cmd, "--firmware: %v", err)
	}
	return nil
}

func (s *signCommand) decide(ctx context.Context, cmd *cobra.Command, m *records.Member) (*signing.Output, error) {
	want, err := s.said()
	if err == nil && s.isCopy {
		err = s.note(ctx, m, want.Previous)
	}
	if err != nil {
		return nil, err
	}
	if s.members != "" {
		return m.Confirm(ctx, s.members)
	}
	if s.firmware != "" {
		return m.SignFirmware(ctx, s.firmware)
	}
	want.AcceptLoss = s.acceptLoss
	want.With = s.with
	want.ReplaceOriginal = s.replaceOriginal
	for {
		want.AcceptChanges = s.acceptChanges
		out, err := m.Succeed(ctx, want)
		if err == nil {
			s.tell(out.Notices)
			s.warnOf(out.Warnings)
			if m.Signer != nil {
				s.removeAgain(ctx, m.Client, []*client.Member{m.Signer}, out.Again)
			}
			return out, nil
		}
		err = s.ask(cmd, err)
		if err != nil {
			return nil, err
		}
	}
}

func (s *signCommand) describe(member synod.MemberID, out *signing.Output) string {
	name := "member " + command.ShortID(string(member))
	switch {
	case s.firmware != "":
		return name + " has signed the firmware"
	case len(out.OldKeys) > 0:
		return signedLine(member, out)
	case s.members != "" || len(out.Statements) > 0:
		return name + " has signed the present members"
	}
	return name + " has no succession to sign"
}

// askToConfirm shows members that are only the service's word.
func (s *signCommand) askToConfirm(ctx context.Context, cl *client.Client, out *signing.Output) error {
	change := out.Unproven
	problem := "too few members have signed this change of members"
	if change.First {
		problem = "you have not saved the list of members yet, so your votes cannot sign a change of members"
	}
	s.say("the service lists these members, compared with your saved state:")
	propose.ShowChange(s.env.Stderr, change)
	advice := "compare the IDs with the other members. If they are right, repeat the command with --members " + change.Digest
	advice = cmp.Or(s.env.State().InsteadOfSigning(ctx, cl), advice)
	if change.First && (len(out.OldKeys) > 0 || s.isCopy) { // clients lack nothing
		command.Warn(s.env, "%s: %s", problem, advice)
		return nil
	}
	return hint.Add(command.Unverified(errors.New(problem)), advice)
}

// writeRequest prepares the first statement that the service lacks. The record has it from now on, because
// nothing here can tell whether it gets signed.
func (s *signCommand) writeRequest(ctx context.Context, cmd *cobra.Command, cl *client.Client) error {
	ids, err := propose.MemberIDs(cmd)
	if err != nil {
		return err
	}
	out, err := s.decide(ctx, cmd, &records.Member{State: s.env.State(), Client: cl, ID: ids[0], Policy: s.policy})
	switch {
	case err != nil:
		return err
	case len(out.Statements) > 0:
		s.say("%s to sign, of which this request has the first", command.Counted(len(out.Statements), "statement"))
		return s.offline.Write(cmd, s.printer, "members/successions:submit", client.Message{Kind: client.KindSuccession, Payload: out.Statements[0]})
	case out.Unproven != nil:
		return s.askToConfirm(ctx, cl, out)
	}
	s.say("nothing is left to sign, so no request was written")
	return nil
}
