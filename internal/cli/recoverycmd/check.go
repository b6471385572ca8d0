package recoverycmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/trusted"
	"synod/internal/member/records"
	"synod/internal/member/state"
	"synod/internal/store/secrets"
	"synod/internal/trust/evidence"
)

// checkHelp is the part of the help that all commands with a recoveryCheck have.
const checkHelp = `

The command first checks the recovery as synod recovery approve does, and stops
at the same warnings, with exit code 3. A node of CCF shows nothing to check, so
it needs your confirmation too. On hardware, the node's evidence must satisfy
--policy. With a trust file as --policy, you need no --previous-identity.`

// recoveryCheck has the flags with which a member checks a recovery.
type recoveryCheck struct {
	env                          *command.Env
	policyFile, previous, anchor string
	acceptChanges                string
	acceptLoss                   uint64
	isCopy                       bool

	policy  *evidence.Policy  // see readPolicy
	found   *trusted.Identity // see findPrevious
	wasCopy bool              // the member has passed --copy in an earlier step
	warned  []string          // see warnOf
	lineage []string          // see findLineage

	acting []*client.Member // in a single step, if their keys are on this machine
}

func (r *recoveryCheck) addFlags(env *command.Env, c *cobra.Command) {
	r.env = env
	f := c.Flags()
	f.StringVar(&r.previous, "previous-identity", "", "PEM file with the certificate of the lost service")
	command.OwnPolicy(c, &r.policyFile, "your trust file, or a file with the code that may recover the service; see synod attest policy")
	f.StringVar(&r.anchor, "anchor", "", "file with the last transaction that you have seen (default: the file that your commands have saved)")
	f.Uint64Var(&r.acceptLoss, "accept-loss", 0, "accept a ledger that lacks this number of the transactions that you have seen")
	f.StringVar(&r.acceptChanges, "accept-changes", "", "confirm the warnings that the command has listed with this `digest`")
}

// needsPolicy refuses to go on without a check.
func needsPolicy(why string) error {
	return hint.Add(command.Unverified(errors.New(why+", so the recovering node must prove its code")),
		"pass your own policy file, which must list the allowed code, with --policy, and your own copy of the lost service's certificate with --previous-identity")
}

// seen returns the member's state for a key, with the anchor of --anchor in place of its own.
func (r *recoveryCheck) seen(key string) (*recovery.Seen, error) {
	if r.anchor == "" {
		return r.env.State().Seen(key)
	}
	return r.env.State().SeenWith(key, r.anchor)
}

func (r *recoveryCheck) state(seen func(key string) (*recovery.Seen, error)) signing.State {
	return signing.State{Seen: seen, Rows: r.env.State().Rows}
}

// checksCode reports whether the member wants evidence verified. A trust file need not name code.
func (r *recoveryCheck) checksCode() bool {
	return r.policy.NamesCode() || (r.policy != nil && !command.IsTrustFile(r.policy))
}

func (r *recoveryCheck) consent() recovery.Consent {
	return recovery.Consent{Loss: r.acceptLoss, Verdict: r.acceptChanges, Copy: r.isCopy || r.wasCopy}
}

// review has an offer reviewed for a single step, in which the member names the keys of both services.
func (r *recoveryCheck) review(ctx context.Context, cl *client.Client, offer *recovery.Offer, previous string, members []synod.MemberID) (*recovery.Verdict, error) {
	r.wasCopy = r.env.State().IsCopy(offer.Key)
	facts := signing.Facts{
		Known: recovery.Known{Key: previous, Lineage: r.lineage, Named: true, Members: members}, State: r.state(r.seen),
		File: r.policy, Options: evidence.Options{Policy: r.policy, Roots: r.env.Roots},
	}
	for _, id := range members {
		member := records.Member{State: r.env.State(), Client: cl, ID: id}
		record, err := member.Record(ctx, previous)
		if err != nil && signing.ReasonOf(err) != signing.ReasonNotMember { // the node refuses such a member's step
			return nil, err
		}
		if record != nil {
			facts.Records = append(facts.Records, record)
		}
	}
	return records.Judge(ctx, cl, offer, facts)
}

// verify has the recovery reviewed, and shows the verdict. service is the file with the certificate
// of the recovered service.
func (r *recoveryCheck) verify(ctx context.Context, cmd *cobra.Command, cl *client.Client, service string, members []synod.MemberID) (*recovery.Approval, error) {
	previous, err := r.previousKey()
	switch {
	case err != nil:
		return nil, err
	case previous == "":
		return nil, command.Usagef(cmd, "with --policy, pass your own copy of the lost service's certificate with --previous-identity")
	case !r.policy.NamesCode():
		return nil, command.Unverified(errors.New("the policy lists no allowed code"))
	}
	text, err := textfile.ReadPEM(service)
	if err != nil {
		return nil, err
	}
	next, err := trusted.ParseList(text)
	if err != nil {
		return nil, err
	}
	offer, err := records.Offer(ctx, cl, string(next[0].PEM()))
	if err != nil {
		return nil, err
	}
	verdict, err := r.review(ctx, cl, offer, previous, members)
	if err != nil {
		return nil, err
	}
	approval, err := r.accept(cmd, verdict, offer.Key == previous)
	if err != nil {
		return nil, err
	}
	r.show(verdict)
	if !verdict.Recovery.Hardware {
		command.Warn(r.env, virtualNode)
	}
	r.saveApproval(ctx, verdict, approval, members...)
	hasActed, err := r.removeUsersInStep(ctx, cl, verdict.Again)
	if err != nil || !hasActed {
		return approval, err
	}
	verdict, err = r.review(ctx, cl, offer, previous, members)
	if err != nil {
		return nil, err
	}
	return r.accept(cmd, verdict, false)
}

// advised gives the refusal of a single step its exit code and its hint.
func (r *recoveryCheck) advised(err error, verdict *recovery.Verdict, sameKey bool) error {
	refusal, isDoubt := errors.AsType[*signing.Error](err)
	if !isDoubt {
		refusal = signing.RefusalOf(err)
	}
	advice := "send this node no share, with any tool. Compare your policy file and certificates with those of other members"
	switch {
	case errors.Is(err, command.ErrDeclined), errors.Is(err, context.Canceled):
		return err
	case sameKey:
		advice = "both certificates have the same key: --previous-identity needs that of the lost service. Send this node no share until the check passes"
	case refusal.Reason == signing.ReasonChanged, refusal.Reason == signing.ReasonBanned, refusal.Reason == signing.ReasonReadmits:
		return withRemedy(refusal)
	case refusal.Reason == signing.ReasonCopy:
		advice = "to approve a copy, pass --copy. If this service is to replace the original, pass --copy now, and --replace-original to synod trust sign"
	case refusal.Reason == signing.ReasonLoss:
		advice = "ask the operator for a longer ledger. A shorter one can bring back removed members and code. " + machineAdvice(refusal) + "To accept the loss, pass " + consentFlags(refusal) + returnAdvice(refusal)
		if r.anchor != "" && verdict.Recovery.Seen == nil {
			advice = "the file of --anchor is for another key than --previous-identity: check that the file belongs to this service. If so, " + advice
		}
	}
	return hint.Add(command.Unverified(err), advice)
}

func (r *recoveryCheck) saveApproval(ctx context.Context, v *recovery.Verdict, approval *recovery.Approval, members ...synod.MemberID) {
	err := r.env.State().SaveApproval(ctx, v, approval, members...)
	if err != nil {
		command.Warn(r.env, "%s", state.NotSaved(err))
	}
}

// unchecked is for a member who names no code, and goes on as with CCF. The founding statement is then the
// node's word, but it still shows an operator's mistake.
func (r *recoveryCheck) unchecked(ctx context.Context, cmd *cobra.Command, cl *client.Client, members []synod.MemberID) error {
	err := r.refuseLostHardware()
	if err != nil {
		return err
	}
	why := "without --policy,"
	if r.policy != nil {
		why = "the trust file lists no allowed code, so"
	}
	command.Warn(r.env, "%s nothing proves which code recovers the service: its operator can read the shares that it gets", why)
	previous, err := r.previousKey()
	if err != nil {
		return err
	}
	offer, err := records.Offer(ctx, cl, string(cl.ServiceCertificate()))
	switch {
	case err != nil:
		return err
	case offer.IsOpen && r.policy == nil: // it takes no vote and no share, and a member may fetch its share at any time
		return nil
	case offer.Ledger() == nil && (previous == "" || !offer.HasStatement()): // else the review refuses a statement of something else
		return withRemedy(r.askAbout(cmd, recovery.Unreviewed(offer)))
	}
	lost := previous
	if lost == "" {
		lost = offer.Ledger().ServiceKey
	}
	verdict, err := r.review(ctx, cl, offer, lost, members)
	if err != nil {
		return err
	}
	approval, err := r.accept(cmd, verdict, offer.Key == previous)
	if err != nil {
		return err
	}
	command.Warn(r.env, "the following is reported by the node, and not verified:")
	r.showLedger(verdict)
	r.saveApproval(ctx, verdict, approval, members...)
	_, err = r.removeUsersInStep(ctx, cl, verdict.Again)
	return err
}

// accept applies the member's consent in a single step.
func (r *recoveryCheck) accept(cmd *cobra.Command, verdict *recovery.Verdict, sameKey bool) (*recovery.Approval, error) {
	if verdict.Refusal != nil {
		return nil, r.advised(verdict.Refusal, verdict, sameKey)
	}
	err := r.askAbout(cmd, verdict)
	if err != nil {
		return nil, r.advised(err, verdict, false)
	}
	approval, err := verdict.Accept(r.consent())
	if err != nil {
		return nil, r.advised(err, verdict, false)
	}
	return approval, nil
}

// refuseLostHardware is for a member who names no code. The share's mark is not enough: the node
// chooses the share, and one from a truncated ledger or of its own has none.
func (r *recoveryCheck) refuseLostHardware() error {
	key, _ := r.previousKey() // the command reports a file that cannot be read
	if key == "" {
		return nil
	}
	seen, err := r.seen(key)
	if err != nil { // a damaged file may be of a service on hardware
		return err
	}
	own, _ := r.env.State().Anchor(key) // --anchor must not hide it
	if (own != nil && own.Hardware) || (seen.Anchor != nil && seen.Anchor.Hardware) {
		return needsPolicy("the lost service ran on hardware")
	}
	return nil
}

// beforeOpening checks a recovery before a member votes for it. next is the file with the
// certificate in the proposal.
func (r *recoveryCheck) beforeOpening(cmd *cobra.Command, n *command.Conn, next string, offline bool) error {
	if r.policy == nil {
		if err := r.refuseLostHardware(); err != nil || offline {
			return err
		}
	}
	ctx, cl, done, err := n.Dial(cmd.Context())
	if err != nil {
		return err
	}
	defer done()
	members, err := propose.MemberIDs(cmd)
	if err == nil && !offline {
		r.acting, err = propose.LoadMembers(cmd, cl, propose.MemberNames(cmd))
	}
	if err == nil {
		err = r.findPrevious(ctx, cl, members)
	}
	if err != nil {
		return err
	}
	if !r.checksCode() {
		return r.unchecked(ctx, cmd, cl, members)
	}
	_, err = r.verify(ctx, cmd, cl, next, members)
	return err
}

// seal returns a share encrypted for a checked recovery. It returns nil for a share that may be
// sent as it is.
func (r *recoveryCheck) seal(ctx context.Context, cmd *cobra.Command, n *command.Conn, cl *client.Client, signer client.Signer, plain []byte) ([]byte, error) {
	member := signer.ID()
	r.acting = []*client.Member{client.NewMember(cl, signer)}
	// Anything else is not sent either: it could be a marked share in another encoding.
	share, err := secrets.ParseShare(plain)
	if err != nil {
		return nil, hint.Add(errors.New("not a valid recovery share"), fmt.Sprintf("a decrypted share has %d bytes, and is not in base64", secrets.ShareSize))
	}
	members := []synod.MemberID{member}
	err = r.readPolicy()
	if err == nil {
		err = r.findPrevious(ctx, cl, members)
	}
	if err == nil && share.NamesService() {
		err = r.findLineage(ctx, cl, member)
	}
	if err != nil {
		return nil, err
	}
	if !r.checksCode() {
		if share.OnHardware() {
			return nil, needsPolicy("the share is of a service on hardware")
		}
		err = r.unchecked(ctx, cmd, cl, members)
		if err != nil {
			return nil, err
		}
		return nil, r.checkShare(ctx, cl, share)
	}
	approval, err := r.verify(ctx, cmd, cl, n.ServiceCert, members)
	if err != nil {
		return nil, err
	}
	sealed, err := approval.Seal(member, share)
	if err != nil {
		return nil, command.Unverified(err)
	}
	return sealed, nil
}

// checkShare is for a share that is sent as it is. A member who neither names nor knows a service leaves the choice to the node.
func (r *recoveryCheck) checkShare(ctx context.Context, cl *client.Client, share secrets.Share) error {
	if len(r.lineage) == 0 {
		return nil
	}
	offer, err := records.Offer(ctx, cl, string(cl.ServiceCertificate()))
	if err != nil {
		return err
	}
	err = offer.CheckShare(share, r.lineage)
	if err != nil {
		return command.Unverified(err)
	}
	return nil
}
