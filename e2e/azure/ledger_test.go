//go:build e2e

package azure

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/ledgerapp/wire"
	"synod/internal/managed/api"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/process"
)

// await is testkit.Eventually with long pauses, because most conditions here run a command.
func await(t *testing.T, what string, ok func() bool) {
	t.Helper()
	if !testkit.Poll(2*time.Minute, 250*time.Millisecond, ok) {
		t.Fatal("timed out: " + what)
	}
}

// shell runs synod in one directory, for one server.
type shell struct {
	*target
	t   *testing.T
	dir string
	env []string
}

func newShell(t *testing.T, dir, data, config string) *shell {
	t.Helper()
	s := &shell{target: startServerOn(t, filepath.Join(dir, data), config), t: t, dir: dir}
	t.Cleanup(func() {
		d, err := process.New(process.Options{Dir: filepath.Join(s.data, "networks")})
		testkit.NoError(t, err)
		testkit.NoError(t, d.StopAll(context.WithoutCancel(t.Context())))
	})
	return s
}

func (s *shell) try(line string) (string, error) {
	s.t.Helper()
	env := slices.Concat(os.Environ(), []string{"SYNOD_SERVER_DATA=" + s.data}, s.env)
	out, code := harness.Runner{Dir: s.dir, Env: env}.TryCombined(s.t, harness.Bin("synod"), strings.Fields(line)...)
	if code != 0 {
		return out, fmt.Errorf("exit code %d", code)
	}
	return out, nil
}

// synod runs a command that must succeed and print want.
func (s *shell) synod(line, want string) string {
	s.t.Helper()
	out, err := s.try(line)
	if err != nil || !strings.Contains(out, want) {
		s.t.Fatalf("synod %s: got %v and\n%s\nwant %q", line, err, out, want)
	}
	return out
}

func (s *shell) network(group, name string) api.NetworkProperties {
	s.t.Helper()
	var n api.Network
	id := model.NetworkID{Subscription: model.DefaultSubscription, Group: group, Name: name}
	testkit.NoError(s.t, json.Unmarshal([]byte(send(s.t, s.target, "GET", id.ResourceID()+"?api-version=2026-11-01-synod", "", nil).body), &n))
	return n.Properties
}

func (s *shell) write(name, text string) string {
	s.t.Helper()
	testkit.NoError(s.t, os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600))
	return filepath.Join(s.dir, name)
}

func (s *shell) awaitCondition(group, name, reason string) {
	s.t.Helper()
	await(s.t, reason, func() bool { return strings.Contains(fmt.Sprint(s.network(group, name).Conditions), reason) })
}

// mockEntra serves the metadata and keys of any tenant. It returns a function that signs tokens.
func mockEntra(t *testing.T) (*httptest.Server, func(claims map[string]any) string) {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	testkit.NoError(t, err)
	encode := base64.RawURLEncoding.EncodeToString
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body any = map[string]any{"keys": []any{map[string]string{"kty": "RSA", "kid": "one", "e": "AQAB", "n": encode(key.N.Bytes())}}}
		if path, ok := strings.CutSuffix(r.URL.Path, ".well-known/openid-configuration"); ok {
			body = map[string]string{"issuer": "https://" + r.Host + strings.Replace(path, "v2.0/", "v2.0", 1), "jwks_uri": "https://" + r.Host + "/keys"}
		}
		_ = json.NewEncoder(w).Encode(body) // the node asks again
	}))
	t.Cleanup(server.Close)
	return server, func(claims map[string]any) string {
		claims["nbf"], claims["exp"] = time.Now().Unix()-60, time.Now().Unix()+600
		payload, err := json.Marshal(claims)
		testkit.NoError(t, err)
		signed := encode([]byte(`{"alg":"RS256","kid":"one"}`)) + "." + encode(payload)
		digest := sha256.Sum256([]byte(signed))
		signature, err := rsa.SignPKCS1v15(nil, key, crypto.SHA256, digest[:])
		testkit.NoError(t, err)
		return signed + "." + encode(signature)
	}
}

// TestLedgerOfTheSDK lets the management SDK create a ledger that has only an Entra principal.
func TestLedgerOfTheSDK(t *testing.T) {
	t.Parallel()
	const user, tenant, other = "aaaaaaaa-1111-1111-1111-111111111111", "bbbbbbbb-2222-2222-2222-222222222222", "cccccccc-3333-3333-3333-333333333333"
	entra, sign := mockEntra(t)
	ca := filepath.Join(t.TempDir(), "entra.pem")
	testkit.NoError(t, os.WriteFile(ca, []byte(identity.CertPEM(entra.Certificate().Raw)), 0o600))
	s := newShell(t, t.TempDir(), "managed", fmt.Sprintf(`"entra":{"authority":%q,"issuerV1":%[1]q,"ca":%q}`, entra.URL, ca))
	python, script, name := testkit.Repo(".venv", "bin", "python3"), testkit.Repo("e2e", "azure", "python", "ledger.py"), "net-"+t.Name()
	s.run(t, 1, python, script, "create", strings.ToUpper(user), strings.ToUpper(tenant))
	s.awaitCondition("group-"+name, name, "NoMembers")

	n := s.network("group-"+name, name)
	ledger := &target{url: n.AppURI, ca: s.write("service_cert.pem", n.ServiceCertificate)}
	appendAs := func(oid, tid, version, audience string) int {
		ledger.token = sign(map[string]any{"iss": entra.URL + "/" + tid + "/" + version, "aud": audience, "oid": oid, "tid": tid})
		return send(t, ledger, "POST", "/app/transactions?api-version=2022-05-13", `{"contents":"hello"}`, nil).status
	}
	for version, audience := range map[string]string{"": wire.DefaultAudience, "v2.0": "4353526e-1c33-4fcf-9e82-9683edf52848"} {
		await(t, "a token of version "+version, func() bool { return appendAs(user, tenant, version, audience) == http.StatusOK })
		got := [3]int{appendAs(other, tenant, version, audience), appendAs(user, other, version, audience), appendAs(user, tenant, version, other)}
		if got != [3]int{401, 401, 401} {
			t.Errorf("another user, tenant and audience: got %v, want 401 for each", got)
		}
	}
	s.run(t, 1, python, script, "delete")
}

// wantP256 checks the curve of a network's service, and of the node that responds at its address.
func (s *shell) wantP256(name string) {
	s.t.Helper()
	s.synod("network show "+name, "secp256r1")
	n := s.network("default", name)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(n.ServiceCertificate))
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS13}}
	conn, err := dialer.DialContext(s.t.Context(), "tcp", strings.TrimPrefix(n.AppURI, "https://"))
	testkit.NoError(s.t, err)
	chain := conn.(*tls.Conn).ConnectionState().VerifiedChains[0]
	testkit.NoError(s.t, conn.Close())
	for _, cert := range chain {
		curve := cert.PublicKey.(*ecdsa.PublicKey).Params().Name
		if curve != "P-256" {
			s.t.Errorf("%s of %s: got a key on %s, want P-256", cert.Subject, name, curve)
		}
	}
}

// TestLedgerKeepsItsEntry follows an entry through the loss of a node, an upgrade, and a restore on another server.
// The ledger is on P-256, and the other server learns that only from the backup.
func TestLedgerKeepsItsEntry(t *testing.T) {
	t.Parallel()
	dir, store := t.TempDir(), fmt.Sprintf(`"backup":{"stores":{"default":%q}}`, "file://"+t.TempDir())
	s := newShell(t, dir, "first", store)
	_, next, _ := strings.Cut(s.synod("network up audit --kind ledger --ledger-type public", "synod entry append"), "export ")
	s.env = strings.Fields(next)[:3]
	s.synod("entry append hello --receipt receipt.json", "")
	s.synod("network list", "public ledger")
	s.wantP256("audit")
	s.awaitCondition("default", "audit", "MembersRecover")

	s.synod("network update audit --node-count 3", "")
	testkit.NoError(t, syscall.Kill(s.network("default", "audit").Nodes[0].PID, syscall.SIGKILL))
	await(t, "the first node is replaced", func() bool {
		nodes := s.network("default", "audit").Nodes
		return len(nodes) == 3 && nodes[0].Ordinal > 0 && nodes[2].Role == model.RoleBackup
	})
	s.synod("entry get", "hello") // it verifies the receipt
	s.synod("network update audit --node-count 1", "")

	binary, err := os.ReadFile(harness.Bin("synod-ledger"))
	testkit.NoError(t, err)
	s.write("next", string(binary)+"next")
	s.synod("server releases add without next", "")
	if out, err := s.try("upgrade start audit without"); err == nil || !strings.Contains(out, "has no synod-ledger") {
		t.Fatalf("got %v and %s, want a refusal of the release", err, out)
	}
	s.write("other", "not for ledgers")
	s.synod("server releases add next other --ledger next", "for ledgers")
	s.synod("upgrade start audit next --no-wait", "")
	s.awaitCondition("default", "audit", "ReleaseApproval")
	s.synod("backup create audit", "verified up to") // the vote stays open
	var proposals []client.Proposal
	testkit.NoError(t, json.Unmarshal([]byte(s.synod("proposal list -o json", "Open")), &proposals))
	for _, p := range proposals {
		if p.State == client.ProposalOpen {
			s.synod("proposal vote --as audit/member0 "+p.ID, "")
		}
	}
	await(t, "the upgrade ends", func() bool {
		n := s.network("default", "audit")
		return n.RunningRelease == "next" && n.ProvisioningState == model.StateSucceeded
	})
	s.synod("entry get", "hello")
	s.wantP256("audit")
	s.synod("backup create audit", "")
	s.synod("backup test audit", "")
	backup := s.network("default", "audit").LastBackup.Share

	testkit.NoError(t, os.Mkdir(filepath.Join(dir, "second"), 0o700))
	harness.In(".").Run(t, "cp", "-a", filepath.Join(s.data, "operator"), filepath.Join(dir, "second"))
	s = newShell(t, dir, "second", store)
	s.synod("backup restore copy --no-wait "+backup, "")
	s.awaitCondition("default", "copy", "RecoveryVote")
	n := s.network("default", "copy")
	s.env = []string{"SYNOD_URL=" + n.AppURI, "SYNOD_SERVICE_CERT=" + s.write("new.pem", n.ServiceCertificate), "SYNOD_USER=audit/member0"}
	s.synod("recovery open --previous-identity audit/service_cert.pem --as audit/member0", "")
	s.synod("recovery share submit --as audit/member0", "")
	await(t, "the restore ends", func() bool { return s.network("default", "copy").ProvisioningState == model.StateSucceeded })
	s.synod("network show copy", "public ledger")
	s.wantP256("copy")
	s.synod("entry get", "hello")
	s.synod("identity history copy --out identities.pem", "")
	s.synod("entry verify receipt.json --service-cert identities.pem", "")
	s.synod("entry append again", "")
	s.synod("ledger verify --governance second/networks/copy/nodes/0/ledger", "")
	s.synod("identity audit --receipt receipt.json -o json", "endorses the earlier one")
}
