package provision

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
	"synod/internal/store/wholefile"
)

// A restore first copies the backup to this server's disk: the stage. Only after the whole copy has
// been verified does it stop the nodes of the existing network. Their disks stay until the restored
// service is open. stage.json is written last, and names the operation.

// stage is the content of stage.json, which describes the copied backup.
type stage struct {
	Operation string `json:"operation"`
	Service   string `json:"service"` // certificate of the last service in the ledger, PEM
	// Previous are the certificates of earlier services in the ledger, oldest first.
	Previous []string `json:"previous,omitempty"`
	Entries  uint64   `json:"entries"`
}

func (w *worker) stageDir() string { return w.m.stageDir(w.id) }

func (m *Manager) stageDir(id model.NetworkID) string {
	return filepath.Join(m.o.Scratch, "restore-"+strings.ReplaceAll(m.o.Key(id), "/", "_"))
}

// tidyScratch removes the temporary copies of backups that a killed server left behind. It keeps
// the stages of existing networks.
func (m *Manager) tidyScratch(ctx context.Context) error {
	entries, err := os.ReadDir(m.o.Scratch)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	networks, err := m.o.Store.Networks(ctx, model.Filter{})
	if err != nil {
		return err
	}
	var failed error
	for _, e := range entries {
		dir := filepath.Join(m.o.Scratch, e.Name())
		if slices.ContainsFunc(networks, func(n model.Network) bool { return m.stageDir(n.ID) == dir }) {
			continue
		}
		failed = errors.Join(failed, os.RemoveAll(dir))
	}
	return failed
}

// staged returns the stage of the network. ok is false if there is no complete one.
func (w *worker) staged() (s stage, ok bool) {
	text, err := os.ReadFile(filepath.Join(w.stageDir(), "stage.json"))
	if err != nil {
		return s, false
	}
	return s, json.Unmarshal(text, &s) == nil
}

// restoring reports whether a restore is running that has not replaced the network's data yet.
func (w *worker) restoring() bool {
	return w.op != nil && w.op.Kind == model.KindRestore && w.net.Status.RestoredBy != w.op.ID
}

// fetchBackup copies and verifies the backup of the running restore.
func (w *worker) fetchBackup(ctx context.Context) error {
	from := w.net.Desired.RestoreFrom
	if from == nil {
		return errors.New("backup name missing")
	}
	if from.Retained != "" {
		disk, err := w.retainedDisk(ctx, from.Retained)
		if err != nil {
			return err
		}
		return w.putStage(stage{Operation: w.op.ID, Service: disk.ServiceCertificate})
	}
	st, err := w.m.storeOf(w.id, from.Target)
	if err != nil {
		return err
	}
	if err := os.RemoveAll(w.stageDir()); err != nil {
		return err
	}
	if err := os.MkdirAll(w.stageDir(), 0o700); err != nil {
		return err
	}
	id := w.op.ID
	var check *backup.Check
	err = w.runAlongside(ctx, w.refreshStatus, func(tell func(func())) error {
		return w.m.whileWanted(ctx, id, func(ctx context.Context, touch func()) (err error) {
			check, err = backup.Fetch(ctx, st, from.Share, w.stageDir(), func(done, total int64) {
				touch()
				tell(func() {
					w.recordStep(ctx, Step{Kind: StepFetch, Ordinal: -1}, model.OperationRunning, fmt.Sprintf("%d of %d bytes", done, total))
				})
			})
			return err
		})
	})
	if err == nil && len(from.Services) > 0 && !slices.Contains(from.Services, check.SignedBy()) {
		err = errOtherService
	}
	if err != nil {
		return errors.Join(restoreError(err), os.RemoveAll(w.stageDir()))
	}
	if w.m.remoteDisks() { // only the result of the check is needed here
		if err := errors.Join(os.RemoveAll(filepath.Join(w.stageDir(), "ledger")), os.RemoveAll(filepath.Join(w.stageDir(), "snapshots"))); err != nil {
			return err
		}
	}
	return w.putStage(stage{Operation: id, Service: check.ServiceCertificate(), Previous: check.PreviousCertificates(), Entries: check.Entries})
}

// errOtherService means that the right to restore was checked for another network than that of the ledger.
var errOtherService = &model.Error{
	Code: model.CodeBackupDamaged, Message: "The backup's ledger belongs to another service than its manifest says. It was not used. Restore from another backup.",
}

// recoveredService returns the certificate of the service whose ledger the nodes have recovered. The
// error is errOtherService if the operator must not open it: a node on another machine fetches the backup
// again, and the store may have sent other files then.
func (w *worker) recoveredService(ctx context.Context, c *client.Client) (string, error) {
	var previous struct {
		Certificate string `json:"previous_service_identity"`
	}
	if _, err := c.Get(ctx, "/node/service/previous_identity", &previous); err != nil {
		return "", err
	}
	if !mayOpen(w.net, previous.Certificate) {
		return "", errOtherService
	}
	return previous.Certificate, nil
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
	if err := w.m.o.Store.PutStatus(ctx, w.id, w.net.Status); err != nil {
		return err
	}
	w.watcher.close() // a node that stops waits for idle connections
	return w.m.o.Driver.SetAside(ctx, w.name, ordinal)
}

// dropSetAside removes the disks that setAside has kept.
func (w *worker) dropSetAside(ctx context.Context) error {
	if err := w.m.o.Driver.DropSetAside(ctx, w.name); err != nil {
		return err
	}
	w.net.Status.SetAside = false
	return w.storeStatus(ctx)
}

func (w *worker) putStage(s stage) error {
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(w.stageDir(), 0o700); err != nil {
		return err
	}
	return wholefile.Write(filepath.Join(w.stageDir(), "stage.json"), text, 0o600)
}

// retainedDisk returns the disk of a deleted network from which to create this one.
func (w *worker) retainedDisk(ctx context.Context, deleted string) (RetainedDisk, error) {
	driver, ok := w.m.o.Driver.(RetainingDriver)
	if !ok {
		return RetainedDisk{}, &model.Error{Code: model.CodeOperationNotAllowed, Message: "This server does not keep the disks of deleted networks. Restore a backup."}
	}
	disk, err := driver.Retained(ctx, w.name, deleted)
	if errors.Is(err, ErrNoLedger) {
		err = &model.Error{Code: CodeFirstNodeFailed, Message: fmt.Sprintf("No disk of the deleted network %s has a ledger. Restore a backup.", deleted)}
	}
	return disk, err
}

// adoptBackup replaces the status of the network with that of the backup. The old nodes must have
// been removed.
func (w *worker) adoptBackup(ctx context.Context) error {
	s, ok := w.staged()
	if !ok {
		return errors.New("copy of the backup missing: restore again")
	}
	if err := w.m.o.Driver.DropKept(ctx, w.name); err != nil {
		return err
	}
	status := &w.net.Status
	if key := model.ServiceKey(s.Service); !slices.Contains(slices.Concat(status.OwnServices(), status.Inherited), key) {
		status.Inherited = append(status.Inherited, key)
	}
	if status.ServiceCertificate != "" && !identity.SameKey(status.ServiceCertificate, s.Service) {
		w.recordPreviousIdentity(w.m.o.Now())
	}
	status.PreviousIdentities = mergeIdentities(status.PreviousIdentities, s.Previous)
	status.ServiceCertificate, status.ServiceStatus, status.Nodes = s.Service, "", nil
	status.RestoredBy = w.op.ID
	return w.m.o.Store.PutStatus(ctx, w.id, *status)
}

// mergeIdentities returns the known identities, preceded by the unknown ones from a restored ledger
// (told). Clients need all of them to verify old receipts.
func mergeIdentities(known []model.Identity, told []string) []model.Identity {
	var all []model.Identity
	for _, cert := range told {
		if !slices.ContainsFunc(known, func(k model.Identity) bool { return identity.SameKey(k.Certificate, cert) }) {
			all = append(all, model.Identity{Certificate: cert})
		}
	}
	return append(all, known...)
}

// dropStage removes the stage. It is no longer needed once a node serves the backup.
func (w *worker) dropStage(ctx context.Context) {
	if _, err := os.Stat(w.stageDir()); errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err := os.RemoveAll(w.stageDir()); err != nil {
		w.m.o.Log.WarnContext(ctx, "failed to remove copy of backup", "network", w.name, "err", err.Error())
	}
}

// fromStage returns the backup from which the network has to be recovered, or in Retained the name of
// the deleted network that has the disks. It returns false if the network is recovered from the files of
// its nodes.
func (w *worker) fromStage() (Recover, bool) {
	status, from := w.net.Status, w.net.Desired.RestoreFrom
	if w.m.remoteDisks() {
		// The stage may be gone. While the status of the service is not known, no node has served the
		// backup yet.
		if from == nil || status.RestoredBy == "" || status.ServiceStatus != "" {
			return Recover{}, false
		}
		if from.Retained != "" {
			return Recover{Retained: from.Retained, PreviousCertificate: status.ServiceCertificate}, true
		}
		return Recover{Backup: &BackupCopy{Target: from.Target, Share: from.Share}, PreviousCertificate: status.ServiceCertificate}, true
	}
	s, ok := w.staged()
	if !ok || s.Operation != status.RestoredBy {
		return Recover{}, false
	}
	return Recover{Backup: w.m.backupCopy("", "", w.stageDir()), PreviousCertificate: s.Service}, true
}

// planRestore plans to replace the network's data with a backup.
func (p *planner) planRestore() {
	for _, n := range p.o.Nodes {
		if !p.o.Fresh && n.endLosesLedger() {
			p.add(Step{Kind: StepFail, Ordinal: -1, Reason: model.CodeOperationNotAllowed, Message: fmt.Sprintf(
				"a restore in place could not keep the ledger of node %d, so nothing was changed. Restore under another name. The cause: %s", n.Ordinal, n.Volatile)})
			return
		}
	}
	if !p.o.Staged {
		p.add(Step{Kind: StepFetch, Ordinal: -1, Reason: "Restore", Message: "fetching and verifying the backup"})
		return
	}
	kind, message := StepSetAside, "replaced by a backup; its disk stays until the restored service is open"
	if p.o.Fresh {
		kind, message = StepDiscard, "replaced by a backup"
	}
	for _, n := range slices.Backward(p.o.Nodes) {
		p.add(nodeStep(kind, n, "Restored", message))
	}
	p.add(Step{Kind: StepAdopt, Ordinal: -1, Reason: "Restore"})
}
