package sandbox

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/crypto/identity"
	"synod/internal/lab/launcher"
	"synod/internal/node"
	"synod/internal/node/config"
	"synod/internal/node/logfmt"
	"synod/internal/node/memory"
	"synod/internal/node/tee"
	"synod/internal/script/attestation/unsigned"
	"synod/internal/store/keyfile"
	"synod/internal/store/wholefile"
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
		if err := errors.Join(wholefile.Write(s.path("constitution.js"), []byte(s.Constitution), 0o644), s.writeMemberData()); err != nil {
			return nil, fmt.Errorf("write constitution and member data: %w", err)
		}
	}
	return bundleJSON, writeZone(s.path(nodeDataFile), zones[0])
}

const nodeDataFile = "node_data.json"

// joinInterface is the interface where the sandbox's other nodes join, wherever it
// listens for clients: they are trusted there without members.
const joinInterface = "joins"

// config is the i-th node's configuration before Settings. The node runs in dir. Paths are absolute, so
// that the same file runs the node by hand.
func (s *sandbox) config(i int, dir string, command object) launcher.Config {
	protocol := config.AppHTTP1
	if s.HTTP2 {
		protocol = config.AppHTTP2
	}
	cfg := launcher.NewConfig(command)
	cfg.Set("node_data_json_file", filepath.Join(dir, nodeDataFile))
	cfg.Set(ClientInterface+".app_protocol", protocol)
	cfg.Set(ClientInterface+".http_configuration.max_body_size", "64MB") // a bundle is one request
	cfg.Set("network.rpc_interfaces."+joinInterface, object{"bind_address": launcher.FreeAddress, "accepted_endpoints": []string{"/node/.*"}})
	cfg.Set("node_certificate.initial_validity_days", certificateDays)
	cfg.Set("node_certificate.curve_id", cmp.Or(s.keptCurve, identity.FoundingCurve))
	cfg.Set("ledger.directory", s.storage(i, "ledger"))
	cfg.Set("snapshots.directory", s.storage(i, "snapshots"))
	cfg.Set("output_files", object{"pid_file": filepath.Join(dir, launcher.PIDFile), "rpc_addresses_file": filepath.Join(dir, launcher.AddressesFile)})
	s.address(i).applyTo(cfg)
	return cfg
}

// firstConfig is the whole configuration of the first node.
func (s *sandbox) firstConfig() launcher.Config {
	var cfg launcher.Config
	if s.Recover != nil {
		cfg = s.config(0, s.dir, launcher.RecoverCommand(s.path(predecessorFile)))
		cfg.Set("command.recover.initial_service_certificate_validity_days", certificateDays)
	} else {
		var members []object
		for i := range s.Members {
			members = append(members, s.memberConfig(i))
		}
		cfg = s.config(0, s.dir, launcher.StartCommand(s.path("constitution.js"), members...))
		cfg.Set("command.start.initial_service_certificate_validity_days", certificateDays)
		cfg.Set("command.start.service_configuration.recovery_threshold", s.Roles.threshold())
	}
	cfg.Set("command.service_certificate_file", s.path(launcher.CertificateFile))
	cfg.Set("output_files.node_certificate_file", s.path("node_cert.pem"))
	cfg.Set("output_files.node_to_node_address_file", s.path(launcher.PeerAddressFile))
	cfg.Set("output_files.sealed_ledger_secret_location", s.path("sealed")) // nothing is there unless members allow it
	s.complete(cfg)
	return cfg
}

// service is a running sandbox: its first node and the others.
type service struct {
	s           *sandbox
	first       *launcher.Node
	url         string // of the first node
	certificate []byte // of the service, PEM
	trustFile   string // "" if there is none
	members     *launcher.Consortium
	others      []*launcher.Node
	described   []*Node // others, as Info shows them
}

// start starts the first node in the sandbox's directory, since a node writes some files where
// it runs.
func (s *sandbox) start() (*launcher.Node, error) {
	if err := os.Chdir(s.dir); err != nil {
		return nil, fmt.Errorf("enter directory: %w", err)
	}
	if s.native {
		return launcher.Start(s.dir, s.firstConfig(), s.processOptions(0))
	}
	return s.startInProcess()
}

// startInProcess starts the first node in this process, where the output of its scripts can be shown.
func (s *sandbox) startInProcess() (*launcher.Node, error) {
	level, err := logfmt.ParseLevel(s.LogLevel)
	if err != nil {
		return nil, fmt.Errorf("--log-level: %w", err)
	}
	if err := s.firstConfig().Write(s.dir); err != nil {
		return nil, err
	}
	cfg, err := config.Load(s.path(launcher.ConfigFile), 0)
	if err != nil {
		return nil, err
	}
	file, err := launcher.OpenLog(s.logFile(0))
	if err != nil {
		return nil, err
	}
	log := slog.New(&scriptLog{Handler: logfmt.New(file, logfmt.Options{Level: level, Format: logfmt.Format(cfg.Logging.Format)}), s: s})
	options := node.Options{Config: cfg, Logger: log, Version: s.Version, Machine: tee.Virtual(), SimulatedEvidence: unsigned.Examine}
	budget, _ := memory.Find() // the node logs the error
	share := s.processOptions(0).MemoryShare()
	if share > 0 {
		budget = memory.Divide(share, "share of the "+memory.SourceMachine)
		options.Memory = budget
	}
	debug.SetMemoryLimit(min(debug.SetMemoryLimit(-1), budget.Soft())) // as a node does in a process of its own
	n, err := node.Start(options)
	if err != nil {
		_ = file.Close() // the first error is the reason
		return nil, hint.Add(err, "if another service runs at "+s.Addresses[0]+", pass another --address")
	}
	return launcher.Go(s.dir, file.Name(), func(ctx context.Context) error { return errors.Join(n.Run(ctx), file.Close()) }), nil
}

// stop stops all nodes, and returns cause together with a failure of the node in this process. Nodes in
// other processes may fail, because users kill them to see what happens.
func (r *service) stop(cause error) error {
	if r.members != nil {
		r.members.Client.Close()
	}
	_ = launcher.StopAll(r.others)
	err := r.first.Stop()
	if r.s.native || errors.Is(cause, launcher.ErrEnded) {
		return cause
	}
	return errors.Join(cause, err)
}

// open takes the service from its first transaction until all nodes serve the application.
func (r *service) open(ctx context.Context, bundleJSON []byte) error {
	err := r.connect(ctx)
	if err != nil {
		return err
	}
	defer r.members.Client.Close() // an idle connection would count against the limits of sessions
	if r.s.Recover != nil {
		err = r.recover(ctx)
	} else {
		err = r.create(ctx, bundleJSON)
	}
	if err != nil {
		return err
	}
	for _, n := range append([]*launcher.Node{r.first}, r.others...) {
		if err := n.Ready(ctx, launcher.ReadyForUsers); err != nil {
			return fmt.Errorf("wait for the service to open: %w", err)
		}
	}
	if err := r.keepRecords(ctx); err != nil {
		fmt.Fprintf(r.s.Messages, "warning: trust files follow this service only after its members have run synod trust sign: %s\n", err)
	}
	if err := r.writeTrustFile(ctx); err != nil { // the service works without one
		fmt.Fprintf(r.s.Messages, "warning: no trust file was written: %s\n", err)
	}
	return nil
}

// connect waits until the first node listens, and connects the members to it.
func (r *service) connect(ctx context.Context) (err error) {
	if r.certificate, err = r.first.ServiceCertificate(ctx); err != nil {
		return err
	}
	if r.url, err = r.first.URL(ctx); err != nil {
		return err
	}
	c, err := launcher.Dial(r.url, r.certificate)
	if err != nil {
		return err
	}
	var names []string
	for i := range r.s.Members {
		names = append(names, r.s.path(memberName(i)))
	}
	r.members, err = launcher.NewConsortium(c, names...)
	return err
}

// create opens a new service: the members acknowledge its state, then one proposal adds the
// users, deploys the application and opens the service.
func (r *service) create(ctx context.Context, bundleJSON []byte) error {
	charter, err := r.s.writeCharter()
	if err != nil {
		return err
	}
	r.members.Charter = charter
	if err := r.members.Activate(ctx, r.first); err != nil {
		return err
	}
	if err := r.join(ctx); err != nil {
		return err
	}
	actions, err := r.firstProposal(bundleJSON)
	if err != nil {
		return err
	}
	_, err = r.members.Commit(ctx, actions...)
	return err
}

func (r *service) firstProposal(bundleJSON []byte) ([]client.Action, error) {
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
	return append(actions, launcher.OpenAction(r.certificate, nil)), nil
}

// deployment is the action that deploys a bundle.
func deployment(bundleJSON []byte) client.Action {
	return client.Action{Name: "set_js_app", Args: map[string]any{"bundle": json.RawMessage(bundleJSON), "disable_bytecode_cache": false}}
}
