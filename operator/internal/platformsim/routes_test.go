package platformsim

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"synod"
	"synod/client"
	"synod/internal/crypto/cose"
	"synod/internal/govwire"
	"synod/internal/lab/testkit"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
	"synod/operator/api/v1alpha1"
)

// portSelf is where a node presents its own certificate.
const portSelf = "8002"

type object = map[string]any

// nodeAt returns the node with an address, or nil. The Service leads to a node that is ready, and whose pod has its label.
func (w *world) nodeAt(address string) (n *node, port string) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, ""
	}
	for _, n := range w.nodes {
		if n.ip == host {
			return n, port
		}
		if host == serviceIP && n.runs() && n.endorsed != nil {
			pod := named[*corev1.Pod](&w.api, n.name)
			if pod != nil && pod.Labels[v1alpha1.LabelServes] != "" {
				return n, port
			}
		}
	}
	return nil, ""
}

func (p *operator) dial(_ context.Context, _, address string) (net.Conn, error) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	n, port := p.w.nodeAt(address)
	if p.dead || n == nil || !n.runs() || port != portSelf && n.endorsed == nil {
		return nil, errors.New("connection refused")
	}
	cert := n.endorsed
	if port == portSelf {
		cert = n.self
	}
	near, far := newPipe()
	p.connections = append(p.connections, far)
	config := &tls.Config{Certificates: []tls.Certificate{*cert}, CurvePreferences: []tls.CurveID{tls.X25519}, SessionTicketsDisabled: true, MinVersion: tls.VersionTLS13}
	// Goroutine: serves the connection until one side closes it. The end of the operator's process does that.
	go p.serve(n, tls.Server(far, config))
	return near, nil
}

func (p *operator) serve(n *node, conn net.Conn) {
	defer conn.Close()
	for in := bufio.NewReader(conn); ; {
		r, err := http.ReadRequest(in)
		if err != nil {
			return
		}
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return
		}
		response := p.respond(n, r, body)
		if response == "" {
			return
		}
		_, err = io.WriteString(conn, response)
		if err != nil {
			return
		}
	}
}

// respond returns "" if the node or the operator has ended.
func (p *operator) respond(n *node, r *http.Request, body []byte) string {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if p.dead || !n.runs() {
		return ""
	}
	status, header := http.StatusOK, ""
	var out any
	switch {
	case n.service == nil:
	case r.Method == http.MethodGet:
		out = p.w.get(n, r)
	default:
		var e *entry
		out, e = n.service.post(r, body)
		if e == nil {
			status, out = http.StatusInternalServerError, object{"error": object{"code": "InternalError", "message": "the node cannot write"}}
			break
		}
		header = fmt.Sprintf("x-ms-ccf-transaction-id: %s\r\n", e.id)
		p.w.replicate(n.service)
		if p.countWrite() {
			return ""
		}
	}
	if out == nil {
		status, out = http.StatusNotFound, object{"error": object{"code": "ResourceNotFound", "message": "no such route"}}
	}
	text := testkit.Must(json.Marshal(out))
	return fmt.Sprintf("HTTP/1.1 %d -\r\n%sContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", status, header, len(text), text)
}

// get returns nil for the routes on which no step depends.
func (w *world) get(n *node, r *http.Request) any {
	s, e := n.service, n.volume.last
	switch route := strings.TrimPrefix(r.URL.Path, "/gov/"); route {
	case "/node/consensus":
		return n.consensus()
	case "/node/network":
		return nodewire.Network{ServiceStatus: e.status, ServiceCertificate: s.pem, CurrentServiceCreateTxID: &s.began.id}
	case "/node/service/previous_identity":
		return nodewire.PreviousIdentity{PreviousServiceIdentity: s.began.before.service.pem}
	case "/node/network/nodes", "/node/network/removable_nodes":
		rows := []nodewire.NodeInfo{}
		for _, r := range e.sortedRows() {
			if r.removable || route == "/node/network/nodes" {
				rows = append(rows, nodewire.NodeInfo{NodeID: r.node.id, Status: r.status, NodeData: json.RawMessage(r.node.files["node_data.json"])})
			}
		}
		return object{"nodes": rows}
	case "/node/commit":
		return nodewire.Commit{TransactionID: s.commit.id}
	case "/node/tx", "/app/tx":
		return object{"status": s.statusOf(r.URL.Query().Get("transaction_id"))}
	case "/node/state":
		return nodewire.NodeState{LedgerFirstSeqno: n.volume.first}
	case "/node/metrics":
		return object{"synod": object{"certificates": nodewire.Expiry{NodeNotAfter: n.joined.AddDate(0, 0, certificateDays)}}}
	case "/node/version", "/node/sealing", "/node/quotes/self", "members/proposals":
		return object{}
	case "/node/recovery":
		recovery := client.Recovery{Status: string(e.status), Threshold: 1, After: s.began.id}
		if e.opened != nil {
			recovery.Members = map[synod.MemberID]bool{"member": false}
		}
		return recovery
	case govwire.ResourceInfo:
		return govwire.Info{Status: e.status, Configuration: &govwire.Configuration{Threshold: 1}}
	case govwire.ResourceMembers:
		return object{"value": []object{
			{"memberId": w.operatorID, "status": e.operator, "memberData": object{"is_operator": true}},
			{"memberId": "member", "status": tables.MemberActive, "certificate": s.pem, "publicEncryptionKey": "a key"},
		}}
	}
	return nil
}

func (s *service) statusOf(id string) synod.TxStatus {
	for e := s.commit; e != nil; e = e.before {
		if e.id.String() == id {
			return synod.TxCommitted
		}
	}
	return synod.TxPending
}

func (n *node) consensus() nodewire.Consensus {
	s := n.service
	d := nodewire.ConsensusDetails{CurrentView: s.view, DiskFull: n.volume.full, LeadershipState: "Follower", Acks: map[string]nodewire.Ack{}}
	voters := map[string]nodewire.Voter{}
	for id, r := range n.volume.last.rows {
		if r.votes {
			voters[id] = nodewire.Voter{}
		}
		if n != s.primary || r.node == n || r.status == tables.NodePending {
			continue
		}
		ack := nodewire.Ack{LastReceivedMS: time.Since(r.node.heard).Milliseconds()}
		if r.node.service == s {
			ack.Seqno = r.node.volume.last.id.SeqNo
		}
		d.Acks[id] = ack
	}
	d.Configs = []nodewire.Configuration{{Nodes: voters}}
	if s.tip() != nil {
		d.PrimaryID = nodewire.PrimaryID(s.primary.id)
	}
	if n == s.primary {
		d.LeadershipState = "Leader"
	}
	return nodewire.Consensus{Details: d}
}

// post carries out a request that writes. The entry is nil if the service cannot do that now.
func (s *service) post(r *http.Request, body []byte) (out any, e *entry) {
	switch route := r.URL.Path; {
	case r.Method == http.MethodDelete:
		return true, s.add(func(e *entry) { delete(e.rows, path.Base(route)) })
	case strings.HasSuffix(route, ":update"):
		return object{"stateDigest": "00"}, s.add(func(*entry) {})
	case strings.HasSuffix(route, ":ack"):
		return object{}, s.add(func(e *entry) { e.operator = tables.MemberActive })
	}
	var proposal struct{ Actions []action }
	check(json.Unmarshal(testkit.Must(cose.Parse(body)).Payload, &proposal))
	return client.Proposal{State: client.ProposalAccepted}, s.add(func(e *entry) {
		for _, a := range proposal.Actions {
			a.apply(e)
		}
	})
}

type action struct {
	Name string
	Args struct {
		NodeID string `json:"node_id"`
	}
}

func (a action) apply(e *entry) {
	r, known := e.rows[a.Args.NodeID]
	switch {
	case a.Name == "transition_service_to_open":
		openService(e)
	case a.Name == "transition_node_to_trusted" && known:
		r.status = tables.NodeTrusted
		e.rows[r.node.id] = r
	case a.Name == "remove_node" && r.status == tables.NodePending:
		delete(e.rows, r.node.id)
	case a.Name == "remove_node" && known:
		r.status = tables.NodeRetired
		e.rows[r.node.id] = r
	case !slices.Contains([]string{"trigger_snapshot", "remove_node", "transition_node_to_trusted"}, a.Name):
		panic("the model lacks the action " + a.Name)
	}
}
