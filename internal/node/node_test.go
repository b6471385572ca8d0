package node_test

import (
	"context"
	"crypto/elliptic"
	"crypto/fips140"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/client"
	"synod/constitutions"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/node"
	"synod/internal/node/config"
	"synod/internal/node/logfmt"
	"synod/internal/node/memory"
	"synod/internal/node/tee"
	"synod/internal/store/ledger"
	"synod/receipt"
)

// service is a service in this process, with its members and a user.
type service struct {
	*node.Node // the one that clients speak with
	t          testing.TB
	app        *app.App
	dir        string
	interfaces object                    // of a node that is launched
	machine    tee.Machine               // of nodes that start now
	configure  func(*config.Attestation) // adds what their machine needs; may be nil
	level      slog.Level                // of their logs
	onLog      func(line string)         // gets their log lines, while the goroutine that logs waits; may be nil
	published  string                    // host of their published addresses; "" leaves them as configured
	stateLimit int64                     // of nodes that start now, in bytes; 0 leaves it to their machine
	defaults   []config.Defaults         // of nodes that start now
	leafLength synod.SeqNo               // of the indexes of nodes that start now; 0 is the product's
	ledgerDisk ledger.FS                 // of nodes that start now; nil is the machine's
	members    []*identity.Participant
	shares     []string // the members' private encryption keys
	user       *identity.Participant
	nodes      []*running      // in the order of their start
	joined     int             // nodes that were started after the first
	changes    []change        // of every node's configuration, see startNodes
	options    []client.Option // of every client
	clients    sync.Map        // see reuse
	stop       func() error
}

// start starts a service of one node and three members under the default
// constitution. A nil application means the JavaScript application.
func start(t testing.TB, a *app.App) *service {
	t.Helper()
	return setup{app: a}.start(t)
}

// setup is a service to start that differs from what start starts.
type setup struct {
	app        *app.App
	interfaces object // besides "main"
	onP384     bool   // with the product's own keys, for a test that depends on their curve
}

func (x setup) start(t testing.TB) *service {
	t.Helper()
	var s *service
	if x.onP384 {
		s = newServiceOn(t, identity.Secp384r1)
	} else {
		s = newService(t)
	}
	s.app = x.app
	s.interfaces = object{"main": object{"bind_address": "127.0.0.1:0"}}
	maps.Copy(s.interfaces, x.interfaces)
	s.launch(s.startCommand(), nil)
	return s
}

// launch runs a node in the service's directory with a command and, over the
// defaults, more of its configuration.
func (s *service) launch(command, more object) {
	s.t.Helper()
	if s.interfaces == nil {
		s.interfaces = object{"main": object{"bind_address": "127.0.0.1:0"}}
	}
	cfg := object{
		"network": object{"node_to_node_interface": object{"bind_address": "127.0.0.1:0"}, "rpc_interfaces": s.interfaces},
		"command": command,
	}
	maps.Copy(cfg, more)
	r := s.run(s.app, s.dir, cfg)
	s.Node, s.stop = r.Node, r.stop
}

// newService makes the keys of a service, and files for its members'. The service has cheap keys.
func newService(t testing.TB) *service {
	t.Helper()
	if fips140.Enabled() { // the test is then about the cryptography
		return newServiceOn(t, identity.Secp384r1)
	}
	return newServiceOn(t, identity.Secp256r1)
}

// newServiceOn is newService with a curve for the members and the user. The nodes follow: see hasCheapKeys.
func newServiceOn(t testing.TB, curve identity.Curve) *service {
	t.Helper()
	s := &service{t: t, dir: t.TempDir()}
	for i := range 3 {
		m, err := identity.NewMember(fmt.Sprintf("member%d", i), curve, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		s.members = append(s.members, m)
		key := shareKeys()[i]
		s.shares = append(s.shares, key.private)
		s.write(fmt.Sprintf("member%d_cert.pem", i), m.CertPEM)
		s.write(fmt.Sprintf("member%d_enc_pubk.pem", i), key.public)
	}
	s.write("constitution.js", constitutions.Default())
	var err error
	if s.user, err = identity.NewUser("user0", curve, time.Now()); err != nil {
		t.Fatal(err)
	}
	return s
}

// hasCheapKeys reports whether the nodes use P-256 and prepared RSA keys, which saves most of a test's CPU time.
// They do if the test has made the first member's key on P-256. The members decide, because a service that
// continues another has the same members. All other nodes make their keys as the product does. That includes
// the nodes that open the data of an earlier release or of CCF.
func (s *service) hasCheapKeys() bool {
	if len(s.members) == 0 || s.members[0].Key == nil {
		return false
	}
	return s.members[0].Key.Curve == elliptic.P256()
}

type shareKey struct{ private, public string }

// shareKeys are what members decrypt their shares with. All services of a run have the same three.
var shareKeys = sync.OnceValue(func() (keys [3]shareKey) {
	for i := range keys {
		private, public, err := preparedkeys.Common().NextPEM()
		if err != nil {
			panic(err)
		}
		keys[i] = shareKey{private, public}
	}
	return keys
})

// path is that of a file of the service's.
func (s *service) path(name string) string { return filepath.Join(s.dir, name) }

func (s *service) write(name, content string) {
	s.t.Helper()
	if err := os.WriteFile(s.path(name), []byte(content), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// startCommand is what makes a node the first of the service.
func (s *service) startCommand() map[string]any {
	var members []map[string]string
	for i := range s.members {
		members = append(members, map[string]string{
			"certificate_file":           s.path(fmt.Sprintf("member%d_cert.pem", i)),
			"encryption_public_key_file": s.path(fmt.Sprintf("member%d_enc_pubk.pem", i)),
		})
	}
	return map[string]any{
		"type": "Start", "service_certificate_file": s.path("service_cert.pem"),
		"start": map[string]any{
			"constitution_files": []string{s.path("constitution.js")}, "members": members,
			"service_configuration": map[string]any{"recovery_threshold": 0},
		},
	}
}

// running is a node in this process.
type running struct {
	*node.Node
	options node.Options // what it was started with
	dir     string
	said    *said
	stop    func() error  // ends the node, once
	ended   chan struct{} // closed when Run has returned
	err     error         // what it returned, after ended
}

// said is a node's log so far, which goes to the test's output too.
type said struct {
	mu    sync.Mutex
	text  strings.Builder
	to    io.Writer
	onLog func(line string) // may be nil
}

func (l *said) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text.Write(b)
	if l.onLog != nil {
		l.onLog(string(b))
	}
	return l.to.Write(b)
}

func (l *said) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// nodeOptions are those of a node that writes nothing into the working directory. Tests run in
// parallel and share that directory, and a new file in it keeps Go from reusing their result.
func (s *service) nodeOptions(a *app.App, dir string, configuration object, log *slog.Logger) node.Options {
	s.t.Helper()
	text, err := json.Marshal(configuration)
	if err != nil {
		s.t.Fatal(err)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		s.t.Fatal(err)
	}
	// Tests ask for this file by paths that a node must refuse.
	if err := os.WriteFile(filepath.Join(dir, "node.json"), text, 0o600); err != nil {
		s.t.Fatal(err)
	}
	cfg, err := config.Parse(text, s.defaults...)
	if err != nil {
		s.t.Fatal(err)
	}
	for _, path := range []*string{ // those with a default
		&cfg.Command.ServiceCertificateFile, &cfg.Attestation.EndorsementsCache, &cfg.Ledger.Directory,
		&cfg.Snapshots.Directory, &cfg.OutputFiles.NodeCertificateFile, &cfg.OutputFiles.PIDFile,
	} {
		if !filepath.IsAbs(*path) {
			*path = s.path(*path)
		}
	}
	if s.published != "" {
		cfg.Publish(s.published)
	}
	if s.configure != nil {
		s.configure(&cfg.Attestation)
	}
	machine := s.machine
	if machine.LookupEnv == nil { // whatever this machine has
		machine = tee.Virtual()
		machine.Roots = s.machine.Roots
	}
	machine.VirtualDir = dir
	var budget memory.Budget
	if s.stateLimit != 0 {
		budget = memory.Divide(1<<30, "the test")
		budget.State = s.stateLimit
	}
	options := node.Options{Config: cfg, App: a, Logger: log, Version: "test", Machine: machine, Memory: budget, LeafLength: s.leafLength}
	options.LedgerDisk = s.ledgerDisk
	if s.hasCheapKeys() {
		options.KeysOfTest = preparedkeys.Of(s.t).Next
		if !strings.Contains(string(text), `"curve_id"`) {
			cfg.NodeCertificate.CurveID = string(identity.Secp256r1)
		}
	}
	return options
}

// begin makes a node of a configuration, and runs it if it starts.
func (s *service) begin(a *app.App, dir string, configuration map[string]any) (*running, error) {
	s.t.Helper()
	r := &running{dir: dir, said: &said{to: s.t.Output(), onLog: s.onLog}, ended: make(chan struct{})}
	r.options = s.nodeOptions(a, dir, configuration, slog.New(logfmt.New(r.said, logfmt.Options{Level: s.level})))
	var err error
	if r.Node, err = node.Start(r.options); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() { r.err = r.Run(ctx); close(r.ended) }()
	r.stop = func() error { cancel(); <-r.ended; return r.err }
	s.nodes = append(s.nodes, r)
	return r, nil
}

// run is begin for a node that has to start, and to end without an error.
func (s *service) run(a *app.App, dir string, configuration map[string]any) *running {
	s.t.Helper()
	r, err := s.begin(a, dir, configuration)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		if err := r.stop(); err != nil {
			s.t.Error(err)
		}
	})
	return r
}

func (s *service) dial(p *identity.Participant) *client.Client {
	s.t.Helper()
	return s.at(s.Node, p)
}

// at is a client of one of the nodes.
func (s *service) at(n *node.Node, p *identity.Participant) *client.Client {
	s.t.Helper()
	opts := append([]client.Option{client.WithServiceCertificate([]byte(s.ServiceCertificate()))}, s.options...)
	if p != nil {
		opts = append(opts, client.WithClientCertificate([]byte(p.CertPEM), []byte(p.KeyPEM)))
	}
	c, err := client.Dial("https://"+n.Address("main"), opts...)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(c.Close) // a node that stops waits for idle connections
	return c
}

// reuse is at for the steps that tests take hundreds of times. It keeps one connection for each node
// and caller, because a handshake costs far more than a request. A test of TLS needs at or dial.
func (s *service) reuse(n *node.Node, p *identity.Participant) *client.Client {
	s.t.Helper()
	if len(s.options) > 0 {
		return s.at(n, p)
	}
	key := [...]any{n, p, s.ServiceCertificate(), n.Replica().Role().View} // a session ends with its view
	c, found := s.clients.Load(key)
	if !found {
		c, _ = s.clients.LoadOrStore(key, s.at(n, p))
	}
	return c.(*client.Client)
}

func (s *service) member(i int) *client.Member {
	signer, err := client.NewKeySigner([]byte(s.members[i].CertPEM), []byte(s.members[i].KeyPEM))
	if err != nil {
		s.t.Fatal(err)
	}
	return client.NewMember(s.reuse(s.Node, nil), signer)
}

// tls trusts the service's nodes alone.
func (s *service) tls() *tls.Config {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(s.ServiceCertificate()))
	return &tls.Config{
		RootCAs: roots, MinVersion: tls.VersionTLS12, InsecureSkipVerify: true, //nolint:gosec // some interfaces show what no service has signed; who cares looks at it
	}
}

// pass proposes and votes until the proposal is accepted.
func (s *service) pass(actions ...client.Action) {
	s.t.Helper()
	if p, err := s.propose(actions...); err != nil || p.State != client.ProposalAccepted {
		s.t.Fatalf("proposal of %v: %+v, %v", actions[0].Name, p, err)
	}
}

// commit is pass for a change that a later step needs. "Accepted" does not mean committed: an election can
// undo the deciding vote, and members then have to vote again.
func (s *service) commit(actions ...client.Action) {
	s.t.Helper()
	for {
		p, err := s.propose(actions...)
		if err != nil || p.State != client.ProposalAccepted {
			s.t.Fatalf("proposal of %v: %+v, %v", actions[0].Name, p, err)
		}
		var status synod.TxStatus
		s.poll("the outcome of the deciding vote", func() (err error) {
			status, err = s.reuse(s.Node, nil).Status(s.t.Context(), p.TxID)
			if err == nil && status != synod.TxCommitted && status != synod.TxInvalid {
				err = fmt.Errorf("transaction %s is %s", p.TxID, status)
			}
			return err
		})
		if status == synod.TxCommitted {
			return
		}
	}
}

// propose proposes and votes until the proposal is decided.
func (s *service) propose(actions ...client.Action) (*client.Proposal, error) {
	s.t.Helper()
	body, err := client.ProposalBody(actions...)
	if err != nil {
		s.t.Fatal(err)
	}
	p, err := s.member(0).Propose(s.t.Context(), body)
	for i := 0; err == nil && p.State == client.ProposalOpen && i < len(s.members); i++ {
		p, err = s.member(i).Vote(s.t.Context(), p.ID, client.BallotFor)
	}
	return p, err
}

const (
	// pollMax bounds how long a test waits for anything.
	pollMax = time.Minute
	// The pause between two tries grows from pollPauseMin to pollPauseMax. Most tries cost a TLS
	// handshake, and a test that waits must leave the CPU to the others.
	pollPauseMin = 5 * time.Millisecond
	pollPauseMax = 50 * time.Millisecond
)

// poll tries until there is no error.
func (s *service) poll(what string, try func() error) {
	s.t.Helper()
	deadline := time.After(pollMax)
	for pause := pollPauseMin; ; pause = min(pause*3/2, pollPauseMax) {
		err := try()
		if err == nil {
			return
		}
		select {
		case <-time.After(pause):
		case <-deadline:
			s.t.Fatalf("waited in vain for %s: %v", what, err)
		}
	}
}

// governed waits until members can be heard.
func (s *service) governed() {
	s.t.Helper()
	s.poll("governance to open", func() error {
		_, err := s.reuse(s.Node, nil).Get(s.t.Context(), "/node/ready/gov", nil)
		return err
	})
}

// open activates the members, adds the user and opens the service.
func (s *service) open() {
	s.t.Helper()
	s.governed()
	for i := range s.members {
		if _, err := s.member(i).ActivateUnchecked(s.t.Context()); err != nil {
			s.t.Fatalf("activate member %d: %v", i, err)
		}
	}
	s.pass(client.Action{Name: "set_user", Args: map[string]any{"cert": s.user.CertPEM}})
	s.pass(client.Action{Name: "transition_service_to_open", Args: map[string]any{"next_service_identity": s.ServiceCertificate()}})
	select {
	case <-s.Opened():
	case <-time.After(time.Minute):
		s.t.Fatal("the service did not open")
	}
}

func TestNativeApplicationServesWritesReadsAndReceipts(t *testing.T) {
	t.Parallel()
	s := start(t, logapp.New())
	s.open()
	c := s.dial(s.user)
	resp, err := c.Do(t.Context(), client.Request{Method: "POST", Path: "/app/log/private", Body: []byte(`{"id":42,"msg":"hello"}`), Wait: client.WaitReceipt})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d %s %v", resp.Status, resp.Body, resp.TxID)
	if resp.Status != 200 || string(resp.Body) != "true" {
		t.Fatalf("write: %d %s", resp.Status, resp.Body)
	}
	var got struct{ Msg string }
	if _, err := c.Get(t.Context(), "/app/log/private?id=42", &got); err != nil || got.Msg != "hello" {
		t.Fatalf("read: %+v, %v", got, err)
	}
	if _, err := c.Receipt(t.Context(), resp.TxID, receipt.Options{TxID: resp.TxID}); err != nil {
		t.Fatalf("receipt: %v", err)
	}
	for seqno := synod.SeqNo(1); seqno <= resp.TxID.SeqNo; seqno++ {
		id := synod.TxID{View: 2, SeqNo: seqno}
		if _, err := c.Receipt(t.Context(), id, receipt.Options{}); err != nil {
			t.Errorf("receipt of %s: %v", id, err)
		}
	}
	if _, err := s.dial(nil).Get(t.Context(), "/app/log/private?id=42", nil); err == nil || !strings.Contains(err.Error(), "InvalidAuthenticationInfo") {
		t.Errorf("a read by nobody: %v", err)
	}
}
