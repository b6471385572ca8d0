package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/cli/command"
	"synod/internal/consortium/genesis"
	"synod/internal/lab/testkit/tier"
	"synod/internal/member/activation"
	"synod/internal/member/state"
	"synod/internal/node/config"
	"synod/internal/node/tee"
)

// The parts of the start configuration that alice and bob mean. A hostile host replaces one of them.
const (
	startAlice = `{"certificate_file": "alice_cert.pem", "encryption_public_key_file": "alice_enc_pubk.pem"}`
	startBob   = `{"certificate_file": "bob_cert.pem", "encryption_public_key_file": "bob_enc_pubk.pem", "data_json_file": "bob.json"}`
	meantStart = `"type": "Start", "start": {"constitution_files": ["default.js"], "members": [` + startAlice + `, ` + startBob + `],
	  "service_configuration": {"recovery_threshold": 2}}`
	// managedLimit is what a managed service adds to service_configuration.
	managedLimit = `, "maximum_service_certificate_validity_days": 3653`
)

// founders have their keys and their charter in the working directory.
type founders struct {
	*consortium
	services  int
	isVirtual bool // found uses no hardware
}

func newFounders(t *testing.T) *founders {
	tier.Check(t)
	t.Chdir(t.TempDir())
	f := &founders{consortium: &consortium{t: t, root: simulatedRoot(), env: map[string]string{"XDG_STATE_HOME": "state"}}}
	for _, name := range []string{"alice", "bob", "host"} {
		f.newShareHolder(name)
	}
	f.put("default.js", constitutions.Default())
	f.put("other.js", constitutions.Default()+"\n// and more")
	f.put("bob.json", "{\"z\": \"B & B\",\n \"a\": 1.0}") // the digest depends on order and spelling
	f.put("operator.json", genesis.OperatorData)
	f.put("start.json", `{"network": {"node_to_node_interface": {"bind_address": "127.0.0.1:0"}, "rpc_interfaces": {"main": {"bind_address": "127.0.0.1:0"}}},
	  "command": {`+meantStart+`}}`)
	stop := f.node("measured", meantStart, f.machine('a'))
	f.run(0, "attest policy "+f.env["SYNOD_URL"]+" --out policy.json", "")
	stop()
	f.run(0, "charter write --config start.json --policy policy.json", "wrote charter.json")
	return f
}

func (f *founders) put(name, text string) { f.must(os.WriteFile(name, []byte(text), 0o600)) }

func (f *founders) text(name string) string {
	text, err := os.ReadFile(name) //nolint:gosec // in the test's directory
	f.must(err)
	return string(text)
}

// found starts a service, with pairs of an old and a new text replaced in its configuration.
func (f *founders) found(start string, replace ...string) (stop func()) {
	f.services++
	var machine tee.Machine
	if !f.isVirtual {
		machine = f.machine('a')
	}
	return f.node(fmt.Sprint("service", f.services), strings.NewReplacer(replace...).Replace(start), machine)
}

// withoutHardware is for a charter that names no code, which only founders of virtual nodes can use.
func (f *founders) withoutHardware() {
	f.isVirtual = true
	f.run(0, "charter write --config start.json", "")
}

// decide has alice pass an action alone.
func (f *founders) decide(name, args string) {
	f.t.Helper()
	f.put("proposal.json", fmt.Sprintf(`{"actions": [{"name": %q, "args": %s}]}`, name, args))
	f.run(0, "proposal create proposal.json --as alice --vote", "Accepted")
}

func (f *founders) refuses(flags, why string) []string {
	f.t.Helper()
	return f.run(command.ExitUnverified, "member activate "+flags, why)
}

// save keeps charter.json as synod network create does.
func (f *founders) save(address string) {
	_, err := activation.NewStore(state.In(f.env["XDG_STATE_HOME"])).Save("bank", []byte(f.text("charter.json")), address, "")
	f.must(err)
}

func TestActivationComparesTheMembersOwnKeyWithoutACharter(t *testing.T) {
	f := newFounders(t)
	stop := f.found(meantStart, "alice_enc", "host_enc")
	f.refuses("--as bob --as alice", `encryption key: for alice \(\w+\), the service has \w{64}, but alice_enc_privk.pem has \w{64}`)
	f.refuses("--as alice --encryption-key none", "but --encryption-key has none")
	f.run(0, "member activate --cert alice_cert.pem --digest-out ack.json --state-digest "+strings.Repeat("0", 64), "")
	f.put("signature", strings.Repeat("\x01", 64))
	f.run(command.ExitUnverified, "proposal submit ack.json --signature-in signature", "encryption key: for alice")
	f.run(command.ExitRefused, "member activate --as host", "InvalidAuthenticationInfo")
	f.run(command.ExitUsage, "member activate --as alice --charter=", "the value is empty")

	f.must(os.Rename("alice_enc_privk.pem", "safe.pem"))
	f.refuses("--as alice", "but alice_enc_pubk.pem has")
	f.must(os.Rename("alice_enc_pubk.pem", "public.pem"))
	f.refuses("--as alice --encryption-key safe.pem", "but --encryption-key has")
	f.run(0, "member list", `(?s)Accepted.*Accepted`)
	f.refuses("--as alice", "(?s)nothing proves which code has its keys.*--policy.*--charter none")
	f.run(0, "member activate --as alice --charter none", "warning: .* no key of yours was found")
	stop()

	f.found(meantStart, "alice_enc_pubk", "public", `"encryption_public_key_file": "bob_enc_pubk.pem",`, "", `": 2`, `": 1`)
	f.refuses("--as bob --encryption-key bob_enc_pubk.pem", "the service has none")
	f.run(0, "member activate --as bob --charter none", `(?s)warning: bob \S+ gets no recovery share.*no file from the founders.* alone`)
}

func TestActivationNamesEachDifferenceOfTheFounding(t *testing.T) {
	f := newFounders(t)
	const bob = "--as bob --charter charter.json"
	stop := f.found(meantStart)
	f.run(0, "charter write --config start.json", "")
	f.run(0, "charter check charter.json", "(?s)not compared: the nodes' code.*matches the charter, as reported by the service")
	f.refuses(bob, "(?s)nothing proves which code has its keys.*--policy")
	f.run(0, "member list", `(?s)Accepted.*Accepted`)
	f.run(0, "attest policy "+f.env["SYNOD_URL"]+" --out present.json", "")
	f.run(0, "member activate --policy present.json "+bob, "matches the charter, as hardware proves")
	f.run(0, "charter write --config start.json --policy policy.json", "")
	f.run(0, "charter show charter.json", `(?s) alice\n.* bob\n.*B & B.*recovery threshold +2\n.*host_data`)
	f.run(0, "member activate "+bob, "matches the charter, as hardware proves")
	stop()
	for _, c := range [][3]string{
		{"alice_enc", "host_enc", "encryption key: the key of alice"},
		{"alice_cert", "host_cert", `members: alice \S+ is in the charter, but is not a member`},
		{"bob_cert", "host_cert", "the service does not know you"},
		{startBob, startBob + `, {"certificate_file": "host_cert.pem"}`, `members: member \w+ is not in the charter`},
		{"bob.json", "operator.json", "member data: the data of bob .*is_operator"},
		{startBob, startBob + `, {"certificate_file": "host_cert.pem", "encryption_public_key_file": "host_enc_pubk.pem", "recovery_role": "Owner"}`, "recovery role Owner"},
		{`": 2`, `": 1`, "recovery threshold: .* is 1, but the charter has 2"},
		{`": 2`, `": 2, "recent_cose_proposals_window_size": 1`, "settings: recent_cose_proposals_window_size is 1"},
		{"default.js", "other.js", "constitution: the service was founded with"},
	} {
		stop := f.found(meantStart, c[0], c[1])
		f.refuses(bob, "(?s)was not founded as the charter says.*"+c[2])
		stop()
	}
	f.found(meantStart, `"alice_enc_pubk.pem"`, `"alice_enc_pubk.pem", "recovery_role": "Owner"`, `": 2`, `": 1`)
	f.refuses(bob, "recovery role: the role of alice .* is Owner")
	f.node("other-code", meantStart, f.machine('b'))
	f.refuses(bob, "code: the evidence of the first node is refused")

	// The present state is that of the charter, but the host's rules were in force before.
	f.found(meantStart, "default.js", "other.js")
	f.run(0, "member activate --as alice --charter none", "")
	text, err := json.Marshal(map[string]string{"constitution": constitutions.Default()})
	f.must(err)
	f.decide("set_constitution", string(text))
	f.refuses(bob, "says:\n  constitution: the service was founded with .*\nhint: do not activate")

	f.configure = func(a *config.Attestation) { a.AllowVirtualNodes = true }
	f.found(meantStart)
	f.refuses(bob, "code: the first node had attestation.allow_virtual_nodes")
}

func TestServerAddsOnlyOneOperatorWithoutAShare(t *testing.T) {
	f := newFounders(t)
	f.put("request.json", fmt.Sprintf(`{"properties": {"constitution": %q, "memberIdentityCertificates": [{"certificate": %q, "encryptionkey": %q}]}}`,
		editedDefault, strings.ReplaceAll(f.text("alice_cert.pem"), "\n", ""), f.text("alice_enc_pubk.pem")))
	f.put("default.js", editedDefault)
	f.run(0, "charter write --request request.json --policy policy.json", "")
	f.put("earlier.json", `{"is_operator":true,"owner":"Synod managed service"}`)
	const operator = `{"certificate_file": "host_cert.pem", "data_json_file": "operator.json"}`
	start := strings.NewReplacer(startBob, operator, `": 2`, `": 1`+managedLimit).Replace(meantStart)
	for _, c := range [][3]string{
		{`"host_cert.pem"`, `"host_cert.pem", "encryption_public_key_file": "host_enc_pubk.pem"`, "operator: .* grants it no recovery share"},
		{operator, operator + `, {"certificate_file": "bob_cert.pem", "data_json_file": "operator.json"}`, `member \w+ is not in the charter`},
		{"operator.json", "bob.json", "the charter has an operator member, but the service has none"},
		{"operator.json", "earlier.json", "operator: the operator member's data"},
	} {
		f.found(start, c[0], c[1])
		f.refuses("--as alice --charter charter.json", "(?s)was not founded as the charter says.*"+c[2])
	}
	f.found(start, "operator.json", "earlier.json", managedLimit, "") // as a server of 0.3.0 would
	f.save(f.env["SYNOD_URL"])
	f.refuses("--as alice", "operator: the operator member's data")
	f.save("https://another.example")
	f.refuses("--as alice", "(?s)operator: the operator member's data.*if you mean another network than bank")
	f.found(start)
	f.run(0, "member activate --as alice", "matches the charter")
}

func TestLateFounderReviewsAnotherJoinPolicy(t *testing.T) {
	f := newFounders(t)
	f.found(meantStart)
	f.run(0, "member activate --as alice --charter charter.json", "")
	f.decide("add_snp_measurement", `{"measurement": "`+strings.Repeat("ab", 48)+`"}`)
	f.refuses("--as bob --charter charter.json", "(?s)but has changed since.*the service admits measurement abab.*--accept-changes")
	f.decide("set_recovery_threshold", `{"recovery_threshold": 1}`)
	f.decide("transition_service_to_open", fmt.Sprintf(`{"next_service_identity": %q}`, f.text("service1/cert.pem")))
	f.run(0, "charter write --config start.json", "")
	f.run(command.ExitUnverified, "charter check charter.json", "code: the join policy has changed")
}

func TestLateFounderReviewsWhatHasChanged(t *testing.T) {
	f := newFounders(t)
	const bob, digest = "--as bob --charter charter.json", `(?s:.*)(--accept-changes \w+)`
	stop := f.node("lost", meantStart, f.machine('a'))
	f.run(0, "member activate --as alice --charter charter.json", "")
	accept := ""
	for _, c := range [][3]string{
		{"set_user", fmt.Sprintf(`{"cert": %q}`, f.text("host_cert.pem")), `users: user \w+ is not in the charter`},
		{"set_jwt_issuer", `{"issuer": "https://host.example"}`, "token issuers: the issuer https://host.example"},
		{"set_js_app", `{"bundle": {"metadata": {"endpoints": {}}, "modules": [{"name": "a.js", "module": "export {}"}]}}`, "application: its digest"},
		{"set_recovery_threshold", `{"recovery_threshold": 1}`, "recovery threshold: "},
		{"transition_service_to_open", fmt.Sprintf(`{"next_service_identity": %q}`, f.text("lost/cert.pem")), "settings: "},
		{"set_sealed_resume", `{"allowed": true}`, "sealing: "},
	} {
		f.decide(c[0], c[1])
		// What bob has accepted before this change does not cover it.
		accept = f.refuses(bob+" "+accept, "(?s)but has changed since.*"+c[2]+digest)[1]
	}
	f.save(f.env["SYNOD_URL"])
	f.refuses("--as bob", "recovery threshold: ")
	f.run(0, "member activate "+bob+" "+accept, "(?s)warning: not as in the charter: sealing.*you have accepted the differences")
	f.run(0, "member activate --as bob", "is active")
	f.refuses("--as alice", "recovery threshold: ") // her activation was before the charter was saved
	stop()

	f.recover("recovered", "lost/ledger", f.machine('a'))
	accept = f.refuses(bob+" "+accept, "founding statement: the service has been recovered"+digest)[1]
	f.run(0, "charter check charter.json "+accept, "does not show that it was founded as the charter says; you have accepted")
}
