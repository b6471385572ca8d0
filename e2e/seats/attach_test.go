//go:build e2e && linux

package seats

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/node/nodewire"
)

// serverPatience outlasts the shortest schedule of backups, and the time after which such a backup is overdue.
const serverPatience = 2 * patience

// TestPartiesAttachTheirServers has Alice and Bob attach their servers as the guide says, and then breaks the service.
func TestPartiesAttachTheirServers(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	attached := []*machine{w.alice, w.bob}
	now := w.foundForServers()
	w.deploy()
	commit := w.commit()
	inbox := w.newInbox()
	for _, m := range attached {
		m.attach(inbox, "file:///run/home/offsite")
	}

	t.Log("scheduled backups have the open ledger file, and neither they nor a refused request change the service")
	for _, m := range attached {
		m.awaitOutput("synod backup list bank", fmt.Sprintf(`(?m) %d +\d+ +whole$`, commit))
		m.awaitOutput("synod backup list bank", fmt.Sprintf(`(?m) %d +\d+ +continuous$`, commit))
	}
	for _, refused := range []string{"network update bank --node-count 5", "network nodes replace bank 0", "backup test bank", "logs bank"} {
		out, _ := w.bob.try("synod " + refused)
		if !strings.Contains(out, "is attached") {
			t.Errorf("%s: got %s, want a refusal", refused, out)
		}
	}
	if w.commit() != commit {
		t.Errorf("the ledger has grown from %d to %d", commit, w.commit())
	}

	t.Log("both servers tell of a vote")
	w.alice.try("synod proposal create --action set_recovery_threshold --arg recovery_threshold=3 --as alice --policy trust.json --url " + w.alice.url())
	inbox.await(w.alice, "bank: Vote: ")
	inbox.await(w.bob, "bank: Vote: ")

	t.Log("a lost node puts the quorum at risk, until its host joins without a disk")
	w.bob.alertAtOnce("SynodQuorumAtRisk")
	w.cutPower(w.carol)
	w.bob.awaitOutput("synod network health bank", `QuorumAtRisk +True .*seat "carol"`)
	inbox.await(w.bob, "bank: bank cannot survive the loss of one more node")
	testkit.NoError(t, os.RemoveAll(w.carol.path("seat")))
	w.carol.boot()
	now = w.awaitVoters(w.machines, now["carol"])
	w.bob.awaitOutput("synod network health bank", `QuorumAtRisk +False`)

	t.Log("a server tells of the lost quorum, and both follow the keepers' recovery")
	w.carol.awaitOutput("cat seat/seat.json", `"voted": true`)
	w.bob.alertAtOnce("SynodNetworkUnavailable")
	w.cutPower(w.alice, w.carol)
	w.bob.awaitOutput("synod network health bank", `(?s)Available +False.*QuorumAtRisk +Unknown`)
	w.bob.awaitOutput("synod network recover bank", "is attached")
	inbox.await(w.bob, "bank: bank is not available to clients")
	w.alice.boot()
	w.carol.boot()
	now = w.awaitVoters(w.machines, now.all()...)
	for _, m := range attached {
		inbox.await(m, "the service has a new key")
		m.awaitOutput("synod network health bank", `(?s)Available +True.*Degraded +False.*HistoryProven +True`)
	}
	w.bob.awaitOutput(`curl -sS --cacert synod-server/ca.pem -H "Authorization: Bearer $(cat synod-server/token)" https://127.0.0.1:8400/metrics`, `(?s)(synod_node_up\{[^}]*\} 1\n){3}`)

	t.Log("a fetched backup restores the seats, with a write from the open ledger file")
	w.note("kept")
	old := w.alice.backUp(w.commit())
	w.note("lost")
	newer := w.bob.backUp(w.commit())
	w.restore(old, now)
	w.wantNotes("kept")

	t.Log("a server notices that, and then neither makes nor deletes a backup")
	w.bob.awaitOutput("synod network health bank", `HistoryProven +False .*HistoryLost`)
	w.bob.awaitOutput("synod backup create bank", "does not prove its history")

	t.Log("a new trust file accepts the loss, and the schedule, the subscription and the longer backup stay")
	attach := strings.Split(strings.ReplaceAll(w.bob.guide("network attach"), w.alice.url(), w.bob.url()), "\n")[0]
	w.bob.awaitOutput(attach, "write a new one")
	w.bob.run("synod trust write --policy trust.json --out restored.json --url " + w.bob.url())
	w.bob.run(strings.Replace(attach, "trust.json", "restored.json", 1))
	w.bob.awaitOutput("synod network health bank", `HistoryProven +True`)
	w.bob.run("synod network notifications list bank --as bob | grep example.com")
	commit = w.commit()
	w.bob.backUp(commit)
	w.bob.awaitOutput("synod backup list bank", fmt.Sprintf(`(?m) %d +\d+ +continuous$`, commit))
	w.bob.run("synod backup fetch bank " + newer + " longer")

	t.Log("a deletion only forgets")
	w.bob.run("synod network delete bank --yes")
	w.bob.awaitOutput("synod backup list --in store:offsite", newer)
	w.wantNotes("kept")
}

// foundForServers founds the service, and gives Alice's and Bob's nodes the guide's interface for files.
func (w *world) foundForServers() nodes {
	w.t.Helper()
	settings := harness.CodeBlocks(harness.ReadText(w.t, testkit.Repo("docs/operate/seats.md")), "json")[0]
	for _, m := range []*machine{w.alice, w.bob} {
		testkit.NoError(w.t, os.WriteFile(m.path("watch.json"), []byte(strings.ReplaceAll(settings, "alice", m.name)), 0o600))
	}
	w.found(func(commands []string) []string {
		if !strings.Contains(commands[0], "carol_host") {
			commands[0] = strings.Replace(commands[0], "--virtual", "--virtual --config watch.json", 1)
		}
		commands[0] = strings.Replace(commands[0], "--virtual", "--virtual --offer-after 1s", 1)
		commands[2] = strings.Replace(commands[2], "--wait 20s", "--wait 2s", 1)
		return commands
	})
	return w.awaitVoters(w.machines)
}

var confirmCommand = regexp.MustCompile(`synod network notifications confirm .*`)

// attach starts the party's server with a store for backups, and types the guide's commands with the party's own address.
func (m *machine) attach(inbox *inbox, store string) {
	m.w.t.Helper()
	config := fmt.Sprintf(`{"backup": {"stores": {"offsite": %q}}, "notifications": {"email": {"server": %q, "from": "synod@example.com", "security": "none"},
		"webhooks": [{"url": "%s/%s", "secret": "whsec_%s"}]}}`, store, inbox.mailServer, inbox.url, m.name, strings.Repeat("QUJD", 10))
	testkit.NoError(m.w.t, os.WriteFile(m.path("server.json"), []byte(config), 0o600))
	m.services = append(m.services, "synod server --config server.json --listen 127.0.0.1:8400 >> server.log 2>&1 &")
	m.run(m.services[len(m.services)-1])
	m.awaitOutput("cat server.log", "Ctrl-C")
	commands := strings.Split(strings.ReplaceAll(m.guide("network attach"), m.w.alice.url(), m.url()), "\n")
	m.run(commands[0])
	m.run(commands[1])
	m.awaitOutput("synod network health bank", `HistoryProven +True`)
	confirm := confirmCommand.FindString(m.run(commands[2]))
	m.run(strings.Replace(confirm, "CODE", inbox.code(m), 1))
	m.awaitOutput(commands[3]+" && echo all is well", "all is well")
}

// alertAtOnce changes the duration of a rule, as the portal's page of alerts does.
func (m *machine) alertAtOnce(rule string) {
	m.w.t.Helper()
	const curl = `curl -sS --fail-with-body --cacert synod-server/ca.pem -b cookies -c cookies -H 'Origin: https://127.0.0.1:8400' https://127.0.0.1:8400/portal/v1`
	m.run(curl + `/session --json "{\"token\": \"$(cat synod-server/token)\"}"`)
	m.run(curl + fmt.Sprintf(`/alerts/rules -X PUT --json '{"rule": %q, "forSeconds": 0}'`, rule))
}

// awaitOutput repeats a command until its output matches.
func (m *machine) awaitOutput(command, pattern string) {
	m.w.t.Helper()
	testkit.Retry(m.w.t, serverPatience, func() error {
		out, _ := m.try(command)
		if !regexp.MustCompile(pattern).MatchString(out) {
			return fmt.Errorf("%s: %s: got %s\nwant %s. The server's log:\n%s", m.name, command, out, pattern, harness.Tail(m.read("server.log"), 20))
		}
		return nil
	})
}

// backUp makes a backup that has to reach an entry, and returns its name.
func (m *machine) backUp(commit synod.SeqNo) string {
	m.w.t.Helper()
	var made model.MessageResult
	testkit.NoError(m.w.t, json.Unmarshal([]byte(m.run("synod backup create bank -o json 2>backup.log || { cat backup.log; exit 1; }")), &made))
	if made.Backup.Seqno < uint64(commit) {
		m.w.t.Errorf("%s's backup ends at %d, want %d", m.name, made.Backup.Seqno, commit)
	}
	return made.Backup.Share
}

// commit returns the last transaction, once all nodes have committed it.
func (w *world) commit() (last synod.SeqNo) {
	testkit.Retry(w.t, patience, func() error {
		return w.ask(func(ctx context.Context, cl *client.Client) error {
			var commits []synod.SeqNo
			for _, m := range w.machines {
				node := testkit.Must(client.Dial(m.url(), client.WithServiceCertificate(cl.ServiceCertificate()), client.WithoutProxy()))
				id, err := nodewire.ReadCommit(ctx, node.Get)
				node.Close()
				if err != nil {
					return err
				}
				commits = append(commits, id.SeqNo)
			}
			last = slices.Max(commits)
			if slices.Min(commits) != last {
				return fmt.Errorf("the nodes have committed %v", commits)
			}
			return nil
		})
	})
	return last
}
