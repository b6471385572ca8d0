package entrycmd

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire"
)

func newImport(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "import FILE",
		Short: "Append the entries of a JSON Lines file, each once",
		Long: `Each line is an object with contents, and optionally collectionId and tags, as in an
export. The whole file ("-" for standard input) is checked first. The entries keep
their order, and are committed when the command succeeds.

Run the command again to resume, or after the file has grown. The ledger knows a
file by its first entry, or by --source, and counts its entries.`,
		Example: "  synod entry import entries.jsonl\n  synod entry import events.jsonl --raw --collection events",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p := newPrinter(env, c)
	n := newAccess(env, c)
	f := c.Flags()
	var options entries.ImportOptions
	f.BoolVar(&options.Raw, "raw", false, "store each line of JSON as the contents of an entry")
	f.StringVar(&options.Defaults.CollectionID, "collection", wire.DefaultCollection, "collection of the lines that name none")
	f.StringSliceVar(&options.Defaults.Tags, "tag", nil, "add this tag to each entry; may be repeated")
	f.StringVar(&options.Source, "source", "", "name by which the ledger knows the file, instead of its first entry")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		if err := entries.Check(options.Defaults); err != nil {
			return command.Usagef(cmd, "%w", err)
		}
		if err := entries.CheckSource(options.Source); err != nil && f.Changed("source") {
			return command.Usagef(cmd, "%w", err)
		}
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		warnIfPublic(env, l)
		return rereadable(env.Stdin, a[0], func(text *io.SectionReader) error {
			result, err := l.Import(cmd.Context(), command.InputName(a[0]), text, options)
			if err != nil {
				return err
			}
			if result.FromExport && result.Imported > 0 {
				command.Warn(env, "the entries have new transaction IDs and receipts; those in the file were neither verified nor stored")
			}
			return p.Line(result, "imported %s, committed; skipped %d imported before", command.Counted(result.Imported, "entry"), result.Skipped)
		})
	}
	return c
}

// rereadable passes an input to use. It copies a pipe to a temporary file.
func rereadable(in io.Reader, name string, use func(*io.SectionReader) error) error {
	if name != "-" {
		f, err := os.Open(name) //nolint:gosec // the user's own file
		if err != nil {
			return err
		}
		defer f.Close()
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			return use(io.NewSectionReader(f, 0, info.Size()))
		} else if err == nil && info.IsDir() {
			return fmt.Errorf("%s is a directory: pass a file", name)
		}
		in = f
	}
	spool, err := os.CreateTemp("", "synod-import-")
	if err != nil {
		return err
	}
	if os.Remove(spool.Name()) != nil { // at once, so that a kill leaves nothing; Windows refuses
		defer os.Remove(spool.Name())
	}
	defer spool.Close()
	size, err := io.Copy(spool, in)
	if err != nil {
		return err
	}
	return use(io.NewSectionReader(spool, 0, size))
}
