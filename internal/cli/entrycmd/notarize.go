package entrycmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/wholefile"
)

// notarizer has the flags of synod entry notarize.
type notarizer struct {
	env                           *command.Env
	entry                         wire.Entry // without its contents
	receipt, receiptDir, saltFile string
	metadata                      bool
}

func newNotarize(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "notarize FILE...",
		Short: "Record the digest of a file of any kind and size",
		Long: `Appends the SHA-256 of each file's exact bytes ("-" for standard input), and verifies
the receipt. Neither the file nor its name leaves this machine. -o json prints a line
for each file.

Whoever can guess a file can recognize its SHA-256. For personal data, pass --salt:
the entry is then an HMAC with a new random key, which is saved in that file. Keep it
as long as you need the proof, and delete it to cut the link to the entry.`,
		Example: `  synod entry notarize contract.pdf --receipt contract.receipt.json
  synod entry notarize scans/*.tiff --receipt-dir receipts
  synod entry notarize consent.pdf --salt consent.salt --receipt consent.receipt.json`,
		Args: command.Args(cobra.MinimumNArgs(1)),
	}
	p, n, f := newPrinter(env, c), newAccess(env, c), c.Flags()
	o := &notarizer{env: env}
	f.StringVar(&o.entry.CollectionID, "collection", wire.DefaultCollection, "collection of the entries")
	f.StringSliceVar(&o.entry.Tags, "tag", nil, "tag of the entries; may be repeated")
	f.StringVar(&o.receipt, "receipt", "", "save the receipt of the one file in this new file")
	f.StringVar(&o.receiptDir, "receipt-dir", "", "save each receipt in this directory, as NAME.receipt.json")
	f.BoolVar(&o.metadata, "metadata", true, "let saved receipts also prove the writer, time and tags")
	f.StringVar(&o.saltFile, "salt", "", "make a salt for the one file, and save it in this new file")
	c.RunE = func(cmd *cobra.Command, files []string) error {
		if err := o.checkFlags(cmd, files); err != nil {
			return err
		}
		if err := o.checkFiles(files); err != nil {
			return err
		}
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		warnIfPublic(env, l)
		for i, file := range files {
			err := o.notarize(cmd.Context(), l, p, file)
			if err != nil && len(files) > 1 {
				return fmt.Errorf("stopped at %s, after %d of %d files: %w", command.InputName(file), i, len(files), err)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	return c
}

func (o *notarizer) checkFlags(cmd *cobra.Command, files []string) error {
	hasStdin := slices.Contains(files, "-")
	switch {
	case o.receipt != "" && o.receiptDir != "":
		return command.Usagef(cmd, "both --receipt and --receipt-dir say where receipts go: pass one")
	case o.receipt == "-" || o.saltFile == "-":
		return command.Usagef(cmd, "--receipt and --salt need the name of a new file, not -")
	case o.receipt != "" && len(files) > 1:
		return command.Usagef(cmd, "--receipt is for one file, not %d: pass --receipt-dir", len(files))
	case o.saltFile != "" && len(files) > 1:
		return command.Usagef(cmd, "a salt is for one file, so that deleting it erases only that one: run the command for each of the %d files", len(files))
	case hasStdin && (len(files) > 1 || o.receiptDir != ""):
		return command.Usagef(cmd, "standard input (-) must be the only file, and its receipt needs --receipt")
	}
	return entries.Check(o.entry)
}

// checkFiles finds the usual mistakes before the first entry is written.
func (o *notarizer) checkFiles(files []string) error {
	var created []string
	for _, file := range files {
		if err := o.checkReadable(file); err != nil {
			return err
		}
		if name := o.receiptOf(file); name != "" {
			created = append(created, name)
		}
	}
	if o.saltFile != "" {
		if _, err := os.Lstat(o.saltFile); err == nil {
			return hint.Add(fmt.Errorf("--salt needs a new file, and %s exists", o.saltFile),
				"a salt is for one file, so that deleting it erases only that one. `synod entry find FILE --salt SALTFILE` shows whether an earlier run has written its entry")
		}
		created = append(created, o.saltFile)
	}
	if o.receiptDir != "" {
		if err := wholefile.MkdirAll(o.receiptDir, 0o700); err != nil {
			return fmt.Errorf("--receipt-dir: %w", err)
		}
	}
	if err := checkNewFiles(created...); err != nil {
		return fmt.Errorf("nothing was notarized: each receipt and salt needs a new file of its own: %w", err)
	}
	return nil
}

func (o *notarizer) checkReadable(file string) error {
	info, err := os.Stat(file)
	if err == nil && info.Mode()&fs.ModeNamedPipe != 0 {
		return nil // closing it would end its writer
	}
	in, _, err := openExactly(o.env, file)
	if err != nil {
		return err
	}
	return in.Close()
}

// receiptOf returns the name of a file's receipt, or "" if none is saved.
func (o *notarizer) receiptOf(file string) string {
	if o.receiptDir == "" {
		return o.receipt
	}
	return filepath.Join(o.receiptDir, filepath.Base(file)+".receipt.json")
}

func (o *notarizer) notarize(ctx context.Context, l *entries.Ledger, p *command.Printer, file string) error {
	var salt entries.Salt
	if o.saltFile != "" {
		salt = entries.NewSalt()
	}
	d, size, err := digestOfFile(ctx, o.env, file, salt)
	if err != nil {
		return err
	}
	if size == 0 && file == "-" { // usually, the command before the pipe has failed
		return hint.Add(errors.New("standard input is empty"), "to notarize an empty file, pass its name")
	}
	if size == 0 {
		command.Warn(o.env, "%s is empty", file)
	}
	e, err := o.write(ctx, l, d, salt, o.receiptOf(file))
	if err != nil {
		return err
	}
	if e.Writer == "" {
		command.Warn(o.env, "the receipt of %s proves no writer or time, because this user may not read", e.TransactionID)
	}
	out := newNotarized(file, d, e.Entry, e.Signer.Trusted)
	out.Receipt = o.receiptOf(file)
	if p.WantsJSON() {
		return p.JSONLine(out)
	}
	text := fmt.Sprintf("notarized %s as %s: committed, receipt verified\n%s", oneLine(command.InputName(file), 1000), e.TransactionID, describe(e.Entry))
	if out.Receipt != "" {
		text += fmt.Sprintf("  receipt     %s\n", oneLine(out.Receipt, 1000))
	}
	if salt != nil {
		text += fmt.Sprintf("  salt        %s: keep it, because the proof needs it\n", oneLine(o.saltFile, 1000))
	}
	_, err = fmt.Fprint(p.Out, text)
	return err
}

// write saves the salt first, because an entry whose salt is lost proves nothing.
func (o *notarizer) write(ctx context.Context, l *entries.Ledger, d wire.FileDigest, salt entries.Salt, receipt string) (entries.Proven, error) {
	if salt != nil {
		if err := salt.Save(o.saltFile); err != nil {
			return entries.Proven{}, fmt.Errorf("nothing was notarized: --salt: %w", err)
		}
	}
	e := o.entry
	e.Contents = d.Contents()
	proven, err := l.Notarize(ctx, e, entries.ReceiptFile{Name: receipt, Metadata: o.metadata})
	if salt != nil && proven.TransactionID == "" && wasRefused(err) {
		err = errors.Join(err, os.Remove(o.saltFile)) // so that the same command can be run again
	}
	return proven, err
}

// wasRefused reports whether the ledger has certainly not executed a write.
func wasRefused(err error) bool {
	refused, ok := errors.AsType[*synod.Error](err)
	return ok && !entries.MayBeCommitted(err) && refused.Status < http.StatusInternalServerError
}
