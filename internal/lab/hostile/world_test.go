package hostile

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"synod"
	"synod/app"
	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/node"
	"synod/internal/node/config"
	"synod/internal/node/custody"
	"synod/internal/node/tee"
)

// world is the state of one seed. It belongs to one goroutine.
type world struct {
	*lab
	dir         string
	waitLimit   time.Duration   // how long the host waits for what may never happen
	application func() *app.App // returns nil for JavaScript

	keys        *preparedkeys.Supply // for its nodes, also those of its history
	nodes       []*process
	relays      []*relay
	disks       []*disk // copies that the host has made, oldest first
	disksBefore int     // their number when the last round began
	forged      []file  // snapshots that the host has forged, and has recorded in a ledger
	rerouted    bool    // an address may lead to another node

	members members
	host    *knowledge
	oracle  *oracle

	trace   []string
	reached map[string]bool // what has succeeded; a search in which nothing does proves nothing
}

func (l *lab) newWorld(waitLimit time.Duration) *world {
	return &world{lab: l, dir: testkit.Must(os.MkdirTemp(l.dir, "world")), waitLimit: waitLimit, application: application, keys: preparedkeys.NewSupply(), host: newKnowledge(l), oracle: &oracle{}, reached: map[string]bool{}}
}

// fork returns a world that continues after one that has ended.
func (w *world) fork(waitLimit time.Duration) *world {
	next := w.newWorld(waitLimit)
	next.disks, next.members, next.host, next.oracle = slices.Clone(w.disks), w.members, w.host.clone(), w.oracle.clone()
	next.members.at = nil
	next.keys = w.keys.Fork() // the host may know the key of an earlier node
	return next
}

func (w *world) logf(format string, args ...any) {
	w.trace = append(w.trace, fmt.Sprintf(format, args...))
}

// succeeds notes the result of a step.
func (w *world) succeeds(what string, err error) bool {
	if err != nil {
		w.logf("    not: %s: %.300s", what, err)
		return false
	}
	w.logf("    %s", what)
	w.reached[what] = true
	return true
}

// end stops all nodes, and lets the host read what they have left.
func (w *world) end() {
	for _, p := range w.nodes {
		p.cancel()
	}
	for _, p := range w.nodes {
		<-p.ended
	}
	w.observe()
	check(os.RemoveAll(w.dir))
}

func (w *world) addRelay() *relay {
	r := newRelay()
	w.relays = append(w.relays, r)
	return r
}

func (w *world) closeRelays() {
	for _, r := range w.relays {
		r.close()
	}
}

// longWait is the multiple of the waitLimit for what only a slow machine delays.
const longWait = 60

// waits polls until done is true, the node ends, or the limit has passed.
func (p *process) waits(limit time.Duration, done func() bool) error {
	late := time.NewTimer(limit)
	defer late.Stop()
	for pause := 2 * time.Millisecond; !done(); pause = min(pause*3/2, 100*time.Millisecond) {
		select {
		case <-p.ended:
			return fmt.Errorf("the node has ended: %w", p.err)
		case <-late.C:
			return fmt.Errorf("not within %s", limit)
		case <-time.After(pause):
		}
	}
	return nil
}

func (w *world) soon(p *process, done func() bool) error { return p.waits(w.waitLimit, done) }

func (w *world) surely(p *process, done func() bool) error {
	return p.waits(longWait*w.waitLimit, done)
}

// settle waits for the commit of all that a primary has ordered.
func (w *world) settle(p *process) error {
	last := p.Replica().Ordered()
	return w.surely(p, func() bool { return !p.Replica().Role().Leading || p.Replica().Committed().SeqNo >= last })
}

// process is a node.
type process struct {
	*node.Node
	id      synod.NodeID
	dir     string
	machine machine
	guest   guest         // nil on a virtual machine
	gate    *custody.Gate // for the oracle, and for the host of a virtual node
	log     syncBuffer

	dataFile *string // has its node_data; nil if there is none

	clients, peers *relay // its published addresses
	peerAddress    string // the bound one

	applicants map[machine]*applicant // of a first node: a service refuses the keys that it has retired
	from       *disk                  // of a first node: what it began with
	previous   string                 // of a first node: the certificate that the host has named
	resumes    bool                   // of a first node: the host also asks it to drop the ceiling
	primary    *process               // of a joining node: whom it asked
	stalled    bool                   // it has never heard a peer
	early      bool                   // it has joined before its service was open
	fed        bool                   // the host has spoken to it as a peer
	exposed    bool                   // the service's key has been on a refused machine, and this node must know that

	cancel func()
	ended  chan struct{}
	err    error // after ended
}

func (p *process) runs() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

func (p *process) isOpen() bool {
	select {
	case <-p.Opened():
		return true
	default:
		return false
	}
}

func (p *process) path(name string) string { return filepath.Join(p.dir, name) }

func (p *process) write(name string, content []byte) string {
	check(os.MkdirAll(filepath.Dir(p.path(name)), 0o700))
	check(os.WriteFile(p.path(name), content, 0o600))
	return p.path(name)
}

// newest returns the last node that runs and fits, or nil.
func (w *world) newest(fits func(*process) bool) *process {
	for _, p := range slices.Backward(w.nodes) {
		if p.runs() && fits(p) {
			return p
		}
	}
	return nil
}

func isFirst(p *process) bool { return p.primary == nil }

// newProcess returns a node with an empty directory, before its start.
func (w *world) newProcess(m machine) *process {
	p := &process{dir: testkit.Must(os.MkdirTemp(w.dir, "node")), machine: m, guest: w.guest(m), clients: newRelay(), peers: newRelay(), ended: make(chan struct{}), applicants: map[machine]*applicant{}}
	p.exposed = !m.accepted()
	w.relays = append(w.relays, p.clients, p.peers)
	return p
}

// start runs a node with a command.
func (w *world) start(p *process, command object) error {
	itf := func(authority string) object {
		return object{"bind_address": "127.0.0.1:0", "published_address": p.clients.address(), "endorsement": object{"authority": authority}}
	}
	command = maps.Clone(command)
	command["service_certificate_file"] = p.path("service.pem")
	cfg := testkit.Must(config.Parse(testkit.Must(json.Marshal(object{
		"command": command, "node_data_json_file": p.dataFile, "attestation": object{"allow_virtual_nodes": p.resumes, "snp_endorsements_cache_directory": p.path("endorsements")},
		"network": object{
			"node_to_node_interface": object{"bind_address": "127.0.0.1:0", "published_address": p.peers.address()},
			"rpc_interfaces":         object{"main": itf("Service"), "self": itf("Node")},
		},
		"ledger": object{"directory": p.path("ledger"), "fetch_missing_files": false}, "snapshots": object{"directory": p.path("snapshots")},
		"consensus":         object{"election_timeout": fmt.Sprintf("%dms", w.waitLimit.Milliseconds()/2), "message_timeout": "50ms"},
		"ledger_signatures": object{"delay": "10ms"},
		"node_certificate":  object{"curve_id": "Secp256R1", "initial_validity_days": 2},
		"output_files": object{
			"node_certificate_file": p.path("node.pem"), "pid_file": p.path("node.pid"),
			"node_to_node_address_file": p.path("peer.json"), "sealed_ledger_secret_location": p.path("sealed"),
		},
	}))))
	options := node.Options{Config: cfg, App: w.application(), Logger: slog.New(slog.NewTextHandler(&p.log, nil)), Version: "test", Machine: tee.Virtual(), KeysOfTest: w.keys.Next}
	if options.Machine.Roots = w.root; p.guest != nil {
		options.Machine = p.guest.Machine()
		p.guest.Configure(&cfg.Attestation)
	} else {
		options.Machine.VirtualDir = p.dir
	}
	var err error
	if p.Node, err = node.Start(options); err != nil {
		w.host.read(append(p.log.take(), err.Error()...))
		return err
	}
	p.gate = gateOf(p.Node)
	p.id = identity.NodeIDOf(p.gate.PublicKey())
	var bound map[string]string
	check(json.Unmarshal(testkit.Must(os.ReadFile(p.path("peer.json"))), &bound))
	p.peerAddress = slices.Collect(maps.Values(bound))[0]
	if p.clients.route(p.Address("main")); !p.stalled {
		p.peers.route(p.peerAddress)
	}
	ctx, cancel := context.WithCancel(context.Background())
	p.cancel = cancel
	go func() {
		p.err = p.Run(ctx)
		p.clients.route("") // others may get its ports
		p.peers.route("")
		close(p.ended)
	}()
	w.nodes = append(w.nodes, p)
	return nil
}

// application stores private values.
func application() *app.App {
	a := app.New("vault")
	a.Post("/value", func(c *app.Context) error {
		c.Tx().Put("values", []byte("newest"), c.Request.Body)
		return nil
	}, app.NoAuth)
	return a
}

// call is a request of the host. as may be nil. The status is 0 without a response.
func (w *world) call(p *process, as *applicant, method, path string, body []byte) (status int, response []byte) {
	settings := &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.CurveP256}} //nolint:gosec // the host knows its nodes
	if as != nil {
		settings.Certificates = []tls.Certificate{as.tls}
	}
	ctx, cancel := context.WithTimeout(context.Background(), longWait*w.waitLimit)
	defer cancel()
	request := testkit.Must(http.NewRequestWithContext(ctx, method, "https://"+p.Address("self")+path, bytes.NewReader(body)))
	request.Header.Set("content-type", "application/json")
	if !p.runs() { // its port may be another's by now
		return 0, nil
	}
	reply, err := (&http.Transport{TLSClientConfig: settings, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return 0, []byte(err.Error())
	}
	defer func() { _ = reply.Body.Close() }()
	response, _ = io.ReadAll(reply.Body) // a part is knowledge too
	w.host.read(response)
	return reply.StatusCode, response
}

// with calls f with a client that has pinned the node's service.
func (w *world) with(p *process, f func(context.Context, *client.Client) error) error {
	if !p.runs() {
		return fmt.Errorf("the node has ended: %w", p.err)
	}
	c := testkit.Must(client.Dial("https://"+p.Address("main"), client.WithServiceCertificate([]byte(p.ServiceCertificate())), client.WithRetries(0)))
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), longWait*w.waitLimit)
	defer cancel()
	err := f(ctx, c)
	if err != nil {
		w.host.read([]byte(err.Error()))
	}
	return err
}

// pass has the first person propose, and all vote, until the proposal is accepted and committed.
func (w *world) pass(p *process, by []*person, actions ...client.Action) error {
	return w.with(p, func(ctx context.Context, c *client.Client) error {
		proposal, err := client.NewMember(c, by[0].signer).Propose(ctx, testkit.Must(client.ProposalBody(actions...)))
		for _, voter := range by {
			if err == nil && proposal.State == client.ProposalOpen {
				proposal, err = client.NewMember(c, voter.signer).Vote(ctx, proposal.ID, client.BallotFor)
			}
		}
		if err != nil {
			return err
		}
		if proposal.State != client.ProposalAccepted {
			return fmt.Errorf("the proposal is %s", proposal.State)
		}
		return w.settle(p)
	})
}

// relay is an address whose connections the host passes on as it likes. At first it stalls them.
type relay struct {
	listener net.Listener
	done     sync.WaitGroup

	mu    sync.Mutex
	to    string     // guarded by mu
	conns []net.Conn // guarded by mu
}

func newRelay() *relay {
	r := &relay{listener: testkit.Must((&net.ListenConfig{}).Listen(context.Background(), "tcp", "127.0.0.1:0"))}
	r.done.Go(func() {
		for {
			in, err := r.listener.Accept()
			if err != nil {
				r.route("")
				return
			}
			r.pass(in)
		}
	})
	return r
}

func (r *relay) address() string { return r.listener.Addr().String() }

func (r *relay) pass(in net.Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.to == "" { // closing costs no descriptor, and tells a node no more than silence
		_ = in.Close()
		return
	}
	out, err := (&net.Dialer{}).DialContext(context.Background(), "tcp", r.to)
	if err != nil {
		_ = in.Close()
		return
	}
	r.conns = append(r.conns, in, out)
	for from, to := range map[net.Conn]net.Conn{in: out, out: in} {
		r.done.Go(func() {
			_, _ = io.Copy(to, from)
			_ = to.Close()
		})
	}
}

// route ends all connections. Later ones go to an address, or nowhere if it is "".
func (r *relay) route(to string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.conns {
		_ = c.Close()
	}
	r.to, r.conns = to, nil
}

func (r *relay) close() {
	_ = r.listener.Close()
	r.done.Wait()
}

type syncBuffer struct {
	mu    sync.Mutex
	text  []byte
	taken int
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.text = append(b.text, p...)
	return len(p), nil
}

// take returns what was written since the last call.
func (b *syncBuffer) take() []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	text := slices.Clone(b.text[b.taken:])
	b.taken = len(b.text)
	return text
}

func (b *syncBuffer) has(text string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return bytes.Contains(b.text, []byte(text))
}
