//go:build linux && !nonodes

package servercmd

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/managed/armclient"
)

func TestSignInCodeStaysOutOfTheJournal(t *testing.T) {
	for journal, wantsCode := range map[string]bool{"": true, "8:1234": false} {
		var out strings.Builder
		variables := map[string]string{"JOURNAL_STREAM": journal}
		env := &command.Env{Stdout: &out, Getenv: func(name string) string { return variables[name] }}
		info := armclient.Info{Portal: "https://synod.example/portal/#code=SECRET"}
		testkit.NoError(t, printServer(env, command.NewPrinter(env, &cobra.Command{}), info, false))
		if strings.Contains(out.String(), "SECRET") != wantsCode || !strings.Contains(out.String(), "/portal/") {
			t.Errorf("JOURNAL_STREAM=%s: got this output, want the code: %t\n%s", journal, wantsCode, &out)
		}
	}
}
