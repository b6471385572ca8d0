package js

import (
	"fmt"
	"log/slog"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/script/thrown"
)

// reportThrown describes the exception of a request and logs it. Without details, nothing of it is private.
// After a timeout, it replaces the trace of x.
func (s *scriptApp) reportThrown(c *app.Context, x *Exception, details bool) *thrown.Exception {
	e := s.space.describeThrown(c.Tx(), x, details)
	switch {
	case x.Timeout:
		e.Type = thrown.TimeLimit
		// A script can add data to a trace after the interrupt. So log and response get only the places.
		x.Trace = traceOf(e.Stack)
		if !details {
			e.Stack = nil // the host can interrupt any call, and would learn which branch it has taken
		}
	case x.Reason == ReasonOutOfMemory:
		e.Type = "Memory limit"
	case x.Reason == reasonNeverSettles:
		e.Type = thrown.NeverSettles
	}
	if !details {
		s.log.LogAttrs(c.Context(), slog.LevelInfo, fmt.Sprintf("Uncaught exception in %s %s: %s", c.Endpoint.Method, routeOf(c), e), slog.String("tag", "app"))
		return e
	}
	trace := x.Trace
	if trace == "" {
		trace = "<no trace>"
	}
	s.log.LogAttrs(c.Context(), slog.LevelWarn, x.Reason+": "+trace, slog.String("tag", "app"))
	return e
}

// describeThrown finds the lines of an exception in the space's modules, if those are public.
func (s *Space) describeThrown(tx app.Tx, x *Exception, details bool) *thrown.Exception {
	modules := s.Tables().Modules
	return thrown.Describe(x.Reason, x.Trace, details, func(name string) ([]byte, bool) {
		if !strings.HasPrefix(modules, "public:") {
			return nil, false
		}
		return tx.Get(modules, []byte(canonical(name)))
	})
}

// traceOf returns a stack trace without the names of functions.
func traceOf(stack []thrown.Place) string {
	var b strings.Builder
	for _, p := range stack {
		fmt.Fprintf(&b, "    at (%s:%d)\n", p.File, p.Line)
	}
	return b.String()
}

// faultOf returns the error for a failure of a script that has no stack trace.
func faultOf(kind, message string, details bool) error {
	e := thrown.Describe(message, "", details, nil)
	e.Type = kind
	return &synod.Error{Status: 500, Code: synod.CodeInternalError, Message: message, Cause: e}
}
