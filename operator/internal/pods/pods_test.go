package pods

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/managedfields"
	clientscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/yaml"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/release"
	"synod/operator/api/v1alpha1"
)

var update = flag.Bool("update", false, "write the files in testdata")

// bench has a network "bank" in the namespace "money", and three machines in three zones.
type bench struct {
	client.Client
	*Driver
	t    *testing.T
	grow error  // why disks cannot grow, or nil
	log  string // of all pods
	node *httptest.Server
}

func newBench(t *testing.T, objects ...client.Object) *bench {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := clientscheme.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	b := &bench{t: t, node: httptest.NewUnstartedServer(nil)}
	for i := range 3 {
		objects = append(objects, &corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("m%d", i), Labels: map[string]string{corev1.LabelTopologyZone: fmt.Sprintf("zone-%d", i)}},
			Status:     corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}},
		})
	}
	objects = append(objects, bank(), &v1alpha1.Release{ObjectMeta: metav1.ObjectMeta{Name: "r1"}, Spec: v1alpha1.ReleaseSpec{Image: "synod-node:1", Architecture: "amd64"}})
	b.Client = fake.NewClientBuilder().WithScheme(scheme).WithTypeConverters(managedfields.NewDeducedTypeConverter()).WithObjects(objects...).WithStatusSubresource(&corev1.Pod{}, &corev1.Node{}).
		WithIndex(&corev1.Pod{}, indexNetwork, networkOf).WithIndex(&corev1.PersistentVolumeClaim{}, indexNetwork, networkOf).
		WithIndex(&corev1.PersistentVolume{}, indexNetwork, networkOf).
		// As in Kubernetes, the machine removes a pod, unless the deletion is forced.
		WithInterceptorFuncs(interceptor.Funcs{Delete: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.DeleteOption) error {
			pod, ok := o.(*corev1.Pod)
			if ok && (&client.DeleteOptions{}).ApplyOptions(options).GracePeriodSeconds == nil && !b.reachable(pod.Spec.NodeName) {
				return nil
			}
			return c.Delete(ctx, o, options...)
		}, Patch: func(ctx context.Context, c client.WithWatch, o client.Object, patch client.Patch, options ...client.PatchOption) error {
			if data, err := patch.Data(o); b.grow != nil && err == nil && strings.Contains(string(data), `"storage"`) {
				return b.grow
			}
			return c.Patch(ctx, o, patch, options...)
		}}).Build()
	b.Driver = New(Options{
		Client: b.Client, Log: slog.New(slog.DiscardHandler), Events: events.NewFakeRecorder(100), Image: "synod-operator:1", Namespace: "synod", Labels: map[string]string{"app": "synod"},
		SplitAddress: func(address string) (string, types.NamespacedName) {
			uri, _, found := strings.Cut(address, "?")
			if !found {
				return uri, types.NamespacedName{}
			}
			return uri, types.NamespacedName{Namespace: "money", Name: "keys"}
		},
		Presign: func(_ context.Context, _, address, share string) ([]byte, error) {
			switch share {
			case "missing":
				return nil, backupstore.ErrNotFound
			case "large":
				return make([]byte, 1<<20), nil
			}
			return []byte(address + " " + share), nil
		},
		Logs:     func(context.Context, *corev1.Pod) ([]byte, error) { return []byte(b.log), nil },
		Warnings: func(context.Context, client.Object) ([]corev1.Event, error) { return nil, nil },
		Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
			if b.node.Listener == nil || b.node.URL == "" {
				return nil, net.ErrClosed
			}
			return (&net.Dialer{}).DialContext(ctx, network, b.node.Listener.Addr().String())
		},
	})
	t.Cleanup(b.node.Close)
	return b
}

func bank() *v1alpha1.Network {
	return &v1alpha1.Network{
		ObjectMeta: metav1.ObjectMeta{Name: "bank", Namespace: "money", UID: "1", Generation: 1},
		Spec:       v1alpha1.NetworkSpec{Nodes: 3},
	}
}

func (b *bench) reachable(machine string) bool {
	m := &corev1.Node{}
	return machine == "" || b.Client.Get(b.t.Context(), client.ObjectKey{Name: machine}, m) == nil && m.Status.Conditions[0].Status == corev1.ConditionTrue
}

func spec(kind driver.Kind) driver.NodeSpec {
	return driver.NodeSpec{
		Network: "money/bank", Zone: "zone-1", Kind: kind, CertificateDays: 90, Release: release.Release{Name: "r1", Image: "synod-node:1"},
		Genesis: driver.Genesis{Constitution: "actions", Threshold: 1, Members: []driver.GenesisMember{{Certificate: "cert", Data: json.RawMessage(`{"a":1}`)}}},
		Join:    driver.Join{Target: "10.0.0.1:8001", ServiceCertificate: "service"},
	}
}

func (b *bench) start(s driver.NodeSpec) driver.Node {
	b.t.Helper()
	n, err := b.Start(b.t.Context(), s)
	if err != nil {
		b.t.Fatal(err)
	}
	return n
}

// pod reads a pod, and stores the changes that change makes.
func (b *bench) pod(name string, change func(*corev1.Pod)) *corev1.Pod {
	b.t.Helper()
	p := &corev1.Pod{}
	if err := b.Client.Get(b.t.Context(), client.ObjectKey{Namespace: "money", Name: name}, p); err != nil {
		b.t.Fatal(err)
	}
	if change != nil {
		change(p)
		status := p.Status
		if err := b.Update(b.t.Context(), p); err != nil {
			b.t.Fatal(err)
		}
		p.Status = status
		if err := b.Status().Update(b.t.Context(), p); err != nil {
			b.t.Fatal(err)
		}
	}
	return p
}

func (b *bench) nodes() []driver.Node {
	b.t.Helper()
	all, err := b.Nodes(b.t.Context(), "money/bank")
	if err != nil {
		b.t.Fatal(err)
	}
	return all
}

func running(machine string) func(*corev1.Pod) {
	return func(p *corev1.Pod) {
		p.Spec.NodeName, p.Status.PodIP, p.Status.Phase = machine, "10.0.0.7", corev1.PodRunning
		p.Status.ContainerStatuses = []corev1.ContainerStatus{{State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()}}}}
	}
}

func ended(code int32, message string) func(*corev1.Pod) {
	return func(p *corev1.Pod) {
		p.Status.Phase = corev1.PodSucceeded
		if code != 0 {
			p.Status.Phase = corev1.PodFailed
		}
		p.Status.ContainerStatuses = []corev1.ContainerStatus{{State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code, Message: message, FinishedAt: metav1.Now()}}}}
	}
}

// Disks grow. Where their class does not allow it, their nodes are replaced one after the other.
func TestDisksGrowOrNodesAreReplaced(t *testing.T) {
	for name, grow := range map[string]error{
		"grows": nil,
		"fixed": apierrors.NewForbidden(corev1.Resource("persistentvolumeclaims"), "bank-0", errors.New("the storageclass that provisions the pvc must support resize")),
		"quota": apierrors.NewForbidden(corev1.Resource("persistentvolumeclaims"), "bank-0", errors.New("exceeded quota: disks")),
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.grow = grow
			ready := func(p *corev1.Pod) {
				running("m0")(p)
				p.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
			}
			for i := range 3 {
				b.start(spec(driver.KindStart))
				b.pod(fmt.Sprint("bank-", i), ready)
			}
			n := &v1alpha1.Network{}
			if err := b.Client.Get(t.Context(), client.ObjectKey{Namespace: "money", Name: "bank"}, n); err != nil {
				t.Fatal(err)
			}
			n.Generation, n.Spec.Storage.Size = 2, ptr.To(resource.MustParse("20Gi"))
			if err := b.Update(t.Context(), n); err != nil {
				t.Fatal(err)
			}
			replaced := func() (all []int) {
				for range 2 {
					all = nil
					for _, n := range b.nodes() {
						if n.Replace {
							all = append(all, n.Ordinal)
						}
					}
				}
				return all
			}
			if name != "fixed" {
				if all := replaced(); len(all) > 0 {
					t.Errorf("replaced: %v", all)
				}
				return
			}
			for next := range 3 {
				if all := replaced(); !slices.Equal(all, []int{next}) {
					t.Fatalf("replaced: %v, want node %d", all, next)
				}
				b.start(spec(driver.KindJoin))
				if err := b.Stop(t.Context(), "money/bank", next, false); err != nil {
					t.Fatal(err)
				}
				if all := replaced(); len(all) > 0 {
					t.Errorf("replaced while a node starts: %v", all)
				}
				b.pod(fmt.Sprint("bank-", next+3), ready)
			}
			if all := replaced(); len(all) > 0 {
				t.Errorf("replaced: %v", all)
			}
		})
	}
}

// The pods of a network whose users have set everything.
func TestPodsMatchGoldenFiles(t *testing.T) {
	b := newBench(t)
	n := bank()
	n.Spec.Storage.Size = ptr.To(resource.MustParse("1Gi"))
	n.Spec.Pod = v1alpha1.PodSpec{
		Labels: map[string]string{"team": "a", v1alpha1.LabelNetwork: "not mine"}, Annotations: map[string]string{"note": "x"},
		Resources:    corev1.ResourceRequirements{Limits: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("1000M")}},
		NodeSelector: map[string]string{"disk": "fast"}, Tolerations: []corev1.Toleration{{Key: corev1.TaintNodeNotReady, Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoExecute}},
		RuntimeClassName: ptr.To("kata-qemu-snp"), PriorityClassName: "high", ImagePullSecrets: []corev1.LocalObjectReference{{Name: "registry"}},
	}
	k := key{"money", "bank"}
	node := &disk{ordinal: 4, record: record{Image: "synod-node:1", Args: []string{"node"}, Zone: "zone-1", Architecture: "arm64"}}
	node.claim = b.Driver.claim(k, n, node.ordinal)
	plain := b.Driver.pod(k, n, node)
	n.Spec.Pod.Attestation = &runtime.RawExtension{Raw: []byte(`{}`)}
	attested := b.Driver.pod(k, n, node)
	node.Files = &files{Node: 2, Sealed: true}
	copied := b.Driver.filesPod(k, n, node)
	node.Files = &files{Node: 2, Before: 500}
	lent := b.Driver.filesPod(k, bank(), node).Spec.Containers[0].Args
	node.Files = &files{Disk: "old-1"}
	kept := b.Driver.filesPod(k, bank(), node).Spec.Volumes[1].PersistentVolumeClaim.ClaimName
	if strings.Join(lent, " ") != "copy /from /var/lib/synod --before 500" || kept != "old-1" {
		t.Errorf("got %q, %s, want a copy of the files before 500 from old-1", lent, kept)
	}
	node.Files = &files{Target: "s3://b/p", Secret: "keys", Share: "bank-1"}
	fetched := b.Driver.filesPod(k, bank(), node)
	for name, o := range map[string]any{"node": plain, "attested": attested, "copy": copied, "fetch": fetched, "claim": b.Driver.claim(k, n, 4)} {
		text, err := yaml.Marshal(o)
		if err != nil {
			t.Fatal(err)
		}
		file := filepath.Join("testdata", name+".yaml")
		if *update {
			if err := os.WriteFile(file, text, 0o644); err != nil { //nolint:gosec // the test's own file
				t.Fatal(err)
			}
		}
		if want, err := os.ReadFile(file); err != nil || string(want) != string(text) {
			t.Errorf("%s has changed (%v): run the test with -update, and read the difference", file, err)
		}
	}
}

// A node from its start to its end, and what is left of it.
func TestNodeIsTrackedFromStartToEnd(t *testing.T) {
	b := newBench(t)
	if n := b.start(spec(driver.KindStart)); n.Ordinal != 0 || !n.Alive || n.Waiting == "" {
		t.Errorf("got %+v, want node 0, alive and waiting", n)
	}
	if n := b.nodes(); len(n) != 1 || !n[0].Alive || n[0].Waiting == "" || n[0].Address != "" {
		t.Errorf("waiting: %+v", n)
	}
	service, _ := b.serve()
	b.pod("bank-0", running("m2"))
	n := b.nodes()[0]
	if !n.Alive || n.Waiting != "" || n.Address != "10.0.0.7:8000" || n.JoinAddress != "10.0.0.7:8001" || n.Zone != "zone-2" || len(n.NodeID) != 64 || n.ServiceCertificate != service {
		t.Errorf("running: %+v", n)
	}
	b.log = "2026 [fatal] node.go:1 | disk full\n"
	b.pod("bank-0", ended(1, ""))
	dead := b.nodes()[0]
	if dead.Alive || dead.End() != "exit code 1: disk full" || dead.NodeID != n.NodeID || dead.EndedAt.IsZero() {
		t.Errorf("ended: %+v", dead)
	}
	if err := b.Stop(t.Context(), "money/bank", 0, true); err != nil {
		t.Fatal(err)
	}
	if n := b.nodes(); len(n) != 1 || n[0].End() != dead.End() {
		t.Errorf("its disk was kept: %+v", n)
	}
	if err := b.Stop(t.Context(), "money/bank", 0, false); err != nil {
		t.Fatal(err)
	}
	if n := b.nodes(); len(n) != 0 {
		t.Errorf("removed: %+v", n)
	}
	if n := b.start(spec(driver.KindJoin)); n.Ordinal != 1 {
		t.Errorf("node %d, want a new number", n.Ordinal)
	}
	if err := b.Stop(t.Context(), "money/bank", 1, true); err != nil {
		t.Fatal(err)
	}
	if n := b.nodes()[0]; n.Alive || !n.Stopped || n.Why != "the operator stopped it" {
		t.Errorf("stopped: %+v", n)
	}
}

// newService returns the certificate of a service, PEM, and one that it has signed for a node.
func newService(t *testing.T) (string, tls.Certificate) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), IsCA: true, BasicConstraintsValid: true}
	service, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	node, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{SerialNumber: big.NewInt(2)}, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return identity.CertPEM(service), tls.Certificate{Certificate: [][]byte{node}, PrivateKey: key}
}

// serve starts a node that responds. It returns the certificate of its service, and the one that it names.
func (b *bench) serve() (service string, named *atomic.Value) {
	service, node := newService(b.t)
	named = &atomic.Value{}
	named.Store(service)
	b.node.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"state":"PartOfPublicNetwork","service_certificate":%q}`, named.Load())
	})
	b.node.TLS = &tls.Config{Certificates: []tls.Certificate{node}}
	b.node.StartTLS()
	return service, named
}

// The machine of a node cannot be reached. The node may run, until the operator gives it up.
func TestNodeOnLostMachineLivesUntilGivenUp(t *testing.T) {
	b := newBench(t)
	b.start(spec(driver.KindStart))
	b.pod("bank-0", running("m1"))
	m := &corev1.Node{}
	if err := b.Client.Get(t.Context(), client.ObjectKey{Name: "m1"}, m); err != nil {
		t.Fatal(err)
	}
	m.Status.Conditions[0].Status = corev1.ConditionUnknown
	if err := b.Status().Update(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	if n := b.nodes()[0]; !n.Alive {
		t.Errorf("got %+v, want a node that is alive", n)
	}
	if err := b.Stop(t.Context(), "money/bank", 0, true); err != nil {
		t.Fatal(err)
	}
	all, err := b.disks(t.Context(), key{"money", "bank"})
	if err != nil || len(all) != 1 || all[0].pod != nil || all[0].End == nil || !all[0].End.Lost {
		t.Errorf("got %+v, %v, want one lost node without a pod", all, err)
	}
}

// Deleting a network leaves its disks, unless its user wants otherwise.
func TestDeletionRetainsDisksByDefault(t *testing.T) {
	for _, policy := range []string{"", "Retain", "Delete"} {
		b := newBench(t)
		b.start(spec(driver.KindStart))
		n := &v1alpha1.Network{}
		if err := b.Client.Get(t.Context(), client.ObjectKey{Namespace: "money", Name: "bank"}, n); err != nil {
			t.Fatal(err)
		}
		n.Finalizers, n.Spec.DeletionPolicy = []string{v1alpha1.FinalizerNodes}, policy
		if err := b.Update(t.Context(), n); err != nil {
			t.Fatal(err)
		}
		if err := b.Delete(t.Context(), n); err != nil {
			t.Fatal(err)
		}
		if err := b.Stop(t.Context(), "money/bank", 0, false); err != nil {
			t.Fatal(err)
		}
		if err := b.Remove(t.Context(), "money/bank"); err != nil {
			t.Fatal(err)
		}
		if all := b.nodes(); len(all) != 0 {
			t.Errorf("%q: got %+v, want no nodes", policy, all)
		}
		var left corev1.PersistentVolumeClaimList
		if err := b.List(t.Context(), &left, client.MatchingLabels{v1alpha1.LabelRetained: "true", v1alpha1.LabelNetwork: "bank"}); err != nil || (len(left.Items) == 1) != (policy != "Delete") {
			t.Errorf("%q: %d disks are left, %v", policy, len(left.Items), err)
		}
		// A new network of this name has no nodes, and gives its own the next numbers.
		if err := b.Patch(t.Context(), n, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))); err != nil {
			t.Fatal(err)
		}
		if err := b.Create(t.Context(), bank()); err != nil {
			t.Fatal(err)
		}
		if first := b.start(spec(driver.KindStart)); (first.Ordinal == 1) != (policy != "Delete") {
			t.Errorf("%q: the first node is %d", policy, first.Ordinal)
		}
	}
}

// A node that recovers starts when its disk has the files.
func TestRecoveryStartsAfterTheCopy(t *testing.T) {
	b := newBench(t)
	b.start(spec(driver.KindStart))
	s := spec(driver.KindRecover)
	s.Recover = driver.Recover{Node: 0, PreviousCertificate: "before"}
	b.start(s)
	if n := b.nodes()[1]; !n.Alive || n.Waiting == "" {
		t.Errorf("got %+v, want a node that is alive and waiting", n)
	}
	b.pod("bank-1-files", running("m0"))
	if n := b.nodes()[1]; n.Waiting != "copying the ledger of node 0" {
		t.Errorf("got %+v, want a node that copies the ledger of node 0", n)
	}
	b.pod("bank-1-files", func(p *corev1.Pod) {
		ended(0, "")(p)
		p.Status.Phase = corev1.PodRunning // the phase follows later
	})
	if n := b.nodes()[1]; !n.Alive {
		t.Errorf("got %+v, want a node that is alive", n)
	}
	b.pod("bank-1", running("m0"))
	if err := b.Client.Get(t.Context(), client.ObjectKey{Namespace: "money", Name: "bank-1-files"}, &corev1.Pod{}); client.IgnoreNotFound(err) != nil || err == nil {
		t.Errorf("the pod that copied is still there: %v", err)
	}
	if n := b.nodes()[1]; !n.Alive || n.Waiting != "" {
		t.Errorf("got %+v, want a node that is alive and not waiting", n)
	}
	b.start(s)
	b.log = "copy ledger: no space left on device"
	b.pod("bank-2-files", ended(1, ""))
	if n := b.nodes()[2]; n.Alive || n.End() != "exit code 1; its log ends with: copy ledger: no space left on device" {
		t.Errorf("got %+v, want a node that has ended with the copy's error", n)
	}
}

func TestPresignedAddressesAreRenewed(t *testing.T) {
	b, s, now, lists := newBench(t), spec(driver.KindRecover), time.Now(), 0
	b.o.Now = func() time.Time { return now }
	b.o.Presign = func(_ context.Context, network, address, share string) ([]byte, error) {
		lists++
		return fmt.Appendf(nil, "%s %s %s %d", network, address, share, lists), nil
	}
	s.Recover = driver.Recover{Backup: &driver.BackupCopy{Target: "store:main", Share: "one"}}
	b.start(s)
	b.pod("bank-0-files", running("m0"))
	later := func(want string) {
		t.Helper()
		now = now.Add(renewEvery + time.Second)
		b.nodes()
		b.nodes()
		config := &corev1.ConfigMap{}
		err := b.Client.Get(t.Context(), client.ObjectKey{Namespace: "money", Name: "bank-0-files"}, config)
		if got := string(config.BinaryData[presignedFile]); err != nil || got != want || *config.Immutable {
			t.Errorf("got %q and %v, want %q in a ConfigMap that can change", got, err, want)
		}
	}
	later("money/bank store:main one 2")
	_, all, err := b.disksOf(t.Context(), "money/bank")
	if err != nil {
		t.Fatal(err)
	}
	all[0].Files.Store = "s3://b/p?credentials=theirs%2Fkeys"
	if err := b.save(t.Context(), &all[0]); err != nil {
		t.Fatal(err)
	}
	later("money/bank store:main one 2")
}

func TestFetchGetsTheKeyOfTheBackup(t *testing.T) {
	service, err := identity.NewMember("service", "", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for _, target := range []string{"s3://b/p", "store:main"} {
		b, s := newBench(t), spec(driver.KindRecover)
		s.Recover = driver.Recover{Backup: &driver.BackupCopy{Target: target, Share: "one"}, PreviousCertificate: service.CertPEM}
		b.start(s)
		args := b.pod("bank-0-files", nil).Spec.Containers[0].Args
		if want := []string{ServiceKey, model.ServiceKey(service.CertPEM)}; !slices.Equal(args[4:], want) {
			t.Errorf("%s: got %q, want %q at the end", target, args, want)
		}
	}
}

// A node that restores a backup gets the name of the Secret, and no keys.
func TestRestoreGetsASecretNameAndNoKeys(t *testing.T) {
	b := newBench(t)
	s := spec(driver.KindRecover)
	s.Recover = driver.Recover{Backup: &driver.BackupCopy{Target: "s3://b/p?credentials=money%2Fkeys", Share: "bank-1"}}
	b.start(s)
	c := b.pod("bank-0-files", nil).Spec.Containers[0]
	if !slices.Equal(c.Args, []string{"fetch", "s3://b/p", "bank-1", "/var/lib/synod"}) || c.Env[1].ValueFrom.SecretKeyRef.Name != "keys" {
		t.Errorf("got %q %+v, want a fetch with the keys of the Secret", c.Args, c.Env)
	}
	// The keys of a named store stay with the operator: the pod gets signed addresses.
	for i, target := range []string{"store:main", ""} {
		s.Recover.Backup.Target = target
		b.start(s)
		name := fmt.Sprintf("bank-%d", i+1)
		c := b.pod(name+"-files", nil).Spec.Containers[0]
		if !slices.Equal(c.Args, []string{"fetch", "/etc/synod/backup.presigned", "bank-1", "/var/lib/synod"}) || len(c.Env) != 0 || c.VolumeMounts[1].MountPath != "/etc/synod" {
			t.Errorf("got %q %+v %+v, want a fetch by the presigned file, without keys", c.Args, c.Env, c.VolumeMounts)
		}
		config, at := &corev1.ConfigMap{}, client.ObjectKey{Namespace: "money", Name: name + "-files"}
		if err := b.Client.Get(t.Context(), at, config); err != nil || string(config.BinaryData["backup.presigned"]) != target+" bank-1" {
			t.Errorf("got %v %+v, want the presigned address in the configuration", err, config)
		}
		// The addresses go as soon as they are of no use.
		if i == 0 {
			b.pod(name+"-files", ended(0, ""))
			b.nodes()
			b.pod(name, running("m0"))
		} else if err := b.Stop(t.Context(), "money/bank", i+1, true); err != nil {
			t.Fatal(err)
		}
		if err := b.Client.Get(t.Context(), at, config); !apierrors.IsNotFound(err) {
			t.Errorf("the addresses of the backup are still there: %v", err)
		}
		if err := b.Client.Get(t.Context(), client.ObjectKey{Namespace: "money", Name: name}, config); err != nil || len(config.BinaryData) > 0 {
			t.Errorf("the node's own ConfigMap: %v, %+v", err, config.BinaryData)
		}
	}
	s.Recover.Backup.Share = "large"
	if _, err := b.Start(t.Context(), s); err == nil || !strings.Contains(err.Error(), "s3://BUCKET/PREFIX") {
		t.Errorf("a backup with too many files: %v", err)
	}
	s.Recover.Backup.Share = "missing"
	if _, err := b.Start(t.Context(), s); !errors.Is(err, backupstore.ErrNotFound) {
		t.Errorf("a missing backup: %v", err)
	}
	if n := len(b.nodes()); n != 3 {
		t.Errorf("%d nodes, want 3", n)
	}
}

// A node that has not started is replaced if the settings change that may be the reason. Others stay.
func TestNewSettingsReplaceOnlyStuckNodes(t *testing.T) {
	b := newBench(t)
	b.start(spec(driver.KindStart))
	b.start(spec(driver.KindJoin))
	b.pod("bank-0", running("m0"))
	n := bank()
	if err := b.Client.Get(t.Context(), client.ObjectKeyFromObject(n), n); err != nil {
		t.Fatal(err)
	}
	n.Spec.Nodes = 5 // no reason
	if err := b.Client.Update(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	if nodes := b.nodes(); !nodes[0].Alive || !nodes[1].Alive {
		t.Errorf("got %+v, want both nodes alive", nodes)
	}
	n.Spec.Pod.NodeSelector = map[string]string{"disk": "fast"}
	if err := b.Client.Update(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	b.nodes()
	if nodes := b.nodes(); !nodes[0].Alive || nodes[1].Alive || !strings.Contains(nodes[1].Why, "settings") {
		t.Errorf("got %+v, want only node 1 ended, because of the settings", nodes)
	}
}

// The disk with the last signature of the highest view is chosen.
func TestFurthestPicksTheLastSignature(t *testing.T) {
	b := newBench(t)
	for range 3 {
		b.start(spec(driver.KindJoin))
	}
	b.respond(map[string]string{"bank-0-reach": `{"tip":"2.90","first":7}`, "bank-1-reach": `{"tip":"3.40","sealed":true,"signer":"ab"}`, "bank-2-reach": `{"tip":"3.39"}`})
	got, err := b.Furthest(t.Context(), "money/bank")
	if want := (driver.Disk{Ordinal: 1, Signer: "ab", Sealed: []int{1}}); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	var pods corev1.PodList
	if err := b.List(t.Context(), &pods, client.HasLabels{v1alpha1.LabelTask}); err != nil || len(pods.Items) != 0 {
		t.Errorf("%d pods are left, %v", len(pods.Items), err)
	}
	if first := b.nodes()[0].DiskFrom; first != 7 {
		t.Errorf("the ledger on the disk begins at %d", first)
	}
}

// respond ends pods that read disks, once they exist.
func (b *bench) respond(responses map[string]string) {
	go func() {
		for name, response := range responses {
			testkit.Poll(time.Hour, time.Millisecond, func() bool {
				return b.Client.Get(b.t.Context(), client.ObjectKey{Namespace: "money", Name: name}, &corev1.Pod{}) == nil || b.t.Context().Err() != nil
			})
			b.pod(name, ended(0, response))
		}
	}()
}

// A new network finds the disk with the longest ledger of a deleted one, in its own namespace.
func TestNewNetworkFindsTheLongestRetainedLedger(t *testing.T) {
	b := newBench(t)
	for _, c := range []struct{ namespace, name, network, retained string }{
		{"money", "old-1", "old", "true"}, {"money", "old-2", "old", "true"}, {"money", "old-3", "old", ""}, {"money", "other-0", "other", "true"}, {"theirs", "old-0", "old", "true"},
	} {
		claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: c.namespace, Name: c.name, Labels: map[string]string{v1alpha1.LabelNetwork: c.network}}}
		if c.retained != "" {
			claim.Labels[v1alpha1.LabelRetained] = c.retained
		}
		if err := b.Create(t.Context(), claim); err != nil {
			t.Fatal(err)
		}
	}
	b.respond(map[string]string{"bank-0-reach": `{"tip":"2.90","service":"one"}`, "bank-1-reach": `{"tip":"3.40","service":"two"}`})
	got, err := b.Retained(t.Context(), "money/bank", "old")
	if want := (driver.RetainedDisk{Name: "old-2", ServiceCertificate: "two", Last: 40}); err != nil || got != want {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	if _, err := b.Retained(t.Context(), "money/bank", "gone"); !errors.Is(err, driver.ErrNoLedger) {
		t.Errorf("a network without disks: %v", err)
	}
}

// A new node gets the ledger files that only the disk of a stopped node has.
func TestNewNodeGetsFilesOfAStoppedNode(t *testing.T) {
	b := newBench(t)
	b.start(spec(driver.KindJoin))
	with := spec(driver.KindJoin)
	with.Join.History = &driver.History{Node: 0, Before: 500}
	if _, err := b.Start(t.Context(), with); err == nil {
		t.Error("the disk of a running node was lent")
	}
	b.pod("bank-0", ended(1, "killed"))
	b.nodes()
	b.start(with)
	all := b.nodes()
	if len(all) != 2 || all[0].Lent != 1 || !all[1].Spare || all[1].Waiting == "" {
		t.Errorf("got %+v, want node 0 lending to node 1, a waiting spare", all)
	}
	b.pod("bank-1-files", running("m1"))
	if n := b.nodes()[1]; all[1].Machine != "" || n.Machine != "m1" {
		t.Errorf("got the machines %q and %q, want none until the copy begins on m1", all[1].Machine, n.Machine)
	}
	b.pod("bank-1-files", ended(0, ""))
	if n := b.nodes()[1]; !n.Spare || !n.Alive {
		t.Errorf("got %+v, want a spare that is alive", n)
	}
}

func TestWaitingNodeSaysWhy(t *testing.T) {
	b := newBench(t)
	claim := &corev1.PersistentVolumeClaim{Spec: corev1.PersistentVolumeClaimSpec{StorageClassName: ptr.To("fast")}}
	unscheduled := func(message string) corev1.PodStatus {
		return corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: message}}}
	}
	container := func(reason, message string) corev1.PodStatus {
		return corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: message}}}}}
	}
	for _, c := range []struct {
		status corev1.PodStatus
		claim  *corev1.PersistentVolumeClaim
		want   string
	}{
		{unscheduled("0/3 nodes are available: 2 Insufficient memory, 1 node(s) had untolerated taint(s). preemption: 0/3 nodes are available: 3 No victims."), claim, "no machine has room for it: 2 Insufficient memory, 1 node(s) had untolerated taint(s)"},
		{unscheduled("0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims. not found"), claim, "its disk is not available: pod has unbound immediate PersistentVolumeClaims"},
		{unscheduled(`storageclass.storage.k8s.io "fast" not found`), claim, `its disk is not available: storageclass.storage.k8s.io "fast" not found`},
		{unscheduled("anything"), &corev1.PersistentVolumeClaim{}, "it has no disk: the cluster has no default storage class"},
		{unscheduled(""), claim, "no machine has room for it: Kubernetes is looking for one"},
		{container("ImagePullBackOff", "Back-off pulling image \"x\"\n"), claim, `its image cannot be fetched: Back-off pulling image "x"`},
		{container("ErrImageNeverPull", ""), claim, "its image cannot be fetched: ErrImageNeverPull"},
		{container("CreateContainerConfigError", `secret "keys" not found`), claim, `its container cannot be created: secret "keys" not found`},
		{container("ContainerCreating", ""), claim, ""},
		{container("ImagePullBackOff", strings.Repeat("é", 1000)), claim, "its image cannot be fetched: " + strings.Repeat("é", 125) + "…"},
	} {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{CreationTimestamp: metav1.Now()}, Status: c.status}
		if got := b.waiting(t.Context(), pod, &disk{claim: c.claim}); !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
	// The pod knows only that the disk is missing. An event of its claim says why.
	b.o.Warnings = func(_ context.Context, about client.Object) ([]corev1.Event, error) {
		return []corev1.Event{{Message: "no class for " + about.GetName()}}, nil
	}
	claim.Name, claim.UID = "bank-7", "7"
	pod := &corev1.Pod{Status: unscheduled("0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims. not found")}
	if got := b.waiting(t.Context(), pod, &disk{claim: claim}); got != "its disk is not available: no class for bank-7" {
		t.Error(got)
	}
}

func TestEndedNodeReportsTheCause(t *testing.T) {
	b := newBench(t)
	moved := func(reason string) []corev1.PodCondition {
		return []corev1.PodCondition{{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue, Reason: reason}}
	}
	state := func(code int32, reason string) []corev1.ContainerStatus {
		return []corev1.ContainerStatus{{State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code, Reason: reason}}}}
	}
	for _, c := range []struct {
		log    string
		status corev1.PodStatus
		want   string
	}{
		{"panic: no\n\ngoroutine 1 [running]:", corev1.PodStatus{ContainerStatuses: state(2, "Error")}, "exit code 2: panic: no"},
		{"bye", corev1.PodStatus{ContainerStatuses: state(0, "Completed"), Conditions: moved("EvictionByEvictionAPI")}, "its machine was drained (exit code 0); its log ends with: bye"},
		{"bye", corev1.PodStatus{ContainerStatuses: state(137, "Error")}, "killed by SIGKILL; its log ends with: bye"},
		{"bye", corev1.PodStatus{ContainerStatuses: state(137, "OOMKilled")}, "the kernel killed it: it needed more memory than its limit; its log ends with: bye"},
		{"bye", corev1.PodStatus{ContainerStatuses: state(255, "Unknown")}, "the machine was switched off or restarted while it ran; its log ends with: bye"},
		{"", corev1.PodStatus{Reason: "Evicted", Message: "The node was low on resource: memory. "}, "The node was low on resource: memory"},
		{"", corev1.PodStatus{Conditions: moved("DeletionByTaintManager")}, "its machine was lost"},
		{"", corev1.PodStatus{}, "its pod has failed"},
	} {
		b.log = c.log
		e := b.causeOfEnd(t.Context(), &corev1.Pod{Status: c.status})
		if got := (driver.Node{Why: e.Why, Said: e.Said}).End(); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}

// The Services lead to the nodes that the reconciler names, and an operator without a connection
// closes no network.
func TestServicesLeadToTheRoutedNodes(t *testing.T) {
	b := newBench(t)
	addresses := []string{}
	for i := range 3 {
		b.start(spec(driver.KindJoin))
		b.pod(fmt.Sprintf("bank-%d", i), func(p *corev1.Pod) {
			running("m0")(p)
			p.Status.PodIP = fmt.Sprintf("10.0.0.%d", i)
		})
		addresses = append(addresses, fmt.Sprintf("10.0.0.%d:8000", i))
	}
	e, err := b.Endpoints().Open(t.Context(), "money/bank", "", func() {})
	if err != nil {
		t.Fatal(err)
	}
	if e.Address() != "bank.money.svc:443" {
		t.Errorf("address %s", e.Address())
	}
	expect := func(what string, want ...string) {
		t.Helper()
		var got []string
		for i := range 3 {
			p := b.pod(fmt.Sprintf("bank-%d", i), nil)
			got = append(got, strings.TrimSuffix(p.Labels[v1alpha1.LabelServes]+" "+p.Labels[v1alpha1.LabelRole], " "))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", what, got, want)
		}
	}
	e.Route(addresses[1], addresses[0])
	expect("routes", "true backup", "true primary", "")
	e.Drop(addresses[1])
	expect("a node without a response", "true primary", "", "")
	e.Drop(addresses[0])
	expect("no node responds", "true backup", "true primary", "")
	e.Close()
	b.nodes()
	expect("the operator has ended", "true backup", "true primary", "")
}

// Only networks that survive the loss of a node limit drains, and others' objects are left alone.
func TestBudgetLimitsDrainsOnlyWithRedundancy(t *testing.T) {
	b := newBench(t, &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: "shop", Namespace: "money"}, Spec: corev1.ServiceSpec{Selector: map[string]string{"app": "shop"}}})
	b.start(spec(driver.KindStart))
	budget := &policyv1.PodDisruptionBudget{}
	if err := b.Client.Get(t.Context(), client.ObjectKey{Namespace: "money", Name: "bank"}, budget); err != nil || budget.Spec.MinAvailable.IntValue() != 2 {
		t.Errorf("got %v, %v, want minAvailable of 2", budget.Spec.MinAvailable, err)
	}
	n := &v1alpha1.Network{}
	if err := b.Client.Get(t.Context(), client.ObjectKey{Namespace: "money", Name: "bank"}, n); err != nil {
		t.Fatal(err)
	}
	n.Spec.Nodes, n.Generation = 1, 2
	if err := b.Update(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	b.nodes()
	if err := b.Client.Get(t.Context(), client.ObjectKey{Namespace: "money", Name: "bank"}, budget); err == nil {
		t.Error("a budget for one node blocks drains")
	}
	shop := bank()
	shop.Name, shop.UID = "shop", "2"
	if err := b.Create(t.Context(), shop); err != nil {
		t.Fatal(err)
	}
	s := spec(driver.KindStart)
	s.Network = "money/shop"
	if _, err := b.Start(t.Context(), s); err == nil || !strings.Contains(err.Error(), "exists already") {
		t.Errorf("a network took the Service of another controller: %v", err)
	}
}

// While nodes are replaced or removed, more nodes vote than the spec wants. Drains must leave a majority
// of these, because a node never returns.
func TestBudgetKeepsMajority(t *testing.T) {
	for _, c := range []struct{ wanted, voters, stay int32 }{{3, 3, 2}, {3, 4, 3}, {3, 9, 5}, {1, 3, 2}, {5, 5, 4}, {1, 1, 0}} {
		b, n := newBench(t), bank()
		at := client.ObjectKeyFromObject(n)
		if err := b.Patch(t.Context(), n, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"nodes":%d}}`, c.wanted))); err != nil {
			t.Fatal(err)
		}
		b.start(spec(driver.KindStart))
		status := `{"status":{"nodes":[{"role":"Primary"},{"role":"Retired"}` + strings.Repeat(`,{"role":"Backup"}`, int(c.voters)-1) + `]}}`
		if err := b.Patch(t.Context(), n, client.RawPatch(types.MergePatchType, []byte(status))); err != nil {
			t.Fatal(err)
		}
		b.nodes()
		budget, stay := &policyv1.PodDisruptionBudget{}, int32(0)
		if b.Get(t.Context(), at, budget) == nil {
			stay = budget.Spec.MinAvailable.IntVal
		}
		if stay != c.stay {
			t.Errorf("%+v: %d nodes have to stay", c, stay)
		}
	}
}

// A drain took the operator after it had trusted a replacement, and before it had retired the lost node.
// Four nodes voted, and the budget let the second of them go.
func TestBudgetCountsANodeFromItsStart(t *testing.T) {
	b, n := newBench(t), bank()
	b.editSpec(func(s *v1alpha1.NetworkSpec) { s.Nodes = 3 })
	b.start(spec(driver.KindStart))
	status := `{"status":{"nodes":[{"ordinal":5,"role":"Primary"},{"ordinal":6,"role":"Backup"},{"ordinal":7,"role":"Backup"}]}}`
	if err := b.Patch(t.Context(), n, client.RawPatch(types.MergePatchType, []byte(status))); err != nil {
		t.Fatal(err)
	}
	want := func(when string, stay int32) {
		b.nodes()
		budget := &policyv1.PodDisruptionBudget{}
		if err := b.Get(t.Context(), client.ObjectKeyFromObject(n), budget); err != nil || budget.Spec.MinAvailable.IntValue() != int(stay) {
			t.Errorf("%s: got %v, %v, want %d nodes to stay", when, budget.Spec.MinAvailable, err, stay)
		}
	}
	want("while the fourth node waits for a machine", 2)
	b.pod("bank-0", running("m1"))
	want("when it runs", 3)
}

// Drains took all three first nodes before their replacements had fetched the earlier ledger files.
func TestBudgetKeepsAVoterWithTheWholeLedger(t *testing.T) {
	b := newBench(t)
	for i := range 3 {
		b.start(spec(driver.KindJoin))
		b.pod(fmt.Sprintf("bank-%d", i), func(p *corev1.Pod) {
			running("m0")(p)
			p.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
		})
	}
	for _, c := range []struct {
		when, reason string
		from         []uint64
		stay         int
	}{
		{"two have it", model.ReasonFetching, []uint64{1, 1, 500}, 2},
		{"one has it", model.ReasonFetching, []uint64{1, 500, 500}, 3},
		{"the others cannot fetch", "Missing", []uint64{1, 500, 500}, 2},
		{"the newest has not reported", model.ReasonFetching, []uint64{1, 500, 0}, 3},
		{"none has it", model.ReasonFetching, []uint64{500, 500, 500}, 2},
		{"the other one has ended", model.ReasonFetching, []uint64{1, 500, 500, 1}, 3},
	} {
		var status model.Status
		for i, from := range c.from {
			status.Nodes = append(status.Nodes, model.NodeStatus{Ordinal: i, Role: model.RoleBackup, LedgerFrom: from})
		}
		patch, err := json.Marshal(object{"status": object{"record": status, "conditions": []object{{"type": model.ConditionLedgerWhole, "reason": c.reason}}}})
		if err != nil {
			t.Fatal(err)
		}
		if err := b.Patch(t.Context(), bank(), client.RawPatch(types.MergePatchType, patch)); err != nil {
			t.Fatal(err)
		}
		b.nodes()
		budget := &policyv1.PodDisruptionBudget{}
		if err := b.Get(t.Context(), client.ObjectKeyFromObject(bank()), budget); err != nil || budget.Spec.MinAvailable.IntValue() != c.stay {
			t.Errorf("%s: got %v, %v, want %d nodes to stay", c.when, budget.Spec.MinAvailable, err, c.stay)
		}
	}
}

// Two deleted networks had the same name. The length of their ledgers does not say which one the user wants.
func TestAmbiguousRetainedDisksAreRefused(t *testing.T) {
	for _, c := range []struct{ name, later, files, want string }{
		{"recovered from the earlier one", `{"tip":"5.95","service":"later"}`, "null", "old-1"},
		{"never started", `{}`, "null", "old-0"},
		{"half a copy", "", `{"disk":"old-0"}`, "old-0"},
		{"another service", `{"tip":"2.40","service":"later"}`, "null", "kubectl label pvc old-1 "},
	} {
		claim := func(name, record string) client.Object {
			return &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{
				Namespace: "money", Name: name, Annotations: map[string]string{v1alpha1.AnnotationNode: record},
				Labels: map[string]string{v1alpha1.LabelNetwork: "old", v1alpha1.LabelRetained: "true"},
			}}
		}
		b := newBench(t, claim("old-0", `{"networkSince":"2026-01-01T00:00:00Z"}`), claim("old-1", `{"networkSince":"2026-02-01T00:00:00Z","files":`+c.files+`}`))
		responses := map[string]string{"bank-0-reach": `{"tip":"3.90","service":"earlier"}`}
		if c.later != "" {
			responses["bank-1-reach"] = c.later
		}
		b.respond(responses)
		got, err := b.Retained(t.Context(), "money/bank", "old")
		if got.Name != c.want && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %+v, %v, want %q", c.name, got, err, c.want)
		}
	}
}

// Nodes that never joined have empty disks. They do not make a majority: the last committed transactions
// may be on the disks that cannot be read.
func TestFurthestNeedsLedgers(t *testing.T) {
	for second, want := range map[string]error{`{}`: errDisk, `{"tip":"2.8"}`: nil} {
		b := newBench(t)
		for range 5 {
			b.start(spec(driver.KindJoin))
		}
		synctest.Test(t, func(t *testing.T) {
			b.t = t
			b.respond(map[string]string{"bank-2-reach": `{"tip":"2.9"}`, "bank-3-reach": second, "bank-4-reach": second})
			if _, err := b.Furthest(t.Context(), "money/bank"); !errors.Is(err, want) {
				t.Errorf("two disks with %s: %v, want %v", second, err, want)
			}
		})
	}
}

// claimsUnreadable is a client whose cache cannot return single claims.
type claimsUnreadable struct{ client.Client }

var errClaimUnreadable = errors.New("the cache has not started")

func (c claimsUnreadable) Get(ctx context.Context, key client.ObjectKey, o client.Object, options ...client.GetOption) error {
	_, isClaim := o.(*corev1.PersistentVolumeClaim)
	if isClaim {
		return errClaimUnreadable
	}
	return c.Client.Get(ctx, key, o, options...)
}

// Without the claim, the driver cannot see that a person has given the disk up, and would wait for the disk.
func TestFurthestReportsAClaimThatItCannotRead(t *testing.T) {
	b := newBench(t)
	b.start(spec(driver.KindJoin))
	b.o.Client = claimsUnreadable{b.Client}
	synctest.Test(t, func(t *testing.T) {
		_, err := b.Furthest(t.Context(), "money/bank")
		if !errors.Is(err, errClaimUnreadable) {
			t.Errorf("got %v", err)
		}
	})
}

func TestHostIsCertifiedAndAdvertised(t *testing.T) {
	b := newBench(t)
	b.start(spec(driver.KindJoin))
	e, err := b.Endpoints().Open(t.Context(), "money/bank", "", func() {})
	if err != nil {
		t.Fatal(err)
	}
	if got := e.NamedAddress(); got != "" {
		t.Errorf("without a host: got %s, want no name", got)
	}
	n := bank()
	if err := b.o.Client.Get(t.Context(), client.ObjectKeyFromObject(n), n); err != nil {
		t.Fatal(err)
	}
	n.Spec.Service.Host = "bank.networks.example"
	if err := b.o.Client.Update(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	if got := e.NamedAddress(); got != "bank.networks.example:443" {
		t.Errorf("got %s, want bank.networks.example:443", got)
	}
	hosts, err := b.Hosts(t.Context(), "money/bank")
	if err != nil || !slices.Equal(hosts, []string{"bank.networks.example"}) {
		t.Errorf("nodes must have %v (%v), want the host", hosts, err)
	}
}
