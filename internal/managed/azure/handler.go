package azure

import (
	"cmp"
	"net/http"
	"reflect"
	"slices"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// handler serves a route, and has the types and statuses for the OpenAPI document.
type handler struct {
	serve             func(*Server, *call) error
	request, response reflect.Type
	mediaType         string
	statuses          []int
}

// returns makes a handler that sends the result of h as JSON. The status is the first of statuses, unless h
// has chosen another by calling with. If h returns nil, it has responded itself.
func returns[Out any](h func(*Server, *call) (*Out, error), statuses ...int) handler {
	return handler{response: reflect.TypeFor[Out](), statuses: statuses, serve: func(s *Server, c *call) error {
		out, err := h(s, c)
		if err != nil || out == nil {
			return err
		}
		return c.respond(cmp.Or(c.success, statuses[0]), out)
	}}
}

// with sets the status for the result of a handler.
func with[Out any](c *call, status int, out Out) *Out {
	c.success = status
	return &out
}

// noBody makes a handler that responds with one of statuses and headers.
func noBody(h func(*Server, *call) error, statuses ...int) handler {
	return handler{serve: h, statuses: statuses}
}

// ofNetwork makes a handler that responds with what h says about the network of the path.
func ofNetwork[Out any](h func(*Server, *call, model.Network) (*Out, error)) handler {
	return returns(func(s *Server, c *call) (*Out, error) {
		n, err := s.network(c)
		if err != nil {
			return nil, err
		}
		return h(s, c, n)
	}, http.StatusOK)
}

// networkAction makes a handler that starts an operation on the network of the path, which must have been created.
func networkAction(h func(*Server, *call, model.Network) error) handler {
	return actionOn((*Server).createdNetwork, h)
}

// actionOn is networkAction for the networks that find returns.
func actionOn(find func(*Server, *call) (model.Network, error), h func(*Server, *call, model.Network) error) handler {
	return noBody(func(s *Server, c *call) error {
		n, err := find(s, c)
		if err != nil {
			return err
		}
		return h(s, c, n)
	}, http.StatusAccepted)
}

// sends makes a handler that writes a body which is no JSON.
func sends(mediaType string, h func(*Server, *call) error) handler {
	return handler{serve: h, mediaType: mediaType, statuses: []int{http.StatusOK}}
}

// reads declares the type of the request's body. call.decode accepts no other.
func (h handler) reads(body any) handler {
	h.request = reflect.TypeOf(body)
	return h
}

// handlerRights has, by action, the right that a handler checks itself because the path does not name the
// scope. Its route admits any role, so a description made from the route alone would promise too much.
var handlerRights = map[string]model.Right{
	model.NetworkType + "/backups/verify/action":   model.Operate,
	model.NetworkType + "/backups/archive/read":    model.Govern,
	model.NetworkType + "/backups/delete":          model.Delete,
	model.NetworkType + "/cancel/action":           model.Operate,
	model.ProviderName + "/roleAssignments/write":  model.Grant,
	model.ProviderName + "/roleAssignments/delete": model.Grant,
}

// Endpoints describes all routes.
func Endpoints() []api.Endpoint {
	var all []api.Endpoint
	for _, r := range routes {
		h := r.handler
		e := api.Endpoint{
			Method: r.method, Path: "/" + r.path, Query: queries[r.path], Open: r.right == open,
			Request: h.request, Response: h.response, MediaType: h.mediaType, Statuses: h.statuses,
		}
		if !e.Open {
			e.Description = "Action " + r.action + ". " + needs(cmp.Or(handlerRights[r.action], r.right))
		}
		switch r.version {
		case versionNetwork:
			e.Versions = slices.Clone(r.versions())
		case versionAny:
			e.Versions = slices.Clone(versions)
		case versionOwn:
			e.Versions = []string{OwnVersion}
		case versionNone:
		}
		all = append(all, e)
	}
	return all
}
