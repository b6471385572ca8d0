package cli

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"synod/internal/cli/command"
	"synod/internal/lab/promises"
)

// TestPromisedCommandsKeepFlagsAndExitCodes keeps each command with its aliases, the numbers of
// arguments it takes, its flags with their defaults and variables of the
// environment, and the exit codes.
func TestPromisedCommandsKeepFlagsAndExitCodes(t *testing.T) {
	offered := map[string]string{}
	for name, code := range map[string]int{
		"done": command.ExitOK, "failed": command.ExitFailed, "wrong usage": command.ExitUsage, "did not verify": command.ExitUnverified,
		"the service refused": command.ExitRefused, "no answer": command.ExitUnreachable, "votes are missing": command.ExitUndecided,
	} {
		offered["exit code, "+name] = fmt.Sprint(code)
	}
	addCommand(offered, Command())
	// The same flags where each variable is set: a flag whose default changes reads it.
	variables := map[string]string{}
	addCommand(variables, newRoot(&command.Env{Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard, Getenv: func(name string) string { return "$" + name }}))
	for name, meaning := range variables {
		if _, variable, ok := strings.Cut(meaning, "$"); ok {
			offered[name+", from the environment"] = variable
		}
	}
	promises.Keep(t, "testdata/promised-commands.txt", offered)
}

func addCommand(offered map[string]string, c *cobra.Command) {
	path := c.CommandPath()
	offered[path] = "command"
	if parent := c.Parent(); parent != nil {
		for _, alias := range c.Aliases {
			offered[parent.CommandPath()+" "+alias] = "another name of " + path
		}
	}
	if len(c.Commands()) == 0 && c.Name() != "node" { // whose arguments serve reads
		for n := range 4 {
			if c.ValidateArgs(strings.Fields(strings.Repeat("x ", n))) == nil {
				offered[fmt.Sprintf("%s, %d arguments", path, n)] = "taken"
			}
		}
	}
	add := func(f *pflag.Flag) {
		meaning := f.Value.Type()
		if values := strings.Split(meaning, "|"); len(values) > 1 {
			meaning = "one of a list"
			for _, value := range values {
				offered["--"+f.Name+" "+value] = "taken"
			}
		}
		switch {
		case f.Name == "workers": // as many as this machine has CPUs
		case f.DefValue != "":
			meaning += ", by default " + f.DefValue
		}
		offered[path+" --"+f.Name] = meaning
		if f.Shorthand != "" {
			offered[path+" -"+f.Shorthand] = "short for --" + f.Name
		}
	}
	c.LocalFlags().VisitAll(add)
	c.InheritedFlags().VisitAll(add)
	for _, child := range c.Commands() {
		addCommand(offered, child)
	}
}
