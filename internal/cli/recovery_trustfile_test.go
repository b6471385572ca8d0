package cli

import (
	"testing"

	"synod/internal/cli/command"
)

func TestRecoveryWithATrustFileWithoutCodeShowsChangedTables(t *testing.T) {
	l := newLineage(t)
	l.env["XDG_STATE_HOME"] = "elsewhere" // so that the anchor in "state" lacks the user
	l.run(0, "user add n0_cert.pem --as m1 --as m2", "")
	l.env["XDG_STATE_HOME"] = "state"
	l.lose("A", "B")
	l.run(command.ExitUndecided, "recovery open --policy A.json --as m0",
		`(?s)reported by the node, and not verified.*\nmembers +\w+ \(as you saw it last\).*\nusers +\w+ \(CHANGED since you saw it last\)`)
}

func TestIdentityGetSaysHowToFetchARecoveringCertificate(t *testing.T) {
	l := newLineage(t)
	l.lose("A", "B")
	delete(l.env, "SYNOD_SERVICE_CERT")
	l.env["SYNOD_POLICY"] = "A.json"
	l.run(command.ExitUnverified, "identity get --out new.pem", "with SYNOD_POLICY unset")
	delete(l.env, "SYNOD_POLICY")
	l.run(0, "identity get --out new.pem", "Recovering")
}

func TestActivationDoesNotWaitForTheHistoryOfARecoveringService(t *testing.T) {
	l := newLineage(t)
	l.run(0, "proposal create --action set_member --arg cert=@n0_cert.pem --vote --as m0 --as m1", "Accepted")
	l.lose("A", "B")
	l.run(0, "member activate --as n0", "serves no history until it is open")
}
