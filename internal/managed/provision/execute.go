package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/tables"
)

// actTimeout bounds the operator's requests in one step.
const actTimeout = 30 * time.Second

// takeStep takes one step. Each step is safe to repeat, because an earlier attempt may have been
// interrupted.
func (w *worker) takeStep(ctx context.Context, s plan.Step) error {
	switch s.Kind {
	case plan.StepStart:
		return w.startNode(ctx, s)
	case plan.StepDiscard:
		return w.removeNode(ctx, s)
	case plan.StepMark:
		return w.m.o.Driver.RequestReplacement(ctx, w.name, s.Ordinal, true)
	case plan.StepForget:
		return w.forgetNode(ctx, s)
	case plan.StepEndpoint:
		if s.Reader {
			return w.routing.OpenReaders(ctx)
		}
		err := w.confirmDisks(ctx)
		if err != nil {
			return err
		}
		return w.routing.Open(ctx, w.seen)
	case plan.StepAdoptDisks:
		return w.adoptDisks(ctx)
	case plan.StepKeepDisk:
		return w.m.o.Driver.Keep(ctx, w.name, s.Ordinal)
	case plan.StepCheckDisks:
		return w.checkDisks(ctx)
	case plan.StepPause:
		return w.stopNodes(ctx)
	case plan.StepFinalBackup:
		return w.keepFinalBackup(ctx)
	case plan.StepTakeDown:
		return w.takeDown(ctx)
	case plan.StepFetch:
		return w.fetchBackup(ctx)
	case plan.StepAdopt:
		return w.adoptBackup(ctx)
	case plan.StepSetAside:
		return w.setAside(ctx, s.Ordinal)
	case plan.StepKeepAside:
		return w.keepSetAside(ctx)
	case plan.StepEvict:
		return w.removeForeign(ctx, s)
	}
	c, err := w.dialPrimary()
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, actTimeout)
	defer cancel()
	op := w.m.o.Operator
	node := map[string]any{"node_id": s.NodeID}
	switch s.Kind {
	case plan.StepActivate:
		tx, err := op.Member(c).ActivateUnchecked(ctx)
		if err != nil {
			return err
		}
		return c.WaitCommitted(ctx, tx)
	case plan.StepTrust:
		validity := w.nodeValidity()
		validity["node_id"] = s.NodeID
		return op.Act(ctx, c, client.Action{Name: "transition_node_to_trusted", Args: validity})
	case plan.StepRetire:
		w.routing.MoveClientsAway(ctx, w.seen, s.NodeID)
		return op.Act(ctx, c, client.Action{Name: "remove_node", Args: node})
	case plan.StepLowerVoters:
		return w.lowerVoters(ctx, c, s.NodeID)
	case plan.StepRenew:
		return w.renew(ctx, c, s)
	case plan.StepOpen:
		return w.open(ctx, c)
	case plan.StepReopen:
		return w.reopen(ctx, c)
	case plan.StepVouch:
		return w.vouch(ctx, c)
	case plan.StepShare:
		return w.submitShare(ctx, c)
	case plan.StepApprove:
		return w.proposeRelease(ctx, c)
	case plan.StepDisallow:
		return w.disallowReplaced(ctx, c)
	}
	return fmt.Errorf("no such step: %s", s.Kind)
}

// dialPrimary connects to the primary of the network.
func (w *worker) dialPrimary() (*client.Client, error) {
	address := w.seen.PrimaryAddress()
	if address == "" {
		return nil, errors.New("the network has no primary")
	}
	return w.m.o.Operator.Dial(address, w.seen.Service.Certificate)
}

// nodeCurve returns the curve of a new node. The launch document of a measured image names none, so the image has CCF's.
func (w *worker) nodeCurve() string {
	_, isImage := w.m.o.Driver.(driver.Enclosed)
	if isImage || w.net.Desired.RestoreFrom != nil {
		return w.net.Curve()
	}
	return cmp.Or(w.net.Curve(), identity.FoundingCurve.Name())
}

func (w *worker) startNode(ctx context.Context, s plan.Step) error {
	rel, ok := w.release(s.Release)
	if !ok {
		return fmt.Errorf("this server has no release %q", s.Release)
	}
	spec := driver.NodeSpec{
		Network: w.name, Zone: s.Zone, Release: rel, Kind: s.NodeKind, Curve: w.nodeCurve(),
		CertificateDays: w.net.Desired.CertificateDays, Placement: s.Placement, Voters: w.net.Desired.NodeCount,
		NetworkSince: w.net.CreatedAt, Provisional: w.seen.Fresh,
		Hosts: slices.Concat(w.m.o.Hosts, w.m.o.SharedPort.CertificateHosts(w.name)),
	}
	switch s.NodeKind {
	case driver.KindStart:
		first, err := genesisOf(w.net.Desired, w.m.o.Operator, w.m.o.Entra)
		if err == nil && w.net.Desired.Constitution != "" {
			err = w.checkConstitution(ctx, first.Constitution)
		}
		if err != nil {
			return err
		}
		first.Issuer = w.net.Instance()
		spec.Genesis = first
	case driver.KindJoin:
		spec.Join = driver.Join{Target: w.seen.JoinAddress(), ServiceCertificate: w.seen.Service.Certificate, History: s.History, Reader: s.Reader}
		spec.Join.FetchSnapshot = w.snapshotFetcher(rel)
	case driver.KindRecover:
		err := w.withProgress(ctx, func(ctx context.Context) error { return w.prepareRecovery(ctx, &spec) })
		if err != nil {
			return err
		}
	}
	var n driver.Node
	err := w.withProgress(ctx, func(ctx context.Context) (err error) {
		n, err = w.m.o.Driver.Start(ctx, spec) // it may copy a ledger
		return err
	})
	if err != nil {
		return err
	}
	if spec.Recover.Sealed {
		w.resume.started[n.Ordinal] = spec.Recover.SealedBy
	}
	w.m.o.Log.InfoContext(ctx, "started node", "network", w.name, "node", n.Ordinal, "kind", string(s.NodeKind), "reason", s.Reason)
	return nil
}

// forgetNode stops a retired node, and removes its row in the network and its files.
func (w *worker) forgetNode(ctx context.Context, s plan.Step) error {
	c, err := w.dialPrimary()
	if err != nil {
		return err
	}
	defer c.Close()
	// A restored network also lists the nodes of the original network. Their ordinals may belong to
	// other nodes here.
	here := false
	for _, n := range w.seen.Nodes {
		if n.Ordinal != s.Ordinal || n.NodeID != s.NodeID {
			continue
		}
		here = true
		if n.Alive && !n.Silent {
			w.routing.Leave(ctx, n)
		}
	}
	if here {
		if err := w.m.o.Driver.Stop(ctx, w.name, s.Ordinal, true); err != nil {
			return err
		}
	}
	acting, cancel := context.WithTimeout(ctx, actTimeout) // not for removeNode, which may unpack a disk
	defer cancel()
	resp, err := c.Do(acting, client.Request{Method: http.MethodDelete, Path: "/node/network/nodes/" + s.NodeID})
	var refused *synod.Error
	switch {
	case errors.As(err, &refused) && refused.Status == http.StatusNotFound:
	case err != nil:
		return err
	default:
		if err := c.WaitCommitted(acting, resp.TxID); err != nil {
			return err
		}
	}
	if !here {
		return nil
	}
	return w.removeNode(ctx, s)
}

// removeNode stops a node and removes its files.
func (w *worker) removeNode(ctx context.Context, s plan.Step) error {
	w.watcher.Close() // a node that stops waits for idle connections
	if drv, local := w.m.o.Driver.(driver.Local); local && s.Save {
		if err := drv.Stop(ctx, w.name, s.Ordinal, true); err != nil {
			return err
		}
		if err := drv.SaveLedger(ctx, w.name, s.Ordinal); err != nil {
			return err
		}
	}
	return w.deleteDisk(ctx, s.Ordinal)
}

// stopNodes stops all nodes. It takes a snapshot before, so that the network resumes faster.
func (w *worker) stopNodes(ctx context.Context) error {
	if c, err := w.dialPrimary(); err == nil && w.seen.Service.Status == tables.ServiceOpen && !w.seen.HasOldNodes() {
		acting, cancel := context.WithTimeout(ctx, actTimeout)
		if err := w.m.o.Operator.Act(acting, c, client.Action{Name: "trigger_snapshot"}); err != nil {
			w.logError(ctx, "failed to take snapshot before pause", err)
		}
		cancel()
		c.Close()
	}
	if w.net.Desired.RunningState == model.RunningPaused {
		w.m.backups.BeforePause(ctx, &w.net)
		if err := w.putStatus(ctx); err != nil {
			w.logError(ctx, "failed to store network status", err)
		}
	}
	return w.stopInOrder(ctx)
}

// stopInOrder stops the followers first and the primary last, so that their ledgers differ as little as possible.
func (w *worker) stopInOrder(ctx context.Context) error {
	w.watcher.Close() // a node that stops waits for idle connections
	for _, primary := range []bool{false, true} {
		for _, n := range slices.Backward(w.seen.Nodes) {
			if n.Alive && (n.NodeID == w.seen.Service.Primary) == primary {
				if err := w.m.o.Driver.Stop(ctx, w.name, n.Ordinal, true); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// takeDown removes the endpoint, the files and the record of a network without nodes.
func (w *worker) takeDown(ctx context.Context) error {
	w.routing.Close()
	if err := w.m.o.Driver.Remove(ctx, w.name); err != nil {
		return err
	}
	w.m.backups.Forget(ctx, w.id)
	err := w.m.o.Store.DeleteNetwork(ctx, w.id)
	if errors.Is(err, model.ErrNotFound) {
		return nil
	}
	return err
}

// reopen opens a recovered service whose only recovery share is the operator's.
func (w *worker) reopen(ctx context.Context, c *client.Client) error {
	previous, err := w.recoveredService(ctx, c)
	if err != nil {
		return err
	}
	return w.m.o.Operator.Act(ctx, c, client.Action{Name: "transition_service_to_open", Args: map[string]any{
		"previous_service_identity": previous, "next_service_identity": w.seen.Service.Certificate,
	}})
}

// disallowReplaced removes the replaced releases from the join policy, if the constitution lets the
// operator do this alone.
func (w *worker) disallowReplaced(ctx context.Context, c *client.Client) error {
	for _, action := range w.seen.Service.Allowed.Without(w.seen.TargetCode).Removals() {
		err := w.m.o.Operator.Act(ctx, c, action)
		if errors.Is(err, member.ErrNeedsVotes) {
			// Only members can remove it. So it may still join.
			w.keepPolicy = true
			continue
		}
		if err != nil {
			return err
		}
	}
	return nil
}
