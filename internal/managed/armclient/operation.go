package armclient

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/base/ctxtime"
	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// Operation is the status of work that continues after the response to a request. It is not an
// api.Operation, because `synod operation wait` prints it, with keys that the server leaves out when empty.
type Operation struct {
	ID         string     `json:"id"`
	Name       string     `json:"name"`
	ResourceID string     `json:"resourceId"`
	Status     string     `json:"status"`
	StartTime  time.Time  `json:"startTime"`
	EndTime    time.Time  `json:"endTime"`
	Failure    *api.Error `json:"error"`
	Steps      []Step     `json:"steps"` // not in Azure's API

	Properties json.RawMessage `json:"properties"` // the result, if it succeeded
}

// Result decodes the result of a successful operation into out.
func (o *Operation) Result(out any) error {
	if len(o.Properties) == 0 || string(o.Properties) == "null" {
		return nil
	}
	if err := json.Unmarshal(o.Properties, out); err != nil {
		return fmt.Errorf("cannot decode the result of the operation: %w", err)
	}
	return nil
}

// Step is one step of an operation.
type Step struct {
	Name      string    `json:"name"`
	Status    string    `json:"status"`
	Message   string    `json:"message"`
	StartedAt time.Time `json:"startedAt"`
	EndedAt   time.Time `json:"endedAt"`

	Progress *model.Progress `json:"progress,omitempty"`
}

// Ended reports whether the operation has ended.
func (o *Operation) Ended() bool {
	switch strings.ToLower(o.Status) {
	case "succeeded", "completed", "failed", "canceled", "cancelled":
		return true
	}
	return false
}

// Err returns an *Error if the operation failed or was canceled, and nil otherwise.
func (o *Operation) Err() error {
	switch strings.ToLower(o.Status) {
	case "failed", "canceled", "cancelled":
	default:
		return nil
	}
	if o.Failure == nil {
		return &Error{Status: http.StatusOK, Code: o.Status, Message: "the server gave no reason"}
	}
	e := errorOf(o.Failure)
	e.Status = http.StatusOK
	return &e
}

const (
	pollMin = 100 * time.Millisecond
	pollMax = 2 * time.Second
)

// Wait polls an operation until it has ended. It passes each status to see, unless see is nil. The
// error is an *Error if the operation failed or was canceled.
func (c *Client) Wait(ctx context.Context, address string, see func(*Operation)) (*Operation, error) {
	pause := pollMin
	for {
		var op Operation
		if _, err := c.Do(ctx, Call{Method: http.MethodGet, Path: address}, &op); err != nil {
			return nil, err
		}
		if see != nil {
			see(&op)
		}
		if op.Ended() {
			return &op, op.Err()
		}
		if err := ctxtime.Sleep(ctx, pause); err != nil {
			return &op, fmt.Errorf("stopped waiting; the operation continues on the server: %w", context.Cause(ctx))
		}
		pause = backoff.Next(pause, pollMin, pollMax)
	}
}
