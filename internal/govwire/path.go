package govwire

import "strings"

// VersionQuery selects the version of the API that callers speak (CCF: doc/schemas/gov/2024-07-01).
const VersionQuery = "api-version=2024-07-01"

const (
	prefix = "/gov/"
	suffix = "?" + VersionQuery
)

// Resources below /gov, for a Reader.
const (
	ResourceMembers      = "service/members"
	ResourceUsers        = "service/users"
	ResourceInfo         = "service/info"
	ResourceConstitution = "service/constitution"
	ResourceJoinPolicy   = "service/join-policy"
	ResourceTokens       = "service/jwk"
	ResourceProposals    = "members/proposals"
)

// Whole paths. They are keys in stored records and in test vectors, so not even their spelling may change.
const (
	PathMembers      = prefix + ResourceMembers + suffix
	PathUsers        = prefix + ResourceUsers + suffix
	PathInfo         = prefix + ResourceInfo + suffix
	PathConstitution = prefix + ResourceConstitution + suffix
	PathJoinPolicy   = prefix + ResourceJoinPolicy + suffix
	PathProposals    = prefix + ResourceProposals + suffix
	PathSuccessions  = prefix + "service/successions" + suffix
	PathKeepers      = prefix + "service/keepers" + suffix
)

// Path returns the whole path of a resource below /gov, which may have a query.
func Path(resource string) string {
	if strings.Contains(resource, "?") {
		return prefix + resource + "&" + VersionQuery
	}
	return prefix + resource + suffix
}
