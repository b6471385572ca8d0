package membership

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"synod"
	"synod/internal/consensus"
	"synod/internal/consensus/peer"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/store/tree"
)

// Peers exchanges messages of consensus with the other nodes.
type Peers struct {
	Config  *config.Config
	Log     core.Logger
	Service *custody.Service
	Origin  *core.Origin
	Replica *consensus.Replica
	Roster  *core.Roster
	// StateLimit is this node's memory for the state, in bytes.
	StateLimit int64

	Links    *peer.Links
	verifier *tree.Verifier // for signatures of other nodes; belongs to the verifying worker
}

// Dial connects to a peer from the address in node_client_interface. With this address,
// operators can distinguish the node's connections from others. Its port is ignored,
// because one port cannot serve several connections.
func (p *Peers) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	var d net.Dialer
	if from := p.Config.NodeClientInterface; from != "" {
		host, _, err := config.SplitAddress(from)
		if err != nil {
			return nil, fmt.Errorf("node_client_interface: %w", err)
		}
		ip, err := net.ResolveIPAddr("ip", host)
		if err != nil {
			return nil, fmt.Errorf("node_client_interface: %w", err)
		}
		d.LocalAddr = &net.TCPAddr{IP: ip.IP, Zone: ip.Zone}
	}
	return d.DialContext(ctx, network, address)
}

// Send sends a message of consensus.
func (p *Peers) Send(m *pb.Message) {
	to, ok := p.Roster.ByRaftID(m.GetTo())
	if !ok {
		return
	}
	b, err := proto.Marshal(m)
	if err != nil {
		panic("node: encode a message of consensus: " + err.Error()) // no required field is missing
	}
	if p.needsReport(m) {
		p.reportMemory(to)
	}
	p.Links.Send(to, b)
}

// ReportUnreachable tells consensus that messages to a peer were lost.
func (p *Peers) ReportUnreachable(to synod.NodeID) {
	if name, err := consensus.RaftID(to); err == nil {
		p.Replica.Unreachable(name)
	}
}

// Receive passes a message to consensus. It drops messages with a wrong sender, and those
// that the sender may not send any more.
func (p *Peers) Receive(from synod.NodeID, b []byte) {
	if report, ok := bytes.CutPrefix(b, []byte(memoryReport)); ok {
		p.receiveMemory(from, report)
		return
	}
	m, err := consensus.DecodeMessage(b)
	if err != nil {
		return
	}
	name, err := consensus.RaftID(from)
	role := p.Replica.Role()
	if err != nil || m.GetFrom() != name || m.GetType() == pb.MsgUnreachable || !p.Roster.ListensTo(from, name, role.Leader) {
		return
	}
	if p.Roster.Retired(from) && !mayTakePart(p.Roster.Voters.Load(), name) && !mayRespond(m, role.View) {
		return
	}
	p.noteReader(from, m)
	// A name has only 64 bits. An unknown node, or one in a join response, may have that of a later voter.
	p.Replica.ReceiveIf(m, func() bool {
		owner, _ := p.Roster.ByRaftID(name)
		return owner == from
	})
}

// Arriving tells consensus that a peer is sending a large message, if its heartbeats would count too.
func (p *Peers) Arriving(from synod.NodeID) {
	name, err := consensus.RaftID(from)
	owner, _ := p.Roster.ByRaftID(name)
	if err != nil || owner != from || !p.Roster.ListensTo(from, name, p.Replica.Role().Leader) {
		return
	}
	if !p.Roster.Retired(from) || mayTakePart(p.Roster.Voters.Load(), name) {
		p.Replica.Arriving(name)
	}
}

// mayTakePart reports whether a node that members have removed still takes part in
// consensus. Until its removal is committed, it may have to lead or to vote.
func mayTakePart(voters *pb.ConfState, name uint64) bool {
	return voters == nil || slices.Contains(voters.GetVoters(), name) || slices.Contains(voters.GetVotersOutgoing(), name)
}

// mayRespond reports whether a message only tells the leader which entries the sender has. A
// removed node may send only such messages, to get the remaining entries. As a leader, as a
// candidate, or with a newer view, it would end the current view.
func mayRespond(m *pb.Message, view synod.View) bool {
	return (m.GetType() == pb.MsgAppResp || m.GetType() == pb.MsgHeartbeatResp) && m.GetTerm() <= uint64(view)
}

// VerifySignature verifies a signature of another node with the service's key. Signatures
// of earlier services are covered by those of this service. The verifying worker of
// consensus calls it.
func (p *Peers) VerifySignature(s *tree.Signature) error {
	if uint64(s.TxID.SeqNo) < p.Origin.Load() {
		return nil
	}
	if p.verifier == nil {
		p.verifier = tree.NewVerifier(p.Service.Key())
	}
	return p.verifier.Verify(s)
}

// AdmitUnknownNode reports whether an unknown node with a certificate from the service may
// connect. This is allowed only while this node has had no leader for longer than an
// election takes. Any node that was ever trusted has the service's key, and could create
// any number of unknown nodes.
func (p *Peers) AdmitUnknownNode(id synod.NodeID, node, client string) bool {
	if !p.Replica.LeaderOverdue() || !p.Roster.AddUnknownNode(id, node, client) {
		return false
	}
	p.Log.Info(context.Background(), "Accepted a connection from a node that joined while this node had no contact to the service", slog.String("node", string(id)), slog.String("address", node))
	return true
}
