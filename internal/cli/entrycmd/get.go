package entrycmd

import (
	"strings"

	"github.com/spf13/cobra"

	"synod"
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
are shown as \uXXXX; --out and -o json give the exact contents.`,
		Example: "  synod entry get 2.41\n  synod entry get --collection reports --out report.json",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	p, n, f := newPrinter(env, c), newAccess(env, c), c.Flags()
	collection := f.String("collection", wire.DefaultCollection, "collection of the entry")
	out := f.String("out", "", "write the contents to this file")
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
		if err := command.KeepTrusted(env.Stderr, *out, []byte(e.Contents)); err != nil {
			return err
		}
		if err := wholefile.Write(*out, []byte(e.Contents), 0o600); err != nil {
			return err
		}
		return p.Line(e.Entry, "wrote %s: the contents of %s, verified\n%s", *out, e.TransactionID, e.Signer.Describe())
	}
	return c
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
