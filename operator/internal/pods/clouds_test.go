package pods

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
)

func inMoney(name string) client.ObjectKey { return client.ObjectKey{Namespace: "money", Name: name} }

// editSpec changes the spec of the network bank.
func (b *bench) editSpec(change func(*v1alpha1.NetworkSpec)) {
	b.t.Helper()
	n := &v1alpha1.Network{}
	if err := b.Client.Get(b.t.Context(), inMoney("bank"), n); err != nil {
		b.t.Fatal(err)
	}
	change(&n.Spec)
	if err := b.Update(b.t.Context(), n); err != nil {
		b.t.Fatal(err)
	}
}

func useKata(s *v1alpha1.NetworkSpec) { s.Pod.RuntimeClassName = ptr.To("kata") }

// finishCheck lets both pods of a check end, the second with an exit code.
func (b *bench) finishCheck(code int32) {
	b.t.Helper()
	b.nodes()
	b.pod("bank-check-write", ended(0, ""))
	b.nodes()
	b.pod("bank-check-read", ended(code, ""))
	b.nodes()
}

// checkLeft returns the number of pods and disks of a check.
func (b *bench) checkLeft() (left int) {
	for name, kind := range map[string]client.Object{"bank-check": &corev1.PersistentVolumeClaim{}, "bank-check-write": &corev1.Pod{}, "bank-check-read": &corev1.Pod{}} {
		if !apierrors.IsNotFound(b.Client.Get(b.t.Context(), inMoney(name), kind)) {
			left++
		}
	}
	return left
}

func (b *bench) wantRefusal(kind driver.Kind, final bool, says string) {
	b.t.Helper()
	_, err := b.Start(b.t.Context(), spec(kind))
	var refusal *model.Error
	if err == nil || errors.As(err, &refusal) != final || !strings.Contains(err.Error(), says) {
		b.t.Fatalf("%s: got %v, want an error with %q, final: %t", kind, err, says, final)
	}
}

func TestFirstNodeStartsOnlyIfItsRuntimeKeepsFiles(t *testing.T) {
	for _, code := range []int32{0, ExitNoMarker, 1} {
		b := newBench(t)
		b.editSpec(useKata)
		b.wantRefusal(driver.KindStart, false, "checking that disks keep their files")
		if p := b.pod("bank-check-write", nil); *p.Spec.RuntimeClassName != "kata" || p.Spec.Volumes[0].PersistentVolumeClaim.ClaimName != "bank-check" {
			t.Errorf("got %+v, want the runtime of the nodes and a disk of its own", p.Spec)
		}
		b.finishCheck(code)
		switch code {
		case 0:
			if n := b.start(spec(driver.KindStart)); n.Ordinal != 0 || b.nodes()[0].Volatile != "" {
				t.Errorf("got %+v, want node 0 with a durable disk", b.nodes())
			}
		case ExitNoMarker:
			b.wantRefusal(driver.KindStart, true, "with the runtime class kata")
			b.wantRefusal(driver.KindRecover, true, "spec.pod.runtimeClassName")
		default: // says nothing about the disk
			b.wantRefusal(driver.KindStart, false, "bank-check-read ended: exit code 1")
			b.editSpec(func(s *v1alpha1.NetworkSpec) { s.Pod.RuntimeClassName = nil })
			b.start(spec(driver.KindStart))
			b.nodes()
		}
		if left := b.checkLeft(); left != 0 {
			t.Errorf("exit code %d: got %d objects of the check, want none", code, left)
		}
	}
}

func TestVerdictHoldsOnlyForItsRuntime(t *testing.T) {
	b := newBench(t)
	b.start(spec(driver.KindStart))
	if b.nodes(); b.checkLeft() != 0 {
		t.Error("got a check, want none without a runtime class")
	}
	b.editSpec(func(s *v1alpha1.NetworkSpec) { s.Pod.RuntimeClassName = ptr.To("gvisor") })
	b.finishCheck(0)
	b.start(spec(driver.KindJoin))
	b.pod("bank-1", running("m1"))
	b.editSpec(useKata)
	b.wantRefusal(driver.KindJoin, false, "checking")
	b.finishCheck(ExitNoMarker)
	b.wantRefusal(driver.KindJoin, true, "runtime class kata")
	if all := b.nodes(); all[0].Volatile+all[1].Volatile != "" {
		t.Errorf("got %+v, want nodes with durable disks", all)
	}
}

func TestNetworkThatRunsWithoutDisksGoesOnAndSaysSo(t *testing.T) {
	b := newBench(t)
	b.start(spec(driver.KindStart))
	b.pod("bank-0", func(p *corev1.Pod) {
		running("m0")(p)
		p.Spec.RuntimeClassName = ptr.To("kata") // as an earlier operator made it
	})
	b.editSpec(useKata)
	b.start(spec(driver.KindJoin)) // does not wait for the check
	b.finishCheck(ExitNoMarker)
	b.start(spec(driver.KindJoin))
	b.nodes()
	b.pod("bank-1", running("m1"))
	b.pod("bank-2", running("m2"))
	b.editSpec(func(s *v1alpha1.NetworkSpec) { s.Pod.RuntimeClassName = nil })
	b.start(spec(driver.KindJoin))
	for _, n := range b.nodes() {
		if want := n.Ordinal < 3; !n.Alive || strings.Contains(n.Volatile, "runtime class kata") != want {
			t.Errorf("got %+v, want a node that runs, volatile: %t", n, want)
		}
	}
}

// beside gives a pod a sidecar before Synod's container, and both a state.
func beside(sidecar, own corev1.ContainerState) func(*corev1.Pod) {
	return func(p *corev1.Pod) {
		name := p.Spec.Containers[len(p.Spec.Containers)-1].Name
		p.Spec.Containers = []corev1.Container{{Name: "a-proxy"}, p.Spec.Containers[len(p.Spec.Containers)-1]}
		p.Status.Phase, p.Status.ContainerStatuses = corev1.PodRunning, []corev1.ContainerStatus{{Name: "a-proxy", State: sidecar}, {Name: name, State: own}}
	}
}

func TestSidecarsNeitherStartNorEndANode(t *testing.T) {
	runs := corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()}}
	exit := func(code int32) corev1.ContainerState {
		return corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code}}
	}
	b := newBench(t)
	b.start(spec(driver.KindJoin))
	for _, c := range []struct {
		sidecar, own corev1.ContainerState
		alive, waits bool
		why          string
	}{{runs, corev1.ContainerState{}, true, true, ""}, {exit(9), runs, true, false, ""}, {runs, exit(7), false, false, "exit code 7"}} {
		b.pod("bank-0", beside(c.sidecar, c.own))
		if n := b.nodes()[0]; n.Alive != c.alive || (n.Waiting != "") != c.waits || n.Why != c.why {
			t.Errorf("got %+v, want %+v", n, c)
		}
	}
	b.start(spec(driver.KindRecover))
	b.pod("bank-1-files", beside(exit(0), runs))
	b.nodes()
	if err := b.Client.Get(t.Context(), inMoney("bank-1"), &corev1.Pod{}); !apierrors.IsNotFound(err) {
		t.Errorf("got %v, want no node while its files are copied", err)
	}
	b.pod("bank-1-files", beside(runs, exit(0)))
	b.nodes()
	b.pod("bank-1", nil)
	if err := b.Client.Get(t.Context(), inMoney("bank-1-files"), &corev1.Pod{}); !apierrors.IsNotFound(err) {
		t.Errorf("got %v, want the pod removed although its sidecar runs", err)
	}
}

// noNewPods is a client whose API server refuses pods.
type noNewPods struct{ client.Client }

func (noNewPods) Create(context.Context, client.Object, ...client.CreateOption) error {
	return errors.New("exceeded quota")
}

func TestRefusedPodDoesNotHideTheOtherNodes(t *testing.T) {
	b := newBench(t)
	b.start(spec(driver.KindStart))
	b.start(spec(driver.KindRecover))
	b.pod("bank-1-files", ended(0, ""))
	b.o.Client = noNewPods{b.Client}
	if all := b.nodes(); len(all) != 2 || !all[1].Alive || !strings.Contains(all[1].Waiting, "exceeded quota") {
		t.Errorf("got %+v, want node 1 waiting for the quota", all)
	}
	b.o.Client = b.Client
	b.nodes()
	b.pod("bank-1", nil)
}

func TestTaskPodsHaveTheUsersMetadataAndReturnAFile(t *testing.T) {
	d, n := newBench(t).Driver, bank()
	d.o.AssignedUser = true
	n.Spec.Pod.Labels = map[string]string{"team": "a", v1alpha1.LabelServes: "true"}
	n.Spec.Pod.Annotations = map[string]string{"initdata": "x", v1alpha1.AnnotationReplace: "true"}
	k := key{"money", "bank"}
	node := &disk{claim: d.claim(k, n, 0)}
	reach := d.task(k, n, node, taskReach)
	for _, p := range []*corev1.Pod{reach, d.pod(k, n, node)} {
		if p.Labels["team"] != "a" || p.Annotations["initdata"] != "x" || p.Labels[v1alpha1.LabelServes]+p.Annotations[v1alpha1.AnnotationReplace] != "" {
			t.Errorf("%s: got %v and %v, want the user's, except those of the operator", p.Name, p.Labels, p.Annotations)
		}
		if s := p.Spec.SecurityContext; s.RunAsUser != nil || s.RunAsGroup != nil || s.FSGroup != nil || !*s.RunAsNonRoot {
			t.Errorf("%s: got %+v, want any user but root", p.Name, s)
		}
	}
	if got := reach.Spec.Containers[0].TerminationMessagePolicy; got != corev1.TerminationMessageReadFile || reach.Annotations["karpenter.sh/do-not-disrupt"] != "true" {
		t.Errorf("got %s and %v, want File and no disruption", got, reach.Annotations)
	}
}

func TestAutoscalersLeaveTheOnlyNodeAlone(t *testing.T) {
	const evict = "cluster-autoscaler.kubernetes.io/safe-to-evict"
	b := newBench(t)
	b.start(spec(driver.KindStart))
	b.pod("bank-0", running("m0"))
	for _, c := range []struct {
		nodes        int32
		users        map[string]string
		stays, evict string
	}{{3, nil, "", ""}, {1, nil, "true", "false"}, {3, nil, "", ""}, {1, map[string]string{evict: "true"}, "true", "true"}} {
		b.editSpec(func(s *v1alpha1.NetworkSpec) { s.Nodes, s.Pod.Annotations = c.nodes, c.users })
		b.nodes()
		if got := b.pod("bank-0", nil).Annotations; got["karpenter.sh/do-not-disrupt"] != c.stays || got[evict] != c.evict {
			t.Errorf("got %v, want %+v", got, c)
		}
	}
}

func TestPodsGetTheOperatorsPullSecrets(t *testing.T) {
	secret := func(namespace, name string, kind corev1.SecretType) *corev1.Secret {
		return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}, Type: kind, Data: map[string][]byte{"from": []byte(namespace)}}
	}
	b := newBench(t,
		&corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: "money", Name: "default"}, ImagePullSecrets: []corev1.LocalObjectReference{{Name: "account"}}},
		secret("synod", "a", corev1.SecretTypeDockerConfigJson), secret("synod", "key", corev1.SecretTypeOpaque),
		secret("synod", "b", corev1.SecretTypeDockerConfigJson), secret("money", "bank-pull-b", corev1.SecretTypeDockerConfigJson))
	b.o.PullSecrets = []string{"a", "b", "key"}
	expect := func(kind driver.Kind, pod string, want []string, copies map[string]string) {
		t.Helper()
		b.start(spec(kind))
		var got []string
		for _, s := range b.pod(pod, nil).Spec.ImagePullSecrets {
			got = append(got, s.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", pod, got, want)
		}
		for name, from := range copies {
			s := &corev1.Secret{}
			if err := b.Client.Get(t.Context(), inMoney(name), s); client.IgnoreNotFound(err) != nil || string(s.Data["from"]) != from {
				t.Errorf("%s: got %q, %v, want the data of %q", name, s.Data, err, from)
			}
		}
	}
	expect(driver.KindStart, "bank-0", []string{"account", "a", "b", "key"}, map[string]string{"bank-pull-a": ""})
	b.o.CopyPullSecrets = true
	b.editSpec(func(s *v1alpha1.NetworkSpec) { s.Pod.ImagePullSecrets = []corev1.LocalObjectReference{{Name: "own"}} })
	all := []string{"own", "bank-pull-a", "bank-pull-b", "bank-pull-key"}
	expect(driver.KindRecover, "bank-1-files", all, map[string]string{"bank-pull-a": "synod", "bank-pull-b": "money", "bank-pull-key": ""})
	renewed := secret("synod", "a", corev1.SecretTypeDockerConfigJson)
	renewed.Data["from"] = []byte("renewed")
	if err := b.Update(t.Context(), renewed); err != nil {
		t.Fatal(err)
	}
	expect(driver.KindJoin, "bank-2", all, map[string]string{"bank-pull-a": "renewed"})
}

func TestNodeRegistersForMinReadySecondsAlsoWithIPv6(t *testing.T) {
	b, now := newBench(t), time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	b.o.Now, b.o.ClusterDomain = func() time.Time { return now }, "corp.example"
	b.start(spec(driver.KindJoin))
	b.pod("bank-0", func(p *corev1.Pod) {
		running("m0")(p)
		p.Status.PodIP = "fd00::7"
	})
	expect := func(when string, want bool) {
		t.Helper()
		if got := b.nodes()[0].Registering; got != want {
			t.Errorf("%s: got %t, want %t", when, got, want)
		}
	}
	expect("by default", false)
	b.editSpec(func(s *v1alpha1.NetworkSpec) { s.Service.MinReadySeconds = 60 })
	expect("outside the Service", true)
	e, err := b.Endpoints().Open(t.Context(), "money/bank", "", func() {})
	if err != nil {
		t.Fatal(err)
	}
	e.Route("[fd00::7]:8000")
	now = now.Add(59 * time.Second)
	expect("after 59 s", true)
	now = now.Add(time.Second)
	expect("after 60 s", false)

	config := &corev1.ConfigMap{}
	if err := b.Client.Get(t.Context(), inMoney("bank-0"), config); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"dNSName:bank.money.svc.corp.example"`, `"iPAddress:::1"`} {
		if !strings.Contains(config.Data["node.json"], want) {
			t.Errorf("got %s, want %s in it", config.Data["node.json"], want)
		}
	}
}
