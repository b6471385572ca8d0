// Package anchors keeps a member's anchors in the user's state directory, one file for each
// service. An anchor is the newest transaction that the member's commands or monitor have seen.
// With it, the check of a disaster recovery detects a truncated ledger. A saved anchor goes back only
// if the member accepts a loss.
//
// The package starts no goroutine.
package anchors
