// Package nodeapi serves the endpoints under /node. It only reads the other parts of a node, and
// starts no goroutine.
//
// Each file has the routes of one subject, with their texts and handlers. A handler returns a type
// of package nodewire. /node/api and docs/reference/http.md are made from routes and types.
//
// Reading order: api.go, route.go, then the subject that you need.
package nodeapi
