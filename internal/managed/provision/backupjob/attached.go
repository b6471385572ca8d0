package backupjob

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/node/nodewire"
)

// attachedSource is the source of a network of which the server has no key. It reads all from the one interface that the
// owner has named, and cannot end a ledger file. So each backup ends with a piece of the open file, as a continuous one
// does. A backup with a piece shares no files.
type attachedSource struct {
	r *Runner
	n model.Network
}

func (s attachedSource) nodeFiles() (*nodefiles.Nodes, error) {
	if s.n.Desired.Attached.FilesURL == "" {
		return nil, model.ErrNoFiles
	}
	return s.r.nodeFiles(s.n, tls.Certificate{})
}

func (s attachedSource) files(context.Context) (nodefiles.Source, error) {
	return s.nodeFiles()
}

func (s attachedSource) ledgerNow(context.Context) (nodefiles.Source, error) {
	nodes, err := s.nodeFiles()
	if err != nil {
		return nil, err
	}
	return nodes.WithPrefix(), nil
}

func (s attachedSource) addresses() []string {
	return []string{model.AddressOf(s.n.Desired.Attached.FilesURL)}
}

func (s attachedSource) askNode(ctx context.Context, _, path string) ([]byte, error) {
	nodes, err := s.nodeFiles()
	if err != nil {
		return nil, err
	}
	return nodes.Ask(ctx, s.addresses()[0], path)
}

func (s attachedSource) askService(ctx context.Context, path string, into any) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	body, err := s.askNode(ctx, "", path)
	return err == nil && json.Unmarshal(body, into) == nil
}

// readCommit asks a node that may be a follower that lags, or is cut off. So its commit counts only
// while the service proves its history, and only if it has reached the commit in the status.
func (s attachedSource) readCommit(ctx context.Context) commitPoint {
	at := s.r.o.Now()
	var commit nodewire.Commit
	responded := s.n.Status.RunningState == model.RunningActive && s.askService(ctx, "/node/commit", &commit)
	seqno := uint64(commit.TransactionID.SeqNo)
	if !responded || seqno < s.n.Status.CommittedSeqno {
		return commitPoint{}
	}
	return commitPoint{seqno, at}
}

// rotate only waits for a commit that counts.
func (s attachedSource) rotate(ctx context.Context, _ time.Duration) (commit commitPoint, err error) {
	if s.n.Status.RunningState != model.RunningActive {
		return commit, errors.New("the service does not serve, or does not prove its history")
	}
	err = await(ctx, electionWait, func() (bool, error) {
		commit = s.readCommit(ctx)
		return commit.seqno > 0, nil
	})
	if err != nil {
		return commit, fmt.Errorf("the node that serves the files does not respond, or lacks the committed entry %d", s.n.Status.CommittedSeqno)
	}
	return commit, nil
}

// create deletes a backup that does not verify, because Append writes the manifest first.
func (s attachedSource) create(ctx context.Context, st backupstore.Store, name string, about backup.About, _ *backup.Base, src nodefiles.Source) (*backup.Created, error) {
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
		made.Check, err = backup.Verify(ctx, st, name, s.r.o.Scratch, about.Verification)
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
