package propose

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/consortium/recovery"
	"synod/internal/member/changes"
	"synod/internal/member/keeper"
	"synod/internal/member/state"
	"synod/internal/store/founding"
)

// awaitKeepers follows the committed yes of some members. A keeper that has missed its member's vote for a ban would send
// the share to the banned machine, so the command then fails, once it has printed its result.
// body is nil if the node has withheld the proposal's text, which may then be a ban.
func awaitKeepers(ctx context.Context, env *command.Env, cl *client.Client, id string, body []byte, voters []synod.MemberID) {
	id = strings.ToLower(id)
	vote := recovery.VoteFor(id, body, nil)
	mayBan := body == nil || (vote != nil && vote.MayBan())
	if len(voters) == 0 || !mayBan {
		return
	}
	key, _ := client.ServiceIDOf(cl.ServiceCertificate()) // the connection has read it
	if isVirtual(ctx, env.State(), cl, key) {
		return
	}
	if body == nil {
		err := env.State().SaveUnreadVote(context.WithoutCancel(ctx), key, id) // the host may have used up the time
		if err != nil {
			command.Warn(env, voteNotSaved, err)
		}
	}
	c := keeper.AwaitVote(ctx, cl, changes.Supported{ID: id, Text: body}, voters)
	for _, member := range voters {
		switch {
		case slices.Contains(c.Confirmed, member):
			_, _ = fmt.Fprintf(env.Stderr, "the keeper of member %s has confirmed your vote\n", command.ShortID(string(member)))
		case slices.Contains(c.Missing, member):
		case env.State().HasKeeper(member, key):
			c.Missing = append(c.Missing, member)
			command.Warn(env, "the service lists no keeper of member %s, but this machine has set one up. If you have revoked it elsewhere, also run synod keeper revoke here", command.ShortID(string(member)))
		default: // only the member can tell whether that is true
			_, _ = fmt.Fprintf(env.Stderr, "the service lists no keeper of member %s, so none has confirmed your vote\n", command.ShortID(string(member)))
		}
	}
	if len(c.Missing) == 0 {
		return
	}
	var names []string
	for _, member := range c.Missing {
		names = append(names, command.ShortID(string(member)))
	}
	err := fmt.Errorf("your vote is cast, but no keeper has confirmed it for member %s. The proposal may ban a machine, to which that keeper could still send your share", strings.Join(names, ", "))
	env.FailAtEnd(hint.Add(command.Unverified(err), fmt.Sprintf("stop the keeper, and keep it stopped until it has imported your file. Copy %s to its machine, and run there: synod keeper import FILE --dir DIR",
		hint.Quote(env.State().ServiceFile(key)))))
}

// isVirtual takes the service's word only if the member has never seen it on hardware.
func isVirtual(ctx context.Context, dir state.Dir, cl *client.Client, key string) bool {
	b, err := dir.Baseline(key)
	if err != nil || b.IsKnown() {
		return false
	}
	var answer founding.Answer
	_, err = cl.Get(ctx, state.FoundingPath, &answer)
	if err != nil {
		return synod.HasStatus(err, http.StatusNotFound) // a node of CCF lacks the path, and has no keepers
	}
	return answer.Anchor == nil || !answer.Anchor.Hardware
}

// AwaitKeeper follows a committed request that was signed elsewhere. body is the result of SaveVote.
func (r *Prepared) AwaitKeeper(ctx context.Context, env *command.Env, cl *client.Client, body []byte) {
	if r.mayFavour() {
		awaitKeepers(ctx, env, cl, r.ProposalID, body, []synod.MemberID{r.MemberID})
	}
}
