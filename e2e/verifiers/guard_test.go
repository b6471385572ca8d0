//go:build e2e

package verifiers

import (
	"io/fs"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"golang.org/x/tools/txtar"

	"synod/internal/cli"
	"synod/internal/lab/testkit"
)

// TestEveryVerifierHasARow compares the verifiers in the code with testdata/verifiers.txtar.
func TestEveryVerifierHasARow(t *testing.T) {
	found := append(verifyingCommands(cli.Command()), verifyingSources(t)...)
	var listed []string
	for _, section := range testkit.Must(txtar.ParseFile("testdata/verifiers.txtar")).Files {
		switch class, text, _ := strings.Cut(section.Name, ": "); {
		case class == "row":
			rowNamed(t, text)
		case class != "exempt" || text == "":
			t.Errorf(`got the section %q, want "row: NAME" or "exempt: REASON"`, section.Name)
		}
		listed = append(listed, strings.Split(strings.TrimSpace(string(section.Data)), "\n")...)
	}
	for _, verifier := range found {
		if !slices.Contains(listed, verifier) {
			t.Errorf("%s verifies something: give it a row, and list it in testdata/verifiers.txtar", verifier)
		}
	}
	for _, verifier := range listed {
		if !slices.Contains(found, verifier) {
			t.Errorf("%s is no longer found: remove it from testdata/verifiers.txtar, or extend the search", verifier)
		}
	}
}

var (
	otherCommand  = regexp.MustCompile(`synod\s+\w+\s+verify`)
	verifyingHelp = regexp.MustCompile(`(?i)verif|^audit|exit\s+code\s+3|--fingerprint`)
)

// verifyingCommands returns the commands whose name or help speaks of a verification.
func verifyingCommands(c *cobra.Command) (found []string) {
	isGroup := c.HasSubCommands() && !c.HasAvailableLocalFlags()
	help := otherCommand.ReplaceAllString(c.Name()+" "+c.Short+" "+c.Long, "")
	if !isGroup && verifyingHelp.MatchString(help) {
		found = append(found, c.CommandPath())
	}
	for _, child := range c.Commands() {
		found = append(found, verifyingCommands(child)...)
	}
	return found
}

// searches find verifiers in the files whose paths match. A group in the pattern names one of several in a file.
var searches = []struct{ paths, pattern string }{
	// Callers of the verifying packages.
	{`\.go$`, `ledgercheck\.(?:Verify|Inspect|Trusting\w*|TrustFile|Options)\b`},
	{`\.go$`, `check\.NewVerifier\w*\b`},
	{`\.go$`, `report\.Verify\w+\b`},
	{`\.go$`, `audit\.Check\b`},
	{`\.go$`, `trust\.(?:Check|Identify)\b`},
	{`\.go$`, `backup\.(?:Verify|Fetch)\b`},
	{`\.go$`, `receipt\.(?:Options|Consistent)\b`},
	{`\.go$`, `trusted\.(?:Parse\w*|FromCertificate)\b`},
	{`\.go$`, `pemfile\.ReadTrusted\b`},
	{`\.go$`, `command\.New(?:Offline)?Trust\b|\.AddSuccessions\b`},
	{`\.go$`, `evidence\.(?:Service|Check\w*|Founding)\b`},
	// What WebAssembly offers to a page.
	{`\.go$`, `"(\w+)"[:,]\s+js\.FuncOf`},
	// The public functions of the clients.
	{`^(client|receipt)/.*\.go$`, `(?m)^func (?:\(.*?\) )?(Verify\w*)\(`},
	{`^clients/typescript/src/`, `(?m)^export (?:async )?function (verify\w*)`},
	{`^clients/python/src/synod_client/[a-z]`, `def (verify\w*)`},
	// Pages that run the verifier or show a verdict.
	{`^portal/src/`, `<VerdictBox|data-verdict|new Verifier\(|kind="verified"|['">]Verified\b`},
}

var notProduct = regexp.MustCompile(`^e2e/|^internal/lab/|/testdata/|[_.]test\.`)

func verifyingSources(t *testing.T) (found []string) {
	listing := testkit.Must(exec.CommandContext(t.Context(), "git", "-C", "../..", "ls-files", "--cached", "--others", "--exclude-standard").Output())
	names := slices.DeleteFunc(strings.Split(string(listing), "\n"), notProduct.MatchString)
	for _, search := range searches {
		paths, pattern := regexp.MustCompile(search.paths), regexp.MustCompile(search.pattern)
		for _, name := range names {
			if !paths.MatchString(name) {
				continue
			}
			text, _ := fs.ReadFile(os.DirFS(testkit.Repo()), name) // git also lists a file that was just deleted
			for _, match := range pattern.FindAllStringSubmatch(string(text), -1) {
				found = append(found, strings.Join(append([]string{name}, match[1:]...), " "))
			}
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}
