package recoverycmd

import (
	"context"
	"errors"
	"fmt"

	"synod/client"
	"synod/internal/base/printable"
	"synod/internal/cli/command"
	"synod/internal/consortium/signing"
	"synod/internal/consortium/todo"
	"synod/internal/member/candidate"
)

// waitsForBans ends a round in which the recovering service has not repeated the member's bans.
type waitsForBans struct {
	refusal  *signing.Error
	proposal string
}

func (e waitsForBans) Error() string {
	return printable.OneLine(fmt.Sprintf("waiting for members: %s. Your share goes once proposal %s has repeated the ban", e.refusal.Message, command.ShortID(e.proposal)))
}
func (waitsForBans) Unwrap() error { return command.ErrUndecided }
func (e waitsForBans) Hint() string {
	return "ask the other members to run synod recovery approve, or to vote for that proposal in the recovering service. " + liftAdvice(e.refusal)
}

// repeatBans takes the error of a member's review. If only its bans are missing, it proposes them, and votes for that.
func (a *approveCommand) repeatBans(ctx context.Context, m *approver, err error) error {
	refusal, ok := errors.AsType[*signing.Error](err)
	if !ok || len(refusal.Repeat) == 0 {
		return err
	}
	var vote candidate.Repetition
	for _, signer := range a.signers { // they share one state, and so have the same bans
		vote, err = candidate.Repeat(ctx, a.client, []*client.Member{client.NewMember(a.client, signer)}, refusal.Repeat, false)
		if err != nil {
			return fmt.Errorf("%s, and the vote to repeat the ban has failed: %w", refusal.Message, err)
		}
		_, err = a.recordsOf(m.signer).Review(ctx, a.wanted(a.lost))
		refusal, ok = errors.AsType[*signing.Error](err)
		if err == nil {
			a.say("the recovering service has repeated your bans, in proposal %s", command.ShortID(vote.Proposal))
			return a.checkFor(ctx, m)
		}
		if !ok || len(refusal.Repeat) == 0 {
			return err
		}
	}
	return waitsForBans{refusal, vote.Proposal}
}

// liftAdvice returns "" for a refusal that names no ban.
func liftAdvice(refusal *signing.Error) string {
	if len(refusal.Bans) == 0 {
		return ""
	}
	return "Only if the members have told you that they allow this again, run: synod " + todo.LiftCommand(refusal.Bans)
}
