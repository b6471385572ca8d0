package backupjob

import (
	"context"
	"fmt"
	"time"

	"synod/internal/managed/model"
)

// StalledAfter is how long an operation may run without progress, for example because a backup
// store does not respond.
const StalledAfter = 30 * time.Minute

var errStalled = &model.Error{Code: model.CodeOperationTimedOut, Message: fmt.Sprintf("The operation made no progress for %v.", StalledAfter)}

// WithStallTimeout returns a context that ends when touch was not called for the duration most.
func WithStallTimeout(ctx context.Context, most time.Duration) (guarded context.Context, touch func(), cancel context.CancelCauseFunc) {
	guarded, cancel = context.WithCancelCause(ctx)
	timer := time.AfterFunc(most, func() { cancel(errStalled) })
	context.AfterFunc(guarded, func() { timer.Stop() })
	return guarded, func() { timer.Reset(most) }, cancel
}
