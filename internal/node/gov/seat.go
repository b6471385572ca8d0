package gov

import (
	"synod"
	"synod/app"
	"synod/internal/store/tables"
)

// seatJSON is a seat in the API's format. The node only shows seats: their rules are the constitution's.
type seatJSON struct {
	Name    string         `json:"name"`
	HostID  synod.MemberID `json:"hostId"`
	NodeID  synod.NodeID   `json:"nodeId,omitempty"` // the last one, which may have left
	Address string         `json:"address,omitempty"`
	// NodeStatus is missing once that node has left consensus.
	NodeStatus tables.NodeStatus `json:"nodeStatus,omitempty"`
}

func (g *gov) listSeats(c *app.Context) error {
	list := []seatJSON{}
	err := each(c.Tx(), tables.Seats, func(name string, seat tables.Seat) error {
		last, _, err := tables.GetJSON[tables.SeatNode](c.Tx(), tables.SeatNodes, []byte(name))
		if err != nil {
			return err
		}
		node, _, err := tables.GetJSON[tables.NodeInfo](c.Tx(), tables.Nodes, []byte(last.NodeID))
		shown := seatJSON{Name: name, HostID: seat.HostID, NodeID: last.NodeID, Address: last.Address}
		if !node.RetiredCommitted {
			shown.NodeStatus = node.Status
		}
		list = append(list, shown)
		return err
	})
	if err != nil {
		return errTable(err)
	}
	return c.JSON(values(list))
}
