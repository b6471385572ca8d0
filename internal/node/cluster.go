package node

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"

	"synod"
	"synod/internal/consensus/peer"
	"synod/internal/node/frontend"
	"synod/internal/store/tables"
)

// cluster gives the front end access to the other nodes; see frontend.Cluster.
type cluster struct{ n *Node }

// Primary returns the current primary, if it is another node.
func (c cluster) Primary() (synod.NodeID, bool) {
	id, ok := c.n.locator.Primary()
	return id, ok && id != c.n.id.Node
}

// Address returns the published address of a node's interface.
func (c cluster) Address(id synod.NodeID, iface string) (string, bool) {
	info, ok := c.n.roster.Get(id)
	if !ok {
		return "", false
	}
	itf, ok := info.RPCInterfaces[iface]
	return itf.PublishedAddress, ok && itf.PublishedAddress != ""
}

// Followers returns the other trusted nodes, without read replicas.
func (c cluster) Followers() []synod.NodeID {
	var list []synod.NodeID
	for _, id := range c.n.roster.TrustedVoters() {
		if id != c.n.id.Node {
			list = append(list, id)
		}
	}
	return list
}

// Trusts reports whether a node is trusted in the committed state that this node knows.
func (c cluster) Trusts(id synod.NodeID) bool {
	info, ok := c.n.roster.Get(id)
	return ok && info.Status == tables.NodeTrusted
}

// Forward sends a request to another node and returns its response.
func (c cluster) Forward(ctx context.Context, to synod.NodeID, request []byte) ([]byte, error) {
	response, err := c.n.peers.Links.Call(ctx, to, request)
	if errors.Is(err, peer.ErrUnreachable) || errors.Is(err, peer.ErrBusy) || errors.Is(err, peer.ErrTooLarge) {
		return nil, fmt.Errorf("%w: %w", frontend.ErrUnreachable, err)
	}
	return response, err
}

// ReadIndex returns the commit that a linearizable read must include, after a majority has
// confirmed it.
func (c cluster) ReadIndex(ctx context.Context) (synod.SeqNo, error) {
	return c.n.replica.ReadIndex(ctx)
}

// receive takes a message of another node.
func (n *Node) receive(from synod.NodeID, message []byte) {
	if issuer, ok := bytes.CutPrefix(message, []byte(keysWanted)); !ok {
		n.peers.Receive(from, message)
	} else if n.replica.Role().Leading {
		n.tokens.onUnknownKey(string(issuer)) // any client can cause as much
	}
}

// newLinks returns this node's links to the other nodes.
func (n *Node) newLinks() *peer.Links {
	return peer.New(peer.Config{
		Self:         n.id.Node,
		Certificate:  func() *tls.Certificate { return n.id.Peer.Load() },
		Service:      func() []*x509.Certificate { return []*x509.Certificate{n.service.Certificate()} },
		Peer:         n.roster.Address,
		Addresses:    func() (node, client string) { return n.listeners.PublishedAddresses(n.front.Accepts) },
		AdmitUnknown: n.peers.AdmitUnknownNode,
		Known:        n.roster.NoteClientAddress,
		Message:      n.receive,
		Arriving:     n.peers.Arriving,
		Call: func(ctx context.Context, from synod.NodeID, request []byte) ([]byte, error) {
			return n.front.HandleForwarded(ctx, from, request), nil
		},
		Sent:        func(response []byte) { n.front.ResponseSent(response) },
		Unreachable: n.peers.ReportUnreachable,
		Logger:      n.log.Logger,
		Dial:        n.peers.Dial,
		QueueBytes:  int(n.memory.Queue),
		CallBytes:   int(n.memory.Calls),
	})
}
