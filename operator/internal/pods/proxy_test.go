package pods

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/driver"
)

func TestNodesAndFetchesGetTheProxy(t *testing.T) {
	d := newBench(t).Driver
	d.o.Proxy = []string{"HTTPS_PROXY=http://proxy.test"}
	k, node := key{"money", "bank"}, &disk{record: record{Files: &files{Target: "s3://b/p", Secret: "keys", Share: "bank-1"}}}
	node.claim = d.claim(k, bank(), 0)
	want := corev1.EnvVar{Name: "HTTPS_PROXY", Value: "http://proxy.test"}
	for _, p := range []*corev1.Pod{d.pod(k, bank(), node), d.filesPod(k, bank(), node)} {
		if got := p.Spec.Containers[0].Env; !slices.Contains(got, want) {
			t.Errorf("%s: got %v, want %v among them", p.Name, got, want)
		}
	}
}

func TestProxysPasswordIsInNoPod(t *testing.T) {
	b := newBench(t)
	for _, node := range []struct{ name, url string }{{"bank-0", "http://u:a=b@proxy.test"}, {"bank-1", "http://u:changed@proxy.test"}} {
		b.o.Proxy = []string{"HTTPS_PROXY=" + node.url}
		b.start(spec(driver.KindJoin))
		pod, secret := &corev1.Pod{}, &corev1.Secret{}
		testkit.NoError(t, b.Client.Get(t.Context(), inMoney(node.name), pod))
		if text := string(testkit.Must(json.Marshal(pod))); strings.Contains(text, "@proxy.test") {
			t.Fatalf("the pod has the password: %s", text)
		}
		env := pod.Spec.Containers[0].Env
		from := env[slices.IndexFunc(env, func(v corev1.EnvVar) bool { return v.Name == "HTTPS_PROXY" })].ValueFrom.SecretKeyRef
		testkit.NoError(t, b.Client.Get(t.Context(), inMoney(from.Name), secret))
		if got := string(secret.Data[from.Key]); got != node.url {
			t.Errorf("%s gets the proxy %q, want %q", node.name, got, node.url)
		}
	}
}
