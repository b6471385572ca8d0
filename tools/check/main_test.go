//go:build linux

package main

import (
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

func TestMain(m *testing.M) { testscript.Main(m, map[string]func(){"check": main}) }

// newRepository gives a script a repository with the real tools/product and tools/fuzz, and with the stages of its file plan.
const newRepository = `
mkdir -p tools/check/stages
cp "$@" tools
cat >tools/check/stages/check <<'END'
#!/bin/sh
case $1 in
list) tr '|' '\t' <../plan ;;
build) echo built >>../builds && test ! -e ../broken ;;
finish) shift && echo "$@" >../finished && test ! -e ../unfinished ;;
esac
END
chmod +x tools/check/stages/check
ln -s check tools/check/stages/release-check
ln -s check tools/check/stages/test
echo /.cache >.gitignore
echo 'package main' >main.go
touch Makefile
git init -q
git add .
git commit -qm first
`

func TestScripts(t *testing.T) {
	tier.Check(t)
	testscript.Run(t, testscript.Params{Dir: "testdata", Setup: func(env *testscript.Env) error {
		env.Vars = append(env.Vars, "HOME="+env.WorkDir, "GIT_CONFIG_NOSYSTEM=1",
			"GIT_AUTHOR_NAME=test", "GIT_AUTHOR_EMAIL=test@example.com", "GIT_COMMITTER_NAME=test", "GIT_COMMITTER_EMAIL=test@example.com")
		env.Cd = env.WorkDir + "/repo"
		err := os.MkdirAll(env.Cd, 0o750)
		if err != nil {
			return err
		}
		cmd := exec.CommandContext(t.Context(), "bash", "-euc", newRepository, "bash", testkit.Repo("tools/product"), testkit.Repo("tools/fuzz"))
		cmd.Dir, cmd.Env = env.Cd, env.Vars
		return cmd.Run()
	}})
}

func inClone(t *testing.T) {
	t.Helper()
	t.Chdir(testkit.Repo())
	_, err := os.Stat(".git")
	if err != nil {
		t.Skip("the source is no clone")
	}
}

func lines(name string, args ...string) map[string]bool {
	set := map[string]bool{}
	for line := range strings.SplitSeq(testkit.Must(output(name, args...)), "\n") {
		set[line] = true
	}
	return set
}

// A file that ships, but counts as a document or a test, could change without a new run.
func TestProductHasAllThatIsLinkedOrEmbedded(t *testing.T) {
	inClone(t)
	tracked, product := lines("git", "ls-tree", "-r", "--name-only", "HEAD"), lines("tools/product", "files")
	const files = `{{range .GoFiles}}{{$.ImportPath}}/{{.}}{{println}}{{end}}{{range .EmbedFiles}}{{$.ImportPath}}/{{.}}{{println}}{{end}}`
	shipped := 0
	for path := range lines("go", "list", "-deps", "-f", files, "./cmd/...", "./examples/...", "./app/...") {
		name, ours := strings.CutPrefix(path, "synod/")
		if !ours || !tracked[name] {
			continue
		}
		shipped++
		if !product[name] {
			t.Errorf("%s ships, but tools/product leaves it out", name)
		}
	}
	if shipped == 0 {
		t.Error("found no file that ships")
	}
}

// withRealStages lets a test read the real plan, with the smallest sizes.
func withRealStages(t *testing.T) {
	t.Helper()
	inClone(t)
	_, err := output("python3", "-c", "import tomllib")
	if err != nil {
		t.Skip("e2e/ccf/run needs a newer Python")
	}
	for size := range strings.FieldsSeq("FUZZTIME SEEDS YEAR_SEEDS YEAR_EVENTS YEAR_PARALLEL CHAOS_TIME CHAOS_SEED CCF_JOBS") {
		t.Setenv(size, "1")
	}
	for flags := range strings.FieldsSeq("HOSTILE CHAOS SOAK BENCH") {
		t.Setenv(flags+"_FLAGS", "")
	}
}

// A stage without parts would be missing from the table, and the whole would pass without it.
func TestSizeThatEmptiesAStageIsRefused(t *testing.T) {
	tier.Check(t)
	for size, c := range map[string]struct{ value, stage string }{"SEEDS": {"0", "hostile"}, "YEAR_SEEDS": {"1..20", "year"}} {
		t.Run(size, func(t *testing.T) {
			withRealStages(t)
			t.Setenv(size, c.value)
			_, err := suite("release-check").readPlan()
			if err == nil || !strings.Contains(err.Error(), "the stage "+c.stage+" has no parts") {
				t.Errorf("got %v, want a refusal that names the stage %s", err, c.stage)
			}
		})
	}
}

// The script takes most lists from other files, and would go on without a part that it no longer finds there.
func TestStagesHaveAllLongTargets(t *testing.T) {
	tier.Check(t)
	withRealStages(t)
	stages, files := testkit.Must(suite("release-check").readPlan()), slices.Collect(maps.Keys(lines("git", "ls-files")))
	_, long, found := strings.Cut(string(testkit.Must(os.ReadFile("Makefile"))), "# Further stages of make release-check\n.PHONY:")
	if !found {
		t.Fatal("the Makefile lists no stages of make release-check")
	}
	long, _, _ = strings.Cut(long, "\n")
	want := strings.Fields("long/internal-lab-sim long/e2e-verifiers race kubernetes ccf-suites/rows/c23 ccf-suites/timed/54 upgrade year/1 hostile/0-0 fuzz/receipt-FuzzParse benchmarks/age")
	want = append(want, strings.Fields(long)...)
	testkit.NoError(t, selection{only: want}.check(stages))
	for _, s := range stages {
		if !slices.ContainsFunc(files, s.parts[0].files.has) {
			t.Errorf("%s names no file as its tests: %v", s.name, s.parts[0].files)
		}
	}
}
