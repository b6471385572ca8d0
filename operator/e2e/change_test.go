//go:build e2e

package e2e

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/operator/api/v1alpha1"
)

// Machines are drained one after the other while clients write, as for an upgrade of Kubernetes.
// Nobody waits for the network between them: its disruption budget does. The last machine stays closed,
// so two voters share one. The network says so, and spreads them when that machine is open and has room.
func TestDrainLosesNoWrite(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	l := s.open("bank", s.newMember(), s.newMember()).load()
	first := []string{}
	for _, n := range s.network("bank").Status.Nodes {
		first = append(first, n.Pod)
	}
	t.Cleanup(func() { // for the other tests, if this one fails
		if out, err := s.Kubectl(context.Background(), "uncordon", "m1", "m2", "m3"); err != nil {
			t.Errorf("%s: %v", out, err)
		}
	})
	drain := func(machine string) {
		s.kubectl("drain", machine, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=90s")
	}
	l.event("three machines are drained", func() {
		for _, machine := range []string{"m1", "m2", "m3"} {
			l.event("machine "+machine+" is drained", func() { drain(machine) })
			if machine != "m3" {
				s.kubectl("uncordon", machine)
			}
		}
		s.whole("bank", first...)
		// The scheduler may have chosen m3 for a new pod just before the cordon, and binds the pod only
		// once its volume exists. The drain has not seen such a pod.
		late := strings.Fields(s.kubectl("get", "pods", "--field-selector=spec.nodeName=m3", "-o", "jsonpath={.items[*].metadata.name}"))
		drain("m3")
		s.whole("bank", late...)
	})

	s.wait("the status has the pods that run, and no others", func() error {
		pods, n := strings.Fields(s.kubectl("get", "pods", "-o", "jsonpath={.items[*].metadata.name}")), s.network("bank")
		if n.Status.Ready != 3 || len(n.Status.Nodes) != 3 || slices.ContainsFunc(n.Status.Nodes, func(node v1alpha1.NodeStatus) bool { return !slices.Contains(pods, node.Pod) }) {
			return fmt.Errorf("pods %v, nodes %+v", pods, n.Status.Nodes)
		}
		return nil
	})
	s.atRisk("bank", "it has 2 of 3 voting nodes")
	s.atRisk("bank", "No other machine can take one of them")
	doubled := ""
	for machine, voters := range s.votersByMachine(s.network("bank")) {
		if voters == 2 {
			doubled = machine
		}
	}
	risk := "writes stop if machine " + doubled + " is lost: it has 2 of 3 voting nodes"
	if out, err := s.plugin("status", "bank"); err != nil || !strings.Contains(strings.Join(strings.Fields(out), " "), "QuorumAtRisk is True: "+risk) {
		t.Errorf("got %v\n%s\nwant %q", err, out, risk)
	}

	l.event("the machine is open, but full", func() {
		s.occupy("m3")
		s.kubectl("uncordon", "m3")
		s.atRisk("bank", "is waiting to start: no machine has room for it")
	})
	if n := s.network("bank"); len(n.Status.Nodes) != 4 || n.Status.Ready != 3 || s.votersByMachine(n)[doubled] != 2 {
		t.Fatalf("got the nodes %+v, want the three voters as they were, and one that waits", n.Status.Nodes)
	}
	next := s.network("bank").Annotations[v1alpha1.AnnotationNext]
	l.event("the machine has room, and a voter moves", func() {
		s.kubectl("delete", "pod", "occupant")
		s.spread("bank")
	})
	if n := s.network("bank"); len(s.votersByMachine(n)) != 3 || n.Annotations[v1alpha1.AnnotationNext] != next {
		t.Errorf("got the voters %v and the next ordinal %s, want three machines and still %s", s.votersByMachine(n), n.Annotations[v1alpha1.AnnotationNext], next)
	}
	l.end()
}

// atRisk waits until QuorumAtRisk names a machine, and its message has a text.
func (s fixture) atRisk(name, text string) {
	s.t.Helper()
	s.wait("the quorum is at risk: "+text, func() error {
		c := meta.FindStatusCondition(s.network(name).Status.Conditions, "QuorumAtRisk")
		if c == nil || c.Status != metav1.ConditionTrue || c.Reason != "OneMachine" || !strings.Contains(c.Message, text) {
			return fmt.Errorf("it is %+v", c)
		}
		return nil
	})
}

// spread waits until a network of three nodes has one on each machine. The operator then moves none.
func (s fixture) spread(name string) {
	s.t.Helper()
	s.reports(name, "QuorumAtRisk", metav1.ConditionFalse, "")
	s.runs(name, "", 3)
}

// votersByMachine counts the voters of a network on each machine.
func (s fixture) votersByMachine(n v1alpha1.Network) map[string]int {
	s.t.Helper()
	count := map[string]int{}
	for _, node := range n.Status.Nodes {
		if node.Role == "Primary" || node.Role == "Backup" {
			count["m"+strconv.Itoa(s.machineOf(node.Pod))]++
		}
	}
	return count
}

// occupy starts the pod "occupant", which leaves an empty machine too little of its CPUs for a node.
func (s fixture) occupy(machine string) {
	s.t.Helper()
	all := resource.MustParse(s.kubectl("get", "node", machine, "-o", "jsonpath={.status.allocatable.cpu}"))
	if err := s.Apply(s.t.Context(), fmt.Sprintf(`
apiVersion: v1
kind: Pod
metadata: {name: occupant, namespace: %s}
spec:
  terminationGracePeriodSeconds: 1
  nodeName: %s
  containers:
  - name: occupant
    image: localhost/busybox
    imagePullPolicy: IfNotPresent
    command: [sh, -c, "sleep 3600"]
    resources: {requests: {cpu: %dm}}
`, s.namespace, machine, all.MilliValue()-50)); err != nil {
		s.t.Fatal(err)
	}
	s.kubectl("wait", "--for=condition=Ready", "pod/occupant", "--timeout=60s")
}

// The status of a network is old while no operator runs, and kubectl synod says so.
func TestStatusWithoutOperator(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	s.kubectl("apply", "-f", "testdata/network.yaml")
	s.whole("bank")
	begins := func(want string) {
		s.wait("the status begins with "+want, func() error {
			if out, err := s.plugin("status", "bank"); err != nil || !strings.HasPrefix(out, want) {
				return errors.Join(err, errors.New(out))
			}
			return nil
		})
	}
	begins("Network ")
	s.kubectl("scale", "--namespace=synod", "deployment/synod-operator", "--replicas=0")
	defer func() {
		s.kubectl("scale", "--namespace=synod", "deployment/synod-operator", "--replicas=2")
		s.kubectl("rollout", "status", "deployment/synod-operator", "--namespace=synod", "--timeout="+s.waitTimeout.String())
		begins("Network ")
	}()
	begins("This status is old: no operator is running")
}

// Members allow another binary, and it replaces the present one while clients write.
func TestUpgradeLosesNoWrite(t *testing.T) {
	tier.Search(t, "make kubernetes")
	t.Parallel()
	s := newFixture(t)
	s.operator()
	s.nextRelease("next")
	v := s.open("bank", s.newMember(), s.newMember())
	l := v.load()
	l.event("an upgrade", func() { v.upgrade("next") })
	l.end()
}

// upgrade changes the release of a network. Members vote for it.
func (v service) upgrade(release string) {
	v.t.Helper()
	v.kubectl("patch", "network.managed.synod", v.name, "--type=merge", "-p", `{"spec":{"release":"`+release+`"}}`)
	v.condition(v.name, "WaitingForMembers")
	if v.voteForAll() == 0 {
		v.t.Error("the operator member has proposed nothing")
	}
	v.runs(v.name, release, int(v.network(v.name).Spec.Nodes))
}

// A network grows and shrinks while clients write.
func TestScaleLosesNoWrite(t *testing.T) {
	tier.Search(t, "make kubernetes")
	t.Parallel()
	s := newFixture(t)
	s.operator()
	l := s.open("bank", s.newMember(), s.newMember()).load()
	for _, nodes := range []int{5, 3} {
		l.event(fmt.Sprintf("scaling to %d nodes", nodes), func() {
			s.kubectl("scale", "network.managed.synod/bank", fmt.Sprintf("--replicas=%d", nodes))
			s.runs("bank", "", nodes)
		})
	}
	l.end()
}

// runs waits until a network has a number of nodes, all with a release; "" is any.
func (s fixture) runs(name, release string, nodes int) {
	s.t.Helper()
	s.wait(fmt.Sprintf("%s has %d nodes %s", name, nodes, release), func() error {
		n := s.network(name)
		if n.Status.State != "Active" || len(n.Status.Nodes) != nodes || int(n.Status.Ready) != nodes || n.Status.ObservedGeneration != n.Generation {
			return fmt.Errorf("%s, %d of %d nodes are ready", n.Status.State, n.Status.Ready, len(n.Status.Nodes))
		}
		for _, node := range n.Status.Nodes {
			if release != "" && node.Release != release {
				return fmt.Errorf("%s runs release %s", node.Pod, node.Release)
			}
		}
		return nil
	})
}

// nextImages loads images with the tag name, and with other node binaries of the same code: with something after their
// end. It returns the digests of those binaries.
func (s fixture) nextImages(name string, images ...string) map[string]string {
	s.t.Helper()
	dir := testkit.Repo(".cache/images", name) // machines that start later read it too
	digests := map[string]string{}
	for _, file := range []string{"synod-node", "synod-ledger"} {
		binary, err := os.ReadFile(harness.Bin(file))
		if err != nil {
			s.t.Fatal(err)
		}
		binary = append(binary, name...)
		if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(dir+"/"+file, binary, 0o755)); err != nil { //nolint:gosec // a binary
			s.t.Fatal(err)
		}
		digest := sha256.Sum256(binary)
		digests[file] = hex.EncodeToString(digest[:])
	}
	s.run(testkit.Repo("tools/release"), "go", "run", "./cmd/images", "-binaries", dir, "-tag", name, dir)
	for _, image := range images {
		if err := s.Load(s.t.Context(), fmt.Sprintf("%s/%s-%s-image.tar", dir, image, name)); err != nil {
			s.t.Fatal(err)
		}
	}
	return digests
}

// nextRelease registers a release with the binaries of nextImages.
func (s fixture) nextRelease(name string) {
	s.t.Helper()
	digests := s.nextImages(name, "synod-node", "synod-ledger")
	s.apply(&v1alpha1.Release{
		TypeMeta: metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "Release"}, ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: v1alpha1.ReleaseSpec{
			Image: "localhost/synod-node:" + name, HostData: digests["synod-node"], Architecture: runtime.GOARCH,
			Ledger: &v1alpha1.LedgerRelease{Image: "localhost/synod-ledger:" + name, HostData: digests["synod-ledger"]},
		},
	})
}
