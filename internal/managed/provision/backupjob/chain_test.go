package backupjob

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/managed/backup"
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

func (d *stopped) Files(string, []int) backup.Dirs { return backup.Dirs{Ledgers: []string{d.dir}} }

func TestCutLedgerBeginsANewContinuousBackup(t *testing.T) {
	st, err := backup.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	d, n := &stopped{}, model.Network{ID: testID}
	n.Status.ServiceCertificate = identity.CertPEM(loadOperator(t, member.Options{Dir: t.TempDir()}).TLS().Certificate[0])
	o := Options{Driver: d, Key: keyByName, Now: time.Now, Log: slog.New(slog.DiscardHandler), Stores: backup.Policy{Named: map[string]backup.Store{"default": st}}}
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
