package managedcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/managed/api"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

// NewBackup makes the command synod backup.
func NewBackup(env *command.Env) *cobra.Command {
	return command.NewGroup("backup", "Backups of networks: create, schedule, list, verify, test, restore",
		newBackupCreate(env), newBackupList(env), newBackupShow(env), newBackupSchedule(env), newBackupRestore(env), newBackupTest(env), newBackupVerify(env), newBackupFetch(env), newBackupDelete(env))
}

// storeHelp explains addresses of backup stores.
const storeHelp = `The address of a backup store is store:NAME for a store of the server's
configuration (store:default is in its data directory), file:///DIRECTORY for a
directory that the server allows, or
s3://KEY:SECRET@BUCKET/PREFIX?endpoint=HOST. HOST may have a port; with
endpoint=http://HOST the store is used without TLS.`

// asOfFlag is the time as of which a command reads a bucket. It is zero for the present.
type asOfFlag struct{ time.Time }

func addAsOf(c *cobra.Command) *asOfFlag {
	at := new(asOfFlag)
	c.Flags().Var(at, "as-of", "read the versions that a bucket had at this time, such as 2026-05-01T12:00:00Z, even if they were deleted")
	return at
}

func (f *asOfFlag) Type() string { return "time" }

func (f *asOfFlag) String() string {
	if f.IsZero() {
		return ""
	}
	return f.UTC().Format(time.RFC3339Nano)
}

func (f *asOfFlag) Set(text string) error {
	if err := f.UnmarshalText([]byte(text)); err != nil {
		return errors.New("use a time such as 2026-05-01T12:00:00Z")
	}
	return nil
}

func (n *control) backupsPath() string {
	return n.subscriptionPath() + "/providers/Microsoft.ConfidentialLedger/backups"
}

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

func newBackupSchedule(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "schedule [NAME]",
		Short: "Set the backup schedule and the backup store of a network",
		Long: `Sets the interval between backups, the number of backups to keep, and whether
the ledger is copied continuously. With a continuous backup, a loss of all nodes
loses at most the writes of the last minute. A new network has --every 24h and
--keep 7.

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
	continuous := b.Continuous != nil && *b.Continuous
	text := "no scheduled backups"
	if continuous {
		text = "a continuous backup"
	}
	if b.Every != nil && *b.Every != "" {
		text = "a backup every " + *b.Every
		if b.Keep != nil && *b.Keep > 0 {
			text += fmt.Sprintf(", keeping the last %d", *b.Keep)
		}
	}
	if continuous {
		text += "; each write is copied within a minute"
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
old disks stay until you delete them.

If the restore would bring erased data back, or end retention, the command says
so, and asks. A script must then pass --yes.

Its members then vote to open it and submit their recovery shares (synod
recovery); "synod network health" shows which members it waits for. On a new
server, they also vote to replace the operator member.

` + storeHelp,
		Example: "  synod backup restore bank2 bank-20260501-120000\n  synod backup restore bank bank-20260501-120000 --in-place",
		Args:    command.Args(cobra.ExactArgs(2)),
	}
	p := command.NewPrinter(env, c)
	n, name := newNetworkControl(env, c)
	f := c.Flags()
	from := f.String("from", "", "address of the store (default: that of the backup's network)")
	asOf := addAsOf(c)
	inPlace := f.Bool("in-place", false, "replace the existing network")
	command.AddYes(c)
	nodes := f.Int("node-count", 0, "number of nodes, not with --in-place (default: as before)")
	location := f.StringP("location", "l", "", "location of the network, a label")
	noWait := f.Bool("no-wait", false, "do not wait for the end of the operation")
	c.RunE = name.callingAt(func(ctx context.Context, cl *armclient.Client, path string, argv []string) error {
		if err := n.ensureGroup(ctx, cl, cmp.Or(*location, defaultLocation)); err != nil {
			return err
		}
		share, err := n.resolveBackup(c, argv[1], n.backupsOfServer(ctx, *from, ""))
		if err != nil {
			return err
		}
		body := map[string]any{"fileShareName": share, "inPlace": *inPlace}
		if *from != "" {
			body["uri"] = *from
		}
		if !asOf.IsZero() {
			body["asOf"] = asOf.String()
		}
		if *location != "" {
			body["restoreRegion"] = *location
		}
		if *nodes != 0 {
			body["nodeCount"] = *nodes
		}
		if *inPlace {
			n.noteReplaced(ctx, cl, path, share)
		}
		call := armclient.Call{Method: http.MethodPost, Path: path + "/restore", In: body}
		op, err := n.operate(ctx, cl, call, *noWait, nil)
		refused, ok := errors.AsType[*armclient.Error](err)
		if ok && refused.Code == model.CodeRestoreUndoesErasure {
			command.Warn(env, "%s", refused.Message)
			err = command.ConfirmWarning(env, c, "Restore it anyway?")
			if err != nil {
				return err
			}
			body["acceptErased"] = true
			op, err = n.operate(ctx, cl, call, *noWait, nil)
		}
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
		printPolicy(p, net.Properties.Backup)
		return nil
	})
	return c
}

// printPolicy tells the schedule and the store, which a restored network need not share with its source.
func printPolicy(p *command.Printer, b *api.BackupPolicy) {
	store := ""
	if b != nil && b.Target != nil {
		store = *b.Target
	}
	fmt.Fprintf(p.Out, "  Its backup policy: %s%s.\n", describePolicy(b), command.Prefixed("; the store is ", store))
}

// noteReplaced says what a restore in place replaces. If the network cannot be read, the restore reports why.
func (n *control) noteReplaced(ctx context.Context, cl *armclient.Client, path, backup string) {
	var net networkResource
	_, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: path}, &net)
	if err != nil {
		return
	}
	props := &net.Properties
	command.Note(n.env, "the backup %s replaces the network %s (%s, %d of %d nodes healthy), which loses all later transactions. "+
		"Its old ledgers are kept until you delete them: in networks/%[2]s/replaced of the server's data directory, or on Kubernetes on their disks",
		backup, net.Name, props.state(), props.healthyNodes(), props.NodeCount)
}

func newBackupTest(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "test NAME [BACKUP]",
		Short: "Test a backup: restore it beside the network, check it and delete the copy",
		Long: `Fetches a backup (default: the last one), verifies it, starts a node that
recovers from it, and compares the node's state with the backup. Private data
stays encrypted: decryption needs members' recovery shares.

The server verifies the backup with its record of the network's keys. Exit
code 3: the backup is damaged, or is another service's.`,
		Example: "  synod backup test bank",
		Args:    command.Args(cobra.RangeArgs(1, 2)),
	}
	p := command.NewPrinter(env, c)
	n, name := newNetworkControl(env, c)
	from := c.Flags().String("from", "", "address of the store (default: the network's store)")
	asOf := addAsOf(c)
	noWait := c.Flags().Bool("no-wait", false, "do not wait for the end of the operation")
	// Not from SYNOD_SERVICE_CERT: scripts test the backups of several networks, and the server has their keys.
	cert := c.Flags().String("service-cert", "", backupCertHelp)
	c.RunE = name.callingAt(func(ctx context.Context, cl *armclient.Client, path string, argv []string) error {
		if *noWait && *cert != "" {
			return command.Usagef(c, "--service-cert is compared with the result: leave out --no-wait")
		}
		keys, err := readBackupKeys(c, *cert)
		if err != nil {
			return err
		}
		body := map[string]any{}
		if len(argv) > 1 {
			body["fileShareName"], err = n.resolveBackup(c, argv[1], n.backupsOfServer(ctx, *from, argv[0]))
			if err != nil {
				return err
			}
		}
		if *from != "" {
			body["uri"] = *from
		}
		if !asOf.IsZero() {
			body["asOf"] = asOf.String()
		}
		op, err := n.operate(ctx, cl, armclient.Call{Method: http.MethodPost, Path: path + "/rehearse", In: body}, *noWait, nil)
		if err != nil || op == nil {
			return damageFromServer(err)
		}
		var result model.RehearsalResult
		if err := op.Result(&result); err != nil {
			return err
		}
		if err := keys.compare(&result.BackupSigner); err != nil {
			return err
		}
		if keys.source != "" {
			result.Message += fmt.Sprintf(". The key %s in %s has signed them", result.ServiceKey, keys.source)
		}
		printWarnings(env, result.Warnings)
		return p.Line(result, "%s", result.Message)
	})
	return c
}
