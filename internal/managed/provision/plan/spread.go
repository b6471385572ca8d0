package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/store/tables"
)

// After a drain or the loss of a machine, a new voter starts wherever there is room, also beside another
// one. When a better machine is open again, a voter moves: an additional node starts that may run only on
// better machines, and when it votes, a node of the fullest machine or zone is retired. If these machines
// have no room, the additional node waits, and the voters stay as they are.

const (
	// reasonSpread is the reason of the steps that move a voter.
	reasonSpread = "Spread"
	// moveAfter is how long a move must be possible before it begins: a machine that has just returned may
	// go again. Each move that fails doubles this time.
	moveAfter = 30 * time.Second
	// moveAfterMax is the longest pause after moves of a voter that have failed.
	moveAfterMax = 16 * time.Minute
	// moveTimeout is how long the additional node waits for room. Then another one tries, because the
	// disk of the first may be where no better machine reaches it.
	moveTimeout = time.Hour
)

// isWaitingToMove reports whether a node was started for a move, and its process has not started yet. A node
// with an ID has run, and may vote: a machine that restarts can report its container as waiting again.
func (n NodeView) isWaitingToMove() bool {
	return n.Placement != nil && n.Alive && n.Waiting != "" && n.NodeID == ""
}

// perPlace counts nodes by their machines and by their zones.
func perPlace(nodes []NodeView) (machines, zones map[string]int) {
	machines, zones = map[string]int{}, map[string]int{}
	for _, n := range nodes {
		if n.Machine != "" {
			machines[n.Machine]++
			zones[n.Zone]++
		}
	}
	return machines, zones
}

// imbalance rates the placement of voters. Ratings compare lexicographically, and less is better:
//
//  1. the voters that machines have beyond the number that the network can lose,
//  2. the same for zones,
//  3. the sum of the squares of the voters in each zone, which is least if they are spread evenly,
//  4. the same for machines.
//
// Each move lowers the rating, so moves end.
func imbalance(voters []NodeView) []int {
	rate := func(places map[string]int) (above, squares int) {
		for _, count := range places {
			above, squares = above+max(count-(len(voters)-1)/2, 0), squares+count*count
		}
		return above, squares
	}
	machines, zones := perPlace(voters)
	aboveMachines, unevenMachines := rate(machines)
	aboveZones, unevenZones := rate(zones)
	return []int{aboveMachines, aboveZones, unevenZones, unevenMachines}
}

// imbalanceWithout is the imbalance that is left when a node goes.
func imbalanceWithout(voters []NodeView, n NodeView) []int {
	return imbalance(slices.DeleteFunc(slices.Clone(voters), func(v NodeView) bool { return v.Ordinal == n.Ordinal }))
}

// machines returns the machines in the network's zones. It ignores zones of which no machine has any.
func (p *planner) machines() []driver.Machine {
	elsewhere := func(m driver.Machine) bool { return !slices.Contains(p.d.Zones, m.Zone) }
	if !slices.ContainsFunc(p.o.Machines, func(m driver.Machine) bool { return !elsewhere(m) }) {
		return p.o.Machines
	}
	return slices.DeleteFunc(slices.Clone(p.o.Machines), elsewhere)
}

// settledVoters returns the voters of a network that needs no other change of them, or else nil.
func (p *planner) settledVoters() []NodeView {
	c, s := p.takeCensus(), p.o.Service
	unsettled := func(n NodeView) bool { return n.Machine == "" || n.Release != p.o.Target || n.DiskFull }
	if s.Status != tables.ServiceOpen || p.d.RunningState == model.RunningPaused || p.o.Restoring || len(p.o.Foreign) > 0 ||
		len(c.healthy) != p.d.NodeCount || len(s.Voters) != p.d.NodeCount || len(c.bad)+len(c.joining) > 0 || c.leaving ||
		slices.ContainsFunc(c.healthy, unsettled) || slices.ContainsFunc(p.o.Nodes, NodeView.isWaitingSpare) {
		return nil
	}
	return c.healthy
}

// betterPlace returns the machines on which a new node would spread the voters better; nil if none is open.
func (p *planner) betterPlace(voters []NodeView) *driver.Placement {
	if len(voters) == 0 {
		return nil
	}
	now := imbalance(voters)
	onMachine, inZone := perPlace(voters)
	// Until the old node is retired, one more node votes. A place with half of them is needed for a majority.
	becomesNeeded := func(count int) bool { return (count+1)*2 == len(voters)+1 }
	var safe, lastResort []driver.Machine
	rated := map[driver.Machine]bool{}
	for _, m := range p.machines() {
		if onMachine[m.Name] == 0 {
			m.Name = "another machine" // empty machines of one zone are equivalent
		}
		if !m.Open || rated[m] {
			continue
		}
		rated[m] = true
		with := append(slices.Clone(voters), NodeView{Node: driver.Node{Ordinal: -1, Machine: m.Name, Zone: m.Zone}})
		best := now
		for _, n := range voters {
			if after := imbalanceWithout(with, n); slices.Compare(after, best) < 0 {
				best = after
			}
		}
		switch {
		case slices.Equal(best, now), becomesNeeded(onMachine[m.Name]):
		case !becomesNeeded(inZone[m.Zone]):
			safe = append(safe, m)
		case best[0] < now[0]: // with two zones, it is better to depend on the other zone than on one machine
			lastResort = append(lastResort, m)
		}
	}
	if len(safe) == 0 {
		safe = lastResort
	}
	if len(safe) == 0 {
		return nil
	}
	zones := map[string]bool{}
	for _, m := range safe {
		zones[m.Zone] = true
		delete(onMachine, m.Name)
	}
	return &driver.Placement{Zones: slices.Sorted(maps.Keys(zones)), Avoid: slices.Sorted(maps.Keys(onMachine))}
}

// planMove plans to start the additional node of a move. planMembership does the rest.
func (p *planner) planMove() {
	voters := p.settledVoters()
	busy := func(n NodeView) bool { return n.Fetching || n.Unresponsive > 0 || p.hasOnlyCopy(n) }
	if !p.o.TargetKnown || slices.ContainsFunc(p.o.Nodes, NodeView.isWaitingToMove) || slices.ContainsFunc(voters, busy) {
		return
	}
	if to := p.betterPlace(voters); to != nil {
		p.add(Step{
			Kind: StepStart, Ordinal: -1, NodeKind: driver.KindJoin, Release: p.o.Target, Placement: to, Background: true,
			Reason: reasonSpread, Message: "a voting node moves to another machine",
		})
	}
}

// planEndOfMove discards the waiting node of a move that is no longer the right one. It comes before all
// other steps, so that no repair waits for this node. It reports whether it has planned a step.
func (p *planner) planEndOfMove() bool {
	i := slices.IndexFunc(p.o.Nodes, NodeView.isWaitingToMove)
	if i < 0 {
		return false
	}
	n, to := p.o.Nodes[i], p.betterPlace(p.settledVoters())
	switch {
	case to == nil || !slices.Equal(to.Zones, n.Placement.Zones) || !slices.Equal(to.Avoid, n.Placement.Avoid):
		p.add(nodeStep(StepDiscard, n, "NotNeeded", "the network or its machines have changed before it started"))
	case p.o.Now.Sub(n.StartedAt) > moveTimeout:
		p.add(nodeStep(StepDiscard, n, "NoRoom", n.Waiting))
	default:
		return false
	}
	return true
}

// quorumAtRisk returns the condition QuorumAtRisk: whether the loss of one node, machine or zone would stop
// the writes.
func (p *planner) quorumAtRisk() model.Condition {
	c := model.Condition{Type: model.ConditionQuorumAtRisk, Status: "False"}
	ids := p.o.Service.Voters
	living := p.o.alive(p.o.storing(ids...))
	if len(ids) <= 1 {
		return c
	}
	if (living-1)*2 <= len(ids) {
		c.Status, c.Reason = "True", "OneMoreLoss"
		c.Message = fmt.Sprintf("writes need %d of the %d voting nodes, and the network has %d left", len(ids)/2+1, len(ids), living)
		return c
	}
	voters := slices.DeleteFunc(slices.Clone(p.o.Nodes), func(n NodeView) bool {
		return !n.Alive || n.Silent || !n.stores() || n.Machine == "" || !slices.Contains(ids, n.NodeID)
	})
	// needed describes the first place without which there is no majority.
	needed := func(kind string, placeOf func(NodeView) string) string {
		for _, n := range voters {
			there := slices.DeleteFunc(slices.Clone(voters), func(v NodeView) bool { return placeOf(v) != placeOf(n) })
			if placeOf(n) != "" && (living-len(there))*2 <= len(ids) {
				return fmt.Sprintf("writes stop if %s %s is lost: it has %d of %d voting nodes (%s)", kind, placeOf(n), len(there), len(ids), nodeNames(there))
			}
		}
		return ""
	}
	if risk := needed("machine", func(n NodeView) string { return n.Machine }); risk != "" {
		c.Status, c.Reason, c.Message = "True", model.ReasonOneMachine, risk+p.remedy("machine")
		return c
	}
	risk := needed("zone", func(n NodeView) string { return n.Zone })
	if risk == "" {
		return c
	}
	_, zones := perPlace(voters)
	for _, m := range p.machines() {
		zones[m.Zone]++
	}
	switch len(zones) {
	case 1: // whoever has one zone does not expect to survive its loss
		c.Message = risk + ". The network has no other zone"
	case 2:
		c.Status, c.Reason, c.Message = "True", model.ReasonTwoZones, risk+cmp.Or(p.remedy(""), ". A network needs three zones to survive the loss of one")
	default:
		c.Status, c.Reason, c.Message = "True", model.ReasonOneZone, risk+p.remedy("zone")
	}
	return c
}

// remedy returns a sentence about the move that is due. If none is possible, it names the kind of place
// that lacks, unless that is "".
func (p *planner) remedy(lacking string) string {
	if i := slices.IndexFunc(p.o.Nodes, NodeView.isWaitingToMove); i >= 0 {
		return fmt.Sprintf(". Node %d is to replace one of them, and is waiting to start: %s", p.o.Nodes[i].Ordinal, p.o.Nodes[i].Waiting)
	}
	switch voters := p.settledVoters(); {
	case voters == nil:
		return ""
	case p.betterPlace(voters) != nil:
		return ". One of them will move"
	case lacking == "":
		return ""
	}
	return fmt.Sprintf(". No other %s can take one of them", lacking)
}

// Mover times the moves of one network.
type Mover struct {
	since time.Time // from when on a move has been possible; zero if none is
	tries int       // moves that have begun since the last one that succeeded
}

// Delay removes the start of a move from the steps, until it has been planned for long enough while the
// network was idle: users who replace one node after the other must find the nodes that they have listed.
func (m *Mover) Delay(steps []Step, now time.Time, idle bool) []Step {
	isMove := func(s Step) bool { return s.Placement != nil }
	if slices.ContainsFunc(steps, func(s Step) bool { return s.Kind == StepRetire && s.Reason == "TooMany" }) {
		m.tries = 0
	}
	switch {
	case !idle || !slices.ContainsFunc(steps, isMove):
		m.since = time.Time{}
	case m.since.IsZero():
		m.since = now
	case now.Sub(m.since) >= backoff.Pause(m.tries, moveAfter, moveAfterMax):
		m.since, m.tries = time.Time{}, m.tries+1
		return steps
	}
	return slices.DeleteFunc(steps, isMove)
}
