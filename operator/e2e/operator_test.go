//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"

	"synod/e2e/harness"
	"synod/internal/base/sha256hex"
	"synod/internal/lab/testkit"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/chart"
)

// installed is the operator in the shared cluster. The first test that needs it installs it.
var installed sync.Once

// operator installs the operator with its plain manifests, and waits until it works.
func (s fixture) operator() {
	s.t.Helper()
	installed.Do(func() { s.install("dev") })
	s.kubectl("wait", "--for=condition=Available", "deployment/synod-operator", "--namespace=synod", "--timeout=60s")
	s.logOperatorsOnFailure()
}

func (s fixture) logOperatorsOnFailure() {
	s.t.Cleanup(func() {
		if s.t.Failed() {
			out, err := s.Kubectl(context.Background(), "logs", "--namespace=synod", "--selector=app.kubernetes.io/component=operator", "--container=operator", "--prefix", "--tail=100")
			s.t.Logf("operators (%v)\n%s", err, out)
		}
	})
}

// install applies the plain manifests of a version.
func (s fixture) install(version string) {
	s.t.Helper()
	digests := func(binary string) map[string]string {
		digest, err := sha256hex.File(harness.Bin(binary))
		if err != nil {
			s.t.Fatal(err)
		}
		return map[string]string{runtime.GOARCH: digest}
	}
	c, err := chart.Read(testkit.Repo("operator/chart"))
	if err != nil {
		s.t.Fatal(err)
	}
	kept, workloads, err := c.Release(version, digests("synod-node")).WithLedger(digests("synod-ledger")).Manifests()
	if err != nil {
		s.t.Fatal(err)
	}
	file := s.t.TempDir() + "/resources.yaml"
	if err := os.WriteFile(file, kept, 0o600); err != nil {
		s.t.Fatal(err)
	}
	for _, args := range [][]string{
		{"apply", "--server-side", "-f", file}, // it is too large for the annotation of a plain apply
		{"wait", "--for=condition=Established", "crd", "--all", "--timeout=30s"},
	} {
		if out, err := s.Kubectl(s.t.Context(), args...); err != nil {
			s.t.Fatal(err, out)
		}
	}
	if err := s.Apply(s.t.Context(), string(workloads)); err != nil {
		s.t.Fatal(err)
	}
}

// network reads a network.
func (s fixture) network(name string) (n v1alpha1.Network) {
	s.t.Helper()
	if err := json.Unmarshal([]byte(s.kubectl("get", "network.managed.synod", name, "-o", "json")), &n); err != nil {
		s.t.Fatal(err)
	}
	return n
}

// whole waits until a network has all its nodes, and none of the pods in without.
func (s fixture) whole(name string, without ...string) v1alpha1.Network {
	s.t.Helper()
	var n v1alpha1.Network
	s.wait(name+" is whole", func() error {
		n = s.network(name)
		serving := []string{}
		for _, node := range n.Status.Nodes {
			if node.Role == "Primary" || node.Role == "Backup" {
				serving = append(serving, node.Pod)
			}
		}
		gone := !slices.ContainsFunc(serving, func(pod string) bool { return slices.Contains(without, pod) })
		if n.Status.State == "Active" && n.Status.Ready == n.Spec.Nodes && len(serving) == int(n.Spec.Nodes) && gone {
			return nil
		}
		return fmt.Errorf("%s, %d of %d nodes are ready, serving: %s", n.Status.State, n.Status.Ready, n.Spec.Nodes, strings.Join(serving, ", "))
	})
	return n
}
