package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"synod/internal/store/founding"
)

// compareTables is needed because whoever has the lost service's key can append to its ledger.
func (r *review) compareTables() {
	var anchor *founding.Anchor // the newest so far
	var digests []string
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
			if !g.HasChanged() || reissued {
				continue
			}
			r.Changed = appendNew(r.Changed, g.Name)
			if g.Name != groupJoinPolicy {
				digests = appendNew(digests, fmt.Sprintf("%s %.64q", g.Name, cmp.Or(g.Digest, "none")))
			}
		}
	}
	if len(digests) > 0 {
		changed := slices.DeleteFunc(slices.Clone(r.Changed), func(name string) bool { return name == groupJoinPolicy })
		r.doubt(&Finding{Kind: Tables, Text: r.describeChanges(changed), Details: strings.Join(digests, ", ")})
	}
	switch {
	case !slices.Contains(r.Changed, groupJoinPolicy):
	case r.Lost > 0 && hardware:
		r.doubt(finding(Machine, "this shorter ledger has another join policy than you saw last, so it may admit code or machines that members have removed"))
	default:
		r.doubt(finding(JoinPolicy, "the join policy has changed since you saw it last"))
	}
	if r.Recovery.Seen == nil {
		r.doubt(finding(NoState, "you have not seen the lost service on this device, so nothing shows whether the ledger was cut: compare %s with other members' records",
			r.Recovery.Previous.Last))
	}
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
		hasRead := seen.Latest != founding.Digests{}
		switch {
		case hasRead && (seen.Anchor == nil || seen.Anchor.Tables != seen.Latest):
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
type TableGroup struct{ Name, Digest, Seen string }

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
