package entrycmd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
)

// newPrinter adds -o to a command. What it prints cannot control a terminal.
func newPrinter(env *command.Env, c *cobra.Command) *command.Printer {
	p := command.NewPrinter(env, c)
	p.Out = escaping{p.Out}
	return p
}

// escaping writes invisible characters as \uXXXX, except tabs and line feeds. JSON keeps its
// meaning. Each write must have whole characters.
type escaping struct{ out io.Writer }

func (e escaping) Write(text []byte) (int, error) {
	if _, err := e.out.Write(escaped(text)); err != nil {
		return 0, err
	}
	return len(text), nil
}

func escaped(text []byte) []byte {
	out := make([]byte, 0, len(text))
	for _, r := range string(text) {
		if r == '\n' || r == '\t' || unicode.IsGraphic(r) {
			out = utf8.AppendRune(out, r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			out = fmt.Appendf(out, `\u%04x`, unit)
		}
	}
	return out
}

// jsonLine returns the JSON of one of this package's types, with a line feed.
func jsonLine(v any) []byte {
	var line bytes.Buffer
	enc := json.NewEncoder(escaping{&line})
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		panic(err) // they hold only strings, and JSON that was parsed
	}
	return line.Bytes()
}

var breaks = strings.NewReplacer("\n", `\n`, "\t", `\t`)

// oneLine returns the start of a text, in a form that cannot pass for another row or column.
func oneLine(text string, most int) string {
	start := fmt.Sprintf("%.*s", most, text)
	if len(start) < len(text) {
		start += "…"
	}
	return breaks.Replace(string(escaped([]byte(start))))
}

// visibleError is an error that may quote a file or a service.
type visibleError struct{ error }

func (e visibleError) Error() string { return oneLine(e.error.Error(), 2000) }
func (e visibleError) Unwrap() error { return e.error }
