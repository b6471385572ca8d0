package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"synod/internal/consortium/delegation"
	"synod/internal/store/founding"
)

// compareHistory adds the doubts about what the recovered ledgers lack or have gained.
func (r *review) compareHistory() {
	for _, loss := range r.known.Losses {
		r.doubt(&loss)
	}
	votes := r.compareSeen()
	for _, floor := range r.known.Floors {
		if floor.ServiceKey != r.offer.Key {
			r.demand(floor, r.offer.since(floor.ServiceKey))
		}
	}
	for i, step := range r.steps {
		if i > 0 {
			r.demand(Floor{step.Anchor(), "with which an earlier recovery began"}, r.steps[i-1:i])
		}
		if !r.known.Signed && r.offer.IsMarkedAsCopy(step.ServiceKey) {
			r.doubt(finding(Copy, "a member has stated that the service %.64q is a copy, so it does not succeed the original", step.ServiceKey))
		}
	}
	r.compareKeepers() // the rest depends on r.Lost
	r.compareTables()
	for _, vote := range votes {
		r.compareVote(vote)
	}
}

// compareKeepers is needed because a keeper has a record of its own. A host could have it sign one fork, and its member another.
func (r *review) compareKeepers() {
	if r.known.Signed {
		return // one more signature gives no fork a majority
	}
	for _, k := range r.offer.Keepers {
		if k.State == delegation.None || !slices.Contains(r.known.Members, k.Member) {
			continue
		}
		signed := k.Signed.ServiceKey
		if signed != "" && signed != r.offer.Key {
			r.demand(NewFloor(signed, k.Signed.Root, "whose succession your keeper has signed"), r.offer.since(signed))
		}
		if k.State == delegation.Silent && signed != r.offer.Key {
			r.doubt(finding(SilentKeeper, "you have a keeper that does not report to this service, and it may have signed another recovery: start it, or read its log"))
		}
	}
}

// compareVote goes by the digests alone. A recovery drops open proposals, and the next decision deletes them.
func (r *review) compareVote(vote Vote) {
	voted := fmt.Sprintf("you have voted for proposal %.64s (%.200s)", vote.Proposal, strings.Join(vote.Actions, ", "))
	if r.Lost == 0 && vote.mayHavePassed(r.Changed) {
		r.doubt(finding(UnseenResult, "%s, and have not seen its result: it can explain the changes, but so can another proposal", voted))
		return
	}
	r.doubt(finding(OwnVote, "%s, and this ledger does not show that it has passed: the deciding vote may have been cut off", voted))
}

// compareSeen demands all that the member has seen committed, and returns its votes. After recoveries in which
// it has taken no part, its newest anchor is from before the known key.
func (r *review) compareSeen() (votes []Vote) {
	anchored := false
	for i, step := range r.offer.recoveries {
		if anchored && i >= len(r.steps) {
			break
		}
		seen, later := r.seenBefore(step), r.offer.recoveries[:i+1]
		if seen.Anchor != nil {
			anchored = true
			r.demand(Floor{Anchor: seen.Anchor}, later)
		}
		if seen.Committed.SeqNo > 0 {
			r.demand(NewFloor(step.Previous.ServiceKey, seen.Committed, ""), later)
		}
		for _, key := range r.droppedSuccessors(seen, later) {
			r.demand(NewFloor(key, r.seenOf(key).newest(), ""), nil)
		}
		votes = append(votes, seen.Votes...)
		r.SeenAt = cmp.Or(r.SeenAt, seen.At)
	}
	return votes
}

// droppedSuccessors returns the keys that the member has seen follow one, unless they lead to one of the later recoveries.
// Its record has only those that it has signed.
func (r *review) droppedSuccessors(seen *Seen, later []founded) []string {
	var keys []string
	for key := seen.ReplacedBy; key != "" && !slices.Contains(keys, key); key = r.seenOf(key).ReplacedBy {
		if slices.ContainsFunc(later, func(step founded) bool { return step.ServiceKey == key }) {
			return nil
		}
		keys = append(keys, key)
	}
	return keys
}

// demand adds a doubt unless each of the later recoveries has kept a floor.
func (r *review) demand(floor Floor, later []founded) {
	if len(later) == 0 {
		fork := finding(Fork, "the ledger does not continue the service that you know: it lacks the later key %s and its transaction %s, %s",
			floor.ServiceKey, floor.Committed, cmp.Or(floor.Source, "which you saw committed"))
		kept := min(floor.Committed.SeqNo, r.Recovery.Previous.Last.SeqNo)
		fork.Lost = max(1, uint64(floor.Committed.SeqNo-kept))
		r.doubt(fork)
		r.dropped = appendNew(r.dropped, floor.ServiceKey)
		return
	}
	for _, step := range slices.Backward(later) {
		loss := step.Previous.Lacks(floor.Anchor)
		if loss == nil {
			continue
		}
		text := loss.Error()
		if floor.Source != "" {
			text = fmt.Sprintf("the ledger that ends at %s lacks %s, %s", loss.Last, floor.Committed, floor.Source)
		}
		r.doubt(&Finding{Kind: Loss, Text: text, Lost: loss.Lost})
		return
	}
}

// compareTables is needed because whoever has the lost service's key can append to its ledger.
func (r *review) compareTables() {
	var anchor *founding.Anchor // the newest so far
	var changes []string
	hardware := false
	for _, step := range slices.Backward(r.steps) {
		seen := r.seenBefore(step)
		own := seen.Anchor
		anchor = cmp.Or(own, anchor)
		if own != nil && own.ServiceKey == step.Previous.ServiceKey { // one of another key can refuse a ledger, but vouches for none
			r.Recovery.Seen = own
		}
		groups := TableGroups(step.Tables, anchor)
		hardware = hardware || (anchor != nil && anchor.Hardware) || step.isBoundBy(seen.JoinPolicy)
		if r.Lost > 0 && hardware { // a shorter ledger can match the anchor, and still undo a ban that the member has read of
			groups = append(groups, TableGroups(step.Tables, &founding.Anchor{Tables: seen.Latest})...)
		}
		for _, g := range groups {
			// An opening issues new shares. Only the recovery before this one can have signed them, and that is
			// part of this review, so it could have had the member's share itself.
			reissued := g.Name == groupShares && own == nil
			if g.Seen == "" || g.Seen == g.Digest || reissued {
				continue
			}
			r.Changed = appendNew(r.Changed, g.Name)
			if g.Name != groupJoinPolicy {
				changes = appendNew(changes, fmt.Sprintf("%s %.64q", g.Name, cmp.Or(g.Digest, "none")))
			}
		}
	}
	if len(changes) > 0 {
		r.doubt(finding(Tables, "these tables have changed since you saw them last: %s", strings.Join(changes, ", ")))
	}
	switch {
	case !slices.Contains(r.Changed, groupJoinPolicy):
	case r.Lost > 0 && hardware:
		r.doubt(finding(Machine, "this shorter ledger has another join policy than you saw last, so it may admit code or machines that members have removed"))
	default:
		r.doubt(finding(JoinPolicy, "the join policy has changed since you saw it last"))
	}
	if r.Recovery.Seen == nil {
		r.doubt(finding(NoState, "you have no anchor of the lost service, so nothing shows whether the ledger was cut: compare %s with other members' records",
			r.Recovery.Previous.Last))
	}
}

func appendNew(list []string, s string) []string {
	if slices.Contains(list, s) {
		return list
	}
	return append(list, s)
}

// TableGroup has the digest of a group of tables after a recovery, and the one that a member saw last.
type TableGroup struct{ Name, Digest, Seen string }

const (
	groupShares     = "shares"
	groupJoinPolicy = "join policy"
)

// TableGroups sets a recovery's digests beside those of an anchor, which may be nil.
func TableGroups(now founding.Digests, anchor *founding.Anchor) []TableGroup {
	var seen founding.Digests
	if anchor != nil {
		seen = anchor.Tables
	}
	groups := []TableGroup{
		{"constitution", now.Constitution, seen.Constitution},
		{"members", now.Members, seen.Members},
		{groupJoinPolicy, now.JoinPolicy, seen.JoinPolicy},
		{"other rules", now.Rules, seen.Rules},
		{"application", now.Application, seen.Application},
		{"users", now.Users, seen.Users},
		{groupShares, now.Shares, seen.Shares},
		{"access tables", now.Access, seen.Access},
	}
	// An application may name no access tables.
	return slices.DeleteFunc(groups, func(g TableGroup) bool { return g.Digest == "" && g.Seen == "" })
}
