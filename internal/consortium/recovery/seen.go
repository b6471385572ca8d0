package recovery

import (
	"cmp"
	"time"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/store/founding"
)

// Known is all that a recovery is compared with, besides the member's policy. Keys are fingerprints.
type Known struct {
	// Key is the lost service's. The review covers each recovery since.
	Key    string           `json:"key"`
	Seen   map[string]*Seen `json:"seen"` // by key
	Floors []Floor          `json:"-"`
	// Losses are those that the caller has found with proofs, which only an open service gives.
	Losses   []Finding `json:"-"`
	Hardware bool      `json:"hardware"` // the service has ever run on hardware

	Hosts []string `json:"hosts"` // who may vouch for a virtual node
	Own   []string `json:"own"`   // the member's own keys
	// Members has those for whom a person acts. Their keepers sign in the same names.
	Members []synod.MemberID `json:"members"`
	// Named says that the member has got the new key in a way that it trusts.
	Named bool `json:"named"`
	// Signed says that a majority has signed the succession to the new key.
	Signed bool `json:"-"`
}

// Floor is a transaction that the history must contain, under the key that has signed it.
type Floor struct {
	*founding.Anchor
	// Source ends a sentence about a loss, such as "which your trust file demands". It may be empty.
	Source string
}

// NewFloor returns the floor for a signed root.
func NewFloor(key string, root synod.TxID, source string) Floor {
	return Floor{&founding.Anchor{ServiceKey: key, Committed: root}, source}
}

// Recall fills Seen with what a review of the offer can use.
func (k *Known) Recall(offer *Offer, load func(key string) (*Seen, error)) error {
	k.Seen = map[string]*Seen{}
	reached := false
	for _, key := range offer.Path() {
		err := k.RecallFrom(key, load)
		if err != nil {
			return err
		}
		seen := k.Seen[key]
		reached = reached || key == k.Key
		if reached && seen.Anchor != nil && seen.JoinPolicy != nil && !seen.isOnlyApproved() {
			break
		}
	}
	for _, floor := range k.Floors {
		err := k.RecallFrom(floor.ServiceKey, load)
		if err != nil {
			return err
		}
	}
	for _, keeper := range offer.keepersOf(k.Members) {
		if keeper.Signed.ServiceKey == "" {
			continue
		}
		err := k.RecallFrom(keeper.Signed.ServiceKey, load)
		if err != nil {
			return err
		}
	}
	return nil
}

// RecallFrom adds a key to Seen. It also loads the keys that have replaced it, because a host can leave them out of its offer.
func (k *Known) RecallFrom(key string, load func(key string) (*Seen, error)) error {
	for k.Seen[key] == nil {
		seen, err := load(key)
		if err != nil {
			return err
		}
		k.Seen[key] = seen
		key = cmp.Or(seen.ReplacedBy, key)
	}
	return nil
}

// Seen is what a member's trusted state has about one key of a service. Each field may be empty.
type Seen struct {
	// Anchor has the digests of the tables, and JoinPolicy the newest committed join policy.
	Anchor     *founding.Anchor `json:"anchor,omitempty"`
	JoinPolicy *attest.Policy   `json:"join_policy,omitempty"`
	// JoinPolicyOutdated says that the member has seen a later digest, but could not read that policy. A host can cause that.
	JoinPolicyOutdated bool `json:"join_policy_outdated,omitempty"`
	// Committed is the newest transaction that any connection has verified. It can be later than the anchor.
	Committed synod.TxID `json:"committed,omitzero"`
	// Latest has the digests that any connection has seen last. The anchor follows only the member's own acts.
	Latest founding.Digests `json:"latest,omitzero"`
	// At is when the state last advanced.
	At    time.Time `json:"at,omitzero"`
	Votes []Vote    `json:"votes,omitempty"`
	// Passed has the last votes that the member has seen pass. They only put a loss into words.
	Passed []Vote `json:"passed,omitempty"`
	// ReplacedBy is the key to which a trust file has led the member from this one.
	ReplacedBy string `json:"replaced_by,omitempty"`
}

// newest returns the newest transaction that the member has seen committed.
func (s *Seen) newest() synod.TxID {
	if s.Anchor != nil && s.Anchor.Committed.SeqNo > s.Committed.SeqNo {
		return s.Anchor.Committed
	}
	return s.Committed
}

// isOnlyApproved reports whether the member has never seen the service open. Its join policy is then a copy from the key before.
func (s *Seen) isOnlyApproved() bool {
	return s.Anchor != nil && s.newest().SeqNo < s.Anchor.Since
}

// Vote is a member's own yes vote to remove or replace a member, a user, code or a machine. The member has not
// seen its result, so a host could drop the deciding ballot unnoticed.
type Vote struct {
	Proposal string `json:"proposal"`
	// Actions has the names of the actions that remove or replace.
	Actions []string `json:"actions"`
	// After was committed before the ballot, so a ledger that ends there lacks the vote.
	After synod.TxID `json:"after,omitzero"`
}
