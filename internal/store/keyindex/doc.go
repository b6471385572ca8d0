// Package keyindex lists for each key the transactions that concern it, with little memory.
//
// It is a log-structured merge tree. An entry is the digest of a key and a sequence number. New entries
// collect in memory. From time to time they become a run: a sorted file that never changes. Eight runs
// of one level are merged into one of the next.
//
// The files are on the host's disk, and last only as long as the process. Each has a random key of its
// own, which stays in memory. Each block is written once, with AES-GCM and its position as the nonce.
// So the host cannot read a block, and cannot replace it by another or an older one. It learns the number
// of entries, and which blocks a search reads. The digests are keyed, so a position says nothing about a key.
//
// A shortage of disk space, descriptors or memory only pauses the index. Any other fault of a file ends it.
//
// Goroutines: one for each level that is being merged. Index.Close ends them.
//
// Reading order: index.go, run.go, merge.go, pause.go.
package keyindex
