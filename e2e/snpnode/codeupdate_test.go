//go:build e2e && linux

package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/constitutions"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/launcher"
	"synod/internal/lab/testkit"
)

type object = map[string]any

const (
	policyText    = "package policy\n\nallow := input.build == 1\n"
	newPolicyText = "package policy\n\nallow := input.build == 2\n"
	hostDataError = "Quote host data is not authorised"
	measureError  = "Quote does not contain known enclave measurement"
	uvmError      = "UVM endorsements are not authorised"
)

// TestCodeUpdate follows CCF's tests/code_update.py on simulated SEV-SNP machines. The
// subtests have the names of the suite's functions, the order in which it calls them on SEV-SNP,
// and the comments its log lines. The steps that CCF has for virtual nodes alone run here too:
// CCF's machines cannot have two builds.
func TestCodeUpdate(t *testing.T) {
	s := newService(t)
	s.join(s.code) // CCF starts three nodes. Here the steps add further ones
	s.open()
	for _, step := range []struct {
		name string
		run  func(s *service)
	}{
		{"test_verify_quotes", verifyQuotes},
		{"test_measurements_tables", measurementsTables},
		{"test_host_data_tables", hostDataTables},
		{"test_add_node_with_untrusted_host_data", addNodeWithUntrustedHostData},
		{"test_add_node_with_stubbed_security_policy", addNodeWithStubbedSecurityPolicy},
		{"test_start_node_with_mismatched_host_data", startNodeWithMismatchedHostData},
		{"test_add_node_without_security_policy", addNodeWithoutSecurityPolicy},
		{"test_tcb_version_tables", tcbVersionTables},
		{"test_endorsements_tables", endorsementsTables},
		{"test_add_node_with_no_uvm_endorsements", addNodeWithNoUVMEndorsements},
		{"test_proposal_invalidation", proposalInvalidation},
		{"test_add_node_with_different_package", addNodeWithDifferentPackage},
		{"test_update_all_nodes", updateAllNodes},
		{"test_verify_quotes again", verifyQuotes},
		{"test_add_node_with_no_uvm_endorsements_in_kv", addNodeWithNoUVMEndorsementsInKV},
	} {
		if !t.Run(step.name, func(t *testing.T) { s.t = t; step.run(s) }) {
			return // the next step needs the state that this one leaves
		}
	}
}

func verifyQuotes(s *service) {
	s.canProgress()
	policy := s.policy()
	var all struct{ Attestations []quote }
	s.get(s.nodes[0], "/node/attestations", &all)
	if len(all.Attestations) < len(s.nodes) {
		s.t.Errorf("%d nodes, %d quotes", len(s.nodes), len(all.Attestations))
	}
	v := attest.Verifier{SNP: snp.Verifier{Roots: s.root}, Policy: &policy}
	for _, n := range s.nodes {
		var q quote
		s.get(n, "/node/attestations/self", &q)
		// CCF skips this on SEV-SNP "until there is a separate utility to verify SNP quotes".
		id, err := hex.DecodeString(q.NodeID)
		if err != nil {
			s.t.Fatal(err)
		}
		if _, err := v.Verify(attest.Quote{Format: q.Format, Evidence: q.Raw, Endorsements: q.Endorsements, UVMEndorsements: q.UVM}, attest.ReportData(id)); err != nil {
			s.t.Errorf("node %s: %v", n.Dir, err)
		}
		if !slices.ContainsFunc(all.Attestations, func(o quote) bool { return reflect.DeepEqual(o, q) }) {
			s.t.Errorf("the quote of %s is not in the collection", n.Dir)
		}
	}
}

func measurementsTables(s *service) {
	// Expected no measurement as UVM endorsements are used by default
	s.wantMeasurements()
	// Add dummy measurement
	dummy := strings.Repeat("a", 96)
	s.pass("add_snp_measurement", object{"measurement": dummy})
	s.wantMeasurements(dummy)
	// Remove dummy measurement
	s.pass("remove_snp_measurement", object{"measurement": dummy})
	s.wantMeasurements()
}

func hostDataTables(s *service) {
	s.wantHostData(policyText)
	// Add dummy host data
	s.addHostData("Open Season")
	s.wantHostData(policyText, "Open Season")
	// Remove dummy host data
	s.removeHostData("Open Season")
	s.wantHostData(policyText)
}

func addNodeWithUntrustedHostData(s *service) {
	// Removing this host data value so that a new joiner is refused
	s.removeHostData(policyText)
	s.joinRefused(s.code, hostDataError)
	s.addHostData(policyText)
}

func addNodeWithStubbedSecurityPolicy(s *service) {
	// Remove raw security policy from trusted host data
	s.removeHostData(policyText)
	s.pass("add_snp_host_data", object{"host_data": digestOf(policyText), "security_policy": ""})
	s.trust(s.join(s.code))
	// Revert to original state
	s.removeHostData(policyText)
	s.addHostData(policyText)
}

func startNodeWithMismatchedHostData(s *service) {
	m := s.code
	m.context = s.securityContext("mismatched", "invalid_security_policy", s.uvm)
	s.joinRefused(m, "security policy")
}

func addNodeWithoutSecurityPolicy(s *service) {
	m := s.code
	m.context = s.securityContext("no-policy", "", s.uvm)
	s.trust(s.join(m))
}

func tcbVersionTables(s *service) {
	permissive := object{"boot_loader": 0, "microcode": 0, "snp": 0, "tee": 0}
	const raw = "0000000000000000"
	// Checking that the cpuid is correctly validated
	for _, cpuid := range []string{"", "0", "000000", "0000000000", "0000000g", "0000000A"} {
		s.notCreated("set_snp_minimum_tcb_version", object{"cpuid": cpuid, "tcb_version": permissive})
	}
	for _, v := range []string{"", raw + "00", raw + "0", raw + "g", raw + "AA"} {
		s.notCreated("set_snp_minimum_tcb_version", object{"cpuid": "0000000000000000", "tcb_version": v})
		s.notCreated("set_snp_minimum_tcb_version_hex", object{"cpuid": "00a00f11", "tcb_version": v})
	}
	// Checking that the TCB versions are initially populated correctly
	cpuid, hexstring := "00a00f11", "db18000000000004"
	s.wantTCB(cpuid, &hexstring)
	// Removing current cpuid's TCB version
	s.pass("remove_snp_minimum_tcb_version", object{"cpuid": cpuid})
	if v := s.policy().SNP.TCBVersions; len(v) != 0 {
		s.t.Errorf("TCB versions: %v", v)
	}
	// Checking new nodes are prevented from joining
	s.joinRefused(s.code, "no minimum TCB version for CPUID "+cpuid)
	// Change the current cpuid's TCB version using the old API
	s.pass("set_snp_minimum_tcb_version", object{"cpuid": cpuid, "tcb_version": permissive})
	s.wantTCB(cpuid, nil)
	// Checking new nodes are allowed to join using expanded api
	s.trust(s.join(s.code))
	// Change the current cpuid's TCB version using the new API
	s.pass("set_snp_minimum_tcb_version_hex", object{"cpuid": cpuid, "tcb_version": raw})
	hexstring = raw
	s.wantTCB(cpuid, &hexstring)
	// Checking new nodes are allowed to join using hexstring api
	s.trust(s.join(s.code))
}

func endorsementsTables(s *service) {
	did, feed, svn := s.endorser()
	if feed != "ContainerPlat-AMD-UVM" {
		s.t.Errorf("feed %s", feed)
	}
	add := func(did, feed, svn string) {
		s.pass("add_snp_uvm_endorsement", object{"did": did, "feed": feed, "svn": svn})
	}
	want := func(want map[string]map[string]attest.UVMMinimum) {
		s.t.Helper()
		if got := s.policy().SNP.UVMEndorsements; !reflect.DeepEqual(got, want) {
			s.t.Errorf("got %v\nwant %v", got, want)
		}
	}
	type rows = map[string]map[string]attest.UVMMinimum
	type feeds = map[string]attest.UVMMinimum
	// Add new feed for same DID
	add(did, "New feed", svn)
	want(rows{did: feeds{feed: {SVN: svn}, "New feed": {SVN: svn}}})
	// Change SVN for new feed
	add(did, "New feed", svn+"_2")
	want(rows{did: feeds{feed: {SVN: svn}, "New feed": {SVN: svn + "_2"}}})
	// Add new DID
	add("did:x509:newdid", "New feed", svn)
	want(rows{did: feeds{feed: {SVN: svn}, "New feed": {SVN: svn + "_2"}}, "did:x509:newdid": feeds{"New feed": {SVN: svn}}})
	// Remove new DID
	s.pass("remove_snp_uvm_endorsement", object{"did": "did:x509:newdid", "feed": "New feed"})
	want(rows{did: feeds{feed: {SVN: svn}, "New feed": {SVN: svn + "_2"}}})
	// Remove new issuer for original DID
	s.pass("remove_snp_uvm_endorsement", object{"did": did, "feed": "New feed"})
	want(rows{did: feeds{feed: {SVN: svn}}})
}

func addNodeWithNoUVMEndorsements(s *service) {
	// Add new node without UVM endorsements (expect failure)
	m := s.code
	m.context = s.securityContext("no-uvm", policyText, nil)
	s.joinRefused(m, measureError)
	// Add trusted measurement
	s.pass("add_snp_measurement", object{"measurement": m.measurement})
	// Add new node without UVM endorsements (expect success)
	n := s.join(m)
	n.Kill()
	s.pass("remove_node", object{"node_id": n.id})
	s.pass("remove_snp_measurement", object{"measurement": m.measurement})
}

func proposalInvalidation(s *service) {
	// Create an open proposal
	body, err := client.ProposalBody(client.Action{Name: "set_member_data", Args: object{"member_id": s.member().ID(), "member_data": object{}}})
	if err != nil {
		s.t.Fatal(err)
	}
	open, err := s.member().Propose(s.t.Context(), body)
	if err != nil || open.State != client.ProposalOpen {
		s.t.Fatalf("got %+v, %v, want an open proposal", open, err)
	}
	// Add temporary measurement
	temporary := strings.Repeat("b", 96)
	s.pass("add_snp_measurement", object{"measurement": temporary})
	// Confirm open proposals are dropped
	if p, err := s.dial(s.nodes[0]).Proposal(s.t.Context(), open.ID); err != nil || p.State != client.ProposalDropped {
		s.t.Errorf("got %+v, %v, want a dropped proposal", p, err)
	}
	// Remove temporary measurement
	s.pass("remove_snp_measurement", object{"measurement": temporary})
}

// replacement is the new build. Its utility VM is the same, as on Azure.
func (s *service) replacement() build {
	m := s.code
	m.policy, m.context = newPolicyText, s.securityContext("new", newPolicyText, s.uvm)
	return m
}

func addNodeWithDifferentPackage(s *service) { s.joinRefused(s.replacement(), hostDataError) }

func updateAllNodes(s *service) {
	// Add new measurement and host_data
	s.addHostData(newPolicyText)
	// Check reported trusted host datas
	s.wantHostData(policyText, newPolicyText)
	// Remove old host_data
	s.removeHostData(policyText)
	s.wantHostData(newPolicyText)
	// Start fresh nodes running new code
	old, previous := slices.Clone(s.nodes), s.code
	s.code = s.replacement()
	for range 3 {
		s.trust(s.join(s.code))
	}
	// Retire original nodes running old code
	s.nodes = s.nodes[len(old):]
	for _, n := range old {
		s.pass("remove_node", object{"node_id": n.id})
		s.eventually("the node to be removable", func() error {
			list, err := s.list("/node/network/removable_nodes")
			if err == nil && !slices.ContainsFunc(list, func(r row) bool { return r.NodeID == n.id }) {
				err = fmt.Errorf("got %v, want the node in the list", list)
			}
			return err
		})
		n.Kill()
		s.eventually("another primary", func() error {
			list, err := s.list("/node/network/nodes")
			if err == nil && !slices.ContainsFunc(list, func(r row) bool { return r.Primary && r.NodeID != n.id }) {
				err = fmt.Errorf("got %v, want another primary", list)
			}
			return err
		})
	}
	// Check the network is still functional
	s.canProgress()
	// CCF ends here. The old build is refused from now on:
	s.joinRefused(previous, hostDataError)
}

func addNodeWithNoUVMEndorsementsInKV(s *service) {
	// Remove KV endorsements roots of trust (expect failure)
	did, feed, _ := s.endorser()
	s.pass("remove_snp_uvm_endorsement", object{"did": did, "feed": feed})
	s.joinRefused(s.code, uvmError)
}

// build is the code of a node.
type build struct {
	measurement, policy string
	context             string // the security context directory
}

// service is a service with one member.
type service struct {
	t           *testing.T       // of the present step
	cleanup     func(end func()) // after the last step
	dir         string
	root        *simulated.Root
	uvm         []byte // endorsements of the utility VM, as Azure signed them
	code        build  // the present one
	participant *identity.Participant
	nodes       []*process // which are trusted
	started     int
	opened      bool
}

func newService(t *testing.T) *service {
	t.Helper()
	const recorded = "../../internal/crypto/attest/snp/testdata/"
	report, err := os.ReadFile(recorded + "milan.report")
	uvm, err2 := os.ReadFile(recorded + "milan_uvm.cose")
	root, err3 := simulated.NewRoot()
	member, err4 := identity.NewMember("member0", identity.Secp384r1, time.Now())
	_, encryption, err5 := identity.NewEncryptionKey()
	if err := errors.Join(err, err2, err3, err4, err5); err != nil {
		t.Fatal(err)
	}
	s := &service{t: t, cleanup: t.Cleanup, dir: t.TempDir(), root: root, uvm: uvm, participant: member}
	s.write("root.pem", root.PEM())
	s.write("member0.pem", []byte(member.CertPEM))
	s.write("member0_enc.pem", []byte(encryption))
	s.write("constitution.js", []byte(constitutions.Default()))
	s.code = build{
		measurement: hex.EncodeToString(report[snp.Measurement.From:][:48]), policy: policyText, context: s.securityContext("old", policyText, uvm),
	}
	return s
}

func (s *service) write(name string, content []byte) {
	s.t.Helper()
	path := filepath.Join(s.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)); err != nil {
		s.t.Fatal(err)
	}
}

// securityContext makes a directory as Azure's containers have it. Empty values have no file.
func (s *service) securityContext(name, policy string, uvm []byte) string {
	s.t.Helper()
	for file, content := range map[string][]byte{"security-policy-base64": []byte(policy), "reference-info-base64": uvm} {
		if len(content) != 0 {
			s.write(filepath.Join(name, file), []byte(base64.StdEncoding.EncodeToString(content)))
		}
	}
	return filepath.Join(s.dir, name)
}

// process is a node.
type process struct {
	*launcher.Node
	id  synod.NodeID
	url string
}

func (p *process) said() string {
	text, _ := os.ReadFile(p.Log) // for messages
	return string(text)
}

// start starts a node: the first of the service, or one that joins.
func (s *service) start(m build) *process {
	s.t.Helper()
	name := fmt.Sprintf("node%d", s.started)
	s.started++
	description, err := json.Marshal(object{"root": "../root.pem", "measurement": m.measurement, "security_policy": m.policy})
	if err != nil {
		s.t.Fatal(err)
	}
	command := object{"type": "Start", "service_certificate_file": "../service.pem", "start": object{
		"constitution_files": []string{"../constitution.js"},
		"members":            []any{object{"certificate_file": "../member0.pem", "encryption_public_key_file": "../member0_enc.pem"}},
	}}
	if len(s.nodes) != 0 {
		command = object{"type": "Join", "service_certificate_file": "../service.pem", "join": object{
			"target_rpc_address": strings.TrimPrefix(s.nodes[0].url, "https://"), "retry_timeout": "100ms",
		}}
	}
	cfg := launcher.NewConfig(command)
	cfg.Set("network.rpc_interfaces.main.endorsement.authority", "Service")
	cfg.Set("attestation", object{
		"require_hardware":          true,
		"snp_security_policy_file":  "$UVM_SECURITY_CONTEXT_DIR/security-policy-base64",
		"snp_uvm_endorsements_file": "$UVM_SECURITY_CONTEXT_DIR/reference-info-base64",
		"snp_endorsements_file":     "$UVM_SECURITY_CONTEXT_DIR/host-amd-cert-base64",
	})
	s.write(name+"/machine.json", description)
	n, err := launcher.Start(filepath.Join(s.dir, name), cfg, launcher.Options{
		Binary: os.Args[0], Env: []string{"SYNOD_SIMULATED_SNP=machine.json", "UVM_SECURITY_CONTEXT_DIR=" + m.context},
	})
	testkit.NoError(s.t, err)
	s.cleanup(n.Kill)
	return &process{Node: n}
}

// join starts a node, and waits until the service has it: trusted before the service is open,
// and pending afterwards.
func (s *service) join(m build) *process {
	s.t.Helper()
	p := s.start(m)
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	url, err := p.URL(ctx)
	if err != nil {
		s.t.Fatalf("%v:\n%s", err, p.said())
	}
	p.url = url
	if s.opened {
		p.id = s.pending()
		return p
	}
	s.nodes = append(s.nodes, p)
	s.ready(p)
	return p
}

// joinRefused starts a node that the service must refuse, and waits for the reason in its log. It
// may retry, as CCF's nodes do after a response with status 500.
func (s *service) joinRefused(m build, reason string) {
	s.t.Helper()
	p := s.start(m)
	defer p.Kill()
	s.eventually("the reason "+reason, func() error {
		said := p.said()
		if strings.Contains(said, reason) {
			return nil
		}
		select {
		case <-p.Done():
			s.t.Fatalf("the node does not say %q:\n%s", reason, said)
		default:
		}
		return errors.New("the node says:\n" + said)
	})
}

// ready waits until members can send requests to a node, and learns the node's ID.
func (s *service) ready(p *process) {
	s.t.Helper()
	s.eventually("the node to be ready", func() error {
		c, err := s.tryDial(p)
		if err == nil {
			_, err = c.Get(s.t.Context(), "/node/ready/gov", nil)
			c.Close()
		}
		return err
	})
	var q quote
	s.get(p, "/node/attestations/self", &q)
	p.id = synod.NodeID(q.NodeID)
}

// trust has the member trust a node that has joined.
func (s *service) trust(p *process) {
	s.t.Helper()
	s.pass("transition_node_to_trusted", object{"node_id": p.id, "valid_from": time.Now().UTC().Add(-time.Minute).Format("060102150405Z")})
	s.ready(p)
	s.nodes = append(s.nodes, p)
}

func (s *service) open() {
	s.t.Helper()
	if _, err := s.member().ActivateUnchecked(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
	s.pass("transition_service_to_open", object{"next_service_identity": string(s.dial(s.nodes[0]).ServiceCertificate())})
	s.opened = true
}

func (s *service) tryDial(p *process) (*client.Client, error) {
	certificate, err := os.ReadFile(filepath.Join(s.dir, "service.pem"))
	if err != nil {
		return nil, err // the first node has not written it yet
	}
	return client.Dial(p.url, client.WithServiceCertificate(certificate))
}

func (s *service) dial(p *process) *client.Client {
	s.t.Helper()
	c, err := s.tryDial(p)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(c.Close)
	return c
}

func (s *service) get(p *process, path string, into any) {
	s.t.Helper()
	if _, err := s.dial(p).Get(s.t.Context(), path, into); err != nil {
		s.t.Fatalf("%s: %v", path, err)
	}
}

func (s *service) member() *client.Member {
	s.t.Helper()
	signer, err := client.NewKeySigner([]byte(s.participant.CertPEM), []byte(s.participant.KeyPEM))
	if err != nil {
		s.t.Fatal(err)
	}
	return client.NewMember(s.dial(s.nodes[0]), signer)
}

func (s *service) propose(action string, args object) (*client.Proposal, error) {
	s.t.Helper()
	body, err := client.ProposalBody(client.Action{Name: action, Args: args})
	if err != nil {
		s.t.Fatal(err)
	}
	return s.member().Propose(s.t.Context(), body)
}

// pass proposes an action and votes for it.
func (s *service) pass(action string, args object) {
	s.t.Helper()
	p, err := s.propose(action, args)
	if err == nil && p.State == client.ProposalOpen {
		p, err = s.member().Vote(s.t.Context(), p.ID, client.BallotFor)
	}
	if err != nil || p.State != client.ProposalAccepted {
		s.t.Fatalf("%s: got %+v, %v, want an accepted proposal", action, p, err)
	}
}

// notCreated proposes what the constitution's validation refuses.
func (s *service) notCreated(action string, args object) {
	s.t.Helper()
	p, err := s.propose(action, args)
	if refused, ok := errors.AsType[*synod.Error](err); !ok || refused.Code != "ProposalFailedToValidate" {
		s.t.Errorf("%s %v: got %+v, %v, want ProposalFailedToValidate", action, args, p, err)
	}
}

// canProgress waits for the commit of a write.
func (s *service) canProgress() {
	s.t.Helper()
	m := s.member()
	digest, err := m.UpdateStateDigest(s.t.Context())
	if err != nil {
		s.t.Fatal(err)
	}
	id, err := m.Ack(s.t.Context(), digest)
	if err == nil {
		err = s.dial(s.nodes[0]).WaitCommitted(s.t.Context(), id)
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *service) policy() (p attest.Policy) {
	s.t.Helper()
	s.get(s.nodes[0], "/gov/service/join-policy?api-version=2024-07-01", &p)
	return p
}

func (s *service) wantMeasurements(want ...string) {
	s.t.Helper()
	if got := s.policy().SNP.Measurements; !slices.Equal(got, want) {
		s.t.Errorf("measurements %q, want %q", got, want)
	}
}

func digestOf(policy string) string {
	digest := sha256.Sum256([]byte(policy))
	return hex.EncodeToString(digest[:])
}

func (s *service) addHostData(policy string) {
	s.t.Helper()
	s.pass("add_snp_host_data", object{"host_data": digestOf(policy), "security_policy": policy})
}

func (s *service) removeHostData(policy string) {
	s.t.Helper()
	s.pass("remove_snp_host_data", object{"host_data": digestOf(policy)})
}

func (s *service) wantHostData(policies ...string) {
	s.t.Helper()
	want := map[string]string{}
	for _, p := range policies {
		want[digestOf(p)] = p
	}
	if got := s.policy().SNP.HostData; !maps.Equal(got, want) {
		s.t.Errorf("host data %q, want %q", got, want)
	}
}

func (s *service) wantTCB(cpuid string, hexstring *string) {
	s.t.Helper()
	all := s.policy().SNP.TCBVersions
	if v, ok := all[cpuid]; !ok || len(all) != 1 || !reflect.DeepEqual(v.Hexstring, hexstring) {
		s.t.Errorf("TCB versions: %+v", all)
	}
}

// endorser returns the one endorser of utility VMs in the join policy.
func (s *service) endorser() (did, feed, svn string) {
	s.t.Helper()
	all := s.policy().SNP.UVMEndorsements
	for did = range all {
		for feed = range all[did] {
			svn = all[did][feed].SVN
		}
	}
	if len(all) != 1 || len(all[did]) != 1 {
		s.t.Fatalf("expected one UVM endorsement: %v", all)
	}
	return did, feed, svn
}

// quote is a node's evidence, in the responses of /node/attestations.
type quote struct {
	NodeID       string `json:"node_id"`
	Format       attest.Format
	Raw          []byte
	Endorsements []byte
	UVM          []byte `json:"uvm_endorsements"`
}

type row struct {
	NodeID  synod.NodeID `json:"node_id"`
	Status  string
	Primary bool
}

// list returns the nodes that a list has. It fails if the primary changes at the same time.
func (s *service) list(path string) ([]row, error) {
	s.t.Helper()
	var list struct{ Nodes []row }
	_, err := s.dial(s.nodes[0]).Get(s.t.Context(), path, &list)
	return list.Nodes, err
}

// pending waits for a node that nobody trusts yet.
func (s *service) pending() (id synod.NodeID) {
	s.t.Helper()
	s.eventually("a pending node", func() error {
		list, err := s.list("/node/network/nodes")
		i := slices.IndexFunc(list, func(r row) bool { return r.Status == "Pending" })
		if i < 0 {
			return cmp.Or(err, errors.New("none"))
		}
		id = list[i].NodeID
		return nil
	})
	return id
}

func (s *service) eventually(what string, try func() error) {
	s.t.Helper()
	testkit.Retry(s.t, time.Minute, func() error {
		if err := try(); err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		return nil
	})
}
