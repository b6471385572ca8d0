package portal

import (
	"errors"
	"mime"
	"net/http"
	"slices"
)

// The origin of Local has the members' keys and pins, and headers command a browser: Clear-Site-Data
// erases them. So only what the pages need passes from the server to the browser.

var passedHeaders = []string{
	"Azure-Asyncoperation", "Content-Disposition", "Content-Encoding", "Content-Length", "Date", "Retry-After",
	"X-Ms-Ccf-Transaction-Id", "X-Request-Id", "X-Synod-Node", "X-Synod-Observed-At",
}

// passedTypes are media types that no browser runs or shows as a page.
var passedTypes = []string{"application/json", "application/x-tar", "text/csv", "text/event-stream", "text/plain"}

var errUpgrade = errors.New("the managed service switches the protocol")

// listedOnly is a transport whose responses have the listed headers only, and no trailers.
type listedOnly struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (l listedOnly) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := l.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode < http.StatusOK {
		return nil, errors.Join(errUpgrade, resp.Body.Close())
	}
	out := *resp // the body adds trailers to resp when it ends
	out.Header, out.Trailer = headersFor(resp), nil
	return &out, nil
}

func headersFor(resp *http.Response) http.Header {
	h := http.Header{
		"Cache-Control":           {"no-store"},
		"Content-Security-Policy": {"default-src 'none'; form-action 'none'; frame-ancestors 'none'"},
		"Content-Type":            {"application/octet-stream"},
		"X-Content-Type-Options":  {"nosniff"},
	}
	for _, name := range passedHeaders {
		if v := resp.Header.Get(name); v != "" {
			h.Set(name, v)
		}
	}
	if kind, _, _ := mime.ParseMediaType(resp.Header.Get("Content-Type")); slices.Contains(passedTypes, kind) {
		h.Set("Content-Type", kind)
	}
	// It names an operation. With another status, it would lead the browser away.
	if v := resp.Header.Get("Location"); v != "" && resp.StatusCode < http.StatusMultipleChoices {
		h.Set("Location", v)
	}
	for _, c := range resp.Cookies() {
		if c.Name == cookieName {
			own := http.Cookie{ //nolint:gosec // not Secure: a loopback address has no TLS
				Name: localCookie, Value: c.Value, Path: "/", Expires: c.Expires, MaxAge: c.MaxAge, HttpOnly: true, SameSite: http.SameSiteStrictMode,
			}
			h.Set("Set-Cookie", own.String())
		}
	}
	return h
}

// finalOnly drops informational responses. A ReverseProxy passes them on with all their headers.
type finalOnly struct{ http.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (w finalOnly) WriteHeader(status int) {
	if status >= http.StatusOK {
		w.ResponseWriter.WriteHeader(status)
	}
}

// Unwrap lets the proxy flush events.
func (w finalOnly) Unwrap() http.ResponseWriter { return w.ResponseWriter }
