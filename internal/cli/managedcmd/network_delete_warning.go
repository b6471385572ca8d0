package managedcmd

import (
	"context"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"synod/client"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
	"synod/internal/node/nodewire"
)

// backupCheckWait bounds the time by which a store that does not respond delays a deletion.
const backupCheckWait = 10 * time.Second

// commitWait is the part of backupCheckWait that a network gets to name its last commit.
const commitWait = 3 * time.Second

// deletionWarning returns a warning if the network at a path does not exist, or has transactions that no backup will have.
// days is how long a final backup is kept, or 0. It never fails: if the server refuses or cannot be reached, the deletion says so.
func (n *control) deletionWarning(ctx context.Context, network string, skipsFinal bool) (warning string, days int) {
	ctx, cancel := context.WithTimeout(ctx, backupCheckWait)
	defer cancel()
	ctx, cl, done, err := n.dial(ctx)
	if err != nil {
		return "", 0
	}
	defer done()
	var net struct {
		networkResource
		SystemData struct {
			CreatedAt time.Time `json:"createdAt"`
		} `json:"systemData"`
	}
	_, err = cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: network}, &net)
	name := path.Base(network)
	// As in Azure, the deletion then succeeds. After a typo, the user would believe that the real network is gone.
	if missing(err) {
		return fmt.Sprintf("there is no network %s here, so nothing is left to delete: synod network list shows the names", name), 0
	}
	if err != nil {
		return "", 0
	}
	if net.Properties.Attached != nil {
		return name + " is attached, so the server only forgets it. Its nodes run on, and its backups stay until you delete them", 0
	}
	if net.Properties.FinalBackupDays > 0 && !skipsFinal {
		return keptDisksWarning(&net.Properties), net.Properties.FinalBackupDays
	}
	subject, data := "the network "+name, "data"
	if net.Properties.LedgerType != "" {
		subject, data = "the ledger "+name, "entries"
	}
	owner := *n
	owner.subscription, _, _ = strings.Cut(strings.TrimPrefix(network, "/subscriptions/"), "/") // --ids may name another
	// The store is asked, because the network's status learns only later that a backup was deleted.
	backups, err := listBackups(ctx, cl, owner.backupsPath()+queryOf("network", name))
	if err != nil {
		return fmt.Sprintf("cannot tell whether %s has a backup: %s. Without one, deleting it loses its %s for good", subject, err, data), 0
	}
	// A deleted network with the same name has the same resource ID, and its backups are still there.
	backups = slices.DeleteFunc(backups, func(b model.BackupRecord) bool {
		return !strings.EqualFold(b.Network, net.ID) || b.At.Before(net.SystemData.CreatedAt)
	})
	if slices.ContainsFunc(backups, model.BackupRecord.Restorable) {
		return newerThanBackups(ctx, subject, &net.Properties, backups), 0
	}
	lacks := "no backup"
	if len(backups) > 0 {
		lacks = "no backup that can be restored"
	}
	return fmt.Sprintf("%s has %s in its stores, so deleting it loses its %s for good. `synod backup create %s` makes one", subject, lacks, data, name), 0
}

// keptDisksWarning returns a warning if the server will refuse the final backup. The status may be seconds old, so the
// server decides.
func keptDisksWarning(props *networkProperties) string {
	kept := props.condition(model.ConditionDisksKept)
	if kept.Status != "True" {
		return ""
	}
	return "a final backup cannot include kept disks, so the deletion fails until you have moved them out of the data directory: " + kept.Message
}

// newerThanBackups returns a warning unless the newest backup that can be restored is known to have all transactions.
func newerThanBackups(ctx context.Context, subject string, props *networkProperties, backups []model.BackupRecord) string {
	// The highest seqno would not do, because a restore in place lowers it.
	var newest model.BackupRecord
	for _, b := range backups {
		if b.Restorable() && !b.At.Before(newest.At) {
			newest = b
		}
	}
	// The server's observation is seconds old, so it can show that a backup lacks transactions, but not that it has all.
	last, unasked := props.currentCommit(ctx)
	for _, node := range props.Nodes {
		last = max(last, node.Seqno)
	}
	made := newest.At.UTC().Format(time.RFC3339)
	switch {
	case last == 0:
		return fmt.Sprintf("no node reports its last transaction, so %s may have newer ones than its backup of %s", subject, made)
	case last > newest.Seqno:
		return fmt.Sprintf("%s has the transactions %d to %d, which its newest backup, of %s, lacks. Deleting it loses them for good", subject, newest.Seqno+1, last, made)
	case unasked != nil:
		return fmt.Sprintf("cannot tell whether %s has newer transactions than its backup of %s: %s. Deleting it loses any for good", subject, made, unasked)
	}
	return ""
}

// currentCommit asks the network for its last committed transaction. It returns 0 for a paused one, which commits nothing.
func (p *networkProperties) currentCommit(ctx context.Context) (uint64, error) {
	if p.RunningState == model.RunningPaused {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, commitWait)
	defer cancel()
	c, err := p.dial(client.WithRetries(0))
	if err != nil {
		return 0, err
	}
	defer c.Close()
	commit, err := nodewire.ReadCommit(ctx, c.Get)
	return uint64(commit.SeqNo), err
}
