package provision

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"synod/client"
	"synod/internal/crypto/attest"
)

const (
	// lookTimeout bounds one request to a node.
	lookTimeout = 2 * time.Second
	// muteTimeout is the timeout for a node that did not answer the last request.
	muteTimeout = 200 * time.Millisecond
	// silentAfter is how long a node may answer neither this server nor the primary before it
	// counts as lost.
	silentAfter = 10 * time.Second
	// recoverGrace is how long a recovering node may read its ledger before its silence counts.
	recoverGrace = 10 * time.Minute
	// certificatesEvery is the time between two checks of the certificates, by the clock of
	// Options.
	certificatesEvery = time.Minute
)

// watcher reads the state of one network. Only one goroutine uses it.
type watcher struct {
	network   string
	polling   []client.Option           // see Operator.Polling
	clients   map[string]*client.Client // by address
	trusted   string                    // the certificate that they trust
	notAfter  map[string]time.Time      // of nodes' certificates, by node ID
	refused   map[string]bool           // nodes that the join policy does not allow, by node ID
	drains    map[int]bool              // see NodeView.Drains, by ordinal; it outlasts a missed answer
	evidence  map[string]json.RawMessage
	certsSeen time.Time
	mute      map[int]int            // number of consecutive unanswered requests, by ordinal
	muteSince map[int]time.Time      // time of the first of these requests
	lastError map[int]string         // of the last of these requests
	led       time.Time              // when a primary was last seen; at first, the start of the watcher
	looked    time.Time              // when the last observation ended
	ledgers   map[string]ledgerStart // by node ID
	// ledgerFrom is the entry from which on the running nodes together have the ledger; 0 if unknown.
	ledgerFrom uint64
	kept       map[string]bool // foreign nodes that only members can remove
	operator   bool            // the operator was seen active in an open service
}

func newWatcher(network string) *watcher {
	return &watcher{network: network, clients: map[string]*client.Client{}, notAfter: map[string]time.Time{}, refused: map[string]bool{}, ledgers: map[string]ledgerStart{}, evidence: map[string]json.RawMessage{}, mute: map[int]int{}, drains: map[int]bool{}, kept: map[string]bool{}, muteSince: map[int]time.Time{}, lastError: map[int]string{}, led: time.Now()}
}

func (w *watcher) close() {
	for _, c := range w.clients {
		c.Close()
	}
	clear(w.clients)
}

// client returns a client for a node of the service with this certificate.
func (w *watcher) client(address, certificate string) (*client.Client, error) {
	if w.trusted != certificate {
		w.close()
		w.trusted = certificate
	}
	if c := w.clients[address]; c != nil {
		return c, nil
	}
	c, err := dial(address, certificate, w.polling, client.WithTimeout(lookTimeout), client.WithRetries(0))
	if err != nil {
		return nil, err
	}
	w.clients[address] = c
	return c, nil
}

// closeUnused closes connections to nodes that have ended.
func (w *watcher) closeUnused(nodes []Node) {
	maps.DeleteFunc(w.clients, func(address string, c *client.Client) bool {
		if slices.ContainsFunc(nodes, func(n Node) bool { return n.Alive && n.Address == address }) {
			return false
		}
		c.Close()
		return true
	})
	ended := func(ordinal int) bool {
		return !slices.ContainsFunc(nodes, func(n Node) bool { return n.Alive && n.Ordinal == ordinal })
	}
	maps.DeleteFunc(w.mute, func(ordinal, _ int) bool { return ended(ordinal) })
	maps.DeleteFunc(w.lastError, func(ordinal int, _ string) bool { return ended(ordinal) })
	maps.DeleteFunc(w.drains, func(ordinal int, _ bool) bool { return ended(ordinal) })
}

// consensus has the needed parts of the answer to GET /node/consensus.
type consensus struct {
	Details struct {
		Acks map[string]struct {
			Seqno        uint64 `json:"seqno"`
			LastReceived int64  `json:"last_received_ms"`
		} `json:"acks"`
		Configs []struct {
			Nodes map[string]json.RawMessage `json:"nodes"`
		} `json:"configs"`
		Readers    map[string]json.RawMessage `json:"readers"` // nil on nodes of earlier releases
		Primary    string                     `json:"primary_id"`
		View       uint64                     `json:"current_view"`
		Leadership string                     `json:"leadership_state"`
		Drains     bool                       `json:"drains"` // false on nodes of releases 0.1.0 and 0.2.0
		DiskFull   bool                       `json:"disk_full"`
	} `json:"details"`
}

// serviceCertificateOf returns the certificate of the service that the running nodes belong to.
// This is the certificate of the newest node that created a service, or else the known one.
func serviceCertificateOf(nodes []Node, known string) string {
	for _, n := range slices.Backward(nodes) {
		if n.Alive && n.ServiceCertificate != "" && (n.Kind == KindRecover || known == "") {
			return n.ServiceCertificate
		}
	}
	return known
}

// observe reads the state from all nodes into o. It leaves out what it cannot read. It returns a
// client for the node that reported the state of the network, or nil.
func (w *watcher) observe(ctx context.Context, nodes []Node, known string, o *Observed) *client.Client {
	for _, n := range nodes {
		view := NodeView{Node: n, CertificateNotAfter: w.notAfter[n.NodeID], Refused: w.refused[n.NodeID]}
		w.describeLedger(&view)
		o.Nodes = append(o.Nodes, view)
	}
	w.closeUnused(nodes)
	certificate := serviceCertificateOf(nodes, known)
	if certificate == "" {
		return nil
	}
	w.discountPause()
	defer func() { w.looked = time.Now() }()
	answers := w.askAll(ctx, nodes, certificate)
	for i, n := range nodes {
		o.Nodes[i].Mute, o.Nodes[i].DiskFull = w.muteFor(n, o.Now), answers[n.Ordinal].Details.DiskFull
		o.Nodes[i].Drains, o.Nodes[i].LastError = w.drains[n.Ordinal], w.lastError[n.Ordinal]
	}
	ask, primary := w.choosePrimary(nodes, answers)
	if primary {
		w.led = time.Now()
	}
	o.Leaderless = time.Since(w.led)
	if ask == nil {
		return nil
	}
	c := w.clients[ask.Address]
	if err := w.readNetwork(ctx, c, o); err != nil {
		return nil
	}
	mine := answers[ask.Ordinal]
	for _, config := range mine.Details.Configs {
		o.Service.Voters = slices.Sorted(maps.Keys(config.Nodes))
	}
	if primary {
		o.Service.Primary = ask.NodeID
	}
	o.applyAcks(mine, primary)
	o.applyReaders(mine, primary, answers)
	w.readTip(ctx, c, o)
	return c
}

// discountPause excludes a long pause between two observations from the times without an answer or
// a primary.
func (w *watcher) discountPause() {
	away := time.Since(w.looked)
	if w.looked.IsZero() || away <= 2*idlePause {
		return
	}
	w.led = w.led.Add(away)
	for ordinal, since := range w.muteSince {
		w.muteSince[ordinal] = since.Add(away)
	}
}

// applyAcks records what the answering node, if possible the primary, knows about the others. A
// node is silent if it has answered neither this server nor the primary for silentAfter. A new
// primary may not have heard from a node yet; that does not count as silence.
func (o *Observed) applyAcks(from consensus, primary bool) {
	for i := range o.Nodes {
		n := &o.Nodes[i]
		ack, heard := from.Details.Acks[n.NodeID]
		n.View, n.Seqno = from.Details.View, ack.Seqno
		n.Silent = n.Mute >= silentAfter
		if primary && (n.Address == "" || !heard || ack.LastReceived <= silentAfter.Milliseconds()) {
			n.Silent = false
		}
	}
}

// askAll requests the consensus state of every running node.
func (w *watcher) askAll(ctx context.Context, nodes []Node, certificate string) map[int]consensus {
	var mu sync.Mutex
	var asking sync.WaitGroup
	answers := map[int]consensus{}
	for _, n := range nodes {
		if !n.Alive || n.Address == "" {
			continue
		}
		c, err := w.client(n.Address, certificate)
		if err != nil {
			continue
		}
		mu.Lock()
		patience := lookTimeout
		if w.mute[n.Ordinal] > 0 {
			patience = muteTimeout // it must not delay the others
		}
		mu.Unlock()
		// Goroutines: one request to each node, with a timeout. The caller waits.
		asking.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, patience)
			defer cancel()
			var out consensus
			_, err := c.Get(ctx, "/node/consensus", &out)
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				answers[n.Ordinal], w.mute[n.Ordinal], w.drains[n.Ordinal] = out, 0, out.Details.Drains
				delete(w.lastError, n.Ordinal)
				return
			}
			w.lastError[n.Ordinal] = shortLine(err.Error())
			if w.mute[n.Ordinal]++; w.mute[n.Ordinal] == 1 {
				w.muteSince[n.Ordinal] = time.Now()
			}
		})
	}
	asking.Wait()
	return answers
}

// muteFor returns for how long a running node has not answered.
func (w *watcher) muteFor(n Node, now time.Time) time.Duration {
	switch {
	case !n.Alive, n.Waiting != "":
		return 0
	case n.Kind == KindRecover && n.ServiceCertificate == "": // it is still reading the ledger
		return max(now.Sub(n.StartedAt)-recoverGrace, 0)
	case n.Address == "":
		return now.Sub(n.StartedAt)
	case w.mute[n.Ordinal] > 0:
		return time.Since(w.muteSince[n.Ordinal])
	}
	return 0
}

// anyMute reports whether a running node did not answer the last request.
func (w *watcher) anyMute() bool {
	for _, times := range w.mute {
		if times > 0 {
			return true
		}
	}
	return false
}

// choosePrimary returns the primary with the highest view, or else any node that takes part in
// consensus, if possible a voter.
func (w *watcher) choosePrimary(nodes []Node, answers map[int]consensus) (ask *Node, primary bool) {
	view := uint64(0)
	for i, n := range nodes {
		a, ok := answers[n.Ordinal]
		if !ok || a.Details.Leadership == "None" {
			continue
		}
		leads := a.Details.Leadership == "Leader"
		if ask == nil || ask.Reader && !n.Reader || leads && (!primary || a.Details.View > view) {
			ask, primary, view = &nodes[i], leads, a.Details.View
		}
	}
	return ask, primary
}

type nodeRow struct {
	ID     string `json:"node_id"`
	Status string `json:"status"`
	Reader bool   `json:"reader"`
	Data   struct {
		Network string `json:"network"`
		Ordinal int    `json:"ordinal"`
		Zone    string `json:"zone"`
		Release string `json:"release"`
	} `json:"node_data"`
	Interfaces map[string]struct {
		Address string `json:"published_address"`
	} `json:"rpc_interfaces"`
}

// address returns the first address that the node publishes for clients.
func (r *nodeRow) address() string {
	for _, name := range slices.Sorted(maps.Keys(r.Interfaces)) {
		return r.Interfaces[name].Address
	}
	return ""
}

// readNodeRows reads the rows of nodes. The data of foreign nodes may have any form.
func readNodeRows(ctx context.Context, c *client.Client, path string) ([]nodeRow, error) {
	var out struct {
		Nodes []json.RawMessage `json:"nodes"`
	}
	if _, err := c.Get(ctx, path, &out); err != nil {
		return nil, err
	}
	all := make([]nodeRow, 0, len(out.Nodes))
	for _, text := range out.Nodes {
		var row nodeRow
		if err := json.Unmarshal(text, &row); err != nil {
			row.Data.Network = ""
		}
		all = append(all, row)
	}
	return all, nil
}

// readNetwork reads the state of the service and of its nodes.
func (w *watcher) readNetwork(ctx context.Context, c *client.Client, o *Observed) error {
	network, err := c.Network(ctx)
	if err != nil {
		return err
	}
	all, err := readNodeRows(ctx, c, "/node/network/nodes")
	if err != nil {
		return err
	}
	removable, err := readNodeRows(ctx, c, "/node/network/removable_nodes")
	if err != nil {
		return err
	}
	notAfter, err := expiryOf(network.ServiceCertificate)
	if err != nil {
		return err
	}
	o.Service.Known, o.Service.Status, o.Service.Certificate, o.Service.NotAfter = true, network.ServiceStatus, network.ServiceCertificate, notAfter
	o.matchNodes(w.network, all, removable)
	for i, f := range o.Foreign {
		o.Foreign[i].Kept = w.kept[f.ID]
	}
	return nil
}

// matchNodes adds the network's data to the driver's nodes. Rows without such a node become Lost if
// they belong to this server, and Foreign otherwise. A node can write anything into its own row, so
// only the driver's IDs prove that a node belongs to this server.
func (o *Observed) matchNodes(network string, all, removable []nodeRow) {
	for _, row := range all {
		gone := slices.ContainsFunc(removable, func(r nodeRow) bool { return r.ID == row.ID })
		i := slices.IndexFunc(o.Nodes, func(n NodeView) bool { return n.NodeID == row.ID })
		ours, retired := strings.EqualFold(row.Data.Network, network), row.Status == "Retired"
		switch {
		case i >= 0:
			o.Nodes[i].Status, o.Nodes[i].Removable = row.Status, gone
			o.Nodes[i].Reader = o.Nodes[i].Reader || row.Reader
		case ours && !retired && o.isStarting(row):
			// It may have joined after the driver was asked. The next observation shows it.
		case ours && (retired || !o.claimsUsedOrdinal(row)):
			o.Lost = append(o.Lost, NodeView{
				Node:   Node{Ordinal: row.Data.Ordinal, NodeID: row.ID, Zone: row.Data.Zone, Release: row.Data.Release, Reader: row.Reader, Why: "nothing is left of it"},
				Status: row.Status, Removable: gone,
			})
		case !retired:
			o.Foreign = append(o.Foreign, foreign{ID: row.ID, Status: row.Status, Address: row.address()})
		}
	}
}

func expiryOf(certPEM string) (time.Time, error) {
	block, _ := pem.Decode([]byte(certPEM))
	if block == nil {
		return time.Time{}, errors.New("service certificate: not PEM")
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return time.Time{}, fmt.Errorf("service certificate: %w", err)
	}
	return cert.NotAfter, nil
}

// readTip reads the last committed transaction, for the primary's Seqno.
func (w *watcher) readTip(ctx context.Context, c *client.Client, o *Observed) {
	resp, err := c.Get(ctx, "/node/commit", nil)
	if err != nil {
		return
	}
	var out struct {
		ID string `json:"transaction_id"`
	}
	var view, seqno uint64
	if json.Unmarshal(resp.Body, &out) != nil {
		return
	}
	if _, err := fmt.Sscanf(out.ID, "%d.%d", &view, &seqno); err != nil {
		return
	}
	for i := range o.Nodes {
		if o.Nodes[i].NodeID == o.Service.Primary {
			o.Nodes[i].Seqno = seqno
		}
	}
}

// readCertificates reads the expiry of the nodes' certificates, at most once in certificatesEvery
// unless one is unknown. It also reads the evidence of new nodes. It leaves out nodes that did not
// answer: waiting for them would count as a pause between two observations, and they would never
// become silent.
func (w *watcher) readCertificates(ctx context.Context, o *Observed) {
	now := o.Now
	missing := slices.ContainsFunc(o.Nodes, func(n NodeView) bool {
		return n.Alive && n.Status == "Trusted" && w.mute[n.Ordinal] == 0 && (n.Serves || slices.Contains(o.Service.Voters, n.NodeID)) && n.CertificateNotAfter.IsZero()
	})
	if since := now.Sub(w.certsSeen); !missing && since >= 0 && since < certificatesEvery {
		return
	}
	w.certsSeen = now
	for i := range o.Nodes {
		n := &o.Nodes[i]
		c := w.clients[n.Address]
		if c == nil || !n.Alive || n.Status != "Trusted" || n.Silent || w.mute[n.Ordinal] > 0 {
			continue
		}
		var out struct {
			Synod struct {
				Certificates struct {
					Node time.Time `json:"node_not_after"`
				} `json:"certificates"`
				Allowed *bool `json:"allowed_to_join"` // nil on nodes of earlier releases
			} `json:"synod"`
		}
		if _, err := c.Get(ctx, "/node/metrics", &out); err == nil {
			w.notAfter[n.NodeID] = out.Synod.Certificates.Node
			n.CertificateNotAfter = out.Synod.Certificates.Node
			w.refused[n.NodeID] = out.Synod.Allowed != nil && !*out.Synod.Allowed
			n.Refused = w.refused[n.NodeID]
		}
		if w.evidence[n.NodeID] == nil {
			if resp, err := c.Get(ctx, "/node/quotes/self", nil); err == nil {
				w.evidence[n.NodeID] = resp.Body
			}
		}
	}
}

// readMembers reads the members and their recovery shares. Plan needs them only until the service
// is open.
func (w *watcher) readMembers(ctx context.Context, c *client.Client, op *Operator, o *Observed) error {
	if o.Service.Status == "Open" && w.operator {
		o.Operator = "Active"
		return nil
	}
	all, err := c.Members(ctx)
	if err != nil {
		return err
	}
	for _, m := range all {
		if m.ID == op.ID() {
			o.Operator = m.Status
		}
		if m.PublicEncryptionKey != "" && m.RecoveryRole != "NonParticipant" {
			o.Service.Holders++
			o.Service.OperatorHolds = o.Service.OperatorHolds || m.ID == op.ID()
			if m.Status == "Active" {
				o.Service.ActiveHolders++
			}
		}
	}
	w.operator = o.Service.Status == "Open" && o.Operator == "Active"
	var info struct {
		Configuration struct {
			Threshold int `json:"recoveryThreshold"`
		} `json:"configuration"`
	}
	if err := c.Governance(ctx, "service/info", &info); err != nil {
		return err
	}
	o.Service.Threshold = info.Configuration.Threshold
	if o.Service.Status != "WaitingForRecoveryShares" && o.Service.Status != "Recovering" {
		return nil
	}
	recovery, err := c.Recovery(ctx)
	if err != nil {
		return err
	}
	o.Service.ShareSent, o.Service.Resumes = recovery.Members[op.ID()], recovery.Resumed
	return nil
}

// readPolicy reads the join policy if nodes have to change their release.
func (w *watcher) readPolicy(ctx context.Context, c *client.Client, op *Operator, o *Observed) error {
	other := slices.ContainsFunc(o.Nodes, func(n NodeView) bool { return n.Status == "Trusted" && n.Release != o.Target })
	if !other && !o.Upgrading {
		return nil
	}
	var policy attest.Policy
	if err := c.Governance(ctx, "service/join-policy", &policy); err != nil {
		return err
	}
	if o.Service.Allowed = codeOf(&policy); o.Service.Allowed.has(o.TargetCode) {
		return nil
	}
	open, err := op.open(ctx, c)
	if err != nil {
		return err
	}
	_, o.Approving = open[approveAction+" "+o.Target]
	return nil
}

// approveAction is the action of the managed constitution that lets a release join.
const approveAction = "approve_release"

// primaryAddress returns the address of the primary for clients, or "" if there is none.
func (o *Observed) primaryAddress() string {
	for _, n := range o.Nodes {
		if n.NodeID == o.Service.Primary && n.Alive {
			return n.Address
		}
	}
	return ""
}

// joinAddress returns the address of the primary for joining nodes, or "" if there is none.
func (o *Observed) joinAddress() string {
	for _, n := range o.Nodes {
		if n.NodeID == o.Service.Primary && n.Alive {
			return cmp.Or(n.JoinAddress, n.Address)
		}
	}
	return ""
}
