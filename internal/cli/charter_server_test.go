package cli

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/constitutions"
	"synod/internal/consortium/genesis"
	"synod/internal/ledgerapp"
	"synod/internal/member/activation"
	"synod/internal/member/state"
)

// shippedStart is the start of a managed network of alice and bob, with the constitution in shipped.js.
const shippedStart = `"type": "Start", "start": {"constitution_files": ["shipped.js"], "members": [` + startAlice + `,
  {"certificate_file": "bob_cert.pem", "encryption_public_key_file": "bob_enc_pubk.pem"},
  {"certificate_file": "host_cert.pem", "data_json_file": "operator.json"}], "service_configuration": {"recovery_threshold": 2` + managedLimit + `}}`

// requestShipped writes the charter for shippedStart. more has further properties, each with its comma.
func (f *founders) requestShipped(more string) {
	f.put("request.json", fmt.Sprintf(`{"properties": {%s "memberIdentityCertificates": [{"certificate": %q, "encryptionkey": %q}, {"certificate": %q, "encryptionkey": %q}]}}`,
		more, f.text("alice_cert.pem"), f.text("alice_enc_pubk.pem"), f.text("bob_cert.pem"), f.text("bob_enc_pubk.pem")))
	f.run(0, "charter write --request request.json --policy policy.json", "")
}

// createShipped founds such a network, and saves its charter.
func (f *founders) createShipped(constitution string, replace ...string) (stop func()) {
	f.put("shipped.js", constitution)
	stop = f.found(shippedStart, replace...)
	f.save(f.env["SYNOD_URL"])
	return stop
}

// refusesBothWays checks that the saved charter and --charter get one verdict.
func (f *founders) refusesBothWays(member, why string) {
	f.t.Helper()
	f.refuses("--as "+member, why)
	f.refuses("--as "+member+" --charter charter.json", why)
}

// No service here is opened, so none asks an issuer for its keys.
func TestServerCannotChooseItsOwnEntra(t *testing.T) {
	f := newFounders(t)
	f.native = ledgerapp.New
	f.requestShipped(`"kind": "ledger", "aadBasedSecurityPrincipals": [{"principalId": "carol", "tenantId": "OUR-TENANT", "ledgerRoleName": "reader"}],`)
	constitution := func(entra genesis.Entra) string {
		users := []genesis.EntraUser{{PrincipalID: "carol", TenantID: "our-tenant", Role: "Reader"}}
		text, err := genesis.Network{Ledger: &genesis.Ledger{EntraUsers: users, Entra: entra}}.Constitution()
		f.must(err)
		return text
	}
	f.createShipped(constitution(genesis.Entra{}))
	f.run(0, "member activate --as alice --charter charter.json", "(?m)^the service matches the charter")

	f.createShipped(constitution(genesis.Entra{Authority: "https://login.example", IssuerV1: "https://sts.example", Roots: f.text("host_cert.pem")}))
	f.refusesBothWays("alice", "(?s)constitution: the service was founded with.*settings for Entra")
}

func TestNodeOfALaterReleaseExcusesNoConstitution(t *testing.T) {
	f := newFounders(t)
	f.requestShipped("")
	f.release = "synod-99.0.0"
	f.createShipped(constitutions.Managed("// a later release has more"))
	f.refusesBothWays("alice", "(?s)constitution: the service was founded with.*the server's release")
}

func TestStaleCharterYieldsOnlyToAnotherNetwork(t *testing.T) {
	f := newFounders(t)
	f.withoutHardware()
	f.found(meantStart, `": 2`, `": 1`)
	address, certificate := f.env["SYNOD_URL"], f.text("service1/cert.pem")
	store := activation.NewStore(state.In(f.env["XDG_STATE_HOME"]))
	f.saveAs("server/bank", address, f.text("host_cert.pem"))
	f.refuses("--as alice", "(?s)recovery threshold: .*--charter none") // the server may have reported a false key
	f.must(store.Note("alias/Bank", address, certificate))
	f.must(store.Note("server/trial", address, f.text("bob_cert.pem")))
	f.refuses("--as alice", "recovery threshold: ")

	f.must(store.NoteByName("server", "trial", address, certificate))
	f.run(0, "member activate --as alice", "warning: you have created the network server/bank, .* recovery threshold")
	f.must(store.NoteByName("server", "bank", address, certificate))
	f.refuses("--as bob", "recovery threshold: ")
}

func TestFirstActivationAfterTheOthersHaveRecovered(t *testing.T) {
	f := newFounders(t)
	f.put("charter.json", strings.Replace(f.text("charter.json"), `"recovery_threshold": 2`, `"recovery_threshold": 1`, 1))
	stop := f.node("lost", strings.Replace(meantStart, `": 2`, `": 1`, 1), f.machine('a'))
	f.run(0, "member activate --as alice --charter none", "")
	f.decide("transition_service_to_open", fmt.Sprintf(`{"next_service_identity": %q}`, f.text("lost/cert.pem")))
	stop()

	f.recover("recovered", "lost/ledger", f.machine('a'))
	f.saveAs("bank", f.env["SYNOD_URL"], f.text("lost/cert.pem"))
	f.refusesBothWays("bob", "the service has been recovered") // the host gets this far alone
	const alice = " --as alice --previous-identity lost/cert.pem --policy policy.json"
	f.run(0, "recovery open"+alice, "")
	f.run(0, "recovery share submit"+alice, "")
	f.await("recovery status", "the service is open")
	f.refusesBothWays("bob", "does not show that it was founded as the charter says")
	accept := f.refuses("--as bob", `--accept-changes \w+`)[0]
	f.run(0, "member activate --as bob "+accept, "you have accepted the differences")
}

func TestActivationBeginsTheMembersRecord(t *testing.T) {
	f := newFounders(t)
	records := func() []string {
		files, err := filepath.Glob("state/synod/records/*.json")
		f.must(err)
		return files
	}
	f.found(meantStart, `": 2`, `": 1`)
	f.refuses("--as alice --charter charter.json", "recovery threshold: ")
	if files := records(); len(files) != 0 {
		t.Fatalf("after a refusal: got the records %v, want none", files)
	}
	f.found(meantStart)
	f.run(0, "member activate --as alice --charter charter.json", "is active")
	files := records()
	if len(files) != 1 {
		t.Fatalf("got the records %v, want that of alice", files)
	}
	for _, want := range []string{f.env["SYNOD_URL"], "alice, member ", "bob, member "} {
		if record := f.text(files[0]); !strings.Contains(record, want) {
			t.Errorf("got the record %s, want %q in it", record, want)
		}
	}
}

func TestRenewalIsNoDifferenceFromTheCharter(t *testing.T) {
	f := newFounders(t)
	f.put("charter.json", strings.Replace(f.text("charter.json"), `"recovery_threshold": 2`, `"recovery_threshold": 1`, 1))
	f.found(meantStart, `": 2`, `": 1`)
	f.run(0, "member activate --as alice --charter none", "")
	f.decide("transition_service_to_open", fmt.Sprintf(`{"next_service_identity": %q}`, f.text("service1/cert.pem")))
	validity := fmt.Sprintf(`{"valid_from": %q, "validity_period_days": 30}`, time.Now().Add(-time.Hour).UTC().Format("060102150405Z"))
	f.decide("set_service_certificate_validity", validity)
	f.decide("set_all_nodes_certificate_validity", validity)
	f.run(0, "member activate --as bob --charter charter.json", "(?m)^the service matches the charter")
}
