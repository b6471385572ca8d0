package js

import (
	"errors"

	"synod"
	"synod/app"
	"synod/internal/store/tables"
)

// The messages of a failed call (CCF: src/js/registry.cpp).
const (
	messageThrown  = "Exception thrown while executing."
	messageTimeout = "Operation took too long to complete."
)

// failure is the response to a call that did not succeed and has set so many bytes.
func (s *scriptApp) failure(c *app.Context, opts tables.JSRuntimeOptions, err error, written int) error {
	var load *loadError
	var wrong *responseError
	var x *Exception
	var t *trap
	switch {
	case errors.Is(err, errNoRoom):
		return Busy(c, err)
	case errors.As(err, &load) && load.thrown != nil && load.thrown.Trace != "":
		return &synod.Error{Status: 500, Code: synod.CodeInternalError, Message: load.message, Cause: s.reportThrown(c, load.thrown, opts.LogExceptionDetails)}
	case load != nil:
		return faultOf("Module not loaded", load.message, opts.LogExceptionDetails)
	case errors.As(err, &wrong) && wrong.cause == nil:
		return faultOf("Invalid return value", wrong.message, opts.LogExceptionDetails)
	case errors.As(err, &x):
	case errors.As(err, &t):
		x = t.exception()
	default:
		return err
	}
	message := messageThrown
	switch {
	case x.Timeout:
		message = messageTimeout
		c.SetApplyWrites(false) // the host's clock has chosen where the script ended
	case wrong != nil:
		message = wrong.message
	}
	reason := "" // its own words may hold what is private
	switch {
	case written > writtenMax:
		reason = tooMuch(written)
	case x.Reason == ReasonOutOfMemory:
		reason = x.Reason
	}
	out := TooLarge(reason, "The request's body", len(c.Request.Body), Limits{HeapBytes: clampInt64(opts.MaxHeapBytes)})
	if out == nil {
		out = synod.Errorf(500, synod.CodeInternalError, "%s", message)
	}
	out.Cause = s.reportThrown(c, x, opts.LogExceptionDetails)
	if opts.ReturnExceptionDetails {
		out.Details = []synod.ErrorDetail{{Code: synod.CodeJSException, Message: x.Reason, Trace: x.Trace}}
	}
	return out
}
