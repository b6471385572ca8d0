package node_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"synod"
	"synod/client"
	"synod/constitutions"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/lab/testkit/tier"
	"synod/internal/script/bundle"
	"synod/internal/script/scaffold"
)

const brokersSecret = "the key of the bank"

// startBroker opens a service with the template key-broker, whose user has deposited bank/key/loans. Its node trusts the simulated CPUs.
func startBroker(t *testing.T) *service {
	t.Helper()
	dir := t.TempDir()
	testkit.Must(scaffold.Write(dir, scaffold.Project{Lang: scaffold.TypeScript, Name: "broker", Template: scaffold.KeyBroker}))
	s := newService(t)
	s.machine.Roots = snpRoot()
	s.write("constitution.js", constitutions.Default()+string(testkit.Must(os.ReadFile(filepath.Join(dir, "constitution", "workloads.js")))))
	s.launch(s.startCommand(), nil)
	s.open()
	s.pass(client.Action{Name: "set_js_app", Args: object{"bundle": testkit.Must(bundle.Build(dir)).Bundle}})
	s.giveRole("owner")
	s.wantBroker(201, "PUT", "/secrets/bank/key/loans", brokersSecret)
	return s
}

func (s *service) giveRole(role string) {
	s.t.Helper()
	id := fmt.Sprintf("%x", sha256.Sum256(s.user.CertDER))
	s.pass(client.Action{Name: "set_user_data", Args: object{"user_id": id, "user_data": object{"organisation": "bank", "role": role}}})
}

func (s *service) wantBroker(status int, method, path, body string) response {
	s.t.Helper()
	a := s.request(s.nodes[0], method, "/app"+path, body)
	if a.status != status {
		s.t.Fatalf("%s %s: got %d %s, want %d", method, path, a.status, a.body, status)
	}
	return a
}

// workload is a client of the broker on a simulated machine.
type workload struct {
	tee      string
	key      crypto.Signer
	evidence func(data [64]byte) object
	// approval has the arguments of set_workload.
	approval object
}

func (w workload) setWorkload() client.Action {
	return client.Action{Name: "set_workload", Args: w.approval}
}

func (w workload) grantPath() string {
	code := fmt.Sprintf("%s:%s:%s", w.approval["platform"], w.approval["measurement"], w.approval["host_data"])
	return fmt.Sprintf("/secrets/bank/key/loans/grants/%x", sha256.Sum256([]byte(code)))
}

// fetch returns the secret, as another library decrypts it, or the refusal.
func (w workload) fetch(s *service) string {
	s.t.Helper()
	encode := func(v any) []byte { return testkit.Must(json.Marshal(v)) } // with sorted keys
	var got struct{ Nonce, Token string }
	challenge := s.wantBroker(200, "POST", "/kbs/v0/auth", string(encode(object{"version": "0.4.0", "tee": w.tee})))
	testkit.NoError(s.t, json.Unmarshal([]byte(challenge.body), &got))
	public := jose.JSONWebKey{Key: w.key.Public(), Algorithm: string(jose.ECDH_ES_A256KW)}
	if _, isRSA := w.key.(*rsa.PrivateKey); isRSA {
		public.Algorithm = string(jose.RSA_OAEP_256)
	}
	var key object
	testkit.NoError(s.t, json.Unmarshal(encode(public), &key))
	digest := sha256.Sum256(encode(object{"additional-evidence": "", "nonce": got.Nonce, "tee-pubkey": key}))
	var data [64]byte
	copy(data[:], digest[:])
	a := s.request(s.nodes[0], "POST", "/app/kbs/v0/attest", string(encode(object{
		"runtime-data": object{"nonce": got.Nonce, "tee-pubkey": key},
		"tee-evidence": object{"primary_evidence": w.evidence(data), "additional_evidence": ""},
	})))
	if a.status != 200 {
		return a.body
	}
	testkit.NoError(s.t, json.Unmarshal([]byte(a.body), &got))
	a = s.request(s.nodes[0], "GET", "/app/kbs/v0/resource/bank/key/loans", "", "authorization", "Bearer "+got.Token, "x-synod-wait", "ordered")
	if a.status != 200 {
		return a.body
	}
	if a.header.Get("x-synod-status") != "Committed" {
		s.t.Errorf("the secret has left before the commit: %v", a.header)
	}
	jwe := testkit.Must(jose.ParseEncryptedJSON(a.body, []jose.KeyAlgorithm{jose.KeyAlgorithm(public.Algorithm)}, []jose.ContentEncryption{jose.A256GCM}))
	return string(testkit.Must(jwe.Decrypt(w.key)))
}

func (w workload) want(s *service, text string) {
	s.t.Helper()
	got := w.fetch(s)
	if !strings.Contains(got, text) {
		s.t.Errorf("the workload on %s got %s, want %s", w.tee, got, text)
	}
}

func workloadOnSNP(chip *simulated.Chip, code byte, sendsCertificates bool) workload {
	guest := simulated.Guest{Measurement: [48]byte{code}, HostData: [32]byte{'d'}}
	var chain []object
	rest := chip.Endorsements()
	for _, name := range []string{"VCEK", "ASK", "ARK"} {
		var block *pem.Block
		block, rest = pem.Decode(rest)
		chain = append(chain, object{"cert_type": name, "data": fakesnp.ByteValues(block.Bytes)})
	}
	if !sendsCertificates {
		chain = nil
	}
	return workload{
		tee: "snp", key: testkit.Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)),
		evidence: func(data [64]byte) object {
			return object{"attestation_report": fakesnp.ReportFields(testkit.Must(chip.Report(guest, data))), "cert_chain": chain}
		},
		approval: object{
			"name": "training", "secrets": []string{"bank/key/loans"}, "platform": "SNP", "minimum_firmware": object{"00a00f11": presentTCB.String()},
			"measurement": hex.EncodeToString(guest.Measurement[:]), "host_data": hex.EncodeToString(guest.HostData[:]),
		},
	}
}

func TestKeyBrokerServesSignedEvidenceOnly(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startBroker(t)
	chip := testkit.Must(snpRoot().NewChip(simulated.Model{TCB: presentTCB, ID: [64]byte{1}}))
	oldTCB := presentTCB
	oldTCB[6]--
	vm := tdxVM(t, func(td *simulated.TD, _ *simulated.Collateral) { td.ConfigID[0] = 'd' })
	onSNP := workloadOnSNP(chip, 'a', true)
	onTDX := workload{
		tee: "tdx", key: testkit.Must(ecdsa.GenerateKey(elliptic.P521(), rand.Reader)),
		evidence: func(data [64]byte) object { return object{"quote": testkit.Must(vm.Evidence(data)).Evidence} },
		approval: object{
			"name": "query", "secrets": []string{"bank/key/loans"}, "platform": "TDX", "minimum_firmware": object{"evaluation": "18"},
			"measurement": hex.EncodeToString(vm.Measurement()), "host_data": fmt.Sprintf("%x", vm.HostData()),
		},
	}
	for _, w := range []workload{onSNP, onTDX} {
		s.pass(w.setWorkload())
		s.wantBroker(200, "PUT", w.grantPath(), "")
	}
	onSNP.want(s, brokersSecret)
	workloadOnSNP(chip, 'b', true).want(s, `"type":"measurement"`)
	workloadOnSNP(testkit.Must(snpRoot().NewChip(simulated.Model{TCB: oldTCB})), 'a', true).want(s, `"type":"TCB version"`)
	sample := workload{tee: "sample", key: onSNP.key, evidence: func(data [64]byte) object {
		return object{"report_data": data[:], "machine": object{"measurement": onSNP.approval["measurement"], "hostData": onSNP.approval["host_data"]}}
	}}
	sample.want(s, "simulated evidence proves nothing")

	bare := workloadOnSNP(chip, 'a', false)
	rsaKey, _, err := preparedkeys.Of(t).Next()
	testkit.NoError(t, err)
	bare.key = rsaKey
	s.giveRole("runner")
	for _, c := range []struct {
		workload
		path         string
		endorsements []byte
	}{
		{bare, fmt.Sprintf("/endorsements/snp-190101-%x-%s", chip.ID, presentTCB), chip.Endorsements()},
		{onTDX, "/endorsements/tdx-" + simulated.Family + "-platform", testkit.Must(vm.Evidence([64]byte{})).Endorsements},
	} {
		c.want(s, "PUT /app"+c.path)
		s.wantBroker(204, "PUT", c.path, string(c.endorsements))
		c.want(s, brokersSecret)
	}
	s.pass(client.Action{Name: "remove_workload", Args: object{"name": "training"}})
	onSNP.want(s, "members have approved no workload")

	for want, change := range map[string]object{
		"has the same code":   {"name": "twin"},
		"has no argument":     {"chips": []string{}},
		"host_data is zero":   {"host_data": strings.Repeat("0", 64)},
		"TDX needs a minimum": {"minimum_firmware": object{}},
		"SNP needs a minimum": {"platform": "SNP", "minimum_firmware": object{}},
		"TDX needs":           {"minimum_firmware": object{"evaluation": []string{"1"}}},
		"00a00f11 has digits": {"platform": "SNP", "minimum_firmware": object{"00a00f11": "0000ffffffff0000"}},
		"00b00f21 has digits": {"platform": "SNP", "minimum_firmware": object{"00b00f21": "db18000000000004"}},
	} {
		args := maps.Clone(onTDX.approval)
		maps.Copy(args, change)
		p, err := s.propose(client.Action{Name: "set_workload", Args: args})
		if !strings.Contains(fmt.Sprintf("%+v %v", p, err), want) {
			t.Errorf("%v: got %+v, %v, want %q", change, p, err, want)
		}
	}
}

const lapsed = "is from before a recovery that the keepers have not made alone"

// The recovered ledger has the approval and the grant, as one has that ends before their revocation.
func TestKeyBrokerReleasesNothingAfterAnUnsignedRecoveryUntilAllConsentAgain(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startBroker(t)
	w := workloadOnSNP(testkit.Must(snpRoot().NewChip(simulated.Model{TCB: presentTCB})), 'a', true)
	s.pass(w.setWorkload())
	s.wantBroker(200, "PUT", w.grantPath(), "")
	open := testkit.Must(s.member(0).Propose(t.Context(), testkit.Must(client.ProposalBody(w.setWorkload()))))
	w.want(s, brokersSecret)

	next := s.recover(false)
	next.reopen()
	for i := range next.members {
		_, _ = next.member(i).Vote(t.Context(), open.ID, client.BallotFor) // a host could have kept these ballots
	}
	w.want(next, "the approval of training "+lapsed)
	next.pass(w.setWorkload())
	w.want(next, "the grant of bank/key/loans "+lapsed)
	next.wantBroker(200, "PUT", w.grantPath(), "")
	w.want(next, brokersSecret)
	listed := next.wantBroker(200, "GET", "/releases", "").body
	if strings.Count(listed, `"transaction":"`) != 2 {
		t.Errorf("got the releases %s, want one from each side of the recovery", listed)
	}
}

func TestKeyBrokerRefusesAWorkloadWhoseRevocationARestoreHasLost(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startBroker(t)
	w := workloadOnSNP(testkit.Must(snpRoot().NewChip(simulated.Model{TCB: presentTCB})), 'a', true)
	approval := testkit.Must(s.propose(w.setWorkload()))
	s.wantBroker(200, "PUT", w.grantPath(), "")

	next := s.recover(false)
	next.reopen()
	next.signRecovery(s.ServiceCertificate(), 0, 1)
	w.want(next, "the approval of training "+lapsed)
	next.wantBroker(404, "PUT", w.grantPath(), "")

	body := fmt.Sprintf(`{"suspend":true,"actions":[{"name":"end_permit","args":{"id":"workload/training/%s"}}]}`, string(approval.ID))
	again := testkit.Must(next.member(2).Propose(t.Context(), []byte(body)))
	w.want(next, "had ended before the recovery")
	testkit.Must(next.member(2).Vote(t.Context(), again.ID, client.BallotFor))
	if testkit.Must(next.member(1).Vote(t.Context(), again.ID, client.BallotFor)).State != client.ProposalAccepted {
		t.Fatal("the proposal has not passed")
	}
	w.want(next, "had ended before the recovery")
	next.pass(w.setWorkload())
	next.wantBroker(200, "PUT", w.grantPath(), "")
	w.want(next, brokersSecret)
}

func TestKeyBrokerListsItsReleasesAfterRetentionHasErasedThem(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startBroker(t)
	w := workloadOnSNP(testkit.Must(snpRoot().NewChip(simulated.Model{TCB: presentTCB})), 'a', true)
	s.pass(w.setWorkload())
	s.wantBroker(200, "PUT", w.grantPath(), "")
	w.want(s, brokersSecret)
	before := s.wantBroker(200, "GET", "/releases", "").body
	var listed struct {
		Items []struct{ Transaction synod.TxID }
	}
	testkit.NoError(t, json.Unmarshal([]byte(before), &listed))
	release := listed.Items[0].Transaction.SeqNo
	s.voteForCut(release)
	s.awaitErased(s.nodes[0], release)

	after := s.wantBroker(200, "GET", "/releases", "").body
	if after != before {
		t.Errorf("got the releases %s, want %s", after, before)
	}
	w.want(s, brokersSecret)
	after = s.wantBroker(200, "GET", "/releases", "").body
	if !strings.Contains(after, `\"number\":2`) {
		t.Errorf("got the releases %s, want one with the next number", after)
	}
}
