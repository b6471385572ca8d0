package recovery

import (
	"cmp"
	"slices"
	"strings"

	"synod"
	"synod/internal/base/words"
	"synod/internal/consortium/majority"
	"synod/internal/store/founding"
)

// explainable returns the IDs of the findings that signed ballots could end.
func (r *review) explainable() []string {
	findings := slices.Clone(r.Doubts)
	if r.Refusal != nil {
		findings = append(findings, *r.Refusal)
	}
	var ids []string
	for _, f := range findings {
		if slices.Contains([]Kind{Tables, JoinPolicy, Machine, UndecidedBan, Banned, OwnVote, UnseenResult}, f.Kind) {
			ids = append(ids, f.id())
		}
	}
	return ids
}

// askForBallots returns nil if they cannot help. They begin at an anchor, so the ledger must have lost nothing.
func (r *review) askForBallots() *majority.Answer {
	isRefused := r.Refusal != nil && r.Refusal.Kind != Banned
	if r.known.Explain == nil || isRefused || r.Lost > 0 || !r.offer.IsOnHardware() || len(r.explainable()) == 0 {
		return nil
	}
	return r.askSince(r.anchorsSinceBase())
}

// askAboutCarriedVotes is for a member who has missed both the result of its vote and the next recovery, and has then used the
// recovered service. Its newest anchor is later than the deciding ballot, so this question begins in the service in which it has
// voted. It returns nil if there is no such vote.
func (r *review) askAboutCarriedVotes() *majority.Answer {
	var earlier []*founding.Anchor
	for _, step := range slices.Backward(r.offer.recoveries[r.base()+1:]) {
		key := step.Previous.ServiceKey
		hasVoted := slices.ContainsFunc(r.takings(), func(v Vote) bool { return v.Service == key })
		seen := cmp.Or(r.known.sinceVotes[key], &Seen{})
		if len(earlier) > 0 || (hasVoted && seen.Anchor != nil) {
			earlier = append(earlier, seen.anchors()...)
		}
	}
	if len(earlier) == 0 {
		return nil
	}
	return r.askSince(append(earlier, r.anchorsSinceBase()...))
}

func (r *review) askSince(anchors []*founding.Anchor) *majority.Answer {
	q := majority.Question{Anchors: anchors, Keys: r.offer.Path()}
	if len(q.Anchors) == 0 || slices.ContainsFunc(q.Anchors, func(a *founding.Anchor) bool { return a.Root == "" || !a.Hardware }) {
		return nil
	}
	for _, step := range slices.Backward(r.steps) {
		q.Ledgers = append(q.Ledgers, step.Previous)
	}
	for _, vote := range r.votes {
		q.Own = append(q.Own, vote.Proposal)
	}
	return r.known.Explain(q)
}

// anchorsSinceBase returns the oldest anchor with which compareTables compares, and all later ones.
func (r *review) anchorsSinceBase() []*founding.Anchor {
	var anchors []*founding.Anchor
	for _, step := range slices.Backward(r.offer.recoveries[:r.base()+1]) {
		seen := r.seenBefore(step)
		if len(anchors) > 0 || seen.Anchor != nil {
			anchors = append(anchors, seen.anchors()...)
		}
	}
	return anchors
}

// decisionsAboutMachines returns those that a ledger has, and that are later than the join policy which the member saw last.
func (r *review) decisionsAboutMachines(step founded) []majority.Decision {
	if r.ballots.DigestOf(step.Previous, founding.GroupJoinPolicy) == "" {
		return nil
	}
	var seen synod.SeqNo
	for _, a := range r.anchorsSinceBase() {
		if !a.IsOfApproval() && a.Committed.SeqNo <= step.Previous.Last.SeqNo {
			seen = max(seen, a.Committed.SeqNo)
		}
	}
	return slices.DeleteFunc(slices.Clone(r.ballots.Decisions), func(d majority.Decision) bool {
		return d.SeqNo <= seen || d.SeqNo > step.Previous.Last.SeqNo
	})
}

// isSettled reports whether the ballots show the result of a vote, and the tables its effect. No table shows that a
// node's removal has had its effect: that node has the anchor's secret, so its host could have made the next one.
func (r *review) isSettled(vote Vote, ballots *majority.Answer) bool {
	newest := r.steps[0]
	for _, action := range vote.Actions {
		if !majority.IsVerifiable(action) || !newest.isExplained(groupOf(action), ballots) {
			return ballots.IsRejected(vote.Proposal)
		}
	}
	return ballots.HasPassed(vote.Proposal) || ballots.IsRejected(vote.Proposal)
}

// votedGroups has the names that package founding gives to the groups of tables.
var votedGroups = map[string]string{
	groupConstitution: founding.GroupConstitution, groupMembers: founding.GroupMembers, groupJoinPolicy: founding.GroupJoinPolicy,
	groupRules: founding.GroupSettings, groupApplication: founding.GroupApplication, groupUsers: founding.GroupUsers,
}

// isExplained reports whether the ballots lead from the member's anchors to a recovery's digest of a group.
func (f founded) isExplained(group string, ballots *majority.Answer) bool {
	digest := ballots.DigestOf(f.Previous, votedGroups[group])
	return digest != "" && digest == f.Tables.Of(votedGroups[group])
}

// toldMax is the number of decisions that a verdict lists.
const toldMax = 10

func (r *review) tellDecisions() {
	decisions := r.ballots.Decisions
	untold := max(0, len(decisions)-toldMax)
	if untold > 0 {
		r.notice(finding(Decided, "signed ballots show %d earlier decisions since your last visit, and then these", untold))
	}
	for _, d := range decisions[untold:] {
		var names []string
		for _, a := range d.Actions {
			names = appendNew(names, strings.ReplaceAll(a.Name, "_", " "))
		}
		r.notice(finding(Decided, "signed ballots show that %d of %d members have passed proposal %s (%.200q)",
			d.Yes, d.Voters, words.ShortID(d.Proposal), strings.Join(names, ", ")))
	}
}
