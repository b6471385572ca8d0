// Package alerts decides when people are told that a network needs them. It follows the rules of
// package telemetry, which are the same as those for Prometheus, and sends notifications.
//
// Invariants:
//
//   - People are told once when an alert begins, and once when it ends, also across restarts.
//   - An alert ends after its rule has not held for a minute. So a value near its limit does not
//     cause many notifications.
//   - Nobody is told of the end of an alert whose begin was silenced.
//
// Reading order: alerts.go, settings.go, delivery.go.
package alerts
