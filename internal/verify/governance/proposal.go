package governance

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"time"

	"synod/app"
	"synod/internal/base/reason"
	"synod/internal/base/sha256hex"
	"synod/internal/node/gov"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/verify/ledgercheck"
)

// Paths of the handlers that record what members sign.
const (
	createPath   = "/members/proposals:create"
	withdrawPath = "/members/proposals/{proposalId}:withdraw"
	ballotPath   = "/members/proposals/{proposalId}/ballots/{memberId}:submit"
)

// idSearchMax is the number of transactions before a proposal that are searched for the
// state in its ID, because a proposal is made at one state and ordered later.
const idSearchMax = ledgercheck.RootsKept

// proposal checks a transaction that recorded a proposal.
func (t *transaction) proposal(s *signed) {
	t.report.Proposals++
	id, body := t.newProposal()
	e := t.eventOf("proposed", s)
	e.Proposal, e.Actions, e.Reason = id, actionNames(s.msg.Payload), reason.Of(s.msg.Payload)
	t.outcome(&e, id)
	t.event(e)
	if id == "" {
		t.found(Violation, tables.Proposals, "", "the request is a proposal, but none was recorded")
		return
	}
	if t.writes(tables.COSERecentProposals) != nil {
		t.window = true
	}
	if !bytes.Equal(body, s.msg.Payload) {
		t.found(Violation, tables.Proposals, id, "the recorded proposal differs from the one that its proposer signed")
		return
	}
	root, ok := t.boundTo(id, s.msg.Signature)
	if !ok {
		t.found(Violation, tables.Proposals, id, "the proposal's ID does not match its request at any of the last %d states", idSearchMax)
		return
	}
	t.node.root = root
	t.rerun(s, createPath, nil)
}

// newProposal returns the only proposal that the transaction recorded.
func (t *transaction) newProposal() (string, []byte) {
	m := t.writes(tables.Proposals)
	if m == nil || len(m.Writes) != 1 {
		return "", nil
	}
	return string(m.Writes[0].Key), m.Writes[0].Value
}

// boundTo returns the root from which a proposal's ID was made.
func (t *transaction) boundTo(id string, signature []byte) ([32]byte, bool) {
	digest := sha256.Sum256(signature)
	for i := t.id.SeqNo - 1; i > 0 && i+idSearchMax >= t.id.SeqNo; i-- {
		root, ok := t.roots(i)
		if !ok {
			break
		}
		if sha256hex.Sum(append(root[:], digest[:]...)) == id {
			return root, true
		}
	}
	return [32]byte{}, false
}

// ballot checks a transaction that recorded a ballot.
func (t *transaction) ballot(s *signed) {
	t.report.Ballots++
	id := s.header.ProposalID
	e := t.eventOf("voted", s)
	e.Proposal = id
	t.outcome(&e, id)
	defer func() { t.event(e) }()
	info, ok := t.proposalAfter(id)
	if !ok {
		t.found(Violation, tables.ProposalsInfo, id, "the transaction does not change the proposal that the ballot is for")
		return
	}
	script, ok := reason.ScriptOf(s.msg.Payload)
	e.Comment = reason.CommentOf(script)
	stored, has := info.Ballots[s.member]
	if !ok || !has || script != stored {
		t.found(Violation, tables.ProposalsInfo, id, "the recorded ballot differs from the one that the member signed")
		return
	}
	votes := t.rerun(s, ballotPath, []app.Param{{Name: "proposalId", Value: id}, {Name: "memberId", Value: string(s.member)}})
	e.Vote = t.voteOf(s, id, stored, votes)
}

// voteOf returns the result of a ballot, from the record of the resolved proposal or by
// running the ballot.
func (t *transaction) voteOf(s *signed, id, ballot string, after tables.ProposalInfo) string {
	if vote, ok := after.FinalVotes[s.member]; ok {
		if vote {
			return "for"
		}
		return "against"
	}
	if _, ok := after.VoteFailures[s.member]; ok {
		return "failed"
	}
	info, _, err := tables.GetJSON[tables.ProposalInfo](t.before, tables.ProposalsInfo, []byte(id))
	body, _ := t.before.Get(tables.Proposals, []byte(id))
	if err != nil {
		return "failed"
	}
	value, err := t.engine.CallGov(t.ctx, js.GovCall{
		Module:   fmt.Sprintf("%s[%s].ballots[%s]", tables.ProposalsInfo, id, string(s.member)),
		Source:   ballot,
		Function: "vote", Args: []any{string(body), string(info.ProposerID)},
		Access: js.GovReadOnly, Tx: t.before, Limits: js.DefaultLimits(),
	})
	switch {
	case err != nil:
		return "failed"
	case string(value) == "true":
		return "for"
	default:
		return "against"
	}
}

// withdrawal checks a transaction that withdrew a proposal.
func (t *transaction) withdrawal(s *signed) {
	t.report.Withdrawals++
	id := s.header.ProposalID
	e := t.eventOf("withdrew", s)
	e.Proposal = id
	t.outcome(&e, id)
	t.event(e)
	if info, ok := t.proposalAfter(id); !ok || info.State != tables.ProposalWithdrawn {
		t.found(Violation, tables.ProposalsInfo, id, "the withdrawal did not change the proposal's state to Withdrawn")
		return
	}
	t.rerun(s, withdrawPath, []app.Param{{Name: "proposalId", Value: id}})
}

// proposalAfter returns a proposal's record after the transaction.
func (t *transaction) proposalAfter(id string) (tables.ProposalInfo, bool) {
	var info tables.ProposalInfo
	if m := t.writes(tables.ProposalsInfo); m != nil {
		for _, w := range m.Writes {
			if string(w.Key) == id {
				return info, json.Unmarshal(w.Value, &info) == nil
			}
		}
	}
	return info, false
}

// outcome sets the proposal's state after an event.
func (t *transaction) outcome(e *Event, id string) {
	info, _ := t.proposalAfter(id)
	t.counted = t.counted || info.FinalVotes != nil
	if e.State = info.State; e.State == tables.ProposalAccepted {
		t.report.Accepted++
	}
}

// attempt is the result of one run of a request.
type attempt struct {
	wanted      rows         // the writes of the handler
	differences []difference // differences from the ledger
	failure     string       // the handler's reason for a refusal, or ""
}

// mismatches says how far the run is from the ledger. A refusal is further than any number of rows.
func (a attempt) mismatches() int {
	if a.failure != "" {
		return math.MaxInt
	}
	return len(a.differences)
}

// rerun runs a request's handler again and compares the results. It returns the proposal's
// record in the ledger. If two runs with different clocks have different results, the
// request cannot be verified.
func (t *transaction) rerun(s *signed, path string, params []app.Param) tables.ProposalInfo {
	signedAt := time.Unix(int64(min(s.header.CreatedAt, 1<<40)), 0) //nolint:gosec // bounded
	ctx := t.ctx
	a := t.attempt(ctx, s, path, params, signedAt)
	// An entry does not name its node's release. Nodes up to 0.5.0 did not store the algorithm of a token
	// issuer's key, and nodes up to 0.3.0 also did not run the jobs that a script left.
	upTo050 := gov.WithoutKeyAlgorithms(ctx)
	for _, oldRules := range []context.Context{upTo050, js.WithoutPendingJobs(upTo050)} {
		if a.mismatches() == 0 {
			break
		}
		old := t.attempt(oldRules, s, path, params, signedAt)
		if old.mismatches() < a.mismatches() {
			ctx, a = oldRules, old
		}
	}
	if a.mismatches() > 0 {
		const later = 400 * 24 * time.Hour
		t.explain(a, t.attempt(ctx, s, path, params, signedAt.Add(later)))
	}
	id := s.header.ProposalID
	if id == "" {
		id, _ = t.newProposal()
	}
	info, _ := t.proposalAfter(id)
	return info
}

// attempt runs the handler once.
func (t *transaction) attempt(ctx context.Context, s *signed, path string, params []app.Param, at time.Time) attempt {
	t.setTime(at)
	fx := &effects{transaction: t}
	t.node.effects = fx.forApply
	tx, err := t.run(ctx, path, params, s.caller())
	defer tx.Release()
	if err != nil {
		return attempt{failure: firstLine(err)}
	}
	ws := tx.WriteSet()
	if ws == nil {
		ws = &kv.WriteSet{}
	}
	return attempt{wanted: rowsOf(ws.Maps), differences: append(fx.faults, t.compare(ws)...)}
}

// explain adds the findings of two runs of a request. If the runs differ, the result
// depends on the time or on random numbers, so the ledger is not at fault.
func (t *transaction) explain(a, b attempt) {
	const unpredictable = "cannot be re-executed: %s depends on the time or on random numbers"
	switch {
	case strings.Contains(a.failure, tookTooLong):
		t.found(NotReexecuted, "", "", "cannot be re-executed: %s", a.failure)
	case a.failure != b.failure:
		t.found(NotReexecuted, "", "", unpredictable, "whether it fails")
	case a.failure != "":
		t.violation("the request could not have been accepted: %s", a.failure)
	}
	for _, d := range a.differences {
		if !bytes.Equal(a.wanted[d.row], b.wanted[d.row]) && b.failure == "" {
			t.found(NotReexecuted, d.table, d.key, unpredictable, d.name())
		} else {
			t.found(Violation, d.table, d.key, "%s %s", d.name(), d.text)
		}
	}
}

// tookTooLong is a part of the error text for a script that reached its time limit.
const tookTooLong = "took too long to complete"

func (d difference) name() string {
	if k := shownKey(d.key); k != "" {
		return fmt.Sprintf("row %s of table %s", k, d.table)
	}
	return "table " + d.table
}

func actionNames(body []byte) []string {
	actions, err := tables.ProposedActions(body)
	if err != nil {
		return nil
	}
	names := make([]string, len(actions))
	for i, a := range actions {
		names[i] = a.Name
	}
	return names
}
