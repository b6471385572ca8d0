// Package ledgercmd has the commands of auditors: synod ledger and synod receipt.
//
// The package starts no goroutine.
package ledgercmd
