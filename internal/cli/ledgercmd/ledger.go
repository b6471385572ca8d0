package ledgercmd

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/verdict"
	"synod/internal/store/ledger"
	"synod/internal/verify/ledgercheck"
)

const formsHelp = `

DIR may also be a backup's directory, its .tar or .tar.gz, or a ledger file. An
archive is unpacked into the directory for temporary files.`

// NewLedger makes the command synod ledger.
func NewLedger(env *command.Env) *cobra.Command {
	return command.NewGroup("ledger", "Inspect and verify ledger files",
		newLedgerLs(env), newLedgerShow(env), newLedgerTail(env), newLedgerVerify(env), newLedgerPrune(env),
		newLedgerDownload(env), newLedgerExport(env), newLedgerConvertSnapshot(env))
}

func newLedgerLs(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "ls DIR...",
		Short:   "List the files of a ledger",
		Long:    "Lists ledger files with the range of entries in their names. Verifies nothing." + formsHelp,
		Example: "  synod ledger ls workspace/0.ledger",
		Args:    command.Args(cobra.MinimumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	c.RunE = func(cmd *cobra.Command, paths []string) error {
		dirs, done, err := command.OpenLedger(cmd.Context(), env, paths)
		if err != nil {
			return err
		}
		defer done()
		chunks, skipped, err := ledger.List(dirs...)
		if err != nil {
			return err
		}
		for i := range chunks {
			chunks[i].File = asNamed(chunks[i].File, paths, dirs)
		}
		err = command.PrintList(p, chunks, []string{"file", "first", "last", "bytes", "state"}, func(ch ledger.Chunk) []string {
			last := "…"
			if ch.Last != 0 {
				last = strconv.FormatUint(uint64(ch.Last), 10)
			}
			return []string{ch.File, strconv.FormatUint(uint64(ch.First), 10), last, strconv.FormatInt(ch.SizeBytes, 10), chunkState(ch)}
		})
		if err != nil {
			return err
		}
		for _, s := range skipped {
			fmt.Fprintf(env.Stderr, "not part of the ledger: %s\n", s)
		}
		return nil
	}
	return c
}

func chunkState(ch ledger.Chunk) string {
	state := "open"
	if ch.Committed {
		state = "committed"
	}
	if ch.Pruned != 0 {
		state += fmt.Sprintf(", pruned up to %d", ch.Pruned)
	}
	if ch.Recovery {
		state += ", recovery"
	}
	return state
}

func newLedgerShow(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "show DIR TRANSACTION|SEQNO",
		Short: "Show one entry: its header and what it wrote to public tables",
		Long: `Shows one entry of a ledger. Private tables are encrypted; only the size of
their part is shown. The entry is verified with --service-cert or --policy. Exit
code 3: the entry is after the last signature, or the files were damaged or
changed, or are of another service.` + formsHelp,
		Example: "  synod ledger show workspace/0.ledger 2.17 --service-cert service_cert.pem\n  synod ledger show workspace/0.ledger 17 -o json",
		Args:    command.Args(cobra.ExactArgs(2)),
	}
	p := command.NewPrinter(env, c)
	trust := ledgerTrustFlags(env, c)
	raw := c.Flags().String("raw", "", "also write the entry's bytes to this file, for synod receipt verify --entry")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		seqno, want, err := seqnoOf(a[1])
		if err != nil {
			return command.Usagef(cmd, "%w", err)
		}
		checker, err := trust.LedgerChecker(cmd.Context())
		if err != nil {
			return err
		}
		dirs, done, err := command.OpenLedger(cmd.Context(), env, a[:1])
		if err != nil {
			return err
		}
		defer done()
		var found *checkedEntry
		r, refusal := readEntries(cmd.Context(), checker, ledgercheck.Part{First: seqno, Last: seqno}, dirs, func(e *checkedEntry) error {
			found = e
			return nil
		})
		switch {
		case found == nil && refusal == nil && r.Pruned != nil:
			return hint.Add(fmt.Errorf("retention has removed entry %d: the service has moved its horizon to %d, in %s", seqno, r.Pruned.Horizon, r.Pruned.RecordedAt),
				"only a copy from before the pruning has it. Its receipt still verifies")
		case found == nil:
			return cmp.Or(refusal, hint.Add(fmt.Errorf("no entry %d in %s", seqno, a[0]), "list the files with: synod ledger ls "+a[0]))
		case !want.IsZero() && found.TransactionID != want.String():
			return cmp.Or(refusal, fmt.Errorf("entry %d of this ledger is transaction %s, not %s", seqno, found.TransactionID, want))
		}
		if *raw != "" {
			if err := command.Save(env.Stderr, *raw, found.raw); err != nil {
				return err
			}
		}
		found.File = asNamed(found.File, a[:1], dirs)
		command.NoteFloor(env, r)
		command.WarnOfUnchecked(env, r)
		// Whoever examines a damaged file still sees the entry.
		err = printEntry(p, found, originOf(found, r, refusal))
		if refusal == nil && found.isUnsigned() {
			refusal = unsignedError(r)
		}
		return errors.Join(refusal, err)
	}
	return c
}

// originOf says who has signed an entry.
func originOf(e *checkedEntry, r *ledgercheck.Report, refusal error) string {
	switch {
	case e.isUnsigned():
		return "unsigned: no valid signature covers this entry, so anybody could have written it"
	case refusal != nil:
		return "a signature covers this entry, but the files are damaged after it"
	case e.Signed == nil:
		return "the last signature, whose own bytes nothing covers yet. Before it: " + command.WhoseLedger(r)
	}
	return command.WhoseLedger(r)
}

func seqnoOf(s string) (synod.SeqNo, synod.TxID, error) {
	if strings.Contains(s, ".") {
		id, err := synod.ParseTxID(s)
		return id.SeqNo, id, err
	}
	n, err := strconv.ParseUint(s, 10, 64)
	if err != nil || n == 0 {
		return 0, synod.TxID{}, fmt.Errorf("invalid transaction %q: want an ID such as 2.17, or a sequence number", s)
	}
	return synod.SeqNo(n), synod.TxID{}, nil
}

func printEntry(p *command.Printer, out *checkedEntry, origin string) error {
	if p.WantsJSON() {
		return p.JSON(out)
	}
	w := p.Out
	fmt.Fprintf(w, "transaction %s at %s offset %d, %d bytes (%d private), flags %d, type %d\n", out.TransactionID, out.File, out.Offset,
		out.SizeBytes, out.PrivateBytes, out.Flags, out.Type)
	fmt.Fprintf(w, "origin      %s\n", origin)
	fmt.Fprintf(w, "leaf        %s\nwrite set   %s\nclaims      %s\n", out.Leaf, out.WriteSet, out.ClaimsDigest)
	for _, m := range out.Tables {
		fmt.Fprintln(w, verdict.OneLine(m.Name))
		for _, wr := range m.Writes {
			fmt.Fprintf(w, "  %s = %s\n", verdict.OneLine(wr.Key), verdict.OneLine(wr.Text()))
		}
		for _, k := range m.Removes {
			fmt.Fprintf(w, "  %s removed\n", verdict.OneLine(k))
		}
	}
	return nil
}
