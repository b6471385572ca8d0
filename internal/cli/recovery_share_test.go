package cli

import (
	"testing"

	"synod/internal/cli/command"
)

// The member m0 has one encryption key in the services X and A.
func TestShareGoesOnlyToItsOwnService(t *testing.T) {
	l := newLineageKeys(t)
	l.found("X")
	l.run(0, "recovery share get --as m0 --out of-x", "")
	l.stop()
	l.found("A")

	l.lose("A", "B")
	l.run(0, "recovery open --as m0 --as m1 --previous-identity A/cert.pem", "waits for recovery shares")
	for _, flags := range []string{"", " --previous-identity A/cert.pem", " --policy A.json"} {
		l.run(command.ExitUnverified, "recovery share submit --as m0 --share of-x"+flags, "your share of another service")
	}

	// B never opens, so the ledger keeps the shares of A.
	l.lose("B", "C")
	l.open("--previous-identity A/cert.pem", hasSigned)

	// On another machine, the member knows only A. The share is of C, whose key has signed the way from there.
	l.lose("C", "D")
	l.run(0, "recovery open --as m0 --as m1 --previous-identity C/cert.pem", "waits for recovery shares")
	l.env["XDG_STATE_HOME"] = "elsewhere"
	l.run(0, "recovery share get --as m0 --out of-c --previous-identity A/cert.pem", "")
}

// A device that knows only A believes B's share because the node of B has signed its founding statement.
func TestShareOfAMissedRecoveryIsSent(t *testing.T) {
	l := newLineage(t)
	l.lose("A", "B")
	l.open("--previous-identity A/cert.pem", hasSigned)
	l.run(command.ExitRefused, "recovery share submit --as m0 --previous-identity A/cert.pem", "")
	l.lose("B", "C")
	l.run(0, "recovery open --as m0 --as m1 --previous-identity B/cert.pem", "waits for recovery shares")

	l.env["XDG_STATE_HOME"] = "other-device"
	l.run(0, "recovery share submit --as m0 --previous-identity A/cert.pem", "")
}

func TestShareOfAnotherServiceIsRefusedAlthoughNoLostServiceIsNamed(t *testing.T) {
	l := newLineageKeys(t)
	l.found("X")
	l.run(0, "recovery share get --as m0 --out of-x", "")
	l.stop()
	l.found("A")
	l.lose("A", "B")
	l.run(0, "recovery open --as m1 --as m2 --previous-identity A/cert.pem", "waits for recovery shares")
	l.run(command.ExitUnverified, "recovery share submit --as m0 --share of-x", "your share of another service")
	l.run(0, "recovery share submit --as m0 --previous-identity A/cert.pem", "")
}
