package node_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit/tier"
)

func hostDataOf(policy string) string {
	digest := sha256.Sum256([]byte(policy))
	return hex.EncodeToString(digest[:])
}

// allow has members allow code on SEV-SNP.
func allow(letter byte, policy string) []client.Action {
	return []client.Action{
		{Name: "add_snp_measurement", Args: object{"measurement": strings.ToUpper(hex.EncodeToString(bytes.Repeat([]byte{letter}, 48)))}},
		{Name: "add_snp_host_data", Args: object{"host_data": strings.ToUpper(hostDataOf(policy)), "security_policy": policy}},
	}
}

func disallow(letter byte, policy string) []client.Action {
	return []client.Action{
		{Name: "remove_snp_measurement", Args: object{"measurement": hex.EncodeToString(bytes.Repeat([]byte{letter}, 48))}},
		{Name: "remove_snp_host_data", Args: object{"host_data": hostDataOf(policy)}},
	}
}

// load writes records, each until it is committed, as long as a test does something else. The zero value writes none.
type load struct {
	s      *service
	target atomic.Pointer[running] // whom the writer asks
	writes atomic.Int64            // how many were committed
	stop   chan struct{}
	done   chan map[int]synod.TxID // what was committed
}

// loadPause leaves the CPU to the nodes: each of them verifies a signature for each write.
const loadPause = 50 * time.Millisecond

func (s *service) underLoad(r *running) *load {
	l := &load{s: s, stop: make(chan struct{}), done: make(chan map[int]synod.TxID, 1)}
	l.target.Store(r)
	cert := []byte(s.ServiceCertificate()) // the test replaces s.Node while the writer runs
	go func() {
		committed := map[int]synod.TxID{}
		defer func() { l.done <- committed }()
		for id := 1000; ; id++ {
			select {
			case <-l.stop:
				return
			case <-s.t.Context().Done():
				return
			case <-time.After(loadPause):
			}
			c, err := client.Dial("https://"+l.target.Load().Address("main"), client.WithServiceCertificate(cert),
				client.WithClientCertificate([]byte(s.user.CertPEM), []byte(s.user.KeyPEM)))
			if err != nil {
				continue
			}
			resp, err := c.Do(s.t.Context(), client.Request{
				Method: "POST", Path: "/app/log/private", Wait: client.WaitCommitted, Body: fmt.Appendf(nil, `{"id":%d,"msg":"%d"}`, id, id),
			})
			c.Close()
			if err == nil { // else nobody was told that it is committed
				committed[id] = resp.TxID
				l.writes.Add(1)
			}
		}
	}()
	return l
}

// goesOn waits for two further commits, so that one has begun after the call.
func (l *load) goesOn() {
	if l.s == nil {
		return
	}
	l.s.t.Helper()
	want := l.writes.Load() + 2
	l.s.poll("further writes", func() error {
		if l.writes.Load() < want {
			return errRetry
		}
		return nil
	})
}

// end stops the writer and looks for each record that was reported as committed.
func (l *load) end(r *running) {
	l.s.t.Helper()
	close(l.stop)
	committed := <-l.done
	if len(committed) < 10 {
		l.s.t.Errorf("only %d writes while nodes were replaced", len(committed))
	}
	c := l.s.at(r.Node, l.s.user)
	defer c.Close()
	for id, tx := range committed {
		l.s.showsTo(c, id, fmt.Sprint(id))
		l.s.poll("a commit that the node knows of", func() error {
			got, err := c.Status(l.s.t.Context(), tx)
			if err == nil && got != synod.TxCommitted {
				err = fmt.Errorf("record %d, transaction %s: got %s, want %s", id, tx, got, synod.TxCommitted)
			}
			return err
		})
	}
	l.s.t.Logf("%d committed writes, none lost", len(committed))
}

// replaceNodes adds a node on each machine, and retires all earlier nodes.
func (s *service) replaceNodes(l *load, machines ...*fakesnp.Guest) {
	s.t.Helper()
	old := append([]*running(nil), s.nodes...)
	var fresh []*running
	for _, g := range machines {
		s.on(g)
		r := s.join(nil)
		s.trust(r)
		l.goesOn()
		fresh = append(fresh, r)
	}
	l.target.Store(fresh[0])
	s.Node = fresh[0].Node
	for _, r := range old {
		id := s.nodeID(r)
		s.commit(removeAction(id))
		s.poll("the node to be removable", func() error {
			if _, ok := s.rows("/node/network/removable_nodes")[id]; !ok {
				return errRetry
			}
			return nil
		})
		s.gone(r)
		l.goesOn()
	}
}

func (s *service) wantRefused(g *fakesnp.Guest, text string) {
	s.t.Helper()
	a := newApplicant(s.t.(*testing.T))
	if g != nil {
		a.proving(s.t.(*testing.T), g)
	}
	a.body["startup_seqno"] = 1_000_000 // else it is told to fetch a snapshot first
	if got := s.apply(s.primary(), a); got.status == 200 || !strings.Contains(got.body, text) {
		s.t.Errorf("got %d %s, want %s", got.status, got.body, text)
	}
}

// TestUpdateSNPCode replaces the code of a service on SEV-SNP while it is used, as
// docs/security/attestation.md#update-the-code describes it.
func TestUpdateSNPCode(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	const newPolicy = securityPolicy + "# 2\n"
	s := newService(t)
	s.on(guest(t, build('a'), securityPolicy, presentTCB))
	s.startNodes(3)
	l := s.underLoad(s.nodes[0])
	next := func() *fakesnp.Guest { return guest(t, build('b'), newPolicy, presentTCB) }
	s.wantRefused(next(), "Quote host data is not authorised")

	open, err := s.member(0).Propose(t.Context(), mustBody(t, client.Action{Name: "set_user_data", Args: object{"user_id": strings.Repeat("0", 64), "user_data": object{}}}))
	if err != nil {
		t.Fatal(err)
	}
	s.pass(allow('b', newPolicy)...)
	if p, err := s.dial(nil).Proposal(t.Context(), open.ID); err != nil || p.State != client.ProposalDropped {
		t.Errorf("a proposal from before the new code: %+v, %v", p, err)
	}
	s.replaceNodes(l, next(), next(), next())
	s.pass(disallow('a', securityPolicy)...)
	s.wantRefused(guest(t, build('a'), securityPolicy, presentTCB), "Quote host data is not authorised")
	s.wantRefused(guest(t, build('a'), newPolicy, presentTCB), "Quote does not contain known enclave measurement")
	l.end(s.nodes[2])
}

// TestMoveToSNP moves a service from virtual nodes to nodes on SEV-SNP.
func TestMoveToSNP(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.machine.Roots = snpRoot()
	s.startNodes(3)
	l := s.underLoad(s.nodes[0])
	next := func() *fakesnp.Guest { return guest(t, build('a'), securityPolicy, presentTCB) }
	s.pass(allow('a', securityPolicy)...)
	s.wantRefused(next(), "the policy has no minimum TCB version for CPUID 00a00f11")
	s.pass(client.Action{Name: "set_snp_minimum_tcb_version_hex", Args: object{"cpuid": "00a00f11", "tcb_version": "db18000000000004"}})
	virtual := s.joinPolicy().Virtual
	s.replaceNodes(l, next(), next(), next())
	s.pass(
		client.Action{Name: "remove_virtual_measurement", Args: object{"measurement": virtual.Measurements[0]}},
		client.Action{Name: "remove_virtual_host_data", Args: object{"host_data": virtual.HostData[0]}},
	)
	s.wantRefused(nil, "Quote host data is not authorised")
	l.end(s.nodes[2])
}

// TestSNPActionsChangeWhoMayJoin: every action of the constitution about SEV-SNP changes who may join.
func TestSNPActionsChangeWhoMayJoin(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	report, uvm := readFile(t, "../crypto/attest/snp/testdata/milan.report"), readFile(t, "../crypto/attest/snp/testdata/milan_uvm.cose")
	azure := simulated.Guest{Measurement: [48]byte(report[snp.Measurement.From:][:48])}
	endorsed := func(image simulated.Guest) *fakesnp.Guest {
		g := guest(t, image, securityPolicy, presentTCB)
		g.UVM = uvm
		if err := g.WriteFiles(); err != nil {
			t.Fatal(err)
		}
		return g
	}
	s := newService(t)
	s.on(endorsed(azure))
	s.startNodes(1)
	policy := s.joinPolicy().SNP
	if len(policy.Measurements) != 0 || len(policy.UVMEndorsements) != 1 {
		t.Errorf("the policy of a node with an endorsed utility VM: %+v", policy)
	}
	var did, feed, svn string
	for did = range policy.UVMEndorsements {
		for feed = range policy.UVMEndorsements[did] {
			svn = policy.UVMEndorsements[did][feed].SVN
		}
	}
	uvmAction := func(name, svn string) client.Action {
		args := object{"did": did, "feed": feed}
		if svn != "" {
			args["svn"] = svn
		}
		return client.Action{Name: name, Args: args}
	}
	numbers := func(level int) client.Action {
		return client.Action{Name: "set_snp_minimum_tcb_version", Args: object{"cpuid": "00a00f11", "tcb_version": object{"boot_loader": 4, "tee": 0, "snp": level, "microcode": 219}}}
	}
	hexVersion := func(v string) client.Action {
		return client.Action{Name: "set_snp_minimum_tcb_version_hex", Args: object{"cpuid": "00a00f11", "tcb_version": v}}
	}
	plain, bare := endorsed(azure), guest(t, build('a'), securityPolicy, presentTCB)
	for i, x := range []struct {
		action *client.Action
		guest  *fakesnp.Guest
		text   string // "": it may join
	}{
		{nil, plain, ""},
		{nil, endorsed(build('a')), "UVM endorsements are not authorised"},
		{nil, bare, "Quote does not contain known enclave measurement"},
		{&allow('a', "")[0], bare, ""},
		{&disallow('a', "")[0], bare, "Quote does not contain known enclave measurement"},
		{new(uvmAction("add_snp_uvm_endorsement", "100000")), plain, "UVM endorsements are not authorised"},
		{new(uvmAction("add_snp_uvm_endorsement", svn)), plain, ""},
		{new(uvmAction("remove_snp_uvm_endorsement", "")), plain, "UVM endorsements are not authorised"},
		{new(uvmAction("add_snp_uvm_endorsement", svn)), plain, ""},
		{new(numbers(25)), plain, "snp is 24, the minimum for CPUID 00a00f11 is 25"},
		{new(numbers(24)), plain, ""},
		{new(hexVersion("dc18000000000004")), plain, "microcode is 219, the minimum for CPUID 00a00f11 is 220"},
		{new(hexVersion("db18000000000004")), plain, ""},
		{&client.Action{Name: "remove_snp_minimum_tcb_version", Args: object{"cpuid": "00a00f11"}}, plain, "no minimum TCB version for CPUID 00a00f11"},
		{new(hexVersion("db18000000000004")), plain, ""},
		{&client.Action{Name: "set_snp_minimum_tcb_version", Args: object{"cpuid": "00000000", "tcb_version": object{"boot_loader": -0.5, "tee": 0, "snp": 0, "microcode": 0}}}, plain, ""},
		{&disallow('a', securityPolicy)[1], plain, "Quote host data is not authorised"},
		{&allow('a', securityPolicy)[1], plain, ""},
	} {
		name := "as it started"
		if x.action != nil {
			name = x.action.Name
			s.pass(*x.action)
		}
		a := newApplicant(t)
		a.proving(t, x.guest)
		set(a.body, fmt.Sprintf("127.0.0.1:%d", i+1), "node_info_network", "node_to_node_interface", "published_address")
		if got := s.apply(s.primary(), a); (got.status == 200) != (x.text == "") || !strings.Contains(got.body, x.text) {
			t.Errorf("%d, after %s: %d %s\nwant %s", i, name, got.status, got.body, x.text)
		}
	}
}

// TestRecoverOnSNP moves a service to SEV-SNP by a recovery, which also replaces its key.
func TestRecoverOnSNP(t *testing.T) {
	t.Parallel()
	s := start(t, logapp.New())
	s.open()
	s.record(1, "of a virtual node")
	s.on(guest(t, build('a'), securityPolicy, presentTCB))
	next := s.recover(false)
	next.reopen()
	next.wantRecord(1, "of a virtual node")
	var policy attest.Policy
	if _, err := next.dial(nil).Get(t.Context(), "/gov/service/join-policy?api-version=2024-07-01", &policy); err != nil {
		t.Fatal(err)
	}
	if _, ok := policy.SNP.HostData[hostDataOf(securityPolicy)]; !ok || len(policy.SNP.Measurements) != 1 || len(policy.SNP.TCBVersions) != 1 || len(policy.Virtual.HostData) != 1 {
		t.Errorf("got %+v, want the SNP host data, and one SNP measurement, TCB version and virtual host data", policy)
	}
	if err := next.stop(); err != nil {
		t.Fatal(err)
	}
	next.wantGoverned()
}

// TestRecoveryKeepsMinimumTCBVersions: a recovery does not change the lowest versions that members set, whatever the
// host has on which the service is recovered.
func TestRecoveryKeepsMinimumTCBVersions(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.app = logapp.New()
	s.on(guest(t, build('a'), securityPolicy, presentTCB))
	s.launch(s.startCommand(), s.directories())
	s.open()
	for i, x := range []struct {
		microcode byte
		allowed   bool
	}{{0xdc, true}, {0xda, false}} {
		tcb := presentTCB
		tcb[7] = x.microcode
		s.on(guest(t, build('b'), "", tcb))
		s = s.recover(false)
		s.reopen()
		var all attest.Policy
		if _, err := s.dial(nil).Get(t.Context(), "/gov/service/join-policy?api-version=2024-07-01", &all); err != nil {
			t.Fatal(err)
		}
		policy := all.SNP
		if v := policy.TCBVersions["00a00f11"]; len(policy.TCBVersions) != 1 || v.Hexstring == nil || *v.Hexstring != "db18000000000004" {
			t.Errorf("%d: got %+v, want only db18000000000004 for 00a00f11", i, policy.TCBVersions)
		}
		if policy.HostData[hostDataOf(securityPolicy)] != securityPolicy || len(policy.Measurements) != 2 {
			t.Errorf("%d: got %+v, want the security policy and 2 measurements", i, policy)
		}
		s.poll("a verdict about the node itself", func() error {
			var metrics struct {
				Synod struct {
					Allowed bool `json:"allowed_to_join"`
				} `json:"synod"`
			}
			if _, err := s.dial(nil).Get(t.Context(), "/node/metrics", &metrics); err != nil || metrics.Synod.Allowed != x.allowed {
				return fmt.Errorf("allowed to join: %t, %v", metrics.Synod.Allowed, err)
			}
			return nil
		})
	}
}

// TestTrustAfterPolicy: a node that waits for votes is not trusted after members have removed its
// code from the join policy. Some constitutions let an operator alone trust waiting nodes.
func TestTrustAfterPolicy(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.machine.Roots = snpRoot()
	s.startNodes(1)
	s.pass(append(allow('a', securityPolicy), client.Action{Name: "set_snp_minimum_tcb_version_hex", Args: object{"cpuid": "00a00f11", "tcb_version": "db18000000000004"}})...)
	virtual, onSNP := newApplicant(t), newApplicant(t)
	onSNP.proving(t, guest(t, build('a'), securityPolicy, presentTCB))
	set(onSNP.body, "127.0.0.1:2", "node_info_network", "node_to_node_interface", "published_address")
	for _, a := range []*applicant{virtual, onSNP} {
		if got := s.apply(s.primary(), a); got.status != 200 {
			t.Fatalf("got %d %s, want 200", got.status, got.body)
		}
	}
	measurement := s.joinPolicy().Virtual.Measurements[0]
	s.pass(client.Action{Name: "remove_virtual_measurement", Args: object{"measurement": measurement}}, disallow('a', "")[0])
	trust := func(a *applicant) client.Action {
		return client.Action{Name: "transition_node_to_trusted", Args: object{
			"node_id": string(identity.NodeIDOf(&a.key.PublicKey)), "valid_from": time.Now().UTC().Format("060102150405Z"),
		}}
	}
	for _, a := range []*applicant{virtual, onSNP} {
		_, err := s.propose(trust(a))
		if err == nil || !strings.Contains(err.Error(), "the join policy no longer allows node "+string(identity.NodeIDOf(&a.key.PublicKey))) ||
			!strings.Contains(err.Error(), "Quote does not contain known enclave measurement") {
			t.Errorf("a node whose code was removed is trusted: %v", err)
		}
		// Its row is then never Trusted. But it has a certificate, and gets rekeys until it has left.
		id := string(identity.NodeIDOf(&a.key.PublicKey))
		_, err = s.propose(trust(a), client.Action{Name: "remove_node", Args: object{"node_id": id}})
		if want := "the join policy no longer allows node " + id; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("trust and removal in one proposal: got %v, want %q", err, want)
		}
	}
	s.pass(allow('a', securityPolicy)[0], trust(onSNP)) // both in one proposal
}

// TestNodeOutsideJoinPolicyReportsItAndKeepsRunning: a node that could no longer join says so, and continues to run.
func TestNodeOutsideJoinPolicyReportsItAndKeepsRunning(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.on(guest(t, build('a'), securityPolicy, presentTCB))
	s.startNodes(1)
	for _, x := range []struct{ version, want string }{
		{"dc18000000000004", `"allowed_to_join":false`}, {"db18000000000004", `"allowed_to_join":true`}, {"dc18000000000004", `"allowed_to_join":false`},
	} {
		s.pass(client.Action{Name: "set_snp_minimum_tcb_version_hex", Args: object{"cpuid": "00a00f11", "tcb_version": x.version}})
		s.poll(x.want, func() error {
			if a := s.request(s.nodes[0], "GET", "/node/metrics", ""); !strings.Contains(a.body, x.want) {
				return errRetry
			}
			return nil
		})
	}
	if said := s.nodes[0].said.String(); strings.Count(said, "microcode is 219, the minimum for CPUID 00a00f11 is 220") != 2 {
		t.Errorf("the node does not warn twice:\n%s", said)
	}
	s.put(s.nodes[0], 1, "still there")
}

func mustBody(t *testing.T, actions ...client.Action) []byte {
	t.Helper()
	body, err := client.ProposalBody(actions...)
	if err != nil {
		t.Fatal(err)
	}
	return body
}

// TestSealedResumeOnSNP: the firmware derives the sealing key. Only the same code on the same
// CPU can resume the service, and only while members allow it to join.
func TestSealedResumeOnSNP(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	home := guest(t, build('a'), securityPolicy, presentTCB)
	s := newService(t)
	s.app = logapp.New()
	s.on(home)
	s.launch(s.startCommand(), s.directories())
	s.open()
	if state := s.sealing(); state.Key != attest.SourceSNP {
		t.Errorf("got %+v, want Key %v", state, attest.SourceSNP)
	}
	s.record(1, "of the first life")
	s.allowSealing(true)
	early := killedNow(s)
	s.pass(allow('b', securityPolicy)[0])
	s.pass(disallow('a', "")[0])
	s.record(2, "committed with this")
	late := killedNow(s)
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct {
		name  string
		disk  string
		guest *fakesnp.Guest
		text  string
	}{
		{"another build", early, guest(t, build('b'), securityPolicy, presentTCB), "different code"},
		{"another CPU", early, guest(t, build('a'), securityPolicy, presentTCB), "authentication failed"},
		{"code that may no longer join", late, home, "Quote does not contain known enclave measurement"},
		{"the same", early, home, ""},
	} {
		t.Run(x.name, func(t *testing.T) {
			next := &service{t: t, app: s.app, dir: t.TempDir(), members: s.members, shares: s.shares, user: s.user}
			if err := os.CopyFS(next.dir, os.DirFS(x.disk)); err != nil {
				t.Fatal(err)
			}
			next.write("previous.pem", s.ServiceCertificate())
			next.on(x.guest)
			if x.text != "" {
				if err := next.tryCommand(next.resumeCommand()); err == nil || !strings.Contains(err.Error(), x.text) {
					t.Errorf("%v, want %s", err, x.text)
				}
				return
			}
			next.launch(next.resumeCommand(), next.directories())
			<-next.Opened()
			next.wantRecord(1, "of the first life")
			if err := next.stop(); err != nil {
				t.Fatal(err)
			}
			next.wantGoverned()
		})
	}
}
