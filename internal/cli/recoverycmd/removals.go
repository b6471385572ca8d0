package recoverycmd

import (
	"context"
	"fmt"
	"slices"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/holders"
	"synod/internal/cli/command"
	"synod/internal/consortium/majority"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/consortium/todo"
	"synod/internal/member/candidate"
	"synod/internal/store/founding"
)

// removeUsers proposes and votes for the removal of the users who would return. It comes before the vote to open, and before a share.
func (r *recoveryCheck) removeUsers(ctx context.Context, cl *client.Client, members []*client.Member, again recovery.Again) error {
	proposer := slices.IndexFunc(members, func(m *client.Member) bool { return m.ID() == again.Proposer })
	if proposer < 0 {
		return nil
	}
	members = slices.Concat(members[proposer:], members[:proposer])
	removed := removedBy(again.Users)
	vote, err := candidate.Repeat(ctx, cl, members, again.Users, true)
	if err != nil {
		return fmt.Errorf("propose to remove again the %s that would return: %w", removed, err)
	}
	if vote.IsDone {
		r.say("the %s whose removal you have seen are removed again", removed)
		return nil
	}
	var answer founding.Answer
	_, err = cl.Get(ctx, "/node/founding?rows="+holders.Group, &answer)
	if err == nil && answer.Holders.HasProposed(string(again.Proposer)) {
		r.say("proposal %s removes these %s again. They are refused until it passes, you withdraw it, or a majority votes against it", command.ShortID(vote.Proposal), removed)
		return nil
	}
	command.Warn(r.env, "proposal %s removes these %s again, but they may have access until it passes: ask the other members to vote now", command.ShortID(vote.Proposal), removed)
	return nil
}

// removedBy says in the plural what some actions remove.
func removedBy(actions []majority.Action) string {
	permits := 0
	for _, a := range actions {
		if a.Name == holders.EndPermit {
			permits++
		}
	}
	switch permits {
	case 0:
		return "users and roles"
	case len(actions):
		return "permits"
	}
	return "users, roles and permits"
}

// removeAgain is for the open service. The recovery is done, so a failure is only a warning.
func (r *recoveryCheck) removeAgain(ctx context.Context, cl *client.Client, members []*client.Member, again recovery.Again) {
	err := r.removeUsers(ctx, cl, members, again)
	if err != nil {
		command.Warn(r.env, "%v. They have access now: see synod status", err)
	}
	for _, a := range again.Members {
		who := command.ShortID(fmt.Sprint(a.Args["member_id"]))
		vote, err := candidate.Repeat(ctx, cl, members, []majority.Action{a}, false)
		switch {
		case err != nil:
			command.Warn(r.env, "the removed member %s is back, and the vote to remove it again has failed: %v. See synod status", who, err)
		case vote.IsDone:
			r.say("member %s is removed again. If a new key had replaced it, add that key with synod member add", who)
		default:
			r.say("proposal %s removes member %s again, and waits for the votes of other members", command.ShortID(vote.Proposal), who)
		}
	}
}

// removeUsersInStep is removeUsers for a single step. It reports whether the review must be repeated.
func (r *recoveryCheck) removeUsersInStep(ctx context.Context, cl *client.Client, again recovery.Again) (bool, error) {
	switch {
	case len(again.Users) == 0:
		return false, nil
	case len(r.acting) > 0:
		return true, r.removeUsers(ctx, cl, r.acting, again)
	}
	return false, hint.Add(command.Unverified(recovery.ErrNotSuspended),
		"run synod recovery approve. With a key that is not on this machine, first sign and submit this proposal: "+candidate.SuspendingBody(again.Users))
}

func membersOf(cl *client.Client, signers []client.Signer) []*client.Member {
	var members []*client.Member
	for _, signer := range signers {
		members = append(members, client.NewMember(cl, signer))
	}
	return members
}

// returnAdvice ends the hint for doubts. It is "" unless somebody would return.
func returnAdvice(refusal *signing.Error) string {
	if len(refusal.Bans) == 0 {
		return ""
	}
	return ". Only if members want those back whose removal you have seen, first run: synod " + todo.LiftCommand(refusal.Bans)
}
