// Package thrown describes an uncaught exception without private data: its type, and its lines in the
// application's sources.
//
// A script can put any text into the name and the stack of an error. So a description has only names and
// lines that the application's public code has too.
//
// A compiled module ends with a comment that maps its lines to those of its sources (lines.go). Nodes
// need no source maps.
package thrown
