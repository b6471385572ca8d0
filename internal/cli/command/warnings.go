package command

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
)

// Warnings returns a logger that prints a library's warnings as the command's own.
func Warnings(env *Env) *slog.Logger { return slog.New(warnings{env: env}) }

// warnings is Warnings for a connection.
func (n *Conn) warnings() *slog.Logger {
	w := warnings{env: n.env, said: &n.warned}
	if n.HandlesOldTrustFile {
		w.except = outdatedMark
	}
	return slog.New(w)
}

type warnings struct {
	except string    // if set, warnings with this text are left out
	said   *sync.Map // if set, it has the standing warnings, which each connection of a command would repeat
	env    *Env
	attrs  []slog.Attr
}

// Enabled implements slog.Handler.
func (warnings) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelWarn }

// WithAttrs implements slog.Handler.
func (w warnings) WithAttrs(attrs []slog.Attr) slog.Handler {
	w.attrs = slices.Concat(w.attrs, attrs)
	return w
}

// WithGroup implements slog.Handler. Groups name keys, and a warning shows only values.
func (w warnings) WithGroup(string) slog.Handler { return w }

// Handle implements slog.Handler.
func (w warnings) Handle(_ context.Context, r slog.Record) error {
	parts := []string{r.Message}
	for _, attr := range slices.Concat(w.attrs, slices.Collect(r.Attrs)) {
		parts = append(parts, attr.Value.String())
	}
	text, isStanding := strings.CutPrefix(strings.Join(parts, ": "), "attention is needed: ")
	if isStanding && w.said != nil {
		_, repeated := w.said.LoadOrStore(text, true)
		if repeated {
			return nil
		}
	}
	if w.except == "" || !strings.Contains(text, w.except) {
		Warn(w.env, "%s", text)
	}
	return nil
}
