//go:build e2e

package verifiers

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"path/filepath"
	"strings"

	"synod/internal/lab/testkit"
)

func nodeRows() []row {
	policy := map[string]string{"--policy": ""}
	return []row{
		{name: "identity get", kind: nodeKind, run: identityGet},
		{name: "identity verify", kind: nodeKind, run: identityVerify, options: map[string]string{"--policy": "", "--nonce": ""}},
		{name: "identity audit", kind: nodeKind, run: identityAudit, audit: true, options: map[string]string{"--policy": "", "--receipt": testkit.Repo("go.mod"), "--fingerprint": digest(nil)}},
		{name: "trust write", kind: nodeKind, run: trustWrite},
		{name: "receipt get", kind: nodeKind, run: receiptGet},
		{name: "entry verify, from a node", kind: nodeKind, run: entryFetch},
		{name: "entry get", kind: nodeKind, run: entryGet},
		{name: "entry find", kind: nodeKind, run: entryFind, options: map[string]string{"--salt": ""}},
		{name: "proposal diff, from a node", kind: nodeKind, run: proposalDiffOfNode, options: map[string]string{"--ledger": ""}},
		{name: "app verify", kind: checkoutKind, run: appVerify, options: map[string]string{"--proposal": ""}},
		{name: "monitor", kind: stateKind, run: monitor, options: policy},
		{name: "monitor compare", kind: stateKind, run: monitorCompare, keyless: "the key is in the user's own state"},
		{name: "proxy", kind: stateKind, run: proxy, options: policy},
	}
}

func identityGet(c *cell) {
	_, value := c.twice(c.withFingerprint("--fingerprint", "identity", "get", "--url", c.url)...)
	if c.verdict == verified {
		c.claimTrusted(textAt(value, "key_fingerprint"))
		for _, fingerprint := range fingerprintsIn([]byte(textAt(value, "certificate"))) {
			c.claim("key", fingerprint)
		}
	}
}

// fingerprintsIn returns those of all certificates in a file.
func fingerprintsIn(file []byte) (all []string) {
	for block, rest := pem.Decode(file); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			all = append(all, identityOf(string(pem.EncodeToMemory(block))).fingerprint)
		}
	}
	return all
}

func identityVerify(c *cell) {
	_, value := c.verify("identity", "verify", c.url, "--allow-virtual")
	if c.verdict == verified {
		c.claim("key", at(value, "key_fingerprint"))
	}
}

const endorsementPattern = `\b([0-9a-f]{8})\S*\s+(\d+\.\d+) to (\d+\.\d+), endorsement verified`

func identityAudit(c *cell) {
	_, report := c.verify("identity", "audit", c.url)
	c.claimAll("endorsed", endorsementPattern, c.output)
	if c.verdict != verified {
		return
	}
	c.claim("key", at(report, "fingerprint"))
	for _, id := range listAt(report, "identities") {
		if at(id, "endorsed") == true {
			c.claim("endorsed", textAt(id, "fingerprint")[:8], at(id, "first"), at(id, "last"))
		}
	}
	for _, proposal := range listAt(report, "proposals") {
		for _, vote := range listAt(proposal, "votes") {
			c.claim("vote", textAt(proposal, "id")[:12], textAt(vote, "id")[:12], at(vote, "for"))
		}
	}
}

func trustWrite(c *cell) {
	c.once(c.withKey("trust", "write", "--url", c.url, "--out", filepath.Join(c.dir, "written.json"))...)
	if c.verdict == verified {
		file := decode(read(c.dir, "written.json"))
		c.claimTrusted(textAt(file, "service_keys", 0, "value"))
		c.claimRoot(at(file, "consortium", "floor"))
	}
}

func receiptGet(c *cell) {
	id := c.owner.lastPayment().id
	r := c.once(c.withKey("receipt", "get", id, "--url", c.url)...)
	if c.verdict == verified {
		c.claim("claims", id, at(decode(r.stdout), "leaf_components", "claims_digest"))
	}
}

func entryFetch(c *cell) {
	_, value := c.verify("entry", "verify", c.owner.lastPayment().id, "--url", c.url, "--as", c.owner.member())
	if c.verdict == verified {
		c.claimContents(at(value, "entry"))
	}
}

func entryGet(c *cell) {
	r := c.once(c.withKey("entry", "get", c.owner.lastPayment().id, "--url", c.url, "--as", c.owner.member(), "-o", "json")...)
	if c.verdict == verified {
		c.claimContents(decode(r.stdout))
	}
}

func proposalDiffOfNode(c *cell) {
	text, value := c.twice(c.withKey("proposal", "diff", c.removalProposal(), "--url", c.url)...)
	c.claimAll("edition", editionPattern, text+string(encode(value)))
}

func appVerify(c *cell) {
	c.verify("app", "verify", c.files.writeTo(c.dir, "checkout"), "--url", c.url)
	if c.verdict == verified {
		c.claim("checkout", digest(encode(c.files)))
	}
}

// stateFile returns the path of a client's state, and writes the input's state there if it has one.
func (c *cell) stateFile() string {
	if c.data != nil {
		c.file("state.json", c.data)
	}
	return filepath.Join(c.dir, "state.json")
}

func monitor(c *cell) {
	text, value := c.verify("monitor", "--once", "--dir", filepath.Dir(c.stateFile()), "--url", c.url)
	c.claimAll("signature", `verified up to (\d+\.\d+)`, text)
	if c.verdict == verified {
		c.claim("key", at(value, "fingerprint"))
		c.claim("signature", at(value, "transaction_id"))
	}
}

// monitorCompare takes the input's state as that of another member.
func monitorCompare(c *cell) {
	yours := c.file("yours.json", stateOf(c.bank.certificate, at(decode(c.bank.get("/node/root")), "root")))
	if c.data == nil {
		c.data = stateOf(c.bank.certificate, c.olderRoot())
	}
	_, value := c.twice("monitor", "compare", yours, c.stateFile(), "--url", c.url)
	if c.verdict == verified {
		c.claimTrusted(textAt(value, "fingerprint"))
		c.claim("signature", at(value, "theirs"))
	}
}

// proxy prints where it listens when it has verified the service. The test then ends it.
func proxy(c *cell) {
	ctx, cancel := context.WithTimeout(c.t.Context(), commandTime)
	defer cancel()
	args := c.withKey("proxy", "--url", c.url, "--state", c.stateFile(), "--listen", "127.0.0.1:0", "-o", "json")
	r, args := c.runner(c.dir, append(args, c.option...))
	cmd := r.Command(ctx, c.binary, args...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	stdout := testkit.Must(cmd.StdoutPipe())
	check(cmd.Start())
	var listening any
	if json.NewDecoder(stdout).Decode(&listening) != nil {
		_ = cmd.Wait()
		c.ended(result{code: cmd.ProcessState.ExitCode(), stderr: stderr.String()})
		return
	}
	c.verdict = verified
	c.claimTrusted(textAt(listening, "fingerprint"))
	c.claimRoot(at(decode(get("", textAt(listening, "url")+"/node/root")), "root"))
	cancel()
	_ = cmd.Wait() // reports the cancellation
}
