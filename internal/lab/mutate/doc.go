// Package mutate plants switches in copies of source files, for tests that must fail when a check is off.
// The copies reach the compiler as an overlay, so the product has no such switch.
package mutate
