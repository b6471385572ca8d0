package tables

import "synod"

// HostNamePrefix comes before the name of a seat, in the name that its host has in its member data.
const HostNamePrefix = "host of "

// Seat is a row of Seats.
type Seat struct {
	HostID synod.MemberID `json:"host_id"`
}

// SeatNode is a row of SeatNodes. It stays when its node leaves, and when members remove its seat.
type SeatNode struct {
	NodeID  synod.NodeID `json:"node_id"`
	Address string       `json:"address,omitempty"` // the node's first published address for clients
	// PeerAddress is its published address for other nodes. No other seat can be filled with a node that has it.
	PeerAddress string `json:"peer_address,omitempty"`
	// FormerHostID is set once members have removed the seat. That host can fill no seat until the node has left.
	FormerHostID synod.MemberID `json:"former_host_id,omitempty"`
}
