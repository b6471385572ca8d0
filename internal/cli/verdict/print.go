package verdict

import (
	"fmt"
	"io"
	"strings"

	"synod"
	"synod/internal/cli/command"
	"synod/internal/verify/governance"
	"synod/internal/verify/ledgercheck"
	"synod/internal/verify/report"
)

// Result is the verdict as JSON.
type Result struct {
	Verified bool `json:"verified"`
	*ledgercheck.Report
	// Contains is zero if nothing shows that Good is the ledger's end.
	Contains synod.TxID `json:"contains,omitzero"`
	// Lacks is the result of the function Lacks.
	Lacks      synod.TxID         `json:"lacks,omitzero"`
	Governance *governance.Report `json:"governance,omitempty"`
}

// Result returns the verdict for the error of Run. Ledger must be set.
func (c *Check) Result(err error) Result {
	result := Result{Verified: err == nil, Report: c.Ledger, Governance: c.history}
	if err == nil {
		result.Contains = c.Contains
		result.Lacks = Lacks(c.env, c.Ledger.Trusted, &c.Ledger.Signed)
	}
	return result
}

// Print is Result as text.
func (c *Check) Print(w io.Writer, hasKey bool, err error) {
	r, history := c.Ledger, c.history
	if history != nil && len(history.Events)+len(history.Findings) > 0 { // of a refused ledger, nothing was replayed
		printHistory(w, history)
		if r.Unsigned > 0 {
			_, _ = fmt.Fprintf(w, "           only up to %s: later entries are unsigned, and were not judged\n", r.Good)
		}
		_, _ = fmt.Fprintf(w, "\n%s\n", history.WhoCanRead.Text())
	}
	c.printSigned(w, hasKey, err)
	c.PrintRanges(w)
	lacks := c.Result(err).Lacks
	PrintLacks(w, lacks)
	switch {
	case err != nil, c.Contains.IsZero() && !lacks.IsZero():
	case c.Contains.IsZero():
		PrintEnd(w, "to demand a transaction, pass --contains")
	case c.Contains.SeqNo <= r.After.SeqNo:
		_, _ = fmt.Fprintf(w, "contains  %s, according to the checkpoint\n", c.Contains)
	default:
		_, _ = fmt.Fprintf(w, "contains  %s\n", c.Contains)
	}
}

// PrintRanges says what this run has read, if it relies on a checkpoint for the rest.
func (c *Check) PrintRanges(w io.Writer) {
	r := c.Ledger
	if r.After.IsZero() {
		return
	}
	taken := "counts and identities"
	if c.governed {
		taken = "counts, identities and governance"
	}
	_, _ = fmt.Fprintf(w, "earlier   up to %s, the checkpoint stands in for the files: they were not read, and their %s are taken from the checkpoint\n", r.After, taken)
	if r.Last.SeqNo > r.After.SeqNo {
		_, _ = fmt.Fprintf(w, "read      entries %d to %d in this run\n", r.After.SeqNo+1, r.Last.SeqNo)
	}
}

// Word returns "verified" only for a check with a trusted key.
func Word(hasKey bool) string {
	if hasKey {
		return "verified"
	}
	return "consistent"
}

// PrintGood says up to which transaction a ledger is signed.
func PrintGood(w io.Writer, id string) {
	_, _ = fmt.Fprintf(w, "good      up to %s, the last valid signature that the service endorses\n", id)
}

// PrintEnd is the caveat for a ledger of which no transaction was demanded: each prefix of a ledger verifies too.
func PrintEnd(w io.Writer, advice string) {
	_, _ = fmt.Fprintf(w, "end       nothing shows that this is the ledger's end: %s\n", advice)
}

// printSigned says what is signed, and by whom.
func (c *Check) printSigned(w io.Writer, hasKey bool, err error) {
	r := c.Ledger
	verdict, files := Word(hasKey), command.Counted(len(r.Chunks), "file")
	if err == nil {
		_, _ = fmt.Fprintf(w, "%s: %s in %s, %d bytes, %s (%d by the service)\n",
			verdict, command.Counted(r.Entries, c.Unit), files, r.SizeBytes, command.Counted(r.Signatures, "signature"), r.COSESignatures)
		_, _ = fmt.Fprintf(w, "origin    %s\n", command.WhoseLedger(r))
		if r.Floor != nil {
			_, _ = fmt.Fprintf(w, "history   %s\n", r.Floor.Describe())
		}
	} else {
		_, _ = fmt.Fprintf(w, "NOT %s: read %s in %s\n", verdict, command.Counted(uint64(r.Last.SeqNo), c.Unit), files)
	}
	for _, s := range r.Services {
		_, _ = fmt.Fprintf(w, "service   from %-8s %s, key %s\n", s.Since, OneLine(report.Printable([]byte(s.Status))), command.ShortID(s.KeyID))
	}
	switch {
	case !r.Good.IsZero():
		PrintGood(w, r.Good.String())
	case hasKey:
		_, _ = fmt.Fprintln(w, "good      nothing: no valid signature of the trusted key")
	default:
		_, _ = fmt.Fprintln(w, "good      nothing: no valid signature")
	}
	if r.Pruned != nil {
		_, _ = fmt.Fprintf(w, "pruned    %s\n", r.Pruned.Describe())
	}
	if !r.Unchecked.IsZero() {
		_, _ = fmt.Fprintf(w, "unchecked %s\n", r.Unchecked.Describe())
	}
	if err == nil && r.Unsigned > 0 {
		_, _ = fmt.Fprintf(w, "rest      %s\n", command.UnsignedEntries(r))
	}
}

// OneLine cuts long values of a table for the screen; -o json shows them whole.
func OneLine(s string) string {
	const shownMax = 160 // runes
	s = strings.NewReplacer("\r", `\r`, "\n", `\n`).Replace(s)
	if r := []rune(s); len(r) > shownMax {
		return string(r[:shownMax]) + "…"
	}
	return s
}
