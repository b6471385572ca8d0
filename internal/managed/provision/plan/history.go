package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/store/tables"
)

// A node that joins from a snapshot fetches the earlier ledger files from the other nodes. Until all
// voting nodes have the whole ledger, the disk of a removed node can have the only copy of a file.
//
// For processes, the driver saves such files where all nodes read them. Otherwise, an additional node
// starts with a copy of them. The other nodes fetch them from it, and verify them as always. Then the
// additional node leaves, and the disk is removed.

const (
	// ReasonHistory is the reason of waits for nodes that fetch earlier ledger files.
	ReasonHistory = "History"
	// lendsMax is how many nodes get a copy of the earlier ledger files on a disk. If none of them could
	// provide the files, people have to look.
	lendsMax = 3
	// spareTimeout is how long a spare waits for a machine before another disk is tried.
	spareTimeout = time.Minute
)

// isWaitingSpare reports whether a node has not started yet that the network does not wait for.
func (n NodeView) isWaitingSpare() bool {
	return n.Spare && n.Alive && n.Waiting != "" && n.NodeID == ""
}

// hasHistory reports whether the disk of a stopped node has the ledger entries directly before the given one. An old
// copy of a disk can end earlier. Nodes cannot use its files across the gap, so a spare would wait in vain.
func (n NodeView) hasHistory(before uint64) bool {
	endsEarlier := n.DiskTo != 0 && n.DiskTo+1 < before
	return !n.Alive && n.LedgerFrom != 0 && n.LedgerFrom < before && !endsEarlier
}

// spareIsUseless reports whether a waiting spare can bring nothing: the running nodes have everything, or
// the disk with the earlier entries is gone.
func (p *planner) spareIsUseless() bool {
	before := p.o.LedgerFrom()
	return before != 0 && !slices.ContainsFunc(p.o.Nodes, func(n NodeView) bool { return n.hasHistory(before) })
}

// isOnClosedMachine reports whether the machine of a node takes no new nodes. Its disk may be bound to it.
func (p *planner) isOnClosedMachine(n NodeView) bool {
	return n.Machine != "" && !slices.ContainsFunc(p.o.Machines, func(m driver.Machine) bool { return m.Name == n.Machine && m.Open })
}

// diskToLend returns the stopped node whose entries the next spare gets. The disks take turns, because
// a spare can fail for a reason that lies in its disk.
func (p *planner) diskToLend(before uint64) (NodeView, bool) {
	disks := slices.DeleteFunc(slices.Clone(p.o.Nodes), func(n NodeView) bool { return !n.hasHistory(before) || n.Lent >= lendsMax })
	if len(disks) == 0 {
		return NodeView{}, false
	}
	closed := func(n NodeView) int { return flag(p.isOnClosedMachine(n)) }
	return slices.MinFunc(disks, func(a, b NodeView) int {
		return cmp.Or(cmp.Compare(a.Lent, b.Lent), cmp.Compare(a.LedgerFrom, b.LedgerFrom), cmp.Compare(closed(a), closed(b)))
	}), true
}

// planOtherDisk discards a spare that gets no machine, if the next disk may do better. Each disk is tried
// once, and once more if its machine is open while that of another disk is closed. Then the last spare
// keeps waiting. It reports whether it has planned a step.
func (p *planner) planOtherDisk(spare, next NodeView, before uint64) bool {
	// A spare with a machine may be copying a large ledger. Only a driver.Spreading reports machines.
	unscheduled := spare.Machine == "" && next.Machine != "" && p.o.Now.Sub(spare.StartedAt) > spareTimeout
	someClosed := slices.ContainsFunc(p.o.Nodes, func(n NodeView) bool { return n.hasHistory(before) && p.isOnClosedMachine(n) })
	mayDoBetter := next.Lent == 0 || next.Lent == 1 && someClosed && !p.isOnClosedMachine(next)
	if !unscheduled || !mayDoBetter {
		return false
	}
	s := nodeStep(StepDiscard, spare, "NoRoom", fmt.Sprintf("%s; trying the disk of node %d", spare.Waiting, next.Ordinal))
	s.Background = true
	p.add(s)
	return true
}

// planSpare plans to start a node with the earlier ledger files that only the disks of stopped nodes
// have, or to make way for one. It reports whether it has planned a step.
func (p *planner) planSpare() bool {
	before := p.o.LedgerFrom()
	if p.o.Local || p.o.Service.Status != tables.ServiceOpen || before <= 1 {
		return false
	}
	from, found := p.diskToLend(before)
	if !found {
		return false
	}
	if i := slices.IndexFunc(p.o.Nodes, NodeView.isWaitingSpare); i >= 0 {
		return p.planOtherDisk(p.o.Nodes[i], from, before)
	}
	p.start(ReasonHistory)
	s := &p.steps[len(p.steps)-1]
	s.Background = true // the network is in its desired state
	s.Zone, s.History = from.Zone, &driver.History{Node: from.Ordinal, Before: before}
	s.Message = fmt.Sprintf("only the disk of node %d has the transactions before %d", from.Ordinal, before)
	return true
}

// lacking returns the voting nodes that lack ledger entries which a node can have, or whose release
// does not report this. fetching: one of them is fetching entries.
func (p *planner) lacking(n NodeView) (nodes []NodeView, fetching bool) {
	for _, v := range p.o.Nodes {
		if v.NodeID == n.NodeID || !v.Alive || !slices.Contains(p.o.Service.Voters, v.NodeID) {
			continue
		}
		if v.LedgerFrom == 0 || v.LedgerFrom > 1 && n.LedgerFrom < v.LedgerFrom {
			nodes, fetching = append(nodes, v), fetching || v.Fetching
		}
	}
	return nodes, fetching
}

// hasWhatVotersLack reports whether a node has served, and may have ledger entries that a voting node lacks.
func (p *planner) hasWhatVotersLack(n NodeView) bool {
	lacking, _ := p.lacking(n)
	return n.LedgerFrom != 0 && len(lacking) > 0
}

// remove plans to remove a node with its disk. If the disk can have ledger entries that voting nodes
// lack, it stays until they have fetched them. If they cannot, the entries are saved for them, where
// the nodes share a directory.
func (p *planner) remove(kind StepKind, n NodeView, reason, message string) {
	s := nodeStep(kind, n, reason, message)
	lacking, fetching := p.lacking(n)
	known := slices.ContainsFunc(lacking, func(v NodeView) bool { return v.LedgerFrom != 0 || v.Fetching })
	// The cases for a disk that all other nodes depend on lose no file, and they pass on the sound ones.
	onlySource := len(lacking) == len(p.o.Nodes)-1 && known
	switch {
	case p.neededForRepair(n) && !onlySource:
		s = waitForRepair(n)
	case len(lacking) == 0:
	case fetching && n.LedgerFrom != 0:
		s = waitForHistory(n, lacking)
	case p.o.Local:
		s.Save = true
	case known && (n.LedgerFrom != 0 || kind == StepForget): // else it has never been part of the network
		s = waitForHistory(n, lacking)
	}
	p.add(s)
}

func waitForHistory(n NodeView, lacking []NodeView) Step {
	return Step{
		Kind: StepWait, Ordinal: n.Ordinal, Reason: ReasonHistory, Background: true,
		Message: fmt.Sprintf("its disk stays until the other nodes have all its transactions: missing on %s", nodeNames(lacking)),
	}
}

// onlyHistory reports whether a running node must stay for now, because others are fetching ledger
// entries that no other healthy voting node has. They do not ask a node that has been retired.
func (p *planner) onlyHistory(n NodeView) bool {
	if n.Spare && (n.LedgerFrom == 0 || n.Fetching) {
		return true // it reports what it brings once it has fetched the entries between those files and its snapshot
	}
	lacking, fetching := p.lacking(n)
	return n.LedgerFrom != 0 && fetching && !p.hasHeir(n, lacking)
}

// hasHeir reports whether another healthy voting node is not among those that lack entries of n.
func (p *planner) hasHeir(n NodeView, lacking []NodeView) bool {
	return slices.ContainsFunc(p.o.Nodes, func(v NodeView) bool {
		return v.NodeID != n.NodeID && v.Alive && !v.Silent && !v.Stalled && slices.Contains(p.o.Service.Voters, v.NodeID) &&
			!slices.ContainsFunc(lacking, func(l NodeView) bool { return l.NodeID == v.NodeID })
	})
}

// hasOnlyCopy reports whether a sound node has ledger entries that all other healthy voting nodes are known to lack. A spare
// does not count, because the disk from which it has its files stays.
func (p *planner) hasOnlyCopy(n NodeView) bool {
	lacking, _ := p.lacking(n)
	isSound := n.Alive && !n.Silent && !n.Stalled && !n.Refused && !n.Spare
	isKnown := n.LedgerFrom != 0 && slices.ContainsFunc(lacking, func(v NodeView) bool { return v.LedgerFrom != 0 })
	return isSound && isKnown && !p.hasHeir(n, lacking)
}

// mustStay reports whether a node has the only copy of some entries, nobody is fetching them, and no user has forced it out.
func (p *planner) mustStay(n NodeView) bool {
	isForced := p.isBeingReplaced(n) && p.o.Replacing.Force
	return p.hasOnlyCopy(n) && !p.onlyHistory(n) && !isForced
}

func (p *planner) isBeingReplaced(n NodeView) bool {
	return p.o.Replacing != nil && p.o.Replacing.Ordinal == n.Ordinal
}

// withoutStaying returns those of the nodes to be replaced that may leave.
func (p *planner) withoutStaying(bad []NodeView) (rest []NodeView) {
	for _, n := range bad {
		if n.Replace && p.mustStay(n) {
			p.staying = &n
		} else {
			rest = append(rest, n)
		}
	}
	return rest
}

// retireSurplus plans to retire one of too many healthy nodes. If that must stay, the result is false: the network must
// go on healing meanwhile.
func (p *planner) retireSurplus(healthy []NodeView) bool {
	n := p.nodeToRetire(healthy)
	if p.mustStay(n) {
		p.staying = &n
		return false
	}
	p.retire(n, "TooMany")
	return true
}

// describeStaying says why a node must stay, and what to do.
func describeStaying(n NodeView) string {
	return fmt.Sprintf("node %d has the only copy of some transactions, and the other nodes have failed to fetch them, so it stays. "+
		"Mend the cause in their logs, or retire the node anyway (synod network nodes replace --force)", n.Ordinal)
}

// planStaying says why a node stays. It fails the operation that would have retired the node.
func (p *planner) planStaying() {
	if p.staying == nil {
		return
	}
	s := Step{Kind: StepWait, Ordinal: p.staying.Ordinal, Reason: ReasonHistory, Background: true, Message: describeStaying(*p.staying)}
	if p.o.Changing || p.isBeingReplaced(*p.staying) {
		s.Kind, s.Reason, s.Background = StepFail, model.CodeOnlyCopy, false
	}
	p.add(s)
}

func nodeNames(nodes []NodeView) string {
	names := make([]string, len(nodes))
	for i, n := range nodes {
		names[i] = fmt.Sprintf("node %d", n.Ordinal)
	}
	return strings.Join(names, ", ")
}

// wholeLedger returns the condition LedgerWhole: whether all voting nodes have the ledger from its
// first entry on, and no node has found damage.
func wholeLedger(o Observed, steps []Step) model.Condition {
	if damaged := o.damagedNodes(); len(damaged) > 0 {
		return damagedLedger(damaged)
	}
	c := model.Condition{Type: model.ConditionLedgerWhole, Status: "Unknown", Reason: "NotSeen"}
	var missing []string
	fetching := false
	for _, n := range o.Nodes {
		if !n.Alive || !slices.Contains(o.Service.Voters, n.NodeID) {
			continue
		}
		switch {
		case n.LedgerFrom > 1:
			missing = append(missing, fmt.Sprintf("node %d lacks the transactions before %d", n.Ordinal, n.LedgerFrom))
			fetching = fetching || n.Fetching
		case n.LedgerFrom == 1 && len(missing) == 0:
			c.Status, c.Reason = "True", "Whole"
		}
	}
	if len(missing) == 0 {
		return c
	}
	c.Status, c.Reason = "False", model.ReasonFetching
	if !fetching {
		c.Reason = model.ReasonNotFetching
	}
	for _, s := range steps {
		if s.Kind == StepWait && s.Reason == ReasonHistory && s.Background {
			missing = append(missing, fmt.Sprintf("the disk of node %d stays until then", s.Ordinal))
		}
	}
	c.Message = strings.Join(missing, ", ")
	return c
}
