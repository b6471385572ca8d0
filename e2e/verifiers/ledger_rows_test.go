//go:build e2e

package verifiers

import (
	"archive/tar"
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func ledgerRows() []row {
	return []row{
		{name: "ledger verify", kind: ledgerKind, run: ledgerVerify, options: map[string]string{"--contains": "4.9999", "--checkpoint": ""}},
		{name: "ledger verify --governance", kind: ledgerKind, run: ledgerGovernance, costly: true},
		{name: "ledger verify --checkpoint", kind: ledgerKind, run: ledgerCheckpoint},
		{name: "ledger verify, of an archive", kind: ledgerKind, run: ledgerArchive, costly: true},
		{name: "ledger export", kind: ledgerKind, run: ledgerExport},
		{name: "ledger show", kind: ledgerKind, run: ledgerShow},
		{name: "ledger download", kind: ledgerKind, run: ledgerDownload},
		{name: "ledger verify, pruned", kind: prunedKind, run: ledgerVerify},
		{name: "ledger verify --governance, pruned", kind: prunedKind, run: ledgerGovernance, costly: true},
		{name: "ledger export, pruned", kind: prunedKind, run: ledgerExport},
		{name: "proposal diff --ledger", kind: ledgerKind, run: proposalDiff},
		{name: "app rollback --list", kind: ledgerKind, run: appHistory},
		{name: "app rollback --out", kind: ledgerKind, run: appRollback, options: map[string]string{"--to": "4.9999"}},
	}
}

// ledgerDir writes the input's ledger, and tells the oracle how far it is signed.
func (c *cell) ledgerDir() string {
	c.signed = c.owner.ledger.signedIn(parseLedger(c.files))
	return c.files.writeTo(c.dir, "ledger")
}

// claimSummary reads the result of synod ledger verify.
func (c *cell) claimSummary(text string, value any) {
	if c.verdict != verified {
		return
	}
	c.claimAll("entries", `(?m)^verified\b.*?\b(\d+) entr`, text)
	c.claim("signature", at(value, "good"))
	for _, s := range listAt(value, "services") {
		c.claim("key", at(s, "key_id"))
	}
	isPruned := strings.Contains(text, "retention has removed")
	if isPruned != (at(value, "pruned") != nil) || (c.column == honest && isPruned != (c.row.kind == prunedKind)) {
		c.fault("text and JSON do not both say whether they rely on the service's record")
	}
	if at(value, "last") != at(value, "good") && !strings.Contains(text, "unsigned") {
		c.fault("the text does not mention the unsigned entries")
	}
}

func ledgerVerify(c *cell) {
	c.claimSummary(c.verify("ledger", "verify", c.ledgerDir()))
	c.claimWhole()
	// The forecast of a recovery names the gap too, so the rest of the output does not count.
	if c.gap != "" && !regexp.MustCompile(`(?m)^synod: .*`+c.gap).MatchString(c.output) {
		c.fault("the error does not name the gap %s", c.gap)
	}
}

// tarOf returns an archive with all that is in a directory.
func tarOf(dir string) []byte {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	check(w.AddFS(os.DirFS(dir)))
	check(w.Close())
	return out.Bytes()
}

// ledgerTar returns the input's ledger as a backup's archive has it.
func (c *cell) ledgerTar() []byte {
	c.signed = c.owner.ledger.signedIn(parseLedger(c.files))
	c.files.writeTo(c.dir, "packed", "backup", "ledger")
	return tarOf(filepath.Join(c.dir, "packed"))
}

func ledgerArchive(c *cell) {
	c.claimSummary(c.verify("ledger", "verify", c.file("backup.tar", c.ledgerTar())))
	c.claimWhole()
}

func ledgerGovernance(c *cell) {
	text, value := c.verify("ledger", "verify", c.ledgerDir(), "--governance")
	c.claimSummary(text, value)
	c.claimWhole()
	if c.verdict == verified {
		c.claim("ballots", at(value, "governance", "ballots"))
	}
	for _, event := range listAt(value, "governance", "events") {
		c.claim("transaction", at(event, "transaction_id"))
	}
}

// ledgerCheckpoint continues from an honest run. The files of that run need not be read again, so damage to them may pass.
func ledgerCheckpoint(c *cell) {
	c.claimSummary(c.verify("ledger", "verify", c.ledgerDir(), "--checkpoint", c.file("checkpoint.json", c.checkpoint)))
	c.signed = c.owner.ledger.signedIn(append(c.checkpointed(), parseLedger(c.files)...))
}

// checkpointed returns bank's files before that of its last payment.
func (w *world) checkpointed() ledger {
	return slices.DeleteFunc(slices.Clone(w.bank.ledger), func(f *chunk) bool { return f.last() >= seqnoOf(w.bank.lastPayment().id) })
}

func (w *world) makeCheckpoint(t *testing.T) []byte {
	w.synod(t, "ledger", "verify", w.checkpointed().files().writeTo(t.TempDir()), "--checkpoint", "checkpoint.json", "--service-cert", w.bank.certificateFile())
	return read(w.home, "checkpoint.json")
}

// claimEntry reads the JSON of a ledger's entry. All counts that is not marked as unsigned.
func (c *cell) claimEntry(value any) {
	if value == nil || at(value, "signed") == false || (c.key.absent && at(value, "trusted") == nil) {
		return
	}
	id := at(value, "transaction_id")
	c.claim("write set", id, at(value, "write_set_digest"))
	for _, table := range listAt(value, "tables") {
		if at(table, "name") == paymentsTable {
			c.claim("contents", id, at(table, "writes", 0, "key"), storedText(at(table, "writes", 0, "value")))
		}
	}
}

// storedText returns the text of a table's value. The commands print a value that is JSON, as that of a
// notarized file is, without quoting it.
func storedText(value any) string {
	text, isText := value.(string)
	if isText {
		return text
	}
	return string(encode(value))
}

// ledgerExport also judges the lines before a refusal: the next program in a pipe has read them.
func ledgerExport(c *cell) {
	r := c.once(c.withKey("ledger", "export", c.ledgerDir())...)
	// Files that begin later may be exported, if the command says what they lack.
	first := parseLedger(c.files)[0].first()
	c.signed = c.owner.ledger.signedFrom(first, parseLedger(c.files))
	if !strings.Contains(r.stderr, fmt.Sprintf("entries 1 to %d are missing", first-1)) {
		c.claimWhole()
	}
	for line := range strings.Lines(r.stdout) {
		c.claimEntry(decode(line))
	}
	if c.verdict != verified && saysVerified(r.stderr) {
		c.fault("the verdict is %q, but the text says verified", c.verdict)
	}
}

func ledgerShow(c *cell) {
	id := c.owner.lastPayment().id
	text, value := c.twice(c.withKey("ledger", "show", c.ledgerDir(), id)...)
	c.signed = c.owner.ledger.signedFrom(seqnoOf(id), parseLedger(c.files))
	isMarked := at(value, "signed") == false && strings.Contains(text, "unsigned")
	if c.verdict == verified && !isMarked {
		c.claimNamed(text, value)
		c.claimEntry(value)
		c.claimAll("contents "+id+" subledger:0", paymentPattern, text)
	}
}

// ledgerDownload finds the input in its directory. It may repair it, so the files count as they are afterwards.
func ledgerDownload(c *cell) {
	dir := c.ledgerDir()
	_, value := c.twice(c.withKey("ledger", "download", dir, "--url", c.bank.url, "--as", c.bank.member())...)
	if c.verdict != verified {
		return
	}
	from, _ := at(value, "from").(float64) // set if the directory does not begin with the first entry
	c.signed = c.owner.ledger.signedFrom(max(int(from), 1), parseLedger(readFiles(dir)))
	c.claimTrusted(textAt(value, "trusted"))
	c.claim("signature", at(value, "verified_to"))
	c.claim("entries", at(value, "to"))
}

func (c *cell) removalProposal() string {
	return c.file("proposal.json", []byte(`{"actions":[{"name":"remove_js_app","args":{}}]}`))
}

func proposalDiff(c *cell) {
	text, value := c.verify("proposal", "diff", c.removalProposal(), "--ledger", c.ledgerDir(), "--url", c.bank.url)
	c.claimWhole()
	c.claimAll("edition", editionPattern, text+string(encode(value)))
}

func appHistory(c *cell) {
	_, value := c.verify("app", "rollback", "--list", "--ledger", c.ledgerDir(), "--url", c.bank.url)
	c.claimWhole()
	for _, application := range listAt(value) {
		id := at(application, "transaction_id")
		_, isTrue := c.owner.facts[statement([]any{"application", id})]
		switch {
		case at(application, "trusted") != nil:
			c.claim("application", id)
		case !isTrue: // it is newer than the files, and shown as the node's word
			c.fault("it shows an application at %v, where none was deployed", id)
		}
	}
}

// appRollback writes the application before the present one.
func appRollback(c *cell) {
	out := files{}.writeTo(c.dir, "out")
	c.once(c.withKey("app", "rollback", "--out", filepath.Join(out, "bundle.json"), "--ledger", c.ledgerDir(), "--url", c.bank.url)...)
	c.claimWhole()
	if c.verdict != consistent {
		c.claimAll("edition", editionPattern, string(readFiles(out)["bundle.json"]))
	}
}
