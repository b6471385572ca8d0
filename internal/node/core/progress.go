package core

import (
	"context"
	"log/slog"
	"time"

	"synod/internal/base/progress"
)

// ShowProgress returns a context whose meters show in the log, and in Progress until done is called. It is
// for the work that keeps a node from serving.
func (b *Base) ShowProgress(ctx context.Context) (_ context.Context, done func()) {
	logged := progress.Log(ctx, func(line string) {
		// At every level of the log: a managed service replaces a new node that shows no progress.
		_ = b.Log.Handler().Handle(ctx, slog.NewRecord(time.Now(), slog.LevelInfo, line, 0)) // slog.Logger ignores this error too
	})
	return progress.Listen(logged, func(s progress.Status) { b.work.Store(&s) }), func() { b.work.Store(nil) }
}

// Progress describes the work that keeps this node from serving; "" if there is none.
func (b *Base) Progress() string {
	if s := b.work.Load(); s != nil {
		return s.String()
	}
	return ""
}
