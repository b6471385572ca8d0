// Package verify has offline checks. They check whether the results of governance follow
// from signed votes, and describe receipts, ledgers and proposals for people.
//
// Its packages may import node/gov and script, to run a constitution again, and store and
// crypto. Package migrate also reads configurations and tries a recovery.
// Package store/check verifies the integrity of ledger files.
//
// Begin with governance/doc.go.
package verify
