package httpd

import (
	"slices"

	"synod/app"
)

// requestKeyHeader names the request that a response belongs to, by its idempotency key. HTTP/1.1
// pairs them only by their order, so two processes that share a connection can each get the other's
// response, with a valid receipt. This header lets a client notice that.
//
// It is not idempotency-key, because applications may use that name in their own responses.
const requestKeyHeader = "x-synod-request-key"

// requestKey returns the idempotency key of a request, or "".
func requestKey(r *app.Request) string { return r.Header.Get("idempotency-key") }

// withRequestKey returns a response that names the request with this key, or no request if key is
// empty, whatever the Handler has set. resp may be shared, so it is not changed.
func withRequestKey(resp *app.Response, key string) *app.Response {
	if key == "" && !slices.ContainsFunc(resp.Header, isRequestKey) {
		return resp
	}
	out := *resp
	out.Header = append(make(app.Header, 0, len(resp.Header)+1), resp.Header...)
	out.Header = slices.DeleteFunc(out.Header, isRequestKey)
	if key != "" {
		out.Header = append(out.Header, app.Field{Name: requestKeyHeader, Value: key})
	}
	return &out
}

func isRequestKey(f app.Field) bool { return equalName(f.Name, requestKeyHeader) }
