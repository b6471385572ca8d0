package nodeapi

import (
	"bytes"

	"synod/app"
	"synod/internal/base/holders"
	"synod/internal/node/gov"
	"synod/internal/node/lifecycle"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

func (n *API) foundingRoutes(a *app.App) {
	local(get(a, "/founding", n.founding, text{
		summary: "Founding statement of this service, with its evidence",
		query: []parameter{
			{"earlier", "true: also those of earlier recoveries"},
			{"after", "a service key: only the recoveries after the one that made it"},
			{"rows", "groups of tables, with commas: also their rows"},
		},
	})).Hide()
}

func (n *API) founding(c *app.Context) (*founding.Answer, error) {
	current, err := founding.Current(c.Tx())
	if err != nil {
		return nil, err
	}
	key, err := lifecycle.KeyIDOf(n.Service.PEM())
	if err != nil {
		return nil, err
	}
	out := &founding.Answer{Current: current}
	if !hasMade(current, key) {
		out.Origin, err = founding.Origin(c.Tx(), key)
	}
	if err != nil {
		return nil, err
	}
	if out.Origin != nil && current != nil && bytes.Equal(out.Origin.Statement, current.Statement) {
		out.Origin = nil
	}
	if earlier, _ := c.Query("earlier"); earlier == "true" {
		if out.Earlier, err = n.earlier(c.Tx(), current); err != nil {
			return nil, err
		}
	}
	after, _ := c.Query("after")
	if after != "" {
		out.Earlier = founding.After(out.Earlier, after)
	}
	groups, _ := c.Query("rows")
	if groups != "" {
		state := n.Store.Begin() // app.Tx cannot list the tables
		out.Rows = rowsOf(state, groups)
		state.Release()
	}
	if groups == holders.Group {
		out.Holders, err = gov.Holders(c.Tx(), callerOf(c))
	}
	if err != nil {
		return nil, err
	}
	if out.Anchor, err = n.anchor(c.Tx(), key, current); err != nil {
		return nil, err
	}
	return out, nil
}

// earlier is founding.Recoveries. Keepers ask in each round of a recovery, and the table changes only with current.
func (n *API) earlier(tx app.Tx, current *tables.Founding) ([]*tables.Founding, error) {
	last := n.foundings.Load()
	if last != nil && current != nil && bytes.Equal(last.Current.Statement, current.Statement) {
		return last.Earlier, nil
	}
	rows, err := founding.Recoveries(tx, current)
	if err == nil && current != nil {
		n.foundings.Store(&founding.Answer{Current: current, Earlier: rows})
	}
	return rows, err
}

// hasMade reports whether a key is new in a statement. No earlier one can name it then, so these need not be read.
func hasMade(row *tables.Founding, key string) bool {
	if row == nil {
		return false
	}
	s, err := founding.Parse(row.Statement)
	return err == nil && s.Kind == founding.Recovery && s.ServiceKey == key
}

// anchor returns what members keep of an open service, or nil. A recovery that members have not
// finished can be given up, and must not become their anchor.
func (n *API) anchor(tx app.Tx, key string, current *tables.Founding) (*founding.Anchor, error) {
	info, _, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	if err != nil || info.Status != tables.ServiceOpen {
		return nil, err
	}
	a := &founding.Anchor{Version: founding.AnchorVersion, ServiceKey: key, Committed: n.Replica.Committed(), Hardware: n.Platform.Guest != nil}
	if current != nil {
		a.Statement, a.Since = founding.Digest(current.Statement), info.CurrentServiceCreateTxID.SeqNo
	}
	if a.Committed.SeqNo <= a.Since {
		return nil, nil
	}
	a.Views = n.views(a.Committed)
	state := n.Store.Begin() // app.Tx cannot list the tables
	defer state.Release()
	a.Tables, err = n.digests.Of(state, n.App.AccessTables()...)
	return a, err
}
