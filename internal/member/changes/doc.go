// Package changes reads what has happened to a service's rules since a member's last visit, and has package
// majority judge it. A keeper does that at each poll, and a person with synod status.
//
// Invariant: a service cannot make the package forget the rows, unless a rule has changed without consent.
// Without rows, less is verified.
//
// The package prints nothing, and starts no goroutine. Reading order: follow.go, mark.go, feed.go, visit.go.
package changes
