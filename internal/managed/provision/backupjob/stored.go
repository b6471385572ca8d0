package backupjob

import (
	"context"
	"io"
	"slices"
	"time"

	"synod/internal/base/progress"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

// requestStalled is how long the work on a stored backup may show no progress while a client waits for it.
const requestStalled = 10 * time.Minute

// verifying admits one VerifyBackup at a time, because each needs room for a whole backup.
var verifying = make(chan struct{}, 1)

// VerifyBackup verifies every file and signature of a backup that Find has returned. services are those that a
// restore would get in its model.RestoreSource.
func (r *Runner) VerifyBackup(ctx context.Context, b model.BackupRecord, services []string) (*model.BackupCheck, error) {
	select {
	case verifying <- struct{}{}:
		defer func() { <-verifying }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	ctx, cancel := progress.Watch(ctx, requestStalled)
	defer cancel()
	st, _, err := r.locate(ctx, b.Target, b.Share)
	if err != nil {
		return nil, err
	}
	from := model.RestoreSource{Target: b.Target, Share: b.Share, Services: services}
	found, cleared, err := r.verify(ctx, st, from, func(o backup.Options) (*backup.Check, error) {
		o.Sparse = false
		return backup.Verify(ctx, st, b.Share, r.o.Scratch, o)
	})
	if unrecorded := backup.RecordCheck(ctx, st, b.Share, err, append(cleared, backup.BadLedger)...); unrecorded != nil {
		r.o.Log.WarnContext(ctx, "failed to record the check of a backup", "backup", b.Share, "err", unrecorded.Error())
	}
	if err != nil {
		return nil, storeError(backup.SuggestVersion(ctx, st, b.Share, err))
	}
	return &model.BackupCheck{Files: found.Files, SizeBytes: found.Bytes, Entries: found.Entries, BackupSigner: signerOf(found)}, nil
}

// WriteBackup writes a backup that Find has returned as a tar archive.
func (r *Runner) WriteBackup(ctx context.Context, b model.BackupRecord, archive io.Writer) error {
	st, _, err := r.locate(ctx, b.Target, b.Share)
	if err != nil {
		return err
	}
	m, err := backup.Read(ctx, st, b.Share)
	if err != nil {
		return err
	}
	return backup.WriteTar(ctx, st, m, archive)
}

// DeleteBackup deletes a backup that Find has returned. It continues if the client goes away: without its
// manifest, no further request would find the rest.
func (r *Runner) DeleteBackup(ctx context.Context, b model.BackupRecord) error {
	ctx, cancel := progress.Watch(context.WithoutCancel(ctx), requestStalled)
	defer cancel()
	st, _, err := r.locate(ctx, b.Target, b.Share)
	if err != nil {
		return err
	}
	defer r.searchAgain()
	return storeError(backup.Delete(ctx, st, b.Share))
}

// Hidden returns the backups that a bucket keeps although they were deleted or overwritten.
func (r *Runner) Hidden(ctx context.Context, address string) ([]model.BackupRecord, error) {
	partitions, err := r.partitions(ctx, address)
	if err != nil {
		return nil, err
	}
	var records []model.BackupRecord
	for _, st := range partitions {
		versions, err := backup.Hidden(ctx, st)
		if err != nil {
			return nil, storeError(err)
		}
		for _, v := range versions {
			record := recordOf(v.Manifest, address)
			record.AsOf = v.AsOf
			records = append(records, record)
		}
	}
	slices.SortStableFunc(records, func(a, b model.BackupRecord) int { return b.At.Compare(a.At) })
	return records, nil
}
