//go:build e2e

package verifiers

import (
	"path/filepath"
	"slices"
	"time"

	"synod/internal/lab/testkit"
)

// backupByServer needs no key of the user's, but compares the server's result with a trust file.
const backupByServer = "backup verify, by the server"

func serverRows() []row {
	const serversKeys = "the server trusts its own record of the network's keys"
	return []row{
		{name: "backup verify", kind: backupKind, run: backupVerify},
		{name: "backup verify --to", kind: backupKind, run: backupFetch},
		{name: "backup verify, of an archive", kind: backupKind, run: backupArchive, costly: true},
		{name: backupByServer, kind: backupKind, run: backupVerifyByServer, keyless: serversKeys},
		{name: "backup fetch", kind: backupKind, run: backupFetchByServer, keyless: serversKeys},
		{name: "backup test", kind: backupKind, run: backupTest, keyless: serversKeys},
		{name: "backup restore", kind: backupKind, run: backupRestore, keyless: serversKeys},
		{name: "identity history", kind: historyKind, run: identityHistory, options: map[string]string{"--fingerprint": digest(nil)}},
		{name: "identity history, compared by hand", kind: historyKind, run: identityHistoryByHand, keyless: "the user compares the fingerprints that it prints"},
		{name: "server audit", kind: auditLogKind, run: serverAudit},
	}
}

// ledgerIn returns the ledger in the files of a backup.
func ledgerIn(backup files) ledger {
	chunks := files{}
	for path, data := range backup {
		chunks[filepath.Base(path)] = data
	}
	return parseLedger(chunks)
}

// putBackup writes the input into a store, and returns its name.
func (c *cell) putBackup(store string) string {
	c.signed = c.owner.ledger.signedIn(ledgerIn(c.files))
	return writeBackup(store, c.data, c.files, time.Minute+time.Duration(c.counter.Add(1))*time.Second)
}

func (c *cell) claimBackup(value any) {
	c.claimWhole()
	if c.verdict != verified {
		return
	}
	c.claim("entries", at(value, "Entries"))
	c.claim("signature", at(value, "Good"))
	for _, fingerprint := range fingerprintsIn([]byte(textAt(value, "Manifest", "service"))) {
		c.claim("key", fingerprint)
	}
}

func backupVerify(c *cell) {
	_, value := c.verify("backup", "verify", "file://"+c.dir, c.putBackup(c.dir))
	c.claimBackup(value)
}

func backupArchive(c *cell) {
	c.signed = c.owner.ledger.signedIn(ledgerIn(c.files))
	dir := c.files.writeTo(c.dir, "packed", "backup")
	write(dir, "manifest.json", with(c.data, "", "series"))
	_, value := c.verify("backup", "verify", c.file("backup.tar", tarOf(filepath.Dir(dir))))
	c.claimBackup(value)
}

// backupFetch gets the key from the environment, as a shell has it after synod network up.
func backupFetch(c *cell) {
	store, to := filepath.Join(c.dir, "store"), filepath.Join(c.dir, "fetched")
	r := c.once(c.withKeyVariable("backup", "verify", "file://"+store, c.putBackup(store), "--to", to, "-o", "json")...)
	c.claimBackup(decode(r.stdout))
	if c.verdict == verified {
		for _, e := range ledgerIn(readFiles(to)).entries() {
			c.claim("write set", e.id(), digest(e))
		}
	}
}

func backupVerifyByServer(c *cell) {
	c.claimBackup(decode(c.once(c.withKey("backup", "verify", "bank", c.putBackup(c.store()), "-o", "json")...).stdout))
}

func backupFetchByServer(c *cell) {
	c.claimBackup(decode(c.once("backup", "fetch", "bank", c.putBackup(c.store()), filepath.Join(c.dir, "fetched"), "-o", "json").stdout))
}

func backupTest(c *cell) {
	r := c.once("backup", "test", "bank", c.putBackup(c.store()))
	c.claimWhole()
	c.claimAll("entries", `(\d+) transactions verified`, r.stdout)
	c.claimAll("signature", `verified up to (\d+\.\d+)`, r.stdout)
}

// backupRestore makes a new network, and asks its node which service it continues, and from where.
func backupRestore(c *cell) {
	name := c.putBackup(c.store())
	r := c.once("backup", "restore", name, name, "-o", "json")
	defer c.command("network", "delete", name, "--yes")
	c.claimWhole()
	if c.verdict != verified {
		return
	}
	address := textAt(decode(r.stdout), "properties", "appUri")
	certificate := textAt(c.synod(c.t, "identity", "get", "--url", address), "certificate")
	previous := textAt(decode(get(certificate, address+"/node/service/previous_identity")), "previous_service_identity")
	c.claim("key", identityOf(previous).fingerprint)
	c.claim("entries", seqnoOf(textAt(decode(get(certificate, address+"/node/network")), "current_service_create_txid"))-1)
}

// fetchHistory gets the input from a server, and returns the printed identities and the written file.
func (c *cell) fetchHistory() (identities []any, file string) {
	server := c.serve(respondWith(c.data))
	file = filepath.Join(c.dir, "identities.pem")
	r := c.once(c.withKey("identity", "history", "bank", "--out", file, "-o", "json", "--server", server.URL,
		"--server-ca", c.file("ca.pem", certificateOf(server)), "--token-file", c.file("token", []byte("unused")))...)
	return listAt(decode(r.stdout)), file
}

// claimAccepted counts each receipt that the written file makes synod entry verify accept.
func (c *cell) claimAccepted(file string, payments ...payment) {
	for _, p := range payments {
		r := c.command("entry", "verify", c.file("receipt.json", p.saved), "--service-cert", file, "-o", "json")
		if r.code == 0 {
			c.claimContents(at(decode(r.stdout), "entry"))
		}
	}
}

func identityHistory(c *cell) {
	identities, file := c.fetchHistory()
	for _, id := range identities {
		if at(id, "trusted") != nil {
			c.claimTrusted(textAt(id, "trusted"))
			c.claim("key", at(id, "key_fingerprint"))
		}
	}
	if c.verdict == verified {
		c.claimAccepted(file, c.bank.payments[0], c.bank.dropped, c.other.lastPayment())
	}
}

// identityHistoryByHand plays a user who knows both keys of bank, and uses the file only if no other is printed.
func identityHistoryByHand(c *cell) {
	identities, file := c.fetchHistory()
	for _, id := range identities {
		if !slices.Contains([]any{c.bank.fingerprint, c.bank.earlier.fingerprint}, at(id, "key_fingerprint")) {
			c.verdict = refused
		}
	}
	if c.verdict == verified {
		c.claimAccepted(file, c.bank.payments[0], c.other.lastPayment())
	}
}

func serverAudit(c *cell) {
	dir := c.auditLog.files.writeTo(c.dir, "data")
	db := openDatabase(dir)
	testkit.Must(db.ExecContext(c.t.Context(), string(c.data)))
	check(db.Close())
	_, value := c.twice(c.withFingerprint("--kept-hash", "server", "audit", "--data", dir)...)
	c.claimWhole()
	for _, e := range listAt(value) {
		c.claim("logged", at(e, "seq"), at(e, "principal"), at(e, "action"), at(e, "target"), at(e, "result"))
	}
}
