//go:build e2e

package e2e

import (
	"encoding/json"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/provision/release"
	"synod/operator/api/v1alpha1"
)

// The operator takes a release with spec.allow and an unknown version for one that cannot fetch its snapshot.
func TestJoiningNodeGetsItsSnapshotFromTheOperator(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	var current v1alpha1.Release
	testkit.NoError(t, json.Unmarshal([]byte(s.kubectl("get", "releases.managed.synod/dev", "-o", "json")), &current))
	allow := testkit.Must(json.Marshal(release.Code{release.VirtualHostData: {current.Spec.HostData}}))
	s.apply(&v1alpha1.Release{
		TypeMeta: current.TypeMeta, ObjectMeta: metav1.ObjectMeta{Name: "unknown"},
		Spec: v1alpha1.ReleaseSpec{Image: current.Spec.Image, HostData: current.Spec.HostData, Allow: &runtime.RawExtension{Raw: allow}},
	})
	v := s.openAs("bank", v1alpha1.NetworkSpec{Nodes: 1, Release: "unknown"}, s.newMember())
	v.accept(client.Action{Name: "trigger_snapshot"})
	v.deposit("alice")
	v.desk().kubectl("synod", "replace", "bank", "0")
	v.whole("bank", "bank-0")
	events := s.kubectl("get", "events")
	if !strings.Contains(events, "pod/bank-1-files") || strings.Contains(events, "SnapshotNotSent") {
		t.Errorf("want a pod that has got the snapshot:\n%s", events)
	}
}
