// Package nodeapi serves the endpoints under /node. It only reads the other parts of a node, and
// starts no goroutine.
//
// Each file has the routes of one subject, with their texts and handlers. A handler returns a type
// of package nodewire. /node/api and docs/reference/http.md are made from routes and types.
//
// To add an endpoint:
//
//  1. Declare the type of its response in package nodewire. The CLI and the managed service decode the same type.
//  2. Write the handler in the file of its subject, and add the route at the top of that file. /version in
//     state.go is a short example. api.go calls each file's function with routes.
//  3. Add a line to TestNodeEndpointsRespondOnPrimaryAndFollower, in package node.
//  4. Run make tidy, which writes docs/reference/http.md.
//
// Reading order: api.go, route.go, then the subject that you need.
package nodeapi
