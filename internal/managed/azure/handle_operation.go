package azure

import (
	"crypto/subtle"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"synod/internal/base/sha256hex"
	"synod/internal/managed/api"
	"synod/internal/managed/model"
	"synod/internal/managed/telemetry"
)

// statusVersion is the api-version in the addresses of operations, as in Azure.
const statusVersion = "2020-12-01-preview"

// wireID returns an operation's ID in the form that clients see: a GUID, a star and 64 hex digits.
// The digits are the SHA-256 of the network's key.
func wireID(op model.Operation) string {
	return op.ID + "*" + strings.ToUpper(sha256hex.Sum([]byte(op.Network.Key())))
}

func (c *call) operationLink(kind, location string, op model.Operation) string {
	version := statusVersion
	if c.isOwnVersion() {
		version = OwnVersion
	}
	return c.link(operationPath(kind, location, op)) + "?api-version=" + version
}

// operationPath returns the path of an operation. location may come from the caller's own request.
func operationPath(kind, location string, op model.Operation) string {
	return "/providers/" + model.ProviderName + "/locations/" + url.PathEscape(strings.ToUpper(location)) + "/" + kind + "/" + wireID(op)
}

// linkToOperation sets the headers with the address of an operation.
func (s *Server) linkToOperation(c *call, n model.Network, op model.Operation) {
	c.w.Header().Set("Azure-AsyncOperation", c.operationLink("operationStatuses", n.Location, op))
	c.w.Header().Set("Retry-After", "1")
}

// operation returns the operation of the path. If the caller may not read its network, the response
// is the same as for an operation that does not exist.
func (s *Server) operation(c *call) (model.Operation, error) {
	missing := errorf(http.StatusNotFound, CodeOperationNotFound, "", "Operation not found. Ended operations are kept for %d days.", model.OperationsKept/(24*time.Hour))
	id, rest, whole := strings.Cut(c.params["operation"], "*")
	op, err := s.Store.Operation(c.r.Context(), strings.ToLower(id))
	if errors.Is(err, model.ErrNotFound) {
		return model.Operation{}, missing
	}
	if err != nil {
		return model.Operation{}, err
	}
	_, want, _ := strings.Cut(wireID(op), "*")
	if whole && subtle.ConstantTimeCompare([]byte(strings.ToUpper(rest)), []byte(want)) != 1 {
		return model.Operation{}, missing
	}
	readable, err := s.readable(c.r.Context(), c.principal)
	if err == nil && !readable(op.Network.ResourceID()) {
		err = missing
	}
	return op, err
}

func (c *call) operationOf(op model.Operation, location string) api.Operation {
	out := api.Operation{
		ID: operationPath("operationStatuses", location, op), Name: wireID(op), ResourceID: op.Network.ResourceID(), Status: op.Status, StartTime: armTime(op.StartedAt),
		Properties: op.Result, Error: ErrorOf(op.Error),
	}
	if op.Kind == model.KindDelete && !c.isOwnVersion() { // in Azure, a deletion has no result
		out.Properties = nil
	}
	if op.Ended() {
		out.EndTime = armTime(op.EndedAt)
	}
	if p := op.Progress(); p != nil && p.Total > 0 {
		out.PercentComplete = new(p.Status().Percent())
	}
	if c.isOwnVersion() {
		out.Kind, out.Steps = op.Kind, append([]model.OperationStep{}, op.Steps...)
		out.RequestedBy, out.RequestID, out.CancelRequested = &op.RequestedBy, &op.RequestID, &op.CancelRequested
	}
	return out
}

// operationStatus responds with the status of an operation. As in Azure, the HTTP status is 202 for
// a running deletion, and 200 otherwise, even if the operation failed.
func (s *Server) operationStatus(c *call) (*api.Operation, error) {
	op, err := s.operation(c)
	if err != nil {
		return nil, err
	}
	status := http.StatusOK
	if !op.Ended() {
		c.w.Header().Set("Retry-After", "1")
		if op.Kind == model.KindDelete {
			status = http.StatusAccepted
			c.w.Header().Set("Location", c.operationLink("operationStatuses", c.params["location"], op))
		}
	}
	return with(c, status, c.operationOf(op, c.params["location"])), nil
}

// operationResult responds with the result of an operation, or its error. While the operation is
// running, it responds with 202.
func (s *Server) operationResult(c *call) (*json.RawMessage, error) {
	op, err := s.operation(c)
	switch {
	case err != nil:
		return nil, err
	case !op.Ended():
		c.w.Header().Set("Retry-After", "1")
		c.w.Header().Set("Location", c.operationLink("operationResults", c.params["location"], op))
		return nil, c.empty(http.StatusAccepted)
	case op.Error != nil:
		failure := ErrorOf(op.Error)
		failure.Status = http.StatusConflict
		return nil, failure
	case op.Result == nil, op.Kind == model.KindDelete:
		return nil, c.empty(http.StatusNoContent)
	default:
		return &op.Result, nil
	}
}

func (s *Server) cancelOperation(c *call) (*api.Operation, error) {
	op, err := s.operation(c)
	if err != nil {
		return nil, err
	}
	c.target = op.Network.ResourceID()
	c.audited.Entry.Target = c.target
	if err := s.Allow(c.r.Context(), c.principal, model.Operate, c.route.action, op.Network.ResourceID()); err != nil {
		return nil, err
	}
	err = s.Store.RequestCancel(c.r.Context(), op.ID)
	if errors.Is(err, model.ErrOperationEnded) {
		return nil, errorf(http.StatusConflict, model.CodeOperationNotAllowed, "", "The operation has already ended (%s).", op.Status)
	}
	if err != nil {
		return nil, err
	}
	op.CancelRequested = true
	return with(c, http.StatusAccepted, c.operationOf(op, c.params["location"])), nil
}

// operationsMax bounds the list of a network's operations, and that of its audit entries.
const operationsMax = 100

func (s *Server) listOperations(c *call, n model.Network) (*api.List[api.Operation], error) {
	ops, err := s.Store.Operations(c.r.Context(), n.ID, operationsMax)
	if err != nil {
		return nil, err
	}
	out := api.ListOf[api.Operation]()
	for _, op := range ops {
		out.Value = append(out.Value, c.operationOf(op, n.Location))
	}
	return out, nil
}

func (s *Server) listAudit(c *call, n model.Network) (*api.List[model.AuditEntry], error) {
	entries, err := s.Store.Audit(c.r.Context(), model.AuditFilter{Target: n.ID.ResourceID(), Limit: operationsMax})
	if err != nil {
		return nil, err
	}
	return api.ListOf(entries...), nil
}

// LogPage is the response to a request for log lines.
type LogPage struct {
	Value  []telemetry.Line `json:"value"`
	Cursor string           `json:"cursor"` // for a request for later lines
}

func (s *Server) listLogs(c *call, n model.Network) (*LogPage, error) {
	if s.Logs == nil {
		return &LogPage{Value: []telemetry.Line{}}, nil
	}
	return s.Logs(c.r.Context(), n, c.query)
}

func (s *Server) listMeasurements(c *call, n model.Network) (*model.MetricRange, error) {
	if s.Measurements == nil {
		return nil, errorf(http.StatusNotFound, CodeNoSuchPath, "", "This server does not record metrics.")
	}
	return s.Measurements(c.r.Context(), n, c.query)
}

func (s *Server) listIncidents(c *call, n model.Network) (*api.List[model.Incident], error) {
	all, err := s.Store.Incidents(c.r.Context(), n.ID)
	if err != nil {
		return nil, err
	}
	return api.ListOf(all...), nil
}
