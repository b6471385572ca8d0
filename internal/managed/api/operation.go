package api

import (
	"encoding/json"
	"time"

	"synod/internal/managed/model"
)

// Time is a time in ARM's format: UTC, with seven decimal places.
type Time struct{ time.Time }

// MarshalJSON writes ARM's format.
func (t Time) MarshalJSON() ([]byte, error) {
	return t.UTC().AppendFormat(nil, `"2006-01-02T15:04:05.0000000Z"`), nil
}

// List is one page of a list.
type List[T any] struct {
	Value    []T    `json:"value"`
	NextLink string `json:"nextLink,omitempty"`
}

// ListOf returns a list with one page. Its Value is never null.
func ListOf[T any](values ...T) *List[T] { return &List[T]{Value: append([]T{}, values...)} }

// Operation is the status of work that continues after the response to a request.
type Operation struct {
	ID         string          `json:"id"`
	Name       string          `json:"name"`
	ResourceID string          `json:"resourceId"`
	Status     string          `json:"status"`
	StartTime  Time            `json:"startTime"`
	EndTime    Time            `json:"endTime,omitzero"`
	Properties json.RawMessage `json:"properties"` // the result, if it succeeded
	Error      *Error          `json:"error,omitempty"`
	// PercentComplete is that of the present work, if its size is known. It begins again with the next work.
	PercentComplete *int `json:"percentComplete,omitempty"`

	// Only Synod's own api-version has these.
	Kind            string                `json:"kind,omitempty"`
	Steps           []model.OperationStep `json:"steps,omitzero"`
	RequestedBy     *string               `json:"requestedBy,omitempty"`
	RequestID       *string               `json:"requestId,omitempty"`
	CancelRequested *bool                 `json:"cancelRequested,omitempty"`
}

// BackupRequest is the body of the action backup.
type BackupRequest struct {
	URI    *string `json:"uri,omitempty"`
	Region *string `json:"restoreRegion,omitempty"`
}

// ReplaceRequest is the body of a node's action replace.
type ReplaceRequest struct {
	// Force retires a responding node even if the other nodes cannot fetch ledger entries that only it has.
	Force bool `json:"force,omitempty"`
}

// RestoreRequest is the body of the actions restore and rehearse.
type RestoreRequest struct {
	URI    *string `json:"uri,omitempty"`
	Share  *string `json:"fileShareName,omitempty"`
	Region *string `json:"restoreRegion,omitempty"`

	// Only Synod's own api-version has these.
	InPlace bool `json:"inPlace,omitempty"`
	Nodes   *int `json:"nodeCount,omitempty"`
	// AcceptErased allows the restore of a backup that has a restoreWarning.
	AcceptErased bool `json:"acceptErased,omitempty"`
	// AsOf is a time in RFC 3339. The backup is read from the versions that its bucket had then.
	AsOf string `json:"asOf,omitempty"`
}
