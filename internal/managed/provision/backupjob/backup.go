package provision

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/client"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

const (
	// rotateTimeout bounds the time in which a network must end its ledger file and write a
	// snapshot.
	rotateTimeout = 30 * time.Second
	// rotatePauseMin and rotatePauseMax bound the time between two checks of the nodes' files. It
	// doubles, because the list of a long ledger is large.
	rotatePauseMin = 20 * time.Millisecond
	rotatePauseMax = time.Second
	// rehearseTimeout bounds the time in which a node must recover from a backup.
	rehearseTimeout = 10 * time.Minute
	// Rehearsal is the prefix of the temporary networks that test a restore. Names of other
	// networks begin with a letter.
	Rehearsal = "0-rehearsal-"
)

// backup copies the committed files of a network to a store, and verifies the copy. The backup's
// name depends only on the operation, so an interrupted backup is continued and not started again.
func (m *Manager) backup(ctx context.Context, n model.Network, op model.Operation, report func(name, status, message string)) (json.RawMessage, error) {
	var in model.BackupInput
	if err := json.Unmarshal(op.Input, &in); err != nil {
		return nil, fmt.Errorf("input of the operation: %w", err)
	}
	address := cmp.Or(in.URI, n.Desired.Backup.Target)
	st, err := m.storeOf(n.ID, address)
	if err != nil {
		return nil, err
	}
	name := backupName(n, op)
	report("RotateLedger", model.OperationRunning, "the network ends its ledger file and takes a snapshot")
	if err := m.rotate(ctx, n); err != nil {
		return nil, fmt.Errorf("cannot end the ledger file: %w", err)
	}
	src, err := m.Files(ctx, n)
	if err != nil {
		return nil, err
	}
	report("CopyFiles", model.OperationRunning, "to "+st.String())
	about := m.describeBackup(n)
	about.Region, about.Scheduled = in.RestoreRegion, in.Scheduled
	manifest, err := backup.Append(ctx, st, name, src, about, func(done, total int64) {
		report("CopyFiles", model.OperationRunning, fmt.Sprintf("%d of %d bytes", done, total))
	})
	if err != nil {
		return nil, err
	}
	report("CopyFiles", model.OperationSucceeded, fmt.Sprintf("%d files, %d bytes", len(manifest.Files), manifest.SizeBytes()))
	report("VerifyBackup", model.OperationRunning, "")
	check, err := backup.Verify(ctx, st, name, m.o.Scratch, func(done, total int64) {
		report("VerifyBackup", model.OperationRunning, fmt.Sprintf("%d of %d bytes", done, total))
	})
	if err != nil {
		return nil, fmt.Errorf("cannot verify the new backup: %w", err)
	}
	report("VerifyBackup", model.OperationSucceeded, fmt.Sprintf("%d entries, signed up to %s", check.Entries, check.Good))
	left := ""
	if in.Scheduled && n.Desired.Backup.Keep > 0 {
		if err := prune(ctx, st, n.ID.ResourceID(), n.CreatedAt, n.Desired.Backup.Keep); err != nil {
			m.o.Log.WarnContext(ctx, "failed to delete old backups", "network", n.ID.Name, "err", err.Error())
			left = ". Old backups stay: " + err.Error()
		}
	}
	record := recordOf(manifest, address)
	record.View, record.VerifiedAt = uint64(check.Good.View), m.o.Now().UTC()
	m.recordBackup(n.ID, record)
	return json.Marshal(model.MessageResult{
		Message: fmt.Sprintf("backup %s: %d entries in %d bytes, verified up to %s", name, check.Entries, check.Bytes, check.Good) + left,
		Backup:  &record,
	})
}

func backupName(n model.Network, op model.Operation) string {
	return strings.ToLower(n.ID.Name) + "-" + op.StartedAt.UTC().Format("20060102-150405")
}

// recordOf returns the description of a backup for clients.
func recordOf(m *backup.Manifest, address string) model.BackupRecord {
	return model.BackupRecord{
		Share: m.Name, Target: address, Network: m.Network, At: m.UpdatedAt, Seqno: uint64(m.Last), SizeBytes: m.SizeBytes(),
		Continual: m.Continual, Region: m.Region, Service: model.ServiceKey(m.Service),
	}
}

// ListBackups returns the backups of a store, newest first. It skips and logs backups that cannot
// be read.
func (m *Manager) ListBackups(ctx context.Context, address string) ([]model.BackupRecord, error) {
	st, err := m.openStore(address)
	if err != nil {
		return nil, err
	}
	folders, err := foldersOf(ctx, st)
	if err != nil {
		return nil, err
	}
	records := []model.BackupRecord{}
	for _, st := range folders {
		manifests, broken, err := backup.List(ctx, st)
		if err != nil {
			return nil, err
		}
		for _, err := range broken {
			m.o.Log.WarnContext(ctx, "failed to read backup", "err", err.Error())
		}
		for _, manifest := range manifests {
			records = append(records, recordOf(manifest, address))
		}
	}
	if len(folders) > 1 {
		slices.SortStableFunc(records, func(a, b model.BackupRecord) int { return b.At.Compare(a.At) })
	}
	return records, nil
}

// FindBackup returns one backup of a store. The error wraps model.ErrNotFound if the store does not
// have it.
func (m *Manager) FindBackup(ctx context.Context, address, name string) (model.BackupRecord, error) {
	st, err := m.openStore(address)
	if err != nil {
		return model.BackupRecord{}, err
	}
	folders, err := foldersOf(ctx, st)
	if err != nil {
		return model.BackupRecord{}, err
	}
	var found *backup.Manifest
	for _, st := range folders {
		manifest, err := backup.Read(ctx, st, name)
		switch {
		case errors.Is(err, backup.ErrNotFound):
		case err != nil:
			return model.BackupRecord{}, restoreError(err)
		case found != nil:
			return model.BackupRecord{}, &model.Error{
				Code: model.CodeInvalidBackupStore, Target: model.TargetAddress,
				Message: fmt.Sprintf("This store has a backup %s of %s and one of %s. Name the store as s3://BUCKET/PREFIX, with the folder of one of them.", name, found.Network, manifest.Network),
			}
		default:
			found = manifest
		}
	}
	if found == nil {
		return model.BackupRecord{}, fmt.Errorf("backup %s: %w", name, model.ErrNotFound)
	}
	return recordOf(found, address), nil
}

// openStore opens a backup store. The error is a *model.Error for the client.
func (m *Manager) openStore(address string) (backup.Store, error) {
	st, err := m.o.Stores.Open(address)
	if err != nil {
		return nil, &model.Error{Code: model.CodeInvalidBackupStore, Message: err.Error(), Target: model.TargetAddress}
	}
	return st, nil
}

// storeOf opens a backup store for a network.
func (m *Manager) storeOf(id model.NetworkID, address string) (backup.Store, error) {
	st, err := m.openStore(address)
	if err != nil {
		return nil, err
	}
	return StoreOf(st, id), nil
}

func (m *Manager) describeBackup(n model.Network) backup.About {
	return backup.About{Network: n.ID.ResourceID(), Service: n.Status.ServiceCertificate, Release: n.Status.Release, Now: m.o.Now()}
}

// prune deletes the oldest scheduled backups of a network and keeps the newest ones; keep is their
// number. It never deletes backups that a user requested, or those from before created, which are of an
// earlier network with this name. If the store refuses to delete a backup, for example because of its
// retention period, prune continues with the others.
func prune(ctx context.Context, st backup.Store, network string, created time.Time, keep int) error {
	all, _, err := backup.List(ctx, st)
	if err != nil {
		return err
	}
	kept, refused := 0, 0
	var first error
	for _, m := range all {
		if !strings.EqualFold(m.Network, network) || !m.Scheduled || m.CreatedAt.Before(created) {
			continue
		}
		if kept++; kept <= keep {
			continue
		}
		if err := backup.Delete(ctx, st, m.Name); err != nil && !errors.Is(err, backup.ErrNotFound) {
			if refused++; first == nil {
				first = err
			}
		}
	}
	if refused > 0 {
		return fmt.Errorf("%d of %d could not be deleted: %w", refused, kept-keep, first)
	}
	return nil
}

// rotate makes a running network write a snapshot and end its ledger file. It waits until both
// files are committed. It does nothing for a network without a primary.
func (m *Manager) rotate(ctx context.Context, n model.Network) error {
	c, err := m.dialPrimary(n)
	if c == nil {
		return err
	}
	defer c.Close()
	src, err := m.Files(ctx, n)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, rotateTimeout)
	defer cancel()
	for _, part := range []struct {
		action, file string
		reaches      func(context.Context, backup.Source, synod.SeqNo) (bool, error)
	}{
		{"trigger_snapshot", "a snapshot", backup.SnapshotReaches},
		{"trigger_ledger_chunk", "the end of the ledger file", backup.LedgerReaches},
	} {
		tx, err := m.o.Operator.actAndReport(ctx, c, client.Action{Name: part.action})
		if err != nil {
			return err
		}
		if err := awaitFile(ctx, func() (bool, error) { return part.reaches(ctx, src, tx.SeqNo) }); err != nil {
			return fmt.Errorf("wait for %s: %w", part.file, err)
		}
	}
	return nil
}

// dialPrimary connects to the network's primary. It returns nil if there is none.
func (m *Manager) dialPrimary(n model.Network) (*client.Client, error) {
	for _, node := range n.Status.Nodes {
		if node.Role == model.RolePrimary {
			return dial(node.Address, n.Status.ServiceCertificate, m.o.Operator.polling)
		}
	}
	return nil, nil
}

// awaitFile waits until there reports true. After an error it retries, because the network may be
// choosing another primary.
func awaitFile(ctx context.Context, there func() (bool, error)) error {
	for next := rotatePauseMin; ; next = min(2*next, rotatePauseMax) {
		found, err := there()
		if found && err == nil {
			return nil
		}
		if pause(ctx, next) != nil {
			return errors.Join(fmt.Errorf("timeout (%v)", rotateTimeout), err)
		}
	}
}

func pause(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// rehearse tests a backup. It recovers the backup in a temporary node, checks that this node serves
// all transactions of the backup, and removes the node.
func (m *Manager) rehearse(ctx context.Context, n model.Network, op model.Operation, report func(name, status, message string)) (json.RawMessage, error) {
	var in model.RestoreInput
	if err := json.Unmarshal(op.Input, &in); err != nil {
		return nil, fmt.Errorf("input of the operation: %w", err)
	}
	st, err := m.storeOf(n.ID, in.Target)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	temporary := n.ID
	temporary.Name = Rehearsal + temporary.Name
	name := m.o.Key(temporary)
	if err := m.discard(ctx, name); err != nil { // left by an interrupted rehearsal
		return nil, err
	}
	defer func() {
		if err := m.discard(context.WithoutCancel(ctx), name); err != nil {
			m.o.Log.WarnContext(ctx, "failed to remove rehearsal", "network", n.ID.Name, "err", err.Error())
		}
	}()
	report("FetchBackup", model.OperationRunning, in.Share)
	dir, err := os.MkdirTemp(m.o.Scratch, "rehearsal-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	check, err := backup.Fetch(ctx, st, in.Share, dir, func(done, total int64) {
		report("FetchBackup", model.OperationRunning, fmt.Sprintf("%d of %d bytes", done, total))
	})
	if err != nil {
		return nil, restoreError(err)
	}
	report("FetchBackup", model.OperationSucceeded, fmt.Sprintf("%d entries, verified up to %s", check.Entries, check.Good))
	report("RecoverNode", model.OperationRunning, "")
	release, ok := m.o.Releases.Get(n.Status.Release)
	if !ok {
		return nil, &model.Error{Code: CodeReleaseUnknown, Message: fmt.Sprintf("This server has no release %q.", n.Status.Release)}
	}
	node, err := m.o.Driver.Start(ctx, NodeSpec{
		Network: name, Release: release, Kind: KindRecover, CertificateDays: n.Desired.CertificateDays, Hosts: m.o.Hosts,
		Recover: Recover{Backup: m.backupCopy(in.Target, in.Share, dir), PreviousCertificate: check.ServiceCertificate()},
	})
	if err != nil {
		return nil, err
	}
	reached, err := m.watchRehearsal(ctx, name, node.Ordinal, check.Good)
	if err != nil {
		return nil, &model.Error{Code: CodeRehearsalFailed, Message: err.Error()}
	}
	took := time.Since(began).Round(time.Millisecond)
	report("RecoverNode", model.OperationSucceeded, fmt.Sprintf("the node serves all transactions up to %s", reached))
	return json.Marshal(model.MessageResult{
		Message: fmt.Sprintf("backup %s: %d entries verified up to %s, served by a recovered node after %v", in.Share, check.Entries, check.Good, took),
	})
}

// backupCopy returns the source for a node that recovers from a backup. dir has a verified copy.
func (m *Manager) backupCopy(target, share, dir string) *BackupCopy {
	c := &BackupCopy{Target: target, Share: share}
	if !m.remoteDisks() {
		c.Ledger, c.Snapshots = filepath.Join(dir, "ledger"), filepath.Join(dir, "snapshots")
	}
	return c
}

// watchRehearsal waits until a node has recovered the public part of a ledger. It returns the last
// committed transaction, which must not be before want.
func (m *Manager) watchRehearsal(ctx context.Context, network string, ordinal int, want synod.TxID) (synod.TxID, error) {
	ctx, cancel := context.WithTimeout(ctx, rehearseTimeout)
	defer cancel()
	for {
		nodes, err := m.o.Driver.Nodes(ctx, network)
		if err != nil {
			return synod.TxID{}, err
		}
		i := slices.IndexFunc(nodes, func(n Node) bool { return n.Ordinal == ordinal })
		if i < 0 || !nodes[i].Alive {
			why := "it is gone"
			if i >= 0 {
				why = nodes[i].End()
			}
			return synod.TxID{}, fmt.Errorf("the node that recovered from the backup stopped: %s", why)
		}
		if n := nodes[i]; n.Address != "" && n.ServiceCertificate != "" {
			if reached, ok := recovered(ctx, n); ok {
				if reached.SeqNo < want.SeqNo {
					return reached, fmt.Errorf("the recovered node reached %s, the backup is signed up to %s", reached, want)
				}
				return reached, nil
			}
		}
		if err := pause(ctx, waitPause); err != nil {
			return synod.TxID{}, fmt.Errorf("the node has not recovered within %v", rehearseTimeout)
		}
	}
}

// recovered reports whether a node serves the public part of its ledger, and returns the last
// committed transaction.
func recovered(ctx context.Context, n Node) (synod.TxID, bool) {
	c, err := client.Dial("https://"+n.Address, client.WithoutProxy(), client.WithServiceCertificate([]byte(n.ServiceCertificate)), client.WithTimeout(lookTimeout), client.WithRetries(0))
	if err != nil {
		return synod.TxID{}, false
	}
	defer c.Close()
	var state struct {
		State string `json:"state"`
	}
	var commit struct {
		TxID synod.TxID `json:"transaction_id"`
	}
	if _, err := c.Get(ctx, "/node/state", &state); err != nil || state.State != "PartOfPublicNetwork" {
		return synod.TxID{}, false
	}
	if _, err := c.Get(ctx, "/node/commit", &commit); err != nil {
		return synod.TxID{}, false
	}
	return commit.TxID, commit.TxID.SeqNo > 0
}

// discard stops and removes all nodes of a network, and its files.
func (m *Manager) discard(ctx context.Context, network string) error {
	nodes, err := m.o.Driver.Nodes(ctx, network)
	if err != nil {
		return err
	}
	for _, n := range nodes {
		if err := m.o.Driver.Stop(ctx, network, n.Ordinal, false); err != nil {
			return err
		}
	}
	return m.o.Driver.Remove(ctx, network)
}

// restoreError turns the error of a backup that cannot be fetched into one with advice for the
// client.
func restoreError(err error) error {
	switch {
	case errors.Is(err, backup.ErrDamaged):
		return &model.Error{Code: model.CodeBackupDamaged, Message: err.Error() + ". This backup was not used. Restore from another backup."}
	case errors.Is(err, backup.ErrNotFound):
		return &model.Error{Code: model.CodeBackupNotFound, Message: err.Error() + ". To list backups: synod backup list."}
	}
	return err
}
