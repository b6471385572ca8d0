package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/tables"
)

// deleteDisk stops a node and deletes its disk. No other function of the worker may do this.
func (w *worker) deleteDisk(ctx context.Context, ordinal int) error {
	for _, n := range w.seen.Nodes {
		if n.Ordinal != ordinal {
			continue
		}
		if !w.seen.MayDelete(w.net.Desired, n) {
			return fmt.Errorf("the disk of node %d stays, because its ledger is not known to be stored elsewhere", ordinal)
		}
		return w.m.o.Driver.Stop(ctx, w.name, ordinal, false)
	}
	return nil
}

// isFound reports whether a disk may have a ledger that this record of the network has not started.
func (w *worker) isFound(n driver.Node) bool {
	return !w.owns(n) || !w.knowsService() && n.MayHaveData()
}

func (w *worker) knowsService() bool {
	return !w.net.Status.MadeAt.IsZero() || w.net.Status.ServiceCertificate != ""
}

// owns reports whether a disk was started for this record of the network, or was adopted.
func (w *worker) owns(n driver.Node) bool {
	status, since := &w.net.Status, n.NetworkSince
	if since.IsZero() {
		return n.NodeID == "" || slices.Contains(status.AdoptedNodes, n.NodeID) // a node gets its ID before it writes a ledger
	}
	return since.Equal(w.net.CreatedAt) || slices.ContainsFunc(status.Adopted, since.Equal)
}

// adoptUnmarked adopts the network's disks that name no record. These are the voters of the last status, and the
// disks that are there right after an upgrade. One that appears later has been copied back, whatever the clocks say.
func (w *worker) adoptUnmarked(nodes []driver.Node) {
	status := &w.net.Status
	starting := false
	for _, n := range nodes {
		if !n.NetworkSince.IsZero() {
			continue
		}
		starting = starting || n.Alive && n.NodeID == ""
		i := slices.IndexFunc(status.Nodes, func(s model.NodeStatus) bool { return s.NodeID == n.NodeID })
		voted := i >= 0 && (status.Nodes[i].Role == model.RolePrimary || status.Nodes[i].Role == model.RoleBackup)
		// The list in the status counts first, because the clock may have been set back since the creation.
		upgraded := !status.UpgradeSeen && w.knowsService() && (i >= 0 || !n.StartedAt.Before(w.net.CreatedAt))
		if voted || upgraded {
			w.adopt(n)
		}
	}
	status.UpgradeSeen = status.UpgradeSeen || !starting
}

// isFresh reports whether neither the status nor a disk says that the network has data.
func (w *worker) isFresh(nodes []driver.Node) bool {
	hasData := func(n driver.Node) bool { return n.MayHaveData() || w.isFound(n) }
	return w.net.Status.MadeAt.IsZero() && !slices.ContainsFunc(nodes, hasData)
}

// hasLostStatus reports whether no worker has begun to create the network, and no operation asks for that. Other
// operations do not count: a GitOps tool can change the spec of a network whose disks are still being restored.
func (w *worker) hasLostStatus() bool {
	if w.op != nil && (w.op.Kind == model.KindCreate || w.op.Kind == model.KindRestore) {
		return false
	}
	available := w.net.Condition(model.ConditionAvailable)
	return available.Type == "" || available.Reason == model.ReasonStatusLost
}

// observeDisks compares the disks with the service that has responded.
func (w *worker) observeDisks(ctx context.Context, o *plan.Observed) error {
	for _, n := range o.Nodes {
		if n.Status != "" { // the running service lists the node, so the disk is this network's
			w.adopt(n.Node)
		}
	}
	for i, n := range o.Nodes {
		o.Nodes[i].Found = n.Found && w.isFound(n.Node)
	}
	isOpen := o.Service.Status == tables.ServiceOpen && o.HasBegun()
	if !o.Fresh || o.EndpointOpen || isOpen {
		err := w.confirmDisks(ctx)
		if err != nil {
			return err
		}
	}
	w.unopened = w.unopened && !isOpen
	isUnopened := o.Service.Status == tables.ServiceOpening || w.unopened && plan.IsRecovering(o.Service.Status)
	o.NeverOpened = w.net.Status.MadeAt.IsZero() && isUnopened
	return nil
}

// adopt makes a disk this network's, and with it all that were started for the same record.
func (w *worker) adopt(n driver.Node) {
	status := &w.net.Status
	switch {
	case w.owns(n):
	case n.NetworkSince.IsZero():
		status.AdoptedNodes = append(status.AdoptedNodes, n.NodeID)
	default:
		status.Adopted = append(status.Adopted, n.NetworkSince)
	}
}

// confirmDisks ends the time in which the disks are provisional. It comes before clients can reach the service.
func (w *worker) confirmDisks(ctx context.Context) error {
	o := w.seen
	if !slices.ContainsFunc(o.Nodes, func(n plan.NodeView) bool { return n.Provisional }) {
		return nil
	}
	// With a status that names no service, the next process would take these disks for found ones.
	if o.Service.Known {
		w.recordIdentity(o)
	}
	err := w.putStatusUnlessStale(ctx)
	if err != nil {
		return err
	}
	err = w.m.o.Driver.Confirm(ctx, w.name)
	if err != nil {
		return fmt.Errorf("record that the disks may have data: %w", err)
	}
	w.unopened = o.Fresh
	o.Fresh = false
	for i := range o.Nodes {
		o.Nodes[i].Provisional = false
	}
	return nil
}

// removeUnmade removes the nodes of a network whose creation has failed or was canceled. If one of the disks may
// have data, it removes nothing, and returns a sentence for the user.
func (w *worker) removeUnmade(ctx context.Context) (kept string, err error) {
	if w.disksUnknown {
		return "The nodes could not be listed, so they stay. A deletion of the network would remove them.", nil
	}
	status := &w.net.Status
	mustStay := func(n plan.NodeView) bool { return !w.seen.MayDelete(w.net.Desired, n) }
	if slices.ContainsFunc(w.seen.Nodes, mustStay) {
		if !w.seen.HasFoundDisks() {
			status.MadeAt = w.m.o.Now().UTC() // its service exists, so the network is kept healthy like any other
		}
		return "The disks stay, because they may have the only copy of data. A deletion of the network would remove them.", nil
	}
	for _, n := range w.seen.Nodes {
		err = errors.Join(err, w.deleteDisk(ctx, n.Ordinal))
	}
	w.routing.Close()
	return "", err
}

// adoptDisks gives the network the service of the disks that it has found, because a person has asked for a
// recovery. From then on, it is a network like any other.
func (w *worker) adoptDisks(ctx context.Context) error {
	chosen, certificate, err := w.foundService(ctx)
	if err != nil {
		return err
	}
	// The disks can be of several networks with this name. The others may be the only copies of other services.
	var together []driver.Node
	for _, n := range w.seen.Nodes {
		if w.belongTogether(n.Node, chosen) {
			together = append(together, n.Node)
			continue
		}
		err = w.m.o.Driver.Keep(ctx, w.name, n.Ordinal)
		if err != nil {
			return err
		}
	}
	before := w.net.Status
	for _, n := range together {
		w.adopt(n)
	}
	w.takeService(chosen, certificate, w.m.o.Now().UTC())
	err = w.putStatus(ctx)
	if err != nil {
		w.net.Status = before
	}
	return err
}

// belongTogether reports whether two disks are of the same network, as far as they show.
func (w *worker) belongTogether(a, b driver.Node) bool {
	if a.NetworkSince.IsZero() != b.NetworkSince.IsZero() {
		return a.Alive && b.Alive // a network that was upgraded has both kinds, and Keep would stop its node
	}
	return a.NetworkSince.Equal(b.NetworkSince) && w.owns(a) == w.owns(b)
}

// foundService returns the service of the found disks, and a node whose disk has it.
func (w *worker) foundService(ctx context.Context) (chosen driver.Node, certificate string, err error) {
	certificate = w.seen.RunningService()
	has := func(n plan.NodeView) bool { return n.Alive && n.ServiceCertificate == certificate }
	if certificate == "" {
		var ordinal int
		err = w.withProgress(ctx, func(ctx context.Context) (err error) {
			ordinal, certificate, err = w.m.o.Driver.OpenedService(ctx, w.name)
			return err
		})
		has = func(n plan.NodeView) bool { return n.Ordinal == ordinal }
	}
	if err != nil && !errors.Is(err, driver.ErrNoLedger) {
		return chosen, "", err
	}
	i := slices.IndexFunc(w.seen.Nodes, has)
	if i < 0 || certificate == "" {
		return chosen, "", &model.Error{
			Code:    model.CodeOperationNotAllowed,
			Message: "None of the disks has the ledger of a service that was open. Move them elsewhere to start empty, or restore a backup under another name.",
		}
	}
	return w.seen.Nodes[i].Node, certificate, nil
}

func (w *worker) takeService(chosen driver.Node, certificate string, now time.Time) {
	status := &w.net.Status
	if !status.MadeAt.IsZero() && !identity.SameKey(status.ServiceCertificate, certificate) {
		w.recordPreviousIdentity(now)
	}
	status.ServiceCertificate = certificate
	status.ServiceStatus = string(tables.ServiceOpen)
	status.Release = cmp.Or(chosen.Release, status.Release) // members may not have allowed any other
	status.MadeAt = cmp.Or(status.MadeAt, now)
}
