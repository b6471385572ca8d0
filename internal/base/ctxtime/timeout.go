package ctxtime

import (
	"context"
	"time"
)

// WithTimeout is context.WithTimeout, except that a limit of 0 means none.
func WithTimeout(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if limit == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, limit)
}
