//go:build e2e

package verifiers

import (
	"encoding/base64"
	"regexp"
	"strings"
)

func portalRows() []row {
	const pinned = "the browser has pinned the network's key"
	expectations := map[string]string{"Transaction": "2.1", "Claim": "pay 900 EUR"}
	return []row{
		{name: "portal entry", kind: servedEntryKind, run: portalEntry, costly: true, keyless: pinned},
		{name: "portal whole ledger", kind: ledgerKind, run: portalWholeLedger, costly: true, keyless: pinned},
		{name: "verify.html JSON receipt", kind: jsonReceiptKind, run: pageReceipt, costly: true, options: expectations},
		{name: "verify.html COSE receipt", kind: coseReceiptKind, run: pageReceipt, costly: true},
		{name: "verify.html entry", kind: savedEntryKind, run: pageReceipt, costly: true},
		{name: "verify.html ledger", kind: ledgerKind, run: pageLedger, costly: true, options: map[string]string{"Expected transaction": "4.9999"}},
		{name: "verify.html ledger, pruned", kind: prunedKind, run: pageLedger, costly: true},
		{name: "verify.html archive", kind: ledgerKind, run: pageArchive, costly: true},
		{name: "verify.html audit record", kind: recordKind, run: pageRecord, costly: true, audit: true},
	}
}

// browse returns the text of the page's verdict, and the driver's whole reply, if the verdict is "verified".
func (c *cell) browse(request object) (text string, reply any) {
	reply = c.ask("browser", request)
	text = textAt(reply, "text")
	c.output = text
	if c.verdict == verified {
		return text, reply
	}
	if (c.verdict == consistent && saysVerified(text)) || (c.verdict == refused && c.refusalSaysVerified(text)) {
		c.fault("the verdict is %q, but the text says verified", c.verdict)
	}
	return "", nil
}

// fillIn uses a form of verify.html. The empty value of a field is a space, because a field with nothing in it is left out.
func (c *cell) fillIn(tab, button string, fields map[string]string, chosen files) (text string, reply any) {
	if c.option != nil {
		fields[c.option[0]] = c.option[1]
	}
	for label, value := range fields {
		if value == "" && c.column == emptyOption {
			fields[label] = " "
		}
	}
	return c.browse(object{"tab": tab, "button": button, "fields": fields, "files": chosen})
}

// claimNamedKey reads the fingerprint that a page names as the trusted one.
func (c *cell) claimNamedKey(text string) {
	if c.verdict != verified {
		return
	}
	match := regexp.MustCompile(`(?i)fingerprint([0-9a-f]{64})`).FindStringSubmatch(strings.Join(strings.Fields(text), ""))
	if match == nil {
		c.fault("the page does not name the trusted key")
		return
	}
	c.claimTrusted(match[1])
}

func portalEntry(c *cell) {
	id := c.bank.lastPayment().id
	text, reply := c.browse(object{"path": "/portal/networks/bank/ledger/" + id, "responses": c.files, "button": "Fetch and verify the receipt", "part": "[role=dialog]"})
	c.claimNamedKey(text)
	c.claimAll("transaction", transactionPattern, text)
	c.claimAll("contents "+id+" subledger:0", paymentPattern, textAt(reply, "whole"))
}

func (c *cell) claimLedgerResult(text string) {
	c.signed = c.owner.ledger.signedIn(parseLedger(c.files))
	c.claimWhole()
	c.claimNamedKey(text)
	if c.column == honest && c.row.kind == prunedKind && !strings.Contains(text, "rests on the service") {
		c.fault("the page does not say that it relies on the service's record")
	}
	c.claimAll("entries", `(?m)^(\d+) entries`, text)
	c.claimAll("signature", `valid up to (\d+\.\d+)`, text)
}

func portalWholeLedger(c *cell) {
	responses := files{}
	var chunks []object
	for _, f := range parseLedger(c.files) {
		responses["/chunks/"+f.name] = c.files[f.name]
		chunks = append(chunks, object{
			"file": f.name, "first": f.first(), "last": f.last(), "size_bytes": len(c.files[f.name]), "committed": strings.Contains(f.name, ".committed"),
		})
	}
	responses["v1/networks/bank/ledger"] = encode(object{"chunks": chunks, "rows": []any{}})
	text, _ := c.browse(object{"path": "/portal/networks/bank/ledger", "responses": responses, "button": "Verify the whole ledger", "part": "main"})
	c.claimLedgerResult(text)
}

func pageReceipt(c *cell) {
	receipt := string(c.data)
	if c.row.kind == coseReceiptKind {
		receipt = base64.StdEncoding.EncodeToString(c.data)
	}
	text, _ := c.fillIn("A receipt", "Verify", map[string]string{"Receipt": receipt, "Service certificate": c.key.text}, files{})
	c.claimNamedKey(text)
	c.claimAll("transaction", transactionPattern, text)
	c.claimAll("contents", `(?s)Transaction (\d+\.\d+).*\nCollection\s+(\S+).*?(pay [^\n]*)`, text)
	c.claimAll("root", `\b([0-9a-f]{64}), over \d+ sibling`, text)
}

func pageArchive(c *cell) {
	text, _ := c.fillIn("A ledger", "Verify", map[string]string{"Service certificate": c.key.text}, files{"backup.tar": c.ledgerTar()})
	c.claimLedgerResult(text)
}

func pageLedger(c *cell) {
	text, reply := c.fillIn("A ledger", "Verify", map[string]string{"Service certificate": c.key.text}, c.files)
	c.claimLedgerResult(text)
	if c.column == honest && len(listAt(reply, "rows")) == 0 {
		c.fault("the test finds no rows on the page")
	}
	for _, id := range listAt(reply, "rows") {
		c.claim("transaction", id)
	}
}

var signedVote = regexp.MustCompile(`(?m)^(For|Against)\s+([0-9a-f]{12})(.*)`)

func pageRecord(c *cell) {
	if len(c.key.listed) > 1 {
		c.want = refused // the field takes one fingerprint
	}
	text, _ := c.fillIn("A service", "Audit", map[string]string{"Fingerprint": c.key.fingerprints()}, files{"record.json": c.data})
	c.claimNamedKey(text)
	c.claimAll("endorsed", endorsementPattern, c.output)
	for _, proposal := range strings.Split(c.output, "\nProposal ")[1:] {
		for _, vote := range signedVote.FindAllStringSubmatch(proposal, -1) {
			// Nothing ties a member in a record to the service. But a side that is called signed must be the ballot's.
			if vote[1] == "Against" && !strings.Contains(vote[3], "unsigned") {
				c.fault("it shows a signed vote against, which no member has cast")
			}
			if saysVerified(vote[3]) {
				c.claim("vote", proposal[:12], vote[2], vote[1] == "For")
			}
		}
	}
}
