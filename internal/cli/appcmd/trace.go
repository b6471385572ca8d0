package appcmd

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/script/bundle"
	"synod/internal/script/sourcemap"
)

func newAppTrace(env *command.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "trace DIR [FILE|-]",
		Short: "Show a script's stack trace in lines of its sources",
		Long: `Reads a stack trace, or an error response that contains one, from FILE or
standard input, and replaces the lines of the bundle by lines of the sources in
DIR. The sources must be those that were deployed: see
synod app diff.`,
		Example: "  curl … | synod app trace examples/logging-ts",
		Args:    command.Args(cobra.RangeArgs(1, 2)),
		RunE: func(_ *cobra.Command, a []string) error {
			res, err := bundle.Build(a[0])
			if err != nil {
				return err
			}
			m, err := sourcemap.New(res.Bundle.Texts(), res.SourceMaps)
			if err != nil {
				return err
			}
			from := "-"
			if len(a) == 2 {
				from = a[1]
			}
			text, err := command.ReadText(env, from)
			if err != nil {
				return fmt.Errorf("read trace: %w", err)
			}
			trace := strings.ReplaceAll(m.Trace(tracesOf(text)), "\r\n", "\n") // Stdout would name each carriage return
			_, err = fmt.Fprint(env.Stdout, trace)
			return err
		},
	}
}

// tracesOf is the text to map: what an error body says of exceptions, or all
// of it.
func tracesOf(text []byte) string {
	var body struct {
		Error struct {
			Details []struct{ Message, Trace string } `json:"details"`
		} `json:"error"`
	}
	if json.Unmarshal(text, &body) != nil {
		return string(text)
	}
	traces := ""
	for _, d := range body.Error.Details {
		traces += d.Message + "\n" + d.Trace
	}
	if traces == "" {
		return string(text)
	}
	return traces
}
