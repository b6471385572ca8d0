package ledgercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/consensus/recovery"
	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
	"synod/internal/verify/governance"
	"synod/internal/verify/ledgercheck"
	"synod/internal/verify/report"
)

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
service's certificate with --service-cert. Without it, the result is only
"consistent". Entries after the last signature are reported as unsigned, and are
not counted. In a committed file they are an error.

A trust file (--policy) replaces the certificate, also after a recovery: members
must have signed the succession to the ledger's last key, and the ledger must
contain the file's floor if it reaches that far.

--governance also replays governance: verifies every signed request of a member,
runs it with the constitution in force at that time, and checks that every write
to a governance table results from such a request or from a node's own work. It
also says who can read the private data. See docs/govern/audit.md.

--checkpoint saves the result in a file. The next run reads only the newer ledger
files, and fails unless they extend that result. Keep the file where the ledger's
host cannot change it.` + formsHelp,
		Example: "  synod ledger verify workspace/0.ledger --service-cert service_cert.pem\n  synod ledger verify workspace/0.ledger --governance -o json\n" +
			"  synod ledger verify workspace/0.ledger --checkpoint verified.json",
		Args: command.Args(cobra.MinimumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	trust := ledgerTrustFlags(env, c)
	contains := c.Flags().String("contains", "", "transaction that the ledger must reach, <view>.<seqno>, for instance that of a receipt")
	governance := c.Flags().Bool("governance", false, "also replay the history of governance")
	checkpoint := c.Flags().String("checkpoint", "", "file with the result of an earlier run, to continue from; it is created or updated")
	c.RunE = func(cmd *cobra.Command, paths []string) error {
		if *governance && *checkpoint != "" {
			return command.Usagef(cmd, "--governance replays the whole ledger, so it takes no --checkpoint")
		}
		var least synod.TxID
		if *contains != "" {
			var err error
			if least, err = synod.ParseTxID(*contains); err != nil {
				return command.Usagef(cmd, "--contains: %w", err)
			}
		}
		checker, err := trust.LedgerChecker(cmd.Context())
		if err != nil {
			return err
		}
		dirs, done, err := command.OpenLedger(cmd.Context(), env, paths)
		if err != nil {
			return err
		}
		defer done()
		result, history, err := verifyLedger(cmd.Context(), containing(checker, least), *governance, *checkpoint, dirs)
		if result == nil && errors.As(err, new(*ledgercheck.Mismatch)) {
			return command.LedgerError(err)
		}
		if result == nil {
			return err
		}
		if err == nil {
			err = governanceError(history)
		}
		if next := result.Checkpoint; next != nil && *checkpoint != "" {
			if err := wholefile.WriteJSON(*checkpoint, next); err != nil {
				return fmt.Errorf("the ledger is checked up to %s, but its checkpoint is not saved: %w", result.Good, err)
			}
			if errors.Is(err, context.Canceled) {
				command.Warn(env, "checked only up to %s, and saved in %s. Run the command again to continue", next.Through, *checkpoint)
			}
		}
		command.WarnOfUnreadFiles(env, result)
		if perr := printReport(cmd.Context(), p, dirs, result, history, trust.Given(), err); perr != nil {
			return perr
		}
		if err == nil && *contains != "" && !p.WantsJSON() {
			source := ""
			if least.SeqNo <= result.After.SeqNo {
				source = ", according to the checkpoint"
			}
			fmt.Fprintf(p.Out, "contains  %s%s\n", least, source)
		}
		return command.LedgerError(err)
	}
	return c
}

func printReport(ctx context.Context, p *command.Printer, dirs []string, r *ledgercheck.Report, history *governance.Report, hasKey bool, err error) error {
	var cut *recovery.Cut
	var refusal error
	switch {
	case ctx.Err() != nil:
	case !r.After.IsZero(): // a recovery reads the files before a checkpoint too
	case err == nil && len(dirs) == 1 && keptWhole(r):
		cut = &recovery.Cut{After: r.Good, File: r.Chunks[len(r.Chunks)-1].File, Offset: r.End}
	default:
		cut, refusal = recovery.Forecast(ctx, dirs...)
	}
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
			*ledgercheck.Report
			Cut        *recovery.Cut      `json:"cut"` // nil if a recovery refuses the files, and after a checkpoint
			Refused    string             `json:"recovery_refused,omitempty"`
			Governance *governance.Report `json:"governance,omitempty"`
		}{err == nil, r, cut, refused, history})
	}
	w := p.Out
	if history != nil && len(history.Events)+len(history.Findings) > 0 { // of a refused ledger, nothing was replayed
		printHistory(w, history)
		if r.Unsigned > 0 {
			fmt.Fprintf(w, "           only up to %s: later entries are unsigned, and were not judged\n", r.Good)
		}
		fmt.Fprintf(w, "\n%s\n", history.WhoCanRead.Text())
	}
	printSigned(w, r, hasKey, err)
	switch {
	case !r.After.IsZero():
		fmt.Fprintf(w, "earlier   up to %s, the checkpoint stands in for the files: they were not read, and their counts and identities are its word\n", r.After)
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

// printSigned says what is signed, and by whom. It has the word "verified" only if the user gave a key.
func printSigned(w io.Writer, r *ledgercheck.Report, hasKey bool, err error) {
	verdict, files := "consistent", command.Counted(len(r.Chunks), "file")
	if hasKey {
		verdict = "verified"
	}
	if err == nil {
		fmt.Fprintf(w, "%s: %s in %s, %d bytes, %s (%d by the service)\n",
			verdict, command.Counted(r.Entries, "entry"), files, r.SizeBytes, command.Counted(r.Signatures, "signature"), r.COSESignatures)
		fmt.Fprintf(w, "origin    %s\n", command.WhoseLedger(r))
		if r.Floor != nil {
			fmt.Fprintf(w, "floor     %s\n", r.Floor.Describe())
		}
	} else {
		fmt.Fprintf(w, "NOT %s: read %s in %s\n", verdict, command.Counted(uint64(r.Last.SeqNo), "entry"), files)
	}
	for _, s := range r.Services {
		fmt.Fprintf(w, "service   from %-8s %s, key %s\n", s.Since, oneLine(report.Printable([]byte(s.Status))), command.ShortID(s.KeyID))
	}
	switch {
	case !r.Good.IsZero():
		fmt.Fprintf(w, "good      up to %s, the last valid signature that the service endorses\n", r.Good)
	case hasKey:
		fmt.Fprintln(w, "good      nothing: no valid signature of the trusted key")
	default:
		fmt.Fprintln(w, "good      nothing: no valid signature")
	}
	if !r.Unchecked.IsZero() {
		_, _ = fmt.Fprintf(w, "unchecked %s\n", r.Unchecked.Describe())
	}
	if err == nil && r.Unsigned > 0 {
		fmt.Fprintf(w, "rest      %s\n", command.UnsignedEntries(r))
	}
}

// keptWhole reports whether a recovery has nothing to decide about a verified ledger. Only otherwise does the
// forecast have to read it again.
func keptWhole(r *ledgercheck.Report) bool {
	return r.Good == r.Last && r.Torn == nil && len(r.Skipped) == 0 &&
		!slices.ContainsFunc(r.Chunks, func(c ledger.Chunk) bool { return c.Recovery || c.Last == 0 })
}

// containing returns a checker that also requires a transaction.
func containing(checker ledgercheck.Checker, id synod.TxID) ledgercheck.Checker {
	return func(ctx context.Context, o ledgercheck.Options, dirs ...string) (*ledgercheck.Report, error) {
		o.Contains = id
		return checker(ctx, o, dirs...)
	}
}

// verifyLedger also returns the history of governance, if it is wanted.
func verifyLedger(ctx context.Context, checker ledgercheck.Checker, governed bool, checkpoint string, dirs []string) (r *ledgercheck.Report, history *governance.Report, err error) {
	switch {
	case governed:
		r, history, err = governance.Directory(ctx, checker, dirs...)
	case checkpoint != "":
		r, err = verifyFrom(ctx, checker, checkpoint, dirs)
	default:
		r, err = checker(ctx, ledgercheck.Options{}, dirs...)
	}
	return r, history, err
}

// verifyFrom verifies a ledger from the checkpoint in a file, or from its start if the file does not exist.
func verifyFrom(ctx context.Context, checker ledgercheck.Checker, file string, dirs []string) (*ledgercheck.Report, error) {
	if _, err := os.Stat(filepath.Dir(file)); err != nil { // not only after hours of work
		return nil, fmt.Errorf("--checkpoint %s needs an existing directory: %w", file, err)
	}
	var from *ledgercheck.Checkpoint
	text, err := textfile.Read(file)
	if err == nil {
		from = &ledgercheck.Checkpoint{}
		err = textfile.UnmarshalStrict(text, from)
	}
	const advice = "with another name for --checkpoint, the whole ledger is read"
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, hint.Add(fmt.Errorf("read the checkpoint %s: %w", file, err), advice)
	}
	result, err := checker(ctx, ledgercheck.Options{From: from}, dirs...)
	switch {
	case err == nil || from == nil || ctx.Err() != nil || errors.As(err, new(*ledgercheck.Mismatch)):
	case errors.Is(err, ledgercheck.ErrNotContinued):
		err = hint.Add(command.Unverified(err), fmt.Sprintf("keep %s, which shows that the ledger had reached %s, and try another copy of the ledger", file, from.Through))
	case result == nil:
		err = hint.Add(err, advice)
	case result.Good.SeqNo <= from.Through.SeqNo: // no later signature confirms the checkpoint, so it may be at fault
		err = hint.Add(err, "change nothing yet, and run again without --checkpoint: if the ledger is valid, it was rolled back or replaced, or the checkpoint is damaged")
	}
	return result, err
}
