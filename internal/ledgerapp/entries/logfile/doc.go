// Package logfile cuts the files that people and programs write into records: lines of text or JSON,
// rows of CSV, and the elements of a JSON array.
//
// It reads a file once, as a stream, and holds one record at a time, or the first rows of a table.
// A bad record does not end the reading, and one that is still being written is told apart from a bad one.
//
// The package starts no goroutine.
package logfile
