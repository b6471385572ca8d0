//go:build e2e

package verifiers

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
)

var servedEntryKind = &kind{inputs: servedEntryInputs}

// servedEntryInputs are the server's responses for the page of bank's last payment, by the end of their paths:
// its own reading of the entry, the ledger file, and the receipt.
func servedEntryInputs(w *world, random *rand.Rand) []input {
	own, foreign := w.bank.lastPayment(), w.other.lastPayment()
	bytesOfPayment := func(s *service, p payment) entry { return s.ledger.entries()[seqnoOf(p.id)-1] }
	served := func(e entry, receipt []byte) files {
		parts := at(decode(receipt), "leaf_components")
		claims := hex.EncodeToString(e[claimsAt : claimsAt+sha256.Size])
		written := object{"key": "subledger:0", "value": string(regexp.MustCompile(paymentPattern).Find(e))}
		reading := object{
			"transaction_id": own.id, "file": "ledger_1", "offset": 0, "size_bytes": len(e),
			"claims_digest": claims, "write_set_digest": digest(e), "leaf": leafOf(digest(e), textAt(parts, "commit_evidence"), claims),
			"tables": []json.RawMessage{fmt.Appendf(nil, `{"name":%q,"writes":[%s],"removes":[]}`, paymentsTable, encode(written))},
		}
		return files{fmt.Sprint("/ledger/", seqnoOf(own.id)): encode(reading), "/chunks/ledger_1": e, "/node/receipt": receipt}
	}
	e, earlier := bytesOfPayment(w.bank, own), w.bank.payments[1]
	misread := served(forge(e), own.json)
	misread["/chunks/ledger_1"] = e
	list := []input{
		{column: honest, name: "from the server", owner: w.bank, files: files{}},
		{column: honest, name: "from the test", files: served(e, own.json)},
		{column: anotherService, name: "its entry and its receipt", owner: w.other, files: served(bytesOfPayment(w.other, foreign), foreign.json)},
		{column: unsignedEnd, name: "one more write", files: served(e.withTables(e.tables(), forge(e.tables())), own.json)},
		{column: changed, name: "the server's reading", files: misread, want: refused},
		{column: changed, name: "the entry", files: served(forge(e), own.json)},
		{column: reordered, name: "the receipt of an earlier payment", files: served(e, earlier.json), want: refused},
		{column: renamed, name: "an earlier payment with its receipt", files: served(bytesOfPayment(w.bank, earlier), earlier.json)},
	}
	for _, in := range w.jsonAlterations(own.json, foreign.json, random) {
		in.name, in.files = "the receipt, "+in.name, served(e, own.json)
		in.files["/node/receipt"] = in.data
		list = append(list, in)
	}
	return list
}
