package propose

import (
	"context"

	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/member/propdiff"
)

// WarnOfNodes says if a proposal lets the hosts of seats read all data, or allows a release that cannot run the application.
func WarnOfNodes(ctx context.Context, env *command.Env, cl *client.Client, body []byte) {
	for _, warning := range propdiff.NodeWarnings(ctx, cl.Governance, body) {
		command.Warn(env, "%s", warning)
	}
}
