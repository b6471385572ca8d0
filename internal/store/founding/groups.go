package founding

import (
	"slices"

	"synod"
	"synod/internal/store/tables"
)

// Two further groups of tables that only votes change. Keepers do not follow them, so they are not in RuleTables.
const (
	GroupUsers    = "users"
	GroupSettings = "rules" // see Digests.Rules
)

// VotedGroups has all groups whose rows a node shows.
var VotedGroups = []string{GroupConstitution, GroupMembers, GroupJoinPolicy, GroupApplication, GroupUsers, GroupSettings}

var (
	userTables = []string{
		tables.UserCerts, tables.Users, tables.JWTIssuers, tables.CACertBundles,
		tables.JWTSigningKeys, tables.JWTSigningCerts, tables.JWTSigningKeyV1, tables.JWTSigningKeyIssuer,
	}
	// identityTables are in no group, because each recovery replaces them.
	identityTables = []string{tables.Service, tables.PreviousServiceIdentity, tables.CCFSigningIdentities}
)

// GroupOf returns "" for a table that is in none of the VotedGroups.
func GroupOf(table string) string {
	for group, names := range RuleTables {
		if slices.Contains(names, table) {
			return group
		}
	}
	switch {
	case slices.Contains(userTables, table):
		return GroupUsers
	case tables.IsRule(table) && !slices.Contains(identityTables, table):
		return GroupSettings
	}
	return ""
}

// TablesOf returns the tables of a group, in the order of its digest. all has the sorted names of a state's tables.
func TablesOf(group string, all []string) []string {
	switch group {
	case GroupUsers:
		return userTables
	case GroupSettings:
		isOther := func(name string) bool { return GroupOf(name) != group || name == tables.ServiceConfiguration }
		// The list lacks the configuration while a first transaction writes it.
		return slices.Insert(slices.DeleteFunc(slices.Clone(all), isOther), 0, tables.ServiceConfiguration)
	}
	return RuleTables[group]
}

// TableNames returns the sorted names of a state's tables.
func TableNames(tx State) []string {
	var names []string
	tx.EachMap(func(name string, _ synod.SeqNo, _ int) bool {
		names = append(names, name)
		return true
	})
	return names
}

// DigestOfGroup returns one of the digests of DigestsOf. all is as in TablesOf.
func DigestOfGroup(tx tables.Reader, group string, all []string) string {
	if group != GroupConstitution {
		return digestOf(tx, TablesOf(group, all)...)
	}
	text, _, _ := tables.GetJSON[string](tx, tables.Constitution, tables.UnitKey()) // a node shows no digest of an unreadable one
	return ConstitutionDigest(text)
}

// Of returns the digest of one of the VotedGroups.
func (d Digests) Of(group string) string {
	all := d.OfRules()
	all[GroupUsers] = d.Users
	all[GroupSettings] = d.Rules
	return all[group]
}

// groupBytesMax bounds the rows of users and of settings that a node shows. A member's command fetches a
// whole group after each change, so a script that adds users one by one would get slower with each.
const groupBytesMax = 4 << 20

// RowsOfGroup returns the rows that a group's digest covers, or none if they are too many.
func RowsOfGroup(tx tables.Reader, group string, all []string) []Row {
	var rows []Row
	size := 0
	fits := func() bool { return size <= groupBytesMax || RuleTables[group] != nil }
	for _, table := range TablesOf(group, all) {
		eachDigested(tx, table, func(key, value []byte) bool {
			size += len(key) + len(value)
			rows = append(rows, Row{table, slices.Clone(key), slices.Clone(value)})
			return fits()
		})
	}
	if !fits() {
		return nil
	}
	return rows
}
