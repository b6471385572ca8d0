package frontend

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"runtime"
	"strings"

	"synod"
	"synod/app"
)

// contain runs a part of a request. If an application's own code panics, contain returns an error, and only this
// request fails. Otherwise a user could stop the node, and with a retry also the next one.
// Any other panic is a broken invariant, and stops the process.
func (x *execution) contain(ctx context.Context, part func()) error {
	if !x.mount.isApplication() {
		part()
		return nil
	}
	return x.server.recoverPanic(ctx, func() error {
		part()
		return nil
	})
}

// runContained runs one attempt to respond. An application's code also runs outside its handler: in its resolver,
// its policies and its stream.
func (x *execution) runContained(ctx context.Context) (resp *app.Response, err error) {
	panicked := x.contain(ctx, func() { resp, err = x.run(ctx) })
	if panicked != nil {
		return nil, panicked
	}
	if err != nil || resp.Stream == nil || !x.mount.isApplication() {
		return resp, err
	}
	server, stream := x.server, resp.Stream
	resp.Stream = func(ctx context.Context, send func([]byte) error) error {
		return server.recoverPanic(ctx, func() error { return stream(ctx, send) })
	}
	return resp, nil
}

// recoverPanic runs f and returns an error if an application's code panics.
func (s *Server) recoverPanic(ctx context.Context, f func() error) (err error) {
	returned := false
	defer func() {
		if returned {
			return
		}
		where, ours := panicOrigin()
		if ours {
			return
		}
		v := recover()
		if v == nil {
			return // the goroutine ends
		}
		s.cfg.Logger.LogAttrs(ctx, slog.LevelError, "the application panicked", slog.String("at", where), slog.String("err", panicText(v)))
		err = synod.Errorf(500, synod.CodeInternalError, "The application failed on this request.")
	}()
	err = f()
	returned = true
	return err
}

// numbers matches the indexes and lengths in an error of the Go runtime.
var numbers = regexp.MustCompile(`-?\b\d+\b`)

// panicText returns the text of a panic for the log. It includes only errors of the Go
// runtime, without their numbers, because these and other texts can contain private data.
func panicText(v any) string {
	if err, ok := v.(error); ok {
		if own, ok := errors.AsType[runtime.Error](err); ok {
			return numbers.ReplaceAllString(own.Error(), "N")
		}
	}
	return fmt.Sprintf("a %T", v)
}

// callsApplications lists the functions of this module that call an application's code.
// They hold no lock during the call.
var callsApplications = []string{
	"synod/internal/node/frontend.", "synod/internal/node/auth.",
	"synod/internal/store/kv.(*Tx).", "synod/internal/node/historical.(*state).", "synod/internal/node/historical/feed.(*reader).",
	"synod/internal/node/historical.(*History).At",
	"synod/internal/script/js.HostFunction.invoke", "synod/internal/script/js.(*Space).restricted",
}

// panicOrigin returns where the current panic began. ours reports whether it began in the
// node's own code. This is the case if the first function of the node in the stack is not
// in callsApplications.
func panicOrigin() (where string, ours bool) {
	pcs := make([]uintptr, 64)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs)])
	panicking := false
	for {
		f, more := frames.Next()
		switch {
		case f.Function == "runtime.gopanic":
			panicking, where = true, ""
		case !panicking || strings.HasPrefix(f.Function, "runtime."):
		case strings.HasPrefix(f.Function, "synod/internal/") && !strings.HasPrefix(f.Function, "synod/internal/ledgerapp"):
			for _, name := range callsApplications {
				if strings.HasPrefix(f.Function, name) {
					return where, false
				}
			}
			return where, true
		case where == "":
			where = fmt.Sprintf("%s:%d", f.Function, f.Line)
		}
		if !more {
			return where, false
		}
	}
}
