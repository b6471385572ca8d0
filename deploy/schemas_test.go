//go:build e2e && image

package deploy

import (
	"os"
	"os/exec"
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
