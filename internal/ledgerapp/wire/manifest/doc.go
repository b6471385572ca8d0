// Package manifest has the statement by which a ledger vouches that an export is complete.
// docs/reference/formats/export.md specifies it.
package manifest
