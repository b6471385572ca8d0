package sandbox

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/crypto/identity"
	"synod/internal/node"
	"synod/internal/node/config"
	"synod/internal/node/logfmt"
	"synod/internal/node/tee"
	"synod/internal/store/keyfile"
)

// certificateDays is the validity of a sandbox's certificates.
const certificateDays = 90

func memberName(i int) string { return fmt.Sprintf("member%d", i) }

func userName(i int) string { return fmt.Sprintf("user%d", i) }

// prepare builds the application and makes the keys and files that the node
// needs, side by side. It returns the bundle, or nil.
func (s *sandbox) prepare(ctx context.Context) ([]byte, error) {
	var tasks sync.WaitGroup
	errs := make([]error, 1+s.Members+s.Users)
	var bundleJSON []byte
	if s.App != "" && !s.native {
		// Goroutines: one for the bundle, one for each key pair. The caller waits.
		tasks.Go(func() {
			if bundleJSON, errs[0] = s.build(ctx); errs[0] != nil {
				return
			}
			if err := s.load(ctx, bundleJSON); err != nil { // it replaces nothing, and its author can mend it while it runs
				fmt.Fprintf(s.Messages, "warning: %s\n", err)
			}
		})
	}
	if curve := cmp.Or(s.Curve, identity.Secp384r1); s.Recover == nil {
		for i := range s.Members {
			tasks.Go(func() { _, errs[1+i] = keyfile.Write(s.dir, memberName(i), curve, true) })
		}
		for i := range s.Users {
			tasks.Go(func() { _, errs[1+s.Members+i] = keyfile.Write(s.dir, userName(i), curve, false) })
		}
	}
	tasks.Wait()
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	if s.Recover == nil {
		if err := errors.Join(os.WriteFile(s.path("constitution.js"), []byte(s.Constitution), 0o644), s.writeMemberData()); err != nil {
			return nil, fmt.Errorf("write constitution and member data: %w", err)
		}
	}
	if err := writeZone(s.path("node_data.json"), zones[0]); err != nil {
		return nil, err
	}
	return bundleJSON, writeConfig(s.path("node.json"), s.complete(s.config(0)))
}

func writeConfig(name string, cfg object) error {
	text, err := json.MarshalIndent(cfg, "", "  ")
	if err != nil {
		return fmt.Errorf("encode configuration: %w", err)
	}
	if err := os.WriteFile(name, append(text, '\n'), 0o644); err != nil { //nolint:gosec // no secret
		return fmt.Errorf("write configuration: %w", err)
	}
	return nil
}

// joinInterface is the interface where the sandbox's other nodes join, wherever it
// listens for clients: they are trusted there without members.
const joinInterface = "joins"

// config is the i-th node's configuration before Settings, as a file of its own would say it. Paths
// are absolute, so that the same file runs the node by hand.
func (s *sandbox) config(i int) object {
	protocol := config.AppHTTP1
	if s.HTTP2 {
		protocol = config.AppHTTP2
	}
	return s.address(i).applyTo(object{
		"node_data_json_file": s.path("node_data.json"),
		"network": object{
			"node_to_node_interface": object{"bind_address": "127.0.0.1:0"},
			"rpc_interfaces": object{
				"main": object{
					"app_protocol":       protocol,
					"http_configuration": object{"max_body_size": "64MB"}, // a bundle is one request
				},
				joinInterface: object{"bind_address": "127.0.0.1:0", "accepted_endpoints": []string{"/node/.*"}},
			},
		},
		"node_certificate": object{"initial_validity_days": certificateDays},
		"command":          s.command(),
		"ledger":           object{"directory": s.storage(i, "ledger")},
		"snapshots":        object{"directory": s.storage(i, "snapshots")},
		"output_files": object{
			"node_certificate_file":     s.path("node_cert.pem"),
			"pid_file":                  s.path("node.pid"),
			"rpc_addresses_file":        s.path("rpc_addresses.json"),
			"node_to_node_address_file": s.path("node_address.json"),
			// Nothing is there unless members allow it.
			"sealed_ledger_secret_location": s.path("sealed"),
		},
	})
}

// command is how the first node starts.
func (s *sandbox) command() object {
	how := object{"initial_service_certificate_validity_days": certificateDays}
	if s.Recover != nil {
		how["previous_service_identity_file"] = s.path(predecessorFile)
		return object{"type": "Recover", "service_certificate_file": s.path("service_cert.pem"), "recover": how}
	}
	members := []object{}
	for i := range s.Members {
		members = append(members, s.memberConfig(i))
	}
	how["members"], how["constitution_files"] = members, []string{s.path("constitution.js")}
	how["service_configuration"] = object{"recovery_threshold": s.Roles.threshold()}
	return object{"type": "Start", "service_certificate_file": s.path("service_cert.pem"), "start": how}
}

// service is a running sandbox: its first node and the others.
type service struct {
	s           *sandbox
	url         string // of the first node
	joins       string // address where other nodes join
	certificate []byte // of the service, PEM
	cancel      context.CancelFunc
	ended       chan error // gets the first node's result, once
	log         *os.File
	others      []*Node
}

// start starts the first node in the sandbox's directory, since a node writes some files where
// it runs.
func (s *sandbox) start(ctx context.Context) (*service, error) {
	if err := os.Chdir(s.dir); err != nil {
		return nil, fmt.Errorf("enter directory: %w", err)
	}
	file, err := os.OpenFile(s.logFile(0), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return nil, fmt.Errorf("make log: %w", err)
	}
	// Ctrl-C ends this command's context; the node is stopped by stop, in order.
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	r := &service{s: s, cancel: cancel, ended: make(chan error, 1), log: file}
	if s.native {
		err = r.startBinary(ctx, running)
	} else {
		err = r.startNode(running)
	}
	if err != nil {
		_ = r.stop() // the first error is the reason
		return nil, err
	}
	return r, nil
}

// startNode starts the first node in this process.
func (r *service) startNode(running context.Context) (err error) {
	defer func() {
		if err != nil {
			r.ended <- err
		}
	}()
	level, err := logfmt.ParseLevel(r.s.LogLevel)
	if err != nil {
		return fmt.Errorf("--log-level: %w", err)
	}
	cfg, err := config.Load(r.s.path("node.json"), 0)
	if err != nil {
		return err
	}
	log := slog.New(&scriptLog{Handler: logfmt.New(r.log, logfmt.Options{Level: level, Format: logfmt.Format(cfg.Logging.Format)}), s: r.s})
	n, err := node.Start(node.Options{Config: cfg, Logger: log, Version: r.s.Version, Machine: tee.Virtual()})
	if err != nil {
		return hint.Add(err, "if another service runs at "+r.s.Addresses[0]+", pass another --address")
	}
	r.url, r.joins, r.certificate = urlOf(n.Address("main")), n.Address(joinInterface), []byte(n.ServiceCertificate())
	// Goroutine: runs the node. service.stop ends it, and waits.
	go func() { r.ended <- n.Run(running) }()
	return nil
}

func (r *service) stop() error {
	err := r.stopOthers()
	r.cancel()
	return errors.Join(err, <-r.ended, r.log.Close())
}

// ending is the error for a node that ended before stop was called. It puts the result back
// for stop.
func (r *service) ending(err error) error {
	r.ended <- err
	return fmt.Errorf("the node ended unexpectedly: %w", err)
}

// open takes the service from its first transaction until all nodes serve the application.
func (r *service) open(ctx context.Context, bundleJSON []byte) error {
	c, members, err := r.asMembers()
	if err != nil {
		return err
	}
	defer c.Close()
	if r.s.Recover != nil {
		err = r.recover(ctx, c, members)
	} else {
		err = r.create(ctx, c, members, bundleJSON)
	}
	if err != nil {
		return err
	}
	for _, address := range r.urls() {
		if err := r.await(ctx, address, "/node/ready/app"); err != nil {
			return err
		}
	}
	return nil
}

// create opens a new service: the members acknowledge its state, then one proposal adds the
// users, deploys the application and opens the service.
func (r *service) create(ctx context.Context, c *client.Client, members []*client.Member, bundleJSON []byte) error {
	if err := r.activate(ctx, members); err != nil {
		return err
	}
	if err := r.join(ctx); err != nil {
		return err
	}
	body, err := r.firstProposal(bundleJSON)
	if err == nil {
		_, err = pass(ctx, c, members, body)
	}
	return err
}

// urls returns the addresses of all nodes.
func (r *service) urls() []string {
	all := []string{r.url}
	for _, o := range r.others {
		all = append(all, o.URL)
	}
	return all
}

// await asks a node for a path until it responds with success.
func (r *service) await(ctx context.Context, address, path string) error {
	c, err := client.Dial(address, client.WithServiceCertificate(r.certificate), client.WithoutProxy())
	if err != nil {
		return err
	}
	defer c.Close()
	for {
		if _, err := c.Get(ctx, path, nil); err == nil {
			return nil
		}
		if err := r.look(ctx); err != nil {
			return fmt.Errorf("wait for the service to open: %w", err)
		}
	}
}

// asMembers returns a connection and the members on it.
func (r *service) asMembers() (*client.Client, []*client.Member, error) {
	c, err := client.Dial(r.url, client.WithServiceCertificate(r.certificate), client.WithoutProxy())
	if err != nil {
		return nil, nil, err
	}
	members := make([]*client.Member, r.s.Members)
	for i := range members {
		signer, err := loadMember(r.s.path(memberName(i)))
		if err != nil {
			c.Close()
			return nil, nil, err
		}
		members[i] = client.NewMember(c, signer)
	}
	return c, members, nil
}

func loadMember(name string) (*client.KeySigner, error) {
	cert, key, err := keyfile.Read(name)
	if err != nil {
		return nil, err
	}
	return client.NewKeySigner(cert, key)
}

// pass proposes as the first member and has the members vote until the proposal is accepted
// and committed.
func pass(ctx context.Context, c *client.Client, members []*client.Member, body []byte) (*client.Proposal, error) {
	p, err := members[0].Propose(ctx, body)
	for i := 0; err == nil && p.State == client.ProposalOpen && i < len(members); i++ {
		p, err = members[i].Vote(ctx, p.ID, client.BallotFor)
	}
	if err == nil {
		err = c.WaitCommitted(ctx, p.TxID)
	}
	switch {
	case err != nil:
		return nil, err
	case p.State == client.ProposalAccepted:
		return p, nil
	case p.Failure != nil:
		return nil, fmt.Errorf("proposal %s is %s: %s", p.ID, p.State, p.Failure.Reason)
	}
	return nil, fmt.Errorf("proposal %s is %s after all members have voted", p.ID, p.State)
}

// activate activates every member. Until the node has its certificate, and
// until there is a first signature to acknowledge, it tries again.
func (r *service) activate(ctx context.Context, members []*client.Member) error {
	for {
		_, err := members[0].Activate(ctx)
		if err == nil {
			break
		}
		if !starting(err) {
			return err
		}
		if failed := r.look(ctx); failed != nil {
			return fmt.Errorf("activate %s: %w: %w", memberName(0), failed, err)
		}
	}
	var tasks sync.WaitGroup
	errs := make([]error, len(members))
	for i := 1; i < len(members); i++ {
		// Goroutines: one for each member. The caller waits.
		tasks.Go(func() { _, errs[i] = members[i].Activate(ctx) })
	}
	tasks.Wait()
	return errors.Join(errs...)
}

// starting reports whether a request failed because the node is not ready for it yet.
func starting(err error) bool {
	if refused, ok := errors.AsType[*synod.Error](err); ok {
		return refused.Status == http.StatusInternalServerError || refused.Code == synod.CodeFrontendNotOpen
	}
	return errors.As(err, new(*client.UnansweredError)) || errors.As(err, new(*url.Error))
}

func (r *service) firstProposal(bundleJSON []byte) ([]byte, error) {
	var actions []client.Action
	for i := range r.s.Users {
		cert, err := os.ReadFile(r.s.path(userName(i) + "_cert.pem"))
		if err != nil {
			return nil, fmt.Errorf("read user certificate: %w", err)
		}
		user := map[string]any{"cert": string(cert)}
		if i == 0 {
			user["user_data"] = map[string]any{"isAdmin": true}
		}
		actions = append(actions, client.Action{Name: "set_user", Args: user})
	}
	for _, issuer := range r.s.Issuers {
		actions = append(actions, client.Action{Name: "set_jwt_issuer", Args: issuer})
	}
	if r.s.LedgerType != "" {
		setup, err := r.s.ledgerActions()
		if err != nil {
			return nil, err
		}
		actions = append(actions, setup...)
	}
	if bundleJSON != nil {
		actions = append(actions, deployment(bundleJSON))
	}
	// Whoever develops wants to read what went wrong, also in what is deployed later.
	const options = "set_js_runtime_options"
	if strings.Contains(r.s.Constitution, options) { // others' constitutions may lack it
		actions = append(actions, client.Action{Name: options, Args: map[string]any{
			"max_heap_bytes": 100 << 20, "max_stack_bytes": 1 << 20, "max_execution_time_ms": 5000,
			"log_exception_details": true, "return_exception_details": true,
		}})
	}
	actions = append(actions, client.Action{Name: "transition_service_to_open", Args: map[string]any{
		"next_service_identity": string(r.certificate),
	}})
	return client.ProposalBody(actions...)
}

// deployment is the action that deploys a bundle.
func deployment(bundleJSON []byte) client.Action {
	return client.Action{Name: "set_js_app", Args: map[string]any{"bundle": json.RawMessage(bundleJSON), "disable_bytecode_cache": false}}
}
