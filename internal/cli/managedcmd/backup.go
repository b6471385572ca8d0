package managedcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/managed/api"
	"synod/internal/managed/armclient"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
	"synod/internal/store/check"
)

// NewBackup makes the command synod backup.
func NewBackup(env *command.Env) *cobra.Command {
	return command.NewGroup("backup", "Backups of networks: create, schedule, list, verify, test, restore",
		newBackupCreate(env), newBackupList(env), newBackupSchedule(env), newBackupRestore(env), newBackupTest(env), newBackupVerify(env), newBackupDelete(env))
}

// storeHelp explains addresses of backup stores.
const storeHelp = `The address of a backup store is store:NAME for a store of the server's
configuration (store:default is in its data directory), file:///DIRECTORY for a
directory that the server allows, or
s3://KEY:SECRET@BUCKET/PREFIX?endpoint=HOST. HOST may have a port; with
endpoint=http://HOST the store is used without TLS.`

func newBackupCreate(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "create [NAME]",
		Short: "Back up a network now",
		Long: `Makes the network complete its ledger file and take a snapshot, copies both to a
store, reads them back and verifies every entry, root and signature.

` + storeHelp,
		Example: "  synod backup create bank",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	n, name := newNetworkControl(env, c)
	to := c.Flags().String("to", "", "address of the store (default: the network's store)")
	noWait := c.Flags().Bool("no-wait", false, "do not wait for the end of the operation")
	c.RunE = name.callingAt(func(ctx context.Context, cl *armclient.Client, path string, _ []string) error {
		call := armclient.Call{Method: http.MethodPost, Path: path + "/backup", In: model.BackupInput{URI: *to}}
		return n.message(ctx, cl, call, *noWait, p)
	})
	return c
}

func newBackupList(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "list [NAME]",
		Short:   "List the backups of a network, or all of a store",
		Long:    "Lists backups, newest first.\n\n" + storeHelp,
		Example: "  synod backup list bank\n  synod backup list",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	n := newControl(env, c)
	in := c.Flags().String("in", "", "address of the store")
	c.RunE = n.calling(func(ctx context.Context, cl *armclient.Client, argv []string) error {
		network := ""
		if len(argv) > 0 {
			network = argv[0]
		}
		var backups []model.BackupRecord
		address := n.subscriptionPath() + "/providers/Microsoft.ConfidentialLedger/backups" + queryOf("uri", *in, "network", network)
		if err := armclient.List(ctx, cl, address, func(b model.BackupRecord) error {
			backups = append(backups, b)
			return nil
		}); err != nil {
			return err
		}
		return command.PrintList(p, backups, []string{"backup", "network", "made", "last entry", "bytes", "kind"}, func(b model.BackupRecord) []string {
			kind := "on demand"
			if b.Continual {
				kind = "continuous"
			}
			return []string{b.Share, path.Base(b.Network), b.At.Local().Format(time.DateTime), strconv.FormatUint(b.Seqno, 10), strconv.FormatInt(b.SizeBytes, 10), kind}
		})
	})
	return c
}

func newBackupSchedule(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "schedule [NAME]",
		Short: "Set the backup schedule and the backup store of a network",
		Long: `Sets the interval between backups, the number of backups to keep, and whether
each committed ledger file is copied at once. With such copies, a loss of all
nodes loses at most the open ledger file.

` + storeHelp,
		Example: "  synod backup schedule bank --every 24h --keep 7 --continuous",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	n, name := newNetworkControl(env, c)
	f := c.Flags()
	every := f.String("every", "", "interval between backups, for instance 24h; 0: no backups")
	keep := f.Int("keep", 0, "number of backups to keep; 0: all")
	continuous := f.Bool("continuous", false, "copy each ledger file as soon as it is committed")
	to := f.String("to", "", "address of the store")
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		path, err := name.path(cmd, argv)
		if err != nil {
			return err
		}
		var policy api.BackupPolicy
		if f.Changed("every") {
			if *every == "0" {
				*every = ""
			}
			policy.Every = every
		}
		if f.Changed("keep") {
			policy.Keep = keep
		}
		if f.Changed("continuous") {
			policy.Continuous = continuous
		}
		if f.Changed("to") {
			policy.Target = to
		}
		if policy == (api.BackupPolicy{}) {
			return command.Usagef(cmd, "nothing to change: pass --every, --keep, --continuous or --to")
		}
		ctx, cl, done, err := n.dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		var net networkResource
		patch := map[string]any{"properties": map[string]any{"backupPolicy": policy}}
		if err := n.write(ctx, cl, armclient.Call{Method: http.MethodPatch, Path: path, In: patch}, false, &net); err != nil {
			return err
		}
		return p.Line(net.Properties.Backup, "%s", describePolicy(net.Properties.Backup))
	}
	return c
}

func describePolicy(b *api.BackupPolicy) string {
	if b == nil {
		return "no backups"
	}
	text := "no scheduled backups"
	if b.Every != nil && *b.Every != "" {
		text = "a backup every " + *b.Every
		if b.Keep != nil && *b.Keep > 0 {
			text += fmt.Sprintf(", keeping the last %d", *b.Keep)
		}
	}
	if b.Continuous != nil && *b.Continuous {
		text += "; ledger files are copied when they are committed"
	}
	return text
}

func newBackupRestore(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "restore NAME BACKUP",
		Short: "Restore a network from a backup, under its old name or a new one",
		Long: `Restores the network NAME from a backup that "synod backup list" shows. The
backup is verified first. The service gets a new identity that endorses the old
one, so receipts from before still verify; transactions keep their numbers.

You need the role owner on the network that the backup comes from. A network
with a new name gets its number of nodes, its read replicas and its roles.

If a network of this name exists, --in-place is required, and the right to
delete it. The network is then replaced after the backup has been verified. Its
old disks stay until the restored service is open.

Its members then vote to open it and submit their recovery shares (synod
recovery); "synod network health" shows which members it waits for.

` + storeHelp,
		Example: "  synod backup restore bank2 bank-20260501-120000\n  synod backup restore bank bank-20260501-120000 --in-place",
		Args:    command.Args(cobra.ExactArgs(2)),
	}
	p := command.NewPrinter(env, c)
	n, name := newNetworkControl(env, c)
	f := c.Flags()
	from := f.String("from", "", "address of the store")
	inPlace := f.Bool("in-place", false, "replace the existing network")
	nodes := f.Int("node-count", 0, "number of nodes, not with --in-place (default: as before)")
	location := f.StringP("location", "l", "", "location of the network, a label")
	noWait := f.Bool("no-wait", false, "do not wait for the end of the operation")
	c.RunE = name.callingAt(func(ctx context.Context, cl *armclient.Client, path string, argv []string) error {
		if err := n.ensureGroup(ctx, cl, cmp.Or(*location, defaultLocation)); err != nil {
			return err
		}
		body := map[string]any{"fileShareName": argv[1], "inPlace": *inPlace}
		if *from != "" {
			body["uri"] = *from
		}
		if *location != "" {
			body["restoreRegion"] = *location
		}
		if *nodes != 0 {
			body["nodeCount"] = *nodes
		}
		op, err := n.operate(ctx, cl, armclient.Call{Method: http.MethodPost, Path: path + "/restore", In: body}, *noWait, nil)
		if err != nil || op == nil {
			return err
		}
		var net networkResource
		if _, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: path}, &net); err != nil {
			return err
		}
		if p.WantsJSON() {
			return p.JSON(net)
		}
		printNetwork(p, &net)
		return nil
	})
	return c
}

func newBackupTest(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "test NAME [BACKUP]",
		Short: "Test a backup: restore it beside the network, check it and delete the copy",
		Long: `Fetches a backup (default: the last one), verifies it, starts a node that
recovers from it, and compares the node's state with the backup. Private data
stays encrypted: decryption needs members' recovery shares.`,
		Example: "  synod backup test bank",
		Args:    command.Args(cobra.RangeArgs(1, 2)),
	}
	p := command.NewPrinter(env, c)
	n, name := newNetworkControl(env, c)
	from := c.Flags().String("from", "", "address of the store")
	noWait := c.Flags().Bool("no-wait", false, "do not wait for the end of the operation")
	c.RunE = name.callingAt(func(ctx context.Context, cl *armclient.Client, path string, argv []string) error {
		body := map[string]any{}
		if len(argv) > 1 {
			body["fileShareName"] = argv[1]
		}
		if *from != "" {
			body["uri"] = *from
		}
		return n.message(ctx, cl, armclient.Call{Method: http.MethodPost, Path: path + "/rehearse", In: body}, *noWait, p)
	})
	return c
}

func newBackupVerify(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "verify ADDRESS BACKUP",
		Short: "Verify a backup without the managed service",
		Long: `Fetches a backup from a store, file:///DIRECTORY or s3://…, and verifies every
file against the manifest and every entry, root and signature of its ledger.
Exit code 3: the backup is damaged. --to keeps the files: a node can recover
from them, and CCF's tools can read them. After an interruption, it continues.`,
		Example: "  synod backup verify file:///srv/backups bank-20260501-120000",
		Args:    command.Args(cobra.ExactArgs(2)),
	}
	p := command.NewPrinter(env, c)
	to := c.Flags().String("to", "", "new directory for the files")
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		st, err := openStore(argv[0])
		if err != nil {
			return command.Usagef(cmd, "%w", err)
		}
		var found *backup.Check
		if *to != "" {
			found, err = backup.Fetch(cmd.Context(), st, argv[1], *to, check.Directory)
		} else {
			found, err = backup.Verify(cmd.Context(), st, argv[1], "", check.Directory)
		}
		if errors.Is(err, backup.ErrDamaged) {
			err = errors.Join(err, backup.Unshare(cmd.Context(), st, argv[1]))
		}
		if err != nil {
			return backupError(err)
		}
		return p.Line(found, "verified: %d files, %d bytes, %d entries, signed up to %s", found.Files, found.Bytes, found.Entries, found.Good)
	}
	return c
}

func newBackupDelete(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "delete ADDRESS BACKUP",
		Short:   "Delete a backup from a store",
		Long:    "Deletes a backup, and the files that no other backup shares. This cannot be undone.\nA bucket with versioning hides the files and keeps them until its own rules\nremove them.\n\nADDRESS is file:///DIRECTORY or s3://KEY:SECRET@BUCKET/PREFIX?endpoint=HOST.\nThe default store is backups/ in the server's data directory.",
		Example: "  synod backup delete file:///srv/backups bank-20260501-120000 --yes",
		Args:    command.Args(cobra.ExactArgs(2)),
	}
	p := command.NewPrinter(env, c)
	yes := c.Flags().BoolP("yes", "y", false, "do not ask")
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		st, err := openStore(argv[0])
		if err != nil {
			return command.Usagef(cmd, "%w", err)
		}
		if !*yes {
			if err := confirm(env, "This deletes the backup. Type its name to continue: ", argv[1], "nothing was deleted"); err != nil {
				return err
			}
		}
		if err := backup.Delete(cmd.Context(), st, argv[1]); err != nil {
			return err
		}
		return p.Line(map[string]string{"name": argv[1], "state": "deleted"}, "%s: deleted", argv[1])
	}
	return c
}

// openStore opens an existing store without the server, which alone knows the names of stores.
func openStore(address string) (backup.Store, error) {
	if strings.HasPrefix(address, "store:") {
		return nil, errors.New("only the server knows stores by name: use a file: or s3: address; store:default is file:///DATA/backups, where DATA is the server's data directory")
	}
	return backup.Policy{Roots: []string{"/"}, S3: true, MustExist: true}.Open(address)
}

// backupError gives a damaged backup its exit code.
func backupError(err error) error {
	if errors.Is(err, backup.ErrDamaged) {
		return hint.Add(command.Unverified(err), "keep the remaining files, and restore from another backup")
	}
	return err
}
