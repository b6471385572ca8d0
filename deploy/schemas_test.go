//go:build linux && e2e

package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// packages of conda-forge have the providers' own types of resources.
var packages = []string{"bicep=0.29.47", "terraform=1.15.5", "terraform-provider-google=7.33.0"}

// providers returns the directory in which packages are installed.
func providers(t *testing.T) string {
	t.Helper()
	prefix := testkit.Repo(".cache/providers")
	stamp, want := filepath.Join(prefix, "packages"), strings.Join(packages, "\n")
	if have, _ := os.ReadFile(stamp); string(have) == want { //nolint:gosec // the test's own file
		return prefix
	}
	for _, conda := range []string{"micromamba", "mamba", "conda"} {
		if _, err := exec.LookPath(conda); err != nil {
			continue
		}
		if err := os.RemoveAll(prefix); err != nil {
			t.Fatal(err)
		}
		args := append([]string{"create", "--quiet", "--yes", "--prefix", prefix, "--override-channels", "--channel", "conda-forge"}, packages...)
		if out, err := exec.CommandContext(t.Context(), conda, args...).CombinedOutput(); err != nil { //nolint:gosec // constants
			t.Fatalf("%v\n%s", err, out)
		}
		put(t, stamp, want)
		return prefix
	}
	t.Skip("the providers' schemas come from conda-forge: install micromamba, mamba or conda")
	return ""
}

// provider runs one of the installed programs. None of these calls asks a server.
func provider(t *testing.T, dir, program string, args ...string) (string, error) {
	t.Helper()
	prefix := providers(t)
	cmd := exec.CommandContext(t.Context(), filepath.Join(prefix, "bin", program), args...) //nolint:gosec // constants
	cmd.Dir, cmd.Env = dir, append(os.Environ(),
		"CHECKPOINT_DISABLE=1", "CONDA_PREFIX="+prefix, "DOTNET_ROOT="+filepath.Join(prefix, "lib", "dotnet"), "DOTNET_ROLL_FORWARD=Major")
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// Bicep translates a template, and then checks its resources and expressions. A wrong key, or a version
// whose types it lacks, is only a warning with such a number.
var bicepFinding = regexp.MustCompile(`.*\bBCP\d+.*`)

func TestTemplatesFitAzuresTypes(t *testing.T) {
	tier.Search(t, "make image-test")
	findings := func(template string) []string {
		dir := t.TempDir()
		put(t, filepath.Join(dir, "template.json"), template)
		out, err := provider(t, dir, "bicep", "decompile", "template.json")
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return bicepFinding.FindAllString(out, -1)
	}
	for cloud, key := range map[string]string{"azure-containers": "ccePolicy", "azure-vms": "vTpmEnabled"} {
		template := read(cloud, "template.json")
		if found := findings(template); len(found) > 0 {
			t.Errorf("%s:\n%s", cloud, strings.Join(found, "\n"))
		}
		if len(findings(strings.Replace(template, key, "mistyped", 1))) == 0 {
			t.Errorf("%s: a mistyped %s is not noticed", cloud, key)
		}
	}
}

func TestTemplateFitsGooglesProvider(t *testing.T) {
	tier.Search(t, "make image-test")
	dir, template := t.TempDir(), read("google-tdx/main.tf")
	put(t, filepath.Join(dir, "main.tf"), template)
	put(t, filepath.Join(dir, "plans.tftest.hcl"), read("testdata/plans.tftest.hcl"))
	for _, args := range [][]string{{"init", "-plugin-dir=" + filepath.Join(providers(t), "plugins")}, {"validate"}, {"test"}} {
		if out, err := provider(t, dir, "terraform", args...); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	put(t, filepath.Join(dir, "main.tf"), strings.Replace(template, "confidential_instance_type", "mistyped", 1))
	if _, err := provider(t, dir, "terraform", "validate"); err == nil {
		t.Error("a mistyped key is not noticed")
	}
}
