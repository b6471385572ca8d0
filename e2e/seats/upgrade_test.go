//go:build e2e && linux

package seats

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/base/oldest"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/member/seats"
)

// installFrom replaces the machine's binaries by those of a directory, as a package manager does.
func (m *machine) installFrom(bin string) {
	for _, name := range []string{"synod", "synod-node"} {
		harness.Runner{}.Run(m.w.t, "cp", filepath.Join(bin, name), m.path("bin/next"))
		testkit.NoError(m.w.t, os.Rename(m.path("bin/next"), m.path("bin/"+name)))
	}
}

// foundWithRelease returns a service with an application, whose parties all have the binaries of a directory.
func foundWithRelease(t *testing.T, bin string) (*world, nodes) {
	w := newWorld(t)
	for _, m := range w.machines {
		m.installFrom(bin)
	}
	w.found(func(commands []string) []string { return commands })
	now := w.awaitVoters(w.machines)
	w.deploy()
	return w, now
}

// TestUpgradeFromTheLastRelease follows the guide under writes. Only Carol reboots before the vote, so hosts and
// keepers of both releases work together.
func TestUpgradeFromTheLastRelease(t *testing.T) {
	tier.Search(t, "make upgrade")
	w, now := foundWithRelease(t, harness.LastRelease(t))
	last := digestOf(w.alice.read("bin/synod-node"))
	writes := w.startWriter()
	founded := w.serviceKey()
	for _, m := range w.machines {
		m.installFrom(testkit.Repo("bin"))
	}
	w.cutPower(w.carol)
	w.carol.boot()
	now = w.awaitVoters(w.machines, now["carol"])
	w.wantCode(last)
	writes.awaitCommits()

	w.pass(strings.TrimSpace(w.alice.guide("add_virtual_host_data")))
	now = w.awaitVoters(w.machines, now.all()...)
	w.wantCode(digestOf(w.alice.read("bin/synod-node")))
	w.propose("--action remove_virtual_host_data --arg host_data=" + last)
	writes.awaitCommits()
	if w.serviceKey() != founded {
		t.Error("the service was recovered, although two nodes should have run at all times")
	}

	t.Log("the present hosts and keepers recover the service without people")
	for _, m := range w.machines {
		m.awaitWholeLedger()
	}
	w.cutPower(w.machines...)
	for _, m := range w.machines {
		m.boot()
	}
	w.awaitVoters(w.machines, now.all()...)
	writes.awaitCommits()
	writes.check()
}

// TestUpgradeThatSkipsARelease has Carol install the present release too early. Her host leaves the service alone.
// Then all hosts stop, and recover the service from their files.
func TestUpgradeThatSkipsARelease(t *testing.T) {
	tier.Search(t, "make upgrade")
	w, now := foundWithRelease(t, harness.RefusedRelease(t))
	// The present client would refuse to write.
	write := func(key string) {
		w.alice.run(fmt.Sprintf("curl -sSf --retry 10 --cacert seat/nodes/*/service_cert.pem -H 'x-synod-wait: committed' -d x %s/app/notes/%s", w.alice.url(), key))
	}
	write("first")
	w.cutPower(w.carol)
	w.carol.installFrom(testkit.Repo("bin"))
	const listFiles = "find seat -type f ! -name '*lock' -exec sha256sum {} + | sort"
	files, offset := w.carol.run(listFiles), len(w.carol.read("seat.log"))
	w.carol.boot()
	w.carol.awaitLog(offset, oldest.Advice)
	write("second")
	after := w.carol.run(listFiles)
	if after != files {
		t.Errorf("Carol's seat had the files\n%s\nand now has\n%s", files, after)
	}
	seated := w.seatedNodes()
	if !maps.Equal(seated, now) {
		t.Errorf("got the nodes %v, want still %v", seated, now)
	}

	w.cutPower(w.machines...)
	stopped := t.TempDir()
	ledgers := testkit.Must(filepath.Glob(w.alice.path("seat/nodes/*/ledger")))
	testkit.NoError(t, os.CopyFS(stopped, os.DirFS(ledgers[0])))
	for _, m := range w.machines {
		m.installFrom(testkit.Repo("bin"))
		offset := len(m.read("seat.log"))
		m.boot()
		m.awaitLog(offset, "offering this host's ledger")
	}
	w.approveLongest(w.alice, w.bob)
	w.awaitVoters(w.machines, now.all()...)
	w.wantCode(digestOf(w.alice.read("bin/synod-node")))
	writes := w.startWriter()
	writes.awaitCommits()
	writes.stop()
	harness.RequireReceipts(t, writes.service.Client(), stopped)
	writes.committed = append(writes.committed, "first", "second")
	writes.check()
}

// seatedNodes returns the node that each seat has, whether that responds or not.
func (w *world) seatedNodes() nodes {
	found := nodes{}
	testkit.Retry(w.t, patience, func() error {
		return w.ask(func(ctx context.Context, cl *client.Client) error {
			view, err := seats.Observe(ctx, cl)
			if err != nil {
				return err
			}
			for _, seat := range view.Seats {
				found[seat.Name] = seat.NodeID
			}
			return nil
		})
	})
	return found
}
