// Package clock measures the offset of a machine's clock with Network Time Security (NTS, RFC 8915).
// It does not set the clock. The host controls the network, and the clock may be wrong by years.
//
// Invariants:
//   - Only authenticated responses count. There is no plain NTP.
//   - A server's certificate is valid at the time that the server tells.
//   - More than half of the named servers agree, so a host that blocks some cannot choose a minority.
//   - Each measurement ends in a bounded time.
//
// Measure starts one goroutine for each server, and waits for them.
//
// Reading order: clock.go, server.go.
package clock
