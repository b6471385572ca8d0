package observe

import (
	"slices"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/tables"
)

// StatusOf returns the status of all nodes, for the store.
func (w *Watcher) StatusOf(o *plan.Observed) []model.NodeStatus {
	var all []model.NodeStatus
	for _, n := range o.Nodes {
		all = append(all, w.nodeStatus(o, n))
	}
	for _, n := range o.Lost {
		s := w.nodeStatus(o, n)
		s.Health, s.Reason = model.HealthReplacement, n.End()
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b model.NodeStatus) int { return a.Ordinal - b.Ordinal })
	return all
}

// MarkPaused sets the reason "paused" for nodes that do not run.
func MarkPaused(nodes []model.NodeStatus) {
	for i := range nodes {
		if nodes[i].PID == 0 {
			nodes[i].Health, nodes[i].Reason = model.HealthUnknown, "paused"
		}
	}
}

// MarkLost returns the stored status of nodes, and marks those that have ended since or do not
// respond.
func MarkLost(o *plan.Observed, nodes []model.NodeStatus) []model.NodeStatus {
	nodes = slices.Clone(nodes)
	for i := range nodes {
		s := &nodes[i]
		for _, n := range o.Nodes {
			switch {
			case n.Ordinal != s.Ordinal:
			case !n.Alive:
				s.Health, s.Reason, s.PID = model.HealthReplacement, "ended: "+n.End(), 0
			case n.Unresponsive >= plan.SilentAfter:
				s.Health, s.Reason = model.HealthReplacement, "does not respond"
			case n.Missed > 0 && s.Health == model.HealthOk:
				s.Health, s.Reason = model.HealthUnknown, "did not respond to the last request"
			}
		}
	}
	return nodes
}

func (w *Watcher) nodeStatus(o *plan.Observed, n plan.NodeView) model.NodeStatus {
	s := model.NodeStatus{
		Ordinal: n.Ordinal, NodeID: n.NodeID, Zone: n.Zone, Address: n.Address, Release: n.Release, PID: n.PID,
		View: n.View, Seqno: n.Seqno, LedgerFrom: w.ledgers[n.NodeID].stored, CertificateNotAfter: n.CertificateNotAfter, Evidence: w.evidence[n.NodeID],
		Reader: n.Reader, Role: model.RoleNone, Health: model.HealthOk, LedgerDamaged: n.LedgerDamaged,
	}
	votes := slices.Contains(o.Service.Voters, n.NodeID)
	switch {
	case n.Status == tables.NodeRetired:
		s.Role = model.RoleRetired
	case n.Status == tables.NodePending:
		s.Role = model.RolePending
	case n.Status == tables.NodeTrusted && n.NodeID == o.Service.Primary:
		s.Role = model.RolePrimary
	case n.Status == tables.NodeTrusted && votes:
		s.Role = model.RoleBackup
	case n.Status == tables.NodeTrusted && n.Reader && (n.Serves || !n.CertificateNotAfter.IsZero()):
		s.Role = model.RoleReader
	case n.Status == tables.NodeTrusted:
		s.Role = model.RoleLearner
	}
	switch {
	case !n.Alive:
		s.Health, s.Reason, s.PID = model.HealthReplacement, "ended: "+n.End(), 0
	case n.Work != nil && !votes && !n.Replace:
		s.Health, s.Reason = model.HealthUnknown, n.Work.Text
	case n.Silent:
		s.Health, s.Reason = model.HealthReplacement, "does not respond"
	case n.Replace:
		s.Health, s.Reason = model.HealthReplacement, "replacement requested"
	case n.DiskFull:
		s.Health, s.Reason = model.HealthUnknown, "its disk is full"
	case n.Stalled:
		s.Health, s.Reason = model.HealthUnknown, "it stores no new transactions: check its disk and its link to the primary"
	case n.Waiting != "":
		s.Health, s.Reason = model.HealthUnknown, "waiting to start: "+n.Waiting
	case o.Service.Known && s.Role == model.RoleReader && !n.Serves:
		s.Health, s.Reason = model.HealthUnknown, "it does not respond, or hears from no primary"
	case !o.Service.Known || n.Status == "":
		s.Health, s.Reason = model.HealthUnknown, "starting"
	}
	return s
}
