//go:build e2e && linux

package seats

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/internal/base/sha256hex"
	"synod/internal/lab/testkit"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

const (
	// ledgerMegabytes is more than one ledger file of a seat. A host that returns fetches the open file again, and only that.
	ledgerMegabytes = 136
	// returnMax is the promise of the guide's reference. A return takes about a tenth of it.
	returnMax = 30 * time.Second
)

// TestThreePartiesNeedNoPerson lets all that the guide promises happen under writes. After the set-up, people only vote once.
func TestThreePartiesNeedNoPerson(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.found(func(commands []string) []string { return commands })
	now := w.awaitVoters(w.machines)
	w.deploy()
	w.fill(ledgerMegabytes)
	writes := w.startWriter()
	founded := w.serviceKey()

	// Alice's command still has --start, and must not found a second service.
	w.cutPower(w.alice)
	testkit.NoError(t, os.RemoveAll(w.alice.path("seat")))
	got, took := w.alice.measureBoot(now)
	t.Logf("without its disk, alice votes again after %.1f s, and has received %.1f MB", took.Seconds(), float64(got)/1e6)
	if got < ledgerMegabytes<<20 {
		t.Errorf("that is less than the ledger, so the figures below prove nothing")
	}
	now = w.awaitVoters(w.machines)
	writes.awaitCommits()

	// The new release is installed, but not allowed yet, so the reboots must not use it.
	next := w.install("next release")
	for _, m := range w.machines {
		w.cutPower(m)
		writes.awaitCommits()
		got, took := m.measureBoot(now)
		t.Logf("%s votes again after %.1f s, and has received %.1f MB", m.name, took.Seconds(), float64(got)/1e6)
		if took > returnMax || got > ledgerMegabytes<<20/4 {
			t.Errorf("want at most %v, and a quarter of the ledger's %d MB", returnMax, ledgerMegabytes)
		}
		now = w.awaitVoters(w.machines)
	}

	w.pass(strings.TrimSpace(w.alice.guide("add_virtual_host_data")))
	now = w.awaitVoters(w.machines, now.all()...)
	w.wantCode(next)
	writes.awaitCommits()
	if w.serviceKey() != founded {
		t.Error("the service was recovered, although two nodes should have run at all times")
	}

	// Carol's ledger lacks commits, and she is back first.
	w.carol.disconnect()
	writes.awaitCommits()
	w.cutPower(w.machines...)
	began, offset := time.Now(), len(w.carol.read("seat.log"))
	w.carol.boot()
	w.carol.awaitLog(offset, "offering this host's ledger")
	w.bob.boot()
	w.awaitVoters([]*machine{w.bob, w.carol}, now.all()...)
	t.Logf("two hosts vote again %.1f s after the first boot", time.Since(began).Seconds())
	writes.awaitCommits()
	w.alice.boot()
	w.awaitVoters(w.machines, now.all()...)
	writes.awaitCommits()
	writes.check()
	w.checkRestOfGuide()
}

// measureBoot boots a machine, and waits until it has a new node that votes and has the whole ledger.
func (m *machine) measureBoot(before nodes) (received int64, took time.Duration) {
	m.w.t.Helper()
	received, began := m.received(), time.Now()
	m.boot()
	m.w.awaitVoters(m.w.machines, before[m.name])
	took = time.Since(began)
	m.awaitWholeLedger()
	return m.received() - received, took
}

// awaitWholeLedger waits until the host has removed the files of its earlier nodes.
func (m *machine) awaitWholeLedger() {
	m.w.t.Helper()
	testkit.Retry(m.w.t, patience, func() error {
		return m.w.ask(func(ctx context.Context, cl *client.Client) error {
			own := testkit.Must(client.Dial(m.url(), client.WithServiceCertificate(cl.ServiceCertificate()), client.WithoutProxy()))
			defer own.Close()
			var state nodewire.NodeState
			_, err := own.Get(ctx, "/node/state", &state)
			homes, _ := os.ReadDir(m.path("seat/nodes"))
			if err == nil && (state.LedgerFirstSeqno != 1 || len(homes) != 1) {
				err = fmt.Errorf("%s's ledger begins at %d, and it has %d nodes' directories", m.name, state.LedgerFirstSeqno, len(homes))
			}
			return err
		})
	})
}

// install gives all machines another binary, as a package manager does. It returns its SHA-256.
func (w *world) install(mark string) string {
	for _, m := range w.machines {
		m.run(fmt.Sprintf("cp bin/synod-node bin/next && echo %s >> bin/next && mv bin/next bin/synod-node", mark))
	}
	return digestOf(w.alice.read("bin/synod-node"))
}

func digestOf(content string) string { return sha256hex.Sum([]byte(content)) }

// wantCode wants a binary in the evidence of all trusted nodes.
func (w *world) wantCode(digest string) {
	w.t.Helper()
	var list struct {
		Value []struct {
			Status    tables.NodeStatus
			QuoteInfo struct{ Details struct{ HostData string } }
		}
	}
	testkit.Retry(w.t, patience, func() error {
		return w.ask(func(ctx context.Context, cl *client.Client) error { return cl.Governance(ctx, "service/nodes", &list) })
	})
	for _, n := range list.Value {
		if n.Status == tables.NodeTrusted && n.QuoteInfo.Details.HostData != digest {
			w.t.Errorf("a node runs %s, want %s", n.QuoteInfo.Details.HostData, digest)
		}
	}
}

// checkRestOfGuide runs the commands for the status and the renewal, and audits a copy of the ledger.
func (w *world) checkRestOfGuide() {
	w.t.Helper()
	for _, m := range w.machines {
		m.awaitWholeLedger()
	}
	w.wantStatus("healthy", "No party alone can stop the service")
	w.alice.run("synod ledger download backup/ledger --as alice_host --policy trust.json --url " + w.alice.url())
	w.alice.run("synod ledger verify backup/ledger --governance --policy trust.json --successions " + w.bob.url())

	certificate := func() string { return w.carol.run("synod identity get --policy trust.json --url " + w.carol.url()) }
	before := certificate()
	w.pass(strings.TrimSpace(w.alice.guide("identity renew")))
	testkit.Eventually(w.t, patience, "a new certificate", func() bool { return certificate() != before })

	w.cutPower(w.carol)
	w.wantStatus("degraded", "One party alone can stop the service")
}

func (w *world) wantStatus(texts ...string) {
	w.t.Helper()
	testkit.Retry(w.t, patience, func() error {
		status, _ := w.alice.try(w.alice.guide("synod status"))
		for _, text := range texts {
			if !strings.Contains(status, text) {
				return fmt.Errorf("got %s, want %q", status, text)
			}
		}
		return nil
	})
}
