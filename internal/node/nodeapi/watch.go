package nodeapi

import (
	"encoding/hex"
	"errors"
	"slices"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/base/holders"
	"synod/internal/node/auth"
	"synod/internal/node/core"
	"synod/internal/node/gov"
	"synod/internal/node/lifecycle"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/receipt"
)

func (n *API) watchRoutes(a *app.App) {
	get(a, "/watch", n.watch, text{
		summary: "Committed anchor with its signed root, and the last writes to rules and nodes",
		query:   []parameter{{"rows", "true adds the rows of the constitution, the members, the join policy and the application; or a list of groups, with commas; or access, for who has access. A ledger's users need the certificate of a member or a keeper"}},
	}).NoTx().Hide()
}

// watch describes the committed state to a member's monitor. Its cost does not depend on the number
// of transactions.
func (n *API) watch(c *app.Context) (*founding.Watch, error) {
	for {
		root, err := n.History.Root()
		if err != nil {
			return nil, notYet(c, err)
		}
		state, err := n.Store.BeginAt(root.TxID.SeqNo)
		if errors.Is(err, kv.ErrCompacted) && c.Context().Err() == nil {
			continue // the commit has advanced between the two calls
		}
		if err != nil {
			return nil, err
		}
		w, err := n.watchOf(state, root)
		rows, _ := c.Query("rows")
		if err == nil && rows != "" {
			addRows(w, state, rows)
		}
		listed := state.Len(holders.Assigned) + state.Len(holders.EndedByAdministrators) + state.Len(tables.UserCerts)
		if err == nil && rows == holders.Group && listed <= holdersMax {
			w.Holders, err = gov.Holders(state, callerOf(c))
		}
		state.Release()
		return w, err
	}
}

// callerOf returns the certificate of a request, unless a web page of another site has made the browser show it.
func callerOf(c *app.Context) []byte {
	if auth.FromOtherSite(c.Request) {
		return nil
	}
	return c.Request.ClientCert
}

// holdersMax bounds what each member fetches and saves after a change of users.
const holdersMax = 10_000

func addRows(w *founding.Watch, state *kv.Tx, groups string) {
	if groups == "true" {
		w.Rows = founding.RowsOf(state)
		w.Open, w.BeforeOpen = w.Anchor.Open, w.Anchor.BeforeOpen
		return
	}
	w.Rows = rowsOf(state, groups)
}

// rowsOf takes a list of groups with commas.
func rowsOf(state *kv.Tx, groups string) []founding.Row {
	var rows []founding.Row
	for _, group := range founding.VotedGroups {
		if slices.Contains(strings.Split(groups, ","), group) {
			rows = append(rows, founding.RowsOfGroup(state, group, founding.TableNames(state))...)
		}
	}
	return rows
}

// views returns Anchor.Views for a committed transaction.
func (n *API) views(committed synod.TxID) []synod.TxID {
	var starts []synod.SeqNo
	for _, first := range n.Replica.ViewHistory(1) {
		starts = append(starts, first.SeqNo)
	}
	return founding.LastViews(starts, committed.SeqNo)
}

func (n *API) watchOf(state *kv.Tx, root *receipt.SignedRoot) (*founding.Watch, error) {
	info, _, err := tables.GetJSON[tables.ServiceInfo](state, tables.Service, tables.UnitKey())
	if err != nil {
		return nil, err
	}
	if info.Status != tables.ServiceOpen {
		return nil, synod.Errorf(503, synod.CodeInvalidNodeState, "The service is not open: members have to open it first.")
	}
	a := founding.Anchor{Version: founding.AnchorVersion, Committed: root.TxID, Hardware: n.Platform.Guest != nil}
	if a.ServiceKey, err = lifecycle.KeyIDOf(info.Cert); err != nil {
		return nil, err
	}
	current, err := founding.Current(state)
	if err != nil {
		return nil, err
	}
	if current != nil {
		a.Statement, a.Since = founding.Digest(current.Statement), info.CurrentServiceCreateTxID.SeqNo
	}
	if a.Tables, err = n.digests.Of(state, n.App.AccessTables()...); err != nil {
		return nil, err
	}
	a.Views = n.views(root.TxID)
	a.Link = founding.NewestLink(state)
	a.Root = hex.EncodeToString(root.Root[:])
	a.Open, a.BeforeOpen = n.openProposals(state)
	return &founding.Watch{Root: root, Anchor: a, Written: founding.WrittenOf(state)}, nil
}

// openingBytesMax spares each command the parsing of an application that members are voting on.
const openingBytesMax = 1 << 16

// openProposals returns Anchor.Open and Anchor.BeforeOpen. The text of a proposal is written only once. It leaves out openings,
// because recoveries leave them open for ever, and nodes need not have the ledger since then.
func (n *API) openProposals(state *kv.Tx) (ids []string, before synod.TxID) {
	state.EachKey(tables.Proposals, func(id, body []byte, made synod.SeqNo) bool {
		info, _ := core.Readable[tables.ProposalInfo](state, tables.ProposalsInfo, string(id))
		view, known := n.Replica.ViewOf(made - 1)
		if !known || info.State != tables.ProposalOpen || (len(body) <= openingBytesMax && gov.OnlyOpens(body)) {
			return true
		}
		ids = append(ids, string(id))
		if before.SeqNo == 0 || made <= before.SeqNo {
			before = synod.TxID{View: view, SeqNo: made - 1}
		}
		return true
	})
	return ids, before
}
