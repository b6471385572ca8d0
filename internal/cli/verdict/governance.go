package verdict

import (
	"fmt"
	"io"
	"strings"
	"time"

	"synod/internal/base/hint"
	"synod/internal/base/reason"
	"synod/internal/cli/command"
	"synod/internal/verify/governance"
	"synod/internal/verify/report"
)

// governanceError returns the error for the findings, or nil if there are none.
func governanceError(r *governance.Report) error {
	if r == nil || len(r.Findings) == 0 {
		return nil
	}
	first := r.Findings[0]
	advice := "synod ledger show prints a transaction; docs/govern/audit.md explains the kinds of findings"
	if r.Count(governance.Violation) == 0 {
		return hint.Add(command.Unverified(fmt.Errorf("governance: cannot check %s; the first is %s: %s",
			command.Counted(len(r.Findings), "transaction"), first.TxID, first.Text)), advice)
	}
	return hint.Add(command.Unverified(fmt.Errorf("governance: %s, the first finding is at %s: %s",
		command.Counted(r.Count(governance.Violation), "violation"), first.TxID, first.Text)), advice)
}

// printHistory prints one line for each event, the findings under their
// event, and a summary.
func printHistory(w io.Writer, r *governance.Report) {
	findings := r.Findings
	for i, e := range r.Events {
		fmt.Fprintln(w, eventLine(e))
		fmt.Fprint(w, reason.Quote("  ", e.Reason.String()), reason.Quote("  ", e.Comment))
		last := i == len(r.Events)-1
		for len(findings) > 0 && (last || findings[0].TxID.SeqNo < r.Events[i+1].TxID.SeqNo) {
			printFinding(w, findings[0])
			findings = findings[1:]
		}
	}
	for _, f := range findings {
		printFinding(w, f)
	}
	fmt.Fprintf(w, "governance %s: %s (%d accepted), %s, %s, %s, %s\n",
		command.Counted(r.Transactions, "transaction"), command.Counted(r.Proposals, "proposal"), r.Accepted, command.Counted(r.Ballots, "ballot"),
		command.Counted(r.Withdrawals, "withdrawal"), command.Counted(r.Acks, "acknowledgement"), command.Counted(r.Recoveries, "recovery"))
	fmt.Fprintf(w, "findings   %s, %d that cannot be re-executed, %d of older kinds\n",
		command.Counted(r.Count(governance.Violation), "violation"), r.Count(governance.NotReexecuted), r.Count(governance.Legacy))
}

func printFinding(w io.Writer, f governance.Finding) {
	fmt.Fprintf(w, "  !! %s %s: %s\n", f.TxID, f.Kind, OneLine(report.Printable([]byte(f.Text))))
}

// eventLine says when, who, and what.
func eventLine(e governance.Event) string {
	at, who := "-", "the service's nodes"
	if e.CreatedAt != 0 {
		at = time.Unix(int64(min(e.CreatedAt, 1<<40)), 0).UTC().Format(time.RFC3339) //nolint:gosec // bounded
	}
	if e.Member != "" {
		who = "member " + report.Printable([]byte(command.ShortID(string(e.Member))))
		if len(e.MemberData) > 0 {
			who += " " + OneLine(report.Printable(e.MemberData))
		}
	}
	if e.ByKeeper {
		who = "the keeper of " + who
	}
	s := fmt.Sprintf("%-8s %-20s %s %s", e.TxID, at, who, e.What)
	if e.Vote != "" {
		s += " " + e.Vote
	}
	if e.Proposal != "" {
		s += " " + report.Printable([]byte(command.ShortID(e.Proposal)))
	}
	if len(e.Actions) > 0 {
		s += ": " + OneLine(report.Printable([]byte(strings.Join(e.Actions, ", "))))
	}
	if e.State != "" {
		s += ", " + string(e.State)
	}
	if len(e.Tables) > 0 {
		names := make([]string, len(e.Tables))
		for i, n := range e.Tables {
			names[i] = report.Printable([]byte(strings.TrimPrefix(n, "public:")))
		}
		s += " → " + strings.Join(names, " ")
	}
	return s
}
