// Package app is the SDK for applications in Go. An application declares endpoints with
// their authentication policies, reads and writes maps, and responds to requests. JavaScript
// bundles, /gov and /node are an [App] too.
//
// To start a node with an application, use synod/serve. To test it, use synod/app/apptest.
//
// A handler runs once for each attempt to commit its transaction. It can run several times
// for one request, so it must not keep state outside the transaction. A [Context] belongs to
// the goroutine that runs the handler.
//
// Reading order: app.go, endpoint.go, typed_endpoint.go, policy.go, context.go,
// request.go, node.go, tx.go, typed.go, single.go, schema.go, json.go, members.go.
package app
