package command

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"
)

// format is the value of -o.
type format string

const (
	formatTable format = "table"
	formatJSON  format = "json"
)

// String implements pflag.Value.
func (f *format) String() string { return string(*f) }

// Type implements pflag.Value.
func (f *format) Type() string { return "table|json" }

// Set implements pflag.Value.
func (f *format) Set(s string) error {
	switch format(s) {
	case formatTable, formatJSON:
		*f = format(s)
		return nil
	}
	return fmt.Errorf("want table or json")
}

// Printer prints a command's result.
type Printer struct {
	// Out is for text that people read. It is the Stdout of an Env, which names unsafe characters.
	Out    io.Writer
	raw    io.Writer // see Raw
	format format
	only   *selection // set by the commands of NewShow
	env    *Env
	brief  bool // see Brief
}

// outputFlag is -o. NewShow finds a command's printer through it.
type outputFlag struct {
	*format
	printer *Printer
}

// NewPrinter adds -o to a command.
func NewPrinter(env *Env, c *cobra.Command) *Printer {
	p := &Printer{Out: env.Stdout, raw: env.Raw(), format: formatTable, env: env}
	c.Flags().VarP(outputFlag{&p.format, p}, "output", "o", "output format")
	if env.OnPrinter != nil {
		env.OnPrinter(c)
	}
	return p
}

// Raw returns the writer for data, such as PEM, JSON or source code, whose bytes must stay exact.
func (p *Printer) Raw() io.Writer { return cmp.Or(p.raw, p.Out) }

// EscapeAll replaces the usual escaping by one that is also valid in JSON, and applies it to all output.
func (p *Printer) EscapeAll(escaping func(io.Writer) io.Writer) {
	p.raw = escaping(p.Raw())
	p.Out = p.raw
}

// encoder returns an encoder of JSON that leaves all values as they are.
func (p *Printer) encoder() *json.Encoder {
	enc := json.NewEncoder(p.Raw())
	enc.SetEscapeHTML(false)
	return enc
}

// Brief returns a printer whose lines and tables go through Env.Brief. It is not for what people compare, such as a fingerprint.
func (p *Printer) Brief() *Printer {
	brief := *p
	brief.brief = true
	return &brief
}

func (p *Printer) shorten(text string) string {
	if !p.brief {
		return text
	}
	return p.env.Brief(text)
}

// WantsJSON reports whether the command has -o json.
func (p *Printer) WantsJSON() bool { return p.format == formatJSON }

// Line prints a result of one object: its JSON, or a line of text.
func (p *Printer) Line(v any, text string, a ...any) error {
	if p.WantsJSON() {
		return p.JSON(v)
	}
	_, err := fmt.Fprintln(p.Out, p.shorten(fmt.Sprintf(text, a...)))
	return err
}

// Table prints a list: the JSON of v, or rows under a header.
func (p *Printer) Table(v any, header []string, rows [][]string) error {
	if p.WantsJSON() {
		return p.JSON(v)
	}
	w := tabwriter.NewWriter(p.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, strings.ToUpper(strings.Join(header, "\t")))
	for _, row := range rows {
		fmt.Fprintln(w, p.shorten(strings.Join(row, "\t")))
	}
	return w.Flush()
}

// PrintList prints a list with a row for each element. The JSON of a nil list is [].
func PrintList[T any](p *Printer, list []T, header []string, row func(T) []string) error {
	if list == nil {
		list = []T{}
	}
	rows := make([][]string, len(list))
	for i, v := range list {
		rows[i] = row(v)
	}
	if p.only != nil {
		return printSelected(p, list, header, rows)
	}
	return p.Table(list, header, rows)
}

// JSON prints v as indented JSON.
func (p *Printer) JSON(v any) error {
	enc := p.encoder()
	enc.SetIndent("", "  ")
	if err := enc.Encode(v); err != nil {
		return fmt.Errorf("print result: %w", err)
	}
	return nil
}

// JSONLine prints one of several results, each on a line of its own.
func (p *Printer) JSONLine(v any) error {
	enc := p.encoder()
	if err := enc.Encode(v); err != nil {
		return fmt.Errorf("print result: %w", err)
	}
	return nil
}

// Warn prints a warning on standard error.
func Warn(env *Env, format string, a ...any) {
	_, _ = fmt.Fprintf(env.Stderr, "warning: %s\n", fmt.Sprintf(format, a...))
}

// Note prints a remark on standard error.
func Note(env *Env, format string, a ...any) {
	_, _ = fmt.Fprintf(env.Stderr, "note: %s\n", fmt.Sprintf(format, a...))
}
