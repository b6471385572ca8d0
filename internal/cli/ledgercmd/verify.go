package ledgercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/cli/command"
	"synod/internal/cli/verdict"
	"synod/internal/consensus/recovery"
	"synod/internal/store/ledger"
	"synod/internal/verify/ledgercheck"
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

The files alone do not show which service wrote them. Pass the service's
certificate with --service-cert. Without it, the command fails, unless you pass
--consistency-only. The result is then only "consistent".
Entries after the last signature are reported as unsigned, and are not counted.
In a committed file they are an error.

Files that retention has pruned verify only together with the later ones, which
have the service's record of what it has let go.

A trust file (--policy) replaces the certificate, also after a recovery: members
must have signed the succession to the ledger's last key, and the ledger must
contain the transaction that the file records, if the ledger reaches that far.

` + verdict.Help + formsHelp,
		Example: "  synod ledger verify workspace/0.ledger --service-cert service_cert.pem\n  synod ledger verify workspace/0.ledger --governance -o json\n" +
			"  synod ledger verify workspace/0.ledger --checkpoint verified.json",
		Args: command.Args(cobra.MinimumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	trust := ledgerTrustFlags(env, c)
	check := verdict.AddFlags(env, c)
	c.RunE = func(cmd *cobra.Command, paths []string) error {
		ctx := cmd.Context()
		err := check.Prepare()
		if err != nil {
			return err
		}
		checker, err := trust.LedgerChecker(ctx)
		if err != nil {
			return err
		}
		dirs, done, err := command.OpenLedger(ctx, env, paths)
		if err != nil {
			return err
		}
		defer done()
		err = check.Run(ctx, func() error {
			_, err := check.Around(checker)(ctx, ledgercheck.Options{}, dirs...)
			return err
		})
		if check.Ledger == nil && errors.As(err, new(*ledgercheck.Mismatch)) {
			return command.LedgerError(err)
		}
		if check.Ledger == nil {
			return err
		}
		command.WarnOfUnreadFiles(env, check.Ledger)
		unprinted := printReport(ctx, p, dirs, check, trust.Given(), err)
		return cmp.Or(unprinted, command.LedgerError(err))
	}
	return c
}

// printReport adds to the verdict what a recovery would do with the files.
func printReport(ctx context.Context, p *command.Printer, dirs []string, check *verdict.Check, hasKey bool, err error) error {
	r := check.Ledger
	var cut *recovery.Cut
	var refusal error
	switch {
	case ctx.Err() != nil:
	case !r.After.IsZero(): // a recovery reads the files before a checkpoint too
	case prunedTo(r.Chunks) > 0:
		refusal = fmt.Errorf("they are pruned, and only a snapshot of entry %d or later has the state up to there", prunedTo(r.Chunks))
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
			verdict.Result
			Cut     *recovery.Cut `json:"cut"` // nil if a recovery refuses the files, and after a checkpoint
			Refused string        `json:"recovery_refused,omitempty"`
		}{check.Result(err), cut, refused})
	}
	w := p.Out
	check.Print(w, hasKey, err)
	switch {
	case !r.After.IsZero():
	case prunedTo(r.Chunks) > 0:
		fmt.Fprintf(w, "recovery  also needs a snapshot of entry %d or later, because these files are pruned. This command has checked no snapshot: "+
			"synod ledger download verifies the one that it keeps in a copy, and synod backup verify that of a backup\n", prunedTo(r.Chunks))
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

// keptWhole reports whether a recovery has nothing to decide about a verified ledger. Only otherwise does the
// forecast have to read it again.
func keptWhole(r *ledgercheck.Report) bool {
	return r.Good == r.Last && r.Torn == nil && len(r.Skipped) == 0 &&
		!slices.ContainsFunc(r.Chunks, func(c ledger.Chunk) bool { return c.Recovery || c.Last == 0 })
}

// prunedTo returns the last entry that the names of the files call pruned, or 0.
func prunedTo(files []ledger.Chunk) (last synod.SeqNo) {
	for _, c := range files {
		last = max(last, c.Pruned)
	}
	return last
}
