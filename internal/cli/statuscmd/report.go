package statuscmd

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"synod/internal/base/printable"
	"synod/internal/cli/command"
	"synod/internal/cli/history"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/margins"
	"synod/internal/consortium/todo"
	"synod/internal/member/candidate"
	"synod/internal/script/jobs"
)

// The values of report.Health.
const (
	healthy     = "healthy"
	degraded    = "degraded"
	unavailable = "unavailable"
	unverified  = "unverified"
	unreachable = "unreachable"
	unknown     = "unknown"
)

const (
	aboutTasks  = "what waits for you"
	aboutUndone = "undone removals"
)

// report is the command's result. A part is nil if it is not known.
type report struct {
	Context  string              `json:"context,omitempty"`
	URL      string              `json:"url"`
	Health   string              `json:"health"`
	Reason   string              `json:"reason"`
	State    string              `json:"service_status,omitempty"`
	Recovery *candidate.Waiting  `json:"recovery,omitempty"`
	Nodes    *nodes              `json:"nodes,omitempty"`
	Seats    *seating            `json:"seats,omitempty"`
	Expiry   *ends               `json:"expiry,omitempty"`
	Keepers  *delegation.Summary `json:"keepers,omitempty"`
	Margins  *margins.Report     `json:"margins,omitempty"`
	Readers  string              `json:"who_can_read,omitempty"`
	Reboot   string              `json:"reboot,omitempty"` // the managed server's word
	Backups  *backups            `json:"backups,omitempty"`
	You      []person            `json:"you"`
	Passed   []string            `json:"passed,omitempty"` // since the last call
	Warnings []string            `json:"warnings"`
	Waiting  []task              `json:"waiting"`
	Unknown  []gap               `json:"unknown"`

	MissingHistory *history.Gap     `json:"missing_history,omitempty"`
	Retention      *history.Erasure `json:"retention,omitempty"`
	Migrations     []jobs.Job       `json:"migrations,omitempty"`

	ending []string // the reasons of the warnings about credentials

	onlyOperatorHoldsShare bool
}

// gap is something that the command could not find out.
type gap struct {
	What string `json:"what"`
	Why  string `json:"why"`
}

func (r *report) hasKeepers() bool {
	return r.Keepers != nil && slices.ContainsFunc(r.Keepers.Keepers, func(k delegation.Keeper) bool { return k.State != delegation.None })
}

// text escapes each line and keeps it one line, because nodes, servers and other members have chosen parts of them.
func (r *report) text() string {
	lines := r.facts()
	if len(r.Passed) > 0 {
		lines = append(lines, "", "Since your last visit:")
	}
	for _, decision := range r.Passed {
		lines = append(lines, "  "+decision)
	}
	warnings := r.otherWarnings()
	if len(warnings) > 0 {
		lines = append(lines, "", "Warnings:")
	}
	for _, warning := range warnings {
		lines = append(lines, "  "+warning)
	}
	switch {
	case len(r.Waiting) > 0:
		lines = append(lines, "", "Waiting for you:")
	case r.tasksError() == nil:
		lines = append(lines, "", "Nothing waits for you.")
	}
	for i, t := range r.Waiting {
		if i == 0 || t.Text != r.Waiting[i-1].Text || t.Proposal != r.Waiting[i-1].Proposal {
			lines = append(lines, "  "+t.Text)
		}
		lines = append(lines, "    "+t.Command)
	}
	if len(r.Unknown) > 0 {
		lines = append(lines, "", "Could not find out:")
	}
	for _, g := range r.Unknown {
		lines = append(lines, "  "+g.What+": "+g.Why)
	}
	for i, line := range lines {
		lines[i] = printable.OneLine(printable.Escape(line))
	}
	return strings.Join(lines, "\n")
}

func (r *report) facts() (lines []string) {
	add := func(label, text string) { lines = append(lines, fmt.Sprintf("%-9s %s", label, text)) }
	add("service", r.URL+command.Prefixed(", context ", r.Context))
	add("health", r.Health+": "+command.ShortIDs(r.Reason)) // the command's error has the whole ones
	if r.State != "" {
		add("state", r.State)
	}
	if r.Recovery != nil {
		add("recovery", "the node says that it is "+r.Recovery.String())
	}
	if r.Nodes != nil {
		add("nodes", r.Nodes.String())
	}
	if r.Seats != nil {
		r.Seats.describe(add)
	}
	if r.MissingHistory != nil {
		add("history", r.MissingHistory.String())
	}
	if r.Retention != nil {
		add("retention", r.Retention.String())
	}
	if len(r.Migrations) > 0 {
		add("migration", jobs.Standing(r.Migrations))
	}
	if r.Expiry != nil {
		add("expiry", r.Expiry.String())
	}
	switch {
	case r.Keepers == nil:
	case r.hasKeepers():
		add("keepers", strings.TrimPrefix(r.Keepers.String(), "keepers "))
	case r.onlyOperatorHoldsShare:
		add("keepers", "none; the operator holds the only recovery share, so a recovery needs no member's share")
	default:
		add("keepers", "none, so members must approve each recovery themselves")
	}
	if r.Margins != nil {
		add("keys", strings.Join(r.Margins.Lines, " "))
	}
	if r.Readers != "" {
		add("data", r.Readers)
	}
	if r.Reboot != "" {
		add("reboot", r.Reboot)
	}
	if r.Backups != nil {
		add("backups", r.Backups.String())
	}
	for _, who := range r.You {
		add("you", fmt.Sprintf("%s (%s)%s", who.Name, command.ShortID(string(who.ID)), command.Prefixed(", ", who.Status)))
	}
	return lines
}

// tasksError says why Waiting may lack something.
func (r *report) tasksError() error {
	for _, g := range r.Unknown {
		if g.What == aboutTasks {
			return fmt.Errorf("could not find out %s: %s", g.What, g.Why)
		}
	}
	return nil
}

func (r *report) printProposals(w io.Writer) error {
	last := ""
	for _, t := range r.Waiting {
		if t.Kind != todo.KindVote || t.Proposal == last {
			continue
		}
		last = t.Proposal
		_, err := fmt.Fprintln(w, t.Proposal)
		if err != nil {
			return err
		}
	}
	return r.tasksError()
}
