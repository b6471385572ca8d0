package founding

import (
	"slices"

	"synod"
	"synod/internal/store/tables"
	"synod/receipt"
)

// The groups of tables in a Watch.
const (
	GroupConstitution = "constitution"
	GroupMembers      = "members"
	GroupJoinPolicy   = "join_policy"
	GroupApplication  = "application"
	GroupNodes        = "nodes"
	GroupRequests     = "requests" // members' proposals and ballots; not from nodes up to 0.3.0
)

// Watch is the response to GET /node/watch. All of it describes one committed state, and Root ties
// that state to one history.
type Watch struct {
	Root   *receipt.SignedRoot `json:"root"`
	Anchor Anchor              `json:"anchor"`
	// Written has the last transaction that wrote to each table, by group and table. Unlike a
	// digest, it also shows a change that was undone.
	Written map[string]map[string]synod.SeqNo `json:"written"`
}

// WrittenOf returns Watch.Written for a state. joinPolicy names the tables of the join policy.
func WrittenOf(tx State, joinPolicy []string) map[string]map[string]synod.SeqNo {
	written := map[string]map[string]synod.SeqNo{}
	for group, names := range map[string][]string{
		GroupConstitution: {tables.Constitution}, GroupMembers: memberTables, GroupJoinPolicy: joinPolicy,
		GroupApplication: applicationTables, GroupNodes: {tables.Nodes}, GroupRequests: {tables.COSEHistory},
	} {
		written[group] = map[string]synod.SeqNo{}
		tx.EachMap(func(name string, version synod.SeqNo, _ int) bool {
			if slices.Contains(names, name) {
				written[group][name] = version
			}
			return true
		})
	}
	return written
}
