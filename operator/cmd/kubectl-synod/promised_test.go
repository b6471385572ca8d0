package main

import (
	"fmt"
	"slices"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"synod/internal/lab/promises"
)

// TestPromisedCommands keeps each command with its aliases, the numbers of arguments that it takes,
// its flags with their defaults, and the exit codes.
func TestPromisedCommands(t *testing.T) {
	offered := map[string]string{}
	for name, code := range map[string]int{"failed": exitFailed, "wrong usage": exitUsage, "refused": exitRefused, "no answer": exitUnreachable} {
		offered["exit code, "+name] = fmt.Sprint(code)
	}
	var add func(c *cobra.Command)
	add = func(c *cobra.Command) {
		path := c.CommandPath()
		offered[path] = "command"
		for _, alias := range c.Aliases {
			offered[c.Parent().CommandPath()+" "+alias] = "another name of " + path
		}
		for n := range 4 {
			if c.ValidateArgs(slices.Repeat([]string{"x"}, n)) == nil {
				offered[fmt.Sprintf("%s, %d arguments", path, n)] = "taken"
			}
		}
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if f.Name == "output" {
				t.Errorf("%s has --output, want a record of its properties: see TestPromisedOutputKeepsItsProperties of the command synod", path)
			}
			offered[path+" --"+f.Name] = fmt.Sprintf("%s, by default %q", f.Value.Type(), f.DefValue)
			if f.Shorthand != "" {
				offered[path+" -"+f.Shorthand] = "short for --" + f.Name
			}
		})
		for _, child := range c.Commands() {
			add(child)
		}
	}
	add(newRoot(&session{}))
	promises.Keep(t, "testdata/promised-commands.txt", offered)
}
