// Package backoff computes the pauses between the attempts of a retry or a poll. They double up to a
// limit, so that a short fault costs little time and a long one causes little load.
//
// A caller that counts its attempts uses [Pause], and one that keeps its last pause uses [Next].
// Package ctxtime does the waiting.
package backoff
