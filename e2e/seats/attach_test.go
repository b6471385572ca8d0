//go:build e2e && linux

package seats

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"synod"
	"synod/client"
	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/node/nodewire"
)

// TestPartiesAttachTheirServers has Alice and Bob attach their servers as the guide says, and then breaks the service.
func TestPartiesAttachTheirServers(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	attached := []*machine{w.alice, w.bob}
	settings := harness.CodeBlocks(harness.ReadText(t, testkit.Repo("docs/operate/seats.md")), "json")[0]
	for _, m := range attached {
		testkit.NoError(t, os.WriteFile(m.path("watch.json"), []byte(strings.ReplaceAll(settings, "alice", m.name)), 0o600))
	}
	w.found(func(commands []string) []string {
		if !strings.Contains(commands[0], "carol_host") {
			commands[0] = strings.Replace(commands[0], "--virtual", "--virtual --config watch.json", 1)
		}
		commands[0] = strings.Replace(commands[0], "--virtual", "--virtual --offer-after 1s", 1)
		commands[2] = strings.Replace(commands[2], "--wait 20s", "--wait 2s", 1)
		return commands
	})
	now := w.awaitVoters(w.machines)
	inbox := w.newInbox()
	for _, m := range attached {
		m.attach(inbox)
	}

	t.Log("both servers tell of a vote")
	w.alice.try("synod proposal create --action set_recovery_threshold --arg recovery_threshold=3 --as alice --policy trust.json --url " + w.alice.url())
	inbox.await(w.alice, "Vote: ")
	inbox.await(w.bob, "Vote: ")

	t.Log("backups have the open ledger file, and no request to a server changes the service")
	commit := w.commit()
	for _, m := range attached {
		m.backUp(commit)
	}
	w.bob.run("synod backup schedule bank --continuous")
	w.bob.awaitOutput("synod backup list bank", "bank-live-")
	for _, refused := range []string{"network update bank --node-count 5", "network nodes replace bank 0", "logs bank"} {
		out, _ := w.bob.try("synod " + refused)
		if !strings.Contains(out, "is attached") {
			t.Errorf("%s: got %s, want a refusal", refused, out)
		}
	}
	if w.commit() != commit {
		t.Errorf("the ledger has grown from %d to %d", commit, w.commit())
	}

	t.Log("a lost node puts the quorum at risk, until its host joins without a disk")
	w.cutPower(w.carol)
	w.bob.awaitOutput("synod network health bank", `QuorumAtRisk +True .*seat "carol"`)
	testkit.NoError(t, os.RemoveAll(w.carol.path("seat")))
	w.carol.boot()
	now = w.awaitVoters(w.machines, now["carol"])
	w.bob.awaitOutput("synod network health bank", `QuorumAtRisk +False`)

	t.Log("both servers follow the keepers' recovery")
	w.carol.awaitOutput("cat seat/seat.json", `"voted": true`)
	w.cutPower(w.alice, w.carol)
	w.bob.awaitOutput("synod network health bank", `(?s)Available +False.*QuorumAtRisk +Unknown`)
	w.bob.awaitOutput("synod network recover bank", "is attached")
	w.alice.boot()
	w.carol.boot()
	w.awaitVoters(w.machines, now.all()...)
	for _, m := range attached {
		inbox.await(m, "the service has a new key")
		m.awaitOutput("synod network health bank", `(?s)Available +True.*Degraded +False.*HistoryProven +True`)
	}
	w.bob.awaitOutput(`curl -sS --cacert synod-server/ca.pem -H "Authorization: Bearer $(cat synod-server/token)" https://127.0.0.1:8400/metrics`,
		`(?s)(synod_node_up\{[^}]*\} 1\n){3}`)

	t.Log("an old backup restores the seats, which a server notices, and which costs no backup")
	old := w.alice.backUp(w.commit())
	w.deploy()
	kept := w.bob.backUp(w.commit())
	w.restore(old)
	w.bob.awaitOutput("synod network health bank", `HistoryProven +False .*HistoryLost`)

	t.Log("a deletion only forgets")
	w.bob.run("synod network delete bank --yes")
	w.bob.awaitOutput("synod backup list", kept)
	w.alice.run("curl -fsk " + w.alice.url() + "/node/network")
}

// attach starts the party's server, and types the guide's commands with the party's own address.
func (m *machine) attach(inbox *inbox) {
	m.w.t.Helper()
	config := fmt.Sprintf(`{"notifications": {"webhooks": [{"url": "%s/%s", "secret": "whsec_%s"}]}}`, inbox.url, m.name, strings.Repeat("QUJD", 10))
	testkit.NoError(m.w.t, os.WriteFile(m.path("server.json"), []byte(config), 0o600))
	m.services = append(m.services, "synod server --config server.json --listen 127.0.0.1:8400 >> server.log 2>&1 &")
	m.run(m.services[len(m.services)-1])
	m.awaitOutput("cat server.log", "Ctrl-C")
	commands := strings.Split(strings.ReplaceAll(m.guide("network attach"), m.w.alice.url(), m.url()), "\n")
	m.run(commands[0])
	m.awaitOutput(commands[1]+" && echo all is well", "all is well")
}

// awaitOutput repeats a command until its output matches.
func (m *machine) awaitOutput(command, pattern string) {
	m.w.t.Helper()
	testkit.Retry(m.w.t, patience, func() error {
		out, _ := m.try(command)
		if !regexp.MustCompile(pattern).MatchString(out) {
			return fmt.Errorf("%s: %s: got %s\nwant %s. The server's log:\n%s", m.name, command, out, pattern, harness.Tail(m.read("server.log"), 20))
		}
		return nil
	})
}

// backUp makes a backup that has to reach an entry, fetches and verifies it without the server, and returns its name.
func (m *machine) backUp(commit synod.SeqNo) string {
	m.w.t.Helper()
	var made model.MessageResult
	testkit.NoError(m.w.t, json.Unmarshal([]byte(m.run("synod backup create bank -o json 2>backup.log || { cat backup.log; exit 1; }")), &made))
	if made.Backup.Seqno < uint64(commit) {
		m.w.t.Errorf("%s's backup ends at %d, want %d", m.name, made.Backup.Seqno, commit)
	}
	name := made.Backup.Share
	m.run(fmt.Sprintf("synod backup verify file://$PWD/synod-server/backups %s --policy trust.json --successions %s --to %[1]s", name, m.url()))
	return name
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

var confirmation = regexp.MustCompile(`--accept-(loss|changes)[ =][0-9a-f]+`)

// restore follows the reference with a backup of Alice's. The keepers stay off.
func (w *world) restore(backup string) {
	w.t.Helper()
	blocks := harness.CodeBlocks(harness.ReadText(w.t, testkit.Repo("docs/reference/seats.md")), "sh")
	i := slices.IndexFunc(blocks, func(block string) bool { return strings.Contains(block, "--restore") })
	commands := strings.Split(strings.NewReplacer("/srv/backups BACKUP", "$PWD/synod-server/backups "+backup, "--virtual", "--virtual --offer-after 1s").Replace(blocks[i]), "\n")
	w.cutPower(w.machines...)
	w.alice.run("mv seat old && " + strings.Replace(commands[0], "trust.json", "old/trust.json", 1))
	w.alice.services = commands[1:2]
	w.alice.bootAndOffer()
	w.bob.connect()
	w.bob.run(w.bob.services[2])
	w.carol.connect()
	w.bob.awaitOutput("synod network health bank", "Each runs: synod recovery approve")
	flags := map[*machine]string{}
	testkit.Retry(w.t, patience, func() (err error) {
		for _, m := range w.machines {
			approve := strings.NewReplacer("alice", m.name, "192.0.2.", w.subnet).Replace(strings.TrimSpace(blocks[i+1]))
			out, code := m.try(approve + " --no-wait " + flags[m])
			for _, flag := range confirmation.FindAllString(out, -1) {
				flags[m] += " " + flag
			}
			if code != 0 {
				err = fmt.Errorf("%s: %s", m.name, out)
			}
		}
		return err
	})
	for _, m := range []*machine{w.bob, w.carol} {
		offset := len(m.read("seat.log"))
		m.run(m.services[0])
		m.awaitLog(offset, "It is set aside in")
	}
}

// inbox receives the notifications of all servers.
type inbox struct {
	t   *testing.T
	url string

	mu     sync.Mutex
	titles map[string]string // by the path of the party, one a line
}

func (w *world) newInbox() *inbox {
	in := &inbox{t: w.t, titles: map[string]string{}}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var note struct{ Title string }
		_ = json.NewDecoder(r.Body).Decode(&note) // an empty title is never awaited
		in.mu.Lock()
		defer in.mu.Unlock()
		in.titles[r.URL.Path] += note.Title + "\n"
	}))
	testkit.NoError(w.t, server.Listener.Close())
	server.Listener = testkit.Must(net.Listen("tcp", w.subnet+"254:0"))
	server.Start()
	w.t.Cleanup(server.Close)
	in.url = server.URL
	return in
}

func (in *inbox) await(m *machine, title string) {
	in.t.Helper()
	testkit.Eventually(in.t, patience, fmt.Sprintf("%q from %s's server", title, m.name), func() bool {
		in.mu.Lock()
		defer in.mu.Unlock()
		return strings.Contains(in.titles["/"+m.name], title)
	})
}
