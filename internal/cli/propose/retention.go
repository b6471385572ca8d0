package propose

import (
	"context"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/member/propdiff"
)

// warnOfRetention says what a proposal lets nodes delete, and reports whether that is anything.
func warnOfRetention(ctx context.Context, env *command.Env, cl *client.Client, body []byte) (warned bool) {
	warnings := propdiff.RetentionWarnings(ctx, cl, body)
	for _, warning := range warnings {
		command.Warn(env, "%s", warning)
	}
	return len(warnings) > 0
}

// confirmRetention also asks, unless a script runs the command.
func confirmRetention(ctx context.Context, cmd *cobra.Command, cl *client.Client, body []byte) error {
	env := command.ConnOf(cmd).Env()
	warned := warnOfRetention(ctx, env, cl, body)
	if !warned {
		return nil
	}
	return command.Confirm(env, cmd, "Go on, although these transactions would be deleted for good?")
}
