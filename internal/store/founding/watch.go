package founding

import (
	"maps"
	"slices"

	"synod"
	"synod/internal/base/holders"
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
	GroupRequests     = "requests" // members' proposals and ballots
)

// Watch is the response to GET /node/watch. All of it describes one committed state, and Root ties
// that state to one history.
type Watch struct {
	Root   *receipt.SignedRoot `json:"root"`
	Anchor Anchor              `json:"anchor"`
	// Written has the last transaction that wrote to each table, by group and table. Unlike a
	// digest, it also shows a change that was undone.
	Written map[string]map[string]synod.SeqNo `json:"written"`

	// Rows has those of the groups that the caller asks for.
	Rows []Row `json:"rows,omitempty"`
	// Holders comes with the group holders.Group, unless there are too many.
	Holders *holders.List `json:"holders,omitempty"`
	// Open and BeforeOpen come with the rows of all RuleTables. The anchor has them too, but programs of 0.6.0 read them here.
	Open       []string   `json:"open,omitempty"`
	BeforeOpen synod.TxID `json:"before_open,omitzero"`
}

// Row is one row of a table.
type Row struct {
	Table string `json:"table"`
	Key   []byte `json:"key"`
	Value []byte `json:"value"`
}

// RuleTables has the tables that say who decides and which code runs, by group.
var RuleTables = map[string][]string{
	GroupConstitution: {tables.Constitution}, GroupMembers: memberTables, GroupJoinPolicy: JoinPolicyTables, GroupApplication: applicationTables,
}

// OfRules returns the digests of the groups in RuleTables.
func (d Digests) OfRules() map[string]string {
	return map[string]string{GroupConstitution: d.Constitution, GroupMembers: d.Members, GroupJoinPolicy: d.JoinPolicy, GroupApplication: d.Application}
}

// RuleDigests returns Digests.OfRules for a state that has only the RuleTables.
func RuleDigests(tx tables.Reader) map[string]string {
	d, _ := ruleDigestsOf(tx, JoinPolicyTables) // a node shows no digest of an unreadable constitution
	return d.OfRules()
}

// RowsOf returns Watch.Rows for a state.
func RowsOf(tx tables.Reader) []Row {
	var rows []Row
	for _, group := range slices.Sorted(maps.Keys(RuleTables)) {
		rows = append(rows, RowsOfGroup(tx, group, nil)...)
	}
	return rows
}

// WrittenOf returns Watch.Written for a state.
func WrittenOf(tx State) map[string]map[string]synod.SeqNo {
	groups := map[string][]string{GroupNodes: {tables.Nodes}, GroupRequests: {tables.COSEHistory}}
	maps.Copy(groups, RuleTables)
	written := map[string]map[string]synod.SeqNo{}
	for group, names := range groups {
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
