package tables

import "synod"

// Seat is a row of Seats.
type Seat struct {
	HostID synod.MemberID `json:"host_id"`
}

// SeatNode is a row of SeatNodes. It stays when its node leaves.
type SeatNode struct {
	NodeID  synod.NodeID `json:"node_id"`
	Address string       `json:"address,omitempty"` // the node's first published address for clients
}
