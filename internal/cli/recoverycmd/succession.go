package recoverycmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/member/candidate"
	"synod/internal/member/records"
	"synod/internal/trust/succession"
)

// signHelp is the part of the help that the commands with a successionSigner have.
const signHelp = `

Once the service is open, the command also signs its succession, so that clients
with a trust file accept the new key. If the command cannot sign, it prints the
step for later, and keeps its exit code; see synod trust sign.`

const copyHelp = "the original service keeps running: never sign this copy as its successor"

const openingPoll = 100 * time.Millisecond

// successionSigner signs the succession of a recovery that a member has checked.
type successionSigner struct {
	recoveryCheck
	wait bool
}

func (s *successionSigner) addFlags(env *command.Env, c *cobra.Command) {
	s.recoveryCheck.addFlags(env, c)
	c.Flags().BoolVar(&s.wait, "wait", false, "wait until the service is open, also for other members, to sign its succession")
	c.Flags().BoolVar(&s.isCopy, "copy", false, copyHelp)
}

// said returns what the member's flags say about the recovery.
func (s *successionSigner) said() (signing.Recovery, error) {
	err := s.readPolicy()
	if err != nil {
		return signing.Recovery{}, err
	}
	previous, err := s.previousKey()
	return signing.Recovery{Previous: previous, AcceptChanges: s.acceptChanges, Roots: s.env.Roots, State: s.state(s.seen)}, err
}

// note saves what the flags say, for the member's later commands.
func (s *successionSigner) note(ctx context.Context, m *records.Member, previous string) error {
	key, err := client.ServiceIDOf(m.Client.ServiceCertificate())
	if err != nil || (previous == "" && !s.isCopy) {
		return err
	}
	err = m.Note(ctx, signing.Candidate{Key: key, Previous: previous, Copy: s.isCopy})
	if !s.isCopy {
		return err
	}
	err = errors.Join(err, m.MarkCopy(ctx, key))
	if err == nil && m.Signer != nil {
		s.say("member %s has marked this service as a copy", command.ShortID(string(m.ID)))
	}
	return err
}

// afterwards ends a vote or the submission of a share. Scripts run these commands for one member after the
// other, and know their output and exit codes. So it only writes to standard error.
//
// It leaves out --accept-loss: scripts pass that to rehearse a restore, which must not replace the original.
func (s *successionSigner) afterwards(cmd *cobra.Command, n *command.Conn, names []string, sharesComplete bool) {
	ctx, cl, done, err := n.Dial(cmd.Context())
	if err != nil {
		return // the command has reported it
	}
	defer done()
	_, err = cl.Get(ctx, succession.Path, nil)
	if synod.HasStatus(err, http.StatusNotFound) {
		return // CCF has no such route
	}
	want, err := s.said()
	if err != nil {
		s.report(n, names, err)
		return
	}
	members, err := s.load(cmd, cl, names)
	for _, m := range members {
		err = errors.Join(err, s.note(ctx, m, want.Previous))
	}
	if s.isCopy {
		if err != nil {
			command.Warn(s.env, "pass --copy to your later commands too, because it was not saved: %v", err)
		}
		return
	}
	if err == nil {
		err = s.awaitOpening(cmd.Context(), n, cl, sharesComplete)
	}
	if err != nil {
		s.report(n, names, err)
		return
	}
	s.signAll(cmd.Context(), n, members, names, want)
}

// signAll has a time limit of its own, because the wait may have been long.
func (s *successionSigner) signAll(ctx context.Context, n *command.Conn, members []*records.Member, names []string, want signing.Recovery) {
	ctx, cancel := command.WithTimeout(ctx, n.Timeout)
	defer cancel()
	for i, m := range members {
		out, err := m.Succeed(ctx, want)
		if err != nil {
			s.report(n, names[i:i+1], err)
			continue
		}
		if len(out.OldKeys) > 0 {
			s.say("%s", signedLine(m.ID, out))
		}
		s.removeAgain(ctx, m.Client, []*client.Member{m.Signer}, out.Again)
	}
	progress := successionOf(ctx, s.env, members[0].Client)
	if progress != nil {
		s.say("%s", SuccessionLine(progress))
	}
}

func (s *successionSigner) load(cmd *cobra.Command, cl *client.Client, names []string) ([]*records.Member, error) {
	signers, err := propose.LoadMembers(cmd, cl, names)
	members := make([]*records.Member, len(signers))
	for i, m := range signers {
		members[i] = records.For(s.env.State(), cl, m)
		members[i].Policy = s.policy
	}
	return members, err
}

var errNotOpen = &signing.Error{Reason: signing.ReasonNotOpen, Message: "the service is not open yet"}

// awaitOpening waits for other members only with --wait. Once the shares are complete, only the nodes
// have work left, and they get the command's time limit.
func (s *successionSigner) awaitOpening(ctx context.Context, n *command.Conn, cl *client.Client, sharesComplete bool) error {
	limit := n.Timeout
	if s.wait {
		limit = 0
	}
	ctx, cancel := ctxtime.WithTimeout(ctx, limit)
	defer cancel()
	for first := true; ; first = false {
		r, err := cl.Recovery(ctx)
		switch {
		case ctx.Err() != nil:
			return errNotOpen
		case synod.HasStatus(err, http.StatusNotFound):
			return nil // the service has never been recovered
		case synod.HasStatus(err, http.StatusServiceUnavailable), synod.HasStatus(err, http.StatusInternalServerError):
			if !s.wait && !sharesComplete {
				return err
			}
		case err != nil:
			return err
		case candidate.ProgressOf(r).Needs() == recovery.StepSign:
			return nil
		case r.NodeState == "PartOfPublicNetwork" && !s.wait && !sharesComplete:
			return errNotOpen
		case first && s.wait:
			s.say("waiting until the service is open, to sign its succession. You can press Ctrl-C, and sign later")
		}
		_ = ctxtime.Sleep(ctx, openingPoll) // the next request ends with the context
	}
}

// report says why members have not signed, and how they do it later.
func (s *successionSigner) report(n *command.Conn, names []string, err error) {
	step := "synod trust sign --as " + strings.Join(names, " --as ") + " --url " + n.URL + " --service-cert " + n.ServiceCert
	for _, flag := range [][2]string{{"policy", s.policyFile}, {"previous-identity", s.previous}, {"anchor", s.anchor}} {
		if flag[1] != "" {
			step += " --" + flag[0] + " " + flag[1]
		}
	}
	if signing.ReasonOf(err) == signing.ReasonNoPrevious && s.previous == "" {
		step += " --previous-identity FILE"
	}
	switch {
	case propose.NothingToSign(err):
	case signing.ReasonOf(err) == signing.ReasonNotOpen:
		s.say("once the service is open, sign its succession: %s", step)
	case signing.ReasonOf(err) == signing.ReasonCopy:
		s.say("no succession is signed: %v", err)
	default:
		command.Warn(s.env, "you have not signed the succession, which clients with a trust file need: %v. To go on, run: %s", err, step)
	}
}

// withRemedy gives a refusal to sign its exit code and its hint.
func withRemedy(err error) error {
	refusal, ok := errors.AsType[*signing.Error](err)
	if !ok {
		return err
	}
	switch refusal.Reason {
	case signing.ReasonNotOpen:
		return hint.Add(err, "synod recovery status names the next step. To wait for the opening, pass --wait")
	case signing.ReasonNotMember:
		return hint.Add(err, "check --as and --url. While yours was down, another service may have taken the address")
	case signing.ReasonNoPrevious:
		return hint.Add(command.Unverified(err), "pass the lost service's trust file with --policy, or your own copy of its certificate with --previous-identity. "+
			"If this is a copy beside the original, pass --copy")
	case signing.ReasonNeedsPolicy:
		return hint.Add(command.Unverified(err), "pass your own policy or trust file, which must list the allowed code, with --policy")
	case signing.ReasonLoss:
		return hint.Add(command.Unverified(err), "this may be a fork, a ledger that was cut, or a node that is behind. "+
			machineAdvice(refusal)+"Only if the members have agreed to give that history up, as for a restored backup, pass "+consentFlags(refusal)+returnAdvice(refusal))
	case signing.ReasonNoProof:
		return hint.Add(command.Unverified(err), "have the operator add the earlier ledger files, and repeat the command. If they are gone, pass "+
			consentFlags(refusal)+", and give clients a new trust file")
	case signing.ReasonChanged:
		return hint.Add(command.Unverified(err), consentAdvice(refusal)+returnAdvice(refusal))
	case signing.ReasonBanned:
		return hint.Add(command.Unverified(err), "send this node no share, and have the operator recover on an allowed machine. No flag accepts a ban. "+liftAdvice(refusal))
	case signing.ReasonReadmits:
		return hint.Add(command.Unverified(err), "members must first repeat the ban in the recovering service: synod recovery approve proposes that. "+liftAdvice(refusal))
	case signing.ReasonCopy:
		return hint.Add(command.Unverified(err), "to approve a copy, pass --copy. If this service is to replace the original, have the original stopped, and pass --replace-original")
	case signing.ReasonRecovery, signing.ReasonUnproven:
		return hint.Add(command.Unverified(err), "compare your files, and the output of synod trust status, with those of other members")
	default:
		return err
	}
}

func consentAdvice(refusal *signing.Error) string {
	if refusal.Machine {
		return machineAdvice(refusal) + "Only if all of them trust this machine with their shares, pass " + consentFlags(refusal)
	}
	return settleDoubts + ". If this recovery is the one that members want, pass " + consentFlags(refusal)
}

func machineAdvice(refusal *signing.Error) string {
	if !refusal.Machine {
		return ""
	}
	return askAboutMachine + ". "
}

// consentFlags returns the flags that answer a refusal's doubts.
func consentFlags(refusal *signing.Error) string {
	var flags []string
	if refusal.Lost > 0 {
		flags = append(flags, fmt.Sprint("--accept-loss ", refusal.Lost))
	}
	if refusal.Changes != "" {
		flags = append(flags, "--accept-changes "+refusal.Changes)
	}
	return strings.Join(flags, " ")
}

func signedLine(member synod.MemberID, out *signing.Output) string {
	keys := make([]string, len(out.OldKeys))
	for i, key := range out.OldKeys {
		keys[i] = command.ShortID(key)
	}
	return fmt.Sprintf("member %s has signed the recovery, whose new key replaces the key %s in trust files", command.ShortID(string(member)), strings.Join(keys, " and "))
}

// successionOf returns who has signed for the last recovery, or nil if the node does not say.
func successionOf(ctx context.Context, env *command.Env, cl *client.Client) *signing.Progress {
	status, err := records.Status(ctx, cl, nil)
	if err != nil || len(status.Members) == 0 {
		return nil
	}
	env.State().MarkCopy(status)
	return status.Recovery
}

// SuccessionLine says who has not signed a succession.
func SuccessionLine(p *signing.Progress) string {
	if p.Copy && p.Signed < p.Needed {
		return "succession: none is needed, because you have marked this service as a copy"
	}
	line := fmt.Sprintf("succession: %s of %d needed", command.Counted(p.Signed, "signature"), p.Needed)
	if len(p.Missing) > 0 {
		line += "; not signed by " + propose.Names(p.Missing)
	}
	if p.Signed < p.Needed {
		line += ". Clients with a trust file wait until members run synod recovery approve or synod trust sign. A copy beside the original needs no succession"
	}
	return line
}
