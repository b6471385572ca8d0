package portal

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"synod"
	"synod/internal/managed/decisions"
	"synod/internal/managed/model"
	"synod/internal/member/propdiff"
)

// exportGovernance responds with a file: all proposals with their events, or one of them. JSON has the
// signed messages and the certificates, so that others can verify them.
func (p *Portal) exportGovernance(w http.ResponseWriter, r *http.Request) error {
	format := r.URL.Query().Get("format")
	if format != "csv" && format != "json" {
		return &problem{http.StatusBadRequest, "InvalidInput", "Invalid format. Use csv or json."}
	}
	n, behind, err := p.indexed(r)
	if err != nil {
		return err
	}
	key := n.Instance()
	page, err := p.c.Decisions.List(r.Context(), key, decisions.Query{Limit: 1})
	if err != nil {
		return err
	}
	w = deadlineWriter{w, http.NewResponseController(w)}
	var out exporter = &csvExport{w: csv.NewWriter(w)}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	if format == "json" {
		out = &jsonExport{w: w}
		w.Header().Set("Content-Type", "application/json")
	}
	w.Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="%s-proposals.%s"`, n.ID.Name, format))
	out.begin(n, page, behind)
	if err := p.exportProposals(r.Context(), key, r.URL.Query().Get("proposal"), out); err != nil {
		p.c.Logger.WarnContext(r.Context(), "export of proposals ended early", "network", n.ID.Name, "err", err.Error())
		panic(http.ErrAbortHandler) // so that the browser does not take a part for the whole
	}
	return nil
}

// exportProposals writes the rest of the file. only is the ID of a proposal, or "" for all.
func (p *Portal) exportProposals(ctx context.Context, key, only string, out exporter) error {
	for before := synod.SeqNo(0); ; {
		page, err := p.c.Decisions.List(ctx, key, decisions.Query{Before: before, Text: only, Limit: proposalsMax})
		if err != nil {
			return err
		}
		for _, one := range page.Proposals {
			before = one.TxID.SeqNo
			if only != "" && one.ID != only {
				continue
			}
			_, events, err := p.c.Decisions.Get(ctx, key, one.ID)
			if err != nil {
				return err
			}
			if err := out.add(one, events); err != nil {
				return err
			}
		}
		if len(page.Proposals) < proposalsMax {
			break
		}
	}
	out.end()
	return nil
}

type exporter interface {
	begin(n model.Network, page decisions.Page, behind bool)
	add(p decisions.Proposal, events []decisions.Event) error
	end()
}

type csvExport struct{ w *csv.Writer }

// begin writes the names of the columns, after the mark by which spreadsheets recognise UTF-8.
func (e *csvExport) begin(_ model.Network, page decisions.Page, behind bool) {
	columns := []string{
		"\ufeffTime (UTC)", "Event", "Proposal", "Member", "Vote", "Outcome", "Votes for", "Votes against", "Transaction", "Proposal ID", "Member ID",
		"Reason", "Description", "Links", "Comment",
	}
	_ = e.w.Write(columns)
	if page.From != 1 || behind { // an auditor must not take a part for the whole
		row := make([]string, len(columns))
		row[1], row[2] = "incomplete", fmt.Sprintf("This file covers the ledger only from transaction %d to transaction %d.", page.From, page.Upto.SeqNo)
		_ = e.w.Write(row)
	}
}

func (e *csvExport) add(p decisions.Proposal, events []decisions.Event) error {
	for _, one := range events {
		at, votesFor, votesAgainst := "", "", ""
		if one.At != 0 {
			at = time.Unix(one.At, 0).UTC().Format(time.DateTime)
		}
		if one.What == decisions.Ended && p.For >= 0 {
			votesFor, votesAgainst = strconv.Itoa(p.For), strconv.Itoa(p.Against)
		}
		if one.Keeper {
			one.Name += " (keeper)"
		}
		row := []string{
			at, one.What, p.Title, one.Name, one.Vote, one.State, votesFor, votesAgainst, one.TxID.String(), p.ID, one.Member,
			one.Reason.Title, oneLine(one.Reason.Description), strings.Join(one.Reason.Links, " "), oneLine(one.Comment),
		}
		for i := range row {
			row[i] = cell(row[i])
		}
		if err := e.w.Write(row); err != nil {
			return err
		}
	}
	e.w.Flush()
	return e.w.Error()
}

func (e *csvExport) end() { e.w.Flush() }

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// formula is the begin of a formula, also after a character at which some spreadsheets separate cells.
var formula = regexp.MustCompile(`(^|[;,|])(\s*)([=+\-@＝＋－＠])`)

// cell keeps spreadsheets from running a text as a formula.
func cell(text string) string { return formula.ReplaceAllString(propdiff.Visible(text), "$1$2'$3") }

type jsonExport struct {
	w    http.ResponseWriter
	more bool
}

func (e *jsonExport) begin(n model.Network, page decisions.Page, behind bool) {
	head, _ := json.Marshal(map[string]any{ // texts and numbers
		"network": n.ID.Name, "serviceCertificate": n.Status.ServiceCertificate, "fromEntry": page.From, "upToTransaction": page.Upto, "complete": page.From == 1 && !behind,
	})
	fmt.Fprintf(e.w, "%s,\"proposals\":[", strings.TrimSuffix(string(head), "}"))
}

func (e *jsonExport) add(p decisions.Proposal, events []decisions.Event) error {
	text, err := json.Marshal(struct {
		decisions.Proposal
		Events []decisions.Event `json:"events"`
	}{p, events})
	if err == nil && e.more {
		_, err = fmt.Fprint(e.w, ",")
	}
	if err == nil {
		e.more = true
		_, err = fmt.Fprintf(e.w, "\n%s", text)
	}
	return err
}

func (e *jsonExport) end() { fmt.Fprint(e.w, "\n]}\n") }
