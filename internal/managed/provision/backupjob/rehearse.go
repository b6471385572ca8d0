package backupjob

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/progress"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/release"
	"synod/internal/node/nodewire"
)

const (
	// Rehearsal is the prefix of the temporary networks that test a restore. Names of other
	// networks begin with a letter.
	Rehearsal = "0-rehearsal-"
	// rehearseStalled is how long a node that recovers from a backup may show no progress.
	rehearseStalled = 10 * time.Minute
	// rehearsePause is the time between two requests to this node, and requestTimeout bounds each.
	rehearsePause  = 150 * time.Millisecond
	requestTimeout = 2 * time.Second
)

var errNoShares = errors.New("the backup has no recovery shares, so nobody could open a restored service. " + whenOpen)

// errRecovery begins the errors of a node that has tried to recover from a backup, and has failed.
var errRecovery = errors.New("the node that recovered from the backup")

// whenOpen is the advice for a backup without recovery shares.
const whenOpen = "Members get them when the service opens: back up again after that"

// Rehearse tests a backup. It recovers the backup in a temporary node, checks that this node serves
// all transactions of the backup, and removes the node.
func (r *Runner) Rehearse(ctx context.Context, n model.Network, op model.Operation, report func(name, status, message string)) (json.RawMessage, error) {
	var in model.RestoreInput
	if err := json.Unmarshal(op.Input, &in); err != nil {
		return nil, fmt.Errorf("input of the operation: %w", err)
	}
	if in.Target == "" { // an Operation from kubectl has not passed the API, which finds the store
		in.Target = r.ownStoreWith(ctx, n, in.Share)
	}
	st, err := r.storeOf(n.ID, in.Target)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	temporary := n.ID
	temporary.Name = Rehearsal + temporary.Name
	name := r.o.Key(temporary)
	if err := r.discard(ctx, name); err != nil { // left by an interrupted rehearsal
		return nil, err
	}
	defer func() {
		if err := r.discard(context.WithoutCancel(ctx), name); err != nil {
			r.o.Log.WarnContext(ctx, "failed to remove rehearsal", "network", n.ID.Name, "err", err.Error())
		}
	}()
	report("FetchBackup", model.OperationRunning, in.Share)
	dir, err := os.MkdirTemp(r.o.Scratch, "rehearsal-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	check, err := r.fetch(ctx, n.ID, st, in.RestoreSource, dir)
	if err != nil {
		return nil, restoreError(err)
	}
	if err := n.Desired.CheckBackupKind(check.Manifest.LedgerType); err != nil {
		return nil, err
	}
	report("FetchBackup", model.OperationSucceeded, fmt.Sprintf("%d transactions, %s", check.Entries, check.Verdict()))
	report("RecoverNode", model.OperationRunning, "")
	rel, err := r.releaseToRehearse(n)
	if err != nil {
		return nil, err
	}
	node, err := r.o.Driver.Start(ctx, driver.NodeSpec{
		Network: name, Release: rel, Kind: driver.KindRecover, CertificateDays: n.Desired.CertificateDays, Curve: n.Curve(), Hosts: r.o.Hosts,
		Recover: driver.Recover{Backup: r.backupCopy(in.Target, in.Share, dir), PreviousCertificate: check.Service().Certificate},
	})
	if err != nil {
		return nil, err
	}
	reached, err := r.watchRehearsal(ctx, name, node.Ordinal, check.Good)
	if err != nil {
		if ctx.Err() == nil && !errors.Is(err, errNoShares) {
			r.recordFailedRecovery(ctx, n, st, check.Manifest.Manifest, err)
		}
		return nil, &model.Error{Code: model.CodeRehearsalFailed, Message: err.Error()}
	}
	r.recordCheck(ctx, n.ID, st, in.Share, nil, backup.BadRecovery)
	took := time.Since(began).Round(time.Millisecond)
	report("RecoverNode", model.OperationSucceeded, fmt.Sprintf("the node serves all transactions up to %s", reached))
	message := fmt.Sprintf("backup %s: %d transactions %s, served by a recovered node after %v", in.Share, check.Entries, check.Verdict(), took)
	if check.Contains.IsZero() {
		message += ". The server has no record of where this backup has ended, so nothing shows that it was not cut"
	}
	return json.Marshal(model.RehearsalResult{MessageResult: model.MessageResult{Message: message}, BackupSigner: signerOf(check)})
}

// releaseToRehearse returns the network's release or, if that one is too old, the release of new networks.
func (r *Runner) releaseToRehearse(n model.Network) (release.Release, error) {
	name := n.Status.Release
	if release.IsTooOld(r.o.Releases, name, n) {
		name = ""
	}
	rel, ok := release.Find(r.o.Releases, name, n.Desired.Kind)
	if !ok || release.IsTooOld(r.o.Releases, name, n) {
		return rel, &model.Error{Code: model.CodeReleaseUnknown, Message: fmt.Sprintf("This server has no release %q that it can start.", n.Status.Release)}
	}
	return rel, nil
}

// watchRehearsal waits until a node has recovered the public part of a ledger. It returns the last
// committed transaction, which must not be before want.
func (r *Runner) watchRehearsal(ctx context.Context, network string, ordinal int, want synod.TxID) (synod.TxID, error) {
	ctx, cancel := progress.Watch(ctx, rehearseStalled)
	defer cancel()
	var log progress.Follower
	for asked := time.Now(); ; {
		if time.Since(asked) >= progress.LogEvery {
			asked = time.Now()
			if s, ok := r.o.Driver.Progress(ctx, network, ordinal); ok && log.Advanced(s) {
				progress.Report(ctx, s)
			}
		}
		nodes, err := r.o.Driver.Nodes(ctx, network)
		if err != nil {
			return synod.TxID{}, err
		}
		i := slices.IndexFunc(nodes, func(n driver.Node) bool { return n.Ordinal == ordinal })
		if i < 0 || !nodes[i].Alive {
			why := "it is gone"
			if i >= 0 {
				why = nodes[i].End()
			}
			return synod.TxID{}, fmt.Errorf("%w stopped: %s", errRecovery, why)
		}
		if n := nodes[i]; n.Address != "" && n.ServiceCertificate != "" {
			if reached, shares, ok := recovered(ctx, n); ok {
				if reached.SeqNo < want.SeqNo {
					return reached, fmt.Errorf("%w reached %s, the backup is signed up to %s", errRecovery, reached, want)
				}
				if shares == 0 {
					return reached, errNoShares
				}
				return reached, nil
			}
		}
		if err := ctxtime.Sleep(ctx, rehearsePause); err != nil {
			return synod.TxID{}, fmt.Errorf("the node has not recovered: %w", context.Cause(ctx))
		}
	}
}

// recovered reports whether a node serves the public part of its ledger, and returns the last
// committed transaction and the number of recovery shares.
func recovered(ctx context.Context, n driver.Node) (last synod.TxID, shares int, ok bool) {
	c, err := client.Dial("https://"+n.Address, client.WithoutProxy(), client.WithServiceCertificate([]byte(n.ServiceCertificate)), client.WithTimeout(requestTimeout), client.WithRetries(0))
	if err != nil {
		return last, 0, false
	}
	defer c.Close()
	var state nodewire.NodeState
	if _, err := c.Get(ctx, "/node/state", &state); err != nil || state.State != "PartOfPublicNetwork" {
		return last, 0, false
	}
	commit, err := nodewire.ReadCommit(ctx, c.Get)
	if err != nil {
		return last, 0, false
	}
	recovery, err := c.Recovery(ctx)
	if err != nil {
		return last, 0, false
	}
	return commit, len(recovery.Members), commit.SeqNo > 0
}

// discard stops and removes all nodes of a network, and its files.
func (r *Runner) discard(ctx context.Context, network string) error {
	nodes, err := r.o.Driver.Nodes(ctx, network)
	if err != nil {
		return err
	}
	for _, n := range nodes {
		if err := r.o.Driver.Stop(ctx, network, n.Ordinal, false); err != nil {
			return err
		}
	}
	return r.o.Driver.Remove(ctx, network)
}
