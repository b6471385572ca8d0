package propose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/printable"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/consortium/tally"
	"synod/internal/consortium/todo"
	"synod/internal/member/changes"
	"synod/internal/member/records"
	"synod/internal/trust/succession"
)

const signAfterwards = "trust files follow a change of members only if more than half of the earlier members have signed it. " +
	"Once it is in force, run synod trust sign"

const voteNotSaved = "your vote is not remembered, so a recovery could drop its result unnoticed: %v"

// signTimeout leaves time for the ballot if another process holds the member's records.
const signTimeout = 20 * time.Second

// Votes casts the ballots of one command for one proposal. With a plain vote in favour, each member also
// signs the members that the proposal makes, and the firmware that it allows. A vote never fails because of that signature.
type Votes struct {
	conn    *command.Conn
	client  *client.Client
	members []*client.Member
	body    []byte // nil if the members do not plainly agree to it
	unread  bool   // body is only the service's word
	// favoured is the proposal's text, unless the members vote against it.
	favoured  []byte
	unfetched error            // why favoured is missing
	voters    []synod.MemberID // whose yes the service has

	expected map[*client.Member]string // the digest of the members that each voter has agreed to
	said     map[string]bool
}

func newVotes(cmd *cobra.Command, cl *client.Client, members []*client.Member, body []byte) *Votes {
	text, _ := textfile.Decode(body) // Propose reports a text that cannot be read
	return &Votes{conn: command.ConnOf(cmd), client: cl, members: members, body: text, favoured: text, expected: map[*client.Member]string{}, said: map[string]bool{}}
}

// VotesOn is for a proposal that the service has. ballot is without its comment.
func VotesOn(ctx context.Context, cmd *cobra.Command, cl *client.Client, members []*client.Member, id, ballot string) *Votes {
	v := newVotes(cmd, cl, members, nil)
	if ballot == client.BallotAgainst {
		return v
	}
	body, err := cl.ProposalActions(ctx, id)
	if !isAgainst(ballot) {
		v.favoured = body
		v.unfetched = err
	}
	v.recordDefaults(ctx, v.favoured)
	if !v.conn.Env().OnTerminal() { // there, the preview of the vote has said it
		WarnOfNodes(ctx, v.conn.Env(), cl, body)
	}
	if err != nil || !signing.NeedsSigning(body) {
		return v // the ballot's own request reports an unknown proposal
	}
	seen, err := v.conn.Env().State().HasSeenProposal(cl, id, body)
	switch {
	case err != nil:
		v.warn("%v. Your vote signs no %s", err, subjectOf(body))
	case !isFor(ballot, body):
		v.warn("a ballot of your own signs no %s, and %s", subjectOf(body), cmp.Or(v.conn.Env().State().InsteadOfSigning(ctx, cl), laterStep(body)))
	default:
		v.body = body
		v.unread = !seen
	}
	return v
}

// Saw is for a command that shows a proposal's text to a member; see state.Dir.SawProposal.
func Saw(ctx context.Context, env *command.Env, cl *client.Client, id string, body []byte) {
	err := env.State().SawProposal(ctx, cl, id, body)
	if err != nil {
		command.Warn(env, "%v", err)
	}
}

// propose submits the proposal. A constitution may accept it at once, so the members first work out its result.
func (v *Votes) propose(ctx context.Context, body []byte) (*client.Proposal, error) {
	var refusals []error
	outputs := map[*client.Member]*signing.Output{}
	for _, m := range v.members {
		out, err := v.sign(ctx, m, "")
		refusals = append(refusals, err)
		outputs[m] = out
	}
	v.recordDefaults(ctx, body)
	p, err := v.members[0].Propose(ctx, body)
	if err != nil {
		return nil, err
	}
	Saw(ctx, v.conn.Env(), v.client, p.ID, v.body)
	if p.State == client.ProposalAccepted {
		v.report(ctx, refusals...)
		v.signAcceptedFirmware(ctx, outputs)
	}
	return p, nil
}

// Cast sends one member's ballot. The signature comes first, because the ballot may remove this member.
func (v *Votes) Cast(ctx context.Context, m *client.Member, id, ballot string) (*client.Proposal, error) {
	out, err := v.sign(ctx, m, id)
	v.report(ctx, err)
	if err == nil && len(out.Statements) > 0 && out.Change != nil {
		v.show(m, out.Change)
	}
	if err == nil {
		v.showFirmware(m, out)
	}
	err = v.conn.Env().State().SaveVote(ctx, v.client, id, v.favoured)
	if err != nil {
		v.warn(voteNotSaved, err)
	}
	bans := v.conn.Env().State().Readmitted(v.client, v.favoured)
	if len(bans) > 0 {
		v.warn("this proposal admits what you know as banned or removed: %s. Your vote does not end that for recoveries. To end it, run: synod %s",
			recovery.List(bans), todo.LiftCommand(recovery.Names(bans)))
	}
	changes.BeginVisits(ctx, v.conn.Env().State(), v.client, id)
	p, err := m.Vote(ctx, id, ballot)
	refused, isRefused := errors.AsType[*synod.Error](err)
	isCast := err == nil || (isRefused && refused.Code == synod.CodeVoteAlreadyExists)
	if isCast && (v.favoured != nil || v.unfetched != nil) {
		v.voters = append(v.voters, m.ID())
	}
	if err == nil && v.unfetched != nil {
		v.warn("the node has not shown the proposal's text, so this machine does not know what your vote bans or removes: %v", v.unfetched)
	}
	return p, err
}

func (v *Votes) sign(ctx context.Context, m *client.Member, id string) (*signing.Output, error) {
	if !signing.NeedsSigning(v.body) {
		return &signing.Output{}, nil
	}
	ctx, cancel := command.WithTimeout(ctx, signTimeout)
	defer cancel()
	member := v.recordsOf(m)
	member.Refused = v.refusedNodes(ctx)
	vote := member.Vote
	if v.unread {
		vote = member.VoteUnread
	}
	out, err := vote(ctx, id, v.body)
	if err == nil && out.Change != nil {
		v.expected[m] = out.Change.Digest
	}
	return out, err
}

func (v *Votes) report(ctx context.Context, refusals ...error) {
	for _, err := range refusals {
		if err != nil && !NothingToSign(err) {
			v.warn("your vote does not sign the new %s: %v", subjectOf(v.body), err)
			v.warn("%s", cmp.Or(v.conn.Env().State().InsteadOfSigning(ctx, v.client), laterStep(v.body)))
		}
	}
}

// Await waits until the proposal's state is committed.
func (v *Votes) Await(ctx context.Context, p *client.Proposal) error {
	err := v.client.WaitCommitted(ctx, p.TxID)
	if err == nil && p.State == client.ProposalAccepted {
		afterDecision(ctx, v.conn.Env(), v.client, v.favoured, p.TxID)
		v.checkResult(ctx)
	}
	awaitKeepers(ctx, v.conn.Env(), v.client, p.ID, v.favoured, v.voters)
	return err
}

// checkResult looks for members that the votes have not signed. A constitution may need fewer votes than
// a majority, or have actions of its own, and another proposal may have passed in between.
func (v *Votes) checkResult(ctx context.Context) {
	var unproven *signing.Change
	confirmed := 0
	for _, m := range v.members {
		change, err := v.recordsOf(m).Follow(ctx)
		if err != nil || change == nil {
			continue // a record that cannot be used was reported, if the proposal needed it
		}
		unproven = change
		if change.Digest != v.expected[m] {
			continue
		}
		_, err = v.recordsOf(m).Confirm(ctx, change.Digest)
		if err != nil {
			v.warn("the new members are not signed: %v", err)
			continue
		}
		v.show(m, change)
		confirmed++
	}
	if unproven == nil {
		return
	}
	earlier := len(unproven.Members) - len(unproven.Added) + len(unproven.Removed)
	if confirmed < succession.Majority(earlier) {
		advice := cmp.Or(v.conn.Env().State().InsteadOfSigning(ctx, v.client), "members sign them with synod trust sign")
		v.warn("too few members have signed the current list of members, so trust files do not accept it: %s", advice)
	}
}

func (v *Votes) recordsOf(m *client.Member) *records.Member {
	member := records.For(v.conn.Env().State(), v.client, m)
	member.Policy, _ = v.conn.ReadPolicy() // Dial has read it
	return member
}

func (v *Votes) show(m *client.Member, change *signing.Change) {
	var lines strings.Builder
	ShowChange(&lines, change)
	_, _ = fmt.Fprintf(v.conn.Env().Stderr, "member %s has signed this change of members:\n%s", command.ShortID(string(m.ID())), command.ShortIDs(lines.String()))
}

// warn prints each warning once, however many members vote.
func (v *Votes) warn(format string, a ...any) {
	text := fmt.Sprintf(format, a...)
	if !v.said[text] {
		command.Warn(v.conn.Env(), "%s", text)
	}
	v.said[text] = true
}

// NothingToSign reports whether err says that this member or this service has no part in trust files.
func NothingToSign(err error) bool {
	reason := signing.ReasonOf(err)
	return reason == signing.ReasonUnsupported || reason == signing.ReasonNotMember
}

// ShowChange prints the keys that a change adds and removes.
func ShowChange(w io.Writer, change *signing.Change) {
	for _, m := range change.Added {
		_, _ = fmt.Fprintf(w, "  + %s\n", MemberLine(m))
	}
	for _, m := range change.Removed {
		_, _ = fmt.Fprintf(w, "  - %s\n", MemberLine(m))
	}
}

// MemberLine describes a member of a trust file.
func MemberLine(m succession.Member) string {
	return fmt.Sprintf("%s (key %s)", m.Comment, command.ShortID(m.Key))
}

// Names lists members on one line.
func Names(members []succession.Member) string {
	names := make([]string, len(members))
	for i, m := range members {
		name, _, _ := strings.Cut(m.Comment, ", member ")
		names[i] = cmp.Or(printable.Escape(name), "key "+command.ShortID(m.Key))
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// SaveVote remembers a ballot that was signed elsewhere, before it is sent, and returns the proposal's text. It ignores other requests.
func (r *Prepared) SaveVote(ctx context.Context, env *command.Env, cl *client.Client) []byte {
	if !r.mayFavour() {
		return nil
	}
	body, err := cl.ProposalActions(ctx, r.ProposalID)
	if err == nil {
		err = env.State().SaveVote(ctx, cl, r.ProposalID, body)
	}
	if err != nil {
		command.Warn(env, voteNotSaved, err)
	}
	changes.BeginVisits(ctx, env.State(), cl, r.ProposalID)
	return body
}

// isFor reports whether a ballot votes for a text in each state of the service. Of another script, only the
// service would know how it has voted, and its word must not make a member sign.
func isFor(ballot string, body []byte) bool {
	side, only := tally.SideOf(ballot)
	return side == tally.For && (only == "" || only == sha256hex.Sum(body))
}

// isAgainst is false for a script whose side is unknown, because that may vote in favour.
func isAgainst(ballot string) bool {
	side, _ := tally.SideOf(ballot)
	return side == tally.Against
}

// WarnOfUnsigned is for a ballot that was signed elsewhere, and so came without a statement.
func WarnOfUnsigned(ctx context.Context, env *command.Env, cl *client.Client, id string) {
	body, err := cl.ProposalActions(ctx, id)
	if err != nil || !signing.NeedsSigning(body) {
		return
	}
	_, err = cl.Get(ctx, succession.Path, nil)
	if err == nil {
		command.Warn(env, "this ballot signs no %s, and %s", subjectOf(body), cmp.Or(env.State().InsteadOfSigning(ctx, cl), laterStep(body)))
	}
}
