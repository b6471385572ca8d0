package gov

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"synod"
	"synod/app"
	"synod/internal/script/js"
	"synod/internal/store/tables"
)

// proposal is a proposal that is being processed.
type proposal struct {
	id   string
	body []byte
	info tables.ProposalInfo
	// failures are the ballots that failed in this request. info has them only when the
	// proposal is closed.
	failures map[synod.MemberID]tables.Failure
}

// vote is the result of one ballot, as the constitution gets it.
type vote struct {
	MemberID synod.MemberID `json:"member_id"`
	Vote     bool           `json:"vote"`
}

// resolve runs all ballots and asks the constitution for the result. If the constitution
// accepts the proposal, resolve carries it out. The new state is in p.info and in the
// transaction. If the constitution fails, the response is 500, and all changes are dropped
// (CCF: src/node/gov/handlers/proposals.h, resolve_proposal).
//
// fresh is the member whose ballot is new, or "" if there is none.
func (g *gov) resolve(c *app.Context, p *proposal, constitution script, fresh synod.MemberID) error {
	// Scripts find the proposal and its newest ballot in the tables, as in CCF.
	if err := p.store(c.Tx()); err != nil {
		return err
	}
	votes, failures, err := g.runBallots(c, p, fresh)
	if err != nil {
		return err
	}
	state, err := g.runResolve(c, p, constitution, votes)
	if err != nil {
		return err
	}
	state = resolveSuspension(c.Tx(), p, votes, state)
	p.info.State, p.failures = state, failures
	if state == tables.ProposalOpen {
		return nil
	}
	removeOtherClosed(c.Tx(), p.id)
	p.info.FinalVotes, p.info.VoteFailures = map[synod.MemberID]bool{}, failures
	for _, v := range votes {
		p.info.FinalVotes[v.MemberID] = v.Vote
	}
	if err := p.store(c.Tx()); err != nil {
		return err
	}
	if state != tables.ProposalAccepted {
		return nil
	}
	was, err := limits(c.Tx())
	if err != nil {
		return internal("Failed to apply(): %s", err)
	}
	err = g.checkRoot(p)
	if err != nil {
		return err
	}
	checkHidden := guardHidden(c.Tx(), p.info.ProposerID, votes)
	settleSuspensions := guardSuspensions(c.Tx(), p)
	settleUsers, err := g.guardUsers(c.Tx(), p)
	if err != nil {
		return err
	}
	_, failure, err := g.call(c, run{
		script: constitution, function: "apply", args: []any{string(p.body), p.id},
		access: js.GovReadWrite, effects: g.effects(c.Context(), c.Tx()),
	})
	if err != nil {
		return notRun(c, "Failed to apply()", err)
	}
	if failure != nil {
		if err := tooLarge(c, failure, len(p.body)); err != nil {
			return err
		}
		return errConstitution("Failed to apply(): "+failure.Reason, failure.Trace)
	}
	err = settleUsers()
	if err != nil {
		return err
	}
	if err := checkHidden(); err != nil {
		return err
	}
	err = g.keepsRules(c, constitution, was)
	if err != nil {
		return err
	}
	return settleSuspensions()
}

// ballotTimesMax is the time limit for all ballots of a proposal together, each time that
// they are counted. It is a multiple of the limit for one run.
const ballotTimesMax = 3

// ballotLimitMax is the maximum time limit for one ballot. Members may allow their
// application an hour for each run, but an endless ballot must not delay the others for
// that time.
const ballotLimitMax = 10 * time.Second

// An earlier ballot that wants more memory than the node has would block all later ones. So it runs again
// with a heap for an ordinary ballot: these bytes, and copies of the proposal. If it needs more, it fails
// like an endless one. If the node lacks even this much, the request is refused, and no vote is lost.
const (
	ballotHeapBase   = 4 << 20
	ballotHeapCopies = 8
)

// runBallots runs the ballots, sorted by member. A ballot that throws an exception is not a
// vote. A new ballot that cannot be loaded is refused, so that its member can submit
// another. An earlier ballot that can no longer be loaded is not a vote, because it must
// not block all other ballots.
//
// All ballots run again for each new one, so an endless ballot takes its time each time.
// The total time is limited. Each ballot gets an equal share of the remaining time, but
// always a minimum. So endless ballots cannot make the others fail.
func (g *gov) runBallots(c *app.Context, p *proposal, fresh synod.MemberID) ([]vote, map[synod.MemberID]tables.Failure, error) {
	votes, failures := []vote{}, map[synod.MemberID]tables.Failure{}
	limits, err := limits(c.Tx())
	if err != nil {
		return nil, nil, internal("Failed to execute ballots: %s", err)
	}
	members := sortedKeys(p.info.Ballots)
	limit := min(limits.Execution, ballotLimitMax)
	left := ballotTimesMax * limit
	for i, member := range members {
		var spent time.Duration
		ballot := run{
			script:   ballotScript(p.id, member, p.info.Ballots[member]),
			function: "vote", args: []any{string(p.body), string(p.info.ProposerID)},
			within: min(limit, max(left/time.Duration(len(members)-i), limit/50)), spent: &spent,
		}
		value, failure, err := g.call(c, ballot)
		if js.LacksRoom(err) && member != fresh {
			ballot.heap = ballotHeapBase + ballotHeapCopies*int64(len(p.body))
			value, failure, err = g.call(c, ballot)
		}
		left -= spent
		switch {
		case err != nil:
			return nil, nil, notRun(c, "Failed to execute ballot of "+string(member), err)
		case failure != nil && member == fresh && doesNotLoad(failure):
			return nil, nil, synod.Errorf(400, synod.CodeInvalidInput, "Ballot cannot be evaluated: %s", failure.Reason)
		case failure != nil:
			failures[member] = *failure
		default:
			votes = append(votes, vote{MemberID: member, Vote: string(value) == "true"})
		}
	}
	return votes, failures, nil
}

// runResolve asks the constitution for the result of the votes.
func (g *gov) runResolve(c *app.Context, p *proposal, constitution script, votes []vote) (tables.ProposalState, error) {
	value, failure, err := g.call(c, run{
		script: constitution, function: "resolve", args: []any{string(p.body), string(p.info.ProposerID), votes, p.id},
	})
	if err != nil {
		return "", notRun(c, "Failed to resolve()", err)
	}
	if failure != nil {
		if err := tooLarge(c, failure, len(p.body)); err != nil {
			return "", err
		}
		return "", errConstitution("Failed to resolve(): "+failure.Reason, failure.Trace)
	}
	var text string
	if json.Unmarshal(value, &text) != nil {
		text = string(value)
		if value == nil {
			text = "undefined"
		}
	}
	switch state := tables.ProposalState(text); state {
	case tables.ProposalOpen, tables.ProposalAccepted, tables.ProposalRejected:
		return state, nil
	default:
		return "", errConstitution(fmt.Sprintf("resolve() returned invalid status value: \"%s\"", text), "")
	}
}

// errConstitution returns the error for a failed constitution (CCF:
// include/ccf/service/tables/gov.h).
func errConstitution(reason, trace string) *synod.Error {
	if trace == "" {
		trace = "N/A"
	}
	return internal("%s\nTrace: %s", reason, trace)
}

// removeOtherClosed removes all proposals that are no longer open, except keep.
func removeOtherClosed(tx app.Tx, keep string) {
	var closed []string
	tx.ForEach(tables.ProposalsInfo, func(key, value []byte) bool {
		var info tables.ProposalInfo
		// An invalid row is not an open proposal.
		if json.Unmarshal(value, &info) != nil || info.State != tables.ProposalOpen {
			if id := string(key); id != keep {
				closed = append(closed, id)
			}
		}
		return true
	})
	for _, id := range closed {
		tx.Delete(tables.Proposals, []byte(id))
		tx.Delete(tables.ProposalsInfo, []byte(id))
	}
}

// DropOpen ends all open proposals. Stored ballots have no signature, so an earlier constitution or
// a former primary can have made them up.
func DropOpen(tx app.Tx) error {
	open := map[string]tables.ProposalInfo{}
	tx.ForEach(tables.ProposalsInfo, func(id, row []byte) bool {
		var info tables.ProposalInfo
		if json.Unmarshal(row, &info) == nil && info.State == tables.ProposalOpen {
			info.State = tables.ProposalDropped
			open[string(id)] = info
		}
		return true
	})
	for _, id := range sortedKeys(open) {
		if err := tables.PutJSON(tx, tables.ProposalsInfo, []byte(id), open[id]); err != nil {
			return err
		}
	}
	return nil
}

// effects returns the node's effects, with this package's functions for JWT signing keys.
// These only change tables.
func (g *gov) effects(ctx context.Context, tx app.Tx) *js.Effects {
	e := *g.node.Effects(tx)
	e.SetJWTPublicSigningKeys = func(issuer string, _, jwks json.RawMessage) error {
		return setSigningKeys(ctx, tx, issuer, jwks)
	}
	e.RemoveJWTPublicSigningKeys = func(issuer string) error { return removeSigningKeys(tx, issuer) }
	return &e
}
