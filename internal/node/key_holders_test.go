package node_test

import (
	"crypto/tls"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/tee"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

// outsideResponses returns what synod identity verify gets from a node.
func (s *service) outsideResponses(r *running) *evidence.Answers {
	s.t.Helper()
	get := func(path string) (body []byte) {
		s.poll(path, func() error { // the firmware responds once in a second
			a := s.request(r, "GET", path, "")
			if body = []byte(a.body); a.status == 503 {
				return errRetry
			}
			return nil
		})
		return body
	}
	conn, err := (&tls.Dialer{Config: s.tls()}).DialContext(s.t.Context(), "tcp", r.Address("main"))
	if err != nil {
		s.t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	const nonce = "?nonce=3132333435363738"
	return &evidence.Answers{
		NodeCertificate:    identity.CertPEM(conn.(*tls.Conn).ConnectionState().PeerCertificates[0].Raw),
		ServiceCertificate: s.ServiceCertificate(), Nonce: []byte("12345678"), Native: true,
		Attestation: get("/node/attestations/self" + nonce), Nodes: get("/node/attestations"), KeyHolders: get("/node/key_holders" + nonce),
		JoinPolicy: get("/gov/service/join-policy?api-version=2024-07-01"), Constitution: new(string(get("/gov/service/constitution?api-version=2024-07-01"))),
	}
}

// verdictOn checks responses against a policy; nil is the service's present join policy.
func verdictOn(t *testing.T, a *evidence.Answers, policy *evidence.Policy) *evidence.Result {
	t.Helper()
	if policy == nil {
		var err error
		policy, err = evidence.ParsePolicy(a.JoinPolicy)
		testkit.NoError(t, err)
	}
	services, err := trusted.ParseList([]byte(a.ServiceCertificate))
	testkit.NoError(t, err)
	return evidence.Service(a, evidence.Trusted{Services: services}, evidence.Options{Policy: policy, Roots: snpRoot()})
}

func wantUnprovenOrigin(t *testing.T, r *evidence.Result, reason string) {
	t.Helper()
	if r.Accepted || r.Hardware || !strings.HasPrefix(r.Verdict, "not verified: the origin of the keys is unproven: "+reason) || !strings.Contains(r.Hint, "recover the service") {
		t.Errorf("got %q (%s), accepted %t, hardware %t; want an unproven origin, because %s", r.Verdict, r.Hint, r.Accepted, r.Hardware, reason)
	}
}

// wantVerifiedOrigin also compares the results of the steps ceiling and sealing.
func wantVerifiedOrigin(t *testing.T, r *evidence.Result, ceiling, sealing evidence.Outcome) {
	t.Helper()
	steps := map[string]evidence.Outcome{}
	for _, s := range r.Steps {
		steps[s.Name] = s.Result
	}
	if !r.Accepted || !r.Hardware || !strings.HasPrefix(r.Verdict, "verified") || steps["ceiling"] != ceiling || steps["sealing"] != sealing {
		t.Errorf("got %q with the steps %v; want verified, ceiling %q and sealing %q", r.Verdict, steps, ceiling, sealing)
	}
}

// pendingVirtualNode has members allow virtual nodes, and starts one.
func (s *service) pendingVirtualNode() *running {
	s.t.Helper()
	s.machine = tee.Virtual()
	s.machine.Roots = snpRoot()
	s.pass(
		client.Action{Name: "add_virtual_measurement", Args: object{"measurement": attest.VirtualMeasurement}},
		client.Action{Name: "add_virtual_host_data", Args: object{"host_data": virtualHostData()}},
	)
	r := s.join(nil)
	s.status(s.nodeID(r), tables.NodePending)
	return r
}

// All present nodes are on hardware, but a virtual node has made the keys and still has them.
func TestKeysOfVirtualNodeAreNotVerified(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := admittingHardware(t)
	s.replaceNodes(&load{}, allowedGuest(t))
	s.removeVirtual()
	wantUnprovenOrigin(t, verdictOn(t, s.outsideResponses(s.nodes[0]), nil), "a node without hardware evidence")
}

func TestRecoveryOnHardwareProvesNewKeys(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, logapp.New())
	s.open()
	s.record(1, "of a virtual node")
	s.on(allowedGuest(t))
	next := s.recover(false)
	next.reopen()
	var join attest.Policy
	testkit.NoError(t, json.Unmarshal(next.outsideResponses(next.nodes[0]).JoinPolicy, &join))
	next.pass(client.Action{Name: "remove_virtual_host_data", Args: object{"host_data": join.Virtual.HostData[0]}})
	wantVerifiedOrigin(t, verdictOn(t, next.outsideResponses(next.nodes[0]), nil), evidence.OK, "")
}

// The node with code b gives the key to nobody, and its row is gone before the responding node joins.
func TestRecordKeepsCodeOfRemovedNodes(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.on(allowedGuest(t))
	s.startNodes(1)
	s.pass(allow('b', securityPolicy)[0])
	s.on(guest(t, build('b'), securityPolicy, presentTCB))
	visitor := s.join(nil)
	id := s.nodeID(visitor)
	s.status(id, tables.NodePending)
	s.pass(disallow('b', "")[0])
	wantVerifiedOrigin(t, verdictOn(t, s.outsideResponses(s.nodes[0]), nil), evidence.OK, "") // a pending node has nothing

	s.pass(allow('b', securityPolicy)[0])
	s.trust(visitor)
	s.replaceNodes(&load{}, allowedGuest(t))
	s.pass(disallow('b', "")[0])
	s.replaceNodes(&load{}, allowedGuest(t))
	responses := s.outsideResponses(s.nodes[0])
	wantUnprovenOrigin(t, verdictOn(t, responses, nil), "a node with measurement 6262")

	recorded, err := evidence.Record(responses, evidence.Options{Roots: snpRoot()})
	testkit.NoError(t, err)
	text, err := recorded.Encode()
	testkit.NoError(t, err)
	policy, err := evidence.ParsePolicy(text)
	testkit.NoError(t, err)
	wantVerifiedOrigin(t, verdictOn(t, responses, policy), evidence.OK, "")

	s.pass(allow('b', securityPolicy)[0])
	if got := verdictOn(t, s.outsideResponses(s.nodes[0]), policy).Verdict; !strings.HasPrefix(got, "refused: join policy") {
		t.Errorf("earlier code may join again: got %q, want a refused join policy", got)
	}
}

// The host can govern a service with rules of its own, put the usual ones back, and hand it over.
func TestRecordKeepsReplacedConstitutions(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.on(allowedGuest(t))
	s.startNodes(1)
	first := s.outsideResponses(s.nodes[0])
	policy, err := evidence.Record(first, evidence.Options{Roots: snpRoot()})
	testkit.NoError(t, err)
	wantVerifiedOrigin(t, verdictOn(t, first, policy), evidence.OK, "")

	s.pass(client.Action{Name: "set_constitution", Args: object{"constitution": *first.Constitution + "// the host's"}})
	s.pass(client.Action{Name: "set_constitution", Args: object{"constitution": *first.Constitution}})
	s.replaceNodes(&load{}, allowedGuest(t))
	responses := s.outsideResponses(s.nodes[0])
	wantUnprovenOrigin(t, verdictOn(t, responses, policy), "the constitution "+founding.ConstitutionDigest(*first.Constitution+"// the host's"))

	recorded, err := evidence.Record(responses, evidence.Options{Roots: snpRoot()})
	testkit.NoError(t, err)
	text, err := recorded.Encode()
	testkit.NoError(t, err)
	policy, err = evidence.ParsePolicy(text)
	testkit.NoError(t, err)
	wantVerifiedOrigin(t, verdictOn(t, responses, policy), evidence.OK, "")
}

// Without a rekey, the old sealed files fit the ledger with all that the host's constitution has written.
func TestResumeHidesNoConstitution(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	home := allowedGuest(t)
	s := newService(t)
	s.app = logapp.New()
	s.on(home)
	s.write("constitution.js", rulesThatReset())
	s.launch(s.startCommand(), s.directories())
	s.open()
	s.allowSealing(true)
	first := s.outsideResponses(s.nodes[0])
	policy, err := evidence.Record(first, evidence.Options{Roots: snpRoot()})
	testkit.NoError(t, err)

	// Too few members are active for new shares.
	s.pass(s.setAgain(2, shareKeys()[2].public))
	s.pass(client.Action{Name: "set_constitution", Args: object{"constitution": *first.Constitution + "// the host's"}})
	s.pass(client.Action{Name: "set_constitution", Args: object{"constitution": *first.Constitution}})
	s.allCommitted()
	next := killed(s, s)[0]
	next.on(home)
	next.launch(next.resumeCommand(), next.directories())
	next.poll("the first transaction of the resume", func() error { // the service cannot open without shares
		a, err := next.tryRequest(next.nodes[0], "main", "GET", "/node/ready/gov", "")
		if err == nil && a.status != 204 {
			return errRetry
		}
		return err
	})
	wantUnprovenOrigin(t, verdictOn(t, next.outsideResponses(next.nodes[0]), policy), "")
}

// The portal gets the constitution's text from the managed service.
func TestRecordedConstitutionIsListedBesideAnotherText(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := openOn(t, allowedGuest(t))
	responses := s.outsideResponses(s.nodes[0])
	want := founding.ConstitutionDigest(*responses.Constitution)
	responses.Constitution = new("// what members expect")
	steps := verdictOn(t, responses, nil).Steps
	if !slices.ContainsFunc(steps, func(s evidence.Step) bool { return s.Name == "constitutions" && s.Value == want }) {
		t.Errorf("got the steps %v, want one that lists %s", steps, want)
	}
}

func TestNoTableLiftsTheCeiling(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.on(allowedGuest(t))
	s.startNodes(1)
	s.replaceNodes(&load{}, allowedGuest(t)) // the ceiling outlives the founder
	primary, virtual := s.nodes[0], s.pendingVirtualNode()
	id := s.nodeID(virtual)
	if _, err := s.propose(trustAction(id)); err == nil || !strings.Contains(err.Error(), "attestation.allow_virtual_nodes") {
		t.Fatalf("the vote for a virtual node: got %v, want a refusal that names the configuration key", err)
	}

	// A constitution can write the row, and ask for no certificate.
	var row tables.NodeInfo
	testkit.NoError(t, json.Unmarshal(primary.PublicRow(tables.Nodes, []byte(id)), &row))
	row.Status = tables.NodeTrusted
	testkit.NoError(t, primary.RogueWrite(func(tx *kv.Tx) error { return tables.PutJSON(tx, tables.Nodes, []byte(id), row) }))
	s.pass(client.Action{Name: "trigger_ledger_rekey"})
	s.put(primary, 1, "all of this is committed")
	wantNoKeys(t, s.asksAgain(virtual.Certificate(), primary))
	var rekey tables.LedgerSecretsForNodes
	testkit.NoError(t, json.Unmarshal(primary.PublicRow(tables.EncryptedLedgerSecrets, tables.UnitKey()), &rekey))
	if len(rekey[id]) != 0 || len(rekey[s.nodeID(primary)]) != 1 {
		t.Errorf("the rekey has %d secrets for the virtual node and %d for the primary, want 0 and 1", len(rekey[id]), len(rekey[s.nodeID(primary)]))
	}
}

func TestFounderDeclinesCeilingVisibly(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.on(allowedGuest(t))
	cfg := s.configuration("node0", s.startCommand())
	cfg["attestation"] = object{"allow_virtual_nodes": true}
	first := s.run(logapp.New(), s.path("node0"), cfg)
	s.Node = first.Node
	s.open()
	if _, statement := s.founded(); statement.Ceiling {
		t.Error("the founding statement has a ceiling, want none")
	}
	wantVerifiedOrigin(t, verdictOn(t, s.outsideResponses(first), nil), evidence.NotCompared, "")
	s.trust(s.pendingVirtualNode())
	s.replaceNodes(&load{}, allowedGuest(t))
	s.removeVirtual()
	wantUnprovenOrigin(t, verdictOn(t, s.outsideResponses(s.nodes[0]), nil), "a node without hardware evidence")
}

// The portal and CCF's tools check nothing at the vote. Without shares, nobody would see that the ceiling is gone.
func TestSealedFilesLiftNoCeiling(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, c := range map[string]struct {
		hadCeiling bool
		want       string
	}{
		"after a service with a ceiling": {true, string(tables.RecoveryByShares)},
		"after a service without one":    {false, string(tables.RecoveryLocalUnsealing)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			home := allowedGuest(t)
			old := newService(t)
			old.app = logapp.New()
			old.on(home)
			cfg := old.directories()
			cfg["attestation"] = object{"allow_virtual_nodes": !c.hadCeiling}
			old.launch(old.startCommand(), cfg)
			old.open()
			old.allowSealing(true)
			old.record(1, "private")

			s := killed(old, old)[0]
			s.on(home)
			command := s.recoverCommand()
			set(command, s.path("sealed"), "recover", "previous_sealed_ledger_secret_location")
			cfg = s.directories()
			cfg["attestation"] = object{"allow_virtual_nodes": true}
			s.launch(command, cfg)
			s.governed()
			s.pass(client.Action{Name: "transition_service_to_open", Args: object{"previous_service_identity": s.previous(), "next_service_identity": s.ServiceCertificate()}})
			var got string
			testkit.NoError(t, json.Unmarshal(s.nodes[0].PublicRow(tables.LastRecoveryType, tables.UnitKey()), &got))
			if got != c.want {
				t.Fatalf("got a recovery by %s, want %s", got, c.want)
			}
			for i := range s.members {
				if !c.hadCeiling || s.share(i).Enough() {
					break
				}
			}
			<-s.Opened()
			s.wantRecord(1, "private")
		})
	}
}

// The host writes the configuration of the node that resumes.
func TestResumeKeepsCeilingAndRecord(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	home := allowedGuest(t)
	s := newService(t)
	s.app = logapp.New()
	s.on(home)
	s.launch(s.startCommand(), s.directories())
	s.open()
	s.allowSealing(true)
	next := killed(s, s)[0]
	next.on(home)
	cfg := next.directories()
	cfg["attestation"] = object{"allow_virtual_nodes": true}
	next.launch(next.resumeCommand(), cfg)
	<-next.Opened()
	if _, statement := next.founded(); !statement.Ceiling {
		t.Error("the statement of the resume has no ceiling, want that of the start")
	}
	wantVerifiedOrigin(t, verdictOn(t, next.outsideResponses(next.nodes[0]), nil), evidence.OK, evidence.NotCompared)
}
