//go:build e2e

package verifiers

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// build is the code under test.
type build struct {
	binary     string // synod
	inProcess  bool   // the cells call the commands that are linked into this test
	overlay    string // the file for go build -overlay, if there are mutants
	switchFile string // names the mutant that is on
}

// world has the services whose output the verifiers get. Nothing is written to them after newWorld.
type world struct {
	build
	seed   uint64
	home   string
	server harness.Server
	bank   *service // a public ledger that was recovered once
	other  *service // a public ledger that nobody should mistake for bank
	vault  *service // a public ledger that was recovered, and then pruned
	shop   *service // runs JavaScript, which a ledger does not

	auditLog          auditLog
	rootAfterRecovery []byte // of bank
	checkpoint        []byte // of bank

	drivers map[string]*driver
	cleanup func(func())
	counter atomic.Int64 // makes names unique
}

// identity is a key of a service.
type identity struct{ certificate, fingerprint string }

func identityOf(certificate string) identity {
	block, _ := pem.Decode([]byte(certificate))
	return identity{certificate, digest(testkit.Must(x509.ParseCertificate(block.Bytes)).RawSubjectPublicKeyInfo)}
}

// service is a network, with what is true of it.
type service struct {
	identity
	name, url, dir string
	facts          facts

	earlier        *identity // before the recovery
	recoveredAfter int       // the last entry of that identity
	dropped        payment   // signed by that identity, and lost in the recovery
	olderTrust     []byte    // a trust file of that identity
	lostTrust      []byte    // one whose floor the recovery has lost
	olderComplete  []byte    // a complete export that that identity has signed
	lostComplete   []byte    // one with the dropped payment
	bothComplete   []byte    // olderComplete, extended after the recovery

	horizon int // of retention

	entries  []string // their transactions
	payments []payment
	contract contract
	pack     pack
	ledger   ledger
	manifest []byte // of the last backup
	snapshot files  // of the last backup
	export   []byte // of synod entry export
	complete []byte // of synod entry export --complete
	record   []byte // of synod identity audit
	trust    []byte // of synod trust write
}

// payment is an entry with its receipts.
type payment struct {
	id                string
	saved, json, cose []byte
	metadata, hidden  []byte // other forms of saved
}

func newWorld(t *testing.T, b build, seed uint64) *world {
	w := &world{build: b, seed: cmp.Or(*seedFlag, seed), home: t.TempDir(), cleanup: t.Cleanup}
	t.Logf("to repeat this run: -args -seed %d", w.seed)
	w.server = harness.StartTempServer(t, w.binary)
	w.drivers = w.newDrivers()

	w.bank = w.create(t, "bank", "--kind", "ledger", "--ledger-type", "public")
	w.work(t, w.bank, 1)
	w.recover(t, w.bank)
	w.rootAfterRecovery = w.bank.get("/node/root")
	w.notarize(t, w.bank)
	w.exportCompletely(t, w.bank, "complete.jsonl")
	w.work(t, w.bank, 2)
	w.exportCompletely(t, w.bank, "complete.jsonl")
	w.bank.complete = w.exportCompletely(t, w.bank, "complete.jsonl")
	w.bank.bothComplete = w.exportCompletely(t, w.bank, "older.jsonl")
	w.appendPack(t, w.bank)
	w.synod(t, "backup", "create", "bank") // completes a file
	w.work(t, w.bank, 3)
	w.collect(t, w.bank)
	w.checkpoint = w.makeCheckpoint(t)

	w.other = w.create(t, "other", "--kind", "ledger", "--ledger-type", "public")
	w.notarize(t, w.other)
	w.other.complete = w.exportCompletely(t, w.other, "complete.jsonl")
	w.work(t, w.other, 7)
	w.collect(t, w.other)

	w.vault = w.create(t, "vault", "--kind", "ledger", "--ledger-type", "public")
	w.retain(t, w.vault)

	w.shop = w.create(t, "shop", "--app-type", "customImage")
	w.synod(t, w.shop.asMember("app", "deploy", checkout().writeTo(w.home, "checkout"))...)
	w.shop.facts.add(0, "checkout", digest(encode(checkout())))
	w.shop.trust = w.writeTrust(t, w.shop)
	w.keepNewestBackupWhole()
	w.auditLog = w.copyAuditLog(t)
	return w
}

func (w *world) create(t *testing.T, name string, flags ...string) *service {
	made := w.synod(t, append([]string{"network", "up", name}, flags...)...)
	s := &service{name: name, url: textAt(made, "url"), dir: filepath.Join(w.home, name), facts: facts{}}
	s.identity = identityOf(string(read(s.certificateFile())))
	s.facts.add(0, "key", s.fingerprint)
	return s
}

func (s *service) certificateFile() string { return filepath.Join(s.dir, "service_cert.pem") }
func (s *service) member() string          { return filepath.Join(s.dir, "member0") }

func (s *service) asMember(args ...string) []string {
	return append(args, "--url", s.url, "--service-cert", s.certificateFile(), "--as", s.member())
}

// Where and how a verifier shows what work has written.
const (
	paymentsTable  = "public:confidentialledger.logs"
	paymentPattern = `(pay \d+ EUR)`
	editionPattern = `edition (\d)`
)

// work appends the entry "pay N00 EUR", and votes for the application "edition N" and for a measurement.
func (w *world) work(t *testing.T, s *service, n int) {
	contents := fmt.Sprintf("pay %d00 EUR", n)
	before := time.Now()
	p := w.pay(t, s, contents)
	s.payments = append(s.payments, p)
	s.addEntry(p.id, "subledger:0", contents, before)
	s.facts.add(seqnoOf(p.id), "leaf", p.leaf())

	module := object{"name": "app.js", "module": fmt.Sprintf("export const name = 'edition %d'", n)}
	proposal := object{"actions": []object{
		{"name": "set_js_app", "args": object{"bundle": object{"metadata": object{"endpoints": object{}}, "modules": []object{module}}}},
		{"name": "add_virtual_measurement", "args": object{"measurement": fmt.Sprint("measurement ", n)}},
	}}
	accepted := w.synod(t, s.asMember("proposal", "create", write(s.dir, "proposal.json", encode(proposal)), "--vote")...)
	id := textAt(accepted, "transactionId")
	s.facts.add(seqnoOf(id), "application", id)
	s.facts.add(seqnoOf(id), "edition", n)
	s.facts.add(seqnoOf(id), "vote", textAt(accepted, "proposalId")[:12], textAt(accepted, "proposerId")[:12], true)
}

func (w *world) pay(t *testing.T, s *service, contents string) payment {
	file := filepath.Join(s.dir, contents+".json")
	id := textAt(w.synod(t, s.asMember("entry", "append", contents, "--receipt", file)...), "transactionId")
	return payment{
		id, read(file), s.get("/node/receipt?transaction_id=" + id), s.get("/app/receipt/cose?transaction_id=" + id),
		w.savedWith(t, s, id, "--metadata"), w.savedWith(t, s, id, "--hide-contents"),
	}
}

// recover restores a service from a backup that lacks its last payment.
func (w *world) recover(t *testing.T, s *service) {
	s.olderComplete = w.exportCompletely(t, s, "older.jsonl")
	s.olderTrust = w.writeTrust(t, s)
	backup := at(w.synod(t, "backup", "create", s.name), "backup")
	s.dropped = w.pay(t, s, "pay 800 EUR")
	s.lostComplete = w.exportCompletely(t, s, "lost.jsonl")
	s.lostTrust = w.writeTrust(t, s)
	w.synod(t, "backup", "restore", s.name, textAt(backup, "share"), "--in-place")
	s.earlier = new(s.identity)
	s.recoveredAfter = int(at(backup, "seqno").(float64))
	s.facts.add(0, "endorsed", s.earlier.fingerprint[:8], "2.1", fmt.Sprint(at(backup, "view"), ".", s.recoveredAfter))

	succeeds := func(args ...string) error {
		if r := w.execute(t, w.home, args...); r.code != 0 {
			return errors.New(r.stdout + r.stderr)
		}
		return nil
	}
	previous := filepath.Join(s.dir, "previous.pem")
	check(os.Rename(s.certificateFile(), previous))
	testkit.Retry(t, 2*time.Minute, func() error { return succeeds("identity", "get", "--url", s.url, "--out", s.certificateFile()) })
	s.identity = identityOf(string(read(s.certificateFile())))
	s.facts.add(s.recoveredAfter+1, "key", s.fingerprint)
	w.synod(t, s.asMember("recovery", "open", "--previous-identity", previous, "--accept-loss", "100")...)
	w.synod(t, s.asMember("recovery", "share", "submit", "--accept-loss", "100")...)
	testkit.Retry(t, 2*time.Minute, func() error { return succeeds("network", "health", s.name) })
	w.synod(t, s.asMember("trust", "sign", "--previous-identity", previous, "--accept-loss", "100")...)
}

// collect makes a last backup, and keeps the honest inputs.
func (w *world) collect(t *testing.T, s *service) {
	s.trust = w.writeTrust(t, s)
	name := textAt(w.synod(t, "backup", "create", s.name), "backup", "share")
	s.manifest = read(w.store(), name, "manifest.json")
	manifest := decode(s.manifest)
	chunks := files{}
	s.snapshot = files{}
	for _, file := range listAt(manifest, "files") {
		path := textAt(file, "path")
		data := read(w.store(), "_shared", textAt(manifest, "series"), path)
		if filepath.Dir(path) == "ledger" {
			chunks[filepath.Base(path)] = data
		} else {
			s.snapshot[path] = data
		}
	}
	s.ledger = parseLedger(chunks)
	s.ledger.addFacts(s.facts)
	s.addCompleteFacts()

	w.synod(t, s.asMember("entry", "export", filepath.Join(s.dir, "export.jsonl"), "--receipts", "--collection", "subledger:0")...)
	s.export = read(s.dir, "export.jsonl")
	w.synod(t, "identity", "audit", s.url, "--service-cert", s.certificateFile(), "--record", filepath.Join(s.dir, "record.json"))
	s.record = read(s.dir, "record.json")
}

// store returns the directory of the server's backups.
func (w *world) store() string { return filepath.Join(w.server.Data, "backups") }

func (s *service) lastPayment() payment { return s.payments[len(s.payments)-1] }

func (s *service) get(path string) []byte { return get(s.certificate, s.url+path) }

func transportFor(certificate string) *http.Transport {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(certificate))
	return &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, DisableKeepAlives: true}
}

// get returns the body of a response. It asks again while a node is still reading its ledger.
func get(certificate, address string) []byte {
	ctx, cancel := context.WithTimeout(context.Background(), commandTime)
	defer cancel()
	for {
		response := testkit.Must(transportFor(certificate).RoundTrip(testkit.Must(http.NewRequestWithContext(ctx, http.MethodGet, address, nil))))
		body := testkit.Must(io.ReadAll(response.Body))
		check(response.Body.Close())
		if response.StatusCode == http.StatusOK {
			return body
		}
		if response.StatusCode != http.StatusAccepted {
			panic(fmt.Sprintf("%s: %s: %s", address, response.Status, body))
		}
	}
}

func seqnoOf(id string) int {
	_, seqno, _ := strings.Cut(id, ".")
	return testkit.Must(strconv.Atoi(seqno))
}
