package core

import (
	"context"
	"log/slog"
	"runtime"
	"time"

	"synod"
)

// Logger is the node's log, with short forms for the usual kinds of line.
type Logger struct{ *slog.Logger }

// Info logs a line.
func (l Logger) Info(ctx context.Context, msg string, attrs ...slog.Attr) {
	l.LogAs(ctx, slog.LevelInfo, msg, attrs)
}

// Failure logs a warning about a transaction.
func (l Logger) Failure(what string, id synod.TxID, err error) {
	l.LogAs(context.Background(), slog.LevelWarn, what, []slog.Attr{slog.String("tx", id.String()), slog.String("err", err.Error())})
}

// WarnIfFailed logs the error of a primary's periodic work, unless it is NotLeading.
func (l Logger) WarnIfFailed(ctx context.Context, message string, err error) {
	if err != nil && !NotLeading(err) {
		l.LogAs(ctx, slog.LevelWarn, message, []slog.Attr{slog.String("err", err.Error())})
	}
}

// LogAs logs a line with the source position of its caller's caller.
func (l Logger) LogAs(ctx context.Context, level slog.Level, msg string, attrs []slog.Attr) {
	if !l.Enabled(ctx, level) {
		return
	}
	var place [1]uintptr
	runtime.Callers(3, place[:]) // runtime.Callers, this function, its caller
	record := slog.NewRecord(time.Now(), level, msg, place[0])
	record.AddAttrs(attrs...)
	_ = l.Handler().Handle(ctx, record) // slog.Logger ignores this error too
}
