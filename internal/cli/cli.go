package cli

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/cli/appcmd"
	"synod/internal/cli/attestcmd"
	"synod/internal/cli/chartercmd"
	"synod/internal/cli/command"
	"synod/internal/cli/constitutioncmd"
	"synod/internal/cli/contextcmd"
	"synod/internal/cli/entrycmd"
	"synod/internal/cli/govcmd"
	"synod/internal/cli/imagecmd"
	"synod/internal/cli/keepercmd"
	"synod/internal/cli/ledgercmd"
	"synod/internal/cli/managedcmd"
	"synod/internal/cli/migratecmd"
	"synod/internal/cli/monitorcmd"
	"synod/internal/cli/proxycmd"
	"synod/internal/cli/recoverycmd"
	"synod/internal/cli/seatcmd"
	"synod/internal/cli/statuscmd"
	"synod/internal/cli/trustcmd"
	"synod/internal/cli/versioncmd"
)

// Run runs the command in args, which do not contain the binary's name, and returns the
// exit code. It stops when ctx ends.
//
// Arguments that start with a flag are the command line of a CCF node, so that synod can
// replace CCF's binary.
func Run(ctx context.Context, env command.Env, args []string) int {
	if len(args) == 1 && args[0] == "--version" && env.OnTerminal() {
		args = []string{"version"} // programs expect the output of a CCF node
	}
	if code, ok := runNode(&env, args); ok {
		return code
	}
	ctx, end := command.ShowProgress(ctx, &env)
	defer end()
	saveShown := env.WitnessOutput(ctx)
	defer saveShown()
	env.EscapeStreams()
	env.OpenKeys(ctx)
	root := newRoot(&env)
	root.SetArgs(args)
	root.SetIn(env.Stdin)
	root.SetOut(env.Stdout)
	root.SetErr(env.Stderr)
	cmd, err := root.ExecuteContextC(ctx)
	if err != nil {
		err = command.ExplainRecovery(cmd, err)
	}
	return command.End(ctx, &env, err)
}

// IsNode reports whether args run a node: the command node, or CCF's own command line. A node
// handles signals itself.
func IsNode(args []string) bool {
	if len(args) == 0 {
		return false
	}
	if args[0] == "node" {
		return len(args) == 1 || args[1] != "-h" && args[1] != "--help"
	}
	flag, _, _ := strings.Cut(args[0], "=")
	return strings.HasPrefix(flag, "-") && !slices.Contains([]string{"-h", "--help", "--context"}, flag)
}

// Command returns the whole command tree, for manuals and completions.
func Command() *cobra.Command {
	return CommandWith(func(string) string { return "" })
}

// CommandWith is Command with environment variables, from which some options take their defaults.
func CommandWith(getenv func(string) string) *cobra.Command {
	return newRoot(&command.Env{Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard, Getenv: getenv})
}

func newRoot(env *command.Env) *cobra.Command {
	root := &cobra.Command{
		Use:           "synod",
		Short:         "Run, govern and verify confidential services",
		Long:          rootLong,
		SilenceErrors: true,
		SilenceUsage:  true,
		RunE:          command.RunGroup,
		Args:          cobra.ArbitraryArgs,
	}
	root.CompletionOptions.DisableDefaultCmd = true
	root.SetFlagErrorFunc(command.FlagError)
	identity := attestcmd.NewIdentity(env)
	identity.AddCommand(managedcmd.NewIdentityHistory(env))
	root.AddCommand(
		contextcmd.New(env), statuscmd.New(env),
		govcmd.NewMember(env), govcmd.NewUser(env), govcmd.NewProposal(env), govcmd.NewJWT(env),
		chartercmd.New(env), constitutioncmd.New(env), recoverycmd.New(env), trustcmd.New(env), appcmd.New(env), entrycmd.New(env),
		attestcmd.NewAttest(env), identity, ledgercmd.NewLedger(env), ledgercmd.NewReceipt(env),
		managedcmd.NewNetwork(env, govcmd.AddActivation), managedcmd.NewOperation(env), managedcmd.NewBackup(env),
		managedcmd.NewUpgrade(env), managedcmd.NewLogs(env), managedcmd.NewPortal(env, servePersonalPortal), managedcmd.NewLogin(env), managedcmd.NewLogout(env),
		imagecmd.New(env), migratecmd.New(env), monitorcmd.New(env), keepercmd.New(env), seatcmd.New(env), proxycmd.New(env), versioncmd.New(env),
	)
	root.AddCommand(newLinuxCommands(env)...)
	root.AddCommand(newCompletion(env))
	groupByRole(root)
	addVerbs(root.Commands())
	summarize(root.Commands())
	command.AddContexts(env, root)
	command.GuardChecks(root)
	shortenHelp(root)
	return root
}
