// Package history keeps measurements of networks and their nodes for 30 days.
//
// Each network has one file of a bounded size. It has the measurements in steps of 10 seconds for
// the last two hours, of one minute for the last day, and of ten minutes for the last 31 days.
//
// What it is not: it makes no decisions from this data.
//
// Invariants:
//
//   - A network's file has at most columnsMax columns. With three nodes it has 1.7 MB.
//   - Each record has a checksum. A record that a crash has damaged is a gap, and no error.
//   - A file that is no history is put aside, and a new one begins. The server never stops for it.
//   - Time without a measurement never counts as available.
//   - Values are stored with an error below 0.04 %.
//
// Goroutines: [Recorder.Run] starts one for each network at a time, up to a limit. Several goroutines
// may use a [Store].
//
// Reading order: record.go, store.go, read.go, availability.go, sizes.go, recorder.go.
package history
