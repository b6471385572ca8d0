//go:build js && wasm

package main

import (
	"maps"
	"slices"

	"synod/internal/consortium/recovery"
	"synod/internal/consortium/servicefile"
	"synod/internal/crypto/attest"
	"synod/internal/store/founding"
)

// allSeen is the browser's trusted state, by a service's key.
type allSeen map[string]struct {
	recovery.Seen
	// Stored stands for the baseline of a key that has none yet.
	Stored *recovery.Stored `json:"stored"`
	// Before has the keys that the pin had earlier, oldest first.
	Before []string `json:"before"`
	// Imported is learned.Imported.
	Imported *servicefile.File `json:"imported"`
}

// baselineOf adds what a key inherits.
func (all allSeen) baselineOf(key string) recovery.Baseline {
	b := all.ownBaseline(key)
	for _, earlier := range slices.Backward(all[key].Before) {
		b.Inherit(earlier, all.ownBaseline(earlier))
	}
	return b
}

func (all allSeen) ownBaseline(key string) recovery.Baseline {
	seen := all[key]
	if seen.Stored == nil {
		return seen.Baseline
	}
	return seen.Stored.Baseline(seen.Anchor, seen.Votes)
}

// baselineChange has one of its fields after Key.
type baselineChange struct {
	Seen allSeen `json:"seen"`
	Key  string  `json:"key"`

	Shown *struct {
		JoinPolicy *attest.Policy   `json:"joinPolicy"`
		Tables     founding.Digests `json:"tables"`
	} `json:"shown"`
	Access *founding.Watch `json:"access"`
	Roles  *struct {
		ID     string   `json:"id"`
		Before []string `json:"before"`
		After  []string `json:"after"`
	} `json:"roles"`
	Vote     *recovery.Vote     `json:"vote"`
	Approved *recovery.Baseline `json:"approved"`
	Lift     string             `json:"lift"`
}

// changeBaseline returns the baselines to save, by key. A browser verifies no ballots, so after its first visit only
// an approval changes the rules that it accepts.
func changeBaseline(_ *round, in baselineChange) (map[string]*recovery.Baseline, error) {
	b := in.Seen.baselineOf(in.Key)
	changed := map[string]*recovery.Baseline{in.Key: &b}
	switch {
	case in.Shown != nil:
		b.See(in.Shown.JoinPolicy, in.Shown.Tables.JoinPolicy)
		b.Begin(in.Shown.Tables)
	case in.Access != nil:
		b.SeeAccess(in.Access)
	case in.Roles != nil:
		b.SeeRoles(in.Roles.ID, in.Roles.Before, in.Roles.After)
	case in.Vote != nil:
		b.Vote(*in.Vote)
	case in.Approved != nil:
		b.Approve(*in.Approved)
	default:
		for key, seen := range in.Seen {
			if slices.Contains(seen.Before, in.Key) || slices.Contains(seen.Baseline.Keys, in.Key) {
				changed[key] = new(in.Seen.baselineOf(key))
			}
		}
		return changed, recovery.Lift(in.Lift, slices.Collect(maps.Values(changed))...)
	}
	return changed, nil
}
