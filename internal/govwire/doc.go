// Package govwire has the paths of /gov, and the types into which callers decode its responses. Nothing here does
// I/O, or decides whom to believe: a decoded response is only the service's word.
//
// A field of the wrong type fails the whole response, so all callers agree on whether it is valid. A missing field is
// zero, because CCF and the last release lack some. What members choose freely stays raw JSON, so that no member can
// make a list unreadable.
//
// WebAssembly links this package, so it must not import net/http. The node has its own types, in node/gov.
//
// Reading order: path.go, member.go, service.go, proposal.go, read.go. For rows of the ledger, see proposals/doc.go.
package govwire
