package main

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

func newBackup(p *session) *cobra.Command {
	c := &cobra.Command{
		Use: "backup [NETWORK]", Short: "Back up a network now",
		Long: `Makes a backup, and prints its name in the store, for spec.restoreFrom.share. Without
--to, it goes to the store in spec.backup of the network. With --no-wait, prints
the Backup resource that will have the result.`,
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
