package chart

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/operator/internal/apiserver"
)

// helm returns a function that runs Helm against the API server, and wants it to succeed.
func helm(t *testing.T) func(args ...string) string {
	t.Helper()
	try := tryHelm(t)
	return func(args ...string) string {
		t.Helper()
		out, err := try(args...)
		if err != nil {
			t.Fatalf("helm %s: %v\n%s", strings.Join(args, " "), err, out)
		}
		return out
	}
}

// tryHelm returns a function that runs Helm against the API server.
func tryHelm(t *testing.T) func(args ...string) (string, error) {
	t.Helper()
	binary, err := filepath.Abs("../../../.cache/helm/helm")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(binary); err != nil {
		if binary, err = exec.LookPath("helm"); err != nil {
			t.Skip("no Helm: run make -C operator helm once")
		}
	}
	server, name := apiserver.Start(t), "test"
	config := clientcmdapi.NewConfig()
	config.Clusters[name] = &clientcmdapi.Cluster{Server: server.Host, CertificateAuthorityData: server.CAData}
	config.AuthInfos[name] = &clientcmdapi.AuthInfo{ClientCertificateData: server.CertData, ClientKeyData: server.KeyData}
	config.Contexts[name], config.CurrentContext = &clientcmdapi.Context{Cluster: name, AuthInfo: name}, name
	home := t.TempDir()
	if err := clientcmd.WriteToFile(*config, filepath.Join(home, "config")); err != nil {
		t.Fatal(err)
	}
	return func(args ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), binary, args...)
		cmd.Env = append(os.Environ(), "HOME="+home, "KUBECONFIG="+filepath.Join(home, "config"))
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
}

// TestNetworkSurvivesHelmLifecycle installs, upgrades, removes and installs the chart. The resources follow each version, and
// a network survives all of it.
func TestNetworkSurvivesHelmLifecycle(t *testing.T) {
	run := helm(t)
	c := server(t, "operators", "ledgers")
	pack := func(version, field string) string {
		next := read(t).Release(version, nil).WithValuesID()
		for i, f := range next {
			if strings.HasSuffix(f.Name, "networks.yaml") {
				changed := *f
				changed.Data = bytes.Replace(f.Data, []byte("              application:\n"), []byte("              "+field+": {type: string}\n              application:\n"), 1)
				next[i] = &changed
			}
		}
		var text bytes.Buffer
		if err := next.Pack(&text, time.Unix(0, 0)); err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(t.TempDir(), "chart.tgz")
		if err := os.WriteFile(file, text.Bytes(), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	// Those of the tests' API server are not Helm's.
	definitions := &unstructured.Unstructured{}
	definitions.SetAPIVersion("apiextensions.k8s.io/v1")
	definitions.SetKind("CustomResourceDefinition")
	if err := c.DeleteAllOf(t.Context(), definitions); err != nil {
		t.Fatal(err)
	}

	first, second := pack("1.0.0", "old"), pack("2.0.0", "new")
	if notes := run("install", "synod", first, "--namespace", "operators"); !strings.Contains(notes, "kubectl synod status bank") {
		t.Errorf("notes: %s", notes)
	}
	network := func(field string) *unstructured.Unstructured {
		return &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "managed.synod/v1alpha1", "kind": "Network", "metadata": map[string]any{"name": "bank", "namespace": "ledgers"},
			"spec": map[string]any{"nodes": int64(3), field: "x"},
		}}
	}
	accepted := func(when, field string, want bool) {
		t.Helper()
		n := network(field)
		n.SetName("trial")
		err := c.Create(t.Context(), n, client.DryRunAll)
		for began := time.Now(); (err == nil) != want && time.Since(began) < 20*time.Second; { // the API server needs a moment
			n := network(field)
			n.SetName("trial")
			err = c.Create(t.Context(), n, client.DryRunAll)
		}
		if (err == nil) != want {
			t.Errorf("%s, the field %s: got %v, want accepted: %t", when, field, err, want)
		}
	}
	accepted("installed", "old", true)
	if err := c.Create(t.Context(), network("old")); err != nil {
		t.Fatal(err)
	}
	run("upgrade", "synod", first, "--namespace", "operators", "--reuse-values", "--set=operator.replicas=1")
	refusal, err := tryHelm(t)("upgrade", "synod", second, "--namespace", "operators", "--reuse-values")
	if err == nil || !strings.Contains(refusal, "use --reset-then-reuse-values") {
		t.Errorf("with the defaults of the first chart: got %v and %s, want a refusal", err, refusal)
	}
	run("upgrade", "synod", second, "--namespace", "operators", "--reset-then-reuse-values")
	accepted("upgraded", "new", true)
	accepted("upgraded", "old", false)
	run("uninstall", "synod", "--namespace", "operators")
	kept := func(when string, o client.Object) {
		t.Helper()
		if err := c.Get(t.Context(), client.ObjectKeyFromObject(o), o); err != nil || o.GetDeletionTimestamp() != nil {
			t.Errorf("%s: %s is gone (%v)", when, o.GetName(), err)
		}
	}
	kept("removed", network("new"))
	kept("removed", &admissionv1.ValidatingAdmissionPolicyBinding{ObjectMeta: metav1.ObjectMeta{Name: "synod-namespace-protection"}})
	kept("removed", &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "operators", Name: "synod-api"}})
	if err := c.Get(t.Context(), client.ObjectKey{Namespace: "operators", Name: "synod-operator"}, &corev1.ServiceAccount{}); !apierrors.IsNotFound(err) {
		t.Errorf("removed: the operator's account is still there (%v)", err)
	}
	run("install", "synod", second, "--namespace", "operators")
	kept("installed again", network("new"))
}
