//go:build e2e

package e2e

import (
	"fmt"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// The operator and its resources get a new version, which brings a new release. Networks keep their pods
// and their release.
func TestNewOperatorKeepsPods(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	l := s.open("bank", s.newMember(), s.newMember()).load()
	s.spread("bank")
	pods := func() string {
		return s.kubectl("get", "pods", "-o", "jsonpath={range .items[*]}{.metadata.uid} {.spec.containers[0].image} {.status.containerStatuses[0].state};{end}")
	}
	before := pods()

	const version = "99.0.0"
	dir := testkit.Repo(".cache/images", version)
	s.run(testkit.Repo("tools/release"), "go", "run", "./cmd/images", "-tag", version, dir)
	if err := s.Load(t.Context(), fmt.Sprintf("%s/synod-operator-%s-image.tar", dir, version)); err != nil {
		t.Fatal(err)
	}
	rollOut := func(version string) {
		s.install(version)
		s.rolledOut(version)
	}
	defer func() {
		s.kubectl("delete", "release.managed.synod", version)
		rollOut("dev")
	}()
	l.event("the operator is upgraded", func() {
		rollOut(version)
		// This change ends only when the new operator has nothing left to do for the network.
		s.kubectl("patch", "network.managed.synod", "bank", "--type=merge", "-p", `{"spec":{"certificateDays":80}}`)
		s.runs("bank", "dev", 3)
	})
	if after := pods(); after != before {
		t.Errorf("the pods were %s and are %s", before, after)
	}
	l.end()
}
