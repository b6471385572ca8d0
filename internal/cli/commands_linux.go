//go:build !nonodes

package cli

import (
	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/cli/labcmd"
	"synod/internal/cli/managedcmd"
	"synod/internal/cli/sandboxcmd"
	"synod/internal/cli/selftestcmd"
	"synod/internal/cli/servercmd"
	"synod/internal/managed/provision/process"
	"synod/internal/managed/provision/qemu"
	"synod/serve"
)

const rootLong = `synod runs nodes, development services and managed services, and has the tools
of members, users, operators and auditors.

` + command.ExitCodesHelp + `

With options instead of a command, synod runs a node and accepts CCF's command
line: synod --config node.json --log-level info`

var servePersonalPortal = servercmd.ServePersonalPortal

// newLinuxCommands makes the commands of linuxCommands.
func newLinuxCommands(env *command.Env) []*cobra.Command {
	server := servercmd.New(env)
	server.AddCommand(managedcmd.NewTokens(env))
	return []*cobra.Command{labcmd.NewBench(env), newNode(), sandboxcmd.New(env), selftestcmd.New(env), server, labcmd.NewSim(env)}
}

// runNode runs a node, or the process that keeps a node for the managed service. It returns
// false if args ask for neither.
func runNode(env *command.Env, args []string) (code int, ran bool) {
	switch {
	case IsNode(args):
		return serve.Run(nil, nodeArgs(args), env.Stdout), true
	case len(args) == 2 && args[0] == process.ParentCommand:
		return process.RunParent(args[1]), true
	case len(args) == 2 && args[0] == qemu.RunCommand:
		return qemu.Run(args[1]), true
	}
	return 0, false
}

func nodeArgs(args []string) []string {
	if args[0] == "node" {
		return args[1:]
	}
	return args
}

// newNode only documents the command: Run passes its arguments to serve.
func newNode() *cobra.Command {
	return &cobra.Command{
		Use:   "node --config FILE [--log-level LEVEL] [--check] [--version]",
		Short: "Run one node of a service",
		Long: `Accepts the configuration and the options of CCF's nodes; docs/reference/configuration.md
describes each key.

Exit codes: 0 stopped or checked; 1 failed; 103 the configuration file cannot be
read, or the PID file exists; 105 the configuration, a file that it names or an
option is invalid; 106 --config is missing; 109 unknown option or argument.`,
		Example: "  synod node --config node.json --log-level info",
		RunE:    command.RunGroup, // without one, the help would not list it among the commands
	}
}
