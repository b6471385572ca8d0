package plan

import (
	"slices"

	"synod/internal/managed/model"
)

// No node is replaced because its ledger is damaged: its other files may be the only sound copies. People
// repair the file, or ask for the replacement.

// damagedNodes returns the nodes, running or not, whose disks have a damaged ledger file.
func (o *Observed) damagedNodes() []NodeView {
	return slices.DeleteFunc(slices.Clone(o.Nodes), func(n NodeView) bool { return !n.LedgerDamaged })
}

// neededForRepair reports whether the disk of a node may have the last sound copy of a ledger file. Once
// a node has found damage, this is so until a voter has verified its own copy. After a recovery, that copy
// can come from the damaged disk.
func (p *planner) neededForRepair(n NodeView) bool {
	if n.LedgerFrom == 0 || len(p.o.damagedNodes()) == 0 {
		return false
	}
	return !slices.ContainsFunc(p.o.Nodes, func(v NodeView) bool {
		votes := v.NodeID != n.NodeID && v.Alive && !v.Silent && slices.Contains(p.o.Service.Voters, v.NodeID)
		return votes && v.LedgerScrubbed && !v.LedgerDamaged && v.LedgerFrom != 0 && v.LedgerFrom <= n.LedgerFrom
	})
}

func waitForRepair(n NodeView) Step {
	return Step{
		Kind: StepWait, Ordinal: n.Ordinal, Reason: ReasonHistory, Background: true,
		Message: "its disk stays until a voting node has the ledger without damage",
	}
}

// damagedLedger returns the condition LedgerWhole for nodes with damaged files.
func damagedLedger(nodes []NodeView) model.Condition {
	return model.Condition{
		Type: model.ConditionLedgerWhole, Status: "False", Reason: model.ReasonLedgerDamaged,
		Message: "a ledger file is missing or damaged on " + nodeNames(nodes) + ". The node's log names it: replace it by the copy of another node or a backup",
	}
}
