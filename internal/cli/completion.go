package cli

import (
	"github.com/spf13/cobra"

	"synod/internal/cli/command"
)

func newCompletion(env *command.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "completion SHELL",
		Short: "Print a script that completes commands and flags in a shell",
		Long: `SHELL is bash, zsh, fish or powershell. Load the script from your shell's start-up
file. Synod's packages have installed it already.`,
		Example:   "  synod completion bash",
		ValidArgs: []string{"bash", "zsh", "fish", "powershell"},
		Args:      command.Args(cobra.ExactArgs(1)),
		RunE: func(c *cobra.Command, a []string) error {
			switch a[0] {
			case "bash":
				return c.Root().GenBashCompletionV2(env.Stdout, true)
			case "zsh":
				return c.Root().GenZshCompletion(env.Stdout)
			case "fish":
				return c.Root().GenFishCompletion(env.Stdout, true)
			case "powershell":
				return c.Root().GenPowerShellCompletionWithDesc(env.Stdout)
			}
			return command.Usagef(c, "unknown shell %q: want bash, zsh, fish or powershell", a[0])
		},
	}
}
