package attach

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/member/seats"
	"synod/internal/node/nodewire"
	"synod/internal/node/nodewire/erasure"
	"synod/internal/store/tables"
)

// readTimeout bounds each part of a round, so that slow nodes do not make the status stale.
const readTimeout = 5 * time.Second

// sighting is what the nodes have said in one round.
type sighting struct {
	reached []*contact // not empty; the first one has said the rest
	nodes   []nodewire.NodeInfo
	seats   []seats.Seat
}

// observe brings the status of f.net up to date.
func (f *follower) observe(ctx context.Context) {
	status := &f.net.Status
	latest := f.prover.latest.Load()
	f.takeIdentity(ctx, latest)
	isProven := latest != nil && latest.failure == nil
	o := &plan.Observed{Now: time.Now(), Retention: status.Retention, Erases: erasure.SubjectOf(false)}
	seen, err := f.look(ctx)
	f.prover.urls.Store(new(f.contacts.urls()))
	var found []model.Condition
	if err == nil {
		f.listNodes(seen)
		f.readNodes(ctx, seen, o)
		found = seen.health(status, isProven, time.Since(f.served))
	} else {
		found = unseen(status)
	}
	serves := found[0].Status == "True"
	if serves {
		f.served = o.Now
		status.Waiting = nil
	} else {
		f.findRecovery(ctx, &found[0])
	}
	status.RunningState = model.RunningUnknown
	history := historyProven(f.net, latest, serves)
	if serves && history.Status == "True" {
		status.RunningState = model.RunningActive
	}
	found = append(found, history)
	f.setConditions(o, found)
	status.AppURI = f.net.Desired.Attached.URLs[0]
	status.ProvisioningState = model.StateSucceeded
	status.ObservedRevision, status.ObservedAt = f.net.Revision, o.Now.UTC()
	f.Backups.Report(&f.net)
	f.Backups.ReportErasure(&f.net, false)
}

// takeIdentity moves the status on to what the monitor has verified.
func (f *follower) takeIdentity(ctx context.Context, latest *proof) {
	if latest == nil || latest.verified == nil {
		return
	}
	status := &f.net.Status
	if !identity.SameKey(status.ServiceCertificate, latest.verified.ServiceCertificate) {
		from := status.MadeAt
		for _, previous := range status.PreviousIdentities {
			from = previous.Until
		}
		status.PreviousIdentities = append(status.PreviousIdentities, model.Identity{Certificate: status.ServiceCertificate, From: from, Until: time.Now().UTC()})
		f.tellOfRecovery(ctx, latest.verified.ServiceCertificate)
	}
	status.ServiceCertificate = latest.verified.ServiceCertificate
	status.CommittedSeqno = max(status.CommittedSeqno, uint64(latest.verified.Root.TxID.SeqNo))
}

// look finds the nodes, and asks the best informed one for the others.
func (f *follower) look(ctx context.Context) (_ *sighting, err error) {
	certificate := f.net.Status.ServiceCertificate
	seen := &sighting{reached: f.contacts.reach(ctx, certificate)}
	for _, c := range seen.reached { // a node that hangs now must not hide the others
		err = seen.read(ctx, c)
		if err == nil {
			break
		}
		seen.reached = seen.reached[1:]
	}
	if len(seen.reached) == 0 {
		return nil, errors.Join(errors.New("no node responds"), err)
	}
	if !f.contacts.learn(seen.nodes, seen.seats) {
		return seen, nil
	}
	more := f.contacts.reach(ctx, certificate)
	if len(more) > 0 {
		seen.reached = more
	}
	return seen, nil
}

func (s *sighting) read(ctx context.Context, c *contact) (err error) {
	ctx, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	var list nodewire.Nodes
	_, err = c.Get(ctx, "/node/network/nodes?status=Trusted", &list)
	if err != nil {
		return err
	}
	s.nodes = list.Nodes[:min(len(list.Nodes), nodesMax)]
	s.seats, err = seats.List(ctx, c.Client)
	return err
}

// voters returns the nodes that count for the quorum.
func (s *sighting) voters() []string {
	configs := s.reached[0].consensus.Configs
	if len(configs) == 0 {
		return nil
	}
	return slices.Sorted(maps.Keys(configs[len(configs)-1].Nodes))
}

// listNodes gives the status a node for each seat, also for an empty one, and for each trusted node without a seat.
func (f *follower) listNodes(seen *sighting) {
	status := &f.net.Status
	var all []model.NodeStatus
	for _, seat := range seen.seats {
		n := model.NodeStatus{Seat: seat.Name, Host: string(seat.HostID)}
		if seat.NodeStatus == tables.NodeTrusted {
			n.NodeID = string(seat.NodeID)
		}
		all = append(all, n)
	}
	for _, row := range seen.nodes {
		if !slices.ContainsFunc(all, func(n model.NodeStatus) bool { return n.NodeID == row.NodeID }) {
			all = append(all, model.NodeStatus{NodeID: row.NodeID, Reader: row.ReadReplica})
		}
	}
	for i := range all {
		n := &all[i]
		n.Ordinal = ordinalOf(status, *n)
		at := slices.IndexFunc(seen.reached, func(c *contact) bool { return n.NodeID != "" && c.nodeID == n.NodeID })
		if at >= 0 {
			n.Address = seen.reached[at].address
		}
		seen.judge(n)
	}
	status.Nodes = all
}

// ordinalOf keeps the ordinal of a seat when its node is replaced, so that its charts go on.
func ordinalOf(status *model.Status, n model.NodeStatus) int {
	for _, before := range status.Nodes {
		if before.Seat == n.Seat && (n.Seat != "" || before.NodeID == n.NodeID) {
			return before.Ordinal
		}
	}
	status.NextOrdinal++
	return status.NextOrdinal - 1
}

// readNodes has the watcher of managed networks read certificates, memory, disks and retention. What fails stays unknown.
func (f *follower) readNodes(ctx context.Context, seen *sighting, o *plan.Observed) {
	ctx, cancel := context.WithTimeout(ctx, 2*readTimeout)
	defer cancel()
	status := &f.net.Status
	for _, n := range status.Nodes {
		// A node that the watcher cannot ask must not count as one whose disk is erased.
		o.Nodes = append(o.Nodes, plan.NodeView{Node: driver.Node{Ordinal: n.Ordinal, NodeID: n.NodeID, Address: n.Address, Reader: n.Reader, Alive: n.Address != ""}})
	}
	c := f.watcher.Observe(ctx, status.ServiceCertificate, o)
	if c == nil {
		return
	}
	status.ServiceStatus = string(o.Service.Status)
	for i, previous := range status.PreviousIdentities {
		if previous.KeptUpTo == 0 && o.Service.Origin > 1 {
			status.PreviousIdentities[i].KeptUpTo = o.Service.Origin - 1
		}
	}
	f.watcher.ReadMetrics(ctx, o)
	f.watcher.ReadCertificates(ctx, o)
	_ = f.watcher.ReadHeadroom(ctx, nil, o) // only a driver can fail
	for _, read := range f.watcher.StatusOf(o) {
		at := slices.IndexFunc(status.Nodes, func(n model.NodeStatus) bool { return n.Ordinal == read.Ordinal && n.NodeID == read.NodeID })
		if at < 0 {
			continue
		}
		n := &status.Nodes[at]
		n.View, n.Seqno, n.CertificateNotAfter, n.Evidence, n.LedgerDamaged = read.View, read.Seqno, read.CertificateNotAfter, read.Evidence, read.LedgerDamaged
	}
	if o.Service.Primary == "" {
		return
	}
	f.watcher.ReadHistory(ctx, o)
	status.Retention = o.Retention
	f.watcher.ReadEnding(ctx, c, o)
	f.migration.read(ctx, c, o)
	err := f.watcher.ReadKeepers(ctx, c, o)
	if err != nil {
		return
	}
	f.keepersReady = o.Members.Ready
	status.Reboot = nil
	if len(seen.seats) > 0 { // other nodes may have sealed, which only their hosts know
		o.Sealing = &plan.Sealing{}
		status.Reboot = o.Reboot()
	}
}
