package cli

import (
	"testing"

	"synod/internal/cli/command"
)

// Only keepers see the recovery to B, so the records of the members stay at A.
func TestMembersLearnANewOperatorAfterTheirKeepersRecovery(t *testing.T) {
	s := newKeptService(t, "virtual", "")
	s.reboot("A", "B", 'a')
	s.until("^ready", "k0", "k1", "k2")
	delete(s.env, "SYNOD_SERVICE_CERT")
	s.run(0, "member keygen --enc-key=false --curve secp256r1 --name host", "")
	s.env["XDG_STATE_HOME"] = "others"
	s.run(0, `member add host_cert.pem --data {"is_operator":true} --as m0 --as m1 --policy A.json`, "")
	s.run(0, "member activate --as host --policy A.json", "")

	s.env["XDG_STATE_HOME"] = "state"
	s.run(0, "proposal create --vote --as m0 --as m1 --as host --action trigger_ledger_chunk --policy A.json", "Accepted")
	s.run(0, "keeper setup --as m2 --dir k2 --timeout 1m --policy A.json --host operator", "the keeper is ready")
	s.stop()
	s.startRecovery("B", "C", 'a')
	s.run(0, "keeper vouch --as host", "")
	delete(s.env, "SYNOD_SERVICE_CERT")
	for _, member := range []string{"m0", "m2"} {
		s.run(command.ExitUndecided, "recovery approve --no-wait --policy A.json --as "+member, "the operator member in your saved state has signed")
	}
}
