// Package base has small helpers that any layer may use: errors with advice (hint), text files in
// the usual encodings (textfile), secrets that do not print (redact), waits that end with a
// context (ctxtime), and SHA-256 in hex (sha256hex).
//
// Of this module, its packages import only each other.
package base
