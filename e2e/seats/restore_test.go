//go:build e2e && linux

package seats

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// TestARestoreUndoesARecovery restores a backup whose key the keepers have since replaced. No member has seen that recovery.
func TestARestoreUndoesARecovery(t *testing.T) {
	tier.Search(t, "make long")
	t.Parallel()
	w := newWorld(t)
	now := w.foundForServers()
	w.deploy()
	w.seeResults()
	w.alice.attach(w.newInbox(), "file:///run/home/offsite")
	w.note("kept")
	backup := w.alice.backUp(w.commit())
	now = w.rebootAll(now)
	w.note("lost")
	w.restore(backup, now)
	w.wantNotes("kept")

	t.Log("the members change their minds, and restore the ledger that Alice's host has set aside")
	w.restoreBy(func(string) string { return "mv $(ls -d seat/aside/* | tail -1) seat/restore" }, w.awaitVoters(w.machines))
	w.wantNotes("kept", "lost")

	t.Log("the keepers recover the restored service by themselves")
	w.note("later")
	w.rebootAll(w.awaitVoters(w.machines))
	w.wantNotes("kept", "later", "lost")
}

func (w *world) rebootAll(before nodes) nodes {
	w.t.Helper()
	for _, m := range w.machines {
		m.awaitOutput("cat seat/seat.json", `"voted": true`)
	}
	w.cutPower(w.machines...)
	for _, m := range w.machines {
		m.boot()
	}
	return w.awaitVoters(w.machines, before.all()...)
}

// seeResults spares the members a question about their last vote, which they could answer only at a terminal.
func (w *world) seeResults() {
	for _, m := range w.machines {
		m.try(fmt.Sprintf("synod status --as %s --policy trust.json --url %s", m.name, m.url()))
	}
}

// restore types the reference's commands for a backup of Alice's, each once. It waits for all seats and keepers.
func (w *world) restore(backup string, before nodes) {
	w.t.Helper()
	w.restoreBy(func(fetch string) string { return strings.Replace(fetch, "BACKUP", backup, 1) }, before)
}

// restoreBy is restore with another first command.
func (w *world) restoreBy(first func(fetch string) string, before nodes) {
	w.t.Helper()
	blocks := harness.CodeBlocks(harness.ReadText(w.t, testkit.Repo("docs/reference/seats.md")), "sh")
	i := slices.IndexFunc(blocks, func(block string) bool { return strings.Contains(block, "backup fetch") })
	commands := strings.Split(strings.TrimSpace(blocks[i])+"\n"+strings.TrimSpace(blocks[i+1]), "\n")
	if len(commands) != 3 {
		w.t.Fatalf("the reference has the commands %q, want three", commands)
	}
	commit := w.commit()
	for _, m := range w.machines { // so each keeper has seen what is lost
		m.awaitOutput("cat keeper/state.json", fmt.Sprintf(`"\d+\.%d"`, commit))
	}
	w.alice.run(first(commands[0]))
	w.runOnAll(func(m *machine) string {
		approve := strings.NewReplacer("--as alice", "--as "+m.name, "192.0.2.", w.subnet).Replace(commands[1])
		return approve + " && " + commands[2] + " > accepted.log"
	})
	w.awaitVoters(w.machines, before.all()...)
	for _, m := range w.machines {
		m.awaitOutput("cat accepted.log", "accepted: the recovery has lost transactions")
		m.awaitOutput("grep 'the keeper is [rb]' keeper.log | tail -1", "the keeper is ready")
		m.awaitOutput("ls seat/aside", "_entries_")
	}
}
