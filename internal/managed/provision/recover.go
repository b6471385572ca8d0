package provision

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"synod"
	"synod/client"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// A recovery can be interrupted at any moment, and the stored status can be behind the disks or ahead of
// them. So each attempt takes from the disks which ledger it continues, which service that ledger belongs
// to, and what earlier attempts have left.

// prepareRecovery sets in spec from which files a network without running nodes recovers: a restored
// backup, or the ledger of a stopped node. It removes the nodes of earlier attempts.
func (w *worker) prepareRecovery(ctx context.Context, spec *driver.NodeSpec) error {
	// Once a node has served the backup, its disk counts, even if a crash has kept the copy from being removed.
	if from, ok := w.fromStage(); ok && !w.hasServedBackup() {
		return w.prepareRestore(ctx, spec, from)
	}
	disk, err := w.m.o.Driver.Furthest(ctx, w.name)
	if err != nil {
		return err
	}
	certificate := w.identityOf(disk.Signer)
	spec.Recover = driver.Recover{Node: disk.Ordinal, PreviousCertificate: certificate}
	attempts := w.seen.AttemptsAfter(disk.Ordinal)
	w.resume.update(disk.Ordinal, w.seen.Nodes)
	// Only members may bring back a service that the network has replaced by another one.
	if certificate == w.net.Status.ServiceCertificate {
		w.chooseSealed(spec, disk, attempts)
	}
	return w.discardAttempts(ctx, attempts)
}

// hasServedBackup reports whether a node of a restore has responded. The status can be older than the disks,
// so they count too: nodes join, and the disks of a new network are confirmed, only after that. A first node that has
// created its service has read the whole backup, and that service may have opened since.
func (w *worker) hasServedBackup() bool {
	isNew := w.net.Status.MadeAt.IsZero()
	shows := func(n plan.NodeView) bool {
		return n.MayHaveData() && (isNew || n.Kind == driver.KindJoin || n.ServiceCertificate != "")
	}
	return w.net.Status.ServiceStatus != "" || slices.ContainsFunc(w.seen.Nodes, shows)
}

func (w *worker) prepareRestore(ctx context.Context, spec *driver.NodeSpec, from driver.Recover) error {
	if from.Retained != "" {
		disk, err := w.retainedDisk(ctx, from.Retained)
		if err != nil {
			return err
		}
		from.Retained = disk.Name
	}
	spec.Recover = from
	// The nodes from before the restore are set aside, and no other has responded yet.
	return w.discardAttempts(ctx, w.seen.AttemptsAfter(-1))
}

// discardAttempts removes the nodes of recoveries that did not end. The newest goes first, so that the
// rest is still recognised after a crash.
func (w *worker) discardAttempts(ctx context.Context, ordinals []int) error {
	if w.seen.Fresh {
		return nil // the plan counts them, and gives up after plan.FirstTries
	}
	w.unopened = false
	w.seen.Attempts = ordinals
	for _, ordinal := range slices.Backward(ordinals) {
		if err := w.deleteDisk(ctx, ordinal); err != nil {
			return err
		}
		w.m.o.Log.InfoContext(ctx, "removed node of an unfinished recovery", "network", w.name, "node", ordinal)
	}
	return nil
}

// recoveryViews is the number of views between the end of a ledger and the first transaction of its recovery, as in CCF.
const recoveryViews = 2

// keepDropped keeps the disks with signed entries that the recovered service lacks, before a plan can remove them.
// The choice of a disk verifies no signature, so a recovery can end before that disk's ledger does.
func (w *worker) keepDropped(ctx context.Context, primary *client.Client) error {
	hasStopped := slices.ContainsFunc(w.seen.Nodes, func(n plan.NodeView) bool { return !n.Alive })
	if !hasStopped || !w.seen.HasBegun() {
		return nil
	}
	var network nodewire.Network
	_, err := primary.Get(ctx, "/node/network", &network)
	if err != nil {
		return fmt.Errorf("ask where the service began: %w", err)
	}
	first := network.CurrentServiceCreateTxID
	if first == nil || first.View <= recoveryViews {
		return nil // it was never recovered
	}
	return w.m.o.Driver.KeepBeyond(ctx, w.name, synod.TxID{View: first.View - recoveryViews, SeqNo: first.SeqNo - 1})
}

// chooseSealed makes spec a resume, if there are sealed secrets that no node has refused yet.
func (w *worker) chooseSealed(spec *driver.NodeSpec, disk driver.Disk, attempts []int) {
	i := slices.IndexFunc(disk.Sealed, func(ordinal int) bool {
		// Only the old code could open what an old node has sealed, and that code is never started.
		isOld := slices.ContainsFunc(w.seen.Nodes, func(n plan.NodeView) bool { return n.Ordinal == ordinal && n.TooOld })
		return !isOld && !slices.Contains(w.resume.refused, ordinal) && !slices.Contains(attempts, ordinal)
	})
	if i < 0 || w.resume.rolledBack {
		return
	}
	spec.Recover.Sealed, spec.Recover.SealedBy = true, disk.Sealed[i]
	// Only the code that has sealed the secrets can open them, and during an upgrade the nodes differ.
	for _, n := range w.seen.Nodes {
		if n.Ordinal != spec.Recover.SealedBy || n.Release == "" {
			continue
		}
		if rel, ok := w.release(n.Release); ok {
			spec.Release = rel
		}
	}
}

// resumeTries records the attempts to resume from one ledger. It is not stored: a restarted server tries
// once more, because the cause of a refusal may have been mended.
type resumeTries struct {
	ledger  int         // the node that has the ledger
	started map[int]int // whose sealed secrets each attempt got, by the ordinal of its node
	refused []int       // the nodes whose sealed secrets did not open the ledger
	// rolledBack: sealed secrets have shown that the ledger lacks committed entries. Older secrets might open
	// it, but only members may accept that loss.
	rolledBack bool
}

// update reads how the attempts with a ledger have ended. One that a crash has ended does not count.
func (r *resumeTries) update(ledger int, nodes []plan.NodeView) {
	if r.started == nil || r.ledger != ledger {
		*r = resumeTries{ledger: ledger, started: map[int]int{}}
	}
	for _, n := range nodes {
		sealedBy, ours := r.started[n.Ordinal]
		if ours && strings.Contains(n.End(), "sealed resume") {
			r.refused = append(r.refused, sealedBy)
			r.rolledBack = r.rolledBack || strings.Contains(n.End(), "the ledger is older than the sealed secrets")
		}
	}
	clear(r.started)
}

// identityOf returns the certificate of the service whose key has signed a ledger. A disk only chooses between
// the services that a recovery can continue: the present one, the one before it, and one that has opened
// while the server was down.
func (w *worker) identityOf(signer string) string {
	status := w.net.Status
	signed := func(certificate string) bool { return signer != "" && model.ServiceKey(certificate) == signer }
	switch {
	case signed(status.ServiceCertificate):
		return status.ServiceCertificate
	case signed(w.previousIdentity()):
		return w.previousIdentity()
	}
	replaced := slices.ContainsFunc(status.PreviousIdentities, func(i model.Identity) bool { return signed(i.Certificate) })
	for _, n := range w.seen.Nodes {
		if !replaced && signed(n.ServiceCertificate) {
			return n.ServiceCertificate
		}
	}
	return w.identityToRecover()
}

// identityToRecover returns the certificate of the service that the next recovery continues, as far as the
// status can tell.
func (w *worker) identityToRecover() string {
	if previous := w.previousIdentity(); previous != "" && w.wasRecovering() {
		// The last recovery did not end, so the service before it has to be recovered.
		return previous
	}
	return w.net.Status.ServiceCertificate
}

// previousIdentity returns the certificate of the service before the present one, or "".
func (w *worker) previousIdentity() string {
	all := w.net.Status.PreviousIdentities
	if len(all) == 0 {
		return ""
	}
	return all[len(all)-1].Certificate
}

// wasRecovering reports whether a recovery or a resume was under way when a node responded last.
func (w *worker) wasRecovering() bool {
	return plan.IsRecovering(tables.ServiceStatus(w.net.Status.ServiceStatus))
}
