package portal

import (
	"encoding/json"
	"maps"
	"net/http"
	"reflect"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// handler serves a route, and has its description for the OpenAPI document.
type handler struct {
	serve func(http.ResponseWriter, *http.Request) error
	api.Endpoint
}

// returns makes a handler that sends the result of h as JSON. If h returns nil, it has responded itself.
func returns[Out any](h func(http.ResponseWriter, *http.Request) (*Out, error)) handler {
	return handler{func(w http.ResponseWriter, r *http.Request) error {
		out, err := h(w, r)
		if err != nil || out == nil {
			return err
		}
		return respond(w, out)
	}, api.Endpoint{Response: reflect.TypeFor[Out](), Statuses: []int{http.StatusOK}}}
}

// ofNetwork is returns for a route with a network's name in its path. The user must be allowed to read the network.
func ofNetwork[Out any](p *Portal, h func(http.ResponseWriter, *http.Request, model.Network) (*Out, error)) handler {
	return returns(func(w http.ResponseWriter, r *http.Request) (*Out, error) {
		n, err := p.named(r.Context(), r.PathValue("name"))
		if err != nil {
			return nil, err
		}
		return h(w, r, n)
	})
}

// streams makes a handler that writes a body of a media type itself.
func streams(mediaType string, h func(http.ResponseWriter, *http.Request) error) handler {
	return handler{h, api.Endpoint{MediaType: mediaType, Statuses: []int{http.StatusOK}}}
}

// noContent makes a handler that responds with status 204.
func noContent(h func(http.ResponseWriter, *http.Request) error) handler {
	return handler{h, api.Endpoint{Statuses: []int{http.StatusNoContent}}}
}

// reads declares the type of the request's body.
func (h handler) reads(body any) handler {
	h.Request = reflect.TypeOf(body)
	return h
}

// withQuery declares the query parameters.
func (h handler) withQuery(names ...string) handler {
	h.Query = names
	return h
}

// openRoutes need no session.
func (p *Portal) openRoutes() map[string]handler {
	all := map[string]handler{
		"GET /portal/v1/session":      returns(p.session),
		"POST /portal/v1/session":     returns(p.signIn).reads(credentials{}),
		"DELETE /portal/v1/session":   noContent(p.signOut),
		"POST /portal/v1/codes":       returns(p.makeCode),
		"GET " + challengePath:        returns(p.challenge),
		"POST /portal/v1/invitation":  returns(p.invitation).reads(invitationSecret{}),
		"GET /portal/v1/ways":         returns(p.ways),
		"POST /portal/v1/attempts":    returns(p.attempt).withQuery("account"),
		"GET /portal/v1/audit-record": streams("application/json", p.auditRecord).withQuery("address"),

		"POST /portal/v1/key-codes":       returns(p.makeKeyCode).reads(acceptance{}),
		"POST /portal/v1/invitation/keys": noContent(p.acceptPublicKeys).reads(publicAcceptance{}),
	}
	maps.Copy(all, p.subscriptionRoutes())
	return all
}

// sessionRoutes need a session.
func (p *Portal) sessionRoutes() map[string]handler {
	const network = "/portal/v1/networks/{name}"
	all := map[string]handler{
		"GET /portal/v1/summary":          returns(p.summary),
		"GET /portal/v1/operations/{id}":  returns(p.operation),
		"POST /portal/v1/tickets":         returns(p.makeTicket).reads(ticketRequest{}),
		"GET /portal/v1/sessions":         returns(p.sessions),
		"DELETE /portal/v1/sessions/{id}": noContent(p.endSession),

		"POST /portal/v1/invitation/accept": noContent(p.accept).reads(acceptance{}),
		"GET /portal/v1/activity":           returns(p.activity).withQuery("before", "target"),
		"GET /portal/v1/events":             streams("text/event-stream", p.events),
		"GET /portal/v1/alerts":             returns(p.alertsOf),

		"GET " + network:                      ofNetwork(p, p.network),
		"GET " + network + "/operations":      ofNetwork(p, p.operationsOf),
		"GET " + network + "/backups":         ofNetwork(p, p.backups),
		"GET " + network + "/backups/{share}": streams("application/x-tar", p.downloadBackup),
		"GET " + network + "/ledger":          ofNetwork(p, p.ledger).withQuery("before"),
		"GET " + network + "/ledger/{seqno}":  ofNetwork(p, p.ledgerEntry),
		"GET " + network + "/chunks/{file}":   streams("application/octet-stream", p.chunk),
		"GET " + network + "/logs":            ofNetwork(p, p.logs).withQuery("node", "after"),
		"GET " + network + "/metrics":         ofNetwork(p, p.measurements).withQuery("from", "to", "points", "nodes"),
		"GET " + network + "/releases":        ofNetwork(p, p.releases),
		"GET " + network + "/who-can-read":    ofNetwork(p, p.whoCanRead),
		"GET " + network + "/tasks":           ofNetwork(p, p.tasks),

		"GET /portal/v1/margins":       returns(foundingMargins).withQuery("founders", "holders"),
		"GET " + network + "/margins":  ofNetwork(p, p.presentMargins).withQuery("invited", "recovery"),
		"POST " + network + "/margins": ofNetwork(p, p.proposedMargins).reads(json.RawMessage{}),

		"GET " + network + "/governance":              returns(p.governance).withQuery("before", "fold", "state", "text"),
		"GET " + network + "/governance/export":       streams("*/*", p.exportGovernance).withQuery("format", "proposal"),
		"GET " + network + "/governance/names":        returns(p.knownNames),
		"GET " + network + "/governance/votes":        ofNetwork(p, p.openVotes),
		"GET " + network + "/governance/{id}":         returns(p.proposalHistory),
		"GET " + network + "/governance/{id}/preview": ofNetwork(p, p.previewOf),
		"POST " + network + "/governance/preview":     ofNetwork(p, p.previewDraft).reads(json.RawMessage{}),

		"GET " + network + "/tables":          browsing(p, p.tableRows).withQuery("at", "table", "contains", "after"),
		"GET " + network + "/tables/history":  browsing(p, p.rowHistory).withQuery("row"),
		"GET " + network + "/versions":        browsing(p, versions),
		"GET " + network + "/versions/bundle": browsing(p, bundleAt).withQuery("at"),
		"GET " + network + "/requests":        ofNetwork(p, p.requests),
		"POST " + network + "/tunnels":        ofNetwork(p, p.openTunnel),
		"POST " + network + "/tunnels/{id}":   returns(p.exchange).reads(tunnelBytes{}),
		"DELETE " + network + "/tunnels/{id}": noContent(p.closeTunnel),
	}
	maps.Copy(all, p.alertRoutes())
	return all
}

// nodeRoute passes requests on to a node.
const nodeRoute = "/portal/v1/networks/{name}/node/{which}/{path...}"

func (p *Portal) addRoutes() {
	for pattern, h := range p.openRoutes() {
		p.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if err := h.serve(w, r); err != nil {
				p.failed(w, r, err)
			}
		})
	}
	for pattern, h := range p.sessionRoutes() {
		p.mux.HandleFunc(pattern, p.signedIn(h.serve))
	}
	// The OpenAPI document does not have the proxies and the pages.
	p.mux.HandleFunc(nodeRoute, p.signedIn(p.node))
	p.mux.HandleFunc("/portal/v1/arm/{path...}", p.signedIn(p.arm))
	p.mux.HandleFunc("/portal/v1/", func(w http.ResponseWriter, _ *http.Request) { fail(w, errNoSuchPage) })
	p.mux.HandleFunc("/portal/", p.static)
	p.mux.HandleFunc("GET /id/", p.resource)
	p.mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/portal/", http.StatusFound) })
}
