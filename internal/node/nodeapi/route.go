package nodeapi

import (
	"encoding/json"
	"fmt"

	"synod/app"
)

// text describes an endpoint in /node/api and in docs/reference/http.md. Hide takes an endpoint out of
// /node/api only. Endpoints that only nodes call have no text.
type text struct {
	summary     string
	description string // statuses and fields that need an explanation
	query       []parameter
}

// parameter is a query parameter. The handler reads it with Context.Query, and not through app.Typed,
// because CCF's errors differ by endpoint. The document shows it as optional.
type parameter struct{ name, description string }

// get declares a GET endpoint that responds with an Out as JSON; see route.
func get[Out any](a *app.App, path string, handler func(*app.Context) (Out, error), t text, policies ...app.Policy) *app.Endpoint {
	return route(a, "GET", path, handler, t, policies...)
}

// route declares an endpoint that responds with an Out as JSON. The schema in /node/api is that of Out.
func route[Out any](a *app.App, method, path string, handler func(*app.Context) (Out, error), t text, policies ...app.Policy) *app.Endpoint {
	typed := func(c *app.Context, _ app.None) (Out, error) { return handler(c) }
	return describe(app.Typed(a, method, path, typed, policies...), t)
}

// describe adds a text to an endpoint. Call it directly for a response that is not JSON, such as a
// file or a redirect.
func describe(e *app.Endpoint, t text) *app.Endpoint {
	operation := map[string]any{"summary": t.summary}
	if t.description != "" {
		operation["description"] = t.description
	}
	var parameters []any
	for _, p := range t.query {
		parameters = append(parameters, map[string]any{
			"in": "query", "name": p.name, "required": false, "description": p.description, "schema": map[string]any{"type": "string"},
		})
	}
	if parameters != nil {
		operation["parameters"] = parameters
	}
	document, err := json.Marshal(operation)
	if err != nil {
		panic(fmt.Sprintf("node: text of %s %s: %v", e.Method, e.Path, err)) // only texts
	}
	return e.Document(string(document))
}

// local lets an endpoint read the tables of the node that got the request: it is never forwarded.
func local(e *app.Endpoint) *app.Endpoint { return e.ReadOnly().Forward(app.ForwardNever) }
