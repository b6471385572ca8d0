package backupjob

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"synod"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
)

// Backup copies the committed files of a network to a store, and verifies the copy. It shares the files of
// the previous backup in that store. The operation records the backup's name, so an interrupted
// backup is continued.
func (r *Runner) Backup(ctx context.Context, n model.Network, op model.Operation, report func(name, status, message string)) (json.RawMessage, error) {
	var in model.BackupInput
	if err := json.Unmarshal(op.Input, &in); err != nil {
		return nil, fmt.Errorf("input of the operation: %w", err)
	}
	result, err := r.backUp(ctx, n, op, in, report)
	if err != nil && in.Scheduled && ctx.Err() == nil {
		r.changeState(n.ID, func(s *backupState) { s.failure = err.Error() })
	}
	return result, err
}

func (r *Runner) backUp(ctx context.Context, n model.Network, op model.Operation, in model.BackupInput, report func(name, status, message string)) (json.RawMessage, error) {
	address := cmp.Or(in.URI, n.Desired.Backup.Target)
	st, err := r.storeOf(n.ID, address)
	if err != nil {
		return nil, err
	}
	name, err := r.chooseName(ctx, st, n, op)
	if err != nil {
		return nil, err
	}
	report(nameStep, model.OperationSucceeded, name)
	var made *backup.Created
	var commit commitPoint
	for try := 1; ; try++ {
		n = r.awaitPrimary(ctx, n)
		made, commit, err = r.rotateAndCopy(ctx, n, st, name, in, report)
		wasPruned := errors.Is(err, nodefiles.ErrChanged) && r.readRetention(ctx, n).Horizon > 0
		if !wasPruned || try == changedTries {
			break
		}
	}
	if err != nil {
		r.dropFailed(ctx, n.ID, st, name, err)
		return nil, err
	}
	check := made.Check
	report("CopyFiles", model.OperationSucceeded, fmt.Sprintf("%d files, %d bytes, of which %d are new", check.Files, check.Bytes, made.AddedBytes))
	report("VerifyBackup", model.OperationSucceeded, fmt.Sprintf("%d transactions, signed up to %s", check.Entries, check.Good))
	left, err := r.protect(ctx, n.ID, st, made)
	if err != nil {
		return nil, err
	}
	record := recordOf(made.Manifest, address)
	record.View, record.VerifiedAt = uint64(check.Good.View), r.o.Now().UTC()
	r.recordBackup(n, record)
	err = r.saveMade(ctx, n.ID, st, record)
	if err != nil {
		left += ". The server could not record where it ends: " + err.Error()
	}
	if in.Scheduled {
		if err := prune(ctx, st, n, record.Share); err != nil {
			r.o.Log.WarnContext(ctx, "failed to delete old backups", "network", n.ID.Name, "err", err.Error())
			left += ". Old backups stay: " + err.Error()
		}
	}
	if made.BadSnapshot != "" {
		left += ". It has no snapshot, so a restore takes longer: " + made.BadSnapshot
	}
	if record.NoRecoveryShares {
		left += ". The service is not open yet, and a restore needs recovery shares. " + whenOpen
	}
	if commit.seqno == 0 {
		left += missingEntries(n, record)
	}
	return json.Marshal(model.MessageResult{
		Message: fmt.Sprintf("backup %s: %d transactions in %d bytes (%d new), %s", record.Share, check.Entries, check.Bytes, made.AddedBytes, check.Verdict()) + left,
		Backup:  &record,
	})
}

// missingEntries tells the user what a backup lacks for which no primary has ended the ledger file. Such a backup is
// still made, because it may be the last chance to save the complete files.
func missingEntries(n model.Network, b model.BackupRecord) string {
	const advice = "no primary could end the ledger file. Back up again when the network serves"
	switch committed := n.Status.CommittedSeqno; {
	case isRecovering(n):
		return ". It may lack the last writes: a service that is being recovered completes no ledger file. Back up again when it is open"
	case committed > b.Seqno:
		return fmt.Sprintf(". It lacks the committed transactions %d to %d: %s", b.Seqno+1, committed, advice)
	case committed == 0 || n.Status.RunningState != model.RunningPaused:
		return ". It may lack the last writes: " + advice
	}
	return "" // see BeforePause
}

// rotateAndCopy is one attempt at a backup. It also returns the commit at which the network has ended its ledger file.
func (r *Runner) rotateAndCopy(ctx context.Context, n model.Network, st backupstore.Store, name string, in model.BackupInput,
	report func(name, status, message string),
) (*backup.Created, commitPoint, error) {
	base := r.loadBase(ctx, n.ID, st)
	if base != nil && !mayExtend(n, base.Manifest) {
		base = nil
	}
	report("RotateLedger", model.OperationRunning, "the network ends its ledger file")
	var snapshotWait time.Duration
	if base == nil || base.Manifest.SnapshotDue() {
		snapshotWait = rotateTimeout
	}
	retention := r.awaitPruning(ctx, n)
	commit, err := r.sourceOf(n).rotate(ctx, snapshotWait)
	if err != nil {
		return nil, commit, fmt.Errorf("cannot end the ledger file: %w", err)
	}
	if commit.seqno == 0 && in.Scheduled {
		return nil, commit, errors.New("cannot end the ledger file: the network has no primary")
	}

	report("CopyFiles", model.OperationRunning, "to "+st.String())
	about := r.describeBackup(n)
	about.Region, about.Scheduled, about.Through = in.RestoreRegion, in.Scheduled, synod.SeqNo(commit.seqno)
	r.setRetention(ctx, n, &about, retention)
	src, err := r.Files(ctx, n)
	if err != nil {
		return nil, commit, err
	}
	made, err := r.create(ctx, n, st, name, about, base, src)
	return made, commit, err
}

// create makes a backup. After an error, the copied files stay for another attempt, or for dropFailed.
func (r *Runner) create(ctx context.Context, n model.Network, st backupstore.Store, name string, about backup.About, base *backup.Base, src nodefiles.Source) (*backup.Created, error) {
	about.Number = r.numbering(ctx, st, n.ID, name)
	return r.sourceOf(n).create(ctx, st, name, about, base, src)
}

// dropFailed removes the files of a backup that has failed with an error.
func (r *Runner) dropFailed(ctx context.Context, id model.NetworkID, st backupstore.Store, name string, cause error) {
	if ctx.Err() != nil { // see Undo
		return
	}
	if errors.Is(cause, backup.ErrDamaged) {
		r.dropBase(ctx, id, st)
	}
	if err := backup.DropPartial(ctx, st, name); err != nil {
		r.o.Log.WarnContext(ctx, "failed to remove partial backup", "network", id.Name, "backup", name, "err", err.Error())
	}
}

// protect extends the retention of a new backup's files, and makes it the base of the next one. It returns
// sentences for the user.
func (r *Runner) protect(ctx context.Context, id model.NetworkID, st backupstore.Store, made *backup.Created) (note string, err error) {
	if made.Unshared != nil {
		r.o.Log.WarnContext(ctx, "cannot share the files of the previous backup", "network", id.Name, "err", made.Unshared.Error())
		note = ". All files were copied again: " + made.Unshared.Error()
	}
	if made.Locked, err = backup.Lock(ctx, st, made.Manifest, made.Locked); err != nil {
		r.dropBase(ctx, id, st)
		if made.AddedBytes < made.Check.Bytes {
			return "", err
		}
		// All its files are new, so the bucket's own retention covers them.
		return note + ". The next backup will copy all files again: " + err.Error(), nil
	}
	if until := made.Locked.Until; !until.IsZero() {
		note += ". Object Lock protects its files until " + until.UTC().Format(time.RFC3339)
	}
	// An expiring backup is better than none, but no later one may depend on its files.
	expires, err := backup.Expiry(ctx, st, made.Manifest)
	if err == nil && !expires.IsZero() {
		err = fmt.Errorf("a lifecycle rule of the bucket deletes files of this backup at %s: remove the rule", expires.UTC().Format(time.RFC3339))
	}
	if err == nil {
		err = r.saveBase(ctx, id, st, made.Base)
	}
	if err != nil { // the backup is whole, so it has not failed
		r.dropBase(ctx, id, st)
		r.o.Log.WarnContext(ctx, "the next backup will copy all files again", "network", id.Name, "err", err.Error())
		return note + ". The next backup will copy all files again: " + err.Error(), nil
	}
	return note, nil
}

func (r *Runner) describeBackup(n model.Network) backup.About {
	return backup.About{
		Network: n.ID.ResourceID(), Service: n.Status.ServiceCertificate, Release: n.Status.Release, LedgerType: n.Desired.LedgerType(), Now: r.o.Now(),
		AfterReboot:  n.Desired.AfterReboot,
		Verification: trusting(n.Status.Lineage()),
	}
}

// Undo removes the files that a canceled backup has copied. It returns what is left, for the user.
func (r *Runner) Undo(ctx context.Context, n model.Network, op model.Operation) (left string, err error) {
	if len(op.Steps) == 0 { // it has no name yet. A network of another group may be writing under the likely one
		return "", nil
	}
	var in model.BackupInput
	if len(op.Input) > 0 {
		if err := json.Unmarshal(op.Input, &in); err != nil {
			return "", err
		}
	}
	st, err := r.storeOf(n.ID, cmp.Or(in.URI, n.Desired.Backup.Target))
	if err != nil {
		return "", nil //nolint:nilerr // without a store, nothing was copied
	}
	ctx, cancel := context.WithTimeout(ctx, undoBackupMax)
	defer cancel()
	name, remove := recordedName(n, op), backup.Delete
	if name == "" { // release 0.3.0 has recorded none. A complete backup with this name may be another operation's
		name, remove = Name(n, op), backup.DropPartial
	}
	err = remove(ctx, st, name)
	if err != nil && !errors.Is(err, backupstore.ErrNotFound) {
		return "The partial backup is still in the store: " + name + ".", nil
	}
	return "The copied files were removed.", nil
}

// undoBackupMax bounds the time for removing the files of a canceled backup, however many they are: a
// recovery may be waiting. backup.Delete removes the rest later.
const undoBackupMax = 10 * time.Second
