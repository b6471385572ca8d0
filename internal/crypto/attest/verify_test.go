package attest_test

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestReleasesTrustNoSimulatedRoot: only package simulated can trust a root beside the
// makers', and no binary of a release links it.
func TestReleasesTrustNoSimulatedRoot(t *testing.T) {
	const list = `{{.ImportPath}}{{range .GoFiles}} {{$.Dir}}/{{.}}{{end}}`
	out, err := exec.CommandContext(t.Context(), "go", "list", "-e", "-deps", "-f", `{{if not .Standard}}`+list+`{{end}}`, "synod/cmd/...").Output()
	if err != nil {
		t.Fatal(err)
	}
	linked := strings.Fields(string(out))
	trusts := regexp.MustCompile(`(?m)^func \([^)]*\) TrustsSimulatedRoot\(`)
	for _, name := range linked {
		if !strings.HasSuffix(name, ".go") || !strings.Contains(name, "/internal/") && !strings.Contains(name, "/cmd/") {
			continue
		}
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if trusts.Match(text) {
			t.Errorf("%s can make a release trust a simulated root", name)
		}
	}
	if !slices.Contains(linked, "synod/internal/crypto/attest/snp") {
		t.Fatalf("the list lacks the verifier itself: %.500s", out)
	}
	if slices.Contains(linked, "synod/internal/crypto/attest/simulated") {
		t.Error("a release links simulated chips")
	}
	if slices.Contains(linked, "github.com/google/go-tdx-guest/verify") {
		t.Error("a release links the second verifier of TDX, which is for tests")
	}
}
