package command

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestPrinterEscapesAllButData(t *testing.T) {
	const text, escaped = "é\x1b[2K\u202e", "é<U+001B>[2K<U+202E>"
	for want, write := range map[string]func(*Printer) error{
		escaped + "\n":            func(p *Printer) error { return p.Line(nil, "%s", text) },
		"NAME\n" + escaped + "\n": func(p *Printer) error { return p.Table(nil, []string{"name"}, [][]string{{text}}) },
		"\"é\\u001b[2K\u202e\"\n": func(p *Printer) error { return p.JSON(text) },
		text + "\xff\r\n": func(p *Printer) error {
			_, err := io.WriteString(p.Raw(), text+"\xff\r\n")
			return err
		},
	} {
		var out strings.Builder
		env := &Env{Stdout: &out}
		env.EscapeStreams()
		err := write(NewPrinter(env, &cobra.Command{}))
		if err != nil || out.String() != want {
			t.Errorf("got %q, %v, want %q", out.String(), err, want)
		}
	}
}
