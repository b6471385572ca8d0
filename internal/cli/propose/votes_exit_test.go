package propose

import (
	"fmt"
	"strings"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/consortium/tally"
)

func TestScriptsGetTheWholeIDOfAnOpenProposal(t *testing.T) {
	id := strings.Repeat("0123456789abcdef", 4)
	for _, e := range []*Undecided{{id: id}, {id: id, reuseOpen: true}, {id: id, tally: &tally.Tally{CannotPass: true}}} {
		for _, onTerminal := range []bool{false, true} {
			var out strings.Builder
			env := &command.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, AssumeTerminal: onTerminal}
			code := command.Fail(t.Context(), env, fmt.Errorf("deploy: %w", e))
			text := out.String()
			if code != command.ExitUndecided || !strings.Contains(text, command.ShortID(id)) || strings.Contains(text, id) == onTerminal {
				t.Errorf("on a terminal %t: got %d and %q", onTerminal, code, text)
			}
		}
	}
}
