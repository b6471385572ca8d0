//go:build e2e && linux

package year

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"synod/e2e/harness"
	"synod/internal/lab/mutate"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// mutantVariable tells the server and its nodes which of their planted faults they have.
const mutantVariable = "SYNOD_CHECK_OFF"

type mutant struct {
	name    string
	plan    plan
	finding *regexp.Regexp
}

func plantMutants(t *testing.T) (all []mutant, sources *mutate.Sources) {
	sources = testkit.Must(mutate.Read(testkit.Repo(), "internal/managed", "internal/node/retention"))
	// Nodes do not inherit the server's environment.
	const ofNodes = "env := append(transport.ProxyEnvironment(), "
	variable := func(string) string { return fmt.Sprintf("%q+checkOff", mutantVariable+"=") }
	testkit.NoError(t, sources.Plant(ofNodes+"\n----\n"+ofNodes+"OFF, ", variable))
	for _, file := range testkit.Must(txtar.ParseFile(testkit.Repo("e2e", "year", "testdata", "mutants.txtar"))).Files {
		parts := strings.SplitN(string(file.Data), "\n", 3)
		all = append(all, mutant{name: file.Name, plan: testkit.Must(parsePlan(parts[0])), finding: regexp.MustCompile(parts[1] + ".*")})
		err := sources.Plant(parts[2], func(string) string { return fmt.Sprintf("(checkOff == %q)", file.Name) })
		if err != nil {
			t.Fatalf("%s: %v", file.Name, err)
		}
	}
	return all, sources
}

func TestMutantsFitTheCode(t *testing.T) { plantMutants(t) }

// TestMutants wants the observer to find each fault. It waits less than a search does, so the same plan must also
// pass within that time while the fault is switched off.
func TestMutants(t *testing.T) {
	tier.Search(t, "make year-mutants")
	all, sources := plantMutants(t)
	overlay := testkit.Must(sources.WriteOverlay(t.TempDir(), fmt.Sprintf("import \"os\"\n\nvar checkOff = os.Getenv(%q)", mutantVariable)))
	var changed struct{ Replace map[string]string }
	testkit.NoError(t, json.Unmarshal([]byte(harness.ReadText(t, overlay)), &changed))
	bin := linkWithClocks(t, changed.Replace)
	for _, m := range all {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			run := func(env ...string) (string, int) {
				env = append(env, isolated+"=") // each run needs namespaces of its own
				runner := harness.Runner{Env: append(os.Environ(), env...)}
				return runner.TryCombined(t, os.Args[0], "-test.run=^TestYear$", "-seeds=1", "-plan="+m.plan.String(), "-bin="+bin, "-patience=3m")
			}
			out, code := run()
			if code != 0 {
				t.Fatalf("the plan fails without the fault:\n%s", out)
			}
			out, _ = run(mutantVariable+"="+m.name, "TMPDIR="+t.TempDir())
			if !m.finding.MatchString(out) {
				t.Fatalf("want the finding %s, got:\n%s", m.finding, out)
			}
			t.Log(m.finding.FindString(out))
		})
	}
}
