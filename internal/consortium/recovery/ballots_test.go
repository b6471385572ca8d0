package recovery_test

import (
	"testing"

	"synod"
	"synod/internal/consortium/majority"
	"synod/internal/consortium/recovery"
	"synod/internal/lab/recoveries"
	"synod/internal/store/founding"
)

// The member has voted in the first service, has missed its recovery, and has an anchor of the second service.
func TestCarriedVoteIsSettledOnlyByItsBallotsAndItsEffect(t *testing.T) {
	passed := []majority.Decision{{Proposal: recoveries.ProposalID}}
	explained := map[synod.SeqNo]map[string]string{30: {founding.GroupUsers: "u"}}
	for name, c := range map[string]struct {
		sinceVote *majority.Answer
		doubt     bool
	}{
		"it has passed":                          {&majority.Answer{Decisions: passed, Digests: explained}, false},
		"it was rejected":                        {&majority.Answer{Rejected: []string{recoveries.ProposalID}}, false},
		"the recovery has cut the deciding vote": {&majority.Answer{Digests: explained}, true},
		"a forger has undone the effect":         {&majority.Answer{Decisions: passed}, true},
		"the node withholds the ballots":         {nil, true},
	} {
		s := recoveries.NewScene(true)
		first, second := s.Known.Key, s.ServiceKey
		s.Seen.Anchor.Root = "root"
		vote := recovery.VoteFor(recoveries.ProposalID, []byte(recoveries.Proposal), nil)
		vote.Service = first
		anchor := *s.Seen.Anchor
		anchor.ServiceKey = second
		anchor.Committed.SeqNo = 20
		anchor.Tables = s.Again().Tables
		s.Known.Key = second
		s.Known.Seen[second] = &recovery.Seen{Anchor: &anchor, JoinPolicy: s.Seen.JoinPolicy, Votes: []recovery.Vote{*vote}}
		s.Known.Explain = func(q majority.Question) *majority.Answer {
			if q.Anchors[0].ServiceKey == first && q.Anchors[len(q.Anchors)-1] == &anchor {
				return c.sinceVote
			}
			return &majority.Answer{Digests: explained}
		}
		verdict := s.Review()
		if verdict.Refusal != nil || (verdict.Find(recovery.OwnVote) != nil) != c.doubt {
			t.Errorf("%s: got the refusal %v and the doubts %v, want a doubt about the vote: %t", name, verdict.Refusal, verdict.Doubts, c.doubt)
		}
	}
}
