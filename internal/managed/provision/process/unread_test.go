package process

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
)

func TestFilesThatARecoveryCouldNotReadStay(t *testing.T) {
	d, ctx := newTestDriver(t, t.TempDir()), t.Context()
	ledger := func(ordinal int) string { return filepath.Join(d.home("net-1", ordinal), "ledger") }
	var err error
	for ordinal := range 4 { // node 2 has ended before it made a ledger
		err = errors.Join(err, os.MkdirAll(d.home("net-1", ordinal), 0o700))
	}
	if err := errors.Join(err, os.CopyFS(ledger(0), os.DirFS("../../../store/ledger/testdata/ledger")), os.Symlink("not-mounted", ledger(1))); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Mkdir(ledger(3), 0o700), os.WriteFile(filepath.Join(ledger(3), "ledger_1"), []byte("opens, but is damaged"), 0o600)); err != nil {
		t.Fatal(err)
	}
	for ordinal := range 5 {
		err := d.CheckDisks(ctx, "net-1", []int{0, ordinal})
		if (err == nil) != (ordinal == 0) {
			t.Errorf("node %d: got %v, want only the disk of node 0 to pass the check", ordinal, err)
		}
	}
	if disk, err := d.Furthest(ctx, "net-1"); err != nil || disk.Ordinal != 0 {
		t.Fatalf("got %+v and %v, want the disk of node 0", disk, err)
	}
	// A deletion must stop for these disks before the recovery has moved them.
	reason, message, err := d.KeptDisks(ctx, "net-1", true)
	if err != nil || reason != model.ReasonSuspect || !strings.Contains(message, "Keep networks/net-1/nodes/1 and networks/net-1/nodes/3 of") {
		t.Errorf("got %q, %q and %v, want the nodes 1 and 3", reason, message, err)
	}
	for ordinal := range 4 {
		if err := errors.Join(d.SaveLedger(ctx, "net-1", ordinal), d.Stop(ctx, "net-1", ordinal, false)); err != nil {
			t.Fatal(err)
		}
	}
	unread := filepath.Join(d.o.Dir, "net-1", unreadDir)
	if got, _ := filepath.Glob(filepath.Join(unread, "*")); len(got) != 2 || filepath.Base(got[0]) != "1" || filepath.Base(got[1]) != "3" {
		t.Errorf("got %v, want the directories of nodes 1 and 3", got)
	}
	for _, want := range []string{model.ReasonNotRead, ""} {
		if got, _, err := d.KeptDisks(ctx, "net-1", true); err != nil || got != want {
			t.Errorf("got the reason %q and %v, want %q", got, err, want)
		}
		if err := os.RemoveAll(unread); err != nil {
			t.Fatal(err)
		}
	}
}

func TestFilesBeyondTheRecoveredLedgerStay(t *testing.T) {
	const source = "../../../store/ledger/testdata/ledger"
	tip := nodefiles.Tip(t.Context(), source)
	for name, c := range map[string]struct {
		last     synod.TxID
		returned bool // an earlier recovery could not read node 0
		want     string
	}{
		"a whole recovery":         {last: tip},
		"an election":              {last: synod.TxID{View: tip.View + 1, SeqNo: 155}},
		"a recovery that is short": {last: synod.TxID{View: tip.View, SeqNo: 155}, want: "02"},
		"a disk that has returned": {last: tip, returned: true, want: "01"},
	} {
		d, ctx := newTestDriver(t, t.TempDir()), t.Context()
		for ordinal := range 3 {
			testkit.NoError(t, os.CopyFS(filepath.Join(d.home("net-1", ordinal), "ledger"), os.DirFS(source)))
		}
		testkit.NoError(t, os.Remove(filepath.Join(d.home("net-1", 1), "ledger", "ledger_156")))
		if c.returned {
			testkit.NoError(t, writeFile(filepath.Join(d.home("net-1", 0), unreadFile), nil))
		}
		testkit.Must(d.Furthest(ctx, "net-1"))
		testkit.NoError(t, d.KeepBeyond(ctx, "net-1", c.last))
		for ordinal := range 3 {
			testkit.NoError(t, d.Stop(ctx, "net-1", ordinal, false))
		}
		var kept []string
		for _, dir := range testkit.Must(filepath.Glob(filepath.Join(d.o.Dir, "net-1", unreadDir, "*"))) {
			kept = append(kept, filepath.Base(dir))
		}
		_, message, err := d.KeptDisks(ctx, "net-1", true)
		named := strings.Contains(message, "continues from "+c.last.String()+", and node 0 has signed transactions up to "+tip.String())
		if err != nil || strings.Join(kept, "") != c.want || named != (c.want != "") {
			t.Errorf("%s: got the nodes %v, %q and %v, want the nodes %q with their ranges", name, kept, message, err, c.want)
		}
	}
}
