// Package peer connects the nodes of a service with TLS 1.3 and certificates on both sides.
// A link carries raft's messages, which have no responses, and calls, which have responses.
//
// The package does not know raft, the content of requests or the table of nodes. It
// delivers bytes to another node or loses them. It never sends anything twice.
//
// Authentication: a peer must show the key of a node that Config.Peer knows, in a
// certificate that the service signed. Names and validity dates are ignored, as in CCF
// (src/node/channels.h): a node with an expired certificate must still reach the primary,
// which renews it. TLS sessions are not resumed; each connection makes a full handshake.
//
// A node dials one connection to each peer. It sends its messages and calls on this
// connection, and receives the responses to its calls there. Messages and calls of the peer
// arrive on the connection that the peer dialled. docs/reference/formats/peer.md describes the
// format.
//
// Invariants:
//   - Send never blocks. The queue for a peer that does not read is limited in messages
//     and in bytes.
//   - A frame's length is checked before any of it is stored, and the number of large
//     frames received at once is limited.
//   - Messages of one connection arrive in the order of Send. Messages are missing only if
//     Send or Config.Unreachable reported it.
//   - An error of Call says whether the peer can have seen the request.
//   - A connection without traffic for idleTimeout is closed.
//
// Goroutines: for each peer, one dials and writes, and another reads the responses while it
// is connected. For each accepted connection there is one, and another that sends
// keep-alives. Each call that is being served has one. Close stops all of them and waits.
//
// Reading order: links.go, trust.go, frame.go, wire.go, queue.go, link.go, converse.go,
// calls.go, accept.go, inbound.go, throttle.go.
package peer
