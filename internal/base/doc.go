// Package base has small helpers that any layer may use, such as errors with advice (hint), text files
// in the usual encodings (textfile) and secrets that do not print (redact).
//
// Of this module, its packages import only each other.
package base
