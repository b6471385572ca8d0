// Package launch defines what the host gives a machine of the measured image, and what it gets back.
//
// A node's configuration has three owners there:
//   - The launch document is equal for all nodes. The evidence has its digest, so members approve it.
//   - The node's values differ between nodes. Nothing covers them, so only listed keys are accepted.
//   - The init chooses all paths, and sets the document's digest.
//
// Split divides a configuration, and Merge puts one together. Values with the key seat describe no
// single node: the init derives the values of each node from them.
//
// Invariants:
//   - Each key has one owner. The values cannot replace a key of the document.
//   - A configuration that Merge returns has passed config.Parse without findings. All its paths
//     are below DataDir, InputDir or OutputDir.
//
// The package does no I/O and starts no goroutine.
//
// Reading order: launch.go, keys.go, merge.go, seat.go, split.go, ip.go, time.go.
package launch
