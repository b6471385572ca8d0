package api

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"synod/internal/managed/model"
)

// Error is an error in the form that Azure's clients expect.
type Error struct {
	Status  int     `json:"-"` // HTTP status of the response
	Code    string  `json:"code"`
	Message string  `json:"message"`
	Target  string  `json:"target,omitempty"` // the invalid property, parameter or header
	Details []Error `json:"details,omitempty"`
}

// Error returns "code: message".
func (e *Error) Error() string { return e.Code + ": " + e.Message }

// ErrorResponse is the body of a response with an error status.
type ErrorResponse struct {
	Error *Error `json:"error"`
}

// Faults collects all errors in a request, so that one response reports them together.
type Faults []Error

// Add records that the property target is invalid.
func (f *Faults) Add(target, format string, args ...any) {
	*f = append(*f, Error{Code: model.CodeInvalidContent, Target: target, Message: fmt.Sprintf(format, args...)})
}

// SetEnum sets to to the known value that was sent, in any case. It ignores an empty value.
func (f *Faults) SetEnum(to *string, sent, target string, known ...string) {
	if i := slices.IndexFunc(known, func(k string) bool { return strings.EqualFold(k, sent) }); i >= 0 {
		*to = known[i]
	} else if sent != "" {
		f.Add(target, "Invalid value: %.60q. Use %s.", sent, strings.Join(known, " or "))
	}
}

// Err returns the faults as one *Error, or nil.
func (f *Faults) Err() error {
	all := *f
	if len(all) == 0 {
		return nil
	}
	e := &Error{Status: http.StatusBadRequest, Code: model.CodeInvalidContent, Target: all[0].Target, Message: all[0].Message}
	if len(all) > 1 {
		e.Message = fmt.Sprintf("%d properties are invalid. The first: %s", len(all), all[0].Message)
		e.Details = all
	}
	return e
}

// Codes of errors that clients act on. Package azure has the others.
const (
	CodeGroupNotFound = "ResourceGroupNotFound"
)
