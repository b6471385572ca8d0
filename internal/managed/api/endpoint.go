package api

import "reflect"

// Endpoint describes a route for the OpenAPI document.
type Endpoint struct {
	Method, Path string
	Description  string
	Query        []string // names of the optional query parameters
	Versions     []string // examples of the required api-version; nil if none is required
	Open         bool     // without authentication

	Request, Response reflect.Type // of the JSON bodies; nil if there is none
	MediaType         string       // of a response that is not JSON
	Statuses          []int        // of success; the first is the usual one
}
