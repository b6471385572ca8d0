package node_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/client"
	"synod/constitutions"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/tee"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
	"synod/receipt"
)

// In these tests the host gives a recovery on simulated SEV-SNP the files of its choice.

// continued returns the files of a stopped service after the host has recovered it on a virtual node,
// and has added a transaction there. So the join policy in them admits virtual nodes.
func continued(t *testing.T, real *service, add func(*kv.Tx) error) *service {
	real.machine = tee.Virtual()
	between := real.recover(false)
	between.governed()
	testkit.NoError(t, between.RogueWrite(add))
	between.allCommitted()
	testkit.NoError(t, between.stop())
	files, _ := filepath.Glob(between.path("ledger/*.recovery"))
	for _, f := range files {
		testkit.NoError(t, os.Rename(f, strings.TrimSuffix(f, ".recovery")))
	}
	return between
}

func addNothing(*kv.Tx) error { return nil }

func (s *service) openAction(previous string) client.Action {
	return client.Action{Name: "transition_service_to_open", Args: object{"previous_service_identity": previous, "next_service_identity": s.ServiceCertificate()}}
}

// wantSharesInVain submits all shares. They must not start the recovery of private data.
func (s *service) wantSharesInVain(reason string) {
	s.t.Helper()
	var last error
	for i := range s.members {
		share, err := s.decryptedShare(i)
		if err == nil {
			_, err = s.member(i).SubmitShare(s.t.Context(), share)
		}
		last = err
	}
	if last == nil {
		s.t.Error("the last share was accepted, want an error")
	}
	s.logs(s.nodes[0], reason)
	if got := len(ledgerSecrets(s.Node)); got != 1 {
		s.t.Errorf("the node has %d ledger secrets, want only its own", got)
	}
}

func TestOnlyTwinsJoinBeforeTheProof(t *testing.T) {
	t.Parallel()
	old := openOn(t, allowedGuest(t))
	old.pass(allow('b', securityPolicy)[0])
	between := continued(t, old, addNothing)
	between.on(allowedGuest(t))
	s := between.recover(false)
	s.governed()
	for name, g := range map[string]*fakesnp.Guest{"it does not run on confidential hardware": nil, "its measurement is": guest(t, build('b'), securityPolicy, presentTCB)} {
		if s.machine = tee.Virtual(); g != nil {
			s.on(g)
		}
		id := s.nodeID(s.mayEnd(s.joining(nil)))
		s.status(id, tables.NodePending)
		if _, err := s.propose(trustAction(id)); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("trusting the node: got %v, want %q", err, name)
		}
	}
	s.on(allowedGuest(t))
	twin := s.mayEnd(s.joining(nil))
	s.logs(twin, "Node has now joined")

	// Nodes with other code get the new ledger secret later, so it must not open submitted shares.
	s.pass(s.openAction(s.previous()))
	s.share(0)
	var stored tables.Bytes
	testkit.NoError(t, json.Unmarshal(s.PublicRow(tables.SubmittedShares, []byte(s.member(0).ID())), &stored))
	if _, err := secrets.SecretFrom([32]byte(newestSecret(twin.Node))).Decrypt(stored); !errors.Is(err, secrets.ErrAuthentication) {
		t.Errorf("decrypting a submitted share with the ledger secret: got %v, want %v", err, secrets.ErrAuthentication)
	}
}

// The host has added a member, and rules that accept everything.
func TestSharesOpenNoContinuedLedger(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	real := openOn(t, allowedGuest(t))
	real.record(1, "private")
	lost := real.ServiceCertificate()
	intruder, err := identity.NewMember("host", identity.Secp256r1, time.Now())
	testkit.NoError(t, err)
	signer, err := client.NewKeySigner([]byte(intruder.CertPEM), []byte(intruder.KeyPEM))
	testkit.NoError(t, err)
	rules := strings.Replace(constitutions.Default(), "export function resolve(", "export function resolve() { return 'Accepted'; }\nfunction unused(", 1)
	between := continued(t, real, func(tx *kv.Tx) error {
		tx.Put(tables.MemberCerts, []byte(signer.ID()), []byte(intruder.CertPEM))
		return errors.Join(tables.PutJSON(tx, tables.Constitution, tables.UnitKey(), rules),
			tables.PutJSON(tx, tables.Members, []byte(signer.ID()), tables.MemberInfo{Status: tables.MemberActive}))
	})
	between.on(allowedGuest(t))
	s := between.recover(false)
	s.governed()
	_, err = client.NewMember(s.dial(nil), signer).Propose(t.Context(), mustBody(t, s.openAction(s.previous())))
	testkit.NoError(t, err)

	if _, err := s.propose(s.openAction(lost)); err == nil || !strings.Contains(err.Error(), "Previous service identity does not match") {
		t.Errorf("the members name the lost service: got %v, want a mismatch", err)
	}
	s.wantSharesInVain("was not written by a node with this secret")
}

// A forged constitution can set the service's status, and must still get no shares of the new secret.
func TestNoSharesBeforeTheProof(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	rules := constitutions.Default() + `
actions.set("forge", new Action(() => {}, (args) => {
	const table = ccf.kv["public:ccf.gov.service.info"], key = new ArrayBuffer(8);
	table.set(key, ccf.jsonCompatibleToBuf({...ccf.bufToJsonCompatible(table.get(key)), status: "Open"}));
	ccf.node[args.call]();
}));`
	between := continued(t, openOn(t, allowedGuest(t)), func(tx *kv.Tx) error {
		return tables.PutJSON(tx, tables.Constitution, tables.UnitKey(), rules)
	})
	between.on(allowedGuest(t))
	s := between.recover(false)
	s.governed()
	for _, call := range []string{"triggerLedgerRekey", "triggerRecoverySharesRefresh"} {
		if _, err := s.propose(client.Action{Name: "forge", Args: object{"call": call}}); err == nil || !strings.Contains(err.Error(), "not authenticated until") {
			t.Errorf("%s: got %v, want a refusal", call, err)
		}
	}
}

func TestSealedSecretOpensNoOtherLedger(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	home := allowedGuest(t)
	real := openOn(t, home)
	real.record(1, "private")
	real.allowSealing(true)

	own := newService(t)
	own.app, own.machine.Roots = logapp.New(), snpRoot()
	own.launch(own.startCommand(), own.directories())
	own.open()
	own.pass(append(allow('a', securityPolicy), client.Action{Name: "set_snp_minimum_tcb_version_hex", Args: object{"cpuid": "00a00f11", "tcb_version": presentTCB.String()}})...)
	own.allowSealing(true)
	// The host's ledger says that its newest secret begins where the other service's does.
	from := uint64(real.wantSealed(1))
	testkit.NoError(t, own.RogueWrite(func(tx *kv.Tx) error {
		return tables.PutJSON(tx, tables.HistoricalLedgerSecret, tables.UnitKey(), tables.EncryptedPastSecret{NextVersion: &from})
	}))
	for uint64(own.record(1, "x").SeqNo) < from {
		continue
	}
	next := killed(own, own)[0]
	testkit.NoError(t, errors.Join(os.RemoveAll(next.path("sealed")), os.RemoveAll(next.path("snapshots"))))
	testkit.NoError(t, real.copyRunning(next.path("theirs"), "sealed"))
	next.on(home)
	command := next.recoverCommand()
	set(command, next.path("theirs/sealed"), "recover", "previous_sealed_ledger_secret_location")
	next.launch(command, next.directories())
	next.governed()
	next.pass(next.openAction(next.previous()))
	next.logs(next.nodes[0], "was not written by a node with this secret")
	next.wantState("PartOfPublicNetwork")
}

// A user has had the digest of a forged snapshot recorded as a claim, so the file has a true receipt.
func TestSharesOpenNoSnapshotWithUsersClaim(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	real, next := forgeSnapshotWithUsersClaim(t)
	testkit.NoError(t, os.CopyFS(next.path("ledger"), os.DirFS(real.path("ledger")))) // complete and unchanged
	next.recoverHere()
	next.governed()
	next.pass(next.openAction(next.previous()))
	next.wantSharesInVain("the ledger does not record the snapshot")
}

// A founding statement counts as the record of a snapshot. The host gets one for a forged snapshot by starting a
// recovery, and gives the entries of that recovery to a second one.
func TestSharesOpenNoSnapshotThatOnlyAnUnprovenRecoveryNames(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	_, first := forgeSnapshotWithUsersClaim(t)
	first.recoverHere()
	first.wantSnapshotRecorded(false)
	first.allCommitted()

	second := killed(first, first)[0]
	second.machine = first.machine
	for _, path := range testkit.Must(filepath.Glob(second.path("ledger/*.recovery"))) {
		testkit.NoError(t, os.Rename(path, strings.TrimSuffix(path, ".recovery")))
	}
	second.recoverHere()
	second.wantSnapshotRecorded(true) // by the key of the first recovery, whose statement warns members
	second.pass(second.openAction(second.previous()))
	second.wantSharesInVain("was not written by a node with this secret")
}

// forgeSnapshotWithUsersClaim returns a stopped service, and the files for its recovery from a forged snapshot, without a ledger.
func forgeSnapshotWithUsersClaim(t *testing.T) (real, next *service) {
	t.Helper()
	notary := app.New("notary")
	notary.Post("/digest", func(c *app.Context) error {
		c.Tx().Put("public:digests", c.Request.Body, []byte("1"))
		c.Claim([32]byte(c.Request.Body))
		return nil
	}, app.UserCert)
	real = newService(t)
	real.app = notary
	real.on(allowedGuest(t))
	real.launch(real.startCommand(), real.directories())
	real.open()

	// The public part of a true snapshot, and one more row.
	raw, store := contentOf(t, real.firstSnapshot(real.path("snapshots"))), kv.New()
	loaded, err := snapshot.Load(bytes.NewReader(raw), int64(len(raw)), snapshot.Trust{Service: []byte(real.ServiceCertificate())}, nil, store)
	testkit.NoError(t, err)
	forged := kv.New()
	loader, tx := forged.Load(), store.Begin()
	tx.EachMap(func(name string, version synod.SeqNo, _ int) bool {
		testkit.NoError(t, loader.Map(name, version))
		tx.EachKey(name, func(key, value []byte, at synod.SeqNo) bool { return loader.Put(key, value, at) == nil })
		return true
	})
	testkit.NoError(t, errors.Join(loader.Map(tables.VirtualMeasurements, 1), loader.Put([]byte("any"), []byte(`"AllowedToJoin"`), 1)))
	loader.Finish(loaded.TxID)
	anySecret := secrets.NewChain()
	anySecret.Set(1, secrets.SecretFrom(sha256.Sum256(nil)))
	next = &service{t: t, app: notary, dir: t.TempDir(), members: real.members, shares: real.shares, user: real.user}
	dir, err := snapshot.OpenDir(snapshot.Config{Main: next.path("snapshots"), FS: ledger.Disk()})
	testkit.NoError(t, err)
	pending, err := dir.Write(t.Context(), snapshot.State{Tx: forged.Begin(), Leaf: loaded.Leaf, ViewStarts: loaded.ViewStarts, Secrets: anySecret})
	testkit.NoError(t, err)

	c := real.dial(real.user)
	resp, err := c.Do(t.Context(), client.Request{Method: "POST", Path: "/app/digest", Body: pending.Digest[:], Wait: client.WaitCommitted})
	testkit.NoError(t, err)
	proof, err := c.Receipt(t.Context(), resp.TxID, receipt.Options{})
	testkit.NoError(t, err)
	testkit.NoError(t, pending.Recorded(resp.TxID.SeqNo))
	_, err = pending.Complete(proof.JSON)
	testkit.NoError(t, err)
	next.write("previous.pem", real.ServiceCertificate())
	testkit.NoError(t, real.stop())
	next.on(allowedGuest(t))
	return real, next
}
