package tables

import "strings"

// ListVersion is the version of the list of governance, which is an index (docs/reference/formats/indexes.md). Ledgers keep
// the list, so a change of what ListTerms returns needs a new version.
const ListVersion = "governance 1"

// IsListed reports whether nodes list the transactions that write a map. They do for the public maps of governance and of
// the service itself, except those of signatures and of the list.
func IsListed(name string) bool {
	switch name {
	case Signatures, COSESignatures, Tree, ListSegments, ListBlocks:
		return false
	}
	return IsKept(name)
}

// IsOfGovernance reports whether a map is a public table that members govern.
func IsOfGovernance(name string) bool {
	return strings.HasPrefix(name, GovPrefix) || strings.HasPrefix(name, SynodPrefix+"gov.")
}

// ListTerms returns the terms under which the list has a write to a map. GovPrefix stands for all tables of governance.
func ListTerms(name string) []string {
	switch {
	case !IsListed(name):
		return nil
	case IsOfGovernance(name):
		return []string{name, GovPrefix}
	}
	return []string{name}
}
