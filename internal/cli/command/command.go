package command

import (
	"cmp"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/crypto/attest/snp"
)

// Env is the environment of a command: its streams and variables.
type Env struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Getenv         func(string) string
	// Roots are trusted for simulated hardware, in tests; see snp.Roots. No release sets them.
	Roots snp.Roots

	// OnPrinter is called by NewPrinter. A test uses it to find the code that prints for each command.
	OnPrinter func(*cobra.Command)
}

// RunGroup is the run function of a command that only has subcommands.
func RunGroup(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return c.Help()
	}
	return Usagef(c, "unknown command %q", strings.TrimSpace(c.CommandPath()+" "+args[0]))
}

// NewGroup makes a command that only has subcommands.
func NewGroup(use, short string, children ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, RunE: RunGroup, Args: cobra.ArbitraryArgs}
	c.AddCommand(children...)
	return c
}

// Args wraps a check of the number of arguments, so that it fails with a usage error that names
// them: cobra's own error has only their number.
func Args(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(c *cobra.Command, a []string) error {
		if err := check(c, a); err != nil {
			_, wanted, _ := strings.Cut(c.Use, " ")
			return Usagef(c, "wrong number of arguments: %s; usage: %s", Counted(len(a), "argument"), strings.TrimSpace(c.CommandPath()+" "+wanted))
		}
		return nil
	}
}

// ServerData returns the default data directory of a managed service.
func ServerData(env *Env) string { return cmp.Or(env.Getenv("SYNOD_SERVER_DATA"), "synod-server") }
