package backupjob

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/member"
)

// stopped is a driver whose only ledger is in a directory.
type stopped struct {
	driver.Local
	dir string
}

func (*stopped) Nodes(context.Context, string) ([]driver.Node, error) { return nil, nil }

func (d *stopped) Files(string, []int) nodefiles.Dirs {
	return nodefiles.Dirs{Ledgers: []string{d.dir}}
}

func TestCutLedgerBeginsANewContinuousBackup(t *testing.T) {
	st, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	d, n := &stopped{}, model.Network{ID: testID}
	n.Status.ServiceCertificate = identity.CertPEM(loadOperator(t, member.Options{Dir: t.TempDir()}).TLS().Certificate[0])
	o := Options{Driver: d, Key: keyByName, Scratch: t.TempDir(), Now: time.Now, Log: slog.New(slog.DiscardHandler), Stores: backupstore.Policy{Named: map[string]backupstore.Store{"default": st}}}
	r := New(o)
	resume := func(want error, files ...string) {
		t.Helper()
		d.dir, n.Status.Nodes = t.TempDir(), []model.NodeStatus{{NodeID: fmt.Sprint(files)}}
		for _, f := range files {
			if err := os.WriteFile(filepath.Join(d.dir, "ledger_"+f+".committed"), []byte(f), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if err := r.appendContinuous(t.Context(), n); !errors.Is(err, want) {
			t.Fatalf("%v: got %v, want %v", files, err, want)
		}
	}
	resume(nil, "1-4", "5-8", "9-12")
	resume(backup.ErrNothing, "1-4") // the node may only lag
	resume(backup.ErrBehind, "1-4")
	resume(nil, "1-4", "5-8", "9-12", "13-20")
	resume(nil, "1-4", "5-7")
	r = New(o)
	resume(nil, "1-4", "5-7", "8-9")
	resume(nil, "1-4", "5-7", "8-30")
	first, err := continuousName(n)
	if err != nil {
		t.Fatal(err)
	}
	for suffix, want := range map[string]synod.SeqNo{"": 20, "-2": 9, "-3": 30} {
		if m, err := backup.Read(t.Context(), st, first+suffix); err != nil || m.Last != want {
			t.Errorf("%s: got %+v, %v, want %d entries", first+suffix, m, err, want)
		}
	}
}

func TestContinuousBackupGoesOnOnlyThroughRecoveriesThatKeepIt(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Continuous: true})
	// Each file is a range of entries, and then a letter for its content.
	round := func(files ...string) error {
		dir := t.TempDir()
		for _, f := range files {
			g.must(os.WriteFile(filepath.Join(dir, "ledger_"+f[:3]+".committed"), []byte(f), 0o600))
		}
		g.r.o.Driver = &stopped{dir: dir}
		g.r = New(g.r.o)
		return g.r.appendContinuous(t.Context(), g.n)
	}
	has := func(name string, last uint64, service string) {
		t.Helper()
		b := g.listed(name)
		if b.Seqno != last || b.Service != model.ServiceKey(service) {
			t.Errorf("%s: got %+v, want %d entries of the service %s", name, b, last, model.ServiceKey(service))
		}
	}
	ownName := func() string { return firstChainName(g.n, model.ServiceKey(g.n.Status.ServiceCertificate)) }
	status := &g.n.Status
	g.must(round("1-2a"))
	first, signer := ownName(), status.ServiceCertificate

	g.nextService()
	status.ServiceStatus = "Recovering"
	g.must(round("1-2a", "3-4a"))
	has(first, 4, signer)
	g.nextService()
	status.ServiceStatus, signer = "Open", status.ServiceCertificate
	err := round("5-6a")
	if err == nil {
		t.Error("the backup goes on although no node has its last file")
	}
	g.must(round("1-2a", "3-4a", "5-6a"))
	g.holds(first)

	g.nextService()
	g.must(round("1-2a", "3-4a", "5-6b", "7-8b"))
	second := ownName()
	g.nextService()
	g.must(round("1-2a", "3-4a", "5-6b", "7-8b", "9-9b"))
	g.holds(first, second)
	has(first, 6, signer)
	has(second, 9, status.ServiceCertificate)

	status.Inherited = g.n.Status.Lineage() // a copy on another server
	g.nextService()
	status.ServiceStatus = "Recovering"
	err = round("1-2a", "3-4a", "5-6b", "7-8b", "9-9b")
	if !errors.Is(err, backup.ErrNothing) {
		t.Errorf("got %v, although a backup under the new key would not verify before the opening", err)
	}
	g.holds(first, second)
	status.ServiceStatus = "Open"
	g.must(round("1-2a", "3-4a", "5-6b", "7-8b", "9-9b"))
	g.holds(first, second, ownName())
}

func TestCutLedgerIsReportedOnceWhileARecoveryWaits(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Continuous: true})
	var log bytes.Buffer
	start := func(files ...string) {
		dir := t.TempDir()
		for _, f := range files {
			g.must(os.WriteFile(filepath.Join(dir, "ledger_"+f[:3]+".committed"), []byte(f), 0o600))
		}
		g.r.o.Driver = &stopped{dir: dir}
		g.r.o.Log = slog.New(slog.NewTextHandler(&log, nil))
		g.r = New(g.r.o)
	}
	start("1-2a", "3-4a")
	g.r.copyContinuous(t.Context(), g.n)

	g.nextService()
	g.n.Status.ServiceStatus = "Recovering"
	g.n.Status.CommittedSeqno = 4
	start("1-2a", "3-4b")
	for range 10 { // Run's ticks
		if g.r.continuousDue(g.n) {
			g.r.copyContinuous(t.Context(), g.n)
		}
	}
	got := strings.Count(log.String(), "the ledger was cut")
	if got > 1 {
		t.Errorf("got %d comparisons and warnings, want at most one", got)
	}

	g.n.Status.ServiceStatus = "Open"
	g.must(g.r.appendContinuous(t.Context(), g.n))
	g.listed(firstChainName(g.n, model.ServiceKey(g.n.Status.ServiceCertificate)))
}
