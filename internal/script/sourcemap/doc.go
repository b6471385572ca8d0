// Package sourcemap converts the positions in a script's stack trace. A trace has lines of
// the bundle's modules; the result has lines of the original sources.
//
// The package does not build bundles (see internal/script/bundle), and does not change the
// responses of nodes, whose traces keep CCF's form.
//
// A trace has lines without columns. So each line is converted with the first mapping of
// this line.
package sourcemap
