package cors

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"

	"synod"
	"synod/app"
	"synod/internal/base/origins"
	"synod/internal/node/httpd"
	"synod/internal/store/kv"
)

// preflightAge is how long a browser may keep the response to a preflight, in seconds.
const preflightAge = "600"

// verifiable has the paths outside the application that a page reads to verify the service, each with
// those below it. The others stay closed: an operator may protect them only by the network.
var verifiable = []string{
	"/node/attestations", "/node/changes", "/node/commit", "/node/consistency", "/node/founding", "/node/key_holders",
	"/node/network", "/node/quotes", "/node/receipt", "/node/root", "/node/tx", "/node/version",
	"/gov/service", "/gov/members/proposals",
}

// Front is the node's front end.
type Front interface {
	httpd.Handler
	httpd.Judge
	httpd.Finisher
}

// Handler is a Front for pages of other origins. It is safe for concurrent use.
type Handler struct {
	Front
	App   *app.App
	Store *kv.Store

	last atomic.Pointer[allowed]
}

var _ httpd.Finisher = (*Handler)(nil)

// allowed has the origins that the application names while its resolver has these endpoints.
type allowed struct {
	endpoints []*app.Endpoint
	origins   map[string]bool
}

// Serve responds to preflights, and passes other requests on.
func (h *Handler) Serve(ctx context.Context, s *httpd.Session, r *app.Request) *app.Response {
	origin := r.Header.Get("origin")
	if origin == "" {
		return h.Front.Serve(ctx, s, r)
	}
	switch granted := h.grant(r); {
	case granted != "" && isPreflight(r):
		resp := &app.Response{Status: 204}
		resp.Header.Set("access-control-allow-methods", r.Header.Get("access-control-request-method"))
		if names := r.Header.Get("access-control-request-headers"); names != "" {
			resp.Header.Set("access-control-allow-headers", names)
		}
		resp.Header.Set("access-control-max-age", preflightAge)
		return resp
	case granted == origins.Any && r.ClientCert != nil && !sameOrigin(r):
		// A browser presents its user's certificate for any page, once the preflight has passed.
		body, _ := synod.Errorf(403, synod.CodeAuthorizationFailed,
			"A page of another origin sent a client certificate. The origin * does not allow that: name the page's origin in app.json.").MarshalJSON()
		return &app.Response{Status: 403, Header: app.Header{{Name: "content-type", Value: "application/json"}}, Body: body}
	}
	return h.Front.Serve(ctx, s, r)
}

// Finish lets the request's page read the response, if its origin is allowed.
func (h *Handler) Finish(r *app.Request, resp *app.Response) *app.Response {
	resp = h.Front.Finish(r, resp)
	granted := h.grant(r)
	if granted == "" {
		return resp
	}
	out := *resp
	out.Header = make(app.Header, 0, len(resp.Header)+4)
	var names []string
	for _, f := range resp.Header {
		switch strings.ToLower(f.Name) {
		case "access-control-allow-origin", "access-control-allow-credentials", "access-control-expose-headers":
		default:
			out.Header, names = append(out.Header, f), append(names, f.Name)
		}
	}
	out.Header = append(out.Header, app.Field{Name: "vary", Value: "origin"})
	out.Header.Set("access-control-allow-origin", granted)
	if granted != origins.Any && ofApplication(r.Path) {
		out.Header.Set("access-control-allow-credentials", "true")
	}
	if len(names) > 0 && !isPreflight(r) {
		out.Header.Set("access-control-expose-headers", strings.Join(names, ", ")) // * does not count with credentials
	}
	return &out
}

// grant returns the request's origin if the application names it, else origins.Any if it names that, else "".
func (h *Handler) grant(r *app.Request) string {
	origin := r.Header.Get("origin")
	if origin == "" || !ofApplication(r.Path) && !verifies(r) {
		return ""
	}
	named := h.origins()
	for _, candidate := range []string{origin, origins.Any} {
		if named[candidate] {
			return candidate
		}
	}
	return ""
}

// origins returns those of the newest application. A resolver returns the same endpoints until their rows
// change, so the rows are parsed once.
func (h *Handler) origins() map[string]bool {
	var endpoints []*app.Endpoint
	if resolver := h.App.Resolver(); resolver != nil {
		tx := h.Store.Begin()
		defer tx.Release()
		var err error
		if endpoints, err = resolver.List(tx); err != nil {
			return nil
		}
	}
	if last := h.last.Load(); last != nil && slices.Equal(last.endpoints, endpoints) {
		return last.origins
	}
	now := &allowed{endpoints: endpoints, origins: map[string]bool{}}
	named := h.App.AllowedOrigins()
	for _, e := range endpoints {
		named = append(named, origins.Of(e.OpenAPI)...)
	}
	for _, origin := range named {
		now.origins[origin] = origins.Check(origin) == nil
	}
	h.last.Store(now)
	return now.origins
}

func isPreflight(r *app.Request) bool {
	return r.Method == "OPTIONS" && r.Header.Get("access-control-request-method") != ""
}

func ofApplication(path string) bool {
	return !strings.HasPrefix(path, "/node/") && !strings.HasPrefix(path, "/gov/")
}

// verifies reports whether a request reads a verifiable path, or is the preflight for that.
func verifies(r *app.Request) bool {
	method := r.Method
	if isPreflight(r) {
		method = r.Header.Get("access-control-request-method")
	}
	return method == "GET" && slices.ContainsFunc(verifiable, func(path string) bool {
		rest, ok := strings.CutPrefix(r.Path, path)
		return ok && (rest == "" || rest[0] == '/')
	})
}

// sameOrigin reports whether the application's own page sends a request.
func sameOrigin(r *app.Request) bool {
	if site := r.Header.Get("sec-fetch-site"); site != "" {
		return site == "same-origin"
	}
	return strings.EqualFold(r.Header.Get("origin"), "https://"+r.Header.Get("host"))
}
