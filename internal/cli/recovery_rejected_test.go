package cli

import (
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/cli/command"
)

func TestRejectedOpeningIsProposedAgainOnlyByAPerson(t *testing.T) {
	l := newLineage(t)
	l.must(os.WriteFile("managed.js", []byte(constitutions.Managed()), 0o600))
	l.run(0, "proposal create --action set_constitution --arg constitution=@managed.js --vote --as m0 --as m1", "Accepted")
	l.run(0, "keeper setup --as m0 --dir keeper --policy A.json --host m2_cert.pem --wait 0s --url "+l.env["SYNOD_URL"], "")
	l.proposeMember("n0") // so that the anchor has the keeper
	l.reboot("A", "B")
	l.vouch("A", "B", "m2")
	const m0, atB = approve + "--as m0 --host m2_cert.pem", " --service-cert B/cert.pem"
	own := &consortium{t: t, env: maps.Clone(l.env)}
	ended := make(chan string, 1)
	go func() {
		out, _ := own.try(m0)
		ended <- out
	}()
	l.await("recovery status"+atB, "missing from m1, m2")
	opening := regexp.MustCompile(`(?m)^(\w+) +Open .*Open the`)
	list, _ := l.try("proposal list" + atB)
	l.run(0, "proposal vote --against --as m1 --as m2 "+opening.FindStringSubmatch(list)[1]+atB, "Rejected")
	byPerson := <-ended
	byKeeper, _ := l.try("keeper run --dir keeper --once")
	for _, out := range []string{byPerson, byKeeper} {
		if !strings.Contains(out, "members have rejected the proposal to open") {
			t.Errorf("got %s, want the rejection", out)
		}
	}
	l.wantNoVotes("B")
	l.run(command.ExitUndecided, m0+" --no-wait", "missing from m1, m2")
}
