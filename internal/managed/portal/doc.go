// Package portal serves the browser portal of the managed service: its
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
// The files are built from the top-level directory portal, and are compressed. Package dist
// embeds them, and the caller passes them in [Config.Files].
//
// Goroutines: one per open event stream, the request's own; a LocalServer starts one that serves.
//
// Reading order: portal.go, route.go, body.go, session.go, ticket.go, static.go, views.go, node.go, events.go,
// ledger.go, files.go, logs.go, tables.go, requests.go, outsider.go;
// local.go, local_server.go and binding.go for a server elsewhere; personal.go for none.
package portal
