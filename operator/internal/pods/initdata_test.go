package pods

import (
	"compress/gzip"
	"encoding/base64"
	"io"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/base/sha256hex"
	"synod/operator/api/v1alpha1"
)

// initdataOn reads a pod's initdata as Kata does.
func initdataOn(t *testing.T, p *corev1.Pod) string {
	t.Helper()
	encoded := p.Annotations[annotationInitdata]
	if encoded == "" {
		return ""
	}
	r, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(encoded)))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestOnlyNodesGetTheInitdataOfTheirRelease(t *testing.T) {
	b, k := newBench(t), key{"money", "bank"}
	for _, c := range []struct {
		name, kind, release, own, node, task string
		attested, warned                     bool
	}{
		{name: "none", attested: true, warned: true}, // its runtime may refuse the annotation
		{name: "of the release", attested: true, release: "r\n", node: "r\n", task: taskInitdata},
		{name: "of the user", attested: true, release: "r\n", own: "u", node: "u", task: "u"},
		{name: "of a ledger", kind: "ledger", attested: true, release: "r\n", node: "l\n", task: taskInitdata},
		{name: "virtual", release: "r\n"},
	} {
		b.editSpec(func(s *v1alpha1.NetworkSpec) {
			useKata(s)
			s.Pod.Annotations, s.Pod.Attestation = map[string]string{annotationInitdata: encodeInitdata(c.own)}, nil
			if c.attested {
				s.Pod.Attestation = &runtime.RawExtension{Raw: []byte(`{"require_hardware":true}`)}
			}
		})
		stored := func() *v1alpha1.Network {
			n := &v1alpha1.Network{}
			if err := b.Client.Get(t.Context(), client.ObjectKey{Namespace: "money", Name: "bank"}, n); err != nil {
				t.Fatal(err)
			}
			return n
		}
		ofKind := stored()
		ofKind.Spec.Kind = c.kind
		encoded, err := b.initdataOf(t.Context(), k, ofKind, &v1alpha1.Release{Spec: v1alpha1.ReleaseSpec{Initdata: c.release, Ledger: &v1alpha1.LedgerRelease{Initdata: "l\n"}}})
		if err != nil {
			t.Fatal(err)
		}
		n := stored()
		node := &disk{claim: b.claim(k, n, 0), record: record{Initdata: encoded}}
		if got := initdataOn(t, b.Driver.pod(k, n, node)); got != c.node {
			t.Errorf("%s: the node has %q, want %q", c.name, got, c.node)
		}
		if got := initdataOn(t, b.task(k, n, node, taskReach)); got != c.task {
			t.Errorf("%s: a task has %q, want %q", c.name, got, c.task)
		}
		if warned := n.Annotations[v1alpha1.AnnotationNoInitdata] != ""; warned != c.warned {
			t.Errorf("%s: warned is %t", c.name, warned)
		}
	}
}

// The release's own test evaluates its policy. This one notices if the pod gets something that it lacks.
func TestTheReleasesPolicyNamesWhatANodesPodHas(t *testing.T) {
	policy, err := os.ReadFile("../../../tools/release/initdata/policy.rego")
	if err != nil {
		t.Fatal(err)
	}
	d, k, n := newBench(t).Driver, key{"money", "bank"}, bank()
	useKata(&n.Spec)
	n.Spec.Pod.Attestation = &runtime.RawExtension{Raw: []byte(`{}`)}
	p := d.pod(k, n, &disk{claim: d.claim(k, n, 0), record: record{Initdata: encodeInitdata(string(policy))}})
	c := p.Spec.Containers[0]
	var words []string
	for _, arg := range c.Args {
		words = append(words, strconv.Quote(arg))
	}
	for _, m := range c.VolumeMounts {
		words = append(words, strconv.Quote(m.MountPath))
	}
	for _, e := range c.Env {
		words = append(words, "|"+e.Name+"|")
	}
	for _, word := range words {
		if !strings.Contains(string(policy), word) {
			t.Errorf("the policy lacks %s", word)
		}
	}
	if v := p.Spec.Volumes[1]; v.ConfigMap != nil || v.Projected.Sources[0].ConfigMap.Name != p.Name {
		t.Errorf("got %v, want the node's ConfigMap as a projected volume", v)
	}
}

func TestPodGetsNoVariableThatItsPolicyRefuses(t *testing.T) {
	policy, err := os.ReadFile("../../../tools/release/initdata/policy.rego")
	if err != nil {
		t.Fatal(err)
	}
	earlier := strings.ReplaceAll(string(policy), largeFilesVariable+"|", "")
	for encoded, want := range map[string]bool{"": true, encodeInitdata(string(policy)): true, encodeInitdata(earlier): false, "x": false} {
		if allowsVariable(encoded, largeFilesVariable) != want {
			t.Errorf("initdata of %d bytes: want %t", len(encoded), want)
		}
	}
}

func TestNoReleaseAllowsTheInitdataOfTasks(t *testing.T) {
	for document, want := range map[string]bool{"r\n": true, taskInitdata: false} {
		allow := &runtime.RawExtension{Raw: []byte(`{"snp_host_data": ["` + strings.ToUpper(sha256hex.Sum([]byte(document))) + `"]}`)}
		b := newBench(t, &v1alpha1.Release{ObjectMeta: metav1.ObjectMeta{Name: "r2"}, Spec: v1alpha1.ReleaseSpec{Allow: allow}})
		_, usable := Releases{Client: b.Client, Log: slog.New(slog.DiscardHandler)}.Get("r2")
		if usable != want {
			t.Errorf("a release that allows %q: usable is %t, want %t", document, usable, want)
		}
	}
}

func TestAReleaseWithInitdataFoundsNoVirtualNetworkInKata(t *testing.T) {
	release := &v1alpha1.Release{Spec: v1alpha1.ReleaseSpec{Initdata: "r\n"}}
	n := bank()
	if checkAttested(n, release) != nil {
		t.Error("a network without a runtime class is refused")
	}
	useKata(&n.Spec)
	if checkAttested(n, &v1alpha1.Release{}) != nil {
		t.Error("a release without initdata is refused")
	}
	if checkAttested(n, release) == nil {
		t.Error("virtual nodes are accepted")
	}
	n.Spec.Pod.Attestation = &runtime.RawExtension{Raw: []byte(`{}`)}
	if checkAttested(n, release) != nil {
		t.Error("nodes with evidence are refused")
	}
}

func TestTheCheckOfDisksGetsInitdataOnlyWithARelease(t *testing.T) {
	for document, want := range map[string]string{"": "", "r\n": taskInitdata} {
		b, k, n := newBench(t), key{"money", "bank"}, bank()
		release := &v1alpha1.Release{Spec: v1alpha1.ReleaseSpec{Image: "a@sha256:00", HostData: strings.Repeat("a0", 32), Initdata: document}}
		release.Name = "confidential"
		if err := b.Client.Create(t.Context(), release); err != nil {
			t.Fatal(err)
		}
		useKata(&n.Spec)
		n.Spec.Release, n.Spec.Pod.Attestation = release.Name, &runtime.RawExtension{Raw: []byte(`{}`)}
		if _, _, err := b.stepCheck(t.Context(), k, n); err != nil {
			t.Fatal(err)
		}
		p := &corev1.Pod{}
		if err := b.Client.Get(t.Context(), k.object(k.name+suffixCheck+taskWrite), p); err != nil {
			t.Fatal(err)
		}
		if got := initdataOn(t, p); got != want {
			t.Errorf("with the release's initdata %q, the pod has %q, want %q", document, got, want)
		}
	}
}
