package node_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/ports"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/join"
	"synod/internal/store/tables"
)

// TestJoinOpenService is the life of a node that joins a service that is open.
func TestJoinOpenService(t *testing.T) {
	t.Parallel()
	s := startNodes(t, 3)
	follower := s.followers()[0]
	s.Node = follower.Node
	before := s.put(s.nodes[1], 1, "before")
	r := s.join(nil) // asks a follower, which sends it to the primary
	id := s.nodeID(r)
	s.status(id, tables.NodePending)
	if a := s.requestOn(r, "self", "GET", "/node/state", ""); !strings.Contains(a.body, `"state":"Pending"`) {
		t.Errorf("state: %s", a.body)
	}
	if a := s.requestOn(r, "self", "GET", "/app/log/private?id=1", ""); a.status != 404 || !strings.Contains(a.body, "FrontendNotOpen") {
		t.Errorf("a Pending node responds to users: %d %s", a.status, a.body)
	}
	if _, err := s.tryRequest(r, "main", "GET", "/node/state", ""); err == nil {
		t.Error("a Pending node has a certificate of the service")
	}
	s.trust(r)
	s.voting(4)
	s.shows(r, 1, "before")
	s.put(r, 2, "after")
	for _, o := range s.nodes {
		s.shows(o, 2, "after")
	}
	for _, want := range []string{"Target node redirected to " + s.primary().Address("main"), "is waiting for votes of members to be trusted", "Node has now joined the network as node " + string(id)} {
		if !strings.Contains(r.said.String(), want) {
			t.Errorf("its log lacks %q", want)
		}
	}
	if a := s.request(r, "GET", "/node/tx?transaction_id="+before.String(), ""); !strings.Contains(a.body, "Committed") {
		t.Errorf("status of %s: %s", before, a.body)
	}
}

// applicant asks to join by hand, with evidence and a proof of its user that pass unless a test
// changes them.
type applicant struct {
	key  *ecdsa.PrivateKey
	cert []byte // DER
	body object
	user io.Closer // the proof of its user
}

// virtualHostData is that of the virtual nodes in this process: the digest of the test binary.
var virtualHostData = sync.OnceValue(func() string {
	name, err := os.Executable()
	if err != nil {
		panic(err)
	}
	binary, err := os.ReadFile(name) //nolint:gosec // this test
	if err != nil {
		panic(err)
	}
	return fmt.Sprintf("%x", sha256.Sum256(binary))
})

// applicantKey is the public encryption key of all applicants.
var applicantKey = sync.OnceValue(func() string {
	_, public, err := preparedkeys.Common().NextPEM()
	if err != nil {
		panic(err)
	}
	return public
})

func newApplicant(t *testing.T) *applicant {
	t.Helper()
	key, err := identity.NewKey(identity.Secp256r1)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=applicant", NotBefore: time.Now(), Days: 1})
	if err != nil {
		t.Fatal(err)
	}
	csr, err := identity.NewCSR(key, "CN=applicant", []string{"iPAddress:127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	data, err := attest.ReportDataOf(&key.PublicKey)
	if err != nil {
		t.Fatal(err)
	}
	quote, err := attest.VirtualQuote(virtualHostData(), data)
	if err != nil {
		t.Fatal(err)
	}
	user, err := join.ProveUser(identity.NodeIDOf(&key.PublicKey))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = user.Close() })
	itf := object{"bind_address": "127.0.0.1:1", "published_address": "127.0.0.1:1"}
	clients := object{"published_address": ports.Address(t)} // joining nodes ask a trusted node for its version
	return &applicant{key: key, cert: cert, user: user, body: object{
		"node_info_network":     object{"node_to_node_interface": itf, "rpc_interfaces": object{"main": clients}},
		"quote_info":            object{"format": "Insecure_Virtual", "quote": quote.Evidence, "endorsements": ""},
		"public_encryption_key": applicantKey(), "startup_seqno": 0, "certificate_signing_request": csr,
		"synod": join.SpokenJoins,
	}}
}

// evidence replaces what is attested.
func (a *applicant) evidence(change func(e object)) {
	quote := a.body["quote_info"].(object)
	e := object{}
	if err := json.Unmarshal(quote["quote"].([]byte), &e); err != nil {
		panic(err)
	}
	change(e)
	text, err := json.Marshal(e)
	if err != nil {
		panic(err)
	}
	quote["quote"] = text
}

// apply asks a node.
func (s *service) apply(r *running, a *applicant) response {
	s.t.Helper()
	return s.applyOn(r, "main", a)
}

func (s *service) applyOn(r *running, itf string, a *applicant) response {
	s.t.Helper()
	body, err := json.Marshal(a.body)
	if err != nil {
		s.t.Fatal(err)
	}
	config := s.tls()
	config.Certificates = []tls.Certificate{{Certificate: [][]byte{a.cert}, PrivateKey: a.key}}
	c := &http.Client{
		Transport:     &http.Transport{TLSClientConfig: config, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, "https://"+r.Address(itf)+"/node/join", bytes.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	req.Header.Set("content-type", "application/json")
	resp, err := c.Do(req)
	if err != nil {
		s.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return response{resp.StatusCode, resp.Header, string(text)}
}

// floodConstitution is the end of a constitution with an action that makes nodes wait.
const floodConstitution = `
export function validate(input) { return input.includes('"flood"') ? { valid: true } : validateActions(input); }
export function apply(input, id) {
  if (!input.includes('"flood"')) return applyActions(input, id);
  const { count, size } = JSON.parse(input).actions[0].args;
  const nodes = ccf.kv["public:ccf.gov.nodes.info"];
  let info;
  nodes.forEach((value) => { info = { ...ccf.bufToJsonCompatible(value), status: "Pending", node_data: "x".repeat(size) }; });
  for (let i = 0; i < count; i++) nodes.set(ccf.strToBuf(i.toString(16).padStart(64, "0")), ccf.jsonCompatibleToBuf(info));
}
`

// TestJoinFloodNeitherBlocksNodesNorGrowsLedgerFaster: anybody may ask to join, and what a node says of itself stays in the ledger and
// in memory. Who fills the room for nodes that wait keeps no other out for long, and cannot
// have the ledger grow faster by that.
func TestJoinFloodNeitherBlocksNodesNorGrowsLedgerFaster(t *testing.T) {
	tier.Check(t)
	// Not parallel: the second applicant must ask soon after the first.
	for name, flood := range map[string]object{"many": {"count": 1000, "size": 0}, "much": {"count": 140, "size": 60_000}} {
		t.Run(name, func(t *testing.T) {
			s := startNodes(t, 1)
			s.governWith(floodConstitution)
			// Under the race detector, listing these megabytes can outlast a request's time limit.
			waiting := func() int { return s.primary().RowCount(tables.Nodes) - 1 }
			// So can the deciding vote. The node then reports an unknown outcome, but has written the rows.
			_, err := s.propose(client.Action{Name: "flood", Args: flood})
			if err != nil && !synod.HasStatus(err, http.StatusFailedDependency) {
				t.Fatal(err)
			}
			before, a := waiting(), newApplicant(t)
			if before != flood["count"] {
				t.Fatalf("%d nodes wait after the flood, want %d: %v", before, flood["count"], err)
			}
			if got := s.apply(s.primary(), a); got.status != 200 {
				t.Errorf("got %d %s, want 200", got.status, got.body)
			}
			if got := waiting(); got != before {
				t.Errorf("%d nodes wait, want %d", got, before)
			}
			if got := s.apply(s.primary(), newApplicant(t)); got.status != 503 || !strings.Contains(got.body, "wait for members to trust them") {
				t.Errorf("another at once: %d %s", got.status, got.body)
			}
			if got := s.apply(s.primary(), a); got.status != 200 {
				t.Errorf("the first again: %d %s", got.status, got.body)
			}
		})
	}
}

// TestAddressOfAnother: who says that it has another node's address does not keep that one
// out, unless members have trusted it.
func TestAddressOfAnother(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	first, second := newApplicant(t), newApplicant(t)
	for _, a := range []*applicant{first, second} {
		if got := s.apply(s.primary(), a); got.status != 200 {
			t.Fatalf("got %d %s, want 200", got.status, got.body)
		}
	}
	trust := func(a *applicant) error {
		_, err := s.propose(client.Action{Name: "transition_node_to_trusted", Args: object{
			"node_id": string(identity.NodeIDOf(&a.key.PublicKey)), "valid_from": time.Now().UTC().Format("060102150405Z"),
		}})
		return err
	}
	if err := trust(second); err != nil {
		t.Fatal(err)
	}
	if err := trust(first); err == nil || !strings.Contains(err.Error(), "the same address 127.0.0.1:1") {
		t.Errorf("two trusted nodes have one address: %v", err)
	}
}

// TestInvalidJoinRequestsAreRefused sends requests to join that must be refused, and some that
// must not.
func TestInvalidJoinRequestsAreRefused(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 3)
	primary, follower := s.primary(), s.followers()[0]
	other := newApplicant(t)
	var taken object
	a := s.request(primary, "GET", "/node/config", "")
	if err := json.Unmarshal([]byte(a.body), &taken); err != nil {
		t.Fatal(err)
	}
	published := taken[string(s.nodeID(follower))].(object)["address"].(string)
	for _, x := range []struct {
		name   string
		change func(a *applicant)
		status int
		code   string
		text   string
	}{
		{"an address in use", func(a *applicant) {
			set(a.body, published, "node_info_network", "node_to_node_interface", "published_address")
		}, 400, "NodeAlreadyExists", "A node with the same published node address " + published + " already exists (node id: " + string(s.nodeID(follower)) + ")."},
		{"no address", func(a *applicant) {
			set(a.body, "", "node_info_network", "node_to_node_interface", "published_address")
		}, 400, "InvalidInput", "published_address is missing"},
		{"evidence of another platform", func(a *applicant) { set(a.body, "AMD_SEV_SNP_v1", "quote_info", "format") }, 401, "InvalidQuote", "Quote could not be verified"},
		{"a simulated CPU", func(a *applicant) { a.proving(t, guest(t, build('a'), securityPolicy, presentTCB)) }, 401, "InvalidQuote", "The root of trust public key for this attestation was not the expected one"},
		{"SGX", func(a *applicant) { set(a.body, "OE_SGX_v1", "quote_info", "format") }, 401, "InvalidQuote", "Quote could not be verified"},
		{"Intel TDX", func(a *applicant) { set(a.body, "INTEL_TDX_v1", "quote_info", "format") }, 401, "InvalidQuote", "Quote could not be verified: evidence is invalid"},
		{"an Azure confidential virtual machine", func(a *applicant) { set(a.body, "AZURE_CVM_SEV_SNP_v1", "quote_info", "format") }, 401, "InvalidQuote", `evidence format is not supported: "AZURE_CVM_SEV_SNP_v1": nodes join on`},
		{"no evidence", func(a *applicant) { set(a.body, "", "quote_info", "quote") }, 401, "InvalidQuote", "Quote could not be verified"},
		{"neither evidence nor an address", func(a *applicant) {
			set(a.body, "", "quote_info", "quote")
			set(a.body, object{"bind_address": "0:0"}, "node_info_network", "node_to_node_interface")
		}, 401, "InvalidQuote", "Quote could not be verified"},
		{"evidence of another key", func(a *applicant) { a.body["quote_info"] = other.body["quote_info"] }, 401, "InvalidQuote", "Quote report data does not contain node's public key hash"},
		{"another program", func(a *applicant) {
			a.evidence(func(e object) { e["measurement"] = "another" })
		}, 401, "InvalidQuote", "Quote does not contain known enclave measurement"},
		{"other host data", func(a *applicant) {
			a.evidence(func(e object) { e["host_data"] = strings.Repeat("ab", 32) })
		}, 401, "InvalidQuote", "Quote host data is not authorised"},
		{"another key's certificate request", func(a *applicant) {
			a.body["certificate_signing_request"] = other.body["certificate_signing_request"]
		}, 400, "CSRPublicKeyInvalid", "Public key in CSR does not match TLS client identity."},
		{"no certificate request", func(a *applicant) { delete(a.body, "certificate_signing_request") }, 400, "InvalidInput", "certificate_signing_request is not PEM"},
		{"no encryption key", func(a *applicant) { delete(a.body, "public_encryption_key") }, 400, "InvalidInput", "public_encryption_key"},
		{"an encryption key that encrypts nothing", func(a *applicant) {
			public, err := identity.PublicKeyPEM(&a.key.PublicKey)
			if err != nil {
				t.Fatal(err)
			}
			a.body["public_encryption_key"] = public
		}, 400, "InvalidInput", "public_encryption_key is not a usable key: the encryption key is a *ecdsa.PublicKey, not RSA"},
		{"an encryption key that takes seconds to use", func(a *applicant) {
			public, err := x509.MarshalPKIXPublicKey(&rsa.PublicKey{N: new(big.Int).SetBit(big.NewInt(1), 300_000, 1), E: 1<<31 - 1})
			if err != nil {
				t.Fatal(err)
			}
			a.body["public_encryption_key"] = string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public}))
		}, 400, "InvalidInput", "public_encryption_key is not a usable key: the encryption key has 300001 bits"},
		{"data that CCF's tools cannot read", func(a *applicant) {
			a.body["node_data"] = json.RawMessage(strings.Repeat("[", 2000) + strings.Repeat("]", 2000))
		}, 400, "InvalidInput", "nested"},
		{"too much data", func(a *applicant) { a.body["node_data"] = strings.Repeat("x", 300_000) }, 413, "RequestBodyTooLarge", "shorten node_data"},
		{"a body of another shape", func(a *applicant) { a.body["quote_info"] = 7 }, 400, "InvalidInput", ""},
		{"a node of CCF", func(a *applicant) { delete(a.body, "synod") }, 400, "InvalidInput", "only nodes that run Synod can join"},
		{"two releases ahead", func(a *applicant) { set(a.body, object{"oldest": 5, "newest": 6}, "synod") }, 400, "InvalidInput", "this service 3 to 4: upgrade one release at a time"},
		{"release 0.6.0", func(a *applicant) { set(a.body, object{"oldest": 1, "newest": 3}, "synod") }, 200, "", `"node_status":"Pending"`},
		{"one release ahead", func(a *applicant) { set(a.body, object{"oldest": 4, "newest": 5}, "synod") }, 200, "", `"node_status":"Pending"`},
	} {
		t.Run(x.name, func(t *testing.T) {
			a := newApplicant(t)
			x.change(a)
			got := s.apply(primary, a)
			var body struct {
				Error struct {
					Code, Message string
					Details       []struct{ Message string }
				}
			}
			if err := json.Unmarshal([]byte(got.body), &body); err != nil {
				t.Fatalf("%s: %v", got.body, err)
			}
			if x.code == "InvalidQuote" {
				if strings.Contains(body.Error.Message, ":") || len(body.Error.Details) != 1 {
					t.Fatalf("got %s, want CCF's exact message and one detail", got.body)
				}
				body.Error.Message = body.Error.Details[0].Message
			}
			if got.status != x.status || body.Error.Code != x.code || !strings.Contains(body.Error.Message, x.text) && (x.status != 200 || !strings.Contains(got.body, x.text)) {
				t.Errorf("got %d %s\nwant %d %s %s", got.status, got.body, x.status, x.code, x.text)
			}
		})
	}
	t.Run("nothing was added", func(t *testing.T) {
		if rows := s.rows("/node/network/nodes"); len(rows) != 5 {
			t.Errorf("%d nodes, want 3 and those of the last and the next release: %v", len(rows), rows)
		}
	})
	t.Run("on a follower", func(t *testing.T) {
		a := newApplicant(t)
		set(a.body, "127.0.0.1:2", "node_info_network", "node_to_node_interface", "published_address")
		got := s.apply(follower, a)
		if want := "https://" + primary.Address("main") + "/node/join"; got.status != 308 || got.header.Get("location") != want || !strings.Contains(got.body, "NodeCannotHandleRequest") {
			t.Errorf("got %d to %q, %s; want %s", got.status, got.header.Get("location"), got.body, want)
		}
	})
	t.Run("the same key again", func(t *testing.T) {
		a := newApplicant(t)
		set(a.body, "127.0.0.1:3", "node_info_network", "node_to_node_interface", "published_address")
		first := s.apply(primary, a)
		second := s.apply(primary, a)
		if first.status != 200 || first.body != second.body || !strings.Contains(first.body, string(identity.NodeIDOf(&a.key.PublicKey))) || strings.Contains(first.body, "network_info") {
			t.Errorf("%d %s, then %d %s", first.status, first.body, second.status, second.body)
		}
		// A Pending node that nobody wants is removed by members, and by nobody else.
		id := identity.NodeIDOf(&a.key.PublicKey)
		if got := s.request(primary, "DELETE", "/node/network/nodes/"+string(id), ""); got.status != 400 || !strings.Contains(got.body, "NodeNotRetiredCommitted") {
			t.Errorf("DELETE of a Pending node: %d %s", got.status, got.body)
		}
		s.pass(removeAction(id))
		if got := s.request(primary, "GET", "/node/network/nodes/"+string(id), ""); got.status != 404 {
			t.Errorf("the removed node: %d %s", got.status, got.body)
		}
	})
	t.Run("an old node", func(t *testing.T) {
		a := newApplicant(t)
		set(a.body, "127.0.0.1:4", "node_info_network", "node_to_node_interface", "published_address")
		id := identity.NodeIDOf(&a.key.PublicKey)
		if got := s.apply(primary, a); got.status != 200 {
			t.Fatalf("got %d %s, want 200", got.status, got.body)
		}
		// Trusted and removed at once: it never takes part, and is not let in again.
		s.pass(trustAction(id), removeAction(id))
		if got := s.apply(primary, a); got.status != 400 || !strings.Contains(got.body, "InvalidNodeState") || !strings.Contains(got.body, "(Retired)") {
			t.Errorf("a retired node joins: %d %s", got.status, got.body)
		}
	})
}

// TestRefusedNodeExitsAndSaysWhy starts nodes that the service does not want, or that want
// another: they end and say why.
func TestRefusedNodeExitsAndSaysWhy(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	self, err := os.ReadFile(filepath.Join(s.nodes[0].dir, "node.pem"))
	if err != nil {
		t.Fatal(err)
	}
	s.write("self.pem", string(self))
	outsider, err := identity.SelfSigned(newApplicant(t).key, identity.SelfSignedRequest{Subject: "CN=CCF Service", NotBefore: time.Now(), Days: 1})
	if err != nil {
		t.Fatal(err)
	}
	s.write("outsider.pem", identity.CertPEM(outsider))
	fetch := func(on bool) change {
		return func(cfg object) { set(cfg, on, "command", "join", "fetch_recent_snapshot") }
	}
	for name, x := range map[string]struct {
		change change
		says   string
	}{
		"a node's certificate instead of the service's": {func(cfg object) { set(cfg, s.path("self.pem"), "command", "service_certificate_file") }, "invalid cert on handshake"},
		"another service of the same name":              {func(cfg object) { set(cfg, s.path("outsider.pem"), "command", "service_certificate_file") }, "outsider.pem"},
		"no certificate":                                {func(cfg object) { set(cfg, s.path("none.pem"), "command", "service_certificate_file") }, "command.service_certificate_file"},
		"a certificate that is none":                    {func(cfg object) { set(cfg, s.path("constitution.js"), "command", "service_certificate_file") }, "constitution.js"},
	} {
		t.Run(name, func(t *testing.T) {
			s.t = t
			for _, on := range []bool{true, false} {
				err := s.joinInVain(func(cfg object) { fetch(on)(cfg); x.change(cfg) })
				if !strings.Contains(err.Error(), x.says) {
					t.Errorf("it says %v", err)
				}
			}
		})
	}
	t.Run("unknown code", func(t *testing.T) {
		s.t = t
		s.pass(client.Action{Name: "remove_virtual_measurement", Args: object{"measurement": attest.VirtualMeasurement}})
		err := s.joinInVain(nil)
		if !strings.Contains(err.Error(), "join refused") || !strings.Contains(err.Error(), "Quote does not contain known enclave measurement") {
			t.Errorf("it says %v", err)
		}
		s.pass(client.Action{Name: "add_virtual_measurement", Args: object{"measurement": attest.VirtualMeasurement}})
		s.trust(s.join(nil))
	})
}

// TestJoiningNodeWaitsForUnavailableService has nodes wait for a service that is not there yet, and
// for one that sends them away.
func TestJoiningNodeWaitsForUnavailableService(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 3)
	follower := s.followers()[0]
	r := s.join(func(cfg object) {
		set(cfg, follower.Address("main"), "command", "join", "target_rpc_address")
		set(cfg, false, "command", "join", "follow_redirect")
	})
	s.poll("a word about the redirect", func() error {
		if !strings.Contains(r.said.String(), `redirected to \"https://`+s.primary().Address("main")) {
			return errors.New(r.said.String())
		}
		return nil
	})
	if len(s.rows("/node/network/nodes")) != 3 {
		t.Error("a node that follows no redirect is in the table")
	}
	nowhere := s.join(func(cfg object) {
		set(cfg, "127.0.0.1:1", "command", "join", "target_rpc_address")
		set(cfg, false, "command", "join", "fetch_recent_snapshot")
	})
	s.poll("a word about the target", func() error {
		if !strings.Contains(nowhere.said.String(), "join request failed; retrying") {
			return errors.New(nowhere.said.String())
		}
		return nil
	})
}
