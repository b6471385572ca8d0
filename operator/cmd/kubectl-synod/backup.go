package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

func newBackup(p *session) *cobra.Command {
	c := &cobra.Command{
		Use: "backup [NETWORK]", Short: "Back up a network now",
		Long: `Makes a backup, and prints its name in the store, for spec.restoreFrom.share. Without
--to, it goes to the store in spec.backup of the network, or else to that of its
ScheduledBackup. With --no-wait, prints the Backup resource that will have the
result.`,
		Example: "  kubectl synod backup bank\n  kubectl synod backup bank --to 's3://backups/bank?region=eu-central-1' --credentials backup-keys",
		Args:    args(0, 1),
	}
	noWait := waitFlag(c)
	to := c.Flags().String("to", "", "`address` of a backup store: s3://BUCKET/PREFIX or store:NAME")
	credentials := c.Flags().String("credentials", "", "`Secret` with the keys access-key and secret-key, for --to")
	c.RunE = func(cmd *cobra.Command, given []string) error {
		cl, n, err := p.network(cmd.Context(), given)
		if err != nil {
			return err
		}
		b := &v1alpha1.Backup{
			ObjectMeta: metav1.ObjectMeta{Namespace: n.Namespace, GenerateName: n.Name + "-"},
			Spec:       v1alpha1.BackupSpec{Network: n.Name},
		}
		if *to != "" {
			b.Spec.Target = &v1alpha1.BackupTarget{URI: *to}
			if *credentials != "" {
				b.Spec.Target.Credentials = &corev1.LocalObjectReference{Name: *credentials}
			}
		} else if *credentials != "" {
			return usageError{fmt.Errorf("--credentials needs --to")}
		}
		if *to == "" && (n.Spec.Backup == nil || n.Spec.Backup.URI == "") {
			b.Spec.Target, err = scheduledTarget(cmd.Context(), cl, n)
			if err != nil { // the default store is in the cluster, so it is no substitute for the schedule's
				return fmt.Errorf("no backup was made, because its store is unknown: %w. Name the store with --to", err)
			}
		}
		if err := cl.Create(cmd.Context(), b); err != nil {
			return err
		}
		if *noWait {
			fmt.Fprintln(p.out, "sbackup/"+b.Name)
			return nil
		}
		if err := p.wait(cmd.Context(), cl, b, "sbackup", func() (bool, error) {
			if b.Status.State == model.OperationFailed {
				return true, fmt.Errorf("backup of %s failed: %s", n.Name, cmp.Or(b.Status.Message, "no reason was recorded"))
			}
			return b.Status.State == model.OperationSucceeded, nil
		}); err != nil {
			return err
		}
		fmt.Fprintf(p.errors, "%.1f MB, up to transaction %d\n", float64(b.Status.Bytes)/1e6, b.Status.Seqno)
		fmt.Fprintln(p.out, b.Status.Share)
		return nil
	}
	return c
}

var errSeveralStores = errors.New("the network's ScheduledBackups name different stores")

// scheduledTarget returns the store of a network's ScheduledBackups, or nil if they name none.
func scheduledTarget(ctx context.Context, cl client.Reader, n *v1alpha1.Network) (*v1alpha1.BackupTarget, error) {
	var schedules v1alpha1.ScheduledBackupList
	if err := cl.List(ctx, &schedules, client.InNamespace(n.Namespace)); err != nil {
		return nil, err
	}
	var target *v1alpha1.BackupTarget
	for _, s := range schedules.Items {
		if s.Spec.Network != n.Name || s.Spec.Target == nil {
			continue
		}
		if target != nil && !reflect.DeepEqual(target, s.Spec.Target) {
			return nil, errSeveralStores
		}
		target = s.Spec.Target
	}
	return target, nil
}

// recallLastBackup completes the status of a network that a tool has restored without it, from the network's Backups.
func recallLastBackup(ctx context.Context, cl client.Reader, n *v1alpha1.Network) {
	if n.Status.LastBackup != "" {
		return
	}
	var all v1alpha1.BackupList
	err := cl.List(ctx, &all, client.InNamespace(n.Namespace))
	if err != nil {
		return // a user who may not list them still gets the status
	}
	for _, b := range all.Items {
		// Backups of a deleted network with this name are older than the Network. Restored ones are as new as it is.
		isRestored := b.Status.CompletedAt.Before(&b.CreationTimestamp) && b.CreationTimestamp.Add(restoreMax).After(n.CreationTimestamp.Time)
		isLater := n.Status.LastBackupTime == nil || n.Status.LastBackupTime.Before(b.Status.CompletedAt)
		if b.Spec.Network == n.Name && b.Status.Share != "" && isRestored && isLater {
			n.Status.LastBackup = b.Status.Share
			n.Status.LastBackupTime = b.Status.CompletedAt
		}
	}
}

// restoreMax is how long a tool may take from restoring a Backup to restoring its Network.
const restoreMax = time.Hour
