//go:build linux && e2e && image

package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestTemplatesFitAzuresSchemas(t *testing.T) {
	schemas := os.Getenv("ARM_SCHEMAS")
	if schemas == "" {
		t.Skip("pip install jsonschema, and set ARM_SCHEMAS to the directory schemas of a clone of Azure/azure-resource-manager-schemas")
	}
	out, err := exec.CommandContext(t.Context(), "python3", "testdata/schemas.py", schemas, "azure-containers/template.json", "azure-vms/template.json").CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Logf("%s", out)
}

func TestTemplateFitsGooglesProvider(t *testing.T) {
	plugins := os.Getenv("TERRAFORM_PLUGINS")
	if plugins == "" {
		t.Skip("install terraform, and set TERRAFORM_PLUGINS to a directory of plugins with hashicorp/google")
	}
	dir := t.TempDir()
	put(t, filepath.Join(dir, "main.tf"), read("google-tdx/main.tf"))
	for _, args := range [][]string{{"init", "-plugin-dir=" + plugins}, {"validate"}} { // neither asks a server
		cmd := exec.CommandContext(t.Context(), "terraform", args...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "CHECKPOINT_DISABLE=1")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
}
