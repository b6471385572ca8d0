package ledgercmd

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/store/wholefile"
	"synod/internal/verify/ledgercheck"
	"synod/internal/verify/report"
)

func newLedgerExport(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "export DIR...",
		Short: "Write the entries of a ledger as JSON, one on each line",
		Long: `Writes the entries of a ledger in the format of synod ledger show -o json, one on
each line: the writes to public tables, the digests, and the size of the
encrypted private part. Name read-only ledger directories as well. The command
fails if the files lack entries between --from and --to. Entries that retention
has removed are left out, with a note.

The entries are first verified with --service-cert, whose fingerprint is then in
"trusted". The export ends with the last signature, which has "signed": null.
If --from or --to names a later entry, it goes on with "signed": false.
Exit code 3: it has such entries, or the files were damaged or changed, or are
of another service.` + formsHelp,
		Example: "  synod ledger export workspace/0.ledger --service-cert service_cert.pem --table public:records --out records.jsonl",
		Args:    command.Args(cobra.MinimumNArgs(1)),
	}
	from := c.Flags().Uint64("from", 1, "begin with this entry")
	to := c.Flags().Uint64("to", 0, "end with this entry; 0 for the last")
	named := c.Flags().StringArray("table", nil, "only writes to this table; may be repeated")
	out := c.Flags().String("out", "", "write to this file instead of standard output")
	trust := ledgerTrustFlags(env, c)
	c.RunE = func(cmd *cobra.Command, paths []string) error {
		checker, err := trust.LedgerChecker(cmd.Context())
		if err != nil {
			return err
		}
		dirs, done, err := command.OpenLedger(cmd.Context(), env, paths)
		if err != nil {
			return err
		}
		defer done()
		e := exporter{env: env, checker: checker, part: ledgercheck.Part{First: synod.SeqNo(*from), Last: synod.SeqNo(*to)}}
		for _, name := range *named {
			e.tables = append(e.tables, report.Printable([]byte(name)))
		}
		if *out == "" {
			return e.run(cmd.Context(), dirs, env.Raw())
		}
		if err := command.KeepTrusted(env.Stderr, *out, nil); err != nil {
			return err
		}
		return wholefile.InPlace(*out, os.O_WRONLY|os.O_TRUNC, 0o600, func(f *os.File) error {
			return e.run(cmd.Context(), dirs, f)
		})
	}
	return c
}

// exporter says what is exported.
type exporter struct {
	env     *command.Env
	checker ledgercheck.Checker
	part    ledgercheck.Part
	tables  []string // as they are shown; all if empty
}

func (x *exporter) run(ctx context.Context, dirs []string, out io.Writer) error {
	w := bufio.NewWriter(out)
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	hasSigned := false
	r, err := readEntries(ctx, x.checker, x.part, dirs, func(e *checkedEntry) error {
		hasSigned = hasSigned || !e.isUnsigned()
		if e.isUnsigned() && hasSigned && x.part.Last == 0 { // the usual end of a running node's files
			return nil
		}
		if len(x.tables) > 0 {
			e.Tables = slices.DeleteFunc(e.Tables, func(m report.Map) bool { return !slices.Contains(x.tables, m.Name) })
			if len(e.Tables) == 0 {
				return nil
			}
		}
		return encoder.Encode(e)
	})
	if err := errors.Join(err, w.Flush()); err != nil {
		return err
	}
	fmt.Fprintf(x.env.Stderr, "note: %s\n", command.WhoseLedger(r))
	command.NoteFloor(x.env, r)
	command.NotePruned(x.env, r)
	command.WarnOfUnchecked(x.env, r)
	if x.part.Last == 0 {
		command.Note(x.env, "the files end at transaction %s; the service may have committed more", r.Last)
	}
	command.WarnOfUnreadFiles(x.env, r)
	switch {
	case r.Unsigned == 0:
	case max(x.part.First, x.part.Last, 1) > r.Good.SeqNo:
		return unsignedError(r)
	case x.part.Last == 0:
		command.Warn(x.env, "%s. They are left out", command.UnsignedEntries(r))
	}
	return x.checkRange(r)
}

// checkRange fails if the files lack some of the wanted entries.
func (x *exporter) checkRange(r *ledgercheck.Report) error {
	wanted, first := max(x.part.First, 1), r.Chunks[0].First
	last := max(x.part.Last, wanted)
	switch {
	case first > wanted:
		return hint.Add(fmt.Errorf("the export is incomplete: entries %d to %d are missing, because the files begin after them", wanted, first-1),
			fmt.Sprintf("name all directories of the ledger, or pass --from %d", first))
	case last > r.Last.SeqNo:
		return hint.Add(fmt.Errorf("the export is incomplete: entries %d to %d are missing, because the files end at transaction %s", r.Last.SeqNo+1, last, r.Last),
			"add the later files, or run synod ledger download again")
	}
	return nil
}
