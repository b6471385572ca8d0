package managedcmd

import (
	"context"
	"path"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

func newBackupList(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "list [NAME]",
		Short:   "List the backups of a network, or all of a store",
		Long:    "Lists backups, newest first, also those of deleted networks.\n\n" + storeHelp,
		Example: "  synod backup list bank\n  synod backup list",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	n := newControl(env, c)
	in := c.Flags().String("in", "", "address of the store (default: the network's stores, or store:default)")
	hidden := c.Flags().Bool("hidden", false, "list the deleted and overwritten backups that a bucket with versioning keeps")
	asOf := addAsOf(c)
	c.RunE = n.calling(func(ctx context.Context, cl *armclient.Client, argv []string) error {
		network := ""
		if len(argv) > 0 {
			network = argv[0]
		}
		ofHidden := n.backupsPath() + queryOf("uri", *in, "network", network, "asOf", asOf.String(), "hidden", "true")
		if *hidden {
			backups, err := listBackups(ctx, cl, ofHidden)
			if err != nil {
				return err
			}
			return printHidden(p, backups)
		}
		backups, err := listBackups(ctx, cl, n.backupsPath()+queryOf("uri", *in, "network", network, "asOf", asOf.String()))
		if err != nil {
			return err
		}
		if asOf.IsZero() && !p.WantsJSON() {
			defer mentionHidden(ctx, c, cl, ofHidden)
		}
		return command.PrintList(p, backups, []string{"backup", "network", "made", "last transaction", "bytes", "kind"}, func(b model.BackupRecord) []string {
			return []string{b.Share, path.Base(b.Network), b.At.Local().Format(time.DateTime), strconv.FormatUint(b.Seqno, 10), strconv.FormatInt(b.SizeBytes, 10), kindOf(b)}
		})
	})
	return c
}

// kindOf says what a backup is, and what somebody who chooses among backups must know of it.
func kindOf(b model.BackupRecord) string {
	kind := "whole"
	switch {
	case b.Continuous:
		kind = "continuous"
	case !b.ExpiresAt.IsZero():
		kind = "final, expires " + b.ExpiresAt.Local().Format(time.DateTime)
	}
	if b.NetworkDeleted {
		kind += ", network deleted"
	}
	if b.BlocksErasure {
		kind += ", has erased data"
	}
	switch {
	case b.Damage != "":
		kind += ", damaged: " + b.Damage
	case b.NoRecoveryShares:
		kind += ", no recovery shares"
	}
	return kind
}

func newBackupShow(env *command.Env) *cobra.Command {
	return command.NewShow(newBackupList(env), command.Show{
		Use: "show [NAME] BACKUP", Short: "Show one backup", Example: "  synod backup show bank monday",
		What: "backup", IDColumn: "backup",
	})
}

func listBackups(ctx context.Context, cl *armclient.Client, address string) (backups []model.BackupRecord, err error) {
	err = armclient.List(ctx, cl, address, func(b model.BackupRecord) error {
		backups = append(backups, b)
		return nil
	})
	return backups, err
}

func printHidden(p *command.Printer, backups []model.BackupRecord) error {
	return command.PrintList(p, backups, []string{"backup", "network", "last transaction", "as of"}, func(b model.BackupRecord) []string {
		return []string{b.Share, path.Base(b.Network), strconv.FormatUint(b.Seqno, 10), b.AsOf.Format(time.RFC3339Nano)}
	})
}

// hiddenWait bounds the time that a list spends on looking for hidden backups.
const hiddenWait = 5 * time.Second

// mentionHidden tells of backups that a list does not show. It ignores errors: the credentials may not
// allow the request.
func mentionHidden(ctx context.Context, c *cobra.Command, cl *armclient.Client, address string) {
	ctx, cancel := context.WithTimeout(ctx, hiddenWait)
	defer cancel()
	hidden, err := listBackups(ctx, cl, address)
	switch {
	case err == nil && len(hidden) > 0:
		c.PrintErrf("note: the bucket also keeps %s; pass --hidden for a list\n", command.Counted(len(hidden), "deleted or overwritten backup"))
	case ctx.Err() != nil:
		c.PrintErrln("note: the bucket may also keep deleted or overwritten backups; pass --hidden for a list")
	}
}
