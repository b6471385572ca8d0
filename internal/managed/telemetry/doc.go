// Package telemetry reads the logs and the metrics of nodes. It parses log lines, follows them
// across log rotations, and exports them by OTLP. It has the metrics of networks and nodes for
// Prometheus, and the alert rules.
//
// What it is not: it makes no decisions from this data, and stores only the progress of each
// export.
//
// Invariants:
//
//   - A caller gets each line once. A [Cursor] holds the position of the next line, in the
//     newest log file or in a rotated one.
//   - An export resumes after the last lines that the receiver has accepted or permanently
//     rejected. It sends lines again after a temporary error only.
//   - Each read has a maximum size, however much the nodes write.
//
// Reading order: line.go, tail.go, files.go, export.go, otlp.go, metrics.go, scrape.go, alerts.go.
package telemetry
