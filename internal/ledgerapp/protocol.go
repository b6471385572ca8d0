package ledgerapp

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/app"
	"synod/internal/ledgerapp/wire"
)

// firstVersion is the oldest version of the API. All later ones get every route and parameter, because to
// ignore a tag or a wait would be worse than to serve it early.
const firstVersion = "2022-05-13"

// parametersMax is the number of parameters in a query.
const parametersMax = 32

// The node's headers for a wait, and for its result.
const (
	waitHeader   = "x-synod-wait"
	statusHeader = "x-synod-status"
	wroteHeader  = "x-synod-wrote"
)

// versioned is a part of every input.
type versioned struct {
	Version string `query:"api-version" json:"-"`
}

func badQuery(format string, args ...any) error {
	return synod.Errorf(400, synod.CodeInvalidQueryParameterValue, format, args...)
}

// parametersOf returns the query parameters of an input that selects a collection, and otherwise nil. There, a
// misspelled name would store or return other entries than the caller means.
func parametersOf(input reflect.Type) (names []string) {
	for _, f := range reflect.VisibleFields(input) {
		if name, _, _ := strings.Cut(f.Tag.Get("query"), ","); name != "" {
			names = append(names, name)
		}
	}
	if !slices.Contains(names, "collectionId") {
		return nil
	}
	return names
}

// checkQuery checks the version, and refuses a query of which a part would have no effect.
func checkQuery(c *app.Context, known []string) error {
	version, ok := c.Query("api-version")
	if !ok {
		return synod.Errorf(400, synod.CodeMissingAPIVersionParameter, "The query has no api-version. Add, for example, api-version=%s.", wire.APIVersion)
	}
	if _, err := time.Parse(time.DateOnly, strings.TrimSuffix(version, "-preview")); err != nil || version < firstVersion {
		return synod.Errorf(400, synod.CodeUnsupportedAPIVersionValue, "The api-version %.40q is not supported. Use %s or a later one.", version, firstVersion)
	}
	seen := map[string]string{}
	for part := range strings.SplitSeq(c.Request.Query, "&") {
		name, value, _ := strings.Cut(part, "=")
		switch first, twice := seen[name]; {
		case twice && first != value && name != "api-version": // SDKs add theirs to a nextLink
			return badQuery("The query has two values for %.40q. Give one; separate tags with commas.", name)
		case name == "collectionId" && value == "":
			return badQuery("The collectionId is empty. Leave it out to use %s.", wire.DefaultCollection)
		case strings.HasSuffix(name, encodedSuffix):
			return badQuery("The value of %.40q is not base64url. Follow nextLink as it is.", name)
		case known != nil && part != "" && !slices.Contains(known, name):
			return badQuery("This route has no parameter %.40q. It has %s.", name, strings.Join(known, ", "))
		case len(seen) == parametersMax:
			return badQuery("The query has more than %d parameters.", parametersMax)
		}
		seen[name] = value
	}
	return nil
}

// front is what a node does with the requests of its own clients, before and after they run on any node.
type front struct {
	unpacker unpacker
	counters counters
}

// intercept gives responses Azure's headers.
func (f *front) intercept(original *app.Request, next func(*app.Request) *app.Response) *app.Response {
	req := *original
	setQuery(&req, decodeLink(req.Query))
	path := strings.TrimPrefix(req.Path, "/app")
	if path == batchPath || path == metricsPath {
		addVersion(&req)
	}
	var resp *app.Response
	switch {
	case req.Header.Has(stepHeader):
		resp = refusal(synod.Errorf(400, synod.CodeInvalidHeaderValue, "The header %s is only for the ledger itself. Leave it out.", stepHeader))
	case req.Method == "POST" && path == batchPath:
		resp = f.appendBatch(&req, next)
	default:
		resp = serveAzure(&req, next)
	}
	if req.Method == "POST" && path == entriesPath && resp.Status == 200 {
		completeAppend(&req, resp)
	}
	resp.Header.Set("x-ms-request-id", rand.Text())
	if id := req.Header.Get("x-ms-client-request-id"); id != "" {
		resp.Header.Set("x-ms-client-request-id", id)
	}
	return resp
}

// setQuery also sets the URL, which is what a follower forwards.
func setQuery(req *app.Request, query string) {
	if query != req.Query {
		req.Query = query
		req.URL = req.Path + "?" + query
	}
}

// addVersion makes api-version optional, for the routes whose callers know nothing of Azure.
func addVersion(req *app.Request) {
	if _, ok := req.QueryValue("api-version"); !ok {
		setQuery(req, strings.TrimPrefix(req.Query+"&api-version="+wire.APIVersion, "&"))
	}
}

// serveAzure turns waitForCommit into the node's own way to wait, and gives errors Azure's form.
func serveAzure(req *app.Request, next func(*app.Request) *app.Response) *app.Response {
	req.Body = bytes.TrimPrefix(req.Body, []byte("\uFEFF")) // as 0.6.0 does: a retry with an idempotency key needs the same body on each node
	waits := waitsForCommit(req)
	if waits {
		req.Header = slices.Clone(req.Header)
		req.Header.Set(waitHeader, "receipt")
	}
	resp := next(req)
	isPost := req.Method == "POST"
	switch {
	case resp.Status == 504 && isPost: // a follower's plain text
		failUnrepeated(resp, string(resp.Body))
	case resp.Status == 500 && isPost && resp.Header.Has(app.TransactionHeader) && !resp.Header.Has(wroteHeader):
		failUnrepeated(resp, strings.TrimSuffix(errorIn(resp).Message, "."))
	case resp.Status == 504:
		fail(resp, synod.Errorf(504, synod.CodeTransactionOutcomeUnknown, "%s. It may have been executed.", resp.Body))
	case resp.Status == 400:
		explainBody(req, resp)
	case waits && resp.Header.Get(statusHeader) == string(synod.TxInvalid):
		fail(resp, synod.Errorf(503, wire.CodeRolledBack, "The entry was not written, because the service elected another primary. Append it again."))
	}
	return resp
}

// failUnrepeated reports an unknown outcome with a status after which Microsoft's SDKs do not append the entry again.
// Synod's clients learn from the status header that the attempt may have run.
func failUnrepeated(resp *app.Response, cause string) {
	fail(resp, synod.Errorf(424, synod.CodeTransactionOutcomeUnknown, "%s. It may have been executed.", cause))
	resp.Header.Set(statusHeader, cmp.Or(resp.Header.Get(statusHeader), string(synod.TxUnknown)))
}

func waitsForCommit(req *app.Request) bool {
	wait, _ := req.QueryValue("waitForCommit")
	return wait == "true" && req.Method == "POST"
}

// completeAppend adds to the response of appendEntry what only the request and the commit can tell.
func completeAppend(req *app.Request, resp *app.Response) {
	if !waitsForCommit(req) {
		return
	}
	err := withProof(sentContents(req), resp)
	if err != nil {
		fail(resp, synod.Errorf(500, synod.CodeInternalError, "Transaction %s is committed, but its response was lost.", resp.Header.Get(app.TransactionHeader)))
	}
}

// withProof adds the contents and the receipt to the response for a committed entry.
func withProof(contents string, resp *app.Response) error {
	var out wire.Appended
	err := json.Unmarshal(resp.Body, &out)
	if err != nil {
		return err
	}
	out.ApplicationClaims[0].LedgerEntry.Contents = contents
	out.State, out.TransactionID = wire.Committed, resp.Header.Get(app.TransactionHeader)
	out.Receipt = wire.FromCCF([]byte(resp.Header.Get("x-synod-receipt"))) // none if the node cannot read its disk
	resp.Header.Delete("x-synod-receipt")
	resp.Body, err = app.MarshalJSON(out)
	return err
}

func fail(resp *app.Response, e *synod.Error) {
	resp.Status = e.Status
	resp.Body, _ = e.MarshalJSON() // it has only strings
	resp.Header.Set("content-type", "application/json")
}

// refusal returns the response with an error.
func refusal(e *synod.Error) *app.Response {
	resp := &app.Response{}
	fail(resp, e)
	switch e.Status {
	case 415:
		resp.Header.Set("accept-encoding", "gzip")
	case 503:
		resp.Header.Set("retry-after", "3")
	}
	return resp
}

// errorIn returns the error in a response.
func errorIn(resp *app.Response) *synod.Error {
	var body struct {
		Error struct{ Code, Message string }
	}
	if json.Unmarshal(resp.Body, &body) != nil { // a follower's plain text
		body.Error.Message = string(bytes.TrimSpace(resp.Body))
	}
	return &synod.Error{Status: resp.Status, Code: body.Error.Code, Message: cmp.Or(body.Error.Message, "The node gave no reason.")}
}
