package portal

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"synod"
	"synod/client"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/decisions"
	"synod/internal/managed/model"
	"synod/internal/member/propdiff"
	"synod/internal/store/tables"
)

const (
	// proposalsMax is how many proposals one response has.
	proposalsMax = 200
	// indexWait is how long a response waits for new ledger entries. The next one continues there.
	indexWait = 3 * time.Second
)

type proposalPage struct {
	decisions.Page
	Next synod.SeqNo `json:"next"` // for the next page; 0 on the last one
	// Behind: there are entries that were not read yet.
	Behind bool `json:"behind"`
}

// governance responds with proposals of a network, newest first.
func (p *Portal) governance(_ http.ResponseWriter, r *http.Request) (*proposalPage, error) {
	n, behind, err := p.indexed(r)
	if err != nil {
		return nil, err
	}
	q := r.URL.Query()
	query := decisions.Query{State: q.Get("state"), Text: q.Get("text"), Limit: proposalsMax}
	before, _ := strconv.ParseUint(q.Get("before"), 10, 63) // 0 is the end
	query.FoldHousekeeping = q.Get("fold") == "housekeeping"
	query.Before = synod.SeqNo(before)
	page, err := p.c.Decisions.List(r.Context(), n.Instance(), query)
	if err != nil {
		return nil, err
	}
	out := proposalPage{Page: page, Behind: behind}
	if len(page.Proposals) == proposalsMax {
		out.Next = page.Proposals[proposalsMax-1].TxID.SeqNo
	}
	if before == 0 && query.Text == "" && (query.State == "" || query.State == string(tables.ProposalOpen)) {
		if live, err := p.liveProposals(r.Context(), n); err == nil { // else the ledger has to do
			out.Merge(live, query.State)
		}
	}
	return &out, nil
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
	node, _ := p.dialPrimary(ctx, n) // without a node, the files are read
	err = p.c.Decisions.Refresh(ctx, n.Instance(), n.Status.ServiceCertificate, node, func() (nodefiles.Source, error) { return p.c.Ledger(ctx, n) })
	if err != nil && r.Context().Err() == nil {
		// What was read before is still true, such as of a paused network.
		p.c.Logger.DebugContext(ctx, "cannot read the newest proposals of a network", "network", n.ID.Name, "error", err)
		return n, true, nil
	}
	return n, false, err
}

func (p *Portal) dialPrimary(ctx context.Context, n model.Network) (*client.Client, error) {
	address, err := addressOf(n, "primary")
	if err != nil {
		return nil, err
	}
	return p.dial(ctx, n, address)
}

func (p *Portal) liveProposals(ctx context.Context, n model.Network) ([]decisions.Proposal, error) {
	address, err := addressOf(n, "any")
	if err != nil {
		return nil, err
	}
	c, err := p.dial(ctx, n, address)
	if err != nil {
		return nil, err
	}
	return p.c.Decisions.Live(ctx, n.Instance(), c)
}

type knownNames struct {
	Names map[string]string `json:"names"` // by ID
}

// knownNames responds with the names of members and users, also of former ones.
func (p *Portal) knownNames(_ http.ResponseWriter, r *http.Request) (*knownNames, error) {
	n, _, err := p.indexed(r)
	if err != nil {
		return nil, err
	}
	names, err := p.c.Decisions.Names(r.Context(), n.Instance())
	if err != nil {
		return nil, err
	}
	return &knownNames{names}, nil
}

type proposalHistory struct {
	Changes  []propdiff.Fact    `json:"changes"`
	Events   []decisions.Event  `json:"events"`
	Proposal decisions.Proposal `json:"proposal"`
}

// proposalHistory responds with the events of one proposal, and with what it changed.
func (p *Portal) proposalHistory(w http.ResponseWriter, r *http.Request) (*proposalHistory, error) {
	n, _, err := p.indexed(r)
	if err != nil {
		return nil, err
	}
	key, id := n.Instance(), r.PathValue("id")
	proposal, events, err := p.c.Decisions.Get(r.Context(), key, id)
	if errors.Is(err, model.ErrNotFound) {
		if r.Header.Get(headerAbsent) != "" { // usual for a new proposal
			w.WriteHeader(http.StatusNoContent)
			return nil, nil
		}
		return nil, &problem{http.StatusNotFound, "NotInLedger", "The ledger files that the managed service has do not contain this proposal yet."}
	}
	if err != nil {
		return nil, err
	}
	changes, err := p.c.Decisions.Changes(r.Context(), key, id)
	if err != nil {
		return nil, err
	}
	names, err := p.c.Decisions.Names(r.Context(), key)
	if err != nil {
		return nil, err
	}
	return &proposalHistory{Changes: propdiff.Facts(changes, names), Events: events, Proposal: proposal}, nil
}
