package pods

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
)

// cachedMachine returns a ready machine of the pool "ledgers", as the operator's cache has it after a change.
func cachedMachine(t *testing.T, name string, change func(*corev1.Node)) *corev1.Node {
	t.Helper()
	m := &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{corev1.LabelArchStable: "amd64", corev1.LabelTopologyZone: "a", "pool": "ledgers", "disk": "fast"}},
		Status:     corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}},
	}
	change(m)
	trimmed, err := TrimMachine(m)
	m, ok := trimmed.(*corev1.Node)
	if err != nil || !ok {
		t.Fatalf("got %T, %v, want a machine", trimmed, err)
	}
	return m
}

func notOnSlowDisks() *corev1.Affinity {
	return &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{
		NodeSelectorTerms: []corev1.NodeSelectorTerm{{}, {MatchExpressions: []corev1.NodeSelectorRequirement{{Key: "disk", Operator: corev1.NodeSelectorOpNotIn, Values: []string{"slow"}}}}},
	}}}
}

func TestMachinesAreThoseThatTakeANewPod(t *testing.T) {
	taint := func(key string, effect corev1.TaintEffect) func(*corev1.Node) {
		return func(m *corev1.Node) { m.Spec.Taints = []corev1.Taint{{Key: key, Effect: effect}} }
	}
	var machines []client.Object
	for name, change := range map[string]func(*corev1.Node){
		"plain":      func(*corev1.Node) {},
		"cordoned":   func(m *corev1.Node) { m.Spec.Unschedulable = true },
		"lost":       func(m *corev1.Node) { m.Status.Conditions[0].Status = corev1.ConditionUnknown },
		"arm":        func(m *corev1.Node) { m.Labels[corev1.LabelArchStable] = "arm64" },
		"other-pool": func(m *corev1.Node) { m.Labels["pool"] = "web" },
		"slow":       func(m *corev1.Node) { m.Labels["disk"] = "slow" },
		"pressed":    taint(corev1.TaintNodeMemoryPressure, corev1.TaintEffectNoSchedule),
		"reserved":   taint("gpu", corev1.TaintEffectNoSchedule),
		"reluctant":  taint("gpu", corev1.TaintEffectPreferNoSchedule),
		"runtime":    taint("kata", corev1.TaintEffectNoSchedule),
	} {
		machines = append(machines, cachedMachine(t, name, change))
	}
	b := newBench(t, machines...)
	n := &v1alpha1.Network{}
	if err := b.Get(t.Context(), client.ObjectKeyFromObject(bank()), n); err != nil {
		t.Fatal(err)
	}
	n.Spec.Pod.NodeSelector, n.Spec.Pod.Affinity = map[string]string{"pool": "ledgers"}, notOnSlowDisks()
	if err := b.Update(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	b.start(spec(driver.KindStart))
	b.pod("bank-0", func(p *corev1.Pod) { // as the class of a runtime does
		p.Spec.Tolerations = append(p.Spec.Tolerations, corev1.Toleration{Key: "kata", Operator: corev1.TolerationOpExists})
	})
	all, err := b.Machines(t.Context(), "money/bank")
	var got []string
	for _, m := range all {
		got = append(got, fmt.Sprint(m))
	}
	slices.Sort(got)
	want := []string{"{cordoned a false}", "{lost a false}", "{plain a true}", "{pressed a false}", "{reluctant a true}", "{runtime a true}"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}

func TestPlacementNarrowsTheUsersAffinity(t *testing.T) {
	to := &driver.Placement{Zones: []string{"", "a"}, Avoid: []string{"full", "fuller"}}
	for _, tc := range []struct {
		name         string
		change       func(*corev1.Node)
		alone, users bool
	}{
		{"free", func(*corev1.Node) {}, true, true},
		{"no-zone", func(m *corev1.Node) { delete(m.Labels, corev1.LabelTopologyZone) }, true, true},
		{"slow", func(m *corev1.Node) { m.Labels["disk"] = "slow" }, true, false},
		{"fuller", func(*corev1.Node) {}, false, false},
		{"other-zone", func(m *corev1.Node) { m.Labels[corev1.LabelTopologyZone] = "b" }, false, false},
	} {
		m := cachedMachine(t, tc.name, tc.change)
		if alone, users := hasAffinity(place(nil, to), m), hasAffinity(place(notOnSlowDisks(), to), m); alone != tc.alone || users != tc.users {
			t.Errorf("%s: got %v, and %v with the user's affinity, want %v and %v", tc.name, alone, users, tc.alone, tc.users)
		}
	}
}

func TestANodeKeepsItsPlacementAndReportsItsMachine(t *testing.T) {
	b := newBench(t)
	s := spec(driver.KindJoin)
	s.Zone, s.Placement = "", &driver.Placement{Zones: []string{"zone-2"}, Avoid: []string{"m0", "m1"}}
	b.start(s)
	if got, want := b.pod("bank-0", nil).Spec.Affinity, place(nil, s.Placement); !reflect.DeepEqual(got, want) {
		t.Errorf("got the affinity %v, want %v", got, want)
	}
	if n := b.nodes()[0]; n.Machine != "" || n.Waiting == "" || !reflect.DeepEqual(n.Placement, s.Placement) {
		t.Errorf("got %+v, want a waiting node with the placement %v", n, s.Placement)
	}
	b.pod("bank-0", running("m2"))
	if got := b.nodes()[0].Machine; got != "m2" {
		t.Errorf("got the machine %q, want m2", got)
	}
}
