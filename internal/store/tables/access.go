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
// read. These maps have data of all users, or a key of the service.
func IsOnlyForNodes(name string) bool {
	return name == Idempotency || name == IndexSegments || name == IndexBlocks || name == LastingRootKeys
}
