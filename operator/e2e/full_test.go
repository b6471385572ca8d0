//go:build e2e

package e2e

import (
	"fmt"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"synod/internal/lab/testkit/tier"
	"synod/operator/api/v1alpha1"
)

// The disk of one node is full, and clients write on. Then the disks of all nodes are full. The network
// says so, and accepts writes again when it gets larger disks.
func TestFullDiskIsReported(t *testing.T) {
	tier.Search(t, "make kubernetes")
	t.Parallel()
	s := newFixture(t)
	s.operator()
	storage := v1alpha1.StorageSpec{Size: ptr.To(resource.MustParse("64Mi")), StorageClass: ptr.To("limited")}
	l := s.openAs("bank", v1alpha1.NetworkSpec{Nodes: 3, Storage: storage}, s.newMember(), s.newMember()).load()
	pods := []string{s.podOf("bank", "Backup")}
	for _, n := range s.network("bank").Status.Nodes {
		if n.Pod != pods[0] {
			pods = append(pods, n.Pod)
		}
	}
	l.event("a disk is full", func() {
		s.fill(pods[0])
		s.reports("bank", "Degraded", metav1.ConditionTrue, "DiskFull")
	})
	l.event("all disks are full, and get larger", func() {
		s.fill(pods[1:]...)
		s.reports("bank", "Available", metav1.ConditionFalse, "DiskFull")
		s.kubectl("patch", "network.managed.synod", "bank", "--type=merge", "-p", `{"spec":{"storage":{"size":"128Mi"}}}`)
		s.reports("bank", "Available", metav1.ConditionTrue, "")
		s.reports("bank", "Degraded", metav1.ConditionFalse, "")
	})
	l.end()
}

// A full disk cannot grow, and there is no other node. The network continues on a larger disk after a
// pause.
func TestFullDiskIsFixed(t *testing.T) {
	tier.Search(t, "make kubernetes")
	t.Parallel()
	s := newFixture(t)
	s.operator()
	if err := s.Apply(t.Context(), `
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: fixed}
provisioner: synod.test/disk
parameters: {size: exact}
volumeBindingMode: WaitForFirstConsumer
`); err != nil {
		t.Fatal(err)
	}
	s.apply(&v1alpha1.Network{
		TypeMeta: metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "Network"}, ObjectMeta: metav1.ObjectMeta{Name: "bank", Namespace: s.namespace},
		Spec: v1alpha1.NetworkSpec{Nodes: 1, AllowOperatorShare: true, Storage: v1alpha1.StorageSpec{Size: ptr.To(resource.MustParse("64Mi")), StorageClass: ptr.To("fixed")}},
	})
	s.whole("bank")
	s.fill("bank-0")
	s.kubectl("patch", "network.managed.synod", "bank", "--type=merge", "-p", `{"spec":{"running":false,"storage":{"size":"128Mi"}}}`)
	s.reports("bank", "Available", metav1.ConditionFalse, "Paused")
	s.kubectl("patch", "network.managed.synod", "bank", "--type=merge", "-p", `{"spec":{"running":true}}`)
	s.whole("bank", "bank-0")
	s.reports("bank", "Available", metav1.ConditionTrue, "")
}

// reports waits until a network has a condition. The reason "" is any.
func (s fixture) reports(network, condition string, status metav1.ConditionStatus, reason string) {
	s.t.Helper()
	s.wait(fmt.Sprintf("%s is %s: %s", condition, status, reason), func() error {
		c := meta.FindStatusCondition(s.network(network).Status.Conditions, condition)
		if c == nil || c.Status != status || reason != "" && c.Reason != reason {
			return fmt.Errorf("it is %+v", c)
		}
		return nil
	})
}

// fill fills the disks of pods.
func (s fixture) fill(pods ...string) {
	s.t.Helper()
	for _, pod := range pods {
		machine := s.kubectl("get", "pod", pod, "-o", "jsonpath={.spec.nodeName}")
		if err := s.Apply(s.t.Context(), fmt.Sprintf(`
apiVersion: v1
kind: Pod
metadata: {name: fill-%s, namespace: %s}
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 0
  nodeName: %s
  containers:
  - name: fill
    image: localhost/busybox
    imagePullPolicy: IfNotPresent
    command: [sh, -c, "cat /dev/zero >/data/full || true"]
    volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: %s}}]
`, pod, s.namespace, machine, pod)); err != nil {
			s.t.Fatal(err)
		}
	}
	for _, pod := range pods {
		s.kubectl("wait", "--for=jsonpath={.status.phase}=Succeeded", "pod/fill-"+pod, "--timeout=60s")
	}
}
