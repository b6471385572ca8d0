package attach

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
)

// judge sets the role and the health of a node. Only the primary knows which nodes respond.
func (s *sighting) judge(n *model.NodeStatus) {
	best := s.reached[0]
	switch {
	case n.NodeID == "":
		n.Role, n.Health, n.Reason = model.RoleNone, model.HealthReplacement, "the seat is empty"
		return
	case n.NodeID == string(best.consensus.PrimaryID):
		n.Role = model.RolePrimary
	case slices.Contains(s.voters(), n.NodeID):
		n.Role = model.RoleBackup
	case n.Reader:
		n.Role = model.RoleReader
	default:
		n.Role = model.RoleLearner
	}
	switch {
	case !best.leads() && n.Address == "":
		n.Health, n.Reason = model.HealthUnknown, "neither it nor a primary responds to this server"
	case !best.leads(), best.consensus.Healthy(n.NodeID):
		n.Health = model.HealthOk
	case best.consensus.Responds(n.NodeID):
		n.Health, n.Reason = model.HealthUnknown, "it stores no new entries"
	default:
		n.Health, n.Reason = model.HealthReplacement, "it does not respond to the primary"
	}
}

func nameOf(n model.NodeStatus) string {
	if n.Seat != "" {
		return fmt.Sprintf("seat %.32q", n.Seat)
	}
	return fmt.Sprint("node ", n.Ordinal)
}

// missing names the seats and the voters that do not help to commit, and counts those that do.
func missing(nodes []model.NodeStatus) (text string, working int) {
	var lacking []string
	for _, n := range nodes {
		votes := n.Role == model.RolePrimary || n.Role == model.RoleBackup
		switch {
		case votes && n.Health == model.HealthOk:
			working++
		case n.Health != model.HealthOk && (votes || n.Seat != ""):
			lacking = append(lacking, nameOf(n)+": "+n.Reason)
		case n.Seat != "":
			lacking = append(lacking, nameOf(n)+": it does not vote yet")
		}
	}
	return strings.Join(lacking, "; "), working
}

// health returns the conditions Available, QuorumAtRisk and Degraded, and sets the intended number of nodes. isProven
// says that a majority has just confirmed the history, and outage is the time since the service has last served.
func (s *sighting) health(status *model.Status, isProven bool, outage time.Duration) []model.Condition {
	view, voters := s.reached[0].consensus, len(s.voters())
	status.IntendedNodes = max(len(s.seats), voters)
	lacking, working := missing(status.Nodes)
	spare := working - (voters/2 + 1)
	switch {
	case view.PrimaryID == "" && outage < plan.SilentAfter:
		return down(model.ReasonNoPrimary, "the nodes are electing a primary")
	case view.PrimaryID == "", !s.reached[0].leads() && !isProven:
		return down(model.ReasonQuorumLost, "no primary has a majority of the nodes, so writes fail. The hosts have to start their nodes again")
	case !s.reached[0].leads():
		return []model.Condition{
			serving,
			{Type: model.ConditionQuorumAtRisk, Status: "Unknown", Reason: model.ReasonNotSeen},
			{
				Type: model.ConditionDegraded, Status: "True", Reason: "PrimaryUnreachable",
				Message: "this server cannot reach the primary, so it learns neither of lost nodes nor of votes. It does not look for nodes on its own machine. If nodes run there, attach the network again, with one --url for each of them",
			},
		}
	case spare < 0:
		return down(model.ReasonQuorumLost, "too few nodes are left, so writes fail: "+lacking)
	case view.WritesWait != nil:
		return down(model.ReasonTooFewVoters, view.WritesWait.String())
	case view.DiskFull:
		return down(model.ReasonDiskFull, "the primary's disk is full, so writes fail")
	}
	atRisk := model.Condition{Type: model.ConditionQuorumAtRisk, Status: "False", Reason: "AllWell"}
	degraded := model.Condition{Type: model.ConditionDegraded, Status: "False", Reason: "AllWell"}
	if lacking != "" {
		degraded.Status, degraded.Reason, degraded.Message = "True", "NodesLost", lacking
	}
	if lacking != "" && spare == 0 {
		atRisk.Status, atRisk.Reason = "True", "OneMoreLoss"
		atRisk.Message = "writes stop if one more node fails, so no host may restart its node: " + lacking
	}
	return []model.Condition{serving, atRisk, degraded}
}

var serving = model.Condition{Type: model.ConditionAvailable, Status: "True", Reason: "Serving"}

// down is health for a service that takes no writes. An alert that writes are at risk would no longer be true.
func down(reason, message string) []model.Condition {
	return []model.Condition{
		{Type: model.ConditionAvailable, Status: "False", Reason: reason, Message: message},
		{Type: model.ConditionQuorumAtRisk, Status: "Unknown", Reason: model.ReasonNotAvailable},
		{Type: model.ConditionDegraded, Status: "Unknown", Reason: model.ReasonNotAvailable},
	}
}

// unseen is health for a service of which no node responds. The nodes keep their addresses, so that a server that starts
// during the outage still finds the other hosts.
func unseen(status *model.Status) []model.Condition {
	for i := range status.Nodes {
		status.Nodes[i].Health, status.Nodes[i].Reason = model.HealthUnknown, "it does not respond to this server"
	}
	return down("NoAnswer", "no node responds to this server with the service's key")
}
