package tables

import "strings"

// Category defines who may use a map, according to its name (CCF: src/kv/kv_types.h,
// parse_map_name).
type Category uint8

// The categories.
const (
	Application Category = iota // all other names
	Governance                  // ccf.gov.: written by governance
	Internal                    // ccf.internal. and, if public, synod.: written only by the node
	Reserved                    // all other names that begin with ccf.: not allowed
)

// String returns the category's name in lower case.
func (c Category) String() string {
	switch c {
	case Governance:
		return "governance"
	case Internal:
		return "internal"
	case Reserved:
		return "reserved"
	default:
		return "application"
	}
}

// Kind has the properties of a map that follow from its name.
type Kind struct {
	Public   bool // plain text in the ledger
	Category Category
}

// Access returns the properties that follow from a map's name. Prefixes are case-sensitive.
// Synod's own public maps count as internal: scripts can read them, but never write them.
func Access(name string) Kind {
	rest, public := strings.CutPrefix(name, PublicPrefix)
	k := Kind{Public: public}
	switch {
	case strings.HasPrefix(rest, "ccf.internal."):
		k.Category = Internal
	case strings.HasPrefix(rest, "ccf.gov."):
		k.Category = Governance
	case strings.HasPrefix(rest, reservedCategory):
		k.Category = Reserved
	case public && strings.HasPrefix(rest, "synod."):
		k.Category = Internal
	}
	return k
}

// IsRule reports whether a map decides who governs a service, or who may get its secrets. That is
// every map of governance, also one that a constitution defines, except those of proposals,
// acknowledgements, users, the application, tokens, and the nodes' own rows, with their seats.
func IsRule(name string) bool {
	switch name {
	case Proposals, ProposalsInfo, GovHistory, COSEHistory, COSERecentProposals, MemberAcks, UserCerts, Users,
		Modules, ModulesBytecode, ModulesVersion, InterpreterFlush, JSRuntime, Endpoints, CACertBundles, Nodes, NodeEndorsedCertificates, SeatNodes:
		return false
	}
	return strings.HasPrefix(name, GovPrefix) && !strings.HasPrefix(name, GovPrefix+"jwt.") || strings.HasPrefix(name, SynodPrefix+"gov.")
}

// MayRekey reports whether a node on hardware may add a rekey to a transaction that writes to a map.
func MayRekey(name string) bool {
	return name == Nodes || name == Raft || name == RekeyDue || IsRule(name)
}

// IsOnlyForNodes reports whether a map is hidden even from native applications, which may let a user name the map to
// read. These maps have data of all users.
func IsOnlyForNodes(name string) bool {
	return name == Idempotency || name == IndexSegments || name == IndexBlocks
}

// IsListed reports whether nodes list the transactions that write a map. They do for the public maps of governance and of
// the service itself, except those of signatures. Nodes record the list, so a change here needs a new version of it.
func IsListed(name string) bool {
	rest, isPublic := strings.CutPrefix(name, PublicPrefix)
	if !isPublic || name == Signatures || name == COSESignatures || name == Tree {
		return false
	}
	return strings.HasPrefix(rest, reservedCategory) || strings.HasPrefix(rest, "synod.")
}

// ShortHistory is the length of a ledger up to which a reader of listed maps asks for COSESignatures too. The last
// signature shows at once that the feed has reached the end, which a node of release 0.5.0 says only after ten seconds.
// In a longer ledger, that would cost a pass over all transactions.
const ShortHistory = 20_000

// IsOfGovernance reports whether a map is a public table that members govern.
func IsOfGovernance(name string) bool {
	return strings.HasPrefix(name, GovPrefix) || strings.HasPrefix(name, SynodPrefix+"gov.")
}
