//go:build e2e

package verifiers

import (
	"bytes"
	"strings"

	"synod/internal/lab/testkit"
)

func receiptRows() []row {
	expectations := map[string]string{
		"--tx": "2.1", "--claim": "pay 900 EUR", "--claim-digest": digest(nil),
		"--claim-file": testkit.Repo("go.mod"), "--entry": testkit.Repo("go.mod"), "--endorsements": "",
	}
	return []row{
		{name: "receipt verify, JSON", kind: jsonReceiptKind, run: receiptVerify, options: expectations},
		{name: "receipt verify, COSE", kind: coseReceiptKind, run: receiptVerify, options: expectations},
		{name: "receipt verify-root", kind: rootKind, run: rootVerify, options: map[string]string{"--proof": ""}},
		{name: "receipt verify-fork", kind: forkKind, run: forkVerify},
		{name: "entry verify, receipt", kind: savedEntryKind, run: entryVerify},
		{name: "entry verify, export", kind: exportKind, run: exportVerify},
		{name: "entry verify, metadata", kind: metadataKind, run: metadataVerify},
		{name: "entry verify, hidden", kind: hiddenKind, run: hiddenVerify},
		{name: "entry verify, complete export", kind: completeKind, run: completeVerify},
		{name: "entry verify-file", kind: notarizedKind, run: fileVerify, options: map[string]string{"--salt": ""}},
	}
}

const transactionPattern = `(?i)transaction (\d+\.\d+)`

// claimReceipt reads a verified receipt. One that names no transaction must not show claims.
func (c *cell) claimReceipt(value any) {
	id, claims := textAt(value, "transaction_id"), textAt(value, "claims_digest")
	if strings.Trim(id+claims, "0.") != "" {
		c.claim("claims", id, claims)
	}
	if writeSet := textAt(value, "write_set_digest"); strings.Trim(writeSet, "0") != "" {
		c.claim("write set", id, writeSet)
	}
	if hash := textAt(value, "hash_in_tree"); hash != "" {
		c.claim("leaf", hash)
	}
	if node := textAt(value, "node_id"); node != "" {
		c.claim("node", node)
	}
	if root := textAt(value, "root"); root != "" {
		c.claim("root", root)
	}
}

func (c *cell) claimRoot(root any) {
	c.claim("root", at(root, "root"), "of", at(root, "transaction_id"))
}

func (c *cell) claimFork(fork any) {
	c.claim("fork", at(fork, "older", "root"), at(fork, "newer", "root"))
}

func (c *cell) claimContents(entry any) {
	c.claim("contents", at(entry, "transactionId"), at(entry, "collectionId"), at(entry, "contents"))
}

func receiptVerify(c *cell) {
	text, value := c.verify("receipt", "verify", c.file("receipt", c.data))
	c.claimAll("transaction", transactionPattern, text)
	c.claimReceipt(value)
}

func rootVerify(c *cell) {
	_, value := c.verify("receipt", "verify-root", c.file("older.json", encode(c.olderRoot())), c.file("newer.json", c.data))
	c.claimWhole()
	if c.verdict == verified {
		c.claimRoot(at(value, "root"))
	}
}

func forkVerify(c *cell) {
	_, value := c.verify("receipt", "verify-fork", c.file("fork.json", c.data))
	if c.verdict == verified {
		c.claimFork(object{"older": at(value, "older"), "newer": at(value, "root")})
	}
}

func entryVerify(c *cell) {
	_, value := c.verify("entry", "verify", c.file("receipt.json", c.data))
	if at(value, "entry") != nil {
		c.claimContents(at(value, "entry"))
	}
}

// exportVerify vouches for the file, so each line counts as another program would read it.
func exportVerify(c *cell) {
	c.verify("entry", "verify", c.file("export.jsonl", c.data))
	c.claimWhole()
	if c.verdict != verified {
		return
	}
	for line := range bytes.Lines(c.data) {
		entry := decode(line)
		if at(entry, "contents") != nil && at(entry, "collectionId") != nil && at(entry, "transactionId") != nil {
			c.claimContents(entry)
		}
	}
}
