//go:build e2e

package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/operator/api/v1alpha1"
)

func (s fixture) change(network, spec string) {
	s.t.Helper()
	s.kubectl("patch", "network.managed.synod", network, "--type=merge", "-p", `{"spec":{`+spec+`}}`)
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

// save returns resources as Velero restores them: without a status, and without what ties them to this cluster.
func (s fixture) save(kinds string) (saved []unstructured.Unstructured) {
	s.t.Helper()
	var list unstructured.UnstructuredList
	testkit.NoError(s.t, json.Unmarshal([]byte(s.kubectl("get", kinds, "-o", "json")), &list))
	for _, o := range list.Items {
		delete(o.Object, "status")
		for _, field := range []string{"uid", "resourceVersion", "creationTimestamp", "generation", "ownerReferences", "managedFields"} {
			unstructured.RemoveNestedField(o.Object, "metadata", field)
		}
		for _, name := range []string{"pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller", "volume.kubernetes.io/selected-node"} {
			unstructured.RemoveNestedField(o.Object, "metadata", "annotations", name)
		}
		saved = append(saved, o)
	}
	return saved
}

// A protected namespace cannot be deleted. Without the protection it is deleted, and restored as Velero does it.
// The network then waits for a person, and has all its commits after the one command that its status names.
func TestRestoredNamespaceKeepsItsData(t *testing.T) {
	s := newFixture(t)
	s.operator()
	v := s.openAs("bank", v1alpha1.NetworkSpec{Nodes: 3, DeleteProtection: true}, s.newMember())
	d := v.desk()
	l := v.load()
	l.someWrites()
	s.refusesDeletion("namespace", s.namespace)
	s.refusesDeletion("pvc", s.podOf("bank", "Primary"))
	claims, others := s.save("pvc"), s.save("network.managed.synod,operation.managed.synod")
	volumes := strings.Fields(s.kubectl("get", "pvc", "-o", "jsonpath={.items[*].spec.volumeName}"))
	patchVolumes := func(kind, patch string) {
		for _, volume := range volumes {
			s.kubectl("patch", "pv", volume, "--type="+kind, "-p", patch)
		}
	}
	patchVolumes("merge", `{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}`) // it stands for snapshots of the volumes
	s.change("bank", `"deleteProtection":false`)
	s.wait("the namespace is deleted", func() error {
		_, err := s.Kubectl(t.Context(), "delete", "namespace", s.namespace, "--ignore-not-found", "--timeout=2m")
		return err
	})
	l.stop()

	patchVolumes("json", `[{"op":"remove","path":"/spec/claimRef/uid"}]`)
	s.kubectl("create", "namespace", s.namespace)
	for _, o := range claims {
		s.apply(o.Object)
	}
	s.kubectl("wait", "--for=jsonpath={.status.phase}=Bound", "pvc", "--all", "--timeout=2m")
	patchVolumes("merge", `{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}`)
	for _, o := range others {
		s.apply(o.Object)
	}
	s.says("bank", "kubectl synod recover")
	s.hasEvent("DisksFound", "node 0")
	if pods := s.kubectl("get", "pods", "-o", "name"); strings.TrimSpace(pods) != "" {
		t.Errorf("got the pods %s before a person has decided, want none", pods)
	}

	d.kubectl("synod", "recover", "bank", "--yes", "--no-wait")
	d.reopen()
	l.end()
	s.wait("the operator deletes the old disks, despite the protection", func() error {
		if left := strings.Fields(s.kubectl("get", "pvc", "-o", "name")); len(left) != 3 {
			return fmt.Errorf("got %v, want three", left)
		}
		return nil
	})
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
		s.kubectl("delete", "quota", "disks")
		s.whole("bank", pod)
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
