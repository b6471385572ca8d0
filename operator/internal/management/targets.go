package management

import (
	"context"
	"log/slog"
	"time"

	"synod/internal/base/ctxtime"
)

// targetsEvery is how long backups can still begin to go to the bucket of somebody who has lost the right to them.
// Other processes remove roles too, so no event would do.
const targetsEvery = 5 * time.Second

// followRoles ends orphaned addresses of backups until ctx ends.
func (a *audited) followRoles(ctx context.Context, log *slog.Logger) {
	for {
		err := a.EndOrphanedTargets(ctx, a.own)
		if err != nil && ctx.Err() == nil {
			log.WarnContext(ctx, "failed to end the backups to the store of a former member", "err", err.Error())
		}
		err = ctxtime.Sleep(ctx, targetsEvery)
		if err != nil {
			return
		}
	}
}
