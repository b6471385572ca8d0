package backupjob

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/node/nodewire"
)

// The server has no key of an attached network. It reads all from the one interface that its owner has named, and
// cannot end a ledger file. So each backup ends with a piece of the open file, as a continuous one does. A backup with
// a piece shares no files.

// askFilesNode reads a resource of the node that serves an attached network's files, and reports whether it could.
func (r *Runner) askFilesNode(ctx context.Context, n model.Network, path string, into any) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	body, err := r.AskNode(ctx, n, "", path)
	return err == nil && json.Unmarshal(body, into) == nil
}

// readAttachedCommit is readCommit. The node may be a follower that lags, or is cut off. So its commit counts only
// while the service proves its history, and only if it has reached the commit in the status.
func (r *Runner) readAttachedCommit(ctx context.Context, n model.Network) commitPoint {
	at := r.o.Now()
	var commit nodewire.Commit
	responded := n.Status.RunningState == model.RunningActive && r.askFilesNode(ctx, n, "/node/commit", &commit)
	seqno := uint64(commit.TransactionID.SeqNo)
	if !responded || seqno < n.Status.CommittedSeqno {
		return commitPoint{}
	}
	return commitPoint{seqno, at}
}

// awaitAttachedCommit takes the place of rotate.
func (r *Runner) awaitAttachedCommit(ctx context.Context, n model.Network) (commit commitPoint, err error) {
	if n.Status.RunningState != model.RunningActive {
		return commit, errors.New("the service does not serve, or does not prove its history")
	}
	err = await(ctx, electionWait, func() (bool, error) {
		commit = r.readAttachedCommit(ctx, n)
		return commit.seqno > 0, nil
	})
	if err != nil {
		return commit, fmt.Errorf("the node that serves the files does not respond, or lacks the committed entry %d", n.Status.CommittedSeqno)
	}
	return commit, nil
}

// createAttached is create. Append writes the manifest first, so a backup that does not verify is deleted again.
func (r *Runner) createAttached(ctx context.Context, st backupstore.Store, name string, about backup.About, src nodefiles.Source) (*backup.Created, error) {
	about.Committed = about.Through
	made := &backup.Created{}
	var err error
	for range changedTries { // the node may complete its file between the list and the piece
		made.Manifest, err = backup.Append(ctx, st, name, src, about)
		if err != nil || made.Manifest.Last >= about.Through {
			break
		}
		err = fmt.Errorf("the node sends the entries only up to %d, but %d is committed: back up again", made.Manifest.Last, about.Through)
	}
	if err == nil {
		made.Check, err = backup.Verify(ctx, st, name, r.o.Scratch, about.Verification)
	}
	if err == nil {
		made.AddedBytes = made.Check.Bytes
		return made, nil
	}
	unremoved := backup.Delete(ctx, st, name)
	if errors.Is(unremoved, backupstore.ErrNotFound) {
		return nil, err
	}
	return nil, errors.Join(err, unremoved)
}
