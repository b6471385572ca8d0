package harness

import (
	"encoding/hex"
	"encoding/json"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit"
	"synod/receipt"
)

// Transaction is a part of a line of synod ledger export.
type Transaction struct {
	ID        synod.TxID `json:"transaction_id"`
	Digest    string     `json:"write_set_digest"`
	Signed    bool       `json:"signed"`
	Signature bool       `json:"signature"`
}

// Transactions returns those of a ledger's directory or of a backup, except for signatures.
func Transactions(t testing.TB, ledger string) (all []Transaction) {
	t.Helper()
	for line := range strings.Lines(In(".").Run(t, Bin("synod"), "ledger", "export", ledger, "--consistency-only")) {
		var tx Transaction
		testkit.NoError(t, json.Unmarshal([]byte(line), &tx))
		if !tx.Signature {
			all = append(all, tx)
		}
	}
	return all
}

// RequireReceipts demands a receipt for each signed transaction of a ledger's directory or of a backup. Each
// receipt must verify with the client's service, and prove the very entry that those files have.
func RequireReceipts(t testing.TB, cl *client.Client, ledger string) {
	t.Helper()
	count := 0
	for _, tx := range Transactions(t, ledger) {
		if !tx.Signed {
			continue
		}
		digest := [32]byte(testkit.Must(hex.DecodeString(tx.Digest)))
		_, err := cl.Receipt(t.Context(), tx.ID, receipt.Options{WriteSetDigest: &digest})
		if err != nil {
			t.Fatalf("the receipt of %s: %v", tx.ID, err)
		}
		count++
	}
	if count == 0 {
		t.Fatalf("%s has no signed transaction", ledger)
	}
	t.Logf("verified the receipts of %d transactions", count)
}
