package entrycmd

import (
	"bytes"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/wholefile"
)

func newGet(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "get [TRANSACTION]",
		Short: "Print an entry, verified by its receipt",
		Long: `Without TRANSACTION, prints the newest entry of a collection. Control characters
are shown as \uXXXX; --out and -o json give the exact contents. Of a pack, the first
line has the number of the lines that follow.`,
		Example: "  synod entry get 2.41\n  synod entry get --collection reports --out report.json",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	p, n, f := newPrinter(env, c), newAccess(env, c), c.Flags()
	collection := f.String("collection", wire.DefaultCollection, "collection of the entry")
	out := f.String("out", "", "write the exact contents to this file; - for standard output")
	saveAs := addReceiptFile(c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		var r wire.Record
		if len(a) == 1 {
			if _, err := synod.ParseTxID(a[0]); err != nil {
				return command.Usagef(cmd, "%w", err)
			}
			r.TransactionID = a[0]
		}
		if len(a) == 0 || f.Changed("collection") {
			r.CollectionID = collection
		}
		if *out == "-" && p.WantsJSON() {
			return command.Usagef(cmd, "both --out - and -o json write to standard output: pass one")
		}
		if err := checkReceiptFile(cmd, *saveAs); err != nil {
			return err
		}
		e, err := n.get(cmd, &r)
		if err != nil {
			return err
		}
		if err := saveAs.Save(r.Proof); err != nil {
			return err
		}
		if *out == "" {
			return p.Line(e.Entry, "%s", strings.TrimSuffix(e.Contents, "\n"))
		}
		if *out == "-" {
			return printExactly(env, p, e.Contents)
		}
		if err := saveContents(env, *out, []byte(e.Contents)); err != nil {
			return err
		}
		return p.Line(e.Entry, "wrote %s: the contents of %s, verified\n%s", *out, e.TransactionID, e.Signer.Describe())
	}
	return c
}

// printExactly writes contents as they are, unless they could control a terminal.
func printExactly(env *command.Env, p *command.Printer, contents string) error {
	out := env.Raw()
	if printsToTerminal(env) {
		out = p.Out
	}
	_, err := io.WriteString(out, contents)
	return err
}

// printsToTerminal looks below the writer that erases the line of progress.
func printsToTerminal(env *command.Env) bool {
	return command.IsTerminal(command.Unwrapped(env.Stdout))
}

// saveContents writes a file, and warns if that had other contents.
func saveContents(env *command.Env, name string, contents []byte) error {
	replaces := hasOtherContents(name, contents)
	var kept strings.Builder
	if err := command.KeepTrusted(io.MultiWriter(env.Stderr, &kept), name, contents); err != nil {
		return err
	}
	if err := wholefile.Write(name, contents, 0o600); err != nil {
		return err
	}
	if replaces && kept.Len() == 0 {
		command.Warn(env, "replaced %s, which had other contents", name)
	}
	return nil
}

func hasOtherContents(name string, contents []byte) bool {
	info, err := os.Stat(name)
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return false
	}
	old, err := textfile.ReadBytes(name, int64(len(contents)))
	return err != nil || !bytes.Equal(old, contents)
}

// get proves the entry of r's transaction, or else the newest one of its collection.
func (n *access) get(cmd *cobra.Command, r *wire.Record) (entries.Proven, error) {
	l, err := n.connect(cmd)
	if err != nil {
		return entries.Proven{}, err
	}
	defer l.Close()
	if r.TransactionID == "" {
		r.TransactionID, err = l.Newest(cmd.Context(), *r.CollectionID)
		if err != nil {
			return entries.Proven{}, err
		}
	}
	return l.Prove(cmd.Context(), r)
}
