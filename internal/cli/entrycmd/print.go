package entrycmd

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire"
)

// newPrinter adds -o to a command. What it prints cannot control a terminal.
func newPrinter(env *command.Env, c *cobra.Command) *command.Printer {
	p := command.NewPrinter(env, c)
	p.EscapeAll(func(out io.Writer) io.Writer { return escaping{out} })
	return p
}

// escaping applies entries.Escape. Each write must have whole characters.
type escaping struct{ out io.Writer }

func (e escaping) Write(text []byte) (int, error) {
	if _, err := e.out.Write(entries.Escape(text)); err != nil {
		return 0, err
	}
	return len(text), nil
}

var breaks = strings.NewReplacer("\n", `\n`, "\t", `\t`)

// oneLine returns the start of a text, in a form that cannot pass for another row or column.
func oneLine(text string, most int) string {
	start := fmt.Sprintf("%.*s", most, text)
	if len(start) < len(text) {
		start += "…"
	}
	return breaks.Replace(string(entries.Escape([]byte(start))))
}

// describe returns indented lines with the fields of a verified entry.
func describe(e wire.Entry) string {
	text := fmt.Sprintf("  collection  %s\n  contents    %s\n", oneLine(e.CollectionID, wire.CollectionIDMax), describeContents(e.Contents))
	if e.Writer != "" {
		text += fmt.Sprintf("  writer      %s\n  time        %s, by the clock of the service's host\n", oneLine(e.Writer, 256), oneLine(e.Time, 40))
	}
	if len(e.Tags) > 0 {
		text += fmt.Sprintf("  tags        %s\n", oneLine(strings.Join(e.Tags, ","), 1000))
	}
	return text
}

// packLinesShown is the number of a pack's lines that a description has.
const packLinesShown = 10

// describeContents returns the start of an entry. The lines of a pack are indented, so that none can pass for a field.
func describeContents(contents string) string {
	lines, isPack := wire.PackLines(contents)
	if !isPack {
		return oneLine(contents, 1000)
	}
	text := "a pack of " + command.Counted(len(lines), "line")
	for i, line := range lines[:min(len(lines), packLinesShown)] {
		text += fmt.Sprintf("\n%12d  %s", i+1, oneLine(line, 200))
	}
	if len(lines) > packLinesShown {
		text += fmt.Sprintf("\n%14sand %d more", "", len(lines)-packLinesShown)
	}
	return text
}

// visibleError is an error that may quote a file or a service.
type visibleError struct{ error }

func (e visibleError) Error() string { return oneLine(e.error.Error(), 2000) }
func (e visibleError) Unwrap() error { return e.error }
