//go:build e2e

package many

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/provision/member"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/apiserver"
)

var networks = flag.Int("networks", 1000, "number of networks")

const (
	namespace = "many"
	together  = 20 // networks that are being created at a time
)

func TestMain(m *testing.M) { apiserver.Main(m) }

func TestManyNetworks(t *testing.T) {
	tier.Search(t, "make -C operator bench")
	ctx := t.Context()
	testkit.NoError(t, exec.CommandContext(ctx, "ip", "link", "set", "lo", "up").Run())
	config := apiserver.Start(t, "service-cluster-ip-range=127.2.0.0/16", "advertise-address=127.0.0.1", "endpoint-reconciler-type=none")
	testkit.NoError(t, v1alpha1.AddToScheme(scheme.Scheme))
	kubectl, err := client.New(config, client.Options{})
	testkit.NoError(t, err)
	apiserver.MakeNamespace(t, kubectl, namespace)
	testkit.NoError(t, kubectl.Create(ctx, &v1alpha1.Release{
		ObjectMeta: metav1.ObjectMeta{Name: "r1"}, Spec: v1alpha1.ReleaseSpec{Image: "r1", HostData: strings.Repeat("a1", 32), Current: true},
	}))
	cluster := runPods(t, config, kubectl, simulate(t, makeMember(t, kubectl)))
	startOperator(t, config)

	began, progress := time.Now(), time.Now()
	for made, ready := 0, 0; ready < *networks; ready = countReady(t, cluster) {
		for ; made < min(ready+together, *networks); made++ {
			meta := metav1.ObjectMeta{Namespace: namespace, Name: fmt.Sprintf("net%04d", made)}
			testkit.NoError(t, kubectl.Create(ctx, &v1alpha1.Network{ObjectMeta: meta, Spec: v1alpha1.NetworkSpec{Nodes: 3, AllowOperatorShare: true}}))
			if progress = time.Now(); made%100 == 0 {
				t.Logf("%d networks after %.0f s", made, time.Since(began).Seconds())
			}
		}
		if time.Since(progress) > 3*time.Minute {
			t.Fatalf("only %d of %d networks become ready", ready, made)
		}
		testkit.Elapse(time.Second, "networks are created in one batch each second")
	}
	before := readMetrics(t)
	t.Logf("FIGURE %d networks created in %.0f s, with %.0f requests each", *networks, time.Since(began).Seconds(), before["rest_client_requests_total"]/float64(*networks))

	testkit.Elapse(time.Minute, "the period that is measured")
	after := readMetrics(t)
	rate := func(name string) float64 { return (after[name] - before[name]) / time.Minute.Seconds() }
	requests, memory := rate("rest_client_requests_total"), after["process_resident_memory_bytes"]
	t.Logf("FIGURE while they run: %.0f %% of a core, %.0f MB, %.1f requests a second", 100*rate("process_cpu_seconds_total"), memory/1e6, requests)
	if most := float64(*networks+100) / time.Minute.Seconds(); requests > most || memory > 1e9 {
		t.Errorf("want at most %.1f requests a second and 1000 MB", most)
	}
	if ready := countReady(t, cluster); ready != *networks {
		t.Errorf("only %d networks are still ready", ready)
	}
}

// runPods starts a simulated node for each new pod. It returns a cache of the cluster.
func runPods(t *testing.T, config *rest.Config, kubectl client.Client, simulated *nodes) cache.Cache {
	t.Helper()
	ctx := t.Context()
	cluster, err := cache.New(config, cache.Options{})
	testkit.NoError(t, err)
	pods, err := cluster.GetInformer(ctx, &corev1.Pod{})
	testkit.NoError(t, err)
	_, err = pods.AddEventHandler(toolscache.ResourceEventHandlerFuncs{AddFunc: func(o any) {
		if pod, ok := o.(*corev1.Pod); ok {
			if err := simulated.start(ctx, kubectl, pod); err != nil && ctx.Err() == nil {
				t.Error(err)
			}
		}
	}})
	testkit.NoError(t, err)
	go func() { _ = cluster.Start(ctx) }() // until the test ends
	cluster.WaitForCacheSync(ctx)
	return cluster
}

func countReady(t *testing.T, cluster client.Reader) (ready int) {
	t.Helper()
	var all v1alpha1.NetworkList
	testkit.NoError(t, cluster.List(t.Context(), &all, client.UnsafeDisableDeepCopy))
	for i := range all.Items {
		if s := &all.Items[i].Status; s.State == "Active" && s.Ready == 3 {
			ready++
		}
	}
	return ready
}

// makeMember stores keys for the operator, and returns its ID as a member.
func makeMember(t *testing.T, kubectl client.Client) string {
	t.Helper()
	dir := t.TempDir()
	op, err := member.Load(member.Options{Dir: dir}, time.Now)
	testkit.NoError(t, err)
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "synod-operator-member"}, Data: map[string][]byte{}}
	files, err := os.ReadDir(dir)
	testkit.NoError(t, err)
	for _, f := range files {
		secret.Data[f.Name()], err = os.ReadFile(filepath.Join(dir, f.Name()))
		testkit.NoError(t, err)
	}
	testkit.NoError(t, kubectl.Create(t.Context(), secret))
	return string(op.ID())
}

func startOperator(t *testing.T, config *rest.Config) {
	t.Helper()
	dir := t.TempDir()
	testkit.NoError(t, clientcmd.WriteToFile(api.Config{
		Clusters:  map[string]*api.Cluster{"test": {Server: config.Host, CertificateAuthorityData: config.CAData}},
		AuthInfos: map[string]*api.AuthInfo{"test": {ClientCertificateData: config.CertData, ClientKeyData: config.KeyData}},
		Contexts:  map[string]*api.Context{"test": {Cluster: "test", AuthInfo: "test"}}, CurrentContext: "test",
	}, dir+"/config"))
	cmd := exec.CommandContext(t.Context(), filepath.Join(apiserver.Module(t), "../bin/synod-operator"),
		"manager", "--namespace", namespace, "--image", "operator", "--scratch", dir, "--log-level", "warn", "--node-metrics=false")
	cmd.Env, cmd.Stderr = append(os.Environ(), "KUBECONFIG="+dir+"/config"), t.Output()
	testkit.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test has killed it
}

// readMetrics returns the operator's metrics, each as the sum over its labels.
func readMetrics(t *testing.T) map[string]float64 {
	t.Helper()
	response, err := http.Get("http://127.0.0.1:8080/metrics")
	testkit.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	testkit.NoError(t, err)
	sums := map[string]float64{}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if value, err := strconv.ParseFloat(words[len(words)-1], 64); err == nil {
			name, _, _ := strings.Cut(words[0], "{")
			sums[name] += value
		}
	}
	return sums
}
