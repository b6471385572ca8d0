// Package feedspec reads the setting that makes a JavaScript endpoint a change feed. Nodes and
// the build share it.
package feedspec
