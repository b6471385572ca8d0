package logapp

import (
	"errors"

	"synod/app"
)

// kind is one of the two parts of the application: private or public records.
type kind string

const (
	private kind = "private"
	public  kind = "public"
)

type recordMap = app.Map[uint64, string]

// recordsOf returns a map with keys and values as JSON, as CCF's typed maps store them.
func recordsOf(name string) recordMap {
	return app.MapWith(name, app.JSONCodec[uint64](), app.JSONCodec[string]())
}

var privateRecords, publicRecords = recordsOf("records"), recordsOf("public:records")

// records returns the map for this kind. If the query has a scope, the scope has its own
// map.
func (k kind) records(c *app.Context) recordMap {
	records := privateRecords
	if k == public {
		records = publicRecords
	}
	if scope, ok := c.Query("scope"); ok {
		return recordsOf(records.Name() + "-" + scope)
	}
	return records
}

// record is the body of a POST.
type record struct {
	ID    uint64 `json:"id"`
	Msg   string `json:"msg"`
	Claim bool   `json:"record_claim,omitempty"`
}

// Validate refuses an empty message.
func (r record) Validate() error {
	if r.Msg == "" {
		return errors.New("Cannot record an empty log message.") //nolint:staticcheck // shown to clients as CCF words it
	}
	return nil
}

// recordQuery selects a record.
type recordQuery struct {
	ID uint64 `query:"id"`
}

// message is the response with a record.
type message struct {
	Msg string `json:"msg"`
}

// Names of the schemas in /api, CCF's.

// OpenAPIName is the schema's name.
func (record) OpenAPIName() string { return "LoggingRecord__In" }

// OpenAPIName is the schema's name.
func (message) OpenAPIName() string { return "LoggingGet__Out" }

// OpenAPIName is the schema's name.
func (stored) OpenAPIName() string { return "LoggingPut__Out" }

// OpenAPIName is the schema's name.
func (signatureResponse) OpenAPIName() string { return "LoggingGetCoseSignature__Out" }

// OpenAPIName is the schema's name.
func (endorsementsResponse) OpenAPIName() string { return "LoggingGetCoseEndorsements__Out" }

// OpenAPIName is the schema's name.
func (receiptResponse) OpenAPIName() string { return "LoggingGetReceipt__Out" }

// OpenAPIName is the schema's name.
func (rangeEntry) OpenAPIName() string { return "LoggingGetHistoricalRange__Entry" }

// OpenAPIName is the schema's name.
func (rangeResponse) OpenAPIName() string { return "LoggingGetHistoricalRange__Out" }
