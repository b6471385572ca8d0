package portal

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"synod"
	"synod/internal/managed/decisions"
	"synod/internal/managed/model"
	"synod/internal/store/tables"
	"synod/internal/verify/propdiff"
)

const (
	// proposalsMax is how many proposals are answered at once.
	proposalsMax = 200
	// indexWait is how long an answer waits for new ledger entries. The next one continues there.
	indexWait = 3 * time.Second
	// previewsMax is how many previews are calculated at the same time, each within previewTimeout.
	previewsMax    = 2
	previewTimeout = 20 * time.Second
)

// governance answers with proposals of a network, newest first.
func (p *Portal) governance(w http.ResponseWriter, r *http.Request) error {
	n, behind, err := p.indexed(r)
	if err != nil {
		return err
	}
	q := r.URL.Query()
	query := decisions.Query{State: q.Get("state"), Text: q.Get("text"), Limit: proposalsMax}
	before, _ := strconv.ParseUint(q.Get("before"), 10, 63) // 0 is the end
	query.Before = synod.SeqNo(before)
	page, err := p.c.Decisions.List(r.Context(), n.Instance(), query)
	if err != nil {
		return err
	}
	out := struct {
		decisions.Page
		Next synod.SeqNo `json:"next"` // for the next page; 0 on the last one
		// Behind: there are entries that were not read yet.
		Behind bool `json:"behind"`
	}{Page: page, Behind: behind}
	if len(page.Proposals) == proposalsMax {
		out.Next = page.Proposals[proposalsMax-1].TxID.SeqNo
	}
	if before == 0 && query.Text == "" && (query.State == "" || query.State == string(tables.ProposalOpen)) {
		if live, err := p.liveProposals(r.Context(), n); err == nil { // else the ledger has to do
			out.Merge(live, query.State)
		}
	}
	return answer(w, out)
}

// indexed returns the network of a request after its index was updated. behind: not to the end.
func (p *Portal) indexed(r *http.Request) (n model.Network, behind bool, err error) {
	if n, err = p.named(r.Context(), r.PathValue("name")); err != nil {
		return n, false, err
	}
	if p.c.Decisions == nil || p.c.Ledger == nil {
		return n, false, &problem{http.StatusNotFound, "NoHistory", "The managed service cannot read this network's ledger, which has the history of its proposals."}
	}
	ctx, cancel := context.WithTimeout(r.Context(), indexWait)
	defer cancel()
	src, err := p.c.Ledger(ctx, n)
	if err == nil {
		err = p.c.Decisions.Update(ctx, n.Instance(), n.Status.ServiceCertificate, src)
	}
	if err != nil && r.Context().Err() == nil {
		// What was read before is still true, such as of a paused network.
		p.c.Logger.DebugContext(ctx, "cannot read the newest proposals of a network", "network", n.ID.Name, "error", err)
		return n, true, nil
	}
	return n, false, err
}

func (p *Portal) liveProposals(ctx context.Context, n model.Network) ([]decisions.Proposal, error) {
	address, err := addressOf(n, "any")
	if err != nil {
		return nil, err
	}
	c, err := p.dial(n, address)
	if err != nil {
		return nil, err
	}
	return p.c.Decisions.Live(ctx, n.Instance(), c)
}

// proposalHistory answers with the events of one proposal, and with what it changed.
func (p *Portal) proposalHistory(w http.ResponseWriter, r *http.Request) error {
	n, _, err := p.indexed(r)
	if err != nil {
		return err
	}
	key, id := n.Instance(), r.PathValue("id")
	proposal, events, err := p.c.Decisions.Get(r.Context(), key, id)
	if errors.Is(err, model.ErrNotFound) {
		if r.Header.Get(headerAbsent) != "" { // usual for a new proposal
			w.WriteHeader(http.StatusNoContent)
			return nil
		}
		return &problem{http.StatusNotFound, "NotInLedger", "The ledger files that the managed service has do not contain this proposal yet."}
	}
	if err != nil {
		return err
	}
	changes, err := p.c.Decisions.Changes(r.Context(), key, id)
	if err != nil {
		return err
	}
	names, err := p.c.Decisions.Names(r.Context(), key)
	if err != nil {
		return err
	}
	return answer(w, map[string]any{"proposal": proposal, "events": events, "changes": propdiff.Facts(changes, names)})
}

// previewOf answers with what an open proposal would change now. It runs the constitution in force on a
// copy of the governance tables.
func (p *Portal) previewOf(w http.ResponseWriter, r *http.Request) error {
	n, err := p.named(r.Context(), r.PathValue("name"))
	if err != nil {
		return err
	}
	select { // an answer takes much processor time
	case p.previews <- struct{}{}:
		defer func() { <-p.previews }()
	case <-r.Context().Done():
		return r.Context().Err()
	}
	ctx, cancel := context.WithTimeout(r.Context(), previewTimeout)
	defer cancel()
	address, err := addressOf(n, "any")
	if err != nil {
		return err
	}
	c, err := p.dial(n, address)
	if err != nil {
		return err
	}
	body, err := c.ProposalActions(ctx, r.PathValue("id"))
	var state *propdiff.State
	if err == nil {
		state, err = propdiff.FromService(ctx, c.Governance)
	}
	if err != nil {
		return &problem{http.StatusBadGateway, "NodeUnreachable", "Cannot read the proposal and the tables from a node: " + err.Error() + "."}
	}
	preview, err := state.Preview(ctx, body)
	if err != nil {
		return &problem{http.StatusUnprocessableEntity, "NoPreview", "Cannot calculate the changes: " + propdiff.Visible(err.Error()) + "."}
	}
	return answer(w, map[string]any{
		"changes": propdiff.Facts(preview.Changes, state.Names()), "effects": append([]string{}, preview.Effects...), "lasting": append([]string{}, preview.Lasting...),
	})
}

// exportGovernance answers with a file: all proposals with their events, or one of them. JSON has the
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
	var out exporter = &csvExport{w: csv.NewWriter(w)}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	if format == "json" {
		out = &jsonExport{w: w}
		w.Header().Set("Content-Type", "application/json")
	}
	w.Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="%s-proposals.%s"`, n.ID.Name, format))
	out.begin(n, page, behind)
	only := r.URL.Query().Get("proposal")
	for before := synod.SeqNo(0); ; {
		page, err := p.c.Decisions.List(r.Context(), key, decisions.Query{Before: before, Text: only, Limit: proposalsMax})
		if err != nil {
			return err
		}
		for _, one := range page.Proposals {
			before = one.TxID.SeqNo
			if only != "" && one.ID != only {
				continue
			}
			_, events, err := p.c.Decisions.Get(r.Context(), key, one.ID)
			if err != nil {
				return err
			}
			if err := out.add(one, events); err != nil {
				return nil //nolint:nilerr // the reader has gone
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
	columns := []string{"\ufeffTime (UTC)", "Event", "Proposal", "Member", "Vote", "Outcome", "Votes for", "Votes against", "Transaction", "Proposal ID", "Member ID"}
	_ = e.w.Write(columns)
	if page.From != 1 || behind { // an auditor must not take a part for the whole
		row := make([]string, len(columns))
		row[1], row[2] = "incomplete", fmt.Sprintf("This file covers the ledger only from entry %d to entry %d.", page.From, page.Upto.SeqNo)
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
		row := []string{at, one.What, p.Title, one.Name, one.Vote, one.State, votesFor, votesAgainst, one.TxID.String(), p.ID, one.Member}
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
