package nodewire

import "synod"

// GovernancePage is the response to GET /node/governance: the committed transactions of governance after a transaction.
type GovernancePage struct {
	// After is the transaction after which the page begins. It is nil for the beginning of the ledger, and if the node has
	// not committed that transaction. Such a page is empty.
	After *LedgerPlace `json:"after,omitempty"`
	// Complete says that the page reaches the node's commit. Otherwise the next one begins after UpTo.
	Complete     bool                    `json:"complete"`
	Transactions []GovernanceTransaction `json:"transactions"`
	UpTo         *LedgerPlace            `json:"up_to,omitempty"` // nil if the page covers nothing
}

// LedgerPlace names an entry. Its digest shows a reader whether the ledger is still the same, as after a restore.
// The digest is empty if the node has dropped the entry, below the horizon.
type LedgerPlace struct {
	TxID           synod.TxID `json:"transaction_id"`
	WriteSetDigest []byte     `json:"write_set_digest"`
}

// GovernanceTransaction has the writes of one transaction to the tables of governance.
type GovernanceTransaction struct {
	TxID   synod.TxID        `json:"transaction_id"`
	Tables []GovernanceTable `json:"tables"`
}

// GovernanceTable has the writes to one table.
type GovernanceTable struct {
	Deleted [][]byte        `json:"deleted,omitempty"`
	Name    []byte          `json:"name"` // a constitution can choose any bytes
	Written []GovernanceRow `json:"written,omitempty"`
}

// GovernanceRow is a key with its new value.
type GovernanceRow struct {
	Key   []byte `json:"key"`
	Value []byte `json:"value"`
}
