package bench

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"synod/client"
	"synod/constitutions"
	"synod/internal/crypto/identity"
	"synod/internal/lab/launcher"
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
	// DefaultTiming leaves out early_responses, which the other plans have so that they compare with CCF.
	DefaultTiming bool
	// Config has more keys of the nodes' configuration, as paths with dots.
	Config map[string]any
}

// forPeer returns the plan for a binary of CCF or of the last release. Neither knows the key early_responses.
func (p *Plan) forPeer(dir, binary string) (peer Plan, err error) {
	peer = *p
	peer.DefaultTiming = true
	peer.Binary, err = filepath.Abs(filepath.Join(dir, binary))
	return peer, err
}

// Service is a service with three members and a user, for measurements.
type Service struct {
	Nodes   []*Node       // the first is the initial primary
	Started time.Duration // time from the process start until the service is open, with three members and all nodes

	plan  Plan
	lab   *launcher.Service
	user  *identity.Participant
	links []*link // one before each node, if the plan has a delay
}

// Node is one node of a service. Its Target is complete once the node serves.
type Node struct {
	Target
	Dir     string
	process *launcher.Node
}

// Ledger returns the directory of the node's ledger.
func (n *Node) Ledger() string { return filepath.Join(n.Dir, "ledger") }

// StartService starts the nodes and opens the service. The caller must call Stop.
func StartService(ctx context.Context, plan Plan) (s *Service, err error) {
	if _, err := os.Stat(plan.Binary); err != nil {
		return nil, fmt.Errorf("start %s (make build makes it): %w", plan.Binary, err)
	}
	constitution := constitutions.Default()
	if plan.Ledger {
		constitution += "\n" + constitutions.LedgerActions()
	}
	s = &Service{plan: plan}
	options := launcher.Options{Binary: plan.Binary, Env: append(os.Environ(), tee.VirtualEnv), LogLevel: "fail", StopTimeout: s.patience()}
	options.Sharing = plan.Nodes + plan.Readers
	if s.lab, err = launcher.NewService(plan.Dir, 3, constitution, options); err != nil {
		return nil, err
	}
	if s.user, err = identity.NewUser("user0", identity.Secp384r1, time.Now()); err != nil {
		return nil, err
	}
	began := time.Now()
	if err := s.open(ctx); err != nil {
		return nil, errors.Join(err, s.Stop())
	}
	s.Started = time.Since(began)
	return s, nil
}

// open starts all nodes and passes two proposals: one adds the user and deploys the application, one
// opens the service.
func (s *Service) open(ctx context.Context) error {
	if _, err := s.add(ctx, s.lab.Start); err != nil {
		return err
	}
	for range s.plan.Nodes + s.plan.Readers - 1 {
		if _, err := s.Join(ctx, false); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, s.patience())
	defer cancel()
	if err := s.lab.Open(ctx, s.setup()...); err != nil {
		return err
	}
	for _, n := range s.Nodes {
		if err := s.completeTarget(ctx, n); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) setup() []client.Action {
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
	return actions
}

// Stop stops the nodes and waits for them.
func (s *Service) Stop() error {
	err := s.lab.Stop()
	for _, l := range s.links {
		l.stop()
	}
	return err
}

// PIDs returns the process IDs of the nodes.
func (s *Service) PIDs() []int {
	pids := make([]int, len(s.Nodes))
	for i, n := range s.Nodes {
		pids[i] = n.PID
	}
	return pids
}

// configure applies the plan to a node's configuration.
func (p *Plan) configure(cfg launcher.Config) {
	cfg.Set("network.rpc_interfaces.main.http_configuration.max_body_size", cmp.Or(p.BodyMax, "4MB")) // a large bundle is a large proposal
	cfg.Set("node_certificate.curve_id", identity.FoundingCurve)
	if !p.DefaultTiming {
		cfg.Set("early_responses", true)
	}
	for path, value := range p.Config {
		cfg.Set(path, value)
	}
	if p.ElectionTimeout != "" {
		cfg.Set("consensus.election_timeout", p.ElectionTimeout)
	}
	if p.SnapshotEvery != 0 {
		cfg.Set("snapshots.tx_count", p.SnapshotEvery)
	}
}

// add has start run one more node, with the plan's settings. With a delay, the other nodes reach it
// through a link.
func (s *Service) add(ctx context.Context, start func(context.Context, ...launcher.Change) (*launcher.Node, error)) (*Node, error) {
	var process *launcher.Node
	started := make(chan struct{})
	defer close(started)
	changes := []launcher.Change{s.plan.configure}
	if s.plan.Delay != 0 {
		l, err := startLink(ctx, s.plan.Delay, func() (string, error) {
			<-started
			if process == nil {
				return "", launcher.ErrEnded
			}
			return process.PeerAddress(ctx)
		})
		if err != nil {
			return nil, err
		}
		s.links = append(s.links, l)
		changes = append(changes, func(cfg launcher.Config) { cfg.Set("network.node_to_node_interface.published_address", l.address) })
	}
	starting, cancel := context.WithTimeout(ctx, s.patience())
	defer cancel()
	process, err := start(starting, changes...)
	if err != nil {
		return nil, err
	}
	n := &Node{Target: Target{PID: process.Process.Pid}, Dir: process.Dir, process: process}
	s.Nodes = append(s.Nodes, n)
	return n, nil
}

// Join starts another node. It joins through the first node, with the newest snapshot or
// the whole log.
func (s *Service) Join(ctx context.Context, snapshot bool) (*Node, error) {
	how := func(cfg launcher.Config) {
		cfg.Set("command.join.fetch_recent_snapshot", snapshot)
		if len(s.Nodes) >= s.plan.Nodes && s.plan.Readers > 0 {
			cfg.Set("command.join.reader", true)
		}
	}
	return s.add(ctx, func(ctx context.Context, changes ...launcher.Change) (*launcher.Node, error) {
		return s.lab.Join(ctx, s.Nodes[0].process, append(changes, how)...)
	})
}

// trust has members vote for a node that waits.
func (s *Service) trust(ctx context.Context, n *Node) error {
	ctx, cancel := context.WithTimeout(ctx, s.patience())
	defer cancel()
	return s.lab.Trust(ctx, n.process)
}

// serving waits until a node votes and serves the application. Nodes open
// their client interfaces once they are voters.
func (s *Service) serving(ctx context.Context, n *Node) error {
	ctx, cancel := context.WithTimeout(ctx, s.patience())
	defer cancel()
	if err := n.process.Ready(ctx, launcher.ReadyForUsers); err != nil {
		return fmt.Errorf("%s does not serve: %w", n.Dir, err)
	}
	return s.completeTarget(ctx, n)
}

// completeTarget notes how the user reaches a node.
func (s *Service) completeTarget(ctx context.Context, n *Node) (err error) {
	if n.Address, err = n.process.Address(ctx, launcher.MainInterface); err != nil {
		return err
	}
	n.TLS, err = userTLS(s.user, s.lab.Certificate)
	return err
}

// userTLS returns the settings of a user who trusts the service with a certificate.
func userTLS(user *identity.Participant, certificate []byte) (*tls.Config, error) {
	service, err := identity.ParseCertPEM(certificate)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair([]byte(user.CertPEM), []byte(user.KeyPEM))
	if err != nil {
		return nil, err
	}
	config := transport.Pinned(service)
	config.Certificates = []tls.Certificate{pair}
	return config, nil
}

// pass has the members accept an action.
func (s *Service) pass(ctx context.Context, action client.Action) error {
	if _, err := s.lab.Pass(ctx, action); err != nil {
		return fmt.Errorf("pass %s: %w", action.Name, err)
	}
	return nil
}

// waitTimeout bounds waiting for a node to do something.
const waitTimeout = 60 * time.Second

func (s *Service) patience() time.Duration { return cmp.Or(s.plan.Patience, waitTimeout) }

func poll(ctx context.Context, try func() error) error { return pollFor(ctx, waitTimeout, try) }

func (s *Service) poll(ctx context.Context, try func() error) error {
	return pollFor(ctx, s.patience(), try)
}

func pollFor(ctx context.Context, limit time.Duration, try func() error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return launcher.Poll(ctx, try)
}
