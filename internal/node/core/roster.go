package core

import (
	"crypto/x509"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/consensus"
	"synod/internal/crypto/identity"
	"synod/internal/node/config"
	"synod/internal/node/custody"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Roster has this node's knowledge of the service's nodes. It comes from the committed
// table of nodes. A joining node uses the list in the join response until it has this
// table. Only the replica's goroutine changes it; any goroutine may read it.
type Roster struct {
	mu      sync.RWMutex
	nodes   map[synod.NodeID]tables.NodeInfo // guarded by mu
	names   map[uint64]synod.NodeID          // guarded by mu: by raft's name
	begun   map[synod.NodeID]synod.SeqNo     // guarded by mu: the entry after which a node's log begins, if not 0
	readers map[synod.NodeID]bool            // guarded by mu: nodes that never vote
	// unknownNodes has nodes that joined while this one was away. It is guarded by mu.
	unknownNodes map[synod.NodeID]unknownNode
	told         map[synod.NodeID]string // guarded by mu: addresses for clients of the nodes in the join response
	served       map[synod.NodeID]uint64 // guarded by mu: all current and former nodes, with raft's names; replaced as a whole
	seats        map[string]bool         // guarded by mu: their names
	statedBy     synod.NodeID            // guarded by mu: the founder, while its intended voters are awaited
	limits       map[synod.NodeID]int64  // guarded by mu: for the state, as other nodes have reported them
	older        map[synod.NodeID]bool   // guarded by mu: the nodes whose reports are those of 0.6.0
	ownQuota     consensus.Quota         // guarded by mu

	Voters atomic.Pointer[pb.ConfState]         // raft's committed configuration
	wanted atomic.Pointer[consensus.Membership] // the requested membership in the committed table; nil before it is known

	writesWait atomic.Pointer[nodewire.WritesWait] // see WritesWait
	quota      atomic.Pointer[consensus.Quota]     // see Quota
}

// NewRoster returns a roster without nodes.
func NewRoster() *Roster {
	return &Roster{
		nodes: map[synod.NodeID]tables.NodeInfo{}, names: map[uint64]synod.NodeID{}, begun: map[synod.NodeID]synod.SeqNo{},
		readers: map[synod.NodeID]bool{}, unknownNodes: map[synod.NodeID]unknownNode{}, told: map[synod.NodeID]string{},
		seats: map[string]bool{}, limits: map[synod.NodeID]int64{}, older: map[synod.NodeID]bool{},
	}
}

// AddPeers adds nodes from a join response. They have no status until the table of nodes gives them
// one: a former node may have sent the response, and a trusted node can forward requests in any name.
func (r *Roster) AddPeers(addresses map[synod.NodeID]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, address := range addresses {
		r.put(id, tables.NodeInfo{NodeToNodeInterface: tables.NetInterface{PublishedAddress: address}})
	}
}

// NoteClientAddress records the address for clients that a node reports, if only the join response
// has named the node. This node may need a snapshot from there before it has the table of nodes.
func (r *Roster) NoteClientAddress(id synod.NodeID, client string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if info, ok := r.nodes[id]; ok && len(info.RPCInterfaces) == 0 {
		r.told[id] = client
	}
}

// put adds or replaces a node. The caller holds mu.
func (r *Roster) put(id synod.NodeID, info tables.NodeInfo) {
	name, err := consensus.RaftID(id)
	if err != nil {
		return // the service does not accept such an ID
	}
	r.nodes[id] = info
	// A name has only 64 bits. A node that waits or has left does not take it from one that takes part.
	if owner := r.nodes[r.names[name]]; custody.GetsSecrets(&info) || !custody.GetsSecrets(&owner) {
		r.names[name] = id
	}
}

// ApplyNodes handles a committed change of the table of nodes. It returns the removed
// nodes. A node whose row cannot be read is forgotten, and the other changes still apply.
func (r *Roster) ApplyNodes(w kv.MapWrites) (removed []synod.NodeID, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, row := range w.Writes {
		var info tables.NodeInfo
		if failed := json.Unmarshal(row.Value, &info); failed != nil {
			delete(r.nodes, synod.NodeID(row.Key))
			err = failed
			continue
		}
		r.put(synod.NodeID(row.Key), info)
		if info.Status != tables.NodePending {
			delete(r.unknownNodes, synod.NodeID(row.Key))
		}
	}
	for _, key := range w.Removes {
		id := synod.NodeID(key)
		removed = append(removed, id)
		delete(r.nodes, id)
		delete(r.limits, id)
		delete(r.older, id)
	}
	r.updateWanted()
	return removed, err
}

// ApplyStarts handles a committed change of the positions where logs begin.
func (r *Roster) ApplyStarts(w kv.MapWrites) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, row := range w.Writes {
		var seqno synod.SeqNo
		if err := json.Unmarshal(row.Value, &seqno); err != nil {
			return err
		}
		r.begun[synod.NodeID(row.Key)] = seqno
	}
	for _, key := range w.Removes {
		delete(r.begun, synod.NodeID(key))
	}
	return nil
}

// LogStart returns the entry after which the log of a node begins, by raft's name.
func (r *Roster) LogStart(name uint64) synod.SeqNo {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.begun[r.names[name]]
}

// updateWanted updates the requested membership. Trusted nodes vote, except read replicas. Retired
// nodes get all entries until all nodes know that they are retired. The caller holds mu.
func (r *Roster) updateWanted() {
	m := consensus.Membership{}
	for id, info := range r.nodes {
		name, err := consensus.RaftID(id)
		if err != nil {
			continue
		}
		switch {
		case info.Status == tables.NodeTrusted:
			m[name] = !r.readers[id]
		case info.Status == tables.NodeRetired && !info.RetiredCommitted:
			m[name] = false
		}
	}
	r.wanted.Store(&m)
	r.updateWritesWait()
}

// Membership returns the requested membership, or nil if it is not known.
func (r *Roster) Membership() consensus.Membership {
	if m := r.wanted.Load(); m != nil {
		return *m
	}
	return nil
}

// Get returns what is known of a node.
func (r *Roster) Get(id synod.NodeID) (tables.NodeInfo, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	info, ok := r.nodes[id]
	return info, ok
}

// Retired reports whether members have removed a node, as far as this node knows.
func (r *Roster) Retired(id synod.NodeID) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.nodes[id].Status == tables.NodeRetired || r.hasLeft(id)
}

// hasLeft reports whether a former node has no valid record any more. Earlier releases let
// such a node ask to join again. The caller holds mu.
func (r *Roster) hasLeft(id synod.NodeID) bool {
	_, served := r.served[id]
	info, there := r.nodes[id]
	return served && (!there || info.Status == tables.NodePending)
}

// SetServed sets the list of current and former nodes.
func (r *Roster) SetServed(nodes map[synod.NodeID]uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.served = nodes
}

// ByRaftID returns the node with a raft name.
func (r *Roster) ByRaftID(name uint64) (synod.NodeID, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	id, ok := r.names[name]
	return id, ok
}

// Address returns the address for connections to a node. There is none for nodes that are
// not trusted yet. Retired nodes have one until they are removed.
func (r *Roster) Address(id synod.NodeID) (string, bool) {
	info, ok := r.Get(id)
	if !ok || info.Status == tables.NodePending {
		r.mu.RLock()
		defer r.mu.RUnlock()
		s, ok := r.unknownNodes[id]
		return s.node, ok
	}
	address := info.NodeToNodeInterface.PublishedAddress
	if address == "" {
		address = info.NodeToNodeInterface.BindAddress
	}
	return address, address != ""
}

// Addresses returns the addresses of all nodes that take part.
func (r *Roster) Addresses() map[synod.NodeID]string {
	r.mu.RLock()
	ids := slices.Collect(maps.Keys(r.nodes))
	r.mu.RUnlock()
	list := map[synod.NodeID]string{}
	for _, id := range ids {
		if address, ok := r.Address(id); ok {
			list[id] = address
		}
	}
	return list
}

// Trusted returns the trusted nodes, sorted by ID.
func (r *Roster) Trusted() []synod.NodeID {
	r.mu.RLock()
	defer r.mu.RUnlock()
	var list []synod.NodeID
	for id, info := range r.nodes {
		if info.Status == tables.NodeTrusted {
			list = append(list, id)
		}
	}
	slices.Sort(list)
	return list
}

// Retiring returns the retired nodes whose retirement is not recorded as complete.
func (r *Roster) Retiring() []synod.NodeID {
	r.mu.RLock()
	defer r.mu.RUnlock()
	var list []synod.NodeID
	for id, info := range r.nodes {
		if info.Status == tables.NodeRetired && !info.RetiredCommitted {
			list = append(list, id)
		}
	}
	return list
}

// unknownNode has a certificate from the service, but no record on this node.
type unknownNode struct{ node, client string }

// unknownNodesMax is the maximum number of unknown nodes.
const unknownNodesMax = 16

// AddUnknownNode adds an unknown node that may have joined while this node was away. It stays
// unknown until the table of nodes has its record. Former nodes are refused, although
// they still have their certificate from the service.
func (r *Roster) AddUnknownNode(id synod.NodeID, node, client string) bool {
	name, err := consensus.RaftID(id)
	if err != nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, there := r.unknownNodes[id]; r.hasLeft(id) || (!there && len(r.unknownNodes) >= unknownNodesMax) {
		return false
	}
	if other, taken := r.names[name]; taken && other != id {
		return false
	}
	r.unknownNodes[id], r.names[name] = unknownNode{node, client}, id
	return true
}

// ListensTo reports whether this node accepts consensus messages from another node. It
// accepts those of an unknown node only while it has no other leader.
func (r *Roster) ListensTo(id synod.NodeID, name, leader uint64) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	_, unknown := r.unknownNodes[id]
	return !unknown || leader == 0 || leader == name
}

// TLSAddresses returns the addresses of a node's client interfaces over TLS.
func (r *Roster) TLSAddresses(id synod.NodeID) []string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	var list []string
	interfaces := r.nodes[id].RPCInterfaces
	for _, name := range slices.Sorted(maps.Keys(interfaces)) {
		itf := interfaces[name]
		plain := itf.Endorsement != nil && itf.Endorsement.Authority == string(config.AuthorityUnsecured)
		if itf.PublishedAddress != "" && itf.Protocol != "udp" && !plain {
			list = append(list, itf.PublishedAddress)
		}
	}
	return list
}

// ClientAddresses returns the addresses of a node for clients, by raft's name.
func (r *Roster) ClientAddresses(name uint64) []string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	id := r.names[name]
	var list []string
	interfaces := r.nodes[id].RPCInterfaces
	for _, itf := range slices.Sorted(maps.Keys(interfaces)) {
		if address := interfaces[itf].PublishedAddress; address != "" {
			list = append(list, address)
		}
	}
	if s, ok := r.unknownNodes[id]; ok && s.client != "" {
		list = append(list, s.client)
	}
	if len(list) == 0 && r.told[id] != "" {
		list = append(list, r.told[id])
	}
	return list
}

// OfTrustedNode reports whether a certificate belongs to a trusted node. TLS has proven that the
// other side has the certificate's key.
func (r *Roster) OfTrustedNode(certificate []byte) bool {
	cert, err := x509.ParseCertificate(certificate)
	if err != nil {
		return false
	}
	info, ok := r.Get(identity.NodeIDOf(cert.PublicKey))
	return ok && info.Status == tables.NodeTrusted
}
