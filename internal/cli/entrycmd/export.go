package entrycmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
)

var compressedExtensions = []string{".gz", ".gzip", ".bz2", ".xz", ".zst", ".zip"}

func newExport(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "export FILE",
		Short: "Write entries to a JSON Lines or CSV file",
		Long: `Writes committed entries in the ledger's order, to a file that only you can read
("-" for standard output). Run the command again to resume, or to add newer entries.
With --complete, "synod entry verify" checks offline that no entry is changed or missing.
With --receipts, each line has a proof of its own.
CSV is for spreadsheets. It has no proofs, and needs a new file each time.
With --lines, each line of a pack gets a line or row of its own, with its number in
the pack. Such a file has no proofs, because these cover whole packs.`,
		Example: "  synod entry export audit.jsonl --complete\n  synod entry export reports.jsonl --collection reports --tag q4\n" +
			"  synod entry export may.csv --format csv --since 2026-05-01 --until 2026-06-01",
		Args: command.Args(cobra.ExactArgs(1)),
	}
	p := newPrinter(env, c)
	n := newAccess(env, c)
	addFilters(c)
	var o entries.ExportOptions
	c.Flags().BoolVar(&o.Complete, "complete", false, "include manifests, which prove all entries and that none is missing")
	c.Flags().BoolVar(&o.Receipts, "receipts", false, "verify and include the receipt of each entry")
	c.Flags().BoolVar(&o.Metadata, "metadata", false, "let each receipt also prove the writer, time and tags")
	c.Flags().BoolVar(&o.Lines, "lines", false, "write each line of a pack by itself")
	format := c.Flags().String("format", "jsonl", "jsonl or csv")
	c.RunE = func(cmd *cobra.Command, a []string) (err error) {
		o.CSV = *format == "csv"
		if err := checkExportFlags(cmd, *format, o); err != nil {
			return err
		}
		o.Query, err = selection(cmd)
		if err != nil {
			return err
		}
		o.Label = exportLabel(o)
		if strings.EqualFold(filepath.Ext(a[0]), ".csv") && !cmd.Flags().Changed("format") {
			command.Warn(env, "%s gets JSON Lines. For CSV, pass --format csv", a[0])
		}
		if slices.Contains(compressedExtensions, strings.ToLower(filepath.Ext(a[0]))) {
			command.Warn(env, "an export is not compressed, although the name %s says so. To compress it, export to - and pipe that to a program such as gzip", a[0])
		}
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		result, err := exportTo(cmd.Context(), env, l, a[0], o)
		if err != nil {
			return err
		}
		warnOfExport(cmd.Context(), env, l, o, result)
		if a[0] == "-" {
			return nil
		}
		unit := "entry"
		if o.Lines {
			unit = "line"
		}
		text := fmt.Sprintf("exported %s; %s has %d", command.Counted(result.Exported, unit), a[0], result.Entries)
		if o.Complete {
			text += ", and is complete up to transaction " + result.Complete.String()
		}
		return p.Line(result, "%s", text)
	}
	return c
}

func checkExportFlags(cmd *cobra.Command, format string, o entries.ExportOptions) error {
	switch {
	case format != "jsonl" && format != "csv":
		return command.Usagef(cmd, "--format is %.40q: use jsonl or csv", format)
	case o.CSV && (o.Complete || o.Receipts || o.Metadata):
		return command.Usagef(cmd, "CSV has no proofs: leave out --format csv, or --complete, --receipts and --metadata")
	case o.Lines && (o.Complete || o.Receipts || o.Metadata):
		return command.Usagef(cmd, "proofs cover whole packs: leave out --lines, or --complete, --receipts and --metadata")
	case o.Complete && (o.Receipts || o.Metadata):
		return command.Usagef(cmd, "--complete proves each entry with its writer, time and tags: leave out --receipts and --metadata")
	case o.Metadata && !o.Receipts:
		return command.Usagef(cmd, "--metadata needs --receipts")
	}
	return nil
}

func exportTo(ctx context.Context, env *command.Env, l *entries.Ledger, name string, o entries.ExportOptions) (entries.Exported, error) {
	switch {
	case name != "-":
		return l.ExportFile(ctx, name, o)
	case o.CSV && printsToTerminal(env): // unlike JSON, CSV has control characters as they are
		return l.Export(ctx, escaping{env.Raw()}, o)
	}
	return l.Export(ctx, env.Raw(), o)
}

// warnOfExport says where an export has less than the user may expect.
func warnOfExport(ctx context.Context, env *command.Env, l *entries.Ledger, o entries.ExportOptions, result entries.Exported) {
	noteHorizon(ctx, env, l, o.Query)
	if result.WithoutMetadata > 0 {
		command.Warn(env, "no writer, time or tags are proved for %s: the node has sent none. Only entries that release 0.3.0 wrote lack them", command.Counted(result.WithoutMetadata, "entry"))
	}
	if result.NoPosition != nil {
		command.Warn(env, "the export's position is not saved, so it may fail once retention has removed its last entry: %v", result.NoPosition)
	}
	collection := o.Query.Get("collectionId")
	if result.Entries > 0 || collection == "" {
		return
	}
	_, err := l.Newest(ctx, collection)
	if refused, ok := errors.AsType[*synod.Error](err); ok && refused.Code == synod.CodeResourceNotFound {
		command.Warn(env, "the ledger has no collection %q: check its spelling", collection)
	}
}

// exportLabel returns the flags that decide what an export has. Existing files have this text, and
// could not be continued if its form changed.
func exportLabel(o entries.ExportOptions) string {
	var words []string
	for _, f := range filters {
		if o.Query.Has(f.parameter) {
			words = append(words, "--"+f.flag, hint.Quote(o.Query.Get(f.parameter)))
		}
	}
	if o.Receipts {
		words = append(words, "--receipts")
	}
	if o.Metadata {
		words = append(words, "--metadata")
	}
	if o.Lines {
		words = append(words, "--lines")
	}
	return strings.Join(words, " ")
}
