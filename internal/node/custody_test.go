package node_test

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/consensus/apply"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// In these tests the host plays against a running service on simulated SEV-SNP. It reads the
// memory of virtual nodes, and chooses every file and connection.

func contentOf(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(name) //nolint:gosec // a file of the test
	testkit.NoError(t, err)
	return b
}

// allowedGuest is a new machine with the code that the services of these tests allow.
func allowedGuest(t *testing.T) *fakesnp.Guest {
	return guest(t, build('a'), securityPolicy, presentTCB)
}

// admittingHardware starts a virtual service that also admits allowedGuest.
func admittingHardware(t *testing.T) *service {
	s := newService(t)
	s.machine.Roots = snpRoot()
	s.startNodes(1)
	s.pass(append(allow('a', securityPolicy), client.Action{Name: "set_snp_minimum_tcb_version_hex", Args: object{"cpuid": "00a00f11", "tcb_version": presentTCB.String()}})...)
	return s
}

func (s *service) removeVirtual() {
	virtual := s.joinPolicy().Virtual
	s.pass(
		client.Action{Name: "remove_virtual_measurement", Args: object{"measurement": virtual.Measurements[0]}},
		client.Action{Name: "remove_virtual_host_data", Args: object{"host_data": virtual.HostData[0]}},
	)
}

// silentAddress accepts connections and never responds: the host drops the traffic.
func silentAddress(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	testkit.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().String()
}

// mayEnd starts a node that may end with an error.
func (s *service) mayEnd(dir string, cfg object) *running {
	s.t.Helper()
	r, err := s.begin(logapp.New(), dir, cfg)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = r.stop() })
	return r
}

// logsWhile waits for a text in a node's log, and calls meanwhile until then.
func (s *service) logsWhile(r *running, text string, meanwhile func()) {
	s.t.Helper()
	s.poll(fmt.Sprintf("%q in the log", text), func() error {
		if strings.Contains(r.said.String(), text) {
			return nil
		}
		meanwhile()
		return errRetry
	})
}

// firstSnapshot waits for a snapshot in a directory.
func (s *service) firstSnapshot(dir string) (file string) {
	s.t.Helper()
	s.poll("a snapshot", func() error {
		files, _ := filepath.Glob(filepath.Join(dir, "*.committed"))
		if len(files) == 0 {
			return errRetry
		}
		file = files[0]
		return nil
	})
	return file
}

// ledgerSecrets returns a node's ledger secrets, the newest last.
func ledgerSecrets(n *node.Node) (list [][]byte) {
	all, from := n.Secrets(), []int{}
	for name := range all {
		if seqno := 0; strings.HasPrefix(name, "ledger secret") {
			_, _ = fmt.Sscanf(name, "ledger secret %d", &seqno)
			from = append(from, seqno)
		}
	}
	slices.Sort(from)
	for _, seqno := range from {
		list = append(list, all[fmt.Sprint("ledger secret ", seqno)])
	}
	return list
}

func newestSecret(n *node.Node) []byte {
	list := ledgerSecrets(n)
	return list[len(list)-1]
}

func serviceKeyOf(t *testing.T, n *node.Node) *ecdsa.PrivateKey {
	key, err := ecdsa.ParseRawPrivateKey(n.Gate().PublicKey().Curve, n.Secrets()["service key"])
	testkit.NoError(t, err)
	return key
}

// asksAgain is the join request of a node that has a row.
func (s *service) asksAgain(as tls.Certificate, r *running) response {
	s.t.Helper()
	a, err := s.requestAs(as, r, "self", "POST", "/node/join", `{"synod":{"oldest":3,"newest":3}}`, "content-type", "application/json")
	if err != nil {
		s.t.Fatal(err)
	}
	return a
}

func wantNoKeys(t *testing.T, a response) {
	t.Helper()
	if strings.Contains(a.body, "priv_key") || strings.Contains(a.body, "raw_key") {
		t.Error("the response to the join request has the service's keys, want none")
	}
}

// The root of a tree with one leaf is that leaf. With a signature of any digest, the host could pass
// for an attested node in TLS, at every service that allows this code.
func TestNodeSignsNoChosenDigest(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	own := admittingHardware(t)
	first := own.nodes[0]
	own.on(allowedGuest(t))
	measured := own.mayEnd(own.joining(func(cfg object) {
		asReader(cfg)
		set(cfg, false, "command", "join", "fetch_recent_snapshot")
	}))
	own.trust(measured)
	for i := range 30 { // until the first entry is only on disk
		own.put(first, i, strings.Repeat("x", 100<<10))
	}
	own.shows(measured, 29, strings.Repeat("x", 100<<10))

	files, _ := filepath.Glob(filepath.Join(measured.dir, "ledger", "ledger_1-*"))
	chunk := contentOf(t, files[0])
	size := ledger.HeaderSize + int(binary.LittleEndian.Uint32(chunk[10:]))
	key, chain, at, digest := serviceKeyOf(t, first.Node), secrets.NewChain(), synod.TxID{View: 2, SeqNo: 1}, [32]byte{1}
	chain.Set(1, secrets.SecretFrom([32]byte(ledgerSecrets(first.Node)[0])))
	signer := &tree.Signer{ServiceKey: key, ServiceKID: identity.ServiceKID(&key.PublicKey), Now: time.Now, COSEOnly: func() bool { return true }}
	sig, err := signer.Sign(at, digest, slices.Concat(binary.BigEndian.AppendUint64(nil, 1), make([]byte, 8), digest[:]))
	testkit.NoError(t, err)
	var entry []byte
	for range 2 { // the second time with spaces, for the same size
		entry, err = apply.New(kv.New(), tree.NewTree(), chain, 1<<30).OrderSignature(sig.WriteSet, at)
		testkit.NoError(t, err)
		row := &sig.WriteSet.Maps[0].Writes[0]
		row.Value = slices.Concat(row.Value, bytes.Repeat([]byte(" "), size-len(entry)))
	}
	copy(chunk[8:], entry)
	testkit.NoError(t, os.WriteFile(files[0], chunk, 0o600))
	own.poll("a result for the receipt", func() error {
		a := own.request(measured, "GET", "/node/receipt?transaction_id=2.1", "")
		if a.status == 202 {
			return errRetry
		}
		if a.status == 200 {
			t.Errorf("got the receipt %s, want an error", a.body)
		}
		return nil
	})
}

// A new node has the present keys, and at first old tables, which trust a node that has left since.
func TestNodeWithOldTablesReleasesNothing(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := admittingHardware(t)
	virtual := s.nodes[0]
	old := s.firstSnapshot(filepath.Join(virtual.dir, "snapshots"))
	s.replaceNodes(&load{}, allowedGuest(t))
	s.removeVirtual()
	s.on(allowedGuest(t))
	dir, cfg := s.joining(func(cfg object) {
		set(cfg, false, "command", "join", "fetch_recent_snapshot")
		set(cfg, silentAddress(t), "network", "node_to_node_interface", "published_address")
	})
	// The newest snapshot of the virtual node, so that the primary has the entries after it.
	testkit.NoError(t, os.CopyFS(filepath.Join(dir, "snapshots"), os.DirFS(filepath.Dir(old))))
	fresh := s.mayEnd(dir, cfg)
	id := s.nodeID(fresh)
	s.status(id, tables.NodePending)
	s.pass(trustAction(id))
	s.logs(fresh, "Node has now joined")
	if !bytes.Equal(newestSecret(fresh.Node), newestSecret(s.Node)) {
		t.Fatal("the new node lacks the newest secret, so the test proves nothing")
	}
	wantNoKeys(t, s.asksAgain(virtual.Certificate(), fresh))
}

// A virtual node may have recorded the digest of any snapshot. A recovery on hardware ends its influence.
func TestNodeRefusesSnapshotFromBeforeRecovery(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	old := startSealing(t)
	old.open()
	old.firstSnapshot(old.path("snapshots"))
	old.on(allowedGuest(t))
	s := old.recover(false)
	s.reopen()
	s.on(allowedGuest(t))
	dir, cfg := s.joining(func(cfg object) { set(cfg, false, "command", "join", "fetch_recent_snapshot") })
	testkit.NoError(t, os.CopyFS(filepath.Join(dir, "snapshots"), os.DirFS(old.path("snapshots"))))
	fresh := s.mayEnd(dir, cfg)
	id := s.nodeID(fresh)
	s.status(id, tables.NodePending)
	s.pass(trustAction(id))
	<-fresh.ended
	if want := "the service was not recovered from it"; fresh.err == nil || !strings.Contains(fresh.err.Error(), want) {
		t.Errorf("the node ended with %v, want %q", fresh.err, want)
	}
}

// The same holds for the first node of the next recovery or resume. The snapshot that members have
// checked stays good.
func TestRecoveryRefusesSnapshotFromBeforeTheLastOne(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, checked := range map[string]bool{"recovered from it": true, "recovered without it": false} {
		t.Run(name, func(t *testing.T) {
			old := startSealing(t)
			old.open()
			old.firstSnapshot(old.path("snapshots"))
			old.record(1, "after the snapshot")
			old.on(allowedGuest(t))
			testkit.NoError(t, old.stop())
			// With the whole ledger, a node would not use a snapshot of an earlier identity.
			s := old.recover(checked)
			s.reopen()
			testkit.NoError(t, s.stop())

			next := &service{t: t, app: s.app, dir: t.TempDir(), members: s.members, shares: s.shares, user: s.user, machine: s.machine}
			testkit.NoError(t, os.CopyFS(next.path("ledger"), os.DirFS(s.path("ledger"))))
			testkit.NoError(t, os.CopyFS(next.path("snapshots"), os.DirFS(old.path("snapshots"))))
			first, err := filepath.Glob(next.path("ledger/ledger_1-*"))
			if err != nil || len(first) != 1 {
				t.Fatalf("the first ledger file: got %v, %v", first, err)
			}
			testkit.NoError(t, os.Remove(first[0]))
			next.write("previous.pem", s.ServiceCertificate())
			if checked {
				next.recoverHere()
				next.reopen()
				next.wantRecord(1, "after the snapshot")
			} else if err, want := next.tryRecover(), "the service was not recovered from it"; err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("the node ended with %v, want %q", err, want)
			}
		})
	}
}

// A former node has the service key. It must not feed its own tables to a node that the host has cut off.
func TestCatchUpNeedsNewestSecret(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := admittingHardware(t)
	key := serviceKeyOf(t, s.Node)
	s.replaceNodes(&load{}, allowedGuest(t), allowedGuest(t))
	s.voting(2)
	s.removeVirtual()
	s.put(s.primary(), 1, "after the rekey")
	victim := s.followers()[0]
	s.shows(victim, 1, "after the rekey")
	id := s.nodeID(victim)
	var row tables.NodeInfo
	testkit.NoError(t, json.Unmarshal(victim.PublicRow(tables.Nodes, []byte(id)), &row))
	s.gone(s.primary())

	// The host starts a service of its own with that key, and lists the victim in it.
	own := newService(t)
	n, err := node.Start(own.nodeOptions(logapp.New(), own.path("node0"), own.configuration("node0", own.startCommand()), slog.New(slog.DiscardHandler)))
	testkit.NoError(t, err)
	testkit.NoError(t, n.RogueKey(key, s.ServiceCertificate()))
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	defer func() { cancel(); testkit.NoError(t, <-ended) }()
	rogue := &running{Node: n, dir: own.path("node0")}
	own.Node, own.nodes = n, []*running{rogue}
	own.open()
	address := row.NodeToNodeInterface.PublishedAddress
	row.NodeToNodeInterface.PublishedAddress = silentAddress(t)
	testkit.NoError(t, n.RogueWrite(func(tx *kv.Tx) error { return tables.PutJSON(tx, tables.Nodes, []byte(id), row) }))
	for i := 0; n.Replica().Committed().SeqNo <= victim.Replica().Committed().SeqNo+10; i++ {
		own.put(rogue, i, "x")
	}
	own.snapshotAfter(rogue, func() { own.pass(client.Action{Name: "trigger_snapshot"}) })

	offer, end := n.RogueLink(id, address)
	defer end()
	s.logsWhile(victim, "the sender does not know the ledger secret", offer)
	wantNoKeys(t, s.asksAgain(n.Certificate(), victim))
}

// The tables of the host's own service name another service's certificate and address.
func TestNodeAsksNoOtherService(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	real := openOn(t, allowedGuest(t))
	real.firstSnapshot(real.path("snapshots"))
	own := admittingHardware(t)
	first := own.nodes[0]
	own.on(allowedGuest(t))
	n := own.mayEnd(own.joining(asReader))
	own.trust(n)
	id, firstID := own.nodeID(n), own.nodeID(first)
	testkit.NoError(t, first.RogueWrite(func(tx *kv.Tx) error {
		info, _, _ := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
		info.Cert, info.Status = real.ServiceCertificate(), tables.ServiceRecovering
		row, _, _ := tables.GetJSON[tables.NodeInfo](tx, tables.Nodes, []byte(firstID))
		row.RPCInterfaces = map[string]tables.NetInterface{"main": {PublishedAddress: real.Address("main")}}
		testkit.NoError(t, tables.PutJSON(tx, tables.Nodes, []byte(firstID), row))
		return tables.PutJSON(tx, tables.Service, tables.UnitKey(), info)
	}))
	own.logs(n, "another key than this node's service")
	own.logsWhile(n, "invalid cert on handshake", func() { first.RogueOffer(id) })
	if row, asked := real.rows("/node/network/nodes")[id]; asked {
		t.Errorf("the other service has the node as %s, want no row", row.Status)
	}
}

// On hardware, a change of the rules and the end of a retirement replace the ledger secret.
func TestNewRulesGetNewSecret(t *testing.T) {
	t.Parallel()
	s := newService(t)
	s.on(allowedGuest(t))
	s.startNodes(1)
	rekeys := func(do func()) int {
		before := len(ledgerSecrets(s.Node))
		do()
		s.put(s.primary(), 1, "x")
		return len(ledgerSecrets(s.Node)) - before
	}
	user, err := identity.NewUser("user1", identity.Secp256r1, time.Now())
	testkit.NoError(t, err)
	rekey := client.Action{Name: "trigger_ledger_rekey"}
	for _, c := range []struct {
		actions []client.Action
		want    int
	}{
		{allow('b', securityPolicy), 1},
		{allow('b', securityPolicy), 0}, // nothing changes
		{disallow('b', securityPolicy)[:1], 1},
		{[]client.Action{rekey, {Name: "set_recovery_threshold", Args: object{"recovery_threshold": 2}}, rekey}, 1},
		{[]client.Action{{Name: "set_user", Args: object{"cert": user.CertPEM}}}, 0},
	} {
		if got := rekeys(func() { s.pass(c.actions...) }); got != c.want {
			t.Errorf("%s: %d rekeys, want %d", c.actions[0].Name, got, c.want)
		}
	}
	old := s.nodes[0]
	s.on(allowedGuest(t))
	fresh := s.join(func(cfg object) { set(cfg, false, "command", "join", "fetch_recent_snapshot") })
	s.trust(fresh)
	s.Node = fresh.Node
	s.pass(removeAction(s.nodeID(old)))
	s.poll("a secret that the retired node lacks", func() error {
		if len(ledgerSecrets(fresh.Node)) <= len(ledgerSecrets(old.Node)) {
			return errRetry
		}
		return nil
	})
	s.gone(old)
	s.put(fresh, 2, "x")
	s.auditPasses(fresh)
}

// Data that is written after members have removed code is closed to that code, also if the host cuts
// the ledger before the removal.
func TestCutLedgerLacksLaterSecret(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	home := allowedGuest(t)
	s := openOn(t, home)
	s.pass(allow('b', securityPolicy)[0])
	s.allowSealing(true)
	s.record(1, "x")
	s.allCommitted()
	early := &service{t: t, app: s.app, dir: t.TempDir(), members: s.members, user: s.user}
	testkit.NoError(t, s.copyRunning(early.dir, "sealed", "ledger"))
	early.write("previous.pem", s.ServiceCertificate())
	s.pass(disallow('b', securityPolicy)[0])
	s.record(2, "written after the removal")

	early.on(home)
	command := early.resumeCommand()
	set(command, "1ms", "recover", "sealed_resume_wait")
	early.launch(command, early.directories())
	<-early.Opened()
	if slices.ContainsFunc(ledgerSecrets(early.Node), func(b []byte) bool { return bytes.Equal(b, newestSecret(s.Node)) }) {
		t.Error("the service that resumed before the removal has the secret from after it")
	}
}
