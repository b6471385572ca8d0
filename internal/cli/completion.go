package cli

import (
	"io"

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
			return WriteCompletion(c, env.Raw(), a[0])
		},
	}
}

// WriteCompletion writes a shell's script for the whole tree of commands to which c belongs.
func WriteCompletion(c *cobra.Command, w io.Writer, shell string) error {
	switch shell {
	case "bash":
		return c.Root().GenBashCompletionV2(w, true)
	case "zsh":
		return c.Root().GenZshCompletion(w)
	case "fish":
		return c.Root().GenFishCompletion(w, true)
	case "powershell":
		return c.Root().GenPowerShellCompletionWithDesc(w)
	}
	return command.Usagef(c, "unknown shell %q: want bash, zsh, fish or powershell", shell)
}
