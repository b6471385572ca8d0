// Package memo remembers the results of functions that depend only on their input.
package memo
