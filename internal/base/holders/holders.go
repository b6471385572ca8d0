// Package holders describes who has access to a service, and whose access is suspended.
//
// A restore brings back the users who were removed after the backup. A member who knows of such a removal proposes it
// again, with the field "suspend". Nodes refuse these users while the proposal is open; see gov/suspend.go.
package holders

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"synod"
)

// Group is the value of the parameter rows that asks a node for a List.
const Group = "access"

// List has all who have access.
type List struct {
	// Members has the IDs of the members. The value says whether that member's proposal can suspend users.
	Members map[string]bool `json:"members"`
	// Users has the fingerprint of each user's present certificate. So a replaced certificate counts as removed.
	Users []string `json:"users,omitempty"`
	// Keys has the SHA-256 of each user's key, by the fingerprint in Users.
	Keys map[string]string `json:"keys,omitempty"`
	// Ledger has the users of the ledger application, by ID.
	Ledger map[string]LedgerUser `json:"ledger,omitempty"`
	// Ended has the Ending of each key whose roles in the ledger have ended.
	Ended map[string]int `json:"ended,omitempty"`
	// Withheld says that Ledger and Ended are not the node's present ones. A node shows them only to members and their keepers.
	Withheld bool `json:"withheld,omitempty"`
	// Permits has true for each permit that is in force, and false for those that have ended last.
	Permits map[string]bool `json:"permits,omitempty"`
	// Proposed has the members who have suspended a user in this recovery, by UserKey, RolesKey or PermitKey. The vote may be over.
	Proposed map[string][]string `json:"proposed,omitempty"`
}

// HasProposed reports whether a member has suspended users in this recovery. l may be nil.
func (l *List) HasProposed(member string) bool {
	return l != nil && slices.Contains(slices.Concat(slices.Collect(maps.Values(l.Proposed))...), member)
}

// The tables with the roles of the ledger's users. Members write Granted, and administrators Assigned.
const (
	Granted  = "public:ccf.gov.synod.ledger_users"
	Assigned = "public:confidentialledger.users"
)

// Versions is a transaction.
type Versions interface {
	VersionOfPreviousWrite(table string, key []byte) (synod.SeqNo, bool)
}

// LaterRow returns the table whose row holds for a user of the ledger, and when that row was written. Of a user's two
// rows, the later one holds. So administrators can remove a first user, and members can always take the ledger back.
func LaterRow(tx Versions, id []byte) (table string, written synod.SeqNo) {
	byMembers, _ := tx.VersionOfPreviousWrite(Granted, id)
	byAdministrator, _ := tx.VersionOfPreviousWrite(Assigned, id)
	if byAdministrator > byMembers {
		return Assigned, byAdministrator
	}
	return Granted, byMembers
}

// LedgerUser has the arguments of set_ledger_user.
type LedgerUser struct {
	Roles  []string `json:"roles"`
	Tenant string   `json:"tenant_id,omitempty"`
}

// builtIn has the ledger's own roles. Each may do all that the one before it may.
var builtIn = []string{"Reader", "Contributor", "Administrator"}

func rank(role string) int {
	return slices.IndexFunc(builtIn, func(name string) bool { return strings.EqualFold(name, role) })
}

// Implied returns roles with the weaker ones that they include, sorted. So a promotion takes no role away.
func Implied(roles []string) []string {
	all := []string{}
	for _, role := range roles {
		all = append(all, builtIn[:rank(role)+1]...)
		if rank(role) < 0 {
			all = append(all, role)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Without returns what is left of roles without some, and without those that include them.
func Without(roles, removed []string) []string {
	left := slices.DeleteFunc(Implied(roles), func(role string) bool {
		return slices.ContainsFunc(Implied([]string{role}), func(part string) bool { return slices.Contains(removed, part) })
	})
	return slices.DeleteFunc(slices.Clone(left), func(role string) bool {
		return rank(role) >= 0 && slices.ContainsFunc(left, func(other string) bool { return rank(other) > rank(role) })
	})
}

// Common returns what two lists of roles both allow.
func Common(roles, others []string) []string {
	allowed := Implied(others)
	return Without(roles, slices.DeleteFunc(Implied(roles), func(role string) bool { return slices.Contains(allowed, role) }))
}

// Suspension is one member's proposal to remove a user, or some of its roles. A row of tables.Suspensions has a list of them.
type Suspension struct {
	Member string `json:"member"`
	// Service is the key of the recovery in which the member has made the proposal.
	Service  string `json:"service"`
	Proposal string `json:"proposal"`
	// Keeps has the roles that the proposal leaves to a user of the ledger.
	Keeps []string `json:"keeps,omitempty"`
}

// UserKey returns the key of a user's row in tables.Suspensions.
func UserKey(id string) string { return "user:" + id }

// RolesKey returns the key of the row for a user of the ledger application. The proposal that ends a key again
// names that key as the user, so that its row suspends all certificates of the key.
func RolesKey(id string) string { return "roles:" + id }

// Reader is a transaction.
type Reader interface {
	Get(table string, key []byte) ([]byte, bool)
}

// These repeat names of package tables, which applications do not import.
const (
	suspensions = "public:synod.internal.suspensions"
	proposals   = "public:ccf.gov.proposals_info"
)

// IsInForce reports whether the proposal is still open.
func (s Suspension) IsInForce(tx Reader) bool {
	row, _ := tx.Get(proposals, []byte(s.Proposal))
	var info struct {
		State string `json:"state"`
	}
	return json.Unmarshal(row, &info) == nil && info.State == "Open"
}

// InForce returns the suspensions under a key whose proposals are open.
func InForce(tx Reader, key string) []Suspension {
	row, found := tx.Get(suspensions, []byte(key))
	if !found {
		return nil
	}
	var all []Suspension
	_ = json.Unmarshal(row, &all) // only nodes write the table
	return slices.DeleteFunc(all, func(s Suspension) bool { return !s.IsInForce(tx) })
}

// Usable returns those roles of a ledger's user that are not suspended.
func Usable(tx Reader, id string, roles []string) []string {
	for _, s := range InForce(tx, RolesKey(id)) {
		roles = Common(roles, s.Keeps)
	}
	return roles
}
