package ledgercmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/pemfile"
	"synod/internal/consensus/recovery"
	"synod/internal/store/check"
	"synod/internal/verify/governance"
	"synod/internal/verify/report"
)

// NewLedger makes the command synod ledger.
func NewLedger(env *command.Env) *cobra.Command {
	return command.NewGroup("ledger", "Inspect and verify ledger files",
		newLedgerLs(env), newLedgerShow(env), newLedgerTail(env), newLedgerVerify(env), newLedgerPrune(env),
		newLedgerDownload(env), newLedgerExport(env))
}

func newLedgerLs(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "ls DIR...",
		Short:   "List the files of a ledger",
		Long:    "Lists ledger files with the range of entries in their names. Verifies nothing.",
		Example: "  synod ledger ls workspace/0.ledger",
		Args:    command.Args(cobra.MinimumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	c.RunE = func(_ *cobra.Command, dirs []string) error {
		chunks, skipped, err := check.List(dirs...)
		if err != nil {
			return err
		}
		err = command.PrintList(p, chunks, []string{"file", "first", "last", "bytes", "state"}, func(ch check.Chunk) []string {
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

func chunkState(ch check.Chunk) string {
	state := "open"
	if ch.Committed {
		state = "committed"
	}
	if ch.Recovery {
		state += ", recovery"
	}
	return state
}

func newLedgerVerify(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "verify DIR...",
		Short: "Verify a ledger: every entry, root and signature",
		Long: `Replays the public part of a ledger from its first entry, rebuilds the Merkle
tree and checks every signature of nodes and service, and says where a recovery
from these files would continue. Name read-only ledger directories as well.

An incomplete last entry, for example after a crash, is reported and is not an
error. Exit code 3: the files were damaged or changed; the message contains file
and offset.

The files alone do not show whether entries are missing at the end, or which
service wrote them. Pass a transaction that must exist with --contains, and the
service's certificate with --service-cert.

--governance also replays governance: verifies every signed request of a member,
runs it with the constitution in force at that time, and checks that every write
to a governance table results from such a request or from a node's own work. See
docs/govern/audit.md.`,
		Example: "  synod ledger verify workspace/0.ledger --service-cert service_cert.pem\n  synod ledger verify workspace/0.ledger --governance -o json",
		Args:    command.Args(cobra.MinimumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	cert := c.Flags().String("service-cert", env.Getenv("SYNOD_SERVICE_CERT"), "current certificate of the ledger's service, PEM (SYNOD_SERVICE_CERT)")
	contains := c.Flags().String("contains", "", "transaction that the ledger must reach, <view>.<seqno>, for instance that of a receipt")
	governance := c.Flags().Bool("governance", false, "also replay the history of governance")
	c.RunE = func(cmd *cobra.Command, dirs []string) error {
		var least synod.TxID
		if *contains != "" {
			var err error
			if least, err = synod.ParseTxID(*contains); err != nil {
				return command.Usagef(cmd, "--contains: %w", err)
			}
		}
		var want []byte
		if *cert != "" {
			var err error
			if want, err = pemfile.ReadServiceCertificate(*cert); err != nil {
				return err
			}
		}
		result, history, err := verifyLedger(cmd.Context(), *governance, dirs)
		if result == nil {
			return err
		}
		if err == nil && want != nil {
			err = report.SameService(result, want)
		}
		if err == nil {
			err = report.Reaches(result, least)
		}
		if err == nil {
			err = governanceError(history)
		}
		if perr := printReport(cmd.Context(), p, dirs, result, history, err); perr != nil {
			return perr
		}
		if err == nil && *contains != "" && !p.WantsJSON() {
			fmt.Fprintf(p.Out, "contains  %s\n", least)
		}
		return command.LedgerError(err)
	}
	return c
}

func printReport(ctx context.Context, p *command.Printer, dirs []string, r *check.Report, history *governance.Report, err error) error {
	cut, refusal := recovery.Forecast(ctx, dirs...)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	refused := ""
	if refusal != nil {
		refused = refusal.Error()
	}
	if p.WantsJSON() {
		return p.JSON(struct {
			Verified bool `json:"verified"`
			*check.Report
			Cut        *recovery.Cut      `json:"cut"` // nil if a recovery refuses the files
			Refused    string             `json:"recovery_refused,omitempty"`
			Governance *governance.Report `json:"governance,omitempty"`
		}{err == nil, r, cut, refused, history})
	}
	w := p.Out
	if history != nil {
		printHistory(w, history)
	}
	if err == nil {
		fmt.Fprintf(w, "verified: %s in %s, %d bytes, %s (%d by the service)\n",
			command.Counted(r.Entries, "entry"), command.Counted(len(r.Chunks), "file"), r.SizeBytes, command.Counted(r.Signatures, "signature"), r.COSESignatures)
	} else {
		fmt.Fprintf(w, "NOT verified: read %s in %s\n", command.Counted(r.Entries, "entry"), command.Counted(len(r.Chunks), "file"))
	}
	for _, s := range r.Services {
		fmt.Fprintf(w, "service   from %-8s %s, key %s\n", s.Since, s.Status, command.ShortID(s.KeyID))
	}
	if r.Good.IsZero() {
		fmt.Fprintln(w, "good      nothing: no valid signature")
	} else {
		fmt.Fprintf(w, "good      up to %s, the last valid signature that the service endorses\n", r.Good)
	}
	switch {
	case refusal != nil:
		fmt.Fprintf(w, "recovery  would refuse these files, unless it has a snapshot after the fault: %s\n", refused)
	case cut.Dropped == 0 && !cut.Damaged:
		fmt.Fprintf(w, "recovery  would continue after %s, without removing entries\n", cut.After)
	default:
		fmt.Fprintf(w, "recovery  would cut %s at offset %d, dropping %s after %s\n", cut.File, cut.Offset, command.Counted(cut.Dropped, "entry"), cut.After)
		for _, file := range cut.Ignored {
			fmt.Fprintf(w, "recovery  would ignore %s\n", file)
		}
	}
	if r.Torn != nil {
		fmt.Fprintf(w, "torn      %s at offset %d: %d bytes of an incomplete entry\n", r.Torn.File, r.Torn.Offset, r.Torn.SizeBytes)
	}
	return nil
}

func newLedgerShow(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "show DIR TRANSACTION|SEQNO",
		Short: "Show one entry: its header and what it wrote to public tables",
		Long: `Shows one entry of a ledger. Private tables are encrypted; only the size of
their part is shown. Nothing is verified.`,
		Example: "  synod ledger show workspace/0.ledger 2.17\n  synod ledger show workspace/0.ledger 17 -o json",
		Args:    command.Args(cobra.ExactArgs(2)),
	}
	p := command.NewPrinter(env, c)
	raw := c.Flags().String("raw", "", "also write the entry's bytes to this file, for synod receipt verify --entry")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		seqno, want, err := seqnoOf(a[1])
		if err != nil {
			return command.Usagef(cmd, "%w", err)
		}
		e, file, offset, err := report.FindEntry(cmd.Context(), a[0], seqno)
		if errors.Is(err, report.ErrNoEntry) {
			return hint.Add(err, "list the files with: synod ledger ls "+a[0])
		}
		if err != nil {
			return command.LedgerError(err)
		}
		if !want.IsZero() && e.TxID != want {
			return fmt.Errorf("entry %d of this ledger is transaction %s, not %s", seqno, e.TxID, want)
		}
		if *raw != "" {
			if err := command.WriteFile(*raw, e.Raw); err != nil {
				return err
			}
		}
		out, err := report.ShowEntry(e, file, offset)
		if err != nil {
			return command.LedgerError(err)
		}
		return printEntry(p, out)
	}
	return c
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

func printEntry(p *command.Printer, out *report.Entry) error {
	if p.WantsJSON() {
		return p.JSON(out)
	}
	w := p.Out
	fmt.Fprintf(w, "transaction %s at %s offset %d, %d bytes (%d private), flags %d, type %d\n", out.TransactionID, out.File, out.Offset,
		out.SizeBytes, out.PrivateBytes, out.Flags, out.Type)
	fmt.Fprintf(w, "leaf        %s\nwrite set   %s\nclaims      %s\n", out.Leaf, out.WriteSet, out.ClaimsDigest)
	for _, m := range out.Tables {
		fmt.Fprintln(w, oneLine(m.Name))
		for _, wr := range m.Writes {
			fmt.Fprintf(w, "  %s = %s\n", oneLine(wr.Key), oneLine(wr.Text()))
		}
		for _, k := range m.Removes {
			fmt.Fprintf(w, "  %s removed\n", oneLine(k))
		}
	}
	return nil
}

// oneLine cuts long values of a table for the screen; -o json shows them whole.
func oneLine(s string) string {
	const shownMax = 160 // runes
	s = strings.NewReplacer("\r", `\r`, "\n", `\n`).Replace(s)
	if r := []rune(s); len(r) > shownMax {
		return string(r[:shownMax]) + "…"
	}
	return s
}
