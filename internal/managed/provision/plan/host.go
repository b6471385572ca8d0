package plan

import (
	"fmt"
	"slices"
	"strings"

	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

// Host has the hosts by which clients call a network. A node's names are fixed when it
// starts, so a network follows a change by replacing its nodes. It keeps its address until then.
type Host struct {
	// Name is the host in the addresses that the server gives to networks, or "". Chosen are those of this
	// network alone: its names in the server's domain, or those of a driver.Naming.
	Name   string
	Chosen []string
	// Failure says why the last replacement has failed, or is "". Pausing: that was a short time ago.
	Failure string
	Pausing bool
	// NeedsVotes: the failure was that the constitution does not let the operator do it alone.
	NeedsVotes bool
}

func (h Host) all() []string {
	if h.Name == "" {
		return h.Chosen
	}
	return slices.Concat([]string{h.Name}, h.Chosen)
}

// lacksHost reports whether the certificate of a node that may get clients is known to lack a host.
func (o *Observed) lacksHost(n NodeView) bool {
	if !n.Alive || n.Status != tables.NodeTrusted || n.Hosts == nil {
		return false
	}
	return slices.ContainsFunc(o.Host.all(), func(host string) bool {
		return !slices.ContainsFunc(n.Hosts, func(name string) bool { return strings.EqualFold(name, host) })
	})
}

// WithoutHost returns the nodes that have to be replaced before clients can call the host.
func (o *Observed) WithoutHost() []NodeView {
	return slices.DeleteFunc(slices.Clone(o.Nodes), func(n NodeView) bool { return !o.lacksHost(n) })
}

// ServesHost reports whether all nodes that may get clients are known to have certificates for the host.
func (o *Observed) ServesHost() bool {
	serving := slices.DeleteFunc(slices.Clone(o.Nodes), func(n NodeView) bool { return !n.Alive || n.Status != tables.NodeTrusted })
	doubtful := slices.ContainsFunc(serving, func(n NodeView) bool { return n.Hosts == nil || o.lacksHost(n) })
	return len(o.Host.all()) > 0 && len(serving) > 0 && !doubtful
}

// hostObstacle says why no node can be replaced for the host, and what to do. It returns "" if nothing is known.
func (o *Observed) hostObstacle() string {
	switch {
	case IsRecovering(o.Service.Status):
		return "the service is being recovered. Finish the recovery"
	case o.MissingOperator != nil:
		return "this server's operator is no member. Have members add it"
	case slices.ContainsFunc(o.Nodes, func(n NodeView) bool { return n.Refused && o.lacksHost(n) }):
		return "the join policy would refuse new nodes. Upgrade the network, or have members allow its code and firmware"
	}
	return ""
}

// stayingWithoutHost says why a node without the host must stay, or returns "".
func (o *Observed) stayingWithoutHost() string {
	p := &planner{o: *o}
	for _, n := range o.WithoutHost() {
		if !n.Reader && p.mustStay(n) {
			return describeStaying(n)
		}
	}
	return ""
}

// markForHost has one node without the host replaced, as if a user had asked for it. One at a time, because the
// machine has memory for only one more. Repairs come first, and read replicas last.
func (p *planner) markForHost() {
	lacking := p.o.WithoutHost()
	if len(lacking) == 0 || p.o.Host.Pausing || p.o.hostObstacle() != "" || len(p.takeCensus().bad) > 0 {
		return
	}
	voters := slices.DeleteFunc(slices.Clone(lacking), func(n NodeView) bool { return n.Reader })
	if len(voters) > 0 {
		lacking = voters
	}
	next := p.nodeToRetire(lacking)
	p.o.Nodes = slices.Clone(p.o.Nodes)
	i := slices.IndexFunc(p.o.Nodes, func(n NodeView) bool { return n.Ordinal == next.Ordinal })
	p.o.Nodes[i].Replace = true
}

// planWaitAfterDenial keeps the operator from proposing and withdrawing the same change every few seconds, while
// the network has enough healthy nodes. It reports whether it has planned a wait.
func (p *planner) planWaitAfterDenial() bool {
	if !p.o.Host.Pausing || !p.o.Host.NeedsVotes {
		return false
	}
	c := p.takeCensus()
	isSound := len(c.bad) == 0 && len(c.healthy) >= p.d.NodeCount
	hasSuccessor := len(c.pending) > 0 || len(c.healthy) > p.d.NodeCount
	if !isSound || !hasSuccessor {
		return false
	}
	p.wait(model.ConditionAddressOutdated, "%s", p.o.Host.Failure)
	return true
}

// hostConditions returns ConditionAddressOutdated if it holds, and otherwise old without it.
func hostConditions(old []model.Condition, o Observed) (found, rest []model.Condition) {
	left := len(o.WithoutHost())
	if left == 0 {
		return nil, slices.DeleteFunc(slices.Clone(old), func(c model.Condition) bool { return c.Type == model.ConditionAddressOutdated })
	}
	hosts, undo := o.Host.Name, "start the server with its earlier address"
	switch {
	case hosts == "":
		hosts, undo = strings.Join(o.Host.Chosen, ", "), "undo the change of spec.service"
	case len(o.Host.Chosen) > 0:
		hosts = o.Host.Chosen[0]
	}
	c := model.Condition{Type: model.ConditionAddressOutdated, Status: "True", Reason: model.ReasonMoving}
	c.Message = fmt.Sprintf("the network moves to %s: the server replaces its nodes one by one (%d left)", hosts, left)
	obstacle := o.hostObstacle()
	if obstacle == "" && o.Host.Failure != "" {
		obstacle = "a node could not be replaced (" + o.Host.Failure + "). The server retries. Remove the cause"
	}
	if obstacle == "" {
		obstacle = o.stayingWithoutHost()
	}
	if obstacle != "" {
		c.Reason = model.ReasonBlocked
		c.Message = fmt.Sprintf("the network cannot move to %s yet: %s, or %s", hosts, obstacle, undo)
	}
	c.Message += ". Until then, it stays at " + o.Address
	return []model.Condition{c}, old
}
