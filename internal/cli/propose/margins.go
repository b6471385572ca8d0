package propose

import (
	"context"
	"fmt"
	"io"

	"synod/internal/consortium/margins"
	"synod/internal/consortium/tally"
	"synod/internal/store/tables"
)

// ShowMargins prints how many lost keys the service survives before and after a proposal. It prints
// nothing for a proposal that changes neither the members nor the recovery threshold.
func ShowMargins(ctx context.Context, w io.Writer, read tally.Reader, body []byte) {
	actions, err := tables.ProposedActions(body)
	if err != nil || !margins.Concerns(actions) {
		return
	}
	state, err := margins.Read(ctx, read)
	if err != nil {
		_, _ = fmt.Fprintln(w, "warning:", err)
		return
	}
	PrintMargins(w, state.Report(actions))
}

// PrintMargins prints the lines and the warnings of a report.
func PrintMargins(w io.Writer, r margins.Report) {
	for _, line := range r.Lines {
		_, _ = fmt.Fprintln(w, line)
	}
	for _, warning := range r.Warnings {
		_, _ = fmt.Fprintln(w, "warning:", warning)
	}
	if r.Refusal != "" {
		_, _ = fmt.Fprintln(w, "warning: This proposal would fail.", r.Refusal)
	}
}
