//go:build e2e

package image

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	_ "modernc.org/sqlite" // the store's driver

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/crypto/identity"
	"synod/internal/image/pack"
	"synod/internal/image/vm"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/managed/provision"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/process"
	"synod/internal/managed/provision/qemu"
	"synod/internal/managed/provision/release"
)

// stepWait bounds one step of the story, in which several machines may boot one after the other.
const stepWait = 10 * time.Minute

var bank = model.NetworkID{Subscription: "s", Group: "g", Name: "bank"}

// TestManagedServiceRunsANetworkOfMachines takes one network through its life. Each step ends with a committed
// write, and with all earlier ones. The machines are virtual, so they ask no server for endorsements.
func TestManagedServiceRunsANetworkOfMachines(t *testing.T) {
	tier.Search(t, "make image-test")
	s := newManagedService(t)
	step := func(name string, nodes int, do func()) {
		began := time.Now()
		do()
		s.awaitNodes(nodes)
		s.deposit()
		t.Logf("%s: %v", name, time.Since(began).Round(time.Second))
	}
	step("create", 3, func() {
		s.await(s.put(model.KindCreate, model.Desired{
			NodeCount: 3, Zones: []string{"a", "b", "c"}, RunningState: model.RunningActive, AppSourceURI: model.AppSample,
			UpgradeStrategy: model.Supervised, CertificateDays: 90,
			Members: []model.Member{{Certificate: s.member.CertPEM, Tags: json.RawMessage(`{"identifier":"member0"}`)}},
		}))
		_, err := s.asMember().ActivateUnchecked(t.Context())
		testkit.NoError(t, err)
		s.until("the service is open", func(n model.Network) bool { return n.Status.ServiceStatus == "Open" })
		s.request(http.MethodPut, "/app/account/alice", "")
		if c := s.network().Condition(model.ConditionConfidential); c.Status != "False" || c.Reason != release.PlatformVirtual {
			t.Errorf("got %+v, want the condition to say that the machines are virtual", c)
		}
	})
	step("restart the server", 3, func() {
		before := s.processes()
		s.stop()
		s.start()
		if after := s.processes(); !slices.Equal(before, after) {
			t.Errorf("got the processes %v, want %v", after, before)
		}
	})
	step("lose the primary", 3, func() {
		nodes := s.network().Status.Nodes
		lost := nodes[slices.IndexFunc(nodes, func(n model.NodeStatus) bool { return n.Role == model.RolePrimary })].Ordinal
		testkit.NoError(t, s.driver.Signal(bank.Name, lost, syscall.SIGKILL))
		s.until("another primary", func(n model.Network) bool {
			return slices.ContainsFunc(n.Status.Nodes, func(n model.NodeStatus) bool { return n.Role == model.RolePrimary && n.Ordinal != lost })
		})
		s.deposit()
		s.until("the node is gone", func(n model.Network) bool {
			return !slices.ContainsFunc(n.Status.Nodes, func(n model.NodeStatus) bool { return n.Ordinal == lost })
		})
	})
	step("upgrade by vote", 3, func() {
		s.addSecondImage()
		op := s.change(model.KindUpgrade, func(d *model.Desired) { d.Release = "second" })
		s.until("it waits for members", func(n model.Network) bool { return n.Condition(model.ConditionWaitingForMembers).Status == "True" })
		s.wantRelease("first")
		s.acceptOpenProposal()
		s.await(op)
		s.awaitNodes(3)
		s.wantRelease("second")
	})
	var made model.MessageResult
	saved := s.balance
	step("back up", 3, func() { made = s.operate(model.KindBackup, model.BackupInput{}) })
	step("scale in", 1, func() { s.await(s.change(model.KindUpdate, func(d *model.Desired) { d.NodeCount = 1 })) })
	step("rehearse", 1, func() {
		s.operate(model.KindRehearse, model.RestoreInput{RestoreSource: model.RestoreSource{Share: made.Backup.Share}})
	})
	step("lose all and recover", 1, func() {
		s.cutPower()
		s.until("a new identity", func(n model.Network) bool { return len(n.Status.PreviousIdentities) == 1 })
	})
	step("restore", 1, func() {
		s.await(s.change(model.KindRestore, func(d *model.Desired) { d.RestoreFrom = &model.RestoreSource{Share: made.Backup.Share} }))
		s.balance = saved
	})
	step("pause, and resume from sealed secrets", 1, func() {
		body, err := client.ProposalBody(client.Action{Name: "set_sealed_resume", Args: map[string]any{"allowed": true}})
		testkit.NoError(t, err)
		p, err := s.asMember().Propose(t.Context(), body)
		if testkit.NoError(t, err); p.State == client.ProposalOpen {
			s.acceptOpenProposal()
		}
		s.deposit()
		before := s.network().Status.ServiceCertificate
		s.await(s.change(model.KindUpdate, func(d *model.Desired) { d.RunningState = model.RunningPaused }))
		s.operate(model.KindBackup, model.BackupInput{}) // from the disk
		s.await(s.change(model.KindUpdate, func(d *model.Desired) { d.RunningState = model.RunningActive }))
		if s.network().Status.ServiceCertificate != before {
			t.Error("the service has resumed with another identity")
		}
	})
	step("scale out", 3, func() { s.await(s.change(model.KindUpdate, func(d *model.Desired) { d.NodeCount = 3 })) })
}

// managedService is the part of a server that manages networks, with the driver qemu.
type managedService struct {
	t       *testing.T
	dir     string
	member  *identity.Participant
	balance int

	store    *model.Store
	releases *release.Store
	template qemu.Template
	driver   qemu.Driver
	stop     func()
}

func newManagedService(t *testing.T) *managedService {
	t.Helper()
	// QEMU and e2fsprogs give some of these characters a meaning.
	s := &managedService{t: t, dir: filepath.Join(t.TempDir(), "a,b=c d")}
	var err error
	s.member, err = identity.NewMember("member", "", time.Now())
	testkit.NoError(t, err)
	s.start()
	t.Cleanup(func() {
		s.stop()
		s.cutPower()
		testkit.NoError(t, s.driver.StopAll(context.Background())) //nolint:usetesting // the test's context has ended
		logs, _ := filepath.Glob(filepath.Join(s.dir, "networks", "*", "logs", "*.log"))
		for _, name := range logs {
			if text, _ := os.ReadFile(name); t.Failed() {
				t.Logf("%s:\n%s", name, text[max(len(text)-2000, 0):])
			}
		}
	})
	return s
}

func (s *managedService) start() {
	t := s.t
	options := process.Options{Dir: filepath.Join(s.dir, "networks"), Parent: harness.Bin("synod")}
	config := qemu.Config{Accelerator: vm.TCG, CPUs: 1, MemoryBytes: 512 << 20, DiskBytes: 256 << 20}
	settings, err := qemu.Choose(config, vm.Probe(t.Context(), "/", ""), options)
	testkit.NoError(t, err)
	s.template = settings.Template
	s.driver, err = qemu.New(options, settings)
	testkit.NoError(t, err)
	s.store, err = model.OpenStore(t.Context(), filepath.Join(s.dir, "server.db"), time.Now)
	testkit.NoError(t, err)
	s.releases, err = release.Open(filepath.Join(s.dir, "releases"))
	testkit.NoError(t, err)
	_, err = s.template.AddRelease(s.releases, "first", "", builtImage, "")
	testkit.NoError(t, err)
	s.releases.SetCurrent("first")
	operator, err := member.Load(member.Options{Dir: filepath.Join(s.dir, "operator")}, time.Now)
	testkit.NoError(t, err)
	backups, err := backupstore.OpenDir(filepath.Join(s.dir, "backups"))
	testkit.NoError(t, err)
	testkit.NoError(t, os.MkdirAll(filepath.Join(s.dir, "scratch"), 0o700))
	first, last := ports.Range(t, 10)
	manager, err := provision.New(provision.Options{
		Store: s.store, Driver: s.driver, Operator: operator, Releases: s.releases, Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
		Stores: backupstore.Policy{Named: map[string]backupstore.Store{"default": backups}}, Scratch: filepath.Join(s.dir, "scratch"), PortsFrom: first, PortsTo: last + 1,
	})
	testkit.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	// Goroutine: stop ends it, and waits.
	go func() { ended <- manager.Run(ctx) }()
	s.stop = func() {
		s.stop = func() {}
		cancel()
		testkit.NoError(t, <-ended)
		testkit.NoError(t, s.store.Close())
	}
}

// addSecondImage adds an image whose node has other bytes.
func (s *managedService) addSecondImage() {
	node, err := os.ReadFile(harness.Bin("synod-node"))
	testkit.NoError(s.t, err)
	o := pack.Options{Parts: builtImage, OwnParts: true, Node: filepath.Join(s.dir, "second-node"), Out: filepath.Join(s.dir, "second")}
	testkit.NoError(s.t, os.WriteFile(o.Node, append(node, "second"...), 0o600))
	_, err = pack.Build(o)
	testkit.NoError(s.t, err)
	_, err = s.template.AddRelease(s.releases, "second", "", o.Out, "")
	testkit.NoError(s.t, err)
}

func (s *managedService) processes() (pids []int) {
	nodes, err := s.driver.Nodes(context.Background(), bank.Name)
	testkit.NoError(s.t, err)
	for _, n := range nodes {
		if n.Alive {
			pids = append(pids, n.PID)
		}
	}
	return pids
}

// cutPower kills all machines, so that their file systems are not unmounted.
func (s *managedService) cutPower() {
	for _, pid := range s.processes() {
		testkit.NoError(s.t, syscall.Kill(pid, syscall.SIGKILL))
	}
}

func (s *managedService) network() model.Network {
	n, err := s.store.Network(s.t.Context(), bank)
	testkit.NoError(s.t, err)
	return n
}

func (s *managedService) put(kind string, d model.Desired) *model.Operation {
	op := &model.Operation{Kind: kind}
	_, err := s.store.PutDesired(s.t.Context(), model.Network{ID: bank, Location: "local", Desired: d}, model.Precondition{}, op)
	testkit.NoError(s.t, err)
	return op
}

func (s *managedService) change(kind string, change func(*model.Desired)) *model.Operation {
	d := s.network().Desired
	change(&d)
	return s.put(kind, d)
}

// operate runs an operation that changes no desired state.
func (s *managedService) operate(kind string, input any) (result model.MessageResult) {
	s.t.Helper()
	text, err := json.Marshal(input)
	testkit.NoError(s.t, err)
	op := &model.Operation{Kind: kind, Network: bank, Input: text}
	testkit.NoError(s.t, s.store.StartOperation(s.t.Context(), op))
	testkit.NoError(s.t, json.Unmarshal(s.await(op).Result, &result))
	return result
}

func (s *managedService) until(what string, ok func(model.Network) bool) {
	s.t.Helper()
	if !testkit.Poll(stepWait, 200*time.Millisecond, func() bool { return ok(s.network()) }) {
		s.t.Fatalf("%s: not within %v: %+v", what, stepWait, s.network().Status)
	}
}

// await waits until an operation has succeeded.
func (s *managedService) await(op *model.Operation) (last model.Operation) {
	s.t.Helper()
	s.until("the end of "+op.Kind, func(model.Network) bool {
		var err error
		last, err = s.store.Operation(s.t.Context(), op.ID)
		testkit.NoError(s.t, err)
		return last.Ended()
	})
	if last.Status != model.OperationSucceeded {
		s.t.Fatalf("%s: got %s %v, want Succeeded\n%+v", last.Kind, last.Status, last.Error, last.Steps)
	}
	return last
}

func (s *managedService) awaitNodes(count int) {
	s.t.Helper()
	s.until(fmt.Sprintf("%d healthy nodes", count), func(n model.Network) bool {
		return len(n.Status.Nodes) == count && n.Condition(model.ConditionAvailable).Status == "True" &&
			n.Condition(model.ConditionProgressing).Status == "False" && n.Condition(model.ConditionDegraded).Status == "False"
	})
}

func (s *managedService) wantRelease(name string) {
	s.t.Helper()
	for _, n := range s.network().Status.Nodes {
		if n.Release != name {
			s.t.Errorf("node %d runs the release %s, want %s", n.Ordinal, n.Release, name)
		}
	}
}

func (s *managedService) dial() *client.Client {
	status := s.network().Status
	c, err := client.Dial(status.AppURI, client.WithServiceCertificate([]byte(status.ServiceCertificate)))
	testkit.NoError(s.t, err)
	s.t.Cleanup(func() { c.Close() })
	return c
}

func (s *managedService) asMember() *client.Member {
	signer, err := client.NewKeySigner([]byte(s.member.CertPEM), []byte(s.member.KeyPEM))
	testkit.NoError(s.t, err)
	return client.NewMember(s.dial(), signer)
}

func (s *managedService) acceptOpenProposal() {
	s.t.Helper()
	all, err := s.dial().Proposals(s.t.Context())
	testkit.NoError(s.t, err)
	for _, p := range all {
		if p.State == client.ProposalOpen {
			voted, err := s.asMember().Vote(s.t.Context(), p.ID, client.BallotFor)
			if testkit.NoError(s.t, err); voted.State == client.ProposalAccepted {
				return
			}
		}
	}
	s.t.Fatalf("the vote has accepted none of %+v", all)
}

// deposit commits a write, and checks that none was lost.
func (s *managedService) deposit() {
	s.t.Helper()
	s.request(http.MethodPost, "/app/deposit/alice", `{"value":1}`)
	s.balance++
	if got, want := s.request(http.MethodGet, "/app/account/alice", ""), fmt.Sprintf(`{"account":"alice","balance":%d}`, s.balance); got != want {
		s.t.Fatalf("got %s, want %s", got, want)
	}
}

// request sends a request to the network's endpoint. It waits until a write is committed.
func (s *managedService) request(method, path, body string) string {
	s.t.Helper()
	pair, err := tls.X509KeyPair([]byte(s.member.CertPEM), []byte(s.member.KeyPEM))
	testkit.NoError(s.t, err)
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(s.network().Status.ServiceCertificate))
	config := &tls.Config{RootCAs: pool, Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
	s.until("the endpoint listens", func(n model.Network) bool { // after a restart, the status is older than the server
		conn, err := (&tls.Dialer{Config: config}).DialContext(s.t.Context(), "tcp", strings.TrimPrefix(n.Status.AppURI, "https://"))
		return err == nil && conn.Close() == nil
	})
	req, err := http.NewRequestWithContext(s.t.Context(), method, s.network().Status.AppURI+path, strings.NewReader(body))
	testkit.NoError(s.t, err)
	req.Header.Set("content-type", "application/json")
	if method != http.MethodGet {
		req.Header.Set("x-synod-wait", "committed")
	}
	resp, err := (&http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}).Do(req)
	testkit.NoError(s.t, err)
	text, err := io.ReadAll(resp.Body)
	testkit.NoError(s.t, err)
	testkit.NoError(s.t, resp.Body.Close())
	if status := resp.Header.Get("x-synod-status"); resp.StatusCode >= 400 || method != http.MethodGet && status != "Committed" {
		s.t.Fatalf("%s %s: got %d %s: %s", method, path, resp.StatusCode, status, text)
	}
	return string(text)
}
