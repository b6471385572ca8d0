package portal

import (
	"context"
	"net/http"
	"slices"

	"synod/internal/managed/model"
)

// A personal portal runs on a member's own machine, without a server. Its listener admits only one account, so nobody
// signs in. It keeps nothing when it ends, so it changes nothing but the service, by what the member signs.

// personalWrites are the routes that a personal portal serves besides reads. All others are refused, also new ones.
var personalWrites = []string{
	nodeRoute,
	"POST /portal/v1/tickets",
	"POST /portal/v1/networks/{name}/margins",
	"POST /portal/v1/networks/{name}/governance/preview",
	"POST /portal/v1/networks/{name}/tunnels",
	"POST /portal/v1/networks/{name}/tunnels/{id}",
	"DELETE /portal/v1/networks/{name}/tunnels/{id}",
}

var errNeedsServer = &problem{http.StatusForbidden, "NeedsServer", "Needs a server. This portal runs without one."}

// needsServer reports whether a personal portal has to refuse a request.
func (p *Portal) needsServer(r *http.Request) bool {
	if !p.c.Personal || r.Method == http.MethodGet || r.Method == http.MethodHead {
		return false
	}
	_, route := p.mux.Handler(r)
	return !slices.Contains(personalWrites, route)
}

// personalSession is the session of every request to a personal portal.
func (p *Portal) personalSession(ctx context.Context) (session, error) {
	who, err := p.c.ARM.Token(ctx, p.c.Token)
	return session{ID: "personal", Until: p.c.Now().Add(sessionLife).UTC(), who: who, stored: model.Session{Name: "This machine"}}, err
}

// refusals returns the rights that the session's user lacks at a scope, each with the reason.
func (p *Portal) refusals(ctx context.Context, scope string) (map[model.Right]string, error) {
	if p.c.Personal {
		why := errNeedsServer.message
		return map[model.Right]string{model.Operate: why, model.Write: why, model.Delete: why, model.Grant: why}, nil
	}
	return p.c.ARM.Refusals(ctx, sessionIn(ctx).who, scope)
}
