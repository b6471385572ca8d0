// Package examples runs the example applications on a real sandbox, and their pages in a
// browser; see harness_test.go.
package examples
