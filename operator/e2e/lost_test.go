//go:build e2e

package e2e

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"synod/internal/lab/testkit/tier"
	"synod/operator/api/v1alpha1"
)

// While clients write, the primary loses its pod. The next primary loses its machine, which returns
// later.
func TestPrimaryLossIsSurvived(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	l := s.open("bank", s.newMember(), s.newMember()).load()
	pod := s.podOf("bank", "Primary")
	l.event("the pod of the primary is killed", func() {
		s.kubectl("delete", "pod", pod, "--grace-period=0", "--force")
		s.whole("bank", pod)
	})
	pod = s.podOf("bank", "Primary")
	machine := s.machineOf(pod)
	l.event("the machine of the primary is lost", func() {
		if err := s.StopMachine(machine); err != nil {
			t.Fatal(err)
		}
		s.whole("bank", pod)
	})
	l.event("the machine returns", func() {
		if err := s.StartMachine(t.Context(), machine); err != nil {
			t.Fatal(err)
		}
		s.kubectl("wait", "--for=delete", "pod/"+pod, "--timeout=60s")
		s.whole("bank", pod)
	})
	l.end()
}

// A zone is lost with two of its machines and two of five nodes.
func TestZoneLossIsSurvived(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	added, err := s.AddMachine(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.removeMachine(added) })
	l := s.openAs("bank", v1alpha1.NetworkSpec{Nodes: 5}, s.newMember(), s.newMember()).load()
	lost := []string{}
	for _, n := range s.network("bank").Status.Nodes {
		if n.Zone == "zone-1" {
			lost = append(lost, n.Pod)
		}
	}
	t.Logf("in this zone: %v", lost)
	l.event("a zone is lost", func() {
		for _, machine := range []int{1, added} {
			if err := s.StopMachine(machine); err != nil {
				t.Fatal(err)
			}
		}
		s.whole("bank", lost...)
	})
	if err := s.StartMachine(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	l.end()
}

// podOf returns a pod whose node has a role.
func (s fixture) podOf(network, role string) string {
	s.t.Helper()
	for _, n := range s.network(network).Status.Nodes {
		if n.Role == role {
			return n.Pod
		}
	}
	s.t.Fatalf("network %s has no node with the role %s", network, role)
	return ""
}

// machineOf returns the number of the machine on which a pod runs.
func (s fixture) machineOf(pod string) int {
	s.t.Helper()
	name := s.kubectl("get", "pod", pod, "-o", "jsonpath={.spec.nodeName}")
	n, err := strconv.Atoi(strings.TrimPrefix(name, "m"))
	if err != nil {
		s.t.Fatalf("pod %s runs on machine %q", pod, name)
	}
	return n
}

// removeMachine ends a machine for good.
func (s fixture) removeMachine(n int) {
	_ = s.StopMachine(n) // unless the test has
	if out, err := s.Kubectl(context.Background(), "delete", "node", "m"+strconv.Itoa(n)); err != nil {
		s.t.Errorf("%s: %v", out, err)
	}
}
