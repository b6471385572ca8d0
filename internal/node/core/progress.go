package core

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"synod/internal/base/progress"
)

// Progress reports the long work that keeps a node from serving, such as loading a snapshot.
// Any goroutine may use it.
type Progress struct {
	log  *slog.Logger
	work atomic.Pointer[progress.Status] // nil if there is none
}

// NewProgress returns a Progress that writes its lines to log.
func NewProgress(log *slog.Logger) *Progress { return &Progress{log: log} }

// Show returns a context whose meters show in the log, and in String until done is called.
func (p *Progress) Show(ctx context.Context) (_ context.Context, done func()) {
	logged := progress.Log(ctx, func(line string) {
		// At every level of the log: a managed service replaces a new node that shows no progress.
		_ = p.log.Handler().Handle(ctx, slog.NewRecord(time.Now(), slog.LevelInfo, line, 0)) // slog.Logger ignores this error too
	})
	return progress.Listen(logged, func(s progress.Status) { p.work.Store(&s) }), func() { p.work.Store(nil) }
}

// String describes the work that keeps this node from serving; "" if there is none.
func (p *Progress) String() string {
	if s := p.work.Load(); s != nil {
		return s.String()
	}
	return ""
}
