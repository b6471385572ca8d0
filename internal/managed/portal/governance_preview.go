package portal

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"time"

	"synod/client"
	"synod/internal/managed/browse"
	"synod/internal/managed/model"
	"synod/internal/member/appdiff"
	"synod/internal/member/propdiff"
	"synod/internal/store/tables"
)

const (
	// previewsMax is how many previews are calculated at the same time, each within previewTimeout.
	previewsMax    = 2
	previewTimeout = 20 * time.Second
)

// codeNoPreview means that the constitution refuses a proposal, or does not end.
const codeNoPreview = "NoPreview"

type previewView struct {
	Changes []propdiff.Fact `json:"changes"`
	Effects []string        `json:"effects"`
	Lasting []string        `json:"lasting"`          // what members could no longer undo
	Faults  []string        `json:"faults,omitempty"` // why the proposed application would not run
	// Migration is what happens to the tables and jobs of synod:db.
	Migration *appdiff.Migration `json:"migration,omitempty"`
}

// previewOf responds with what an open proposal would change now.
func (p *Portal) previewOf(_ http.ResponseWriter, r *http.Request, n model.Network) (*previewView, error) {
	return p.preview(r, n, func(ctx context.Context, c *client.Client) ([]byte, error) {
		return c.ProposalActions(ctx, r.PathValue("id"))
	})
}

// draftPreview has the changes of a draft, or why the constitution refuses it.
type draftPreview struct {
	*previewView
	Refused string `json:"refused,omitempty"`
}

// previewDraft responds with what the proposal in the request would change. A draft can contain a
// constitution, which then runs here. So only those who may propose get a response.
func (p *Portal) previewDraft(w http.ResponseWriter, r *http.Request, n model.Network) (*draftPreview, error) {
	if err := p.allow(r.Context(), model.Govern, actionGovern, n.ID.ResourceID()); err != nil {
		return nil, err
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, bodyMax))
	if err != nil {
		return nil, &problem{http.StatusRequestEntityTooLarge, "TooLarge", "Proposal too large: the limit is 10 MB."}
	}
	view, err := p.preview(r, n, func(context.Context, *client.Client) ([]byte, error) { return body, nil })
	if own, ok := errors.AsType[*problem](err); ok && own.code == codeNoPreview { // usual for a draft, so no error of the request
		return &draftPreview{Refused: own.message}, nil
	}
	return &draftPreview{previewView: view}, err
}

// preview runs the constitution in force on a copy of the governance tables.
func (p *Portal) preview(r *http.Request, n model.Network, proposal func(context.Context, *client.Client) ([]byte, error)) (*previewView, error) {
	select { // a response takes much CPU time
	case p.previews <- struct{}{}:
		defer func() { <-p.previews }()
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
	ctx, cancel := context.WithTimeout(r.Context(), previewTimeout)
	defer cancel()
	address, err := addressOf(n, "any")
	if err != nil {
		return nil, err
	}
	c, err := p.dial(r.Context(), n, address)
	if err != nil {
		return nil, err
	}
	body, err := proposal(ctx, c)
	var state *propdiff.State
	if err == nil {
		state, err = propdiff.FromNode(ctx, c)
	}
	if err != nil {
		return nil, &problem{http.StatusBadGateway, "NodeUnreachable", "Cannot read the proposal and the tables from a node: " + err.Error() + "."}
	}
	if propdiff.HasOwnAction(body) {
		if err := p.addOwnTables(r, state); err != nil {
			return nil, err
		}
	}
	preview, err := state.Preview(ctx, body)
	if err != nil {
		return nil, &problem{http.StatusUnprocessableEntity, codeNoPreview, "Cannot calculate the changes: " + propdiff.Visible(err.Error()) + "."}
	}
	for i, c := range preview.Changes {
		if c.Table == tables.JSRuntime && c.Old == nil {
			preview.Changes[i].Old = p.runtimeOptions(ctx, n)
		}
	}
	out := previewView{Changes: propdiff.Facts(preview.Changes, state.Names()), Effects: append([]string{}, preview.Effects...), Lasting: append([]string{}, preview.Lasting...)}
	out.Faults = loadFaults(ctx, body, n.Status.Nodes)
	out.Migration = appdiff.PlanMigration(ctx, preview.Deployed, preview.Proposed)
	return &out, nil
}

// addOwnTables adds the constitution's own tables from the ledger, because /gov does not show them.
func (p *Portal) addOwnTables(r *http.Request, state *propdiff.State) error {
	if p.c.Decisions == nil || p.c.Ledger == nil {
		return nil
	}
	n, _, err := p.indexed(r)
	if err != nil {
		return err
	}
	own, err := p.c.Decisions.OwnTables(r.Context(), n.Instance())
	if err != nil {
		return err
	}
	return state.Add(own)
}

// runtimeOptions returns the options of the application from the ledger, because /gov does not show them.
// It returns nil if they are not known.
func (p *Portal) runtimeOptions(ctx context.Context, n model.Network) (row []byte) {
	if p.c.Tables == nil || p.c.AskNode == nil {
		return nil
	}
	err := p.c.Tables.With(ctx, serviceOf(n), func(x *browse.Index) error {
		for more := true; more; {
			var err error
			if more, err = p.updateIndex(ctx, n, x); err != nil || ctx.Err() != nil {
				return errors.Join(err, ctx.Err())
			}
		}
		first, last := x.Range()
		rows, _, err := x.Rows(ctx, browse.Query{Table: tables.JSRuntime, At: last.SeqNo})
		if len(rows) > 0 {
			row = rows[0].Value
		} else if err == nil && first.SeqNo == 1 {
			row, err = json.Marshal(tables.DefaultJSRuntimeOptions())
		}
		return err
	})
	if err != nil {
		p.c.Logger.DebugContext(ctx, "cannot read the options of the application", "network", n.ID.Name, "error", err)
	}
	return row
}
