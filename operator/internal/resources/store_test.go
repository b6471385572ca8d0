package resources

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"synod/internal/managed/azure"
	"synod/internal/managed/model"
	"synod/internal/managed/model/storetest"
	"synod/internal/managed/provision"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/apiserver"
)

var (
	_ provision.Store    = (*Store)(nil)
	_ azure.NetworkStore = (*Store)(nil)
)

func TestMain(m *testing.M) { apiserver.Main(m) }

// newManager returns a manager for the API server of the tests, without other tests' resources.
func newManager(t *testing.T, config *rest.Config) manager.Manager {
	t.Helper()
	// Not client-go's global scheme: a list request of the last test's cache may still read it.
	scheme := runtime.NewScheme()
	if err := errors.Join(clientscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	m, err := manager.New(config, manager.Options{Scheme: scheme, Metrics: server.Options{BindAddress: "0"}})
	if err != nil {
		t.Fatal(err)
	}
	direct, err := client.New(apiserver.Start(t), client.Options{Scheme: m.GetScheme()})
	if err != nil {
		t.Fatal(err)
	}
	clean(t, direct)
	t.Cleanup(func() { clean(t, direct) })
	return m
}

// run runs a manager until the end of the test.
func run(t *testing.T, m manager.Manager) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- m.Start(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	if !m.GetCache().WaitForCacheSync(t.Context()) {
		t.Fatal("the cache does not start")
	}
}

// clean removes the resources of all tests. Nothing else removes finalizers here.
func clean(t *testing.T, c client.Client) {
	t.Helper()
	ctx := context.Background()
	var networks v1alpha1.NetworkList
	if err := c.List(ctx, &networks); err != nil {
		t.Fatal(err)
	}
	for i := range networks.Items {
		o := &networks.Items[i]
		if len(o.Finalizers) > 0 {
			if err := c.Patch(ctx, o, client.RawPatch("application/merge-patch+json", []byte(`{"metadata":{"finalizers":null}}`))); client.IgnoreNotFound(err) != nil {
				t.Fatal(err)
			}
		}
		if err := c.Delete(ctx, o); client.IgnoreNotFound(err) != nil {
			t.Fatal(err)
		}
	}
	var spaces corev1.NamespaceList
	if err := c.List(ctx, &spaces); err != nil {
		t.Fatal(err)
	}
	for _, ns := range spaces.Items {
		for _, o := range []client.Object{&v1alpha1.Operation{}, &v1alpha1.Backup{}, &v1alpha1.ScheduledBackup{}, &corev1.Secret{}} {
			if err := c.DeleteAllOf(ctx, o, client.InNamespace(ns.Name)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func newStore(t *testing.T, m manager.Manager, now func() time.Time) *Store {
	t.Helper()
	s, err := New(t.Context(), m, Options{Log: slog.New(slog.NewTextHandler(t.Output(), nil)), Now: now})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestStoreMeetsTheContract(t *testing.T) {
	storetest.Run(t, func(t *testing.T, c *storetest.Clock) storetest.Store {
		m := newManager(t, apiserver.Start(t))
		s := newStore(t, m, c.Now)
		run(t, m)
		for _, group := range storetest.Groups {
			apiserver.MakeNamespace(t, s.direct, Namespace(storetest.Subscription, group))
		}
		return s
	})
}

// TestFinalStateAllowsNextOperation: a client that sees a final state can begin the next operation.
func TestFinalStateAllowsNextOperation(t *testing.T) {
	c := new(storetest.Clock)
	m := newManager(t, apiserver.Start(t))
	s := newStore(t, m, c.Now)
	run(t, m)
	apiserver.MakeNamespace(t, s.direct, Namespace(storetest.Subscription, storetest.Groups[0]))
	op := &model.Operation{Kind: model.KindCreate}
	n, err := s.PutDesired(t.Context(), storetest.Network("bank"), model.Precondition{}, op)
	if err != nil {
		t.Fatal(err)
	}
	state := func(want string) {
		t.Helper()
		if n, err = s.Network(t.Context(), n.ID); err != nil || n.Status.ProvisioningState != want {
			t.Errorf("%s instead of %s, %v", n.Status.ProvisioningState, want, err)
		}
	}
	if err := s.PutStatus(t.Context(), n.ID, model.Status{ProvisioningState: model.StateSucceeded}); err != nil {
		t.Fatal(err)
	}
	state(model.StateCreating)
	op.Status = model.OperationSucceeded
	if err := s.UpdateOperation(t.Context(), *op); err != nil {
		t.Fatal(err)
	}
	state(model.StateSucceeded)
	if _, err := s.PutDesired(t.Context(), n, model.Precondition{}, &model.Operation{Kind: model.KindUpdate}); err != nil {
		t.Error(err)
	}
}
