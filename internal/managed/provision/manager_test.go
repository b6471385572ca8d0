package provision

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	_ "modernc.org/sqlite" // the store's driver

	"synod/internal/base/progress"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/backupjob"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/managed/provision/release"
)

// fakeDriver has nodes that are only remembered; none of them responds.
type fakeDriver struct {
	explained int  // calls of Explain
	earlier   bool // a deleted network has left disks

	kept string // the reason why this network has kept disks

	driver.Driver // what is not used here

	mu      sync.Mutex
	alive   bool  // whether nodes that are started go on
	refuses error // of Start and RequestReplacement
	hangs   bool  // whether nodes cannot be stopped
	next    int
	nodes   []driver.Node
	removed []string
	spared  []int             // the nodes whose marks were removed
	genesis driver.Genesis    // of the last node that was started
	stopped func(ordinal int) // called once a node was removed
}

func (d *fakeDriver) Nodes(_ context.Context, network string) ([]driver.Node, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if strings.HasPrefix(network, backupjob.Rehearsal) {
		return nil, nil
	}
	return slices.Clone(d.nodes), nil
}

func (d *fakeDriver) Start(_ context.Context, spec driver.NodeSpec) (driver.Node, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.refuses != nil {
		return driver.Node{}, d.refuses
	}
	n := driver.Node{Ordinal: d.next, Kind: spec.Kind, Zone: spec.Zone, Release: spec.Release.Name, StartedAt: time.Now(), Alive: d.alive}
	n.NetworkSince, n.Provisional = spec.NetworkSince, spec.Provisional
	if !n.Alive {
		n.Why = "no such certificate"
	}
	d.next++
	d.genesis = spec.Genesis
	d.nodes = append(d.nodes, n)
	return n, nil
}

func (d *fakeDriver) RequestReplacement(_ context.Context, _ string, ordinal int, wanted bool) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !wanted {
		d.spared = append(d.spared, ordinal)
	}
	return d.refuses
}

func (d *fakeDriver) Files(string, []int) nodefiles.Dirs { return nodefiles.Dirs{} }

func (d *fakeDriver) CheckDisks(context.Context, string, []int) error { return nil }

func (d *fakeDriver) Furthest(context.Context, string) (driver.Disk, error) {
	return driver.Disk{}, driver.ErrNoLedger
}
func (d *fakeDriver) SaveLedger(context.Context, string, int) error { return nil }
func (d *fakeDriver) DropKept(context.Context, string) error        { return nil }

func (d *fakeDriver) Stop(_ context.Context, _ string, ordinal int, keepData bool) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.hangs {
		return errors.New("it does not end")
	}
	if !keepData {
		d.nodes = slices.DeleteFunc(d.nodes, func(n driver.Node) bool { return n.Ordinal == ordinal })
		if d.stopped != nil {
			d.stopped(ordinal)
		}
	}
	return nil
}

func (d *fakeDriver) SetAside(ctx context.Context, network string, ordinal int) error {
	return d.Stop(ctx, network, ordinal, false)
}

func (d *fakeDriver) Explain(_ context.Context, _ string, _ int, problem string) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.explained++
	return problem + "; its log is empty"
}

func (d *fakeDriver) Progress(context.Context, string, int) (progress.Status, bool) {
	return progress.Status{}, false
}

func (d *fakeDriver) KeptDisks(_ context.Context, _ string, startedEmpty bool) (reason, message string, err error) {
	if d.earlier && startedEmpty {
		return model.ReasonStartedEmpty, "bank-0", nil
	}
	if d.kept != "" {
		return d.kept, "they are in networks/net1/aside", nil
	}
	return "", "", nil
}

func (d *fakeDriver) KeepSetAside(context.Context, string) error { return nil }

func (d *fakeDriver) Remove(_ context.Context, network string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.removed = append(d.removed, network)
	return nil
}

// hang has no node end any more.
func (d *fakeDriver) hang() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hangs = true
}

// started is how many nodes were, and how many there are.
func (d *fakeDriver) started() (were, are int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.next, len(d.nodes)
}

// hangingStore is a backup store that does not respond to reads.
type hangingStore struct {
	backupstore.Store

	mu      sync.Mutex
	objects []backupstore.Object
}

func (s *hangingStore) String() string { return "a store" }

func (s *hangingStore) Get(ctx context.Context, _ string) (io.ReadCloser, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (s *hangingStore) add(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.objects = append(s.objects, backupstore.Object{Key: key})
}

func (s *hangingStore) List(context.Context, string) ([]backupstore.Object, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.objects), nil
}

func (s *hangingStore) Delete(_ context.Context, key string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.objects = slices.DeleteFunc(s.objects, func(o backupstore.Object) bool { return o.Key == key })
	return nil
}

type managed struct {
	t       *testing.T
	store   *model.Store
	driver  *fakeDriver
	manager *Manager
	backups *hangingStore
}

func newManaged(t *testing.T, before func(*model.Store)) *managed {
	t.Helper()
	m := newIdle(t, before)
	ended := make(chan error, 1)
	go func() { ended <- m.manager.Run(t.Context()) }()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return m
}

// newOperator returns an operator with a prepared encryption key. member.Load makes only the files that are missing.
func newOperator(t *testing.T, dir string) *member.Operator {
	t.Helper()
	private, public, err := preparedkeys.Of(t).NextPEM()
	testkit.NoError(t, err)
	testkit.NoError(t, os.MkdirAll(dir, 0o700))
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, "enc_key.pem"), []byte(private), 0o600))
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, "enc_pubk.pem"), []byte(public), 0o600))
	return testkit.Must(member.Load(member.Options{Dir: dir}, time.Now))
}

// newIdle does not run the manager. It is for tests that drive a worker themselves: the manager's
// own worker would write the same status.
func newIdle(t *testing.T, before func(*model.Store)) *managed {
	t.Helper()
	dir := t.TempDir()
	store, err := model.OpenStore(t.Context(), filepath.Join(dir, "server.db"), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	if before != nil {
		before(store)
	}
	op := newOperator(t, filepath.Join(dir, "operator"))
	releases, err := release.Open(filepath.Join(dir, "releases"))
	if err != nil {
		t.Fatal(err)
	}
	own, err := releases.AddBinaries(release.Release{Name: "own", Path: filepath.Join("testdata", "release")}, "")
	if err != nil {
		t.Fatal(err)
	}
	releases.SetCurrent(own.Name)
	d := &fakeDriver{}
	scratch := filepath.Join(dir, "scratch")
	if err := os.Mkdir(scratch, 0o700); err != nil {
		t.Fatal(err)
	}
	backups := &hangingStore{}
	m, err := New(Options{
		Store: store, Driver: d, Operator: op, Releases: releases, Log: slog.New(slog.DiscardHandler), Scratch: scratch,
		Stores: backupstore.Policy{Named: map[string]backupstore.Store{"default": backups}},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
	return &managed{t, store, d, m, backups}
}

func storeOf(w *worker) *model.Store { return w.m.o.Store.(*model.Store) } //nolint:forcetypeassert // the tests open it

var testID = model.NetworkID{Subscription: "s", Group: "g", Name: "Net1"}

func (m *managed) put(kind string, d model.Desired) *model.Operation {
	m.t.Helper()
	op := &model.Operation{Kind: kind}
	if _, err := m.store.PutDesired(m.t.Context(), model.Network{ID: testID, Location: "local", Desired: d}, model.Precondition{}, op); err != nil {
		m.t.Fatal(err)
	}
	return op
}

func (m *managed) wait(what string, ok func() bool) {
	m.t.Helper()
	if !testkit.Poll(time.Minute, 5*time.Millisecond, ok) {
		m.t.Fatalf("%s: not in time", what)
	}
}

func (m *managed) ended(op *model.Operation) model.Operation {
	m.t.Helper()
	var last model.Operation
	m.wait("the operation's end", func() bool {
		var err error
		if last, err = m.store.Operation(m.t.Context(), op.ID); err != nil {
			m.t.Fatal(err)
		}
		return last.Ended()
	})
	return last
}

func wanted() model.Desired {
	return model.Desired{NodeCount: 3, RunningState: model.RunningActive, CertificateDays: 90}
}

// TestCreateFailsWhenTheFirstNodeKeepsExiting creates a network whose first node ends again and again, creates
// it again, and deletes it.
func TestCreateFailsWhenTheFirstNodeKeepsExiting(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	m := newManaged(t, nil)
	op := m.ended(m.put(model.KindCreate, wanted()))
	if op.Status != model.OperationFailed || op.Error == nil || op.Error.Code != model.CodeFirstNodeFailed || len(op.Steps) == 0 {
		t.Errorf("got %+v, want FirstNodeFailed with steps", op)
	}
	if were, are := m.driver.started(); were != plan.FirstTries || are != 0 {
		t.Errorf("%d nodes were started, %d are left", were, are)
	}
	n, err := m.store.Network(t.Context(), testID)
	if err != nil || n.Status.ProvisioningState != model.StateFailed || len(n.Status.Nodes) != 0 {
		t.Errorf("got %+v, %v, want Failed without nodes", n.Status, err)
	}
	op = m.ended(m.put("unheard of", wanted()))
	if op.Status != model.OperationFailed || op.Error.Code != model.CodeNotImplemented {
		t.Errorf("got %+v, want NotImplemented", op)
	}
	d := wanted()
	d.Deleted = true
	op = m.ended(m.put(model.KindDelete, d))
	if op.Status != model.OperationSucceeded {
		t.Errorf("got %+v, want Succeeded", op)
	}
	if _, err := m.store.Network(t.Context(), testID); !errors.Is(err, model.ErrNotFound) {
		t.Errorf("its record: %v", err)
	}
	if !slices.Equal(m.driver.removed, []string{"net1"}) {
		t.Errorf("removed: %v", m.driver.removed)
	}
}

func TestNewServiceNamesItsNetworkInReceipts(t *testing.T) {
	t.Parallel()
	m := newManaged(t, nil)
	m.put(model.KindCreate, wanted())
	m.wait("the first node", func() bool { were, _ := m.driver.started(); return were > 0 })
	m.driver.mu.Lock()
	genesis := m.driver.genesis
	m.driver.mu.Unlock()
	start, err := genesis.Config(90, func(name string, _ []byte) (string, error) { return name, nil })
	if err != nil {
		t.Fatal(err)
	}
	names, _ := start["cose_signatures"].(map[string]any)
	if issuer, _ := names["issuer"].(string); !strings.HasPrefix(issuer, "net1-") || names["subject"] != "ledger.signature" {
		t.Errorf("got %v, want an issuer net1-… and the subject ledger.signature", names)
	}
}

func TestCanceledCreateRemovesItsNode(t *testing.T) {
	t.Parallel()
	m := newManaged(t, nil)
	m.driver.alive = true
	op := m.put(model.KindCreate, wanted())
	m.wait("a node", func() bool { were, _ := m.driver.started(); return were == 1 })
	if err := m.store.RequestCancel(t.Context(), op.ID); err != nil {
		t.Fatal(err)
	}
	if last := m.ended(op); last.Status != model.OperationCanceled {
		t.Errorf("got %+v, want Canceled", last)
	}
	if were, are := m.driver.started(); were != 1 || are != 0 {
		t.Errorf("%d nodes were started, %d are left", were, are)
	}
}

// TestManagerEndsADelete finds a delete whose network is gone already: a control plane
// died in between.
func TestManagerEndsADelete(t *testing.T) {
	t.Parallel()
	op := &model.Operation{Kind: model.KindDelete}
	m := newManaged(t, func(s *model.Store) {
		if _, err := s.PutDesired(t.Context(), model.Network{ID: testID, Location: "local", Desired: model.Desired{Deleted: true}}, model.Precondition{}, op); err != nil {
			t.Fatal(err)
		}
		if err := s.DeleteNetwork(t.Context(), testID); err != nil {
			t.Fatal(err)
		}
	})
	if last := m.ended(op); last.Status != model.OperationSucceeded {
		t.Errorf("got %+v, want Succeeded", last)
	}
	if were, _ := m.driver.started(); were != 0 {
		t.Errorf("%d nodes were started", were)
	}
}

// With the earlier desired state, an operation would have nothing to do, and end at once.
func TestOperationIsReadWithItsDesiredState(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	m := newIdle(t, nil)
	w := m.alone(wanted(), nil)
	for range 100 {
		op, ended := &model.Operation{Kind: model.KindUpdate}, make(chan error, 1)
		n := w.net
		n.Desired.NodeCount++
		go func() {
			_, err := storeOf(w).PutDesired(t.Context(), n, model.Precondition{}, op)
			ended <- err
		}()
		for w.op = nil; w.op == nil; {
			if err := w.readDesired(t.Context()); err != nil {
				t.Fatal(err)
			}
			if w.op == nil && w.net.Desired.NodeCount == n.Desired.NodeCount {
				t.Fatal("what is wanted is seen without its operation")
			}
		}
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
		if w.net.Desired.NodeCount != n.Desired.NodeCount {
			t.Fatalf("%d nodes are wanted, and %d seen", n.Desired.NodeCount, w.net.Desired.NodeCount)
		}
		if err := w.endOperation(t.Context(), model.OperationSucceeded, nil); err != nil {
			t.Fatal(err)
		}
	}
}

// After a change was requested, a status from an earlier observation must not replace Updating.
func TestStatusDoesNotGoBack(t *testing.T) {
	t.Parallel()
	m := newIdle(t, nil)
	w := m.alone(wanted(), nil)
	o := provisiontest.Scene("0 Pvt", "1 vt", "2 vt")
	w.seen = &o
	n := w.net
	n.Desired.NodeCount = 5
	if _, err := storeOf(w).PutDesired(t.Context(), n, model.Precondition{}, &model.Operation{Kind: model.KindUpdate}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"as it was stored", "as it is known"} {
		w.reportStatus(t.Context(), nil)
		if now, err := storeOf(w).Network(t.Context(), testID); err != nil || now.Status.ProvisioningState != model.StateUpdating {
			t.Errorf("%s: got %s, %v, want Updating", want, now.Status.ProvisioningState, err)
		}
		if err := w.readDesired(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestNewNetworkDoesNotTakeThePortsOfOneThatIsDown(t *testing.T) {
	t.Parallel()
	m := newManaged(t, nil)
	o := m.manager.o
	first, last := ports.Range(t, 2)
	o.Store = listedStore{status: model.Status{AppURI: fmt.Sprint("https://127.0.0.1:", first), ReadersURI: fmt.Sprint("https://127.0.0.1:", last)}}
	o.Endpoints, o.PortsFrom, o.PortsTo = nil, first, last+1
	restarted, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	if e, err := restarted.o.Endpoints.Open(t.Context(), "new", "", func() {}); err == nil {
		t.Errorf("got %s, want no free port", e.Address())
		e.Close()
	}
}

// listedStore lists one network.
type listedStore struct {
	Store
	status model.Status
}

func (s listedStore) Networks(context.Context, model.Filter) ([]model.Network, error) {
	return []model.Network{{Status: s.status}}, nil
}
