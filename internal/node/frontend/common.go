package frontend

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"synod"
	"synod/app"
	"synod/internal/node/nodewire"
)

// common returns the endpoints that every application has, unless it excludes them (CCF:
// src/endpoints/common_endpoint_registry.cpp).
func (s *Server) common(m *mount) []*app.Endpoint {
	a := app.New("common")
	local := func(e *app.Endpoint) *app.Endpoint {
		return e.NoTx().Forward(app.ForwardSometimes).Redirect(app.RedirectNone)
	}
	app.Document[commitQuery, nodewire.Commit](local(a.Get("/commit", s.commit))).
		Summary("Current commit level", "Latest transaction ID that has been committed on the service")
	app.Document[txQuery, txResponse](local(a.Get("/tx", s.tx))).
		Summary("Current status of a transaction", "Possible statuses returned are Unknown, Pending, Committed or Invalid.")
	app.Document[txQuery, json.RawMessage](local(a.Get("/receipt", s.receipt))).
		Summary("Receipt for a transaction", "A signed statement from the service over a transaction entry in the ledger")
	local(a.Get("/receipt/cose", s.coseReceipt)).Document(coseReceiptOperation)
	app.Document[app.None, json.RawMessage](a.Get("/api", func(c *app.Context) error { return s.api(c, m) }).ReadOnly()).
		Summary("OpenAPI schema", "")
	if m.Audit {
		app.Document[app.None, callsResponse](a.Get("/api/metrics", m.calls.serve).NoTx()).
			Summary("How often this node has responded to each route of governance", "")
	}
	// An application in the ledger can be older than this endpoint, and have its own /receipt/cose.
	own := slices.ContainsFunc(m.App.Endpoints(), func(e *app.Endpoint) bool { return e.Method == "GET" && e.Path == "/receipt/cose" })
	return slices.DeleteFunc(a.Endpoints(), func(e *app.Endpoint) bool {
		return !m.App.HasCommonEndpoint(e.Path) || own && e.Path == "/receipt/cose"
	})
}

const coseReceiptOperation = `{
	"summary": "COSE receipt for a transaction",
	"description": "The service's signature over the ledger as COSE_Sign1, with the transaction's Merkle proof in the unprotected header",
	"parameters": [
		{"name": "transaction_id", "in": "query", "required": true, "schema": {"type": "string", "pattern": "^[0-9]+\\.[0-9]+$"}},
		{"name": "identity_type", "in": "query", "required": false, "description": "PQ gets 404: the service has no ML-DSA identity", "schema": {"type": "string", "enum": ["CLASSICAL", "PQ"]}}
	],
	"responses": {
		"200": {"description": "The receipt", "content": {"application/cose": {"schema": {"type": "string", "format": "binary"}}}},
		"202": {"description": "The transaction is being read from the ledger: ask again"},
		"default": {"$ref": "#/components/responses/default"}
	}
}`

// The input and output of the common endpoints. The names of the schemas are CCF's.
type (
	commitQuery struct {
		ViewHistory      bool   `query:"view_history,optional"`
		ViewHistorySince uint64 `query:"view_history_since,optional"`
	}
	txQuery struct {
		TransactionID synod.TxID `query:"transaction_id"`
	}
	txResponse struct {
		TransactionID synod.TxID     `json:"transaction_id"`
		Status        synod.TxStatus `json:"status"`
	}
)

// OpenAPIName returns CCF's name.
func (txResponse) OpenAPIName() string { return "GetTxStatus__Out" }

func (s *Server) commit(c *app.Context) error {
	var out nodewire.Commit
	out.TransactionID = s.cfg.Replica.Committed()
	if text, ok := c.Query("view_history_since"); ok {
		since, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return synod.Errorf(400, synod.CodeInvalidQueryParameterValue, "Unable to parse value '%s' in parameter 'view_history_since'", text)
		}
		status := 0
		if since < 1 {
			status = 400
		} else if synod.View(since) > s.cfg.Replica.Role().View {
			status = 404
		}
		if status != 0 {
			return synod.Errorf(status, synod.CodeInvalidQueryParameterValue,
				"Invalid value for view_history_since, must be in range [1, current_term]")
		}
		out.ViewHistory = s.cfg.Replica.ViewHistory(synod.View(since))
	}
	if text, ok := c.Query("view_history"); ok {
		switch text {
		case "true":
			out.ViewHistory = s.cfg.Replica.ViewHistory(1)
		case "false":
			out.ViewHistory = nil
		default:
			return synod.Errorf(400, synod.CodeInvalidQueryParameterValue,
				"Invalid value for view_history, must be one of [true, false] when present")
		}
	}
	return c.JSON(out)
}

// queryTxID reads the parameter transaction_id.
func queryTxID(c *app.Context) (synod.TxID, error) {
	text, ok := c.Query("transaction_id")
	if !ok {
		return synod.TxID{}, fmt.Errorf("No value provided for query parameter 'transaction_id'") //nolint:staticcheck // shown to clients, compared by tests
	}
	id, err := synod.ParseTxID(text)
	if err != nil {
		return synod.TxID{}, fmt.Errorf("The value '%s' passed as query parameter 'transaction_id' could not be converted to a valid Transaction ID.", text) //nolint:staticcheck // as above
	}
	return id, nil
}

func (s *Server) tx(c *app.Context) error {
	id, err := queryTxID(c)
	if err != nil {
		return synod.Errorf(400, synod.CodeInvalidQueryParameterValue, "%s", err)
	}
	status := s.cfg.Replica.Status(id)
	if status == synod.TxPending {
		s.cfg.Replica.Interest()
	}
	return c.JSON(struct {
		Status        synod.TxStatus `json:"status"`
		TransactionID synod.TxID     `json:"transaction_id"`
	}{status, id})
}

func (s *Server) receipt(c *app.Context) error {
	return s.withProof(c, func(proof *app.Proof) error {
		c.Bytes("application/json", proof.Receipt)
		return nil
	})
}

// coseReceipt has no response for a signature transaction, or for a transaction from before CCF 6.
// It has none by an ML-DSA identity either, and a caller who asks for one must not get ECDSA instead.
func (s *Server) coseReceipt(c *app.Context) error {
	return s.withProof(c, func(proof *app.Proof) error {
		identity, named := c.Query("identity_type")
		if named && identity != "CLASSICAL" && identity != "PQ" {
			return synod.Errorf(400, synod.CodeInvalidQueryParameterValue,
				"The value '%s' passed as 'identity_type' could not be converted to a valid identity type (CLASSICAL or PQ).", identity)
		}
		if proof.COSEReceipt == nil || identity == "PQ" {
			return synod.Errorf(404, synod.CodeResourceNotFound, "No COSE receipt available for this transaction.")
		}
		c.Bytes("application/cose", proof.COSEReceipt)
		return nil
	})
}

// withProof calls respond with the proof of the transaction in the query.
func (s *Server) withProof(c *app.Context, respond func(*app.Proof) error) error {
	id, err := queryTxID(c)
	if err != nil {
		return synod.Errorf(404, synod.CodeTransactionInvalid, "%s", err)
	}
	proof, err := s.cfg.Node.Proof(id)
	if err != nil {
		return notProven(c, err)
	}
	return respond(proof)
}

// notProven returns the error for a transaction without a proof. If the proof may become
// available later, clients must not cache the response.
func notProven(c *app.Context, err error) error {
	if errors.Is(err, app.ErrNotYet) {
		c.Retry(err.Error())
		return nil
	}
	if wire := (*synod.Error)(nil); errors.As(err, &wire) && wire.Code == synod.CodeTransactionPendingOrUnknown {
		c.SetHeader("cache-control", "no-cache")
	}
	return err
}
