//go:build e2e && linux

package seats

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

const giveUpAfter = 3 * time.Second

// foundWithoutKeepers founds the guide's service for tests in which members decide.
func foundWithoutKeepers(t *testing.T) (*world, nodes) {
	t.Helper()
	w := newWorld(t)
	w.found(func(commands []string) []string {
		commands[0] = strings.Replace(commands[0], "--virtual", fmt.Sprint("--virtual --offer-after 6s --give-up-after ", giveUpAfter), 1)
		return slices.DeleteFunc(commands, func(line string) bool { return strings.Contains(line, "keeper") })
	})
	return w, w.awaitVoters(w.machines)
}

func TestHostsOutlastFaults(t *testing.T) {
	t.Parallel()
	w, now := foundWithoutKeepers(t)
	w.deploy()
	w.fill(12)
	writes := w.startWriter()

	t.Log("a damaged file is not kept")
	w.cutPower(w.bob)
	files := testkit.Must(filepath.Glob(w.bob.path("seat/nodes/*/ledger/*.committed")))
	damaged := slices.MaxFunc(files, func(a, b string) int { return int(sizeOf(a) - sizeOf(b)) })
	content := testkit.Must(os.ReadFile(damaged))
	content[len(content)/2] ^= 1
	testkit.NoError(t, os.WriteFile(damaged, content, 0o600))
	w.bob.measureBoot(now)
	now = w.awaitVoters(w.machines)
	w.bob.run("cp -r seat/nodes/*/ledger copy && rm -f copy/*[0-9] && synod ledger verify copy --policy trust.json")

	t.Log("a certificate is renewed")
	from := time.Now().AddDate(0, 0, -80).UTC().Format(time.RFC3339)
	w.propose(fmt.Sprintf("--action set_node_certificate_validity --arg node_id=%s --arg valid_from=%s --arg validity_period_days=90", string(now["carol"]), from))
	w.carol.awaitLog(0, "renewed the node's certificate")

	t.Log("a second copy of the program leaves the seat's node alone")
	w.carol.run(fmt.Sprintf(`synod seat run --as carol_host --policy trust.json --virtual --dir second --address %s:8010 --url %s > second.log 2>&1 &
		until grep -q 'still runs' second.log; do sleep 0.1; done; kill $!; wait $!`, w.carol.ip, w.alice.url()))

	t.Log("a partition ends no node")
	offset := len(w.alice.read("seat.log"))
	for _, m := range w.machines {
		m.disconnect()
	}
	w.alice.awaitLog(offset, "the node has no quorum")
	testkit.Elapse(3*giveUpAfter, "no host may give up, however long the partition lasts")
	for _, m := range w.machines {
		m.connect()
	}
	writes.awaitCommits()
	after := w.awaitVoters(w.machines)
	if !maps.Equal(after, now) {
		t.Errorf("got the nodes %v, want the same as before: %v", after, now)
	}

	t.Log("an allowed release that does not run costs no seat")
	old := digestOf(w.alice.read("bin/synod-node"))
	for _, m := range w.machines {
		m.run(`printf '#!/bin/sh\nexit 1\n' > bin/next && chmod +x bin/next && mv bin/next bin/synod-node`)
	}
	key := w.serviceKey()
	w.pass(strings.TrimSpace(w.alice.guide("add_virtual_host_data")))
	w.awaitVoters(w.machines, now.all()...)
	w.wantCode(old)
	writes.awaitCommits()
	writes.check()
	if w.serviceKey() != key {
		t.Error("the service has lost its quorum")
	}
}

func sizeOf(file string) int64 { return testkit.Must(os.Stat(file)).Size() }

func TestMembersRecoverAndChangeTheHosts(t *testing.T) {
	t.Parallel()
	w, now := foundWithoutKeepers(t)
	w.deploy()
	writes := w.startWriter()
	writes.awaitCommits()
	for _, m := range []*machine{w.alice, w.bob} {
		m.synod("member activate") // each command of a member saves what it has seen
	}

	t.Log("Carol never returns and Bob reboots, so Alice gives up her node")
	w.cutPower(w.bob, w.carol)
	w.bob.boot()
	w.alice.awaitLog(0, "the seat bob offers its ledger")
	w.alice.awaitLog(0, "offering this host's ledger")
	w.approveLongest(w.alice, w.bob)
	two := []*machine{w.alice, w.bob}
	w.awaitVoters(two, now.all()...)
	writes.awaitCommits()

	t.Log("Dave takes the place of Carol")
	dave := w.addMachine("dave")
	dave.run(dave.guide("seat keygen"))
	dave.send("dave_host_cert.pem", w.alice)
	w.alice.send("trust.json", dave)
	dave.run(fmt.Sprintf("synod seat run --as dave_host --policy trust.json --virtual --address %s:8000 --url %s >> seat.log 2>&1 &", dave.ip, w.bob.url()))
	dave.awaitLog(0, "has no seat")
	asAlice := " --as alice --policy trust.json --url " + w.alice.url()
	w.pass("synod seat add dave --host dave_host_cert.pem" + asAlice)
	w.pass("synod seat remove carol" + asAlice)
	w.awaitVoters(append(two, dave))

	t.Log("former hosts get no node in")
	offset := len(w.carol.read("seat.log"))
	w.carol.boot()
	w.carol.awaitLog(offset, "has no seat")
	offset = len(dave.read("seat.log"))
	w.pass("synod seat remove dave" + asAlice)
	w.awaitVoters(two)
	dave.awaitLog(offset, "stopping the node")
	writes.awaitCommits()
	writes.check()
}

// approveLongest lets members approve the first machine's offer, or the other's if the command refuses that as shorter.
func (w *world) approveLongest(first, second *machine) {
	w.t.Helper()
	approve := func(m, at *machine, flags string) (string, int) {
		return m.try(fmt.Sprintf("synod recovery approve --as %s --policy trust.json --url %s %s", m.name, at.url(), flags))
	}
	at := first
	out, code := approve(first, at, "--no-wait")
	if code == 3 && strings.Contains(out, second.url()) {
		at = second
		out, code = approve(first, at, "--no-wait")
	}
	if code != 6 {
		w.t.Fatalf("the first approval: got exit code %d, want 6: %s", code, out)
	}
	results := make(chan string)
	for _, m := range []*machine{first, second} {
		go func() {
			out, code := approve(m, at, "")
			if code == 0 {
				out = ""
			}
			results <- out
		}()
	}
	failures := <-results + <-results
	if failures != "" {
		w.t.Fatal(failures)
	}
}
