// Package httpd serves client interfaces: it listens, limits and closes sessions, and
// implements TLS, HTTP/1.1 and HTTP/2. A Handler receives complete requests. An interface on
// UDP sends each datagram back, as in CCF.
//
// Routing, authentication and retries are in package frontend. Request bodies are held in
// memory; protocol upgrades and compression are not supported. A response can be streamed
// (app.Response.Stream): then one write is in memory at a time, and a client that reads
// nothing for a long time is disconnected.
//
// Invariants:
//   - The limits of Interface bound the memory of each client. They are checked while
//     bytes arrive, never afterwards.
//   - HTTP/1 is refused at its first bad byte. A message that could be framed in
//     two ways is refused, so that nothing can be smuggled past a proxy.
//   - Requests of one HTTP/1 session are served in order, one at a time, on the
//     goroutine of that session.
//   - A Listener that drains or stops announces the end of a session in its last
//     response, or with GOAWAY. It executes no request that follows this response.
//   - A session with a request in progress is never closed for another one. One whose
//     body has stalled can be: its request has not begun.
//   - A session always carries the certificate of its own TLS handshake: there
//     is no resumption.
//   - Nothing is written to standard error. Log lines of libraries go to the given
//     logger at debug level.
//
// A Handler must not panic. A panic in it is a broken invariant of the node and
// ends the process, over either protocol: responding or closing would hide it.
//
// Goroutines: Listener.Serve starts one for each session, ended by the session's
// end; one sweeper that ends idle sessions, ended with Serve; golang.org/x/net/http2
// starts its own within a session, one for each stream. A panic of a stream's
// handler is thrown again on a goroutine of its own, since that library would
// swallow it.
//
// Reading order: httpd.go, listener.go, admit.go, room.go, share.go, tls.go, conn.go, http1.go,
// head.go, field.go, chunk.go, request.go, response.go, stream.go, http2.go,
// echo.go.
package httpd
