package frontend

import (
	"context"
	"errors"
	"time"

	"synod"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/node/config"
)

// ErrUnreachable means that no part of a request was forwarded, so it is safe to send the
// request again.
var ErrUnreachable = errors.New("no connection to the node")

// Cluster gives the front end access to the other nodes. All methods are safe for
// concurrent use. Only Forward and ReadIndex block.
type Cluster interface {
	// Primary returns the current primary. ok is false if it is unknown, or if this node is
	// the primary.
	Primary() (synod.NodeID, bool)
	// Address returns the published address (host:port) of a trusted node's interface with
	// this name.
	Address(id synod.NodeID, iface string) (string, bool)
	// Followers returns the trusted nodes except this one.
	Followers() []synod.NodeID
	// Trusts reports whether a node is trusted, as far as this node knows. Only trusted
	// nodes may forward requests.
	Trusts(id synod.NodeID) bool
	// Forward sends a request to Server.HandleForwarded of another node and returns the
	// response. The error is ErrUnreachable if nothing was sent. After any other error, such
	// as ctx's, the request may have been executed; a late response is dropped.
	Forward(ctx context.Context, to synod.NodeID, request []byte) ([]byte, error)
	// ReadIndex returns the commit that a linearizable read must include. A majority has
	// confirmed it, and this node has reached it too.
	ReadIndex(ctx context.Context) (synod.SeqNo, error)
}

// Replica is the part of *consensus.Replica that the front end uses. When a node stops
// being primary, Role must report this before the store drops the transactions that the
// node had ordered: sessions rely on it.
type Replica interface {
	Role() consensus.Role
	Submit(p *apply.Prepared) (synod.TxID, error)
	SubmitAndWait(ctx context.Context, p *apply.Prepared, wantProof bool) (synod.TxID, synod.TxStatus, *consensus.Proof, error)
	WaitCommitted(ctx context.Context, id synod.TxID, wantProof bool) (synod.TxStatus, *consensus.Proof, error)
	Committed() synod.TxID
	Uncommitted() int
	Status(id synod.TxID) synod.TxStatus
	ViewHistory(since synod.View) []synod.TxID
	Interest()
	Quota() consensus.Quota
}

var _ Replica = (*consensus.Replica)(nil)

// governanceTimeoutMin is the minimum timeout for a forwarded governance request, because
// members' scripts run, and a new application is compiled.
const governanceTimeoutMin = time.Minute

// forwardTimeout returns how long a request of an interface waits for another node.
func (s *Server) forwardTimeout(iface string) time.Duration {
	if i, ok := s.cfg.Interfaces[iface]; ok {
		return i.ForwardingTimeout
	}
	return config.DefaultForwardingTimeout
}
