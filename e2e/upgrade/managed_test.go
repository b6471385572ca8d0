//go:build e2e

package upgrade

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/base/oldest"
	"synod/internal/base/sha256hex"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/provision/process"
)

const patience = 3 * time.Minute

// managedService is a server with the network bank: three nodes of the banking sample, and one member with a share.
type managedService struct {
	t       *testing.T
	parties harness.Runner
	data    string
	server  harness.Server
	url     string // of the network
}

// foundManagedService opens the network with the binaries of a release.
func foundManagedService(t *testing.T, bin string) *managedService {
	s := &managedService{t: t, parties: newParties(t)}
	s.data = filepath.Join(s.parties.Dir, "data")
	s.parties.Env = append(s.parties.Env, "SYNOD_SERVER_DATA="+s.data)
	t.Cleanup(s.stopNodes)
	s.server = s.parties.StartServer(t, filepath.Join(bin, "synod"), "--no-portal")
	s.run(bin, "member", "keygen", "--name", "member0", "--enc-key")
	s.run(bin, "network", "create", "bank", "--node-count", "3", "--app-type", "sample",
		"--members", "{certificate:member0_cert.pem,encryption-key:member0_enc_pubk.pem,identifier:member0}")
	var network struct{ Properties struct{ AppURI string } }
	testkit.NoError(t, json.Unmarshal([]byte(s.run(bin, "network", "show", "bank", "-o", "json")), &network))
	s.url = network.Properties.AppURI
	s.parties.Env = append(s.parties.Env, "SYNOD_URL="+s.url, "SYNOD_SERVICE_CERT=service_cert.pem")
	s.run(bin, "identity", "history", "bank", "--out", "service_cert.pem")
	s.run(bin, "member", "activate", "--as", "member0")
	s.run(bin, "network", "wait", "bank", "--healthy")
	return s
}

func (s *managedService) run(bin string, args ...string) string {
	s.t.Helper()
	return s.parties.Run(s.t, filepath.Join(bin, "synod"), args...)
}

func (s *managedService) path(name string) string { return filepath.Join(s.parties.Dir, name) }

// stopNodes is needed because nodes outlive their server.
func (s *managedService) stopNodes() {
	nodes := testkit.Must(process.New(process.Options{Dir: filepath.Join(s.data, "networks")}))
	testkit.NoError(s.t, nodes.StopAll(context.Background()))
}

// startServer starts the server of a release on the data directory, once the last server has stopped.
func (s *managedService) startServer(bin string) {
	s.t.Helper()
	s.server = s.parties.StartServer(s.t, filepath.Join(bin, "synod"), "--no-portal", "--config", s.server.Config)
	testkit.Eventually(s.t, patience, "the network's address", func() bool {
		_, _, code := s.parties.Try(s.t, "curl", "-sf", "--cacert", "service_cert.pem", s.url+"/node/ready/app")
		return code == 0
	})
}

type nodeProcess struct {
	PID     int
	Release string
}

func (s *managedService) nodes() (all []nodeProcess) {
	s.t.Helper()
	testkit.NoError(s.t, json.Unmarshal([]byte(s.run(present, "network", "nodes", "bank", "-o", "json")), &all))
	return all
}

// requireRelease demands three nodes, which all run the node's binary of a directory.
func (s *managedService) requireRelease(bin string) {
	s.t.Helper()
	nodes := s.nodes()
	if len(nodes) != 3 {
		s.t.Fatalf("got the nodes %+v, want three", nodes)
	}
	for _, node := range nodes {
		if digestOf(fmt.Sprintf("/proc/%d/exe", node.PID)) != digestOf(filepath.Join(bin, "synod-node")) {
			s.t.Errorf("the node %+v does not run the binary of %s", node, bin)
		}
	}
}

func digestOf(file string) string { return testkit.Must(sha256hex.File(file)) }

// changeRelease has the member vote for the release that a server has added, and waits until its nodes run.
func (s *managedService) changeRelease(bin string) {
	s.t.Helper()
	name := regexp.MustCompile(`\S+-` + digestOf(filepath.Join(bin, "synod-node"))[:12]).FindString(s.run(present, "server", "releases", "list"))
	change := s.parties.Start(s.t, os.Interrupt, harness.Bin("synod"), "upgrade", "start", "bank", name)
	var open []string
	testkit.Eventually(s.t, patience, "the operator's proposal", func() bool {
		open = regexp.MustCompile(`(?m)^([0-9a-f]+) +Open`).FindStringSubmatch(s.run(present, "proposal", "list", "--state", "open"))
		return open != nil
	})
	s.run(present, "proposal", "vote", open[1], "--as", "member0")
	code := change.Wait(s.t)
	if code != 0 {
		s.t.Fatalf("synod upgrade start: got the exit code %d", code)
	}
	s.requireRelease(bin)
}

func (s *managedService) asMember() []client.Option {
	return []client.Option{
		client.WithServiceCertificateFile(s.path("service_cert.pem")),
		client.WithClientCertificateFiles(s.path("member0_cert.pem"), s.path("member0_privk.pem")),
	}
}

// writer pays 1 into one account all the time, through a client that verifies each receipt.
type writer struct {
	t         *testing.T
	service   *client.Service
	committed atomic.Int64
	stop      func()
}

// startWriter fails the test if a write fails. The client itself repeats a write while the server is away.
func (s *managedService) startWriter() *writer {
	w := &writer{t: s.t, service: testkit.Must(client.Connect(s.t.Context(), s.url, append(s.asMember(), client.WithCallTimeout(time.Minute))...))}
	s.t.Cleanup(w.service.Close)
	_, err := w.service.Call(s.t.Context(), client.Request{Method: http.MethodPut, Path: "/app/account/alice"})
	testkit.NoError(s.t, err)
	var stopped atomic.Bool
	var running sync.WaitGroup
	running.Go(func() {
		for !stopped.Load() {
			_, err := w.service.Write(s.t.Context(), "/app/deposit/alice", map[string]int{"value": 1}, nil)
			if err != nil {
				s.t.Errorf("after %d writes: %v", w.committed.Load(), err)
				return
			}
			w.committed.Add(1)
		}
	})
	w.stop = func() {
		stopped.Store(true)
		running.Wait()
	}
	s.t.Cleanup(w.stop)
	return w
}

func (w *writer) awaitCommits() {
	w.t.Helper()
	before := w.committed.Load()
	testkit.Eventually(w.t, patience, "more commits", func() bool { return w.committed.Load() >= before+3 })
}

// check ends the writes, and demands each of them exactly once.
func (w *writer) check() {
	w.t.Helper()
	w.awaitCommits()
	w.stop()
	requireBalance(w.t, w.service.Client(), w.committed.Load())
	w.t.Logf("all %d writes are there", w.committed.Load())
}

func requireBalance(t *testing.T, member *client.Client, want int64) {
	t.Helper()
	var account struct{ Balance int64 }
	_, err := member.Get(t.Context(), "/app/account/alice", &account)
	if err != nil || account.Balance != want {
		t.Errorf("got the balance %d and %v, want %d", account.Balance, err, want)
	}
}

// The writer pins the first key, so no step may need a recovery.
func TestManagedNetworkUpgradesAndGoesBack(t *testing.T) {
	tier.Search(t, "make upgrade")
	last := harness.LastRelease(t)
	s := foundManagedService(t, last)
	writes := s.startWriter()
	writes.awaitCommits()

	s.server.Stop()
	s.startServer(present)
	s.run(present, "network", "wait", "bank", "--healthy")
	s.requireRelease(last)
	writes.awaitCommits()

	s.changeRelease(present)
	writes.awaitCommits()
	s.run(present, "backup", "create", "bank")
	shared := testkit.Must(filepath.Glob(filepath.Join(s.data, "backups/_shared/*/ledger")))
	s.run(present, "ledger", "verify", shared[0], "--service-cert", "service_cert.pem")

	s.server.Stop()
	for _, saved := range testkit.Must(filepath.Glob(filepath.Join(s.data, "before-upgrade-*.db"))) {
		s.parties.Run(t, "cp", saved, "data/server.db")
		s.parties.Run(t, "rm", "-f", "data/server.db-wal", "data/server.db-shm")
	}
	s.startServer(last)
	s.run(last, "network", "wait", "bank", "--healthy")
	s.changeRelease(last)
	writes.check()
}

func TestManagedNetworkThatIsTooOldIsLeftAloneAndThenRecovers(t *testing.T) {
	tier.Search(t, "make upgrade")
	refused := harness.RefusedRelease(t)
	s := foundManagedService(t, refused)
	deposit := func() { curl(t, s.parties, "member0", s.url+"/app/deposit/alice", "--data", `{"value": 1}`) }
	curl(t, s.parties, "member0", s.url+"/app/account/alice", "--request", "PUT")
	deposit()
	requireFailure(t, s.parties, "the server is older than "+oldest.Release, "network", "update", "bank", "--node-count", "5")
	nodes := s.nodes()
	s.server.Stop()
	ledger := filepath.Join(s.data, "networks/bank/nodes/0/ledger")
	before := changesIn(t, ledger)

	s.startServer(present)
	testkit.Eventually(t, patience, "the server's report", func() bool {
		health, _ := s.parties.TryCombined(t, harness.Bin("synod"), "network", "health", "bank")
		return strings.Contains(health, "ReleaseTooOld")
	})
	requireFailure(t, s.parties, "pause the network and resume it", "network", "update", "bank", "--node-count", "5")
	requireFailure(t, s.parties, "pause the network and resume it", "backup", "create", "bank")
	requireFailure(t, s.parties, oldest.Advice, "user", "add", "member0_cert.pem", "--as", "member0")
	if !slices.Equal(nodes, s.nodes()) || !slices.Equal(before, changesIn(t, ledger)) {
		t.Errorf("got the nodes %v and the transactions %s, want %v and %s", s.nodes(), changesIn(t, ledger), nodes, before)
	}
	s.requireRelease(refused)
	deposit()

	s.run(present, "network", "update", "bank", "--running-state", "Paused")
	stopped := t.TempDir() // the server removes the old disks
	testkit.NoError(t, os.CopyFS(stopped, os.DirFS(ledger)))
	s.run(present, "network", "update", "bank", "--running-state", "Active", "--no-wait")
	testkit.Eventually(t, patience, "the recovery", func() bool {
		health, _ := s.parties.TryCombined(t, harness.Bin("synod"), "network", "health", "bank")
		return strings.Contains(health, "RecoveryVote")
	})
	s.run(present, "recovery", "approve", "--as", "member0")
	s.run(present, "network", "wait", "bank", "--healthy")
	s.requireRelease(present)
	member := testkit.Must(client.Dial(s.url, s.asMember()...))
	defer member.Close()
	harness.RequireReceipts(t, member, stopped)
	deposit()
	requireBalance(t, member, 3)
	s.run(present, "backup", "create", "bank")
}
