package propose

import (
	"context"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/member/propdiff"
)

// confirmRetention says what a proposal lets nodes delete, and asks if that is anything.
func confirmRetention(ctx context.Context, cmd *cobra.Command, cl *client.Client, body []byte) error {
	env := command.ConnOf(cmd).Env()
	warnings := propdiff.RetentionWarnings(ctx, cl, body)
	if len(warnings) == 0 {
		return nil
	}
	for _, warning := range warnings {
		command.Warn(env, "%s", warning)
	}
	return command.ConfirmWarning(env, cmd, "Go on, although these transactions would be deleted for good?")
}
