//go:build e2e

package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/operator/api/v1alpha1"
)

// change returns the changed network, in JSON.
func (s fixture) change(network, spec string) string {
	s.t.Helper()
	return s.kubectl("patch", "network.managed.synod", network, "--type=merge", "-p", `{"spec":{`+spec+`}}`, "--output=json")
}

// refusesDeletion waits until the API server refuses a deletion. It learns of a protection from a cache.
func (s fixture) refusesDeletion(what ...string) {
	s.t.Helper()
	s.wait("the deletion of "+strings.Join(what, " ")+" is refused", func() error {
		_, err := s.Kubectl(s.t.Context(), append([]string{"delete", "--dry-run=server", "--namespace", s.namespace}, what...)...)
		if err == nil || !strings.Contains(err.Error(), "protected from deletion") {
			return fmt.Errorf("got %w", err)
		}
		return nil
	})
}

// hasEvent waits for an event with a reason and a text.
func (s fixture) hasEvent(reason, text string) {
	s.t.Helper()
	s.wait("the event "+reason, func() error {
		messages := s.kubectl("get", "events", "--field-selector=reason="+reason, "-o", "jsonpath={.items[*].message}")
		if !strings.Contains(messages, text) {
			return fmt.Errorf("got %q, want %q", messages, text)
		}
		return nil
	})
}

// A protected namespace cannot be deleted. Without the protection it is deleted, and restored as Velero does it
// with the guide's backup. The network then waits for a person, and has all its commits after the one command that
// its status names. Until then, it does not look healthy to Argo CD or Flux.
func TestRestoredNamespaceKeepsItsData(t *testing.T) {
	s := newFixture(t)
	s.operator()
	v := s.openWith(s.tracked("bank"), v1alpha1.NetworkSpec{Nodes: 3, DeleteProtection: true}, s.newMember())
	s.becomes("bank", healthy)
	d := v.desk()
	l := v.load()
	l.someWrites()
	s.refusesDeletion("namespace", s.namespace)
	s.refusesDeletion("pvc", s.podOf("bank", "Primary"))
	s.tracksOnlyTheNetwork()
	claims, others := s.backUp()
	volumes := strings.Fields(s.kubectl("get", "pvc", "-o", "jsonpath={.items[*].spec.volumeName}"))
	s.looks(progressing, s.change("bank", `"deleteProtection":false`)) // the status is of the earlier spec
	s.wait("the namespace is deleted", func() error {
		_, err := s.Kubectl(t.Context(), "delete", "namespace", s.namespace, "--ignore-not-found", "--timeout=2m")
		return err
	})
	l.stop()

	for _, volume := range volumes { // the operator has kept them. They stand for Velero's snapshots
		s.kubectl("patch", "pv", volume, "--type=json", "-p", `[{"op":"remove","path":"/spec/claimRef/uid"}]`)
	}
	s.kubectl("create", "namespace", s.namespace)
	s.restoreAll(claims)
	s.kubectl("wait", "--for=jsonpath={.status.phase}=Bound", "pvc", "--all", "--timeout=2m")
	s.looks(progressing, s.restoreAll(others)["Network"]) // the operator has not seen it yet
	s.says("bank", "kubectl synod recover")
	s.becomes("bank", progressing)
	s.hasEvent("DisksFound", "node 0")
	if pods := s.kubectl("get", "pods", "-o", "name"); strings.TrimSpace(pods) != "" {
		t.Errorf("got the pods %s before a person has decided, want none", pods)
	}

	d.kubectl("synod", "recover", "bank", "--yes", "--no-wait")
	d.reopen()
	s.becomes("bank", healthy)
	l.end()
	s.wait("the operator deletes the old disks, despite the protection", func() error {
		if left := strings.Fields(s.kubectl("get", "pvc", "-o", "name")); len(left) != 3 {
			return fmt.Errorf("got %v, want three", left)
		}
		return nil
	})
	s.kubectl(append([]string{"wait", "--for=delete", "--timeout=2m", "pv"}, volumes...)...)
	s.change("bank", `"deleteProtection":false`)
}

// While clients write, a network lives through a quota, deleted claims, and a new name with a load balancer.
func TestPlatformChangesLoseNoWrite(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	v := s.open("bank", s.newMember())
	l := v.load()
	pods := func() (all []string) {
		for _, n := range s.network("bank").Status.Nodes {
			all = append(all, n.Pod)
		}
		return all
	}

	l.event("a quota stops the replacement of a node", func() {
		s.kubectl("create", "quota", "disks", "--hard=persistentvolumeclaims=3")
		s.kubectl("wait", "--for=jsonpath={.status.used.persistentvolumeclaims}=3", "quota/disks")
		pod := s.podOf("bank", "Backup")
		s.kubectl("delete", "pod", pod)
		s.says("bank", "exceeded quota")
		s.hasEvent("Stalled", "exceeded quota")
		s.becomes("bank", failing)
		s.kubectl("delete", "quota", "disks")
		s.whole("bank", pod)
		s.becomes("bank", healthy)
	})
	l.event("all claims are deleted", func() {
		old := pods()
		s.kubectl("delete", "pvc", "--selector=managed.synod/network=bank", "--wait=false")
		s.hasEvent("NothingKept", "somebody has deleted the PersistentVolumeClaim")
		s.whole("bank", old...)
	})
	l.event("the network gets a name and a load balancer", func() {
		old := pods()
		s.change("bank", `"service":{"type":"LoadBalancer","names":["bank.example.com"]}`)
		s.condition("bank", "AddressOutdated")
		s.whole("bank", old...)
	})
	l.end()

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(v.certificate())
	balancer := s.kubectl("get", "service", "bank", "-o", "jsonpath={.status.loadBalancer.ingress[0].ip}")
	for _, name := range []string{"bank.example.com", balancer} {
		s.wait("it serves as "+name, func() error {
			conn, err := s.Dial(t.Context(), "tcp", balancer+":443")
			if err != nil {
				return err
			}
			defer conn.Close()
			return tls.Client(conn, &tls.Config{RootCAs: roots, ServerName: name, MinVersion: tls.VersionTLS12}).HandshakeContext(t.Context())
		})
	}
}

// The replacement of a node waits, as in a full cluster, and then the node's pod disappears. The operation can
// still be cancelled, the network heals, and it is recovered when its other pods go too.
func TestReplacementOfALostPodBlocksNothing(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	spec := v1alpha1.NetworkSpec{Nodes: 3}
	spec.Pod.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{
		TopologyKey: corev1.LabelHostname, LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{v1alpha1.LabelNetwork: "bank"}},
	}}}}
	v := s.openAs("bank", spec, s.newMember())
	d := v.desk()
	l := v.load()
	ends := func(operation, state string) {
		s.kubectl("wait", "--for=jsonpath={.status.state}="+state, "sop/"+operation, "--timeout="+s.waitTimeout.String())
	}

	l.event("a node that is being replaced loses its machine for a while", func() {
		pod, operation := s.replaceWithoutRoom("bank")
		machine := s.loseMachineOf(pod)
		testkit.NoError(t, s.StartMachine(t.Context(), machine))
		s.whole("bank", pod)
		ends(operation, "Succeeded")
	})
	l.event("such a replacement is cancelled while the machine is away", func() {
		pod, operation := s.replaceWithoutRoom("bank")
		machine := s.loseMachineOf(pod)
		s.kubectl("delete", "pod", pod, "--ignore-not-found", "--grace-period=0", "--force")
		s.kubectl("patch", "sop", operation, "--type=merge", "-p", `{"spec":{"cancel":true}}`)
		ends(operation, "Canceled")
		testkit.NoError(t, s.StartMachine(t.Context(), machine))
		s.whole("bank", pod)
	})
	l.event("all pods are deleted during a replacement", func() {
		s.replaceWithoutRoom("bank")
		s.kubectl("delete", "pod", "--all", "--wait=false")
		s.condition("bank", "WaitingForMembers")
		l.stop() // its clients trust only the earlier certificate
		d.reopen()
	})
	l.end()
}

// replaceWithoutRoom begins to replace a follower, and waits until the new pod has found no machine.
func (s fixture) replaceWithoutRoom(network string) (pod, operation string) {
	s.t.Helper()
	pod = s.podOf(network, "Backup")
	out, err := s.plugin("replace", pod, "--no-wait")
	if err != nil {
		s.t.Fatal(err, out)
	}
	s.wait("the replacement of "+pod+" finds no machine", func() error {
		reasons := s.kubectl("get", "pods", "-o", "jsonpath={.items[*].status.conditions[*].reason}")
		if !strings.Contains(reasons, corev1.PodReasonUnschedulable) {
			return fmt.Errorf("the pods report %q", reasons)
		}
		return nil
	})
	return pod, strings.TrimSpace(out)
}

// loseMachineOf stops the machine of a pod, and waits until the pod is being deleted.
func (s fixture) loseMachineOf(pod string) (machine int) {
	s.t.Helper()
	machine = s.machineOf(pod)
	testkit.NoError(s.t, s.StopMachine(machine))
	s.wait(pod+" is given up", func() error {
		state := s.kubectl("get", "pod", pod, "--ignore-not-found", "--no-headers")
		if state != "" && !strings.Contains(state, "Terminating") {
			return fmt.Errorf("got %s", state)
		}
		return nil
	})
	return machine
}
