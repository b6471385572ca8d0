//go:build e2e

package initdata

import (
	"bytes"
	"os/exec"
	"testing"
)

// python has regopy after make setup.
const python = "../../../.venv/bin/python"

func TestPolicyAllowsTheNodeAlone(t *testing.T) {
	text, archive := document(t, "amd64", "one")
	top, err := readIndex(archive, "index.json")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), python, "testdata/agent.py", top[0].Digest.String()) //nolint:gosec // the test's own image
	cmd.Stdin = bytes.NewReader(text)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Logf("%s", out)
}
