package cli

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"synod/internal/cli/command"
	"synod/internal/lab/refpage"
)

// outputGroup is not linked from each command, because nearly all have it.
const outputGroup = "Output"

// sharedFlags are described once. A command has them if it has the same flags as
// the command of.
var sharedFlags = []struct{ title, of, intro string }{
	{outputGroup, "synod ledger ls", "All commands, except `" + strings.Join(slices.Sorted(maps.Keys(withoutFormat)), "`, `") + "`."},
	{"Service", "synod user list", "Commands that send requests to a service."},
	{"Managed service", "synod operation show", "Commands that send requests to a managed service."},
	{"Network", "synod network show", "Commands that act on one network of a managed service."},
	{"Key kept elsewhere", "synod user remove", "Commands that sign, when the key is in a hardware module or on another machine: see [synod proposal submit](#synod-proposal-submit)."},
}

// explained are the commands whose whole help is on the page, because other pages link to it.
var explained = map[string]bool{"synod attest verify": true, "synod node": true, "synod proposal submit": true}

var ownExitCodes = regexp.MustCompile(`Exit codes? \d.*?\.( |$)`)

// usualExitCode matches the sentences that only repeat the table of exit codes.
var usualExitCode = regexp.MustCompile(`^Exit code (\d): (it failed|verification failed|the proposal is submitted and needs votes of other members)\.$`)

// TestReferenceMatchesTheCommandTree keeps docs/reference/cli.md equal to the command tree.
func TestReferenceMatchesTheCommandTree(t *testing.T) {
	variables := newRoot(&command.Env{Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard, Getenv: func(name string) string { return "$" + name }})
	p := commandPage{root: testRoot(), variables: variables, shared: map[string]string{}, first: map[string]string{}}
	p.b.WriteString(`# Commands

Every command of ` + "`synod`, with its options. Made from the code by `make tidy`: change `internal/cli`," + `
not this page. ` + "`synod COMMAND --help`" + ` also explains how the command works.

Commands with the mark *Linux only* run nodes or a managed service on this machine. The binaries
for macOS and Windows do not have them: see [macOS and Windows](../start/install.md#macos-and-windows).
Options are listed with (default; environment variable). An option that repeats links to its description.

`)
	for _, paragraph := range strings.Split(p.root.Long, "\n\n") {
		if !strings.HasPrefix(paragraph, "Exit codes") {
			p.b.WriteString(prose(paragraph) + "\n\n")
		}
	}
	p.index()
	p.exitCodes()
	p.b.WriteString("\n## Shared options\n")
	for _, group := range sharedFlags {
		p.sharedGroup(t, group.title, group.of, group.intro)
	}
	for _, c := range p.root.Commands() {
		p.command(c)
	}
	p.node(t)
	refpage.Keep(t, "cli.md", p.b.String())
}

type commandPage struct {
	b         strings.Builder
	root      *cobra.Command
	variables *cobra.Command    // the same tree, where the default of an option names its variable
	shared    map[string]string // title of the group that describes an option
	first     map[string]string // the first command that has an option
}

func anchor(title string) string { return strings.ReplaceAll(strings.ToLower(title), " ", "-") }

func (p *commandPage) index() {
	var links []string
	for _, c := range p.root.Commands() {
		links = append(links, "["+c.Name()+"](#"+anchor(c.CommandPath())+")")
	}
	p.b.WriteString("Commands: " + strings.Join(links, ", ") + ".\n")
}

// linuxMark marks the commands that only binaries for Linux have.
func linuxMark(c *cobra.Command) string {
	if words := strings.Fields(c.CommandPath()); len(words) > 1 && linuxCommands[words[1]] != "" {
		return " *(Linux only)*"
	}
	return ""
}

var optionName = regexp.MustCompile(`(^|[ (\"])(--[a-z][a-z-]*)`)

// prose shows the options in a help text as code.
func prose(s string) string {
	return refpage.Text(optionName.ReplaceAllString(strings.Join(strings.Fields(s), " "), "$1`$2`"))
}

func (p *commandPage) exitCodes() {
	_, list, _ := strings.Cut(strings.Join(strings.Fields(command.ExitCodesHelp), " "), ": ")
	p.b.WriteString("\n## Exit codes\n\nOf every command except `synod node`, which has [codes of its own](#synod-node).\n\n")
	refpage.Head(&p.b, "Code", "Meaning")
	for item := range strings.SplitSeq(strings.TrimSuffix(list, "."), "; ") {
		code, meaning, _ := strings.Cut(item, " ")
		refpage.Row(&p.b, code, refpage.Text(meaning))
	}
}

// flagKey tells options apart that have the same name and differ in their meaning.
func flagKey(f *pflag.Flag) string {
	return strings.Join([]string{f.Name, f.Shorthand, f.Value.Type(), f.DefValue, f.Usage}, "\x00")
}

func (p *commandPage) sharedGroup(t *testing.T, title, of, intro string) {
	c, _, err := p.root.Find(strings.Fields(of)[1:])
	if err != nil || c.CommandPath() != of {
		t.Fatalf("there is no command %s", of)
	}
	var flags []*pflag.Flag
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if p.shared[flagKey(f)] == "" && f.Name != "as" {
			p.shared[flagKey(f)] = title
			flags = append(flags, f)
		}
	})
	fmt.Fprintf(&p.b, "\n### %s\n\n", title)
	if intro != "" {
		p.b.WriteString(intro + "\n\n")
	}
	p.flags(c, flags)
}

func (p *commandPage) command(c *cobra.Command) {
	name := c.CommandPath()
	level := strings.Repeat("#", strings.Count(name, " ")+1)
	fmt.Fprintf(&p.b, "\n%s %s\n\n%s\n", level, refpage.Text(name), prose(refpage.Sentence(c.Short))+linuxMark(c))
	if usage := strings.TrimSuffix(c.UseLine(), " [flags]"); usage != name {
		p.b.WriteString("\n" + refpage.Code(usage) + "\n")
	}
	for _, alias := range c.Aliases {
		p.b.WriteString("\nAlso called " + refpage.Code(alias) + ".\n")
	}
	for i, paragraph := range strings.Split(c.Long, "\n\n") {
		switch {
		case i == 0: // the short description
		case !explained[name]:
			for _, sentence := range ownExitCodes.FindAllString(prose(paragraph), -1) {
				sentence = usualExitCode.ReplaceAllString(strings.TrimSpace(sentence), "Can exit with [$1](#exit-codes).")
				p.b.WriteString("\n" + sentence + "\n")
			}
		case strings.HasPrefix(paragraph, "  "):
			p.b.WriteString("\n```\n" + paragraph + "\n```\n")
		default:
			p.b.WriteString("\n" + prose(paragraph) + "\n")
		}
	}
	p.options(c)
	if c.Example != "" {
		p.b.WriteString("\n```sh\n" + strings.ReplaceAll(strings.TrimPrefix(c.Example, "  "), "\n  ", "\n") + "\n```\n")
	}
	for _, child := range c.Commands() {
		p.command(child)
	}
}

// options writes the options of a command, and links to those that it shares.
func (p *commandPage) options(c *cobra.Command) {
	var own []*pflag.Flag
	var repeated, ofCCF []string
	groups := map[string]bool{}
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Usage == "sandbox.sh: " { // it has no text of its own
			ofCCF = append(ofCCF, refpage.Code(strings.ReplaceAll(flagName(f), ", ", "/")))
		} else if group := p.shared[flagKey(f)]; group != "" {
			groups[group] = true
		} else if first := p.first[flagKey(f)]; first != "" {
			repeated = append(repeated, "[`--"+f.Name+"`](#"+anchor(first)+")")
		} else {
			p.first[flagKey(f)] = c.CommandPath()
			own = append(own, f)
		}
	})
	if own != nil {
		p.b.WriteString("\n")
		p.flags(c, own)
	}
	if ofCCF != nil {
		p.b.WriteString("\nFurther [options of CCF's sandbox.sh](javascript.md#scripts-for-ccfs-sandbox): " + strings.Join(ofCCF, ", ") + ".\n")
	}
	var links []string
	for _, group := range sharedFlags {
		if groups[group.title] && group.title != outputGroup {
			links = append(links, "["+group.title+"](#"+anchor(group.title)+")")
		}
	}
	if links = append(repeated, links...); links != nil {
		p.b.WriteString("\nShared options: " + strings.Join(links, ", ") + ".\n")
	}
}

func (p *commandPage) flags(c *cobra.Command, flags []*pflag.Flag) {
	same, _, err := p.variables.Find(strings.Fields(c.CommandPath())[1:])
	if err != nil {
		panic(err) // both trees have the same commands
	}
	for _, f := range flags {
		name := flagName(f)
		argument, usage := pflag.UnquoteUsage(f)
		if kind := f.Value.Type(); strings.Contains(kind, "|") {
			name += " " + kind
		} else if usage != f.Usage && !strings.HasSuffix(kind, "Slice") { // the text names the argument
			name += " " + strings.ToUpper(argument)
		} else if kind != "bool" {
			name += " " + argumentOf(kind)
		}
		_, variable, _ := strings.Cut(same.Flags().Lookup(f.Name).DefValue, "$")
		meaning := strings.TrimSuffix(usage, " ("+variable+")")
		refpage.Item(&p.b, refpage.Code(name), prose(meaning), refpage.Code(defaultOf(f)), refpage.Code(variable))
	}
}

func flagName(f *pflag.Flag) string {
	if f.Shorthand != "" {
		return "-" + f.Shorthand + ", --" + f.Name
	}
	return "--" + f.Name
}

func argumentOf(kind string) string {
	switch kind {
	case "stringArray", "string":
		return "TEXT"
	case "stringSlice":
		return "TEXT,…"
	case "intSlice":
		return "N,…"
	case "hex":
		return "HEX"
	case "duration":
		return "TIME"
	default:
		return "N"
	}
}

func defaultOf(f *pflag.Flag) string {
	switch {
	case f.Name == "workers", f.DefValue == "[]", f.DefValue == "false": // workers: CPUs of this machine
		return ""
	case f.DefValue == "0" && !strings.Contains(f.Usage, "0"): // not given
		return ""
	}
	return f.DefValue
}

// node shows the usage of a node, which has CCF's command line.
func (p *commandPage) node(t *testing.T) {
	var out bytes.Buffer
	Run(t.Context(), command.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: io.Discard, Getenv: func(string) string { return "" }}, []string{"node"})
	_, usage, ok := strings.Cut(out.String(), "Usage: "+os.Args[0])
	if !ok {
		t.Fatal("synod node without arguments does not print its usage")
	}
	old := "\n" + refpage.Code(p.nodeCommand().UseLine()) + "\n"
	text := strings.Replace(p.b.String(), old, "\n```\nsynod node"+strings.TrimSuffix(usage, "\n")+"\n```\n", 1)
	p.b.Reset()
	p.b.WriteString(text)
}

func (p *commandPage) nodeCommand() *cobra.Command {
	c, _, err := p.root.Find([]string{"node"})
	if err != nil {
		panic(err)
	}
	return c
}
