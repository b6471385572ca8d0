package nodeapi

import (
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/app"
	"synod/internal/consensus"
	"synod/internal/node/core"
	"synod/internal/store/tables"
)

// configuration returns the voters in raft's newest configuration, with their node-to-node
// addresses.
func (n *API) configuration(conf *pb.ConfState) map[string]any {
	nodes := map[string]any{}
	for _, name := range slices.Concat(conf.GetVoters(), conf.GetVotersOutgoing()) {
		if id, ok := n.Roster.ByRaftID(name); ok {
			nodes[string(id)] = map[string]any{"address": n.addressOf(id)}
		}
	}
	return nodes
}

func (n *API) addressOf(id synod.NodeID) string {
	if id == n.ID.Node {
		return n.Listeners.PublishedPeerAddress()
	}
	address, _ := n.Roster.Address(id)
	return address
}

func (n *API) apiConfig(c *app.Context) error {
	return c.JSON(n.configuration(n.Replica.Peers().Configuration))
}

func (n *API) apiConsensus(c *app.Context) error { return c.JSON(n.consensus()) }

// consensus describes this node's state in consensus, with CCF's fields (CCF:
// src/kv/kv_types.h, ConsensusDetails), the readers, and disk_full if its disk is full. Only a
// leader knows acks. drains tells a proxy that this node ends its sessions itself when it leaves.
func (n *API) consensus() map[string]any {
	role, status := n.Replica.Role(), n.Replica.Peers()
	phase := n.retirementPhase(status.Configuration)
	acks := map[string]any{}
	for name, p := range status.Peers {
		id, ok := n.Roster.ByRaftID(name)
		if !ok || id == n.ID.Node {
			continue
		}
		acks[string(id)] = map[string]any{"seqno": p.Match, "last_received_ms": max(time.Since(p.Heard).Milliseconds(), 0)}
	}
	details := map[string]any{
		"acks":         acks,
		"drains":       true,
		"readers":      n.readersIn(status),
		"configs":      []any{map[string]any{"idx": 1, "rid": 1, "nodes": n.configuration(status.Configuration)}},
		"current_view": role.View, "leadership_state": n.leadership(role, phase), "membership_state": "Active",
		"primary_id": n.primaryOrNil(), "reconfiguration_type": "OneTransaction", "ticking": n.Ready.HasRole.Load(),
	}
	if n.Replica.Full() {
		details["disk_full"] = true
	}
	if phase != "" {
		details["membership_state"], details["retirement_phase"] = "Retired", phase
	}
	return map[string]any{"details": details}
}

// leadership returns this node's role in consensus. A node that is Pending or has left has
// no role.
func (n *API) leadership(role consensus.Role, phase string) string {
	switch {
	case *n.Ready.State.Load() == core.StatePending || phase == retiredCommitted:
		return "None"
	case role.Leading:
		return "Leader"
	case role.Asking == consensus.AskingPreVotes:
		return "PreVoteCandidate"
	case role.Asking == consensus.AskingVotes:
		return "Candidate"
	}
	return "Follower"
}

// retiredCommitted is the last phase of a retirement.
const retiredCommitted = "RetiredCommitted"

// retirementPhase returns the phase of this node's retirement, or "" if it is not retired.
// The phases are: ordered, removed from consensus, and committed (CCF: src/kv/kv_types.h,
// RetirementPhase).
func (n *API) retirementPhase(conf *pb.ConfState) string {
	info, ok := n.Roster.Get(n.ID.Node)
	if !ok || info.Status != tables.NodeRetired {
		return ""
	}
	if info.RetiredCommitted {
		return retiredCommitted
	}
	name, err := consensus.RaftID(n.ID.Node)
	if err == nil && slices.Contains(slices.Concat(conf.GetVoters(), conf.GetVotersOutgoing()), name) {
		return "Signed"
	}
	return "Completed"
}

// readersIn returns the readers that get the ledger in a configuration, with their node-to-node
// addresses.
func (n *API) readersIn(status *consensus.Status) map[string]any {
	nodes := map[string]any{}
	for _, name := range status.Configuration.GetLearners() {
		if id, ok := n.Roster.ByRaftID(name); ok && n.Roster.IsReader(id) {
			nodes[string(id)] = map[string]any{"address": n.addressOf(id)}
		}
	}
	return nodes
}

// isCutOff reports whether this node is a reader that hears from no primary. Its state may then
// be older by any time.
func (n *API) isCutOff() bool { return n.IsReader() && n.Replica.Role().Leader == 0 }
