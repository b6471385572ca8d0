package recovery

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"synod/internal/consortium/majority"
	"synod/internal/crypto/attest"
	"synod/internal/store/founding"
)

// Baseline is what a member accepts of a service on hardware. A host with a former node's keys can pose as the open
// service. So that service's word only adds bans, and all else needs the member's consent or signed ballots.
//
// Each key of the service has its own, which begins as a copy of the one before. So a copy of the service never
// changes the original's. The zero value knows nothing.
type Baseline struct {
	// Keys has the earlier keys of the service, oldest first.
	Keys []string `json:"earlier_keys,omitempty"`
	// Rules has the digests of the constitution, the members and the join policy, from the member's first act on.
	Rules founding.Digests `json:"rules,omitzero"`
	// Allowed admits the machines that may get the member's share, unless they are banned. It may be nil.
	Allowed *attest.Policy `json:"allowed,omitempty"`
	// Bans only grows. A ban that the member has lifted stays, so that an older copy cannot bring it back.
	Bans []Ban `json:"bans,omitempty"`
	// Voted has the proposals whose bans are in Bans.
	Voted []string `json:"voted,omitempty"`
	// Shown is the join policy that the service has shown last, or nil. What the next one lacks is banned.
	Shown       *attest.Policy `json:"shown,omitempty"`
	ShownDigest string         `json:"shown_digest,omitempty"`
	// Access is what the service has shown last, or nil. Virtual nodes have only this, the removals in Bans, and Keys.
	Access *Access `json:"access,omitempty"`
}

func (b *Baseline) hasRules() bool { return b.Rules != founding.Digests{} }

// IsKnown reports whether the member has seen the service on hardware.
func (b *Baseline) IsKnown() bool { return b.hasRules() || b.Shown != nil }

// Lags reports whether the service has shown rules that the baseline has not accepted.
func (b *Baseline) Lags(tables founding.Digests) bool {
	return b.hasRules() && b.Rules != rulesIn(tables)
}

func rulesIn(tables founding.Digests) founding.Digests {
	return founding.Digests{Constitution: tables.Constitution, Members: tables.Members, JoinPolicy: tables.JoinPolicy}
}

// See takes the join policy of the open service.
func (b *Baseline) See(policy *attest.Policy, digest string) {
	if b.Shown != nil {
		b.ban(bansBetween(b.Shown, policy), "")
	}
	b.Shown, b.ShownDigest = policy, digest
	if !b.hasRules() || (b.Allowed == nil && digest == b.Rules.JoinPolicy) {
		b.Allowed = policy
	}
}

// Rewind is for a member who has accepted a loss. What the older join policy lacks is not banned.
func (b *Baseline) Rewind() { b.Shown, b.ShownDigest = nil, "" }

// Begin takes the service's word for its rules, but only at the member's first act.
func (b *Baseline) Begin(tables founding.Digests) {
	if b.hasRules() {
		return
	}
	b.Accept(tables, nil)
	if b.ShownDigest == tables.JoinPolicy {
		b.Allowed = b.Shown
	}
}

// Accept takes rules to which the member has consented, or which signed ballots explain.
func (b *Baseline) Accept(tables founding.Digests, allowed *attest.Policy) {
	b.Rules, b.Allowed = rulesIn(tables), allowed
}

// Vote takes the bans of the member's own yes, whatever the vote's result. It allows nothing: the service has shown the text.
func (b *Baseline) Vote(v Vote) {
	if slices.Contains(b.Voted, v.Proposal) || (!changesJoinPolicy(v.Changes) && !v.Unread) {
		return
	}
	b.Voted = append(slices.Clip(b.Voted), v.Proposal)
	if v.Unread {
		b.ban([]Ban{{Kind: banUnread, Value: v.Proposal}}, v.Proposal)
	}
	var removed []majority.Action // so that code counts even if no policy here has it
	for _, a := range v.Changes {
		kind, removes := strings.CutPrefix(a.Name, "remove_")
		if removes {
			removed = append(removed, majority.Action{Name: "add_" + kind, Args: a.Args})
		}
	}
	for _, known := range []*attest.Policy{b.Allowed, b.Shown} {
		before := policyAfter(known, removed)
		b.ban(bansBetween(before, policyAfter(before, v.Changes)), v.Proposal)
	}
}

// Readmits returns the bans in force that a proposal would undo.
func (b *Baseline) Readmits(v Vote) []Ban {
	banned, _ := enforce(b.InForce(), policyAfter(b.Shown, nil))
	after := policyAfter(banned, v.Changes)
	return liftable(admittedBy(b.InForce(), after), after)
}

// ban adds bans, or renews those that the member has lifted.
func (b *Baseline) ban(bans []Ban, proposal string) {
	b.Bans = slices.Clone(b.Bans)
	for _, ban := range bans {
		if !slices.ContainsFunc(b.Bans, ban.isSame) {
			ban.Proposal = proposal
			b.Bans = append(b.Bans, ban)
		}
		for i, old := range b.Bans {
			isUnlisted := ban.Kind == banOtherChips && old.Kind == banChip && !strings.Contains(ban.Limit, old.Value)
			if old.isLifted() && (old.isSame(ban) || isUnlisted) {
				b.Bans[i].Turn++
				b.Bans[i].Proposal = proposal
			}
		}
	}
}

// InForce returns the bans of machines and code that the member has not lifted.
func (b *Baseline) InForce() []Ban {
	var bans []Ban
	liftedChips := ""
	for _, ban := range b.Bans {
		switch {
		case ban.isRemoval():
		case !ban.isLifted():
			bans = append(bans, ban)
		case ban.Kind == banChip:
			liftedChips += " " + ban.Value
		}
	}
	for i := range bans {
		if bans[i].Kind == banOtherChips {
			bans[i].Limit += liftedChips
		}
	}
	slices.SortFunc(bans, compareBans)
	return bans
}

// Contradicted returns the bans that the service has not carried out, or has undone. open has its open proposals.
func (b *Baseline) Contradicted(open []string) []Ban {
	bans := slices.DeleteFunc(b.InForce(), func(ban Ban) bool { return slices.Contains(open, ban.Proposal) })
	unread := slices.DeleteFunc(slices.Clone(bans), func(ban Ban) bool { return ban.Kind != banUnread })
	shown := policyAfter(b.Shown, nil)
	return append(liftable(admittedBy(bans, shown), shown), unread...)
}

// Lift ends the bans with a Name, or that of one chip among the other chips. It is the only way in which a ban ends.
//
// all has the baselines of a service's keys. Each of them gets the lift, whichever has had the ban.
func Lift(name string, all ...*Baseline) error {
	var known Baseline
	for _, b := range all {
		known.merge(b.Bans)
	}
	named := slices.DeleteFunc(slices.Clone(known.Bans), func(ban Ban) bool { return !strings.EqualFold(ban.Name(), name) })
	key, isRecovery := strings.CutPrefix(name, banRecovery+":")
	isOfOtherChips := func(ban Ban) bool { return ban.Kind == banOtherChips }
	switch {
	case len(named) > 0:
	case isRecovery:
		named = []Ban{{Kind: banRecovery, Value: key}}
	case chipID.MatchString(name) && slices.ContainsFunc(known.InForce(), isOfOtherChips):
		named = []Ban{{Kind: banChip, Value: strings.ToLower(name)}}
	default:
		return fmt.Errorf("this machine knows no ban with the name %.400q. Its bans of this service are %q", name, Names(slices.Concat(known.InForce(), known.Removals())))
	}
	for i, ban := range named {
		if !ban.isLifted() {
			named[i].Turn++
		}
	}
	for _, b := range all {
		b.merge(named)
	}
	return nil
}

// chipID matches what snp.Report.Chip returns.
var chipID = regexp.MustCompile(`^(?i:[0-9a-f]{16}|[0-9a-f]{128})$`)

func (b *Baseline) hasLifted(ban Ban) bool {
	return slices.ContainsFunc(b.Bans, func(own Ban) bool { return own.isSame(ban) && own.isLifted() })
}

// AddBans takes the bans in force of another baseline, but not those that this one has lifted since.
func (b *Baseline) AddBans(other Baseline) {
	b.merge(slices.DeleteFunc(slices.Clone(other.Bans), Ban.isLifted))
}

func (b *Baseline) merge(bans []Ban) {
	b.Bans = slices.Clone(b.Bans)
	index := map[Ban]int{} // years of removals make a long list
	for i, ban := range b.Bans {
		index[ban.subject()] = i
	}
	for _, ban := range bans {
		i, isKnown := index[ban.subject()]
		switch {
		case !isKnown:
			index[ban.subject()] = len(b.Bans)
			b.Bans = append(b.Bans, ban)
		case ban.Turn > b.Bans[i].Turn:
			ban.Key = cmp.Or(ban.Key, b.Bans[i].Key)
			b.Bans[i] = ban
		default:
			b.Bans[i].Key = cmp.Or(b.Bans[i].Key, ban.Key)
		}
	}
}

// Inherit takes from the baseline of an earlier key. The first call must be for the newest of these.
func (b *Baseline) Inherit(key string, earlier Baseline) {
	if b.Access == nil && earlier.Access != nil {
		b.Access = earlier.Access
		b.merge(slices.DeleteFunc(slices.Clone(earlier.Bans), func(ban Ban) bool { return !ban.isRemoval() })) // with their lifts
	}
	if b.IsKnown() || !earlier.IsKnown() {
		b.AddBans(earlier)
		return
	}
	own := *b
	*b = earlier
	b.Access = own.Access
	b.Keys = appendNew(slices.Clip(earlier.Keys), key)
	b.Voted = slices.Concat(earlier.Voted, own.Voted)
	b.merge(own.Bans)
}

// Approve takes the baseline of an Approval for this key.
func (b *Baseline) Approve(approved Baseline) {
	own := *b
	*b = approved
	b.Access = cmp.Or(own.Access, approved.Access)
	if approved.Shown == nil && own.Rules == approved.Rules { // an earlier step has read the join policy, which an open service does not offer
		b.Shown, b.ShownDigest = own.Shown, own.ShownDigest
	}
	b.Voted = slices.Compact(slices.Sorted(slices.Values(slices.Concat(approved.Voted, own.Voted))))
	b.merge(own.Bans)
}

// Stored is what a member's state has had in place of a baseline, up to 0.6.0.
type Stored struct {
	JoinPolicy       *attest.Policy `json:"join_policy,omitempty"`
	JoinPolicyDigest string         `json:"join_policy_digest,omitempty"`
	// FormerPolicies has the join policies before that, oldest first.
	FormerPolicies []*attest.Policy `json:"former_policies,omitempty"`
}

// Baseline returns the baseline of such a state. anchor may be nil. These releases took a later join policy for the end of a ban.
func (s Stored) Baseline(anchor *founding.Anchor, votes []Vote) Baseline {
	var b Baseline
	if s.JoinPolicy != nil && !isOfVirtualNodes(s.JoinPolicy) {
		for _, former := range s.FormerPolicies {
			b.ban(bansBetween(former, s.JoinPolicy), "")
		}
		b.See(s.JoinPolicy, s.JoinPolicyDigest)
	}
	if anchor != nil && anchor.Hardware {
		b.Accept(anchor.Tables, b.Allowed)
	}
	for _, v := range votes {
		b.Vote(v)
	}
	return b
}

func isOfVirtualNodes(p *attest.Policy) bool {
	return len(p.SNP.TCBVersions)+len(p.TDX.Measurements) == 0
}
