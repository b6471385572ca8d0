//go:build e2e

package managed

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/managed/model"
)

// endFiles has a member end the network's ledger file several times. A new node needs a second for 32 files.
func (w *world) endFiles(name string, m member, times int) {
	w.t.Helper()
	n := w.network(name).Status
	c, err := client.Dial(n.AppURI, client.WithServiceCertificate([]byte(n.ServiceCertificate)))
	if err != nil {
		w.t.Fatal(err)
	}
	defer c.Close()
	body, err := client.ProposalBody(client.Action{Name: "trigger_ledger_chunk"})
	if err != nil {
		w.t.Fatal(err)
	}
	member := client.NewMember(c, m.signer(w.t))
	for range times {
		p, err := member.Propose(w.t.Context(), body)
		if err == nil && p.State == client.ProposalOpen {
			p, err = member.Vote(w.t.Context(), p.ID, client.BallotFor)
		}
		if err != nil || p.State != client.ProposalAccepted {
			w.t.Fatalf("got %+v, %v, want an accepted proposal", p, err)
		}
	}
}

// TestNewNodesGetTheWholeLedger replaces all nodes of a network twice. Each of the last ones then has the ledger from its
// first entry on, and so has a backup: synod ledger verify agrees. Nothing was saved outside of the nodes.
func TestNewNodesGetTheWholeLedger(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	w.succeed(put(t, w.store, "bank", model.KindCreate, desired(3, m)), time.Minute)
	u := w.user("bank", m)
	u.must("PUT", "/app/account/alice", "")
	u.activate()
	w.endFiles("bank", m, 100)
	first := w.backup("bank")
	for range 2 {
		for _, n := range w.whole("bank", 3, 30*time.Second) {
			// A new connection, because a replaced primary ends the sessions on all nodes.
			w.user("bank", m).must("POST", "/app/deposit/alice", `{"value":1}`)
			w.succeed(w.operate("bank", model.KindReplace, model.ReplaceInput{Ordinal: n.Ordinal}), time.Minute)
		}
	}
	nodes := w.whole("bank", 3, 30*time.Second)
	w.eventually(30*time.Second, "all nodes have the whole ledger", func() bool {
		return condition(w.network("bank"), model.ConditionLedgerWhole) == "True"
	}, func() any { return w.network("bank").Status })
	for _, n := range nodes {
		if n.Ordinal < 6 {
			t.Errorf("node %d was not replaced", n.Ordinal)
		}
		files, err := filepath.Glob(filepath.Join(w.driver.Files("bank", []int{n.Ordinal}).Ledgers[0], "ledger_1-*.committed"))
		if err != nil || len(files) != 1 {
			t.Errorf("node %d: %v, %v", n.Ordinal, files, err)
		}
	}
	if saved, err := os.ReadDir(filepath.Join(w.dir, "networks", "bank", "ledger")); err != nil || len(saved) != 0 {
		t.Errorf("saved outside of the nodes: %v, %v", saved, err)
	}
	last := w.backup("bank")
	if last.Seqno <= first.Seqno {
		t.Errorf("the last backup ends at %d, the first at %d", last.Seqno, first.Seqno)
	}
	fetched := t.TempDir()
	dir := filepath.Join(fetched, "ledger")
	cert := filepath.Join(t.TempDir(), "service_cert.pem")
	if err := os.WriteFile(cert, []byte(w.network("bank").Status.ServiceCertificate), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.In(".").Run(t, harness.Bin("synod"), "backup", "verify", "file://"+filepath.Join(w.dir, "backups"), last.Share, "--to", fetched, "--service-cert", cert)
	t.Log(harness.In(".").RunCombined(t, harness.Bin("synod"), "ledger", "verify", dir, "--service-cert", cert))
	files, err := os.ReadDir(dir)
	if err != nil || !slices.ContainsFunc(files, func(f os.DirEntry) bool { return strings.HasPrefix(f.Name(), "ledger_1-") }) {
		t.Errorf("got %v, %v, want the first ledger file", files, err)
	}
}
