package main

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"synod/serve"
)

// pageName is the name of a command's page, as Git names its own: synod-receipt-verify.
func pageName(c *cobra.Command) string { return strings.ReplaceAll(c.CommandPath(), " ", "-") }

// page returns a manual page. It is written here and not by the library of the commands,
// which reads their texts as Markdown: **/*.ts would lose its asterisks.
func page(c *cobra.Command, date time.Time) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, ".TH %s 1 %s %q %q\n", strings.ToUpper(escape(pageName(c))), date.Format(time.DateOnly), strings.Replace(serve.Version, "synod-", "Synod ", 1), "Synod")
	fmt.Fprintf(&b, ".SH NAME\n%s \\- %s\n", escape(pageName(c)), escape(c.Short))
	b.WriteString(".SH SYNOPSIS\n")
	synopsis := strings.Replace(c.UseLine(), "[flags]", "[options]", 1)
	if c.HasSubCommands() && !c.HasLocalFlags() {
		synopsis = c.CommandPath() + " COMMAND [options]"
	}
	verbatim(&b, synopsis)
	b.WriteString(".SH DESCRIPTION\n")
	description := cmp.Or(c.Long, c.Short+".")
	for paragraph := range strings.SplitSeq(strings.TrimSpace(description), "\n\n") {
		if strings.HasPrefix(paragraph, "  ") {
			verbatim(&b, paragraph)
			continue
		}
		fmt.Fprintf(&b, ".PP\n%s\n", escape(paragraph))
	}
	if c.Name() == "node" && c.Parent() == c.Root() { // its options are not in the tree
		var help strings.Builder
		serve.Run(nil, []string{"--help"}, &help)
		parts := strings.SplitN(help.String(), "\n\n", 3) // usage, purpose, options
		b.WriteString(".SH OPTIONS\nThe binary synod\\-node has the same options.\n")
		verbatim(&b, parts[len(parts)-1])
	}
	commands(&b, c)
	options(&b, c)
	if c.Example != "" {
		b.WriteString(".SH EXAMPLES\n")
		verbatim(&b, c.Example)
	}
	b.WriteString(".SH SEE ALSO\n")
	if c.HasParent() {
		fmt.Fprintf(&b, ".BR %s (1)\n", escape(pageName(c.Parent())))
	} else {
		b.WriteString("The documentation begins at docs/index.md in a release. Linux packages install it in /usr/share/doc/synod.\n")
	}
	return b.Bytes()
}

func options(b *bytes.Buffer, c *cobra.Command) {
	heading := ".SH OPTIONS\n"
	c.NonInheritedFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		b.WriteString(heading)
		heading = ""
		name := "--" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		argument, usage := pflag.UnquoteUsage(f)
		if argument != "" {
			name += " " + argument
		}
		if f.DefValue != "" && f.DefValue != "false" && f.DefValue != "[]" {
			usage += " (default " + f.DefValue + ")"
		}
		fmt.Fprintf(b, ".TP\n.B %s\n%s\n", escape(name), escape(usage))
	})
}

// commands lists the subcommands of a command with their purpose.
func commands(b *bytes.Buffer, c *cobra.Command) {
	heading := ".SH COMMANDS\nEach command has a page of its own.\n"
	for _, child := range c.Commands() {
		if child.Hidden {
			continue
		}
		b.WriteString(heading)
		heading = ""
		fmt.Fprintf(b, ".TP\n.BR %s (1)\n%s\n", escape(pageName(child)), escape(child.Short))
	}
}

func verbatim(b *bytes.Buffer, text string) {
	fmt.Fprintf(b, ".PP\n.nf\n%s\n.fi\n", escape(strings.Trim(text, "\n")))
}

// escape makes text mean itself in roff.
func escape(text string) string {
	text = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "^", `\(ha`, "~", `\(ti`).Replace(text)
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if strings.HasPrefix(line, ".") {
			lines[i] = `\&` + line
		}
	}
	return strings.Join(lines, "\n")
}
