package model

import "slices"

// HasOnlyCopy reports whether a responding node has ledger entries that the other nodes have failed to fetch. While they
// make progress, a replacement just waits for them. portal/src/screens/operate/nodes.tsx has the same rule.
func (n Network) HasOnlyCopy(node NodeStatus) bool {
	hasThemToo := func(other NodeStatus) bool {
		stays := other.Ordinal != node.Ordinal && other.Health == HealthOk && other.Role != RoleRetired
		return stays && other.LedgerFrom != 0 && other.LedgerFrom <= node.LedgerFrom
	}
	isStuck := n.Condition(ConditionLedgerWhole).Reason == ReasonNotFetching
	return isStuck && node.Health == HealthOk && node.LedgerFrom != 0 && len(n.Status.Nodes) > 1 && !slices.ContainsFunc(n.Status.Nodes, hasThemToo)
}

// ReasonNotFetching is the reason of ConditionLedgerWhole if voters lack earlier entries, and fetch none.
const ReasonNotFetching = "Missing"
