package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"synod/internal/consortium/delegation"
)

// compareHistory adds the doubts about what the recovered ledgers lack or have gained.
func (r *review) compareHistory() {
	r.compareSeen()
	for _, floor := range r.known.Floors {
		isSame := func(other Floor) bool {
			return other.ServiceKey == floor.ServiceKey && other.Committed == floor.Committed
		}
		if floor.ServiceKey != r.offer.Key && !slices.ContainsFunc(r.known.Lacking, isSame) {
			r.demand(floor, r.offer.since(floor.ServiceKey))
		}
	}
	for _, floor := range r.known.Lacking {
		r.doubt(floor.Unproven(r.known.Lost(r.Recovery.Previous, floor, r.offer.Has)))
		if !r.offer.Has(floor.ServiceKey) {
			r.Dropped = appendNew(r.Dropped, floor.ServiceKey)
		}
	}
	for i, step := range r.steps {
		if i > 0 {
			r.demand(Floor{Anchor: step.Anchor(), Source: "with which an earlier recovery began"}, r.steps[i-1:i])
		}
		if !r.known.Signed && r.offer.IsMarkedAsCopy(step.ServiceKey) {
			r.doubt(finding(Copy, "a member has stated that the service %.64q is a copy, so it does not replace the original", step.ServiceKey))
		}
	}
	r.nameLostVotes()
	r.compareKeepers() // the rest depends on r.Lost
	r.compareTables()
	for _, vote := range r.takings() {
		r.doubt(r.compareVote(vote))
	}
}

// Unproven returns the loss of a floor that a proof has shown to be missing.
func (f Floor) Unproven(lost uint64) *Finding {
	return &Finding{Kind: Loss, Text: fmt.Sprintf("the node's history does not extend %s, %s", f.Committed, f.Source), Lost: lost}
}

// takings returns the member's votes that take a right away. A host gains nothing by dropping the others.
func (r *review) takings() []Vote {
	return slices.DeleteFunc(slices.Clone(r.votes), func(v Vote) bool { return len(v.Actions) == 0 })
}

// nameLostVotes adds to the first loss which of the member's decisions it undoes.
func (r *review) nameLostVotes() {
	var lost []string
	for _, step := range r.steps {
		for _, vote := range r.seenBefore(step).Passed {
			if len(vote.Actions) > 0 && vote.After.SeqNo >= step.Previous.Last.SeqNo {
				lost = append(lost, vote.describe())
			}
		}
	}
	loss := r.Find(Loss)
	if loss != nil && len(lost) > 0 {
		loss.Text += ", with your vote for " + strings.Join(lost, ", and for ")
	}
}

// compareKeepers is needed because a keeper has a record of its own. A host could have it sign one fork, and its member another.
func (r *review) compareKeepers() {
	if r.known.Signed {
		return // one more signature gives no fork a majority
	}
	for _, k := range r.offer.keepersOf(r.known.Members) {
		signed := k.Signed.ServiceKey
		if signed != "" && signed != r.offer.Key {
			r.demand(NewFloor(signed, k.Signed.Root, "which your keeper has approved"), r.offer.since(signed))
		}
		if k.State == delegation.Silent && signed != r.offer.Key {
			r.doubt(finding(SilentKeeper, "you have a keeper that does not report to this service, and it may have signed another recovery: start it, or read its log"))
		}
	}
}

// compareVote goes by the digests alone. A recovery drops open proposals, and the next decision deletes them.
func (r *review) compareVote(vote Vote) *Finding {
	if r.Lost == 0 && vote.mayHavePassed(r.ChangedNames()) {
		return vote.finding(UnseenResult, "have not seen its result: it can explain the changes, but so can another proposal")
	}
	return vote.finding(OwnVote, "this ledger does not show that it has passed: the deciding vote may have been cut off")
}

// compareSeen demands all that the member has seen committed, and collects its votes. After recoveries in which
// it has taken no part, its newest anchor is from before the known key.
func (r *review) compareSeen() {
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
		for _, tx := range seen.OtherViews {
			r.demand(NewFloor(step.Previous.ServiceKey, tx, ""), later)
		}
		dropped := r.droppedSuccessors(seen, later)
		for n, key := range dropped {
			floor := NewFloor(key, r.known.seenOf(key).newest(), "")
			floor.Before = dropped[:n]
			r.demand(floor, nil)
		}
		r.votes = append(r.votes, seen.Votes...)
		r.SeenAt = cmp.Or(r.SeenAt, seen.At)
	}
}

// droppedSuccessors returns the keys that the member has seen follow one, unless they lead to one of the later recoveries.
// Its record has only those that it has signed.
func (r *review) droppedSuccessors(seen *Seen, later []founded) []string {
	var keys []string
	for key := seen.ReplacedBy; key != "" && !slices.Contains(keys, key); key = r.known.seenOf(key).ReplacedBy {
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
		fork.Lost = r.known.Lost(r.Recovery.Previous, floor, r.offer.Has)
		r.doubt(fork)
		r.Dropped = appendNew(r.Dropped, floor.ServiceKey)
		return
	}
	for _, step := range slices.Backward(later) {
		loss := step.Previous.Lacks(floor.Anchor)
		if loss == nil {
			continue
		}
		loss.Lost = r.known.Lost(step.Previous, floor, r.offer.Has)
		text := loss.Error()
		if floor.Source != "" {
			text = fmt.Sprintf("the ledger that ends at %s lacks %s, %s", loss.Last, floor.Committed, floor.Source)
		}
		r.doubt(&Finding{Kind: Loss, Text: text, Lost: loss.Lost})
		return
	}
}
