package nodeapi

import (
	"bytes"

	"synod/app"
	"synod/internal/node/core"
	"synod/internal/node/lifecycle"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// apiFounding answers with the service's founding statement.
func (n *API) apiFounding(c *app.Context) error {
	current, err := founding.Current(c.Tx())
	if err != nil {
		return err
	}
	key, err := lifecycle.KeyIDOf(n.Service.PEM())
	if err != nil {
		return err
	}
	answer := founding.Answer{Current: current}
	if answer.Origin, err = founding.Origin(c.Tx(), key); err != nil {
		return err
	}
	if answer.Origin != nil && current != nil && bytes.Equal(answer.Origin.Statement, current.Statement) {
		answer.Origin = nil
	}
	if answer.Anchor, err = n.anchor(c.Tx(), key, current); err != nil {
		return err
	}
	return c.JSON(answer)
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
	state := n.Store.Begin() // app.Tx cannot list the tables
	defer state.Release()
	a.Tables, err = founding.DigestsOf(state, core.PolicyTables)
	return a, err
}
