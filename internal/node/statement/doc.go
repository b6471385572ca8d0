// Package statement verifies transparent statements about a node's host data (SCITT; CCF:
// doc/operations/code_upgrade.rst, src/node/quote.cpp).
//
// An issuer signs the host data as a COSE_Sign1 message, and registers that in the service. With
// the service's receipts in its unprotected header, the message is a transparent statement.
// Anybody can be an issuer: the members' node join policy decides which ones count.
//
// The package has no state and starts no goroutine.
package statement
