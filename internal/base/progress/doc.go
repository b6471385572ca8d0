// Package progress tells how far long work has come, and ends work that no longer advances.
//
// The work makes a [Meter] for each step. Whoever has started the work listens through the context,
// so the functions between the two need no parameter for it.
package progress
