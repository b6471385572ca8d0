package bench

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"synod/client"
	"synod/constitutions"
	"synod/internal/base/ctxtime"
	"synod/internal/crypto/identity"
	"synod/internal/ledgerapp/wire"
	"synod/internal/net/transport"
	"synod/internal/node/tee"
)

// Plan describes a service to start.
type Plan struct {
	Binary  string // binary of the nodes
	Dir     string // each node has its own directory below it
	Nodes   int
	Readers int             // nodes that do not vote, after the others
	Delay   time.Duration   // of the links between nodes, in each direction
	Bundle  json.RawMessage // the JavaScript application to deploy, or nil
	Ledger  bool            // Binary is synod-ledger. The ledger is private, and the user is a contributor
	// ElectionTimeout is the nodes' consensus.election_timeout. If it is empty, CCF's
	// default applies.
	ElectionTimeout string
	// SnapshotEvery is the nodes' snapshots.tx_count. If it is 0, CCF's default applies.
	SnapshotEvery int
	// BodyMax is the maximum body size of the nodes. If it is empty, it is enough for a
	// large bundle.
	BodyMax string
	// Patience is how long to wait for work that depends on the ledger's size; 0 means waitTimeout.
	Patience time.Duration
	// Config has more top-level keys of the nodes' configuration.
	Config map[string]any
}

// Service is a service with three members and a user, for measurements.
type Service struct {
	Nodes   []*Node       // the first is the initial primary
	Started time.Duration // time from the process start until the service is open, with three members and all nodes

	plan    Plan
	cert    []byte
	user    *identity.Participant
	auditor *identity.Participant // a member
	tls     *tls.Config           // of the user
	members []*client.Member
	client  *client.Client // of the first node, without a certificate

	signers    []*client.KeySigner // of the members
	encryption []string            // their encryption keys, PEM
	starts     int                 // number of nodes that were started
	links      []*link             // one before each node, if the plan has a delay
	ledger     string              // directory of the nodes' ledger, if not in theirs
}

// Node is one node of a service: a process.
type Node struct {
	Target
	Dir string
	cmd *exec.Cmd
}

// Ledger returns the directory of the node's ledger.
func (n *Node) Ledger() string { return filepath.Join(n.Dir, "ledger") }

// StartService starts the nodes and opens the service.
func StartService(ctx context.Context, plan Plan) (s *Service, err error) {
	s = &Service{plan: plan}
	members, err := s.prepare()
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Stop())
		}
	}()
	start := time.Now()
	first, err := s.start(ctx, map[string]any{"type": "Start", "service_certificate_file": "service_cert.pem", "start": map[string]any{
		"constitution_files": []string{filepath.Join(plan.Dir, "constitution.js")}, "members": members,
		"service_configuration": map[string]any{"recovery_threshold": 0},
	}})
	if err != nil {
		return s, err
	}
	if err := s.reach(ctx, first); err != nil {
		return s, err
	}
	for range plan.Nodes + plan.Readers - 1 {
		if _, err := s.Join(ctx, false); err != nil {
			return s, err
		}
	}
	if err := s.open(ctx); err != nil {
		return s, err
	}
	for _, n := range s.Nodes {
		if err := s.serving(ctx, n); err != nil {
			return s, err
		}
	}
	s.Started = time.Since(start)
	return s, nil
}

// Stop stops the nodes and waits for them.
func (s *Service) Stop() error {
	if s.client != nil {
		s.client.Close()
	}
	var errs []error
	for _, n := range s.Nodes {
		if n.cmd.ProcessState == nil {
			errs = append(errs, n.cmd.Process.Signal(syscall.SIGTERM))
		}
	}
	for _, n := range s.Nodes {
		if n.cmd.ProcessState == nil {
			errs = append(errs, n.cmd.Wait())
		}
	}
	for _, l := range s.links {
		l.stop()
	}
	return errors.Join(errs...)
}

// Kill kills a node without warning, like the loss of a machine, and waits until it has
// ended.
func (n *Node) Kill() error {
	if err := n.cmd.Process.Kill(); err != nil {
		return err
	}
	_ = n.cmd.Wait() // says that it was killed
	return nil
}

// PIDs returns the process IDs of the nodes.
func (s *Service) PIDs() []int {
	pids := make([]int, len(s.Nodes))
	for i, n := range s.Nodes {
		pids[i] = n.PID
	}
	return pids
}

// prepare writes keys and constitution.
func (s *Service) prepare() (members []map[string]string, err error) {
	write := func(name, content string) (string, error) {
		path := filepath.Join(s.plan.Dir, name)
		return path, os.WriteFile(path, []byte(content), 0o600)
	}
	for i := range 3 {
		m, err := identity.NewMember(fmt.Sprintf("member%d", i), identity.Secp384r1, time.Now())
		if err != nil {
			return nil, err
		}
		s.auditor = m
		signer, err := client.NewKeySigner([]byte(m.CertPEM), []byte(m.KeyPEM))
		if err != nil {
			return nil, err
		}
		private, public, err := identity.NewEncryptionKey()
		if err != nil {
			return nil, err
		}
		cert, err := write(fmt.Sprintf("member%d_cert.pem", i), m.CertPEM)
		if err != nil {
			return nil, err
		}
		key, err := write(fmt.Sprintf("member%d_enc_pubk.pem", i), public)
		if err != nil {
			return nil, err
		}
		s.encryption = append(s.encryption, private)
		s.signers = append(s.signers, signer)
		members = append(members, map[string]string{"certificate_file": cert, "encryption_public_key_file": key})
	}
	if s.user, err = identity.NewUser("user0", identity.Secp384r1, time.Now()); err != nil {
		return nil, err
	}
	constitution := constitutions.Default()
	if s.plan.Ledger {
		constitution += "\n" + constitutions.LedgerActions()
	}
	_, err = write("constitution.js", constitution)
	return members, err
}

// start starts one more node.
func (s *Service) start(ctx context.Context, command map[string]any) (*Node, error) {
	n := &Node{Dir: filepath.Join(s.plan.Dir, fmt.Sprintf("node%d", s.starts))}
	s.starts++
	if err := os.Mkdir(n.Dir, 0o755); err != nil {
		return nil, err
	}
	peers, err := s.peerInterface(ctx, n)
	if err != nil {
		return nil, err
	}
	all := map[string]any{
		"network": map[string]any{
			"node_to_node_interface": peers,
			"rpc_interfaces": map[string]any{"main": map[string]any{
				"bind_address":       "127.0.0.1:0",
				"http_configuration": map[string]any{"max_body_size": cmp.Or(s.plan.BodyMax, "4MB")}, // a large bundle is a large proposal
			}},
		},
		"command":      command,
		"output_files": map[string]any{"pid_file": "node.pid", "rpc_addresses_file": "addresses.json", "node_to_node_address_file": "peer.json"},
	}
	maps.Copy(all, s.plan.Config)
	if s.plan.ElectionTimeout != "" {
		all["consensus"] = map[string]any{"election_timeout": s.plan.ElectionTimeout}
	}
	if s.ledger != "" {
		all["ledger"] = map[string]any{"directory": s.ledger}
	}
	if s.plan.SnapshotEvery != 0 {
		all["snapshots"] = map[string]any{"tx_count": s.plan.SnapshotEvery}
	}
	text, err := json.Marshal(all)
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(n.Dir, "node.json"), text, 0o600); err != nil {
		return nil, err
	}
	out, err := os.Create(filepath.Join(n.Dir, "node.log"))
	if err != nil {
		return nil, err
	}
	defer out.Close()
	n.cmd = exec.CommandContext(ctx, s.plan.Binary, "--config", "node.json", "--log-level", "fail")
	n.cmd.Dir, n.cmd.Stdout, n.cmd.Stderr = n.Dir, out, out
	n.cmd.Env = append(os.Environ(), tee.VirtualEnv)
	if err := n.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s (make build makes it): %w", s.plan.Binary, err)
	}
	n.PID = n.cmd.Process.Pid
	s.Nodes = append(s.Nodes, n)
	return n, nil
}

// peerInterface returns a node's node_to_node_interface. With a delay, the other nodes reach it
// through a link.
func (s *Service) peerInterface(ctx context.Context, n *Node) (map[string]any, error) {
	peers := map[string]any{"bind_address": "127.0.0.1:0"}
	if s.plan.Delay == 0 {
		return peers, nil
	}
	l, err := startLink(ctx, s.plan.Delay, func() (string, error) { return n.address(ctx, "peer.json") })
	if err != nil {
		return nil, err
	}
	s.links, peers["published_address"] = append(s.links, l), l.address
	return peers, nil
}

// Join starts another node. It joins through the first node, with the newest snapshot or
// the whole log.
func (s *Service) Join(ctx context.Context, snapshot bool) (*Node, error) {
	join := map[string]any{"target_rpc_address": s.Nodes[0].Address, "fetch_recent_snapshot": snapshot}
	if len(s.Nodes) >= s.plan.Nodes && s.plan.Readers > 0 {
		join["reader"] = true
	}
	n, err := s.start(ctx, map[string]any{
		"type": "Join", "service_certificate_file": filepath.Join(s.Nodes[0].Dir, "service_cert.pem"), "join": join,
	})
	if err != nil {
		return nil, err
	}
	n.TLS = s.tls
	return n, nil
}

// reach learns how to talk to the first node.
func (s *Service) reach(ctx context.Context, n *Node) error {
	if err := s.poll(ctx, func() (err error) {
		if s.cert, err = os.ReadFile(filepath.Join(n.Dir, "service_cert.pem")); err == nil && len(s.cert) == 0 {
			err = errors.New("service_cert.pem is empty")
		}
		return err
	}); err != nil {
		return err
	}
	pair, err := tls.X509KeyPair([]byte(s.user.CertPEM), []byte(s.user.KeyPEM))
	if err != nil {
		return err
	}
	service, err := identity.ParseCertPEM(s.cert)
	if err != nil {
		return err
	}
	s.tls = transport.Pinned(service)
	s.tls.Certificates = []tls.Certificate{pair}
	n.TLS = s.tls
	if err := n.readAddress(ctx); err != nil {
		return err
	}
	s.client, err = client.Dial("https://"+n.Address, client.WithServiceCertificate(s.cert))
	return err
}

// readAddress waits until the node says where it listens.
func (n *Node) readAddress(ctx context.Context) (err error) {
	n.Address, err = n.address(ctx, "addresses.json")
	return err
}

// address waits for a file in which the node names the address of one interface.
func (n *Node) address(ctx context.Context, file string) (string, error) {
	var addresses map[string]string
	err := poll(ctx, func() error {
		text, err := os.ReadFile(filepath.Join(n.Dir, file))
		if err != nil {
			return err
		}
		return json.Unmarshal(text, &addresses) // CCF's file may be half written
	})
	for _, address := range addresses {
		return address, nil
	}
	return "", errors.Join(err, fmt.Errorf("%s names no address", file))
}

// serving waits until a node votes and serves the application. Nodes open
// their client interfaces once they are voters.
func (s *Service) serving(ctx context.Context, n *Node) error {
	if err := n.readAddress(ctx); err != nil {
		return err
	}
	c, err := client.Dial("https://"+n.Address, client.WithServiceCertificate(s.cert), client.WithRetries(0))
	if err != nil {
		return err
	}
	defer c.Close()
	if err := s.poll(ctx, func() error { _, err := c.Get(ctx, "/node/ready/app", nil); return err }); err != nil {
		return fmt.Errorf("%s does not serve: %w", n.Dir, err)
	}
	return nil
}

// open activates the members and passes two proposals: one adds the user and
// deploys the application, one opens the service.
func (s *Service) open(ctx context.Context) error {
	if err := poll(ctx, func() error { _, err := s.client.Get(ctx, "/node/ready/gov", nil); return err }); err != nil {
		return fmt.Errorf("governance did not open: %w", err)
	}
	for _, signer := range s.signers {
		m := client.NewMember(s.client, signer)
		if _, err := m.Activate(ctx); err != nil {
			return fmt.Errorf("activate a member: %w", err)
		}
		s.members = append(s.members, m)
	}
	actions := []client.Action{{Name: "set_user", Args: map[string]any{"cert": s.user.CertPEM, "user_data": map[string]any{"isAdmin": true}}}}
	if s.plan.Bundle != nil {
		actions = append(actions, client.Action{Name: "set_js_app", Args: map[string]any{"bundle": s.plan.Bundle}})
	}
	if s.plan.Ledger {
		setup := wire.Setup{Type: wire.Private, Users: []wire.Grant{{Cert: s.user.CertPEM, Roles: []string{wire.Contributor}}}}
		for _, a := range setup.Actions() {
			actions = append(actions, client.Action{Name: a.Name, Args: a.Args})
		}
	}
	if err := s.pass(ctx, actions...); err != nil {
		return err
	}
	// A node that joins before the service is open needs no vote.
	err := poll(ctx, func() error {
		trusted, err := s.nodes(ctx, "Trusted")
		if err == nil && len(trusted) < len(s.Nodes) {
			err = fmt.Errorf("%d of %d nodes have joined", len(trusted), len(s.Nodes))
		}
		return err
	})
	if err != nil {
		return err
	}
	return s.pass(ctx, client.Action{Name: "transition_service_to_open", Args: map[string]any{"next_service_identity": string(s.cert)}})
}

// nodes are the IDs of the nodes of a status.
func (s *Service) nodes(ctx context.Context, status string) (ids []string, err error) {
	var list struct {
		Nodes []struct {
			ID string `json:"node_id"`
		}
	}
	_, err = s.client.Get(ctx, "/node/network/nodes?status="+status, &list)
	for _, n := range list.Nodes {
		ids = append(ids, n.ID)
	}
	return ids, err
}

// pass proposes and votes until the proposal is accepted.
func (s *Service) pass(ctx context.Context, actions ...client.Action) error {
	body, err := client.ProposalBody(actions...)
	if err != nil {
		return err
	}
	p, err := s.members[0].Propose(ctx, body)
	for i := 0; err == nil && p.State == client.ProposalOpen && i < len(s.members); i++ {
		p, err = s.members[i].Vote(ctx, p.ID, client.BallotFor)
	}
	if err != nil {
		return fmt.Errorf("pass %s: %w", actions[0].Name, err)
	}
	if p.State != client.ProposalAccepted {
		return fmt.Errorf("pass %s: the proposal is %s", actions[0].Name, p.State)
	}
	return nil
}

// waitTimeout bounds waiting for a node to do something.
const waitTimeout = 60 * time.Second

func poll(ctx context.Context, try func() error) error { return pollFor(ctx, waitTimeout, try) }

func (s *Service) poll(ctx context.Context, try func() error) error {
	return pollFor(ctx, cmp.Or(s.plan.Patience, waitTimeout), try)
}

// pollFor tries, for some time, until there is no error. It pauses for 2 ms, or for 2 % of the time
// so far, because each try takes CPU time from the nodes.
func pollFor(ctx context.Context, limit time.Duration, try func() error) error {
	for start := time.Now(); ; {
		err, waited := try(), time.Since(start)
		if err == nil || waited > limit {
			return err
		}
		if err := ctxtime.Sleep(ctx, max(2*time.Millisecond, waited/50)); err != nil {
			return err
		}
	}
}
