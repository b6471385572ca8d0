package backupjob

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/provisiontest"
)

// distant hides that a driver's nodes have their files on this machine.
type distant struct{ driver.Driver }

// TestFilesComeFromRunningNodesOrLocalDisks reads the files of running nodes from these nodes, and others from directories.
func TestFilesComeFromRunningNodesOrLocalDisks(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	o := Options{Operator: loadOperator(t, member.Options{Dir: dir}), Key: keyByName, Scratch: t.TempDir()}
	address, service := provisiontest.NewNodeWithFiles(t, identity.CertPEM(o.Operator.TLS().Certificate[0]))
	n := model.Network{ID: testID, Location: "local", Status: model.Status{
		ServiceCertificate: service,
		Nodes: []model.NodeStatus{
			{Ordinal: 0, Role: model.RolePrimary, Health: model.HealthReplacement, Address: "127.0.0.1:1"},
			{Ordinal: 1, Role: model.RoleBackup, Health: model.HealthOk},
			{Ordinal: 2, Role: model.RoleBackup, Health: model.HealthOk, Address: address},
		},
	}}
	o.Store = oneNetwork{n: n}
	if got, err := New(o).addresses(t.Context(), testID); err != nil || !slices.Equal(got, []string{address, "127.0.0.1:1"}) {
		t.Errorf("got %v, %v, want the healthy node first", got, err)
	}
	byHand := loadOperator(t, member.Options{Dir: dir, HandOff: t.TempDir()})
	alive, ended := []driver.Node{{Ordinal: 2, Alive: true}}, []driver.Node{{Ordinal: 2}}
	for name, tc := range map[string]struct {
		nodes    []driver.Node
		operator *member.Operator
		paused   bool
		distant  bool
		want     string // "nodes", "directories", or the error
	}{
		"running":                     {nodes: alive, want: "nodes"},
		"running elsewhere":           {nodes: alive, distant: true, want: "nodes"},
		"paused":                      {nodes: ended, paused: true, want: "directories"},
		"paused elsewhere":            {nodes: ended, paused: true, distant: true, want: "Resume the network first"},
		"lost elsewhere":              {nodes: ended, distant: true, want: "Retry when the network has recovered"},
		"signed by people":            {nodes: alive, operator: byHand, want: "directories"},
		"signed by people, elsewhere": {nodes: alive, operator: byHand, distant: true, want: "operator.command"},
	} {
		t.Run(name, func(t *testing.T) {
			r := New(o)
			drv := &fakeDriver{nodes: tc.nodes}
			if r.o.Driver = drv; tc.distant {
				r.o.Driver = distant{drv}
			}
			if tc.operator != nil {
				r.o.Operator = tc.operator
			}
			n := n
			if tc.paused {
				n.Desired.RunningState = model.RunningPaused
			}
			src, err := r.Files(t.Context(), n)
			got := "directories"
			switch src.(type) {
			case nil:
				got = err.Error()
			case *nodefiles.Nodes:
				got = "nodes"
				if files, err := src.Ledger(t.Context(), 1); err != nil || len(files) != 1 || files[0].Name != "ledger_1-9.committed" {
					t.Errorf("got %+v, %v, want ledger_1-9.committed", files, err)
				}
			}
			if !strings.Contains(got, tc.want) {
				t.Errorf("%s, want %s", got, tc.want)
			}
		})
	}
}

// TestLedgerNowHasTheNewestEntriesOfRemoteNodes has the newest committed entries, also if no node is on this machine.
func TestLedgerNowHasTheNewestEntriesOfRemoteNodes(t *testing.T) {
	t.Parallel()
	const prefix = "/node/ledger_chunk/committed_prefix/ledger_10-12.committed_prefix"
	for rel, want := range map[string]string{"this": "ledger_10", "earlier": "ledger_1-9.committed"} {
		address, service := provisiontest.NewNode(t, func(w http.ResponseWriter, r *http.Request) {
			switch uri := r.URL.RequestURI(); {
			case r.URL.Path == "/node/ledger_chunks":
				_, _ = io.WriteString(w, `{"chunks":[{"name":"ledger_1-9.committed","size":3}]}`)
			case uri == "/node/ledger_chunk?since=10&include_committed_prefix=true" && rel == "this":
				http.Redirect(w, r, "https://public.example"+prefix, http.StatusTemporaryRedirect)
			case uri == prefix, uri == "/node/ledger_chunk/ledger_1-9.committed":
				w.Header().Set("Repr-Digest", "sha-256=:ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0=:")
				_, _ = io.WriteString(w, "abc")
			default:
				http.NotFound(w, r)
			}
		})
		n := model.Network{ID: testID, Status: model.Status{ServiceCertificate: service, Nodes: []model.NodeStatus{{Address: address}}}}
		m := New(Options{Operator: loadOperator(t, member.Options{Dir: t.TempDir()}), Key: keyByName})
		m.o.Store, m.o.Driver, m.o.Scratch = oneNetwork{n: n}, distant{&fakeDriver{nodes: []driver.Node{{Alive: true}}}}, t.TempDir()
		src, err := m.LedgerNow(t.Context(), n)
		if err != nil {
			t.Fatal(err)
		}
		files, err := src.Ledger(t.Context(), 1)
		if err != nil || len(files) == 0 || files[len(files)-1].Name != want {
			t.Fatalf("%s release: %+v, %v", rel, files, err)
		}
		f, err := files[len(files)-1].Open(t.Context()) // checks size and digest
		if err != nil {
			t.Fatal(err)
		}
		_ = f.Close()
	}
}

// oneNetwork is a store from which one network can be read.
type oneNetwork struct {
	Store
	n model.Network
}

func (s oneNetwork) NetworkAndOperation(context.Context, model.NetworkID) (model.Network, *model.Operation, error) {
	return s.n, nil, nil
}

var testID = model.NetworkID{Subscription: "s", Group: "g", Name: "Net1"}

func keyByName(id model.NetworkID) string { return strings.ToLower(id.Name) }

func loadOperator(t *testing.T, o member.Options) *member.Operator {
	t.Helper()
	op, err := member.Load(o, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	return op
}

// fakeDriver is a local driver that only lists nodes.
type fakeDriver struct {
	driver.Local
	nodes []driver.Node
}

func (d *fakeDriver) Nodes(context.Context, string) ([]driver.Node, error) { return d.nodes, nil }
func (d *fakeDriver) Files(string, []int) nodefiles.Dirs                   { return nodefiles.Dirs{} }
