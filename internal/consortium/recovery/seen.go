package recovery

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"synod"
	"synod/internal/consortium/majority"
	"synod/internal/store/founding"
)

// Known is all that a recovery is compared with, besides the member's policy. Keys are fingerprints.
type Known struct {
	// Key is the lost service's. The review covers each recovery since.
	Key    string           `json:"key"`
	Seen   map[string]*Seen `json:"seen"` // by key
	Floors []Floor          `json:"-"`
	// Lacking has the floors that the history lacks by a proof.
	Lacking []Floor `json:"-"`
	// Earlier has the keys that Key has replaced, by the member's record or by signed successions.
	Earlier  []string `json:"-"`
	Hardware bool     `json:"hardware"` // the service has ever run on hardware
	// Lineage has the keys that the member knows as this service's. A share must name one of them, or a proven successor.
	Lineage []string `json:"lineage"`
	// Accepted has the findings that the member has accepted in an earlier step of this recovery; see Verdict.Settles.
	Accepted []string `json:"accepted"`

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
	// Before has the earlier keys of the same history. It may be empty.
	Before []string
}

// NewFloor returns the floor for a signed root.
func NewFloor(key string, root synod.TxID, source string) Floor {
	return Floor{Anchor: &founding.Anchor{ServiceKey: key, Committed: root}, Source: source}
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
		if reached && seen.Anchor != nil && !seen.isOnlyApproved() {
			break
		}
	}
	keys := append([]string{offer.Key, k.Key}, k.Earlier...)
	for _, floor := range slices.Concat(k.Floors, k.Lacking) {
		keys = append(keys, floor.ServiceKey)
		keys = append(keys, slices.DeleteFunc(slices.Clone(floor.Before), offer.Has)...)
	}
	for _, keeper := range offer.keepersOf(k.Members) {
		if keeper.Signed.ServiceKey != "" {
			keys = append(keys, keeper.Signed.ServiceKey)
		}
	}
	for _, key := range slices.DeleteFunc(keys, func(key string) bool { return key == "" }) { // a count of losses has no Key
		err := k.RecallFrom(key, load)
		if err != nil {
			return err
		}
	}
	lost := k.seenOf(k.Key)
	if !lost.isOnlyApproved() || len(lost.Baseline.Keys) == 0 {
		return nil
	}
	// The earlier service may have gone on after the member's approval, and have banned more.
	return k.RecallFrom(lost.Baseline.Keys[len(lost.Baseline.Keys)-1], load)
}

// baselineKey returns the key of the member's newest baseline up to the known key. No offer has a say in it.
func (k *Known) baselineKey() string {
	newest := k.Key
	if k.seenOf(newest).Baseline.IsKnown() {
		return newest
	}
	for _, key := range k.Earlier {
		seen, best := k.seenOf(key), k.seenOf(newest)
		if seen.Baseline.IsKnown() && (!best.Baseline.IsKnown() || seen.newest().SeqNo > best.newest().SeqNo) {
			newest = key
		}
	}
	return newest
}

// baseline returns the one of baselineKey, with the bans of all other keys, such as those that a restore drops.
func (k *Known) baseline() Baseline {
	key := k.baselineKey()
	b := k.seenOf(key).Baseline
	if key != k.Key {
		b.Keys = appendNew(slices.Clip(b.Keys), key)
	}
	for _, other := range slices.Sorted(maps.Keys(k.Seen)) {
		b.AddBans(k.seenOf(other).Baseline)
	}
	return b
}

func (k *Known) seenOf(key string) *Seen { return cmp.Or(k.Seen[key], &Seen{}) }

// Lost counts what a ledger loses of a floor that it lacks. isKept reports whether the ledger's history has had a key.
func (k *Known) Lost(ledger *founding.Previous, floor Floor, isKept func(key string) bool) uint64 {
	history := k.seenOf(floor.ServiceKey).anchors()
	// Most floors are only a transaction's ID. An anchor of the same history knows better where that has branched off.
	isLacking := func(a *founding.Anchor) bool { return ledger.Lacks(a) != nil }
	if floor.Statement != "" || !slices.ContainsFunc(history, isLacking) {
		history = append(history, floor.Anchor)
	}
	if isKept(floor.ServiceKey) {
		return ledger.Lost(floor.Committed, history...)
	}
	for _, key := range append(slices.Clone(floor.Before), floor.ServiceKey) {
		if isKept(key) {
			continue
		}
		history = append(history, k.seenOf(key).anchors()...)
		showsStart := func(a *founding.Anchor) bool { return a.ServiceKey == key && a.Statement != "" }
		if !slices.ContainsFunc(history, showsStart) {
			history = append(history, founding.Dropped(key))
		}
	}
	return ledger.Lost(floor.Committed, history...)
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
	// Anchor has the digests of the tables at the member's last act.
	Anchor   *founding.Anchor `json:"anchor,omitempty"`
	Baseline Baseline         `json:"baseline,omitzero"`
	// JoinPolicyOutdated says that the member has seen a later digest than Baseline.ShownDigest, but could not read that policy. A host can cause that.
	JoinPolicyOutdated bool `json:"join_policy_outdated,omitempty"`
	// Committed is the newest transaction that any connection has verified. It can be later than the anchor.
	Committed synod.TxID `json:"committed,omitzero"`
	// OtherViews has such transactions of other views. Committed does not stand for them, because a resume may have dropped them.
	OtherViews []synod.TxID `json:"-"`
	// Latest is what any connection has seen last. Anchor follows only the member's own acts.
	Latest *founding.Anchor `json:"latest,omitempty"`
	// At is when the state last advanced.
	At    time.Time `json:"at,omitzero"`
	Votes []Vote    `json:"votes,omitempty"`
	// Passed has the last votes that the member has seen pass. They only put a loss into words.
	Passed []Vote `json:"passed,omitempty"`
	// ReplacedBy is the key to which a trust file has led the member from this one.
	ReplacedBy string `json:"replaced_by,omitempty"`
	// Accepted has each member's Known.Accepted for the recovery that has made this key.
	Accepted map[synod.MemberID][]string `json:"-"`
}

// anchors returns Anchor, and Latest if that is later.
func (s *Seen) anchors() []*founding.Anchor {
	switch {
	case s.Anchor == nil && s.Latest == nil:
		return nil
	case s.Anchor == nil:
		return []*founding.Anchor{s.Latest}
	case s.Latest == nil || s.Latest.Committed.SeqNo <= s.Anchor.Committed.SeqNo:
		return []*founding.Anchor{s.Anchor}
	}
	return []*founding.Anchor{s.Anchor, s.Latest}
}

// newest returns the newest transaction that the member has seen committed.
func (s *Seen) newest() synod.TxID {
	if s.Anchor != nil && s.Anchor.Committed.SeqNo > s.Committed.SeqNo {
		return s.Anchor.Committed
	}
	return s.Committed
}

// isOnlyApproved reports whether the member has never seen the service open.
func (s *Seen) isOnlyApproved() bool {
	return s.Anchor != nil && s.newest().SeqNo < s.Anchor.Since
}

// Vote is a member's own yes vote to remove or replace a member, a user, code or a machine, or to change the join policy.
// The member has not seen its result, so a host could drop the deciding ballot unnoticed.
type Vote struct {
	Proposal string `json:"proposal"`
	// Actions has the names of the actions that remove or replace.
	Actions []string `json:"actions"`
	// After was committed before the ballot, so a ledger that ends there lacks the vote.
	After synod.TxID `json:"after,omitzero"`

	// Votes that releases up to 0.5.0 have saved lack these.

	// Service is the key of the service in which the member has voted.
	Service string `json:"service,omitempty"`
	// Changes has the removals and the changes of the join policy, with their arguments.
	Changes []majority.Action `json:"changes,omitempty"`
	// Unread says that the proposal withdraws a release whose code the member could not read, or that the node has withheld its text.
	Unread bool `json:"unread,omitempty"`
}
