package cli

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/diff"
	"github.com/rogpeppe/go-internal/testscript"
	"github.com/rogpeppe/go-internal/txtar"

	_ "synod/internal/lab/refpage" // defines -update
)

// wordingDir begins the names of the sections that hold expected texts.
const wordingDir = "wording/"

// comparedTexts is the key, among a script's values, of the set of sections that the script has compared.
type comparedTexts struct{}

func updating() bool { return flag.Lookup("update").Value.String() == "true" }

// withWording adds the command wording. It does not use testscript's UpdateScripts, which would also rewrite
// the files with which cmp checks behaviour.
func withWording(params testscript.Params, update bool) testscript.Params {
	setup := params.Setup
	params.Setup = func(e *testscript.Env) error {
		e.Values[comparedTexts{}] = map[string]bool{}
		// Commands that list, pack or commit the script's directory must not find the expected texts there.
		err := os.RemoveAll(filepath.Join(e.WorkDir, wordingDir))
		if err != nil {
			return err
		}
		return setup(e)
	}
	params.Cmds["wording"] = func(ts *testscript.TestScript, neg bool, args []string) {
		if neg || len(args) != 2 {
			ts.Fatalf("usage: wording stdout|stderr|error NAME")
		}
		script := filepath.Join(params.Dir, ts.Name()+".txtar")
		compareWording(ts, script, wordingDir+args[1], maskedOutput(ts, args[0]), update)
	}
	return params
}

var errorLine = regexp.MustCompile(`(?m)^synod: `)

// maskedOutput returns a part of the last command's output. The part "error" is standard error from the line
// "synod: …" on. It leaves out earlier steps and warnings, which can depend on timing.
func maskedOutput(ts *testscript.TestScript, part string) string {
	var output string
	switch part {
	case "stdout", "stderr":
		output = ts.ReadFile(part)
	case "error":
		output = ts.ReadFile("stderr")
		found := errorLine.FindStringIndex(output)
		if found == nil {
			ts.Fatalf("the command has printed no error")
		}
		output = output[found[0]:]
	default:
		ts.Fatalf("got the part %q, want stdout, stderr or error", part)
	}
	for _, variable := range []string{"WORK", "LEDGER", "DATA", "EVIDENCE", "EXAMPLES", "SYNOD_BINARY"} {
		output = strings.ReplaceAll(output, ts.Getenv(variable), "$"+variable)
	}
	return masked(output)
}

// compareWording compares a text with a section of a script. With update, it rewrites or adds the section instead.
func compareWording(ts *testscript.TestScript, script, section, got string, update bool) {
	archive, err := txtar.ParseFile(script)
	ts.Check(err)
	compared := ts.Value(comparedTexts{}).(map[string]bool)
	shared := compared[section]
	compared[section] = true

	at := slices.IndexFunc(archive.Files, func(f txtar.File) bool { return f.Name == section })
	if at < 0 {
		if !update {
			ts.Fatalf("the script has no section %s: add it with -args -update", section)
		}
		at = len(archive.Files)
		archive.Files = append(archive.Files, txtar.File{Name: section})
	} else if string(archive.Files[at].Data) == got {
		return
	}

	changes := diff.Diff("want", archive.Files[at].Data, "got", []byte(got))
	if shared {
		// An update for this command would break the comparison of the earlier command.
		ts.Fatalf("%s fits an earlier command, but not this one. If both are right, use two names:\n%s", section, changes)
	}
	if !update {
		ts.Fatalf("%s differs. If only the wording has changed, run: go test ./internal/cli -run 'TestScripts/^%s$' -args -update\n%s", section, ts.Name(), changes)
	}
	archive.Files[at].Data = []byte(got)
	ts.Check(os.WriteFile(script, txtar.Format(archive), 0o600))
}

var wordingCommand = regexp.MustCompile(`(?m)^(?:\[\S+\] )*wording \w+ (\S+)$`)

// TestEachExpectedTextIsCompared finds sections that are left from a removed command. They look like checks.
func TestEachExpectedTextIsCompared(t *testing.T) {
	scripts, err := filepath.Glob("testdata/script/*.txtar")
	if err != nil {
		t.Fatal(err)
	}
	for _, script := range scripts {
		archive, err := txtar.ParseFile(script)
		if err != nil {
			t.Fatal(err)
		}
		compared := map[string]bool{}
		for _, match := range wordingCommand.FindAllStringSubmatch(string(archive.Comment), -1) {
			compared[wordingDir+match[1]] = true
		}
		for _, section := range archive.Files {
			if strings.HasPrefix(section.Name, wordingDir) && !compared[section.Name] {
				t.Errorf("%s: no command compares %s: remove the section", script, section.Name)
			}
		}
	}
}

func TestUpdateMendsAChangedMessage(t *testing.T) {
	const commands = "status 2 synod version --no-such-flag\nwording error flag\n"
	const input = "-- input.txt --\nkept\n"
	const old = commands + input + "-- wording/flag --\nsynod: an earlier wording\n"

	before := tryScript(t, old, false)
	if !strings.Contains(before.log, "-synod: an earlier wording") {
		t.Errorf("got the log %q, want the difference", before.log)
	}
	if !before.failed {
		t.Error("a changed message passed, want a failure")
	}
	if before.script != old {
		t.Errorf("without -update, got the script %q, want %q", before.script, old)
	}

	update := tryScript(t, old, true)
	if update.failed {
		t.Fatalf("the update failed: %s", update.log)
	}
	const want = commands + input + "-- wording/flag --\nsynod: "
	if !strings.HasPrefix(update.script, want) {
		t.Errorf("got the script %q, want it to begin with %q", update.script, want)
	}

	after := tryScript(t, update.script, false)
	if after.failed {
		t.Errorf("the updated script failed: %s", after.log)
	}
}

func TestUpdateAddsAMissingText(t *testing.T) {
	const script = "exec echo port 8000\nwording stdout port\n"
	if !tryScript(t, script, false).failed {
		t.Error("a missing section passed, want a failure")
	}
	const want = script + "-- wording/port --\nport <n>\n"
	got := tryScript(t, script, true).script
	if got != want {
		t.Errorf("got the script %q, want %q", got, want)
	}
}

func TestUpdateCannotMendBehaviour(t *testing.T) {
	const section = "-- wording/text --\nold\n"
	for name, c := range map[string]struct{ script, reason string }{
		"another exit code":     {"status 3 synod version --no-such-flag\nwording error text\n", "exit status 2, want 3"},
		"an unexpected failure": {"exec synod version --no-such-flag\nwording error text\n", "unexpected command failure"},
		"an unexpected success": {"status 2 synod version\nwording stdout text\n", "exit status 0, want 2"},
		"a missing error":       {"exec echo new\nwording error text\n", "printed no error"},
		"another value":         {"exec echo 3 entries\nstdout '4 entries'\nwording stdout text\n", "no match for"},
		"another file":          {"exec echo new\ncmp stdout want.txt\n-- want.txt --\nold\n", "stdout and want.txt differ"},
		"two texts of one name": {"exec echo old\nwording stdout text\nexec echo new\nwording stdout text\n", "use two names"},
	} {
		t.Run(name, func(t *testing.T) {
			want := c.script + section
			got := tryScript(t, want, true)
			if !got.failed {
				t.Error("the script passed, want a failure")
			}
			if !strings.Contains(got.log, c.reason) {
				t.Errorf("got the log %q, want %q in it", got.log, c.reason)
			}
			if got.script != want {
				t.Errorf("got the script %q, want %q", got.script, want)
			}
		})
	}
}

// trial is a testscript.T that records the failure of a script, instead of failing the test.
type trial struct {
	failed bool
	log    string
	script string // after the run
}

// tryScript runs one script as TestScripts does.
func tryScript(t *testing.T, script string, update bool) *trial {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "trial.txtar")
	err := os.WriteFile(file, []byte(script), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	result := &trial{}
	testscript.RunT(result, withWording(scriptParams(dir), update))
	after, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	result.script = string(after)
	return result
}

func (r *trial) Parallel()        {}
func (r *trial) Verbose() bool    { return false }
func (r *trial) Log(args ...any)  { r.log += fmt.Sprintln(args...) }
func (r *trial) Skip(args ...any) { r.Fatal(args...) }

func (r *trial) Fatal(args ...any) {
	r.Log(args...)
	r.FailNow()
}

// FailNow must not return, so it panics, and Run recovers.
func (r *trial) FailNow() {
	r.failed = true
	panic(r)
}

func (r *trial) Run(_ string, run func(testscript.T)) {
	defer func() {
		cause := recover()
		if cause != nil && cause != r {
			panic(cause)
		}
	}()
	run(r)
}
