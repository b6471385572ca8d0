package trustcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/cli/recoverycmd"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/member/records"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

func newStatus(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "status",
		Short: "Show what members have signed, and what is missing",
		Long: `Lists the successions and the lists of members that are signed in the service,
with their signers. With a trust file as --policy, the command also says whether
the file accepts the service's key and history, and whether the file is outdated.
For a file written with --follow-firmware, it also checks the firmware in the join
policy. It checks no evidence. Exit code 3: the file does not accept the service.`,
		Example: "  synod trust status --policy trust.json",
		Args:    command.Args(cobra.NoArgs),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		policy, err := n.RenewedPolicy()
		if err != nil {
			return err
		}
		ctx, cancel := ctxtime.WithTimeout(cmd.Context(), n.Timeout)
		defer cancel()
		cl, done, err := dialForStatus(ctx, n, policy)
		if err != nil {
			return err
		}
		defer done()
		status, err := records.Status(ctx, cl, policy)
		if err != nil {
			return err
		}
		if status.Refusal == "" {
			n.WarnOfConflict(ctx, cl, policy)
		}
		env.State().MarkCopy(status)
		if status.Unproven != nil {
			status.Remedy = cmp.Or(env.State().InsteadOfSigning(ctx, cl), status.Remedy)
		}
		err = p.Line(status, "%s", describe(status, command.IsTrustFile(policy)))
		if err != nil || status.Refusal == "" {
			return err
		}
		refusal := command.Unverified(errors.New(status.Refusal))
		isSigned := status.Recovery != nil && status.Recovery.Signed >= status.Recovery.Needed
		if isSigned && len(status.Unfollowed) == 0 { // else the status has said which firmware members must sign
			return hint.Add(refusal, command.NewTrustFileHint)
		}
		return refusal
	}
	return c
}

// dialForStatus also reaches a key that the trust file refuses, because the status has to explain that.
func dialForStatus(ctx context.Context, n *command.Conn, policy *evidence.Policy) (*client.Client, func(), error) {
	if command.IsTrustFile(policy) {
		n.Policy = ""
		if n.ServiceCert == "" {
			cl, err := command.DialUnknown(ctx, cmp.Or(n.URL, command.DefaultURL))
			return cl, func() { cl.Close() }, err
		}
	}
	_, cl, done, err := n.Dial(ctx)
	return cl, done, err
}

func describe(s *signing.Status, hasFile bool) string {
	var text strings.Builder
	line := func(format string, a ...any) { _, _ = fmt.Fprintf(&text, format+"\n", a...) }
	line("service: %s", s.Key)
	line("members, as the service lists them: %s", s.MembersDigest)
	for _, m := range s.Members {
		line("  %s", propose.MemberLine(m))
	}
	for _, subject := range s.Signed {
		what := "succession from " + command.ShortID(subject.OldKey) + " to " + command.ShortID(subject.Key)
		if subject.Kind != succession.KindSuccession {
			what = "members " + namesOf(s, subject.Members)
		}
		if subject.Proposal != "" {
			what += " of proposal " + command.ShortID(subject.Proposal)
		}
		line("signed: %s; by %s", what, namesOf(s, subject.Signers))
	}
	for _, firmware := range s.Firmware {
		line("signed: firmware %s", firmware)
	}
	if s.Recovery != nil {
		line("%s", recoverycmd.SuccessionLine(s.Recovery))
	}
	switch {
	case !hasFile:
	case s.Refusal != "":
		line("trust file: refuses this service")
	case s.Outdated != "":
		line("trust file: accepts the service's key, but %s", s.Outdated)
	default:
		line("trust file: accepts the service's key, and has its present members")
	}
	if s.Unproven != nil {
		line("missing: more than half of the earlier members must sign this change: %s", s.Remedy)
		propose.ShowChange(&text, s.Unproven)
	}
	for _, u := range s.Unfollowed {
		line("missing: %s", describeUnfollowed(s, u))
	}
	return strings.TrimSuffix(text.String(), "\n")
}

func describeUnfollowed(s *signing.Status, u signing.Unfollowed) string {
	if u.Firmware == "" {
		return fmt.Sprintf("the measurement %.96q is of another image, or of firmware that no node shows. "+
			"Add the image to the trust file, or ask members to run synod trust sign --firmware", u.Measurement)
	}
	return fmt.Sprintf("a firmware has %d of the %d signatures that it needs, and lacks those of %s. "+
		"Only a member who has checked that it is the provider's runs: synod trust sign --firmware %s",
		len(u.Signers), u.Needed, namesOf(s, succession.Without(succession.Keys(s.Members), u.Signers)), u.Firmware)
}

// namesOf names present members as the list of members does, and others by their keys.
func namesOf(s *signing.Status, keys []string) string {
	members := make([]succession.Member, len(keys))
	for i, key := range keys {
		members[i].Key = key
		at := slices.IndexFunc(s.Members, func(m succession.Member) bool { return m.Key == key })
		if at >= 0 {
			members[i] = s.Members[at]
		}
	}
	return propose.Names(members)
}

func newSuccessions(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "successions --out FILE",
		Short: "Save what members have signed, to verify offline",
		Long: `Writes the signed statements that the service carries. Commands that verify
offline take the file as --successions, beside a trust file. They check each
signature, so anybody may pass the file on.`,
		Example: "  synod trust successions --policy trust.json --out successions.json",
		Args:    command.Args(cobra.NoArgs),
	}
	out := c.Flags().String("out", "", "file to write")
	return command.NewQuery(env, c, func(ctx context.Context, cl *client.Client, p *command.Printer, _ []string) error {
		if *out == "" {
			return command.Usagef(c, "pass the file to write with --out")
		}
		response, err := cl.Get(ctx, succession.Path, nil)
		if err != nil {
			return fmt.Errorf("get the successions, which nodes of CCF do not carry: %w", err)
		}
		messages, err := succession.ParseList(response.Body)
		if err != nil {
			return err
		}
		key, err := client.ServiceIDOf(cl.ServiceCertificate())
		if err != nil {
			return err
		}
		// Scripts take the number to show that nobody has signed for a copy. A vote counts once, as it always has.
		messages = slices.DeleteFunc(messages, func(message []byte) bool { return recovery.IsCopyMark(message, key) || succession.IsChange(message) })
		err = command.Save(env.Stderr, *out, response.Body)
		if err != nil {
			return err
		}
		return p.Line(map[string]any{"file": *out, "statements": len(messages)}, "wrote %s: %s", *out, command.Counted(len(messages), "statement"))
	})
}
