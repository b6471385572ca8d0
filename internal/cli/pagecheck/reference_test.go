package pagecheck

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

	"synod/internal/cli"
	"synod/internal/cli/command"
	"synod/internal/lab/refpage"
)

// sharedFlags are groups of options that the page describes once, with the texts that they have in the
// command of. Only a command that has all options of a group links to it.
var sharedFlags = []struct{ title, of, names, intro string }{
	{"Service", "synod user list", "allow-expired service-cert timeout url", "These options say how to reach a service, and which certificate it must have."},
	{"Managed service", "synod operation show", "data server server-ca subscription timeout token-file", "These options say how to reach a managed service, and how to sign in."},
	{"Network", "synod network show", "ids name resource-group", "These options select one network of a managed service."},
	{"Reason", "synod user remove", "description description-file link title", "These options tell the other members why you make a proposal."},
	{"Key kept elsewhere", "synod user remove", "cert digest-out", "Use these options if your key is in a hardware module or on another machine: see [synod proposal submit](#synod-proposal-submit)."},
}

// commonMin is the number of commands from which the page describes an option only once.
const commonMin = 4

const checkOptions = "\n## Options that name a check\n\n" +
	"Some options say what to trust or to expect: `--service-cert`, `--fingerprint`, `--policy`, `--measurement` and the like, and most\n" +
	"options of the `verify` and `audit` commands. They refuse two mistakes with exit code 2, because the command would otherwise\n" +
	"report success without a check that you asked for:\n\n" +
	"| Mistake | Example | Remedy |\n|---|---|---|\n" +
	"| an empty value | `--claim \"$CLAIM\"`, where the variable is not set | set the variable, or leave the option out |\n" +
	"| two different values, if the option takes only one | `--contains a --contains b` | run the command once for each value |\n\n" +
	"There is one exception, so that a script can override the certificate that a wrapper passes: a command that connects to a service\n" +
	"to act, and not to verify, uses the last `--service-cert`.\n"

// TestReferenceMatchesTheCommandTree keeps docs/reference/cli.md equal to the command tree.
func TestReferenceMatchesTheCommandTree(t *testing.T) {
	variables := cli.CommandWith(func(name string) string { return "$" + name })
	p := commandPage{root: cli.Command(), variables: variables, shared: map[string][]*pflag.Flag{}}
	p.b.WriteString(`# Commands

Every command of ` + "`synod`, with its options. Made from the code by `make tidy`: change `internal/cli`," + `
not this page. ` + "`synod COMMAND --help`" + ` prints the same explanation.

Commands with the mark *Linux only* run nodes or a managed service on this machine. The binaries
for macOS and Windows do not have them: see [macOS and Windows](../start/install.md#macos-and-windows).

A command has the options in its table, and the [shared options](#shared-options) that it names, singly or as a group. The column
*Variable* names the environment variable that an option takes its value from if you do not pass it.

`)
	for _, paragraph := range strings.Split(p.root.Long, "\n\n") {
		if !strings.HasPrefix(paragraph, "Exit codes") {
			p.b.WriteString(prose(paragraph) + "\n\n")
		}
	}
	p.index(p.root)
	p.exitCodes()
	p.b.WriteString(checkOptions)
	p.b.WriteString("\n## Shared options\n")
	for _, group := range sharedFlags {
		p.sharedGroup(t, group.title, group.of, group.names, group.intro)
	}
	p.commonOptions()
	for _, c := range p.root.Commands() {
		p.command(c)
	}
	p.node(t)
	refpage.Keep(t, "cli.md", p.b.String())
}

// TestReferenceListsExactlyTheOptionsOfEachCommand reads the page as a user does, and follows its links
// to shared groups. A comparison with the generator's output cannot find the generator's own mistakes.
func TestReferenceListsExactlyTheOptionsOfEachCommand(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/cli.md")
	if err != nil {
		t.Fatal(err)
	}
	row, link := regexp.MustCompile("^\\| `(?:-\\w, )?--([\\w-]+)"), regexp.MustCompile(`\[(.*?)\]`)
	single := regexp.MustCompile("`--([\\w-]+)`")
	listed := map[string][]string{} // by heading
	var heading string
	for line := range strings.Lines(string(page)) {
		switch {
		case strings.HasPrefix(line, "##"):
			heading = strings.Trim(line, "# \n")
		case row.MatchString(line):
			listed[heading] = append(listed[heading], row.FindStringSubmatch(line)[1])
		case strings.HasPrefix(line, "Shared options:"):
			for _, group := range link.FindAllStringSubmatch(line, -1) {
				listed[heading] = append(listed[heading], listed[group[1]]...)
			}
			for _, option := range single.FindAllStringSubmatch(line, -1) {
				if !slices.Contains(listed[commonTitle], option[1]) {
					t.Errorf("%s names --%s, which is not described under %q", heading, option[1], commonTitle)
				}
				listed[heading] = append(listed[heading], option[1])
			}
		}
	}
	var compare func(parent *cobra.Command)
	compare = func(parent *cobra.Command) {
		for _, c := range parent.Commands() {
			var want []string
			add := func(f *pflag.Flag) { want = append(want, f.Name) }
			c.LocalFlags().VisitAll(add)
			c.InheritedFlags().VisitAll(add)
			slices.Sort(want)
			if got := slices.Sorted(slices.Values(listed[c.CommandPath()])); !slices.Equal(got, want) {
				t.Errorf("the page gives %s the options %v, want %v", c.CommandPath(), got, want)
			}
			compare(c)
		}
	}
	compare(cli.Command())
}

type commandPage struct {
	b         strings.Builder
	root      *cobra.Command
	variables *cobra.Command           // the same tree, where the default of an option names its variable
	shared    map[string][]*pflag.Flag // the options of each group, by its title
	common    map[string]bool          // the keys of the single options that are described once
}

func anchor(title string) string { return strings.ReplaceAll(strings.ToLower(title), " ", "-") }

// index lists the subcommands of a command.
func (p *commandPage) index(parent *cobra.Command) {
	refpage.Head(&p.b, "Command", "Purpose")
	for _, c := range parent.Commands() {
		refpage.Row(&p.b, "["+c.CommandPath()+"](#"+anchor(c.CommandPath())+")", prose(c.Short)+linuxMark(c))
	}
}

// linuxMark marks the commands that only binaries for Linux have.
func linuxMark(c *cobra.Command) string {
	if words := strings.Fields(c.CommandPath()); len(words) > 1 && cli.IsLinuxOnly(words[1]) {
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

func (p *commandPage) sharedGroup(t *testing.T, title, of, names, intro string) {
	c, _, err := p.root.Find(strings.Fields(of)[1:])
	if err != nil || c.CommandPath() != of {
		t.Fatalf("there is no command %s", of)
	}
	for name := range strings.FieldsSeq(names) {
		f := c.Flags().Lookup(name)
		if f == nil {
			t.Fatalf("%s has no option --%s", of, name)
		}
		p.shared[title] = append(p.shared[title], f)
	}
	fmt.Fprintf(&p.b, "\n### %s\n\n%s\n\n", title, intro)
	p.flags(c, p.shared[title])
}

const commonTitle = "Single options"

// commonOptions describes the options that many commands have outside a group. Of those with one name, it takes the most frequent.
func (p *commandPage) commonOptions() {
	type use struct {
		command *cobra.Command
		flag    *pflag.Flag
	}
	uses := map[string][]use{}
	var visit func(*cobra.Command)
	visit = func(c *cobra.Command) {
		own, _ := p.ungrouped(c)
		for _, f := range own {
			key := p.rowKey(c, f)
			uses[key] = append(uses[key], use{c, f})
		}
		for _, child := range c.Commands() {
			visit(child)
		}
	}
	visit(p.root)
	best := map[string]string{} // by name
	for _, key := range slices.Sorted(maps.Keys(uses)) {
		name := uses[key][0].flag.Name
		if len(uses[key]) >= commonMin && len(uses[key]) > len(uses[best[name]]) {
			best[name] = key
		}
	}
	fmt.Fprintf(&p.b, "\n### %s\n\nIf a command has one of these in its own table, that meaning applies.\n\n", commonTitle)
	flagsHead(&p.b)
	p.common = map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(best)) {
		first := uses[best[name]][0]
		p.common[best[name]] = true
		refpage.Row(&p.b, p.row(first.command, first.flag)...)
	}
}

func (p *commandPage) rowKey(c *cobra.Command, f *pflag.Flag) string {
	return strings.Join(p.row(c, f), "\x00")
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
		case strings.HasPrefix(paragraph, "  "):
			p.b.WriteString("\n```\n" + paragraph + "\n```\n")
		default:
			p.b.WriteString("\n" + prose(paragraph) + "\n")
		}
	}
	p.options(c)
	if c.Example != "" {
		p.b.WriteString("\nExample:\n\n```sh\n" + strings.ReplaceAll(strings.TrimPrefix(c.Example, "  "), "\n  ", "\n") + "\n```\n")
	}
	if c.HasSubCommands() {
		p.b.WriteString("\n")
		p.index(c)
	}
	for _, child := range c.Commands() {
		p.command(child)
	}
}

// ungrouped returns the options of a command that are in none of its groups, and links to these groups.
func (p *commandPage) ungrouped(c *cobra.Command) (own []*pflag.Flag, links []string) {
	c.LocalFlags().VisitAll(func(f *pflag.Flag) { own = append(own, f) })
	for _, group := range sharedFlags {
		shared := p.shared[group.title]
		rest := slices.DeleteFunc(slices.Clone(own), func(f *pflag.Flag) bool {
			return slices.ContainsFunc(shared, func(s *pflag.Flag) bool { return flagKey(s) == flagKey(f) })
		})
		if len(own)-len(rest) == len(shared) {
			own = rest
			links = append(links, "["+group.title+"](#"+anchor(group.title)+")")
		}
	}
	return own, links
}

// options writes the options of a command, and names those that it shares.
func (p *commandPage) options(c *cobra.Command) {
	rest, links := p.ungrouped(c)
	var own []*pflag.Flag
	for _, f := range rest {
		if p.common[p.rowKey(c, f)] {
			links = append(links, refpage.Code("--"+f.Name))
		} else {
			own = append(own, f)
		}
	}
	if len(own) > 0 {
		p.b.WriteString("\n")
		p.flags(c, own)
	}
	if links != nil {
		p.b.WriteString("\nShared options: " + strings.Join(links, ", ") + ".\n")
	}
}

func flagsHead(b *strings.Builder) { refpage.Head(b, "Option", "Default", "Variable", "Meaning") }

func (p *commandPage) flags(c *cobra.Command, flags []*pflag.Flag) {
	flagsHead(&p.b)
	for _, f := range flags {
		refpage.Row(&p.b, p.row(c, f)...)
	}
}

// row returns the cells that describe an option.
func (p *commandPage) row(c *cobra.Command, f *pflag.Flag) []string {
	same, _, err := p.variables.Find(strings.Fields(c.CommandPath())[1:])
	if err != nil {
		panic(err) // both trees have the same commands
	}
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
	variable = strings.TrimSuffix(variable, "]") // the default of a list is in brackets
	meaning := prose(strings.TrimSuffix(usage, " ("+variable+")"))
	if f.Usage == "sandbox.sh: " { // it has no text of its own
		meaning = "accepted for [scripts written for CCF's sandbox.sh](javascript.md#scripts-for-ccfs-sandbox)"
	}
	return []string{refpage.Code(name), refpage.Code(defaultOf(f)), refpage.Code(variable), meaning}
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
	case strings.HasSuffix(f.Value.Type(), "Slice"), strings.HasSuffix(f.Value.Type(), "Array"):
		return strings.Trim(f.DefValue, "[]")
	}
	return f.DefValue
}

// node shows the usage of a node, which has CCF's command line.
func (p *commandPage) node(t *testing.T) {
	var out bytes.Buffer
	cli.Run(t.Context(), command.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: io.Discard, Getenv: func(string) string { return "" }}, []string{"node"})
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
