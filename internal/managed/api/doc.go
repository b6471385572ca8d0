// Package api has the wire types of the management API. The server (package azure), the portal's views,
// package armclient and the command line all use them. Types that are stored as they are sent, such as
// conditions and incidents, are in package model.
//
// docs/reference/management-api.json is generated from these types and the routes, and the portal's
// TypeScript types from that document. Three struct tags are for it: enum lists the values of a string or
// the keys of a map, null marks a list or map that may be null, and optional a key that requests may omit.
//
// The order of fields is the order of keys in responses.
//
// Reading order: network.go, operation.go, access.go, error.go, endpoint.go.
package api
