package ledgercmd

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/cli/command"
	"synod/internal/store/ledger"
	"synod/internal/verify/report"
)

func newLedgerExport(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "export DIR...",
		Short: "Write the entries of a ledger as JSON, one on each line",
		Long: `Writes the entries of a ledger in the format of synod ledger show -o json, one on
each line: the writes to public tables, the digests, and the size of the
encrypted private part. Name read-only ledger directories as well. Nothing is verified:
run synod ledger verify on the same directories.`,
		Example: "  synod ledger export workspace/0.ledger --table public:records --out records.jsonl",
		Args:    command.Args(cobra.MinimumNArgs(1)),
	}
	from := c.Flags().Uint64("from", 1, "begin with this entry")
	to := c.Flags().Uint64("to", 0, "end with this entry; 0 for the last")
	named := c.Flags().StringArray("table", nil, "only writes to this table; may be repeated")
	out := c.Flags().String("out", "", "write to this file instead of standard output")
	c.RunE = func(cmd *cobra.Command, dirs []string) error {
		e := exporter{from: synod.SeqNo(*from), to: synod.SeqNo(*to)}
		for _, name := range *named {
			e.tables = append(e.tables, report.Printable([]byte(name)))
		}
		if *out == "" {
			return command.LedgerError(e.run(cmd, dirs, env.Stdout))
		}
		if err := command.KeepTrusted(env.Stderr, *out, nil); err != nil {
			return err
		}
		f, err := os.OpenFile(*out, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		if err != nil {
			return err
		}
		return command.LedgerError(errors.Join(e.run(cmd, dirs, f), f.Close()))
	}
	return c
}

// exporter says what is exported.
type exporter struct {
	from, to synod.SeqNo // 0: to the last
	tables   []string    // as they are shown; all if empty
}

// errEnough ends a walk.
var errEnough = errors.New("enough")

func (x *exporter) run(cmd *cobra.Command, dirs []string, out io.Writer) error {
	w := bufio.NewWriter(out)
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	opts := ledger.WalkOptions{ReadOnlyDirs: dirs[1:], Uncommitted: true, Start: x.from}
	err := ledger.Walk(dirs[0], opts, func(at ledger.Place, e *ledger.Entry) error {
		if x.to != 0 && e.TxID.SeqNo > x.to {
			return errEnough
		}
		shown, err := report.ShowEntry(e, at.File, at.Offset)
		if err != nil {
			return err
		}
		if len(x.tables) > 0 {
			shown.Tables = slices.DeleteFunc(shown.Tables, func(m report.Map) bool { return !slices.Contains(x.tables, m.Name) })
			if len(shown.Tables) == 0 {
				return cmd.Context().Err()
			}
		}
		if err := encoder.Encode(shown); err != nil {
			return err
		}
		return cmd.Context().Err()
	})
	if errors.Is(err, errEnough) {
		err = nil
	}
	if bad, ok := errors.AsType[*ledger.CorruptError](err); ok && bad.Tail {
		err = nil // an entry that was not written to its end, as a crash leaves it
	}
	return errors.Join(err, w.Flush())
}
