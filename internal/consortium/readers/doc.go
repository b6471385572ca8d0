// Package readers answers the question who can read a service's private data: which groups of parties
// can open it with their recovery shares, and whether the operator can or ever could.
//
// A Record is built from the writes of all transactions (Record.Apply), or from a node's present
// state (ReadState). Its Answer has the result and all sentences, so that commands and pages agree.
// Where the record lacks something, the answer is Unknown and not No.
//
// Two facts decide what a share opens. Shares stay in the ledger, so new shares of the same ledger
// secret do not revoke earlier ones. And each ledger secret opens all earlier secrets.
//
// The package verifies no signature and no evidence: the caller names its Source, and reports failed
// checks with Record.Doubt. All input is untrusted, and the texts of an Answer are printable. The package
// does no I/O and starts no goroutine. Package ask reads a Record from a node.
//
// Reading order: answer.go, record.go, shares.go, state.go, parties.go, groups.go, operator.go, sealing.go, text.go.
package readers
