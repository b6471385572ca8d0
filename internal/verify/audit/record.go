package audit

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/consortium/readers"
	"synod/internal/crypto/identity"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

const (
	// recordVersion is the version of a Record's JSON.
	recordVersion = 1
	// responsesMax bounds all responses but the history together, in bytes.
	responsesMax = 32 << 20
	// retriesMax is how often a busy node is asked again, once a second.
	retriesMax = 5
	nonceBytes = 32
)

// The statuses of HTTP, whose package the verifier's WebAssembly need not link.
const (
	statusOK   = 200
	statusBusy = 503
)

// Node is the connection to one node. It sends no credentials.
type Node interface {
	// Open sends a GET request. The caller closes the body.
	Open(ctx context.Context, path string) (status int, body io.ReadCloser, err error)
	// Certificate returns the certificate of the connection, DER, after the first request.
	Certificate() []byte
}

// Record is what a node has told an outsider.
type Record struct {
	Version    int              `json:"version"`
	Address    string           `json:"address"`
	Time       time.Time        `json:"time"`
	Status     string           `json:"service_status"`
	Recoveries int              `json:"recovery_count"`
	Answers    evidence.Answers `json:"answers"`
	// Previous is the certificate before the last recovery, PEM.
	Previous string   `json:"previous,omitempty"`
	History  *History `json:"history,omitempty"`
	// SecondIdentity reports whether the service names an ML-DSA identity, as in CCF 8.
	SecondIdentity bool `json:"second_identity,omitempty"`
	// Horizon is the entry up to which retention has removed the application's transactions, or 0.
	Horizon synod.SeqNo `json:"horizon,omitempty"`
	// Successions are the members' signed statements, if the service was recovered.
	Successions [][]byte `json:"successions,omitempty"`
	// NoHistory says why there is no History.
	NoHistory string `json:"no_history,omitempty"`
	// State stands in for a missing History, if the node serves it.
	State *readers.State `json:"state,omitempty"`
}

// ParseRecord reads the JSON of a Record.
func ParseRecord(file []byte) (*Record, error) {
	var r Record
	text, err := textfile.Decode(file)
	if err == nil {
		err = textfile.Unmarshal(text, &r)
	}
	if err == nil && r.Version != recordVersion {
		err = fmt.Errorf("its version is %d, not %d", r.Version, recordVersion)
	}
	if err != nil {
		return nil, hint.Add(fmt.Errorf("not the record of an audit: %w", err), "write one with synod identity audit URL --record FILE")
	}
	return &r, nil
}

// Collect asks a node for all that Check needs. A history that cannot be read is no error.
func Collect(ctx context.Context, node Node, address string) (*Record, error) {
	r := &Record{Version: recordVersion, Address: address, Time: time.Now().UTC().Truncate(time.Second)}
	nonce := make([]byte, nonceBytes)
	_, _ = rand.Read(nonce) // never fails
	responses, left := map[string]evidence.Response{}, int64(responsesMax)
	for {
		g := &evidence.Gatherer{Responses: responses}
		committed, err := r.gather(g, nonce)
		if err != nil {
			return nil, err
		}
		if len(g.Need) == 0 {
			r.Answers.NodeCertificate = identity.CertPEM(node.Certificate())
			state := fetchState(ctx, node) // first, because a long history uses up the time
			if r.History, err = fetchHistory(ctx, node, committed); err != nil {
				r.NoHistory = err.Error()
				r.State = state
			}
			return r, nil
		}
		for _, path := range g.Need {
			status, body, err := open(ctx, node, path)
			if err != nil {
				return nil, err
			}
			b, err := textfile.ReadAll(body, left)
			if err = errors.Join(err, body.Close()); err != nil {
				return nil, fmt.Errorf("%s (an audit reads %d MiB of responses in all): %w", shortName(path), responsesMax>>20, err)
			}
			responses[path], left = evidence.Response{Status: status, Body: b}, left-int64(len(b))
		}
	}
}

// gather is one round of Collect. It returns the transaction up to which the history is wanted.
func (r *Record) gather(g *evidence.Gatherer, nonce []byte) (committed synod.TxID, err error) {
	body, err := g.Get(evidence.PathNetwork)
	if body == nil {
		return committed, err
	}
	var said struct {
		Certificate string     `json:"service_certificate"`
		Status      string     `json:"service_status"`
		Recoveries  int        `json:"recovery_count"`
		Previous    string     `json:"previous_service_identity"`
		Committed   synod.TxID `json:"transaction_id"`
		Second      string     `json:"pq_service_certificate"`
		Retention   struct {
			Horizon synod.SeqNo `json:"horizon"`
		} `json:"retention"`
	}
	if json.Unmarshal(body, &said) != nil || said.Certificate == "" {
		return committed, fmt.Errorf("%s is not a node of a service: %s has no certificate", r.Address, evidence.PathNetwork)
	}
	answers, err := g.Answers(evidence.Wanted{Nonce: nonce, Fresh: true, Application: true})
	if err != nil {
		return committed, err
	}
	answers.ServiceCertificate = said.Certificate
	r.SecondIdentity = said.Second != ""
	r.Answers, r.Status, r.Recoveries = *answers, said.Status, said.Recoveries
	if len(g.Need) > 0 {
		return committed, nil // ask for the commit last, so that the history includes what was read
	}
	for _, path := range []string{"/node/service/previous_identity", "/node/state", "/node/commit"} {
		body, _ := g.Get(path) // the report says what is missing
		_ = json.Unmarshal(body, &said)
	}
	r.Previous = said.Previous
	r.Horizon = said.Retention.Horizon
	if said.Recoveries > 0 || answers.MayHaveSignedFirmware() {
		// CCF and releases up to 0.3.0 have none. An audit with a trust file then says that signatures are missing.
		list, _ := g.Get(succession.Path)
		r.Successions, _ = succession.ParseList(list)
	}
	return said.Committed, nil
}

// open sends a request, and again while the node is busy.
func open(ctx context.Context, node Node, path string) (int, io.ReadCloser, error) {
	for i := 0; ; i++ {
		status, body, err := node.Open(ctx, path)
		if err != nil || status != statusBusy || i == retriesMax {
			return status, body, err
		}
		_ = body.Close()
		if err := ctxtime.Sleep(ctx, time.Second); err != nil {
			return 0, nil, err
		}
	}
}
