package node_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
	"synod/receipt"
)

// No root covers the tag of the last signature. So a host without any key of the service can give that
// entry a tag of its own, and put its own snapshot directly before it, with the true Merkle tree.
// The founding statement would name the true key, transaction and root.
func TestRecoveryRefusesSnapshotOfAnotherKeyBeforeTrueSignature(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	real := openOn(t, allowedGuest(t))
	real.record(1, "private")
	real.allCommitted()
	testkit.NoError(t, real.stop())
	s := &service{t: t, app: real.app, dir: t.TempDir(), members: real.members, shares: real.shares, user: real.user}
	testkit.NoError(t, os.CopyFS(s.path("ledger"), os.DirFS(real.path("ledger"))))

	secret := secrets.SecretFrom(sha256.Sum256(nil))
	last, leaves := retagLastSignature(t, s.path("ledger"), secret)
	tx := real.Store().Begin()
	defer tx.Release()
	pending := snapshotBefore(t, s.path("snapshots"), tx, last, leaves, secret)
	key, err := identity.NewKey(identity.Secp256r1)
	testkit.NoError(t, err)
	der, err := identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=CCF Service", NotBefore: time.Now(), Days: 1})
	testkit.NoError(t, err)
	completeWithKey(t, pending, last, secret, key, identity.CertPEM(der))
	s.write("previous.pem", identity.CertPEM(der))

	s.on(allowedGuest(t))
	if err, want := s.tryRecover(), "the ledger is signed with another key"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the node ended with %v, want %q", err, want)
	}
}

// The roots of a recovered service cover the earlier one's entries. So anybody can give an earlier snapshot,
// which a former primary may have forged, a receipt that the new key has certified directly. If no
// signature follows, the founding statement would name the new key.
func TestRecoveryRefusesEarlierSnapshotWithReceiptOfLaterKey(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	old := startSealing(t)
	old.open()
	file := old.firstSnapshot(old.path("snapshots"))
	content := contentOf(t, file)
	old.record(1, "after the snapshot")
	old.on(allowedGuest(t))
	testkit.NoError(t, old.stop())
	s := old.recover(false)
	s.reopen()
	s.allCommitted()
	testkit.NoError(t, s.stop())

	head, err := ledger.ReadSnapshotHead(bytes.NewReader(content), int64(len(content)))
	testkit.NoError(t, err)
	earlier, err := receipt.Parse(content[head.ReceiptAt:])
	testkit.NoError(t, err)
	evidence, err := earlier.LeafComponents.TxID()
	testkit.NoError(t, err)
	last, leaves := lastSignatureIn(t, s.path("ledger"))
	path, errPath := leaves.Path(evidence.SeqNo, last.TxID.SeqNo-1)
	writes, errWrites := kv.DecodeDomain(last.PublicMaps, true)
	testkit.NoError(t, errors.Join(errPath, errWrites))
	var signed tables.SignatureRecord
	for _, m := range writes {
		if m.Name == tables.Signatures {
			testkit.NoError(t, json.Unmarshal(m.Writes[0].Value, &signed))
		}
	}
	later, err := receipt.New(receipt.Signature{Sig: signed.Sig, Cert: signed.Cert, NodeID: signed.Node}, *earlier.LeafComponents, path).MarshalJSON()
	testkit.NoError(t, err)

	next := &service{t: t, app: s.app, dir: t.TempDir(), members: s.members, shares: s.shares, user: s.user, machine: s.machine}
	testkit.NoError(t, os.Mkdir(next.path("snapshots"), 0o700))
	next.write(filepath.Join("snapshots", filepath.Base(file)), string(content[:head.ReceiptAt])+string(later))
	next.write("previous.pem", s.ServiceCertificate())
	if err, want := next.tryRecover(), "the snapshot has the state of another service key"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the node ended with %v, want %q", err, want)
	}
}

// A recovering node writes the new certificate before it reads the ledger. The host can stall the disk, and
// let a former primary record a snapshot that names the new key. That key then signs a root over the record.
// The test makes this receipt directly.
func TestRecoveryRefusesEarlierStateThatNamesTheLaterKey(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	old := openOn(t, allowedGuest(t))
	old.record(1, "private")
	old.allCommitted()
	testkit.NoError(t, old.stop())
	last, leaves := lastSignatureIn(t, old.path("ledger"))
	tx := old.Store().Begin()
	defer tx.Release()
	old.on(allowedGuest(t))
	s := old.recover(false)

	info, _, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	info.Cert = s.ServiceCertificate()
	testkit.NoError(t, errors.Join(err, tables.PutJSON(tx, tables.Service, tables.UnitKey(), info)))
	next := &service{t: t, app: s.app, dir: t.TempDir(), members: s.members, shares: s.shares, user: s.user}
	secret := secrets.SecretFrom(sha256.Sum256(nil))
	completeWithKey(t, snapshotBefore(t, next.path("snapshots"), tx, last.TxID, leaves, secret), last.TxID, secret, serviceKeyOf(t, s.Node), info.Cert)
	next.write("previous.pem", info.Cert)
	next.on(allowedGuest(t))
	if err, want := next.tryRecover(), "has certified none of its nodes"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the node ended with %v, want %q", err, want)
	}
}

// snapshotBefore writes the public tables of tx as a snapshot directly before last, under another secret.
func snapshotBefore(t *testing.T, path string, tx *kv.Tx, last synod.TxID, leaves *tree.Tree, secret *secrets.Secret) *snapshot.Pending {
	t.Helper()
	at := synod.TxID{View: last.View, SeqNo: last.SeqNo - 1}
	root, errRoot := leaves.RootAt(at.SeqNo - 1)
	serialised, errTree := leaves.Serialise(at.SeqNo - 1)
	leaf, errLeaf := leaves.Leaf(at.SeqNo)
	wrapping, errKey := secrets.NewWrappingKeyOn(true, "", 1, 1)
	testkit.NoError(t, errors.Join(errRoot, errTree, errLeaf, errKey))
	shares := tables.RecoveryShares{WrappedLatestLedgerSecret: wrapping.Wrap(secret), EncryptedShares: map[synod.MemberID]tables.Bytes{}}
	tx.ForEach(tables.MemberEncryptionKeys, func(id, key []byte) bool {
		encrypted, err := secrets.EncryptLabelled(key, wrapping.Full.Bytes(), nil)
		testkit.NoError(t, err)
		shares.EncryptedShares[synod.MemberID(id)] = encrypted
		return true
	})
	tx.Clear(tables.COSESignatures)
	tx.Put(tables.Tree, tables.UnitKey(), serialised)
	testkit.NoError(t, errors.Join(
		tables.PutJSON(tx, tables.Signatures, tables.UnitKey(), tables.SignatureRecord{View: at.View, Seqno: at.SeqNo, Root: hex.EncodeToString(root[:])}),
		tables.PutJSON(tx, tables.HistoricalLedgerSecret, tables.UnitKey(), tables.EncryptedPastSecret{NextVersion: new(uint64(1))}),
		tables.PutJSON(tx, tables.Shares, tables.UnitKey(), shares)))
	forged := kv.New()
	loader := forged.Load()
	tx.EachMap(func(name string, _ synod.SeqNo, _ int) bool {
		if strings.HasPrefix(name, tables.PublicPrefix) {
			testkit.NoError(t, loader.Map(name, 1))
			tx.ForEach(name, func(key, value []byte) bool { return loader.Put(key, value, 1) == nil })
		}
		return true
	})
	loader.Finish(at)
	chain := secrets.NewChain()
	chain.Set(1, secret)
	dir, err := snapshot.OpenDir(snapshot.Config{Main: path, FS: ledger.Disk()})
	testkit.NoError(t, err)
	pending, err := dir.Write(t.Context(), snapshot.State{Tx: forged.Begin(), Leaf: leaf, ViewStarts: []synod.SeqNo{1, 1}, Secrets: chain})
	testkit.NoError(t, err)
	return pending
}

// lastSignatureIn returns the last signature of a ledger, and a tree with all entries.
func lastSignatureIn(t *testing.T, dir string) (*ledger.Entry, *tree.Tree) {
	t.Helper()
	log, err := ledger.Open(ledger.Config{Dir: dir})
	testkit.NoError(t, err)
	leaves := tree.NewTree()
	var last *ledger.Entry
	for seqno := synod.SeqNo(1); seqno <= log.Last(); seqno++ {
		raw, err := log.Read(seqno, seqno, 0)
		testkit.NoError(t, err)
		e, err := ledger.ParseEntry(bytes.Clone(raw[0]))
		testkit.NoError(t, err)
		if leaves.Append(e.Leaf()); e.IsSignature() {
			last = e
		}
	}
	testkit.NoError(t, log.Close())
	return last, leaves
}

// retagLastSignature puts the last signature of a ledger under another secret. It returns the
// signature's ID, and a tree with the entries before it.
func retagLastSignature(t *testing.T, dir string, secret *secrets.Secret) (synod.TxID, *tree.Tree) {
	t.Helper()
	last, leaves := lastSignatureIn(t, dir)
	evidence := sha256.Sum256(secret.CommitEvidence(nil, last.TxID))
	public := bytes.Replace(last.Public, last.Evidence[:], evidence[:], 1)
	tag := secret.SealInPlace(last.IV, make([]byte, 0, secrets.TagSize), public)
	files, err := filepath.Glob(filepath.Join(dir, "ledger_*"))
	testkit.NoError(t, err)
	for _, f := range files {
		changed := bytes.Replace(contentOf(t, f), last.Raw, ledger.Build(last.Flags, tag, last.IV, public, nil), 1)
		testkit.NoError(t, errors.Join(os.Remove(f), os.WriteFile(f, changed, 0o600)))
	}
	return last.TxID, leaves
}

// completeWithKey gives a snapshot the receipt of a service with this key and certificate.
func completeWithKey(t *testing.T, p *snapshot.Pending, id synod.TxID, secret *secrets.Secret, serviceKey *ecdsa.PrivateKey, pem string) {
	t.Helper()
	nodeKey, errKey := identity.NewKey(identity.Secp256r1)
	cert, errCert := identity.ParseCertPEM([]byte(pem))
	testkit.NoError(t, errors.Join(errKey, errCert))
	csr, err := identity.NewCSR(nodeKey, "CN=CCF Node", nil)
	testkit.NoError(t, err)
	endorsed, err := identity.Endorse(csr, serviceKey, cert, time.Now(), 1)
	testkit.NoError(t, err)

	ws, err := p.Record()
	testkit.NoError(t, err)
	evidence := secret.CommitEvidence(nil, id)
	public := kv.AppendDomain(ledger.AppendPublicHeader(nil, id.SeqNo, p.Digest, sha256.Sum256(evidence)), ws, true)
	entry := ledger.Build(0, secret.SealInPlace(ledger.IV(id), make([]byte, 0, secrets.TagSize), public), ledger.IV(id), public, nil)
	rec := receipt.New(receipt.Signature{Cert: endorsed, NodeID: identity.NodeIDOf(&nodeKey.PublicKey)},
		receipt.LeafComponents{WriteSetDigest: sha256.Sum256(entry), CommitEvidence: string(evidence), ClaimsDigest: p.Digest}, []receipt.Step{{}})
	rec.Signature, err = identity.SignDigest(nodeKey, rec.Root())
	testkit.NoError(t, err)
	text, err := rec.MarshalJSON()
	testkit.NoError(t, errors.Join(err, p.Recorded(id.SeqNo)))
	_, err = p.Complete(text)
	testkit.NoError(t, err)
}
