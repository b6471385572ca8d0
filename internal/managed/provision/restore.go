package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/backupjob"
	"synod/internal/managed/provision/driver"
	"synod/internal/node/nodewire"
)

// restoring reports whether a restore is running that has not replaced the network's data yet.
func (w *worker) restoring() bool {
	return w.op != nil && w.op.Kind == model.KindRestore && w.net.Status.RestoredBy != w.op.ID
}

// undeletes reports whether the network continues the deleted one with its ID.
func (w *worker) undeletes() bool {
	from := w.net.Desired.RestoreFrom
	return from != nil && from.Undeletes
}

// fetchBackup copies and verifies the backup of the running restore.
func (w *worker) fetchBackup(ctx context.Context) error {
	from := w.net.Desired.RestoreFrom
	if from == nil {
		return errors.New("backup name missing")
	}
	id := w.op.ID
	if from.Retained != "" {
		var disk driver.RetainedDisk
		err := w.withProgress(ctx, func(ctx context.Context) (err error) {
			disk, err = w.retainedDisk(ctx, from.Retained)
			return err
		})
		if err != nil {
			return err
		}
		s := backupjob.Stage{Operation: id, Service: disk.ServiceCertificate, Entries: uint64(disk.Last)}
		err = w.net.CheckBackupCurve(disk.ServiceCertificate)
		if err == nil {
			err = w.checkHorizon(ctx, s)
		}
		if err != nil {
			return err
		}
		return w.m.backups.PutStage(w.id, s)
	}
	var s backupjob.Stage
	err := w.runAlongside(ctx, w.refreshStatus, func(ctx context.Context, _ func(func())) error {
		return w.m.whileWanted(ctx, id, func(ctx context.Context, _ func()) (err error) {
			s, err = w.m.backups.Fetch(ctx, w.id, *from)
			return err
		})
	})
	if err != nil {
		return err
	}
	err = cmp.Or(w.net.Desired.CheckBackupKind(s.LedgerType), w.net.CheckBackupCurve(s.Service))
	if err == nil {
		err = w.checkHorizon(ctx, s)
	}
	if err != nil {
		w.m.backups.DropStage(ctx, w.id)
		return err
	}
	s.Operation = id
	return w.m.backups.PutStage(w.id, s)
}

// recoveredService returns the certificate of the service whose ledger the nodes have recovered. The
// error is backupjob.ErrOtherService if the operator must not open it: a node on another machine fetches the backup
// again, and the store may have sent other files then.
func (w *worker) recoveredService(ctx context.Context, c *client.Client) (string, error) {
	var previous nodewire.PreviousIdentity
	if _, err := c.Get(ctx, "/node/service/previous_identity", &previous); err != nil {
		return "", err
	}
	if !mayOpen(w.net, previous.PreviousServiceIdentity) {
		return "", backupjob.ErrOtherService
	}
	return previous.PreviousServiceIdentity, nil
}

// mayOpen reports whether a network may have the data of a service.
func mayOpen(n model.Network, certificate string) bool {
	from := n.Desired.RestoreFrom
	if from == nil || len(from.Services) == 0 {
		return true
	}
	return slices.Contains(slices.Concat(from.Services, n.Status.OwnServices()), model.ServiceKey(certificate))
}

// setAside takes a node out of a network that is restored in place, and keeps its disk.
func (w *worker) setAside(ctx context.Context, ordinal int) error {
	w.net.Status.SetAside = true
	if err := w.putStatus(ctx); err != nil {
		return err
	}
	w.watcher.Close() // a node that stops waits for idle connections
	return w.m.o.Driver.SetAside(ctx, w.name, ordinal)
}

// keepSetAside leaves the disks of setAside to the user.
func (w *worker) keepSetAside(ctx context.Context) error {
	if err := w.m.o.Driver.KeepSetAside(ctx, w.name); err != nil {
		return err
	}
	w.net.Status.SetAside = false
	return w.putStatusUnlessStale(ctx)
}

// retainedDisk returns the disk of a deleted network from which to create this one.
func (w *worker) retainedDisk(ctx context.Context, deleted string) (driver.RetainedDisk, error) {
	drv, ok := w.m.o.Driver.(driver.Retaining)
	if !ok {
		return driver.RetainedDisk{}, &model.Error{Code: model.CodeOperationNotAllowed, Message: "This server does not keep the disks of deleted networks. Restore a backup."}
	}
	disk, err := drv.Retained(ctx, w.name, deleted)
	if errors.Is(err, driver.ErrNoLedger) {
		err = &model.Error{Code: model.CodeFirstNodeFailed, Message: fmt.Sprintf("No disk of the deleted network %s has a ledger. Restore a backup.", deleted)}
	}
	return disk, err
}

// adoptBackup replaces the status of the network with that of the backup. The old nodes must have
// been removed.
func (w *worker) adoptBackup(ctx context.Context) error {
	s, ok := w.m.backups.Staged(w.id)
	if !ok {
		return errors.New("copy of the backup missing: restore again")
	}
	if err := w.m.o.Driver.DropKept(ctx, w.name); err != nil {
		return err
	}
	status := &w.net.Status
	if key := model.ServiceKey(s.Service); !w.undeletes() && !slices.Contains(slices.Concat(status.OwnServices(), status.Inherited), key) {
		status.Inherited = append(status.Inherited, key)
	}
	if status.ServiceCertificate != "" && !identity.SameKey(status.ServiceCertificate, s.Service) {
		w.recordPreviousIdentity(w.m.o.Now())
	}
	status.PreviousIdentities = mergeIdentities(status.PreviousIdentities, s.Previous)
	recordAbandoned(status, s)
	status.ServiceCertificate, status.ServiceStatus, status.Nodes = s.Service, "", nil
	status.RestoredBy = w.op.ID
	status.Retention = nil // the restored service tells its own
	w.m.backups.ReportErasure(&w.net, true)
	return w.putStatus(ctx)
}

// mergeIdentities returns the known identities, preceded by the unknown ones from a restored ledger.
// Clients need all of them to verify old receipts.
func mergeIdentities(known []model.Identity, restored []string) []model.Identity {
	var all []model.Identity
	for _, cert := range restored {
		if !slices.ContainsFunc(known, func(k model.Identity) bool { return identity.SameKey(k.Certificate, cert) }) {
			all = append(all, model.Identity{Certificate: cert})
		}
	}
	return append(all, known...)
}

// fromStage returns the backup from which the network has to be recovered, or in Retained the name of
// the deleted network that has the disks. It returns false if the network is recovered from the files of
// its nodes.
func (w *worker) fromStage() (driver.Recover, bool) {
	status, from := w.net.Status, w.net.Desired.RestoreFrom
	if w.m.backups.RemoteDisks() {
		// The stage may be gone. While the status of the service is not known, no node has served the
		// backup yet.
		if from == nil || status.RestoredBy == "" || status.ServiceStatus != "" {
			return driver.Recover{}, false
		}
		if from.Retained != "" {
			return driver.Recover{Retained: from.Retained, PreviousCertificate: status.ServiceCertificate}, true
		}
		return driver.Recover{Backup: &driver.BackupCopy{Target: from.Target, Share: from.Share}, PreviousCertificate: status.ServiceCertificate}, true
	}
	s, ok := w.m.backups.Staged(w.id)
	if !ok || s.Operation != status.RestoredBy {
		return driver.Recover{}, false
	}
	return driver.Recover{Backup: w.m.backups.StagedCopy(w.id), PreviousCertificate: s.Service}, true
}
