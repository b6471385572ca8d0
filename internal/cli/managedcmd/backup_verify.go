package managedcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/printable"
	"synod/internal/cli/command"
	"synod/internal/cli/verdict"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/store/wholefile"
	"synod/internal/verify/ledgercheck"
	"synod/internal/verify/unpack"
)

func newBackupVerify(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "verify FILE | NETWORK|ADDRESS BACKUP",
		Short: "Verify every file and signature of a backup",
		Long: `Fetches a backup from a store, and checks every file against the manifest, every
entry, root and signature of its ledger, and the receipt of its snapshot.
FILE is a downloaded backup: its .tar or .tar.gz, or the unpacked directory.

The key in --service-cert must have signed the ledger. The server also uses its
record of the network's keys. Without either, the command fails, unless you pass
--consistency-only. A trust file (--policy) replaces the certificate, and also
accepts the keys whose succession members have signed.

` + verdict.Help + `
The files are fetched into a directory beside it, which stays only after an
interruption.

The server compares a backup with the last transaction that it has recorded for it.
--contains, --governance, --checkpoint and --to need FILE, or a file: or s3: address.

Exit code 3: the backup is damaged, is another service's, or lacks a
transaction. --to keeps the files: a node can recover from them, and CCF's tools
can read them. After an interruption, it continues.` + whereHelp,
		Example: "  synod backup verify bank bank-20260501-120000\n  synod backup verify bank-20260501-120000.tar --service-cert service_cert.pem\n" +
			"  synod backup verify file:///srv/backups bank-20260501-120000 --service-cert service_cert.pem",
		Args: command.Args(cobra.RangeArgs(1, 2)),
	}
	p := command.NewPrinter(env, c)
	to := c.Flags().String("to", "", "new directory for the files")
	check := verdict.AddFlags(env, c)
	check.Unit = "transaction"
	trust := command.NewOfflineTrust(env, c, backupCertHelp)
	command.AddConsistencyOnly(c)
	n := newControl(env, c)
	asOf := addAsOf(c)
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		ctx := cmd.Context()
		keys, err := readBackupTrust(cmd, trust)
		if err != nil {
			return err
		}
		if check.GivenFlag() != "" && len(argv) == 2 && knownToServer.MatchString(argv[0]) {
			return command.Usagef(cmd, "with %s, this machine must read the backup: pass the store's address in place of %s, or a downloaded backup", check.GivenFlag(), argv[0])
		}
		err = check.Prepare()
		if err != nil {
			return err
		}
		v := &backupVerifier{env: env, printer: p, keys: keys, check: check, to: *to}
		if keys.source == "" {
			v.keyless = command.RefuseKeyless(cmd)
		}
		if len(argv) == 1 {
			_, err = os.Stat(argv[0])
			if err != nil || !asOf.IsZero() {
				return command.Usagef(cmd, "pass a downloaded backup that exists, without --as-of, or else a network or address and the name of a backup")
			}
			return v.downloaded(ctx, argv[0])
		}
		argv[1], err = n.resolveBackup(cmd, argv[1], n.backupsAt(ctx, argv[0]))
		if err != nil {
			return err
		}
		if knownToServer.MatchString(argv[0]) && *to == "" {
			var found model.BackupCheck
			err = n.askAboutBackup(ctx, http.MethodPost, url.PathEscape(argv[1])+"/verify", argv[0], asOf.String(), &found)
			if err != nil {
				return err
			}
			return v.printServerCheck(found)
		}
		st, err := openStore(backupstore.AddressAsOf(argv[0], asOf.Time))
		if err != nil {
			return command.Usagef(cmd, "%w", err)
		}
		return v.stored(ctx, st, argv[1])
	}
	return c
}

// backupVerifier is one call of synod backup verify.
type backupVerifier struct {
	env     *command.Env
	printer *command.Printer
	keys    backupKeys
	check   *verdict.Check
	to      string // the directory that keeps the files, or ""
	keyless error  // is set if only the server can supply the key that the check needs
}

// downloaded verifies an archive or its directory. It writes nothing there.
func (v *backupVerifier) downloaded(ctx context.Context, path string) error {
	if v.keyless != nil {
		return v.keyless
	}
	scratch := &unpack.Scratch{}
	defer command.RemoveUnpacked(v.env, scratch)
	dir, err := scratch.Top(ctx, path)
	if err != nil {
		return command.ArchiveError(err)
	}
	st, name, err := backup.OpenUnpacked(ctx, dir)
	if errors.Is(err, backup.ErrNoBackup) {
		return hint.Add(fmt.Errorf("%s: %w", path, err), "for ledger files, use synod ledger verify. For a backup in a store, add its name")
	}
	if err != nil {
		return v.keys.explain(err)
	}
	return v.run(ctx, func() (*backup.Check, error) { return v.fetch(ctx, st, name) })
}

// stored verifies a backup in a store on this machine, and records the result there.
func (v *backupVerifier) stored(ctx context.Context, st backupstore.Store, name string) error {
	if v.keyless != nil {
		return v.keyless
	}
	return v.run(ctx, func() (*backup.Check, error) {
		found, err := v.fetch(ctx, st, name)
		// With a checkpoint, a success does not cover the earlier files, and a failure may be the checkpoint's.
		if v.check.Checkpoint == "" {
			unrecorded := backup.RecordCheck(ctx, st, name, err, backup.BadFile, backup.BadLedger)
			if unrecorded != nil {
				command.Warn(v.env, "%v", unrecorded)
			}
		}
		return found, backup.SuggestVersion(ctx, st, name, err)
	})
}

func (v *backupVerifier) fetch(ctx context.Context, st backupstore.Store, name string) (*backup.Check, error) {
	o := backup.Options{Trusted: v.keys.list, TrustFile: v.keys.file, WithoutKey: v.keys.source == "", Around: v.check.Around}
	switch {
	case v.to != "":
		return backup.Fetch(ctx, st, name, v.to, o)
	case v.check.Checkpoint == "":
		return backup.Verify(ctx, st, name, "", o)
	}
	// The next run must find the files of an interrupted one, so they are in no temporary directory.
	dir := v.check.Checkpoint + ".download"
	if !backup.Interrupted(dir) {
		err := wholefile.Remove(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("--checkpoint needs the name %s for the backup's files: %w: remove or rename it", dir, err)
		}
	}
	o.First = v.check.First()
	found, err := backup.Fetch(ctx, st, name, dir, o)
	if backup.Interrupted(dir) {
		return nil, err
	}
	return found, errors.Join(err, os.RemoveAll(dir))
}

// run prints the verdict of synod ledger verify, and what a backup has besides.
func (v *backupVerifier) run(ctx context.Context, verify func() (*backup.Check, error)) error {
	var found *backup.Check
	err := v.check.Run(ctx, func() (err error) {
		found, err = verify()
		return v.keys.explain(err)
	})
	ledger := v.check.Ledger
	if ledger == nil || ctx.Err() != nil {
		return err
	}
	for i, c := range ledger.Chunks {
		ledger.Chunks[i].File = filepath.Base(c.File) // the copies may be gone
	}
	if found != nil {
		printWarnings(v.env, found.Warnings)
	}
	if v.printer.WantsJSON() {
		return cmp.Or(v.printer.JSON(struct {
			*backup.Check
			Ledger verdict.Result `json:"ledger"`
		}{found, v.check.Result(err)}), err)
	}
	w := v.printer.Out
	v.check.Print(w, v.keys.source != "", err)
	if err == nil {
		v.printBackup(found.Files, found.Bytes, found.Trusted)
	}
	return err
}

func (v *backupVerifier) printBackup(files int, size int64, key *string) {
	w := v.printer.Out
	_, _ = fmt.Fprintf(w, "backup    %s, %d bytes\n", command.Counted(files, "file"), size)
	if key == nil {
		return
	}
	source := cmp.Or(v.keys.source, "the server's record of the network")
	_, isEarlier := v.keys.earlier(*key)
	if isEarlier {
		source += ", for a key from before a recovery"
	}
	_, _ = fmt.Fprintf(w, "trust     from %s\n", source)
}

// printServerCheck compares the server's result with the user's keys, and prints it.
func (v *backupVerifier) printServerCheck(found model.BackupCheck) error {
	if v.keys.file != nil {
		found.Warnings = append(found.Warnings, "the server has not compared the backup with the transaction that the trust file records")
	}
	err := v.keys.compare(&found.BackupSigner)
	if err != nil {
		return err
	}
	if found.Trusted == nil && v.keyless != nil {
		return fmt.Errorf("the server has no record of the key that has signed the backup: %w", v.keyless)
	}
	end, _ := synod.ParseTxID(found.SignedUpTo) // an end that cannot be read lacks everything
	lacks := verdict.Lacks(v.env, found.Trusted, &ledgercheck.Signed{Good: end})
	printWarnings(v.env, found.Warnings)
	if v.printer.WantsJSON() {
		// With the keys of run, so that a script reads both results alike.
		ledger := map[string]any{"verified": true, "entries": found.Entries, "good": found.SignedUpTo, "trusted": found.Trusted}
		if found.Recorded != "" {
			ledger["contains"] = found.Recorded
		}
		if !lacks.IsZero() {
			ledger["lacks"] = lacks
		}
		result := map[string]any{"Files": found.Files, "Bytes": found.SizeBytes, "Entries": found.Entries, "Good": found.SignedUpTo, "trusted": found.Trusted, "ledger": ledger}
		if len(found.Warnings) > 0 {
			result["warnings"] = found.Warnings
		}
		return v.printer.JSON(result)
	}
	w := v.printer.Out
	_, _ = fmt.Fprintf(w, "%s: %s\n", verdict.Word(found.Trusted != nil), command.Counted(found.Entries, v.check.Unit))
	_, _ = fmt.Fprintf(w, "origin    %s\n", printable.Escape(command.WhoseLedger(&ledgercheck.Report{Trusted: found.Trusted})))
	verdict.PrintGood(w, printable.Escape(found.SignedUpTo))
	verdict.PrintLacks(w, lacks)
	if found.Recorded == "" {
		verdict.PrintEnd(w, "the server names no record of this backup. To demand a transaction, pass the store's address and --contains")
	} else {
		_, _ = fmt.Fprintf(w, "contains  %s, the last transaction that the server has recorded for this backup\n", printable.Escape(found.Recorded))
	}
	v.printBackup(found.Files, found.SizeBytes, found.Trusted)
	_, err = fmt.Fprintln(w, "The server has made this check. To make it yourself, pass the store's address.")
	return err
}

func printWarnings(env *command.Env, warnings []string) {
	for _, warning := range warnings {
		command.Warn(env, "%s", warning)
	}
}
