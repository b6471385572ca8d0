// Package logs tests that a log which is written, rotated and compressed ends in a ledger with each
// line once, while the importer and the primary are killed. It also tests which entries a file of CSV gives.
package logs
