//go:build !linux || nonodes

package cli

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/managed/model"
)

const rootLong = `synod has the tools of members, users, operators and auditors. They connect to
services and managed services on other machines: nodes run on Linux.

` + command.ExitCodesHelp

// newLinuxCommands makes hidden commands that say where the commands of linuxCommands work.
func newLinuxCommands(*command.Env) []*cobra.Command {
	var commands []*cobra.Command
	for name, runs := range linuxCommands {
		err := linuxOnly("synod "+name, runs)
		commands = append(commands, &cobra.Command{
			Use: name, Short: "Run " + runs + " (Linux only)", Long: err.Error() + ".\n\nInstead, " + hint.Of(err) + ".",
			Hidden: true, DisableFlagParsing: true,
			RunE: func(*cobra.Command, []string) error { return err },
		})
	}
	return commands
}

// servePersonalPortal fails, because only Linux names the account of a caller.
func servePersonalPortal(context.Context, *command.Env, string, string, model.Attachment, func(string) error) error {
	return hint.Add(&command.UsageError{Err: errors.New("synod portal --policy works on Linux only")},
		"use a Linux machine, or attach your party's server to the service, and pass that server to --connect, without --policy")
}

// linuxOnly is the error of a command line that works on Linux only.
func linuxOnly(what, runs string) error {
	advice := "use a Linux machine, a container or WSL, and connect from here with synod … --url https://HOST:PORT --service-cert FILE"
	if runs == linuxCommands["server"] {
		advice = "use a Linux machine, a container or WSL, and connect from here with synod … --server https://HOST:PORT --server-ca FILE, or with synod portal --connect"
	}
	return hint.Add(&command.UsageError{Err: errors.New(what + " runs " + runs + ", which works on Linux only")}, advice)
}

// runNode responds to the command line of a CCF node: with the version, or that nodes run on Linux.
// It returns false if args have a command.
func runNode(env *command.Env, args []string) (code int, ran bool) {
	switch {
	case !IsNode(args) || args[0] == "node":
		return 0, false
	case args[0] == "-v" || args[0] == "--version":
		return Run(context.Background(), *env, []string{"version"}), true
	}
	return command.Fail(context.Background(), env, linuxOnly("synod with options instead of a command", linuxCommands["node"])), true
}
