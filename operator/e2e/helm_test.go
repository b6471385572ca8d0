//go:build e2e

package e2e

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/base/oldest"
	"synod/internal/base/sha256hex"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/chart"
)

// neededImages matches synod-node and synod-operator. Each further image delays the cluster's start.
const neededImages = "synod-[no]*"

// Helm installs the chart and the images of the last release, and upgrades them with the guide's command while
// clients write. The network keeps its resources, its pods and its data. The new operator heals it, and then upgrades it.
func TestHelmUpgradesARelease(t *testing.T) {
	tier.Search(t, "make kubernetes")
	const release = oldest.Release
	source, images := buildRelease(t, release)
	// The shared cluster has the plain manifests, and the present definitions.
	own, err := startCluster(".cache/kubernetes/logs-helm", neededImages, images...)
	testkit.NoError(t, err)
	t.Cleanup(func() { testkit.NoError(t, own.Stop()) })
	s := fixtureOn(t, own)
	s.logOperatorsOnFailure()

	s.helm("install", "synod", packChart(t, withMarkedDefinitions(readChart(source)), source, release), "--namespace=synod", "--create-namespace",
		"--set=operator.replicas=1,operator.podLabels.team=ledgers,api.storage.size=2Gi")
	s.rolledOut(release)
	if len(s.outdatedDefinitions()) == 0 {
		t.Fatalf("%s has the present definitions, so an upgrade of them would not show", release)
	}
	v := s.openAs("bank", v1alpha1.NetworkSpec{Nodes: 3, CertificateDays: 70, DeleteProtection: true}, s.newMember(), s.newMember())
	l := v.load()
	s.spread("bank")
	s.runs("bank", release, 3)
	before := v.inventory()

	next := testkit.Repo(".cache/images/synod-chart.tgz")
	refusal, err := s.tryHelm("upgrade", "synod", next, "--namespace=synod", "--reuse-values")
	if err == nil || !strings.Contains(refusal, "use --reset-then-reuse-values") {
		t.Fatalf("with the defaults of %s: got %v and %s, want a refusal", release, err, refusal)
	}
	l.event("Helm upgrades the chart", func() {
		s.helm(guideUpgrade(t, next)...)
		s.rolledOut("dev")
	})
	if outdated := s.outdatedDefinitions(); len(outdated) > 0 {
		t.Errorf("Helm has not upgraded %v", outdated)
	}
	values := s.kubectl("get", "deployment/synod-operator", "--namespace=synod", "-o", "jsonpath={.spec.replicas} {.spec.template.metadata.labels.team}")
	if values != "1 ledgers" {
		t.Errorf("the operator has the replicas and the label %q, want those of the installation", values)
	}
	// The new operator has nothing left to do for the network when it has seen these changes.
	for _, days := range []string{"80", "70"} {
		s.kubectl("patch", "network.managed.synod", "bank", "--type=merge", "-p", `{"spec":{"certificateDays":`+days+`}}`)
		s.runs("bank", release, 3)
	}
	if after := v.inventory(); after != before {
		t.Errorf("before the upgrade:\n%s\nafter it:\n%s", before, after)
	}
	_, err = s.Kubectl(t.Context(), "delete", "network.managed.synod", "bank", "--namespace", s.namespace, "--dry-run=server")
	if err == nil || !strings.Contains(err.Error(), "protected from deletion") {
		t.Errorf("deleting the network: got %v, want that it is still protected", err)
	}

	for _, volume := range strings.Fields(s.kubectl("get", "pvc", "-o", "jsonpath={.items[*].spec.volumeName}")) {
		s.kubectl("wait", "--for=jsonpath={.spec.persistentVolumeReclaimPolicy}=Retain", "pv/"+volume)
	}
	s.refusesDeletion("namespace", "synod")

	pod := s.podOf("bank", "Backup")
	l.event("the new operator replaces a node of "+release, func() {
		s.kubectl("delete", "pod", pod, "--grace-period=0", "--force")
		s.whole("bank", pod)
		s.runs("bank", release, 3)
	})
	l.event("the nodes are upgraded", func() { v.upgrade("dev") })
	l.end()

	s.change("bank", `"deleteProtection":false`) // else the test's namespace cannot be deleted
	s.openAs("later", v1alpha1.NetworkSpec{Nodes: 1}, s.newMember())
	s.runs("later", "dev", 1)
}

// buildRelease returns the source of a release, and the images that its own tools make of it.
func buildRelease(t *testing.T, version string) (source string, images []string) {
	t.Helper()
	run := func(dir, name string, args ...string) string {
		var problems bytes.Buffer
		cmd := exec.CommandContext(t.Context(), name, args...) // the harness would not wait so long for a compiler
		cmd.Dir, cmd.Stderr = dir, &problems
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s %s: %v\n%s", name, args, err, &problems)
		}
		return strings.TrimSpace(string(out))
	}
	source = filepath.Dir(run("", testkit.Repo("e2e/upgrade/build"), version))
	dir := t.TempDir()
	run(source+"/operator", "go", "build", "-o", "../bin/", "./cmd/synod-operator")
	run(source+"/tools/release", "go", "run", "./cmd/images", "-tag", version, dir)
	return source, testkit.Must(filepath.Glob(filepath.Join(dir, neededImages+"-image.tar")))
}

func readChart(source string) chart.Chart {
	return testkit.Must(chart.Read(filepath.Join(source, "operator/chart")))
}

// withMarkedDefinitions changes the description of each resource. Two releases can have the same definitions, and
// an upgrade of them would then not show.
func withMarkedDefinitions(c chart.Chart) chart.Chart {
	first := regexp.MustCompile(`(openAPIV3Schema:\n +description: (?:\|-\n +|')?)`)
	for _, file := range c {
		file.Data = first.ReplaceAll(file.Data, []byte("${1}Before the upgrade. "))
	}
	return c
}

// packChart returns a file with a chart, for the binaries in bin/ of a source.
func packChart(t *testing.T, c chart.Chart, source, version string) string {
	t.Helper()
	digests := func(binary string) map[string]string {
		return map[string]string{runtime.GOARCH: testkit.Must(sha256hex.File(filepath.Join(source, "bin", binary)))}
	}
	var packed bytes.Buffer
	testkit.NoError(t, c.Release(version, digests("synod-node")).WithLedger(digests("synod-ledger")).Pack(&packed, time.Now()))
	file := filepath.Join(t.TempDir(), "chart.tgz")
	testkit.NoError(t, os.WriteFile(file, packed.Bytes(), 0o600))
	return file
}

// guideUpgrade returns the arguments that the guide gives to Helm, with another file for the chart.
func guideUpgrade(t *testing.T, file string) []string {
	t.Helper()
	const page = "docs/operate/upgrade.md"
	command := regexp.MustCompile(`(?m)^helm (upgrade .*) \S+-chart\.tgz (.*)$`).FindStringSubmatch(harness.ReadText(t, testkit.Repo(page)))
	if command == nil {
		t.Fatalf("%s has no command helm upgrade", page)
	}
	return append(append(strings.Fields(command[1]), file), strings.Fields(command[2])...)
}

// helmBinary returns the Helm of make helm, or else that of the machine.
func helmBinary() string {
	binary, err := exec.LookPath(testkit.Repo(".cache/helm/helm"))
	if err != nil {
		return "helm"
	}
	return binary
}

func (s fixture) helm(args ...string) {
	s.t.Helper()
	out, err := s.tryHelm(args...)
	if err != nil {
		s.t.Fatalf("helm %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

func (s fixture) tryHelm(args ...string) (string, error) {
	cmd := exec.CommandContext(s.t.Context(), helmBinary(), args...)
	cmd.Env = []string{"HOME=" + s.t.TempDir(), "KUBECONFIG=" + s.Kubeconfig()}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// rolledOut waits until the operator and the management API run the images of a version.
func (s fixture) rolledOut(version string) {
	s.t.Helper()
	for _, name := range []string{"deployment/synod-operator", "deployment/synod-api"} {
		s.kubectl("rollout", "status", name, "--namespace=synod", "--timeout="+s.waitTimeout.String())
		image := s.kubectl("get", name, "--namespace=synod", "-o", "jsonpath={.spec.template.spec.containers[0].image}")
		if !strings.HasSuffix(image, ":"+version) {
			s.t.Fatalf("%s has the image %s, want that of %s", name, image, version)
		}
	}
}

// outdatedDefinitions returns the files of the chart's definitions whose schema the cluster does not have.
func (s fixture) outdatedDefinitions() (files []string) {
	s.t.Helper()
	const schema = "--output=jsonpath={.spec.versions[*].schema}"
	for _, file := range testkit.Must(filepath.Glob(testkit.Repo("operator/chart/crds/*.yaml"))) {
		if s.kubectl("get", "-f", file, schema) != s.kubectl("create", "--dry-run=client", "-f", file, schema) {
			files = append(files, filepath.Base(file))
		}
	}
	return files
}

// inventory lists what an upgrade of the chart must neither replace nor restart.
func (v service) inventory() string {
	v.t.Helper()
	each := func(fields string) string {
		return `--output=jsonpath={range .items[*]}{.kind} {.metadata.name} {.metadata.uid} ` + fields + `{"\n"}{end}`
	}
	return v.kubectl("get", "network.managed.synod", each("{.spec}")) +
		v.kubectl("get", "pods", each("{.spec.containers[0].image} {.status.containerStatuses[0].state}")) +
		v.kubectl("get", "pvc,services", each("{.spec.volumeName}{.spec.clusterIP}")) +
		v.kubectl("get", "pvc", "--namespace=synod", each("{.spec.volumeName} {.spec.resources.requests.storage}")) +
		string(v.certificate())
}
