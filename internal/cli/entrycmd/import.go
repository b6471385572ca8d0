package entrycmd

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire"
)

// importFlags are the flags of synod entry import.
type importFlags struct {
	entries.ImportOptions
	follow  bool
	rejects string
	earlier []string
}

func newImport(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "import FILE...",
		Short: "Append the lines of logs and other files, each once",
		Long: `Without --format, each line is a JSON object with contents, and optionally collectionId
and tags, as in an export. Files can be compressed with gzip; "-" is standard input.
All lines are checked first. The entries keep their order, and are committed when the
command succeeds.

Run the command again to resume, or after a file has grown or was rotated. The ledger
knows a file by its first entry, or by --source, and counts its entries. A file is complete,
unless --follow, --source or --overlap keep says that it grows. Then a half-written last
line waits for the next run, and is an error once a later file of the command has text.
Without --format, and with --format raw, it is always an error, and so is an empty file.

If the ledger has one of the new lines from another file, the file is refused, because it
may be a corrected copy. Then --overlap decides.

If a file of CSV can be read in more than one way, nothing is stored, and the error names
the option that decides. A table of words alone needs --header-line or --columns. On a
terminal, a table's first import shows the first entries, and asks.

For a log, pass --overlap keep, and name all its files, the oldest first. The ledger then
knows a file by its place in the log, so equal lines of two files or users are both stored.`,
		Example: `  synod entry import entries.jsonl
  synod entry import events.jsonl --format raw --collection events
  synod entry import payments.csv --format csv --columns date,who,amount --collection payments
  synod entry import app.log.2.gz app.log.1 app.log --format text --collection app --overlap keep
  tail -F app.log | synod entry import - --follow --format text --collection app`,
		Args: command.Args(cobra.MinimumNArgs(1)),
	}
	p := newPrinter(env, c)
	n := newAccess(env, c)
	o := newImportFlags(c)
	o.Warn = func(message string) { command.Warn(env, "%s", oneLine(message, 2000)) }
	done := func(result entries.Imported) error { return p.Line(result, "%s", o.describe(result)) }
	c.RunE = func(cmd *cobra.Command, names []string) error {
		if err := o.check(cmd, names); err != nil {
			return err
		}
		if env.OnTerminal() && !slices.Contains(names, "-") {
			o.Preview = func(name string, contents []string) error { return preview(env, cmd, name, contents) }
		}
		ctx := cmd.Context()
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		l.EarlierIDs, err = n.earlierIDs()
		if err != nil {
			return err
		}
		for _, text := range o.earlier {
			id, err := parseWriter(text)
			if err != nil {
				return command.Usagef(cmd, "--earlier-user: %w", err)
			}
			l.EarlierIDs = append(l.EarlierIDs, wire.SpellUserID(id))
		}
		warnIfPublic(env, l)
		if o.rejects != "" {
			o.Rejects, err = entries.OpenRejects(o.rejects)
			if err != nil {
				return fmt.Errorf("--rejects: %w", err)
			}
			defer o.Rejects.Close()
		}
		in := &inputs{env: env, rejects: o.rejects}
		defer in.close()
		if o.follow {
			pipe, err := in.pipe(ctx, names[0])
			if err != nil {
				return err
			}
			result, err := l.Follow(ctx, command.InputName(names[0]), pipe, o.ImportOptions)
			if err != nil {
				return err
			}
			return done(result)
		}
		files, err := in.files(ctx, names)
		if err != nil {
			return err
		}
		return l.Import(ctx, files, o.ImportOptions, done)
	}
	return c
}

// preview shows the first entries of a table. Only a person can notice a wrong header that gives no sign.
func preview(env *command.Env, cmd *cobra.Command, name string, contents []string) error {
	text := "The first entries of " + oneLine(name, 1000) + " will be:"
	for _, entry := range contents {
		text += "\n  " + oneLine(entry, 500)
	}
	_, _ = fmt.Fprintln(env.Stderr, text)
	err := command.Confirm(env, cmd, "Entries cannot be changed or deleted. Import the file?")
	return hint.Add(err, "if the names or the cells are wrong, pass --header-line, --columns or --separator")
}

func newImportFlags(c *cobra.Command) *importFlags {
	o := &importFlags{}
	f := c.Flags()
	f.StringVar((*string)(&o.Format), "format", string(entries.FormatEntries), "what becomes an entry: entries, raw, jsonl (a line of a JSON log), text (a line), csv (a row) or json-array (an element)")
	f.StringVar(&o.Defaults.CollectionID, "collection", wire.DefaultCollection, "collection of the lines that name none")
	f.StringSliceVar(&o.Defaults.Tags, "tag", nil, "add this tag to each entry; may be repeated")
	f.StringVar(&o.Source, "source", "", "name by which the ledger knows the file, instead of its first entry")
	f.StringArrayVar(&o.earlier, "earlier-user", nil, "continue the imports of this `user`, named by an ID or a certificate's file; may be repeated")
	f.BoolVar(&o.follow, "follow", false, "commit the lines of a pipe as they come")
	f.BoolVar(&o.Finished, "finished", false, "with --follow, --source or --overlap keep: nothing will be added, so take a last line that has no line end")
	f.StringVar(&o.Encoding, "encoding", "", "code page of the lines that are not UTF-8, such as windows-1252")
	f.IntVar(&o.Table.HeaderLine, "header-line", 0, "`number` of the line with the header of CSV; the lines above it are left out")
	f.StringVar(&o.Table.Separator, "separator", "", "`character` between the cells of CSV, or tab")
	f.StringSliceVar(&o.Table.Columns, "columns", nil, "`names` of the columns of CSV that has no header. With --header-line, they replace that line")
	f.StringVar(&o.rejects, "rejects", "", "write bad lines to this file, and import the others")
	f.StringVar((*string)(&o.Overlap), "overlap", "", "for lines that the ledger has from another file: keep (for logs), refuse (the default for files), skip (the default with --follow) or append")
	f.BoolVar(&o.Packed, "packed", false, "store many lines in one entry: faster and smaller, but a receipt shows the whole pack")
	f.IntVar(&o.Lookback, "lookback", entries.LookbackDefault, "look for an overlap in this many of the collection's newest entries")
	command.AddYes(c)
	return o
}

func (o *importFlags) check(cmd *cobra.Command, names []string) error {
	if o.Table.Separator == "tab" || o.Table.Separator == `\t` {
		o.Table.Separator = "\t"
	}
	o.LookbackChosen = cmd.Flags().Changed("lookback")
	if err := o.Check(len(names)); err != nil {
		return command.Usagef(cmd, "%w", err)
	}
	if err := entries.CheckSource(o.Source); err != nil && cmd.Flags().Changed("source") {
		return command.Usagef(cmd, "%w", err)
	}
	if o.follow && len(names) > 1 {
		return command.Usagef(cmd, "--follow reads one pipe, but %d files are named", len(names))
	}
	if first := slices.Index(names, "-"); first >= 0 && slices.Contains(names[first+1:], "-") {
		return command.Usagef(cmd, "standard input can be read only once")
	}
	return nil
}

func (o *importFlags) describe(r entries.Imported) string {
	unit := "entry"
	if o.Packed {
		unit = "line"
	}
	text := fmt.Sprintf("imported %s, committed; skipped %d imported before", command.Counted(r.Imported, unit), r.Skipped)
	if r.File != "" {
		text = oneLine(r.File, 1000) + ": " + text
	}
	if r.Rejected > 0 {
		text += fmt.Sprintf("; %s set aside in %s", command.Counted(r.Rejected, "bad line"), o.rejects)
	}
	return text
}
