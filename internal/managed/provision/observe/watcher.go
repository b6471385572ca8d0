package observe

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"synod/client"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/plan"
	"synod/internal/node/nodewire"
	"synod/internal/node/nodewire/headroom"
	"synod/internal/store/tables"
)

const (
	// requestTimeout bounds one request to a node.
	requestTimeout = 2 * time.Second
	// retryTimeout is the timeout for a node that did not respond to the last request.
	retryTimeout = 200 * time.Millisecond
	// emulatedTimeout replaces both for an emulated node, whose TLS handshake alone can take longer.
	emulatedTimeout = 10 * time.Second
	// IdleInterval is the time between two observations of a network in its desired state.
	IdleInterval = 2 * time.Second
	// machinesEvery is the time between two requests for the list of machines.
	machinesEvery = 10 * time.Second
	// certificatesEvery is the time between two checks of the certificates, by the clock of
	// the observations.
	certificatesEvery = time.Minute
)

// Watcher reads the state of one network. Only one goroutine uses it.
type Watcher struct {
	network     string
	op          *member.Operator
	clients     map[string]*client.Client // by address
	trusted     string                    // the certificate that they trust
	notAfter    map[string]time.Time      // of nodes' certificates, by node ID
	hosts       map[string][]string       // in these certificates
	refused     map[string]bool           // nodes that the join policy does not allow, by node ID
	evidence    map[string]json.RawMessage
	certsSeen   time.Time
	endingRead  time.Time
	missed      map[int]int            // number of consecutive requests without a response, by ordinal
	missedSince map[int]time.Time      // time of the first of these requests
	lastError   map[int]string         // of the last of these requests
	led         time.Time              // when a primary was last seen; at first, the start of the watcher
	commits     time.Time              // since when each response has shown that the network commits; zero if the last has not
	observed    time.Time              // when the last observation ended
	work        map[int]*work          // of nodes that do not serve yet, by ordinal
	ledgers     map[string]ledgerStart // by node ID
	lastReports map[string]lastReport  // by node ID
	// ledgerFrom is the entry from which on the running nodes together have the ledger; 0 if unknown.
	ledgerFrom     uint64
	kept           map[string]bool // foreign nodes that only members can remove
	membersAt      time.Time       // when the members were last read
	operatorActive bool            // the operator member was seen active in an open service

	clock   clockState
	trust   trustState
	keepers keepersState
	sealing sealingState

	machines     []driver.Machine
	machinesSeen time.Time
	spaceSeen    time.Time         // when all nodes were last found to have free space
	sizes        []headroom.Sample // of the last day, the oldest first
}

// NewWatcher returns a watcher for the network with this name.
func NewWatcher(network string, op *member.Operator) *Watcher {
	return &Watcher{
		network: network, op: op, led: time.Now(), clock: newClockState(),
		clients: map[string]*client.Client{}, notAfter: map[string]time.Time{}, refused: map[string]bool{}, ledgers: map[string]ledgerStart{},
		hosts:    map[string][]string{},
		evidence: map[string]json.RawMessage{}, missed: map[int]int{}, kept: map[string]bool{},
		missedSince: map[int]time.Time{}, lastError: map[int]string{}, work: map[int]*work{}, lastReports: map[string]lastReport{},
	}
}

// Close closes the connections to the nodes. The next observation opens new ones.
func (w *Watcher) Close() {
	for _, c := range w.clients {
		c.Close()
	}
	clear(w.clients)
}

// client returns a client for a node of the service with this certificate.
func (w *Watcher) client(address, certificate string, timeout time.Duration) (*client.Client, error) {
	if w.trusted != certificate {
		w.Close()
		w.trusted = certificate
	}
	if c := w.clients[address]; c != nil {
		return c, nil
	}
	c, err := w.op.Dial(address, certificate, client.WithTimeout(timeout), client.WithRetries(0))
	if err != nil {
		return nil, err
	}
	w.clients[address] = c
	return c, nil
}

// closeUnused closes connections to nodes that have ended.
func (w *Watcher) closeUnused(nodes []driver.Node) {
	maps.DeleteFunc(w.clients, func(address string, c *client.Client) bool {
		if slices.ContainsFunc(nodes, func(n driver.Node) bool { return n.Alive && n.Address == address }) {
			return false
		}
		c.Close()
		return true
	})
	ended := func(ordinal int) bool {
		return !slices.ContainsFunc(nodes, func(n driver.Node) bool { return n.Alive && n.Ordinal == ordinal })
	}
	maps.DeleteFunc(w.missed, func(ordinal, _ int) bool { return ended(ordinal) })
	maps.DeleteFunc(w.lastError, func(ordinal int, _ string) bool { return ended(ordinal) })
}

// serviceCertificateOf returns the certificate of the service that the running nodes belong to.
// This is the certificate of the newest node that created a service, or else the known one.
func serviceCertificateOf(nodes []driver.Node, known string) string {
	for _, n := range slices.Backward(nodes) {
		if n.Alive && n.ServiceCertificate != "" && (n.Kind == driver.KindRecover || known == "") {
			return n.ServiceCertificate
		}
	}
	return known
}

// Observe asks the nodes in o.Nodes, and adds their state to o. It leaves out what it cannot read. It returns a
// client for the node that reported the state of the network, or nil.
func (w *Watcher) Observe(ctx context.Context, known string, o *plan.Observed) *client.Client {
	nodes := make([]driver.Node, len(o.Nodes))
	for i := range o.Nodes {
		n := &o.Nodes[i]
		nodes[i] = n.Node
		n.CertificateNotBefore, n.CertificateNotAfter = w.clock.notBefore[n.NodeID], w.notAfter[n.NodeID]
		n.Refused = w.refused[n.NodeID]
		n.Hosts = w.hosts[n.NodeID]
		w.describeLedger(n)
		w.describeWork(n, o.Now)
	}
	w.clock.correctStarts(o)
	w.closeUnused(nodes)
	certificate := serviceCertificateOf(nodes, known)
	if certificate == "" {
		return nil
	}
	w.discountPause()
	defer func() { w.observed = time.Now() }()
	responses := w.askAll(ctx, nodes, certificate)
	for i, n := range nodes {
		o.Nodes[i].Unresponsive, o.Nodes[i].DiskFull = w.unresponsiveFor(o.Nodes[i], o.Now), responses[n.Ordinal].Details.DiskFull
		o.Nodes[i].LastError, o.Nodes[i].Missed = w.lastError[n.Ordinal], w.missed[n.Ordinal]
	}
	ask, primary := w.choosePrimary(nodes, responses)
	if primary {
		w.led = time.Now()
	}
	o.Leaderless = time.Since(w.led)
	if ask == nil {
		w.commits = time.Time{}
		return nil
	}
	c := w.clients[ask.Address]
	if err := w.readNetwork(ctx, c, o); err != nil {
		return nil
	}
	mine := responses[ask.Ordinal]
	o.Service.WritesWait = mine.Details.WritesWait
	for _, config := range mine.Details.Configs {
		o.Service.Voters = slices.Sorted(maps.Keys(config.Nodes))
	}
	if primary {
		o.Service.Primary = ask.NodeID
	}
	applyAcks(o, mine, primary)
	w.timeStalls(o, mine.Details)
	applyReaders(o, mine, primary, responses)
	w.readTip(ctx, c, o)
	return c
}

// discountPause excludes a long pause between two observations from the times without a response or
// a primary.
func (w *Watcher) discountPause() {
	away := time.Since(w.observed)
	if w.observed.IsZero() || away <= 2*IdleInterval {
		return
	}
	w.led = w.led.Add(away)
	if !w.commits.IsZero() { // this server may have waited for the same disk
		w.commits = w.commits.Add(away)
	}
	for ordinal, since := range w.missedSince {
		w.missedSince[ordinal] = since.Add(away)
	}
}

// applyAcks records what the responding node, if possible the primary, knows about the others. A
// node is silent if it has responded to neither this server nor the primary for plan.SilentAfter. A new
// primary may not have heard from a node yet; that does not count as silence.
func applyAcks(o *plan.Observed, from nodewire.Consensus, primary bool) {
	for i := range o.Nodes {
		n := &o.Nodes[i]
		ack, heard := from.Details.Acks[n.NodeID]
		n.View, n.Seqno = uint64(from.Details.CurrentView), uint64(ack.Seqno)
		// A node that is gone, or that still fetches a snapshot to join, stores nothing either.
		responds := n.Missed == 0 || from.Details.Responds(n.NodeID)
		learns := (n.Reader || n.Status == tables.NodeTrusted) && ack.Seqno > 0
		n.Stalled = from.Details.Stalled(n.NodeID) && n.Alive && responds && (learns || slices.Contains(o.Service.Voters, n.NodeID))
		n.Silent = n.Unresponsive >= plan.SilentAfter
		if primary && (n.Address == "" || !heard || ack.LastReceivedMS <= plan.SilentAfter.Milliseconds()) {
			n.Silent = false
		}
	}
}

// timeStalls leaves out the time in which the network could not commit. Disks that hang together return one
// by one, and the last of them is no worse than the others.
func (w *Watcher) timeStalls(o *plan.Observed, from nodewire.ConsensusDetails) {
	if !o.Commits() {
		w.commits = time.Time{}
		return
	}
	if w.commits.IsZero() {
		w.commits = time.Now()
	}
	for i, n := range o.Nodes {
		// Only a response tells of a full disk, so one missed request must not replace such a node.
		if n.Stalled && (n.Missed == 0 || n.Unresponsive >= plan.SilentAfter) {
			o.Nodes[i].StalledAlone = min(time.Duration(from.StalledMS[n.NodeID])*time.Millisecond, time.Since(w.commits))
		}
	}
}

// askAll requests the consensus state of every running node.
func (w *Watcher) askAll(ctx context.Context, nodes []driver.Node, certificate string) map[int]nodewire.Consensus {
	var mu sync.Mutex
	var asking sync.WaitGroup
	responses := map[int]nodewire.Consensus{}
	for _, n := range nodes {
		if !n.Alive || n.Address == "" {
			continue
		}
		timeout, retry := requestTimeout, retryTimeout
		if n.Emulated {
			timeout, retry = emulatedTimeout, emulatedTimeout
		}
		c, err := w.client(n.Address, certificate, timeout)
		if err != nil {
			continue
		}
		mu.Lock()
		if w.missed[n.Ordinal] > 0 {
			timeout = retry // it must not delay the others
		}
		mu.Unlock()
		// Goroutines: one request to each node, with a timeout. The caller waits.
		asking.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			var out nodewire.Consensus
			_, err := c.Get(ctx, "/node/consensus", &out)
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				responses[n.Ordinal], w.missed[n.Ordinal] = out, 0
				delete(w.lastError, n.Ordinal)
				return
			}
			w.lastError[n.Ordinal] = driver.ShortLine(err.Error())
			if w.missed[n.Ordinal]++; w.missed[n.Ordinal] == 1 {
				w.missedSince[n.Ordinal] = time.Now()
			}
		})
	}
	asking.Wait()
	return responses
}

// unresponsiveFor returns for how long a running node has neither responded nor shown progress.
func (w *Watcher) unresponsiveFor(n plan.NodeView, now time.Time) time.Duration {
	switch {
	case !n.Alive, n.Waiting != "":
		return 0
	case n.Kind == driver.KindRecover && n.ServiceCertificate == "": // it is still reading the ledger
		return max(n.Quiet(now)-plan.RecoverGrace, 0)
	case n.Address == "":
		return n.Quiet(now)
	case w.missed[n.Ordinal] == 0:
		return 0
	case n.ProgressAt.IsZero():
		return time.Since(w.missedSince[n.Ordinal])
	}
	return min(time.Since(w.missedSince[n.Ordinal]), n.Quiet(now))
}

// AnyUnresponsive reports whether a running node did not respond to the last request.
func (w *Watcher) AnyUnresponsive() bool {
	for _, times := range w.missed {
		if times > 0 {
			return true
		}
	}
	return false
}

// choosePrimary returns the primary with the highest view, or else any node that takes part in
// consensus, if possible a voter.
func (w *Watcher) choosePrimary(nodes []driver.Node, responses map[int]nodewire.Consensus) (ask *driver.Node, primary bool) {
	view := uint64(0)
	for i, n := range nodes {
		a, ok := responses[n.Ordinal]
		if !ok || a.Details.LeadershipState == "None" {
			continue
		}
		leads := a.Details.LeadershipState == "Leader"
		if ask == nil || ask.Reader && !n.Reader || leads && (!primary || uint64(a.Details.CurrentView) > view) {
			ask, primary, view = &nodes[i], leads, uint64(a.Details.CurrentView)
		}
	}
	return ask, primary
}

// readTip reads the last committed transaction, for the primary's Seqno.
func (w *Watcher) readTip(ctx context.Context, c *client.Client, o *plan.Observed) {
	commit, err := nodewire.ReadCommit(ctx, c.Get)
	if err != nil {
		return
	}
	for i := range o.Nodes {
		if o.Nodes[i].NodeID == o.Service.Primary {
			o.Nodes[i].Seqno = uint64(commit.SeqNo)
		}
	}
}

// ReadCertificates reads the expiry of the nodes' certificates, at most once in certificatesEvery
// unless one is unknown. It also reads the evidence of new nodes. It leaves out nodes that did not
// respond: waiting for them would count as a pause between two observations, and they would never
// become silent.
func (w *Watcher) ReadCertificates(ctx context.Context, o *plan.Observed) {
	now := o.Now
	missing := slices.ContainsFunc(o.Nodes, func(n plan.NodeView) bool {
		return n.Alive && n.Status == tables.NodeTrusted && w.missed[n.Ordinal] == 0 && (n.Serves || slices.Contains(o.Service.Voters, n.NodeID)) && n.CertificateNotAfter.IsZero()
	})
	shortLived := o.Lifetimes.Node != 0
	if since := now.Sub(w.certsSeen); !missing && !shortLived && since >= 0 && since < certificatesEvery {
		return
	}
	w.certsSeen = now
	for i := range o.Nodes {
		n := &o.Nodes[i]
		c := w.clients[n.Address]
		if c == nil || !n.Alive || n.Status != tables.NodeTrusted || n.Silent || w.missed[n.Ordinal] > 0 {
			continue
		}
		var out nodewire.Metrics
		if _, err := c.Get(ctx, "/node/metrics", &out); err == nil {
			w.readCertificate(ctx, c, n, out.Synod.Certificates.NodeNotAfter)
			w.notAfter[n.NodeID] = out.Synod.Certificates.NodeNotAfter
			n.CertificateNotAfter = out.Synod.Certificates.NodeNotAfter
			w.refused[n.NodeID] = out.Synod.AllowedToJoin != nil && !*out.Synod.AllowedToJoin
			n.Refused = w.refused[n.NodeID]
		}
		if w.evidence[n.NodeID] == nil {
			if resp, err := c.Get(ctx, "/node/quotes/self", nil); err == nil {
				w.evidence[n.NodeID] = resp.Body
			}
		}
	}
}

// applyReaders records which read replicas serve. from is the response of the node that describes the
// network. A read replica also counts as silent if it responds to this server, but has lost the primary.
func applyReaders(o *plan.Observed, from nodewire.Consensus, primary bool, responses map[int]nodewire.Consensus) {
	if from.Details.ReadReplicas != nil {
		o.Service.Readers = slices.AppendSeq([]string{}, maps.Keys(from.Details.ReadReplicas))
	}
	for i := range o.Nodes {
		n := &o.Nodes[i]
		own, responded := responses[n.Ordinal]
		if !n.Reader || !responded || !slices.Contains(o.Service.Readers, n.NodeID) {
			continue
		}
		n.Serves = own.Details.PrimaryID != ""
		n.Silent = !n.Serves && primary && from.Details.Acks[n.NodeID].LastReceivedMS > plan.SilentAfter.Milliseconds()
	}
}

// ForgetCertificates makes the next ReadCertificates ask the nodes again.
func (w *Watcher) ForgetCertificates() { w.certsSeen = time.Time{} }

// ReadMachines adds the driver's machines to o. It keeps the last list after an error, because no
// repair needs the machines. network is the driver's name for the network.
func (w *Watcher) ReadMachines(ctx context.Context, d driver.Driver, network string, o *plan.Observed) error {
	o.Machines = w.machines
	spreading, ok := d.(driver.Spreading)
	if !ok || o.Now.Sub(w.machinesSeen).Abs() < machinesEvery {
		return nil
	}
	w.machinesSeen = o.Now
	all, err := spreading.Machines(ctx, network)
	if err == nil {
		w.machines, o.Machines = all, all
	}
	return err
}
