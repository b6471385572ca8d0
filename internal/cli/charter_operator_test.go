package cli

import (
	"fmt"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/cli/command"
)

// editedDefault counts the operator's vote, and no tool can tell.
var editedDefault = strings.Replace(constitutions.Default(), "export function resolve(", "// edited\nexport function resolve(", 1)

// managedStart writes the charter of a managed network with alice and editedDefault, and returns its start.
func (f *founders) managedStart(encryptionKey string) string {
	f.put("default.js", editedDefault)
	f.put("request.json", fmt.Sprintf(`{"properties": {"constitution": %q, "memberIdentityCertificates": [{"certificate": %q, "encryptionkey": %q}]}}`,
		editedDefault, f.text("alice_cert.pem"), encryptionKey))
	f.run(0, "charter write --request request.json --policy policy.json", "")
	return strings.NewReplacer(startBob, `{"certificate_file": "host_cert.pem", "data_json_file": "operator.json"}`, `": 2`, `": 1`+managedLimit).Replace(meantStart)
}

// The host founds the service under its own rules, which can also mark a founder as active. A recovery then hides these rules.
func TestRecoveryDoesNotPassChangesOffAsVotes(t *testing.T) {
	f := newFounders(t)
	start := strings.NewReplacer(startAlice, `{"certificate_file": "alice_cert.pem"}`, "default.js", "other.js",
		`"host_cert.pem"`, `"host_cert.pem", "encryption_public_key_file": "host_enc_pubk.pem"`).Replace(f.managedStart(""))
	stop := f.node("lost", start, f.machine('a'))
	f.run(0, "member activate --as alice --charter none", "")
	f.decide("set_user", fmt.Sprintf(`{"cert": %q}`, f.text("host_cert.pem")))
	f.decide("set_constitution", fmt.Sprintf(`{"constitution": %q}`, editedDefault))
	f.run(0, "member activate --as host --charter none", "")
	f.put("open.json", fmt.Sprintf(`{"actions": [{"name": "transition_service_to_open", "args": {"next_service_identity": %q}}]}`, f.text("lost/cert.pem")))
	f.run(0, "proposal create open.json --as alice --as host --vote", "Accepted")
	stop()
	f.recover("recovered", "lost/ledger", f.machine('a'))
	f.save(f.env["SYNOD_URL"])
	f.refuses("--as alice", `users: user \w+ is not in the charter`)
}

// The constitution counts the operator's vote, so it decides alone until a founder is active.
func TestOperatorCannotTakeAShareAndRestoreTheCharter(t *testing.T) {
	f := newFounders(t)
	f.found(f.managedStart(f.text("alice_enc_pubk.pem")))
	pass := func(name, args string) {
		f.run(0, "member activate --as host --charter none", "")
		f.put("proposal.json", fmt.Sprintf(`{"actions": [{"name": %q, "args": %s}]}`, name, args))
		f.run(0, "proposal create proposal.json --as host --vote", "Accepted")
	}
	operator := fmt.Sprintf(`"cert": %q, "member_data": %s`, f.text("host_cert.pem"), f.text("operator.json"))
	pass("set_member", fmt.Sprintf(`{%s, "encryption_pub_key": %q}`, operator, f.text("host_enc_pubk.pem")))
	pass("trigger_recovery_shares_refresh", "null")
	pass("set_member", "{"+operator+"}")
	f.refuses("--as alice --charter charter.json", `encryption key: from transaction \d+ to \d+, member \w+ had the key`)
}

func TestNoShippedRulesGiveTheOperatorAVote(t *testing.T) {
	f := newFounders(t)
	f.put("request.json", fmt.Sprintf(`{"properties": {"constitution": %q, "memberIdentityCertificates": [{"certificate": %q}]}}`,
		constitutions.Default(), f.text("alice_cert.pem")))
	f.run(command.ExitFailed, "charter write --request request.json", "counts the vote of the operator")

	f.put("managed.js", constitutions.Managed())
	f.found(meantStart, "default.js", "managed.js", startBob, `{"certificate_file": "host_cert.pem", "data_json_file": "operator.json"}`, `": 2`, `": 1`)
	f.run(0, "member activate --as alice --as host --charter none", "")
	const replace = "proposal create --action set_constitution --arg constitution=@default.js --as alice --vote"
	f.run(command.ExitFailed, replace, "would give the operator of the nodes a vote")
	f.run(0, replace+" --yes", "Accepted")
}
