//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// A paused network has no pods, and keeps its disks. It continues from the disk that has the most, and
// the disks of the earlier nodes go. Those of a deleted network stay, and a new one with its name says so.
func TestResumeUsesBestDisk(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	s.kubectl("apply", "-f", "testdata/network.yaml")
	s.whole("bank")
	s.spread("bank")
	pods := func() []string { return strings.Fields(s.kubectl("get", "pods", "-o", "name")) }
	disks := func() []string { return strings.Fields(s.kubectl("get", "persistentvolumeclaims", "-o", "name")) }

	s.kubectl("patch", "network.managed.synod", "bank", "--type=merge", "-p", `{"spec":{"running":false}}`)
	s.wait("it has no pods", func() error {
		if left := pods(); len(left) > 0 {
			return fmt.Errorf("left: %v", left)
		}
		return nil
	})
	if len(disks()) != 3 {
		t.Errorf("disks of the paused network: %v, want 3", disks())
	}

	s.kubectl("patch", "network.managed.synod", "bank", "--type=merge", "-p", `{"spec":{"running":true}}`)
	n := s.whole("bank", "bank-0", "bank-1", "bank-2")
	s.serves(n.Status.Endpoint)
	s.spread("bank")
	s.wait("only its nodes have disks", func() error {
		if all := disks(); len(all) != 3 || len(pods()) != 3 {
			return fmt.Errorf("disks %v, pods %v", all, pods())
		}
		return nil
	})

	s.kubectl("delete", "network.managed.synod", "bank", "--timeout=60s")
	s.wait("its pods are gone", func() error {
		if left := pods(); len(left) > 0 {
			return fmt.Errorf("left: %v", left)
		}
		return nil
	})
	if left := s.kubectl("get", "persistentvolumeclaims", "--selector=managed.synod/retained=true", "-o", "name"); len(strings.Fields(left)) != 3 {
		t.Errorf("disks of the deleted network: %q, want 3", left)
	}

	s.kubectl("apply", "-f", "testdata/network.yaml")
	s.says("bank", "a deleted network with this name has left the disks")
	if started := pods(); len(started) > 0 {
		t.Errorf("got the pods %v before a person has decided, want none", started)
	}
	_, command, _ := strings.Cut(meta.FindStatusCondition(s.network("bank").Status.Conditions, "Ready").Message, "run: kubectl ")
	s.kubectl(strings.Fields(command)...)
	s.says("bank", "this network has started empty")
	testkit.Must(s.plugin("disks", "delete", "bank", "--yes"))
	s.wait("the warning ends with the disks", func() error {
		if status, err := s.plugin("status", "bank"); err != nil || strings.Contains(status, "DisksKept") {
			return fmt.Errorf("%s (%w)", status, err)
		}
		return nil
	})
}
