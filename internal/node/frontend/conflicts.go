package frontend

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"synod"
	"synod/app"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// conflictHeader names the map of a request's last conflict, if callers get details.
const conflictHeader = "x-synod-conflict"

const (
	// conflictLinesMax is the number of different lines about conflicts that are logged in one conflictLogInterval.
	conflictLinesMax    = 16
	conflictLogInterval = 10 * time.Second
)

// conflicted is the map of a conflict, or the zero value.
//
// The name of a private map is treated like the message of an exception, even if a public bundle has it:
// the host can cause a conflict by delays, and would learn which map a request has read.
type conflicted struct {
	quoted string
	public bool
}

// shown returns the map as somebody may see it.
func (c conflicted) shown(details bool) string {
	switch {
	case c.quoted == "":
		return ""
	case c.public || details:
		return "the map " + c.quoted
	}
	return "a private map"
}

// reportConflicts tells developers of a request's conflicts, and returns its response. resp is nil if all
// attempts had one.
func (x *execution) reportConflicts(ctx context.Context, resp *app.Response, all *attempts) *app.Response {
	message := fmt.Sprintf("Transaction continued to conflict after %d attempts. Retry later.", all.count)
	x.trace.attempts = all.count
	if all.conflict == nil {
		return orConflictError(resp, message)
	}
	on := conflicted{quoted: kv.QuoteName(all.conflict.Map), public: tables.Access(all.conflict.Map).Public}
	logged, returned := x.server.conflictDetails()
	if x.mount.isApplication() && (resp == nil || logged) {
		x.logConflict(ctx, on.shown(logged), resp == nil)
	}
	x.trace.conflict = on.shown(false)
	x.trace.conflictDetails = on.shown(logged)
	resp = orConflictError(resp, message+" Other requests changed what it had read in "+on.shown(returned)+".")
	if returned {
		resp.Header.Set(conflictHeader, on.quoted)
	}
	return resp
}

func orConflictError(resp *app.Response, message string) *app.Response {
	if resp != nil {
		return resp
	}
	return retryLater(synod.Errorf(503, synod.CodeTransactionCommitAttempts, "%s", message))
}

// conflictDetails reports whether the log and callers may learn the names of private maps.
func (s *Server) conflictDetails() (logged, returned bool) {
	if s.cfg.NamesConflicts {
		return true, true
	}
	tx := s.cfg.Store.Begin()
	defer tx.Release()
	options, _, err := tables.GetJSON[tables.JSRuntimeOptions](tx, tables.JSRuntime, tables.UnitKey())
	if err != nil {
		return false, false
	}
	return options.LogExceptionDetails, options.ReturnExceptionDetails
}

func (x *execution) logConflict(ctx context.Context, on string, failed bool) {
	result := "ran again"
	if failed {
		result = "failed"
	}
	e := x.trace.endpoint
	line := fmt.Sprintf("Conflict in %s %s%s on %s: the request %s", e.Method, x.mount.Prefix, e.Path, on, result)
	if x.server.conflictLog.admits(line) {
		x.server.cfg.Logger.LogAttrs(ctx, slog.LevelInfo, line, slog.String("tag", "app"))
	}
}

// conflictLog keeps a busy key from filling the log.
type conflictLog struct {
	mu    sync.Mutex
	since time.Time // guarded by mu
	lines []string  // guarded by mu: logged since then
}

func (l *conflictLog) admits(line string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.since) >= conflictLogInterval {
		l.since = time.Now()
		l.lines = nil
	}
	if len(l.lines) == conflictLinesMax || slices.Contains(l.lines, line) {
		return false
	}
	l.lines = append(l.lines, line)
	return true
}
