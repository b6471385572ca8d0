// Package series turns the JSON responses of a node into metrics for Prometheus. A node and the
// managed service both use it, so they have the same names, and a metric shows nothing that the
// responses do not show.
//
// What it is not: it measures nothing, and keeps no state.
//
// Invariants:
//
//   - The name and the labels of a released metric change only with an upgrade step.
//   - It also reads the responses of the last release. A value that a response lacks has no sample.
//
// Reading order: series.go, text.go.
package series
