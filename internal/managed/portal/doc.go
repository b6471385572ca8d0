// Package portal serves the browser portal of the managed service: its embedded
// files, sessions for browsers, a small API of views, and a proxy to the nodes of a
// network. A page cannot reach nodes directly, because browsers do not trust the
// certificate of a service.
//
// Invariants:
//
//   - The portal never has members' keys. Members sign in the browser, and the portal
//     forwards the signed messages unchanged. It adds no rights of its own to them.
//   - Calls of applications pass only encrypted, through a tunnel (tunnel.go).
//   - A session is a bearer token, encrypted in a cookie with the server's key. The ARM
//     API checks the token at each request. Sessions survive a restart of the server.
//     The store keeps only the sessions that users have ended, so that copies of their
//     cookies are useless. A cookie is valid only with a key that the page keeps,
//     because browsers send a cookie to every port of its host.
//   - Requests from pages of other sites are refused. A request that changes something
//     needs the portal's own origin and a content type that no form can send.
//   - The audit log has each signed message that was forwarded, without its content.
//   - Forwarded bodies have a size limit and are never logged.
//
// Vite builds the files from the top-level directory portal into dist and compresses them;
// only the compressed form is embedded. A build with the tag noportal has no files. A
// build without them serves a page that explains how to add them.
//
// Goroutines: one per open event stream, the request's own; a LocalServer starts one that serves.
//
// Reading order: portal.go, route.go, body.go, session.go, ticket.go, static.go, views.go, node.go, events.go,
// ledger.go, files.go, logs.go, tables.go, requests.go, outsider.go;
// local.go, local_server.go and binding.go for a server elsewhere.
package portal
