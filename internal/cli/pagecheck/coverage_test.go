package pagecheck

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"synod/internal/cli"
)

// ranElsewhere are commands that no script of testdata runs with success, and
// what does.
var ranElsewhere = map[string]string{
	"synod attest endorsements": "TestEndorsementsComeFromTheMakersServers in internal/cli",
	"synod bench":               "make bench: it takes minutes and the binaries of make build",
	"synod network attach":      "TestPartiesAttachTheirServers in e2e/seats",
	"synod node":                "e2e, and every sandbox with --nodes",
}

// withoutFormat are commands that print no result of their own to format.
var withoutFormat = map[string]string{
	"synod node":                 "CCF's command line",
	"synod completion":           "a shell script",
	"synod member pkcs11-helper": "the bytes of the key helper protocol",
	"synod app trace":            "a filter of text",
	"synod ledger export":        "JSON, always",
	"synod attest policy":        "a policy file, always",
	"synod seat run":             "a log",
}

// leaves are the commands that do something, by their whole names.
func leaves(c *cobra.Command) map[string]*cobra.Command {
	found := map[string]*cobra.Command{}
	if len(c.Commands()) == 0 {
		found[c.CommandPath()] = c
	}
	for _, child := range c.Commands() {
		if child.Name() != "help" {
			maps.Copy(found, leaves(child))
		}
	}
	return found
}

func TestEachCommandIsDescribed(t *testing.T) {
	spare := unparsed{}
	for name, c := range leaves(cli.Command()) {
		if c.Short == "" || c.Example == "" {
			t.Errorf("%s: got the description %q and the example %q, want both", name, c.Short, c.Example)
		}
		if (c.Flags().Lookup("output") == nil) != (withoutFormat[name] != "") {
			t.Errorf("%s: got -o: %t, want the opposite, or a change of withoutFormat", name, withoutFormat[name] != "")
		}
		for example := range strings.SplitSeq(c.Example, "\n") {
			for _, command := range commandsIn(example) {
				if _, err := spare.parseUse(command); err != nil {
					t.Errorf("%s: the example %q: %v", name, example, err)
				}
			}
		}
	}
}

// use is how a command is called somewhere.
type use struct {
	command string
	flags   []string // names, without values
	args    int
	url     bool // whether the first argument is a URL
	where   string
}

// covers reports whether a run of u also tests other: the same command with at
// least these flags, and with a first argument of the same kind.
func (u use) covers(other use) bool {
	for _, f := range other.flags {
		if !slices.Contains(u.flags, f) {
			return false
		}
	}
	return u.command == other.command && min(u.args, 1) == min(other.args, 1) && u.url == other.url
}

// lookupRoot only finds commands. None of them parses flags.
var lookupRoot = sync.OnceValue(cli.Command)

// unparsed has commands whose flags have no values yet, by their whole names. Flags keep their values, so a
// command can parse only one line. There are thousands of lines and a tree takes milliseconds to build, so
// its other commands wait here for later lines.
type unparsed map[string][]*cobra.Command

// find is Find on a new tree.
func (spare unparsed) find(args []string) (_ *cobra.Command, rest []string, _ error) {
	found, rest, err := lookupRoot().Find(args)
	if err != nil {
		return nil, nil, err
	}
	name := found.CommandPath()
	if len(spare[name]) == 0 {
		spare.add(cli.Command())
	}
	c := spare[name][0]
	spare[name] = spare[name][1:]
	return c, rest, nil
}

func (spare unparsed) add(c *cobra.Command) {
	spare[c.CommandPath()] = append(spare[c.CommandPath()], c)
	for _, child := range c.Commands() {
		spare.add(child)
	}
}

// parseUse reads the words of a command line, the first of which is synod.
func (spare unparsed) parseUse(words []string) (use, error) {
	c, rest, err := spare.find(words[1:])
	if err != nil {
		return use{}, err
	}
	u := use{command: c.CommandPath()}
	if c.Name() == "node" { // whose flags serve reads
		return u, nil
	}
	if err := c.Flags().Parse(rest); err != nil {
		return use{}, err
	}
	c.Flags().Visit(func(f *pflag.Flag) {
		// The environment stands for these two in scripts.
		if f.Name != "url" && f.Name != "service-cert" {
			u.flags = append(u.flags, f.Name)
		}
	})
	first := c.Flags().Arg(0)
	u.args, u.url = c.Flags().NArg(), strings.Contains(first, "://") || first == "$SYNOD_URL"
	return u, nil
}

// wordsOf splits a line as a shell would, as far as our scripts and pages need.
func wordsOf(line string) []string {
	var words []string
	word, quote, any := "", rune(0), false
	substituted := 0 // depth of $(…)
	for _, r := range line {
		switch {
		case substituted > 0 || r == '(' && strings.HasSuffix(word, "$"):
			word += string(r)
			substituted += strings.Count("(", string(r)) - strings.Count(")", string(r))
		case quote != 0 && r == quote:
			quote = 0
		case quote != 0:
			word += string(r)
		case r == '\'' || r == '"':
			quote, any = r, true
		case r == '#' && word == "" && !any:
			return words
		case r == ' ' || r == '\t':
			if word != "" || any {
				words = append(words, word)
			}
			word, any = "", false
		default:
			word += string(r)
		}
	}
	if word != "" || any {
		words = append(words, word)
	}
	return words
}

// commandsIn are the calls of synod in a line, each as words.
func commandsIn(line string) [][]string {
	var out [][]string
	var now []string
	for _, w := range append(wordsOf(line), ";") {
		switch {
		case w == ";" || w == "|" || w == "&&" || strings.HasPrefix(w, "&") || strings.HasPrefix(w, ">"):
			if now != nil {
				out = append(out, now)
			}
			now = nil
		case now != nil:
			now = append(now, w)
		case w == "synod" || w == "bin/synod":
			now = []string{"synod"}
		case strings.Contains(w, "synod "): // the argument of sh -c, or $(…)
			out = append(out, commandsIn(strings.TrimRight(w[strings.Index(w, "synod "):], ")"))...)
		}
	}
	return out
}

// successfulRun matches a command that a Go test runs with success. Scripts have no simulated hardware.
var successfulRun = regexp.MustCompile(`\.run\(0, "([^"]+)"(\+?)`)

func usesOnHardware(t *testing.T) (uses []use) {
	t.Helper()
	text, err := os.ReadFile("../firmware_test.go")
	if err != nil {
		t.Fatal(err)
	}
	spare := unparsed{}
	for _, found := range successfulRun.FindAllStringSubmatch(string(text), -1) {
		u, err := spare.parseUse(wordsOf("synod " + found[1] + found[2])) // a + stands for a computed value
		if err == nil {
			uses = append(uses, u)
		}
	}
	return uses
}

// usesInScripts are the calls of the test scripts that are no wrong usage.
func usesInScripts(t *testing.T) []use {
	t.Helper()
	files, err := filepath.Glob("../testdata/script/*.txtar")
	if err != nil || len(files) == 0 {
		t.Fatalf("got the scripts %v, %v, want some", files, err)
	}
	var uses []use
	spare := unparsed{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		script, _, _ := strings.Cut(string(text), "\n-- ")
		for line := range strings.SplitSeq(script, "\n") {
			if strings.HasPrefix(line, "status 2 ") || strings.Contains(line, " --help") {
				continue
			}
			for _, words := range commandsIn(line) {
				if u, err := spare.parseUse(words); err == nil {
					u.where = file
					uses = append(uses, u)
				}
			}
		}
	}
	return uses
}

// TestEachCommandIsRun fails for a command that no script runs.
func TestEachCommandIsRun(t *testing.T) {
	run := map[string]bool{}
	for _, u := range usesInScripts(t) {
		run[u.command] = true
	}
	for name := range leaves(cli.Command()) {
		if !run[name] && ranElsewhere[name] == "" {
			t.Errorf("no script in internal/cli/testdata/script runs %s", name)
		}
	}
}

// TestEachDocumentedCommandIsRun wants a script for every command line of the
// README files, of docs/ and of the commands' own examples: one that runs the
// same command with at least these flags, and with arguments if it has any.
func TestEachDocumentedCommandIsRun(t *testing.T) {
	shown := map[string]string{} // by line
	for _, file := range pages(t) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		name, block := strings.TrimPrefix(file, "../../../"), false
		for i, line := range strings.Split(string(text), "\n") {
			where := fmt.Sprintf("%s:%d", name, i+1)
			if strings.HasPrefix(strings.TrimSpace(line), "```") {
				block = strings.TrimSpace(line) == "```sh" && typedPages[name]
			}
			if block {
				continue
			}
			if codeLine.MatchString(line) {
				shown[strings.ReplaceAll(strings.TrimSpace(line), "$members", "--as member0")] = where // as the pages define it
			}
			for _, quoted := range codeSpan.FindAllStringSubmatch(line, -1) {
				if words := commandsIn(quoted[1]); len(words) > 0 {
					if err := exists(words[0]); err != nil {
						t.Errorf("%s: `%s`: %v", where, quoted[1], err)
					}
				}
			}
		}
	}
	for name, c := range leaves(cli.Command()) {
		for line := range strings.SplitSeq(c.Example, "\n") {
			shown[strings.TrimSpace(line)] = name + " --help"
		}
	}
	wantRun(t, shown)
}

// exists returns an error if words name a command that synod does not have. A
// group of commands exists too.
func exists(words []string) error {
	c, rest, err := lookupRoot().Find(words[1:])
	if err != nil {
		return err
	}
	if !c.Runnable() && len(rest) > 0 && !strings.HasPrefix(rest[0], "-") {
		return fmt.Errorf("%s has no command %s", c.CommandPath(), rest[0])
	}
	return nil
}

// wantRun fails for the lines that no script covers. where says where each is shown.
func wantRun(t *testing.T, where map[string]string) {
	t.Helper()
	scripts := append(usesInScripts(t), usesOnHardware(t)...)
	spare := unparsed{}
	for line, place := range where {
		for _, words := range commandsIn(line) {
			want, err := spare.parseUse(words)
			if err != nil {
				t.Errorf("%s: %s: %v", place, line, err)
				continue
			}
			if ranElsewhere[want.command] == "" && !slices.ContainsFunc(scripts, func(u use) bool { return u.covers(want) }) {
				t.Errorf("%s: no script runs this: %s", place, line)
			}
		}
	}
}

// pages are the files that show commands to readers.
func pages(t *testing.T) []string {
	t.Helper()
	files := []string{"../../../README.md", "../../../ARCHITECTURE.md", "../../../CHANGELOG.md"}
	examples, err := filepath.Glob("../../../examples/*/README.md")
	if err != nil || len(examples) == 0 {
		t.Fatalf("got the examples %v, %v, want some", examples, err)
	}
	if err := filepath.WalkDir("../../../docs", func(path string, _ fs.DirEntry, err error) error {
		if filepath.Ext(path) == ".md" {
			files = append(files, filepath.ToSlash(path))
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	// Its usage lines are the commands themselves, whose examples are checked anyway.
	files = slices.DeleteFunc(files, func(name string) bool { return name == "../../../docs/reference/cli.md" })
	return append(files, examples...)
}

// typedPages are the pages whose blocks of commands the package e2e types as they are.
var typedPages = map[string]bool{"docs/develop/workloads.md": true, "docs/govern/keys.md": true, "docs/security/attestation.md": true, "examples/four-eyes/README.md": true, "examples/invoices/README.md": true, "examples/registry/README.md": true, "examples/shared-risk/README.md": true, "docs/ccf/migrate.md": true, "docs/operate/nodes.md": true, "docs/operate/seats.md": true, "docs/reference/seats.md": true, "docs/operate/managed-service.md": true, "docs/operate/backup.md": true, "docs/operate/disaster-recovery.md": true, "docs/start/tutorial.md": true, "docs/start/first-application.md": true, "docs/govern/vote.md": true, "docs/ledger/start.md": true, "docs/ledger/import.md": true, "docs/govern/audit.md": true}

var (
	codeLine = regexp.MustCompile(`^ *(bin/)?synod [a-z]|\| synod [a-z]`)
	codeSpan = regexp.MustCompile("`(synod [a-z][^`]*)`")
)
