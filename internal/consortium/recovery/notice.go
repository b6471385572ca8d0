package recovery

import (
	"slices"

	"synod/internal/store/tables"
)

// isAllVirtual reports whether nothing that the member knows, and no recovery, has been on hardware.
func (r *review) isAllVirtual() bool {
	for _, seen := range r.known.Seen {
		if seen != nil && seen.Anchor != nil && seen.Anchor.Hardware {
			return false
		}
	}
	byFloor := slices.ContainsFunc(r.known.Floors, func(f Floor) bool { return f.Hardware })
	byNode := slices.ContainsFunc(r.offer.recoveries, func(f founded) bool { return f.row.Evidence.OnHardware() })
	return !r.known.Hardware && !r.baseline.IsKnown() && !byFloor && !byNode
}

// makeNotices is for virtual nodes that have lost nothing. Their host can read and forge all anyway, so a doubt
// that honest use raises would protect nobody.
//
// It does not ask for a Proof, because Accept does. So a member who comes before the host's statement waits for it.
func (r *review) makeNotices() {
	doubts := r.Doubts
	r.Doubts = nil
	for _, d := range doubts {
		switch d.Kind {
		case Tables, JoinPolicy, SilentKeeper, NoState:
			r.notice(&d)
		case OwnVote, UnseenResult: // see below
		default:
			r.doubt(&d)
		}
	}
	for _, vote := range r.takings() {
		r.askNodeAbout(vote)
	}
	for _, id := range Settles(r.Doubts) { // the node's word can make a doubt of another kind than the digests have
		r.Settles = appendNew(r.Settles, id)
	}
}

// askNodeAbout leaves a doubt only for an undecided removal. The digests cannot tell that from a rejected one.
func (r *review) askNodeAbout(vote Vote) {
	byDigests := r.compareVote(vote)
	state := r.offer.Proposals[vote.Proposal]
	undecided := state == tables.ProposalOpen || state == tables.ProposalDropped
	unknown := r.offer.Proposals == nil && byDigests.Kind == OwnVote
	switch {
	case vote.removes() && (undecided || unknown):
		r.doubt(vote.finding(OwnVote, "this ledger does not show that it has passed: if you still want it, propose it again after the recovery"))
	case undecided:
		r.notice(vote.finding(OwnVote, "it was not decided: if you still want it, propose it again after the recovery"))
	case state == tables.ProposalAccepted:
		r.notice(vote.finding(UnseenResult, "the node says that it has passed"))
	case state != "":
		r.notice(vote.finding(UnseenResult, "the node says that it has ended without effect"))
	case byDigests.Kind == OwnVote:
		r.notice(vote.finding(OwnVote, "the node no longer lists it, and nothing since your last visit shows its effect: after the recovery, check whether it has passed"))
	default:
		r.notice(byDigests)
	}
}
