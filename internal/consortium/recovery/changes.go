package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/sha256hex"
	"synod/internal/store/founding"
)

// base returns the index of the recovery that has replaced the key of the member's newest anchor up to the known key. A member
// who was away while others signed a recovery has only an older one. On hardware, that must be known to be of this service.
func (r *review) base() int {
	oldest := len(r.steps) - 1
	for i, step := range r.offer.recoveries[oldest:] {
		isSameService := i == 0 || slices.Contains(r.known.Earlier, step.Previous.ServiceKey) || !r.offer.IsOnHardware()
		if r.seenBefore(step).Anchor != nil && isSameService {
			return oldest + i
		}
	}
	return oldest
}

// compareTables is needed because whoever has the lost service's key can append to its ledger.
func (r *review) compareTables() {
	r.Changed = r.steps[0].changesSince(&founding.Anchor{Tables: r.baseline.Rules}, false)
	var anchor, latest *founding.Anchor // the newest so far
	hardware := r.baseline.IsKnown()
	for i, step := range slices.Backward(r.offer.recoveries[:r.base()+1]) {
		seen := r.seenBefore(step)
		if seen.Anchor != nil {
			anchor, latest = seen.Anchor, nil
		}
		if seen.Anchor != nil && seen.Anchor.ServiceKey == step.Previous.ServiceKey { // one of another key can refuse a ledger, but vouches for none
			r.Recovery.Seen = seen.Anchor
		}
		hardware = hardware || (anchor != nil && anchor.Hardware)
		// A ledger can match the anchor, and still undo what the member has read of since.
		if hardware && seen.Latest != nil && (r.Lost > 0 || len(seen.anchors()) == 2) {
			latest = seen.Latest
		}
		if i >= len(r.steps) {
			continue
		}
		// An opening issues new shares. If the recovery before this one is under review too, only it can have signed them, and
		// it could have had the member's share itself. The host of virtual nodes has the secret of any backup.
		reissued := (seen.Anchor == nil && (i < len(r.steps)-1 || !hardware)) || (r.Lost > 0 && r.isAllVirtual())
		r.Changed = slices.Concat(r.Changed, step.changesSince(anchor, reissued), step.changesSince(latest, reissued))
	}
	r.doubtTables()
	r.doubtJoinPolicy(hardware)
	if r.Recovery.Seen == nil {
		r.doubt(finding(NoState, "%s, so nothing shows whether the ledger was cut: compare %s with other members' records",
			r.seenBefore(r.steps[0]).describeWithoutAnchor(), r.Recovery.Previous.Last))
	}
}

// describeWithoutAnchor says how little a member has seen. Any verified connection records a transaction, but no anchor.
func (s *Seen) describeWithoutAnchor() string {
	if s.Committed.SeqNo == 0 {
		return "you have not seen the lost service on this device"
	}
	return "this device has seen the lost service only up to " + s.Committed.String() + ", and has no record of its rules from an act of yours"
}

// ChangedNames returns the names of the groups in Changed.
func (v *Verdict) ChangedNames() []string {
	var names []string
	for _, g := range v.Changed {
		names = appendNew(names, g.Name)
	}
	return names
}

func (r *review) doubtTables() {
	var names, digests []string
	for _, g := range r.Changed {
		if g.Name != groupJoinPolicy {
			names = appendNew(names, g.Name)
			digests = appendNew(digests, fmt.Sprintf("%s %.64q", g.Name, cmp.Or(g.Digest, "none")))
		}
	}
	slices.Sort(digests)
	if len(names) > 0 {
		r.doubt(&Finding{Kind: Tables, Text: r.describeChanges(names), Details: strings.Join(digests, ", ")})
	}
}

// doubtJoinPolicy names all that the member would allow by its consent.
func (r *review) doubtJoinPolicy(hardware bool) {
	added, removed := r.joinPolicyChanges()
	if slices.Contains(r.ChangedNames(), groupJoinPolicy) {
		doubt := finding(JoinPolicy, "the join policy has changed since you saw it last")
		if r.Lost > 0 && hardware {
			doubt = finding(Machine, "this shorter ledger has another join policy than you saw last, so it may admit code or machines that members have removed")
		}
		doubt.Details = doubt.Text // a ban that other members repeat meanwhile needs no second consent
		if removed != "" {
			doubt.Text += ". It no longer admits " + removed
		}
		r.doubt(doubt)
	}
	if added != "" { // an open service shows no join policy, so this is a doubt of its own
		r.doubt(finding(JoinPolicy, "the join policy admits more than you have allowed: %s", added))
	}
}

// joinPolicyChanges compares the recovered join policy with the allowed one, as the member's bans leave both.
func (r *review) joinPolicyChanges() (added, removed string) {
	if r.offer.JoinPolicy == nil || r.baseline.Allowed == nil {
		return "", ""
	}
	offered, _ := enforce(r.baseline.InForce(), r.offer.JoinPolicy)
	allowed, _ := enforce(r.baseline.InForce(), r.baseline.Allowed)
	additions := []string{List(bansBetween(offered, allowed))}
	if offered.NodeJoinPolicy != "" && offered.NodeJoinPolicy != allowed.NodeJoinPolicy {
		additions = append(additions, "code by the script with the SHA-256 "+sha256hex.Sum([]byte(offered.NodeJoinPolicy)))
	}
	if len(offered.Virtual.Measurements) > len(allowed.Virtual.Measurements) || len(offered.Virtual.HostData) > len(allowed.Virtual.HostData) {
		additions = append(additions, "further virtual nodes")
	}
	return strings.TrimPrefix(strings.Join(additions, ", "), ", "), List(bansBetween(allowed, offered))
}

// changesSince returns the groups that differ from those of an anchor, which may be nil. New shares are no change if the
// node takes only those of a secret that descends from the anchor's: a forger who has that secret needs no new one.
func (f founded) changesSince(anchor *founding.Anchor, reissued bool) []TableGroup {
	return slices.DeleteFunc(TableGroups(f.Tables, anchor), func(g TableGroup) bool {
		return !g.HasChanged() || (g.Name == groupShares && (reissued || f.Previous.HasLink(anchor)))
	})
}

// groupInWords has the groups of tables whose names say nothing to a member.
var groupInWords = map[string]string{groupRules: "settings", groupAccess: "access rights"}

// describeChanges returns a sentence about groups of tables.
func (r *review) describeChanges(groups []string) string {
	var names []string
	for _, group := range groups {
		names = append(names, "the "+cmp.Or(groupInWords[group], group))
	}
	last := len(names) - 1
	subject, verb := names[last], "have"
	switch {
	case last > 0:
		subject = strings.Join(names[:last], ", ") + " and " + subject
	case !strings.HasSuffix(subject, "s"):
		verb = "has"
	}
	return fmt.Sprintf("since %s, %s %s changed", r.describeVisit(), subject, verb)
}

// describeVisit names the moment of the anchor. A command that only reads advances the state's time, but not the anchor.
func (r *review) describeVisit() string {
	for _, step := range r.offer.recoveries {
		seen := r.seenBefore(step)
		switch {
		case seen.Anchor != nil && r.baseline.Lags(seen.Anchor.Tables):
			return "the last state that you or signed ballots have confirmed"
		case seen.Latest != nil && (seen.Anchor == nil || seen.Anchor.Tables != seen.Latest.Tables):
			return "your last visit as a member"
		case seen.Anchor != nil && seen.At.IsZero():
			return "your last visit"
		case seen.Anchor != nil:
			return "your last visit on " + seen.At.UTC().Format("2 January 2006 at 15:04 UTC")
		}
	}
	return "your last visit"
}

func appendNew(list []string, s string) []string {
	if slices.Contains(list, s) {
		return list
	}
	return append(list, s)
}

// TableGroup has the digest of a group of tables after a recovery, and the one that a member saw last.
type TableGroup struct {
	Name   string `json:"name"`
	Digest string `json:"digest"`
	Seen   string `json:"seen"`
}

// HasChanged is false if the member has seen no digest.
func (g TableGroup) HasChanged() bool { return g.Seen != "" && g.Seen != g.Digest }

const (
	groupConstitution = "constitution"
	groupMembers      = "members"
	groupJoinPolicy   = "join policy"
	groupRules        = "other rules"
	groupApplication  = "application"
	groupUsers        = "users"
	groupShares       = "shares"
	groupAccess       = "access tables"
)

// TableGroups sets a recovery's digests beside those of an anchor, which may be nil.
func TableGroups(now founding.Digests, anchor *founding.Anchor) []TableGroup {
	var seen founding.Digests
	if anchor != nil {
		seen = anchor.Tables
	}
	groups := []TableGroup{
		{groupConstitution, now.Constitution, seen.Constitution},
		{groupMembers, now.Members, seen.Members},
		{groupJoinPolicy, now.JoinPolicy, seen.JoinPolicy},
		{groupRules, now.Rules, seen.Rules},
		{groupApplication, now.Application, seen.Application},
		{groupUsers, now.Users, seen.Users},
		{groupShares, now.Shares, seen.Shares},
		{groupAccess, now.Access, seen.Access},
	}
	// An application may name no access tables.
	return slices.DeleteFunc(groups, func(g TableGroup) bool { return g.Digest == "" && g.Seen == "" })
}
