package historical

import (
	"crypto/ecdsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
	"synod/receipt"
)

var signaturesOfBenchmark = flag.Int("signatures", 200, "signatures of 5000 transactions in BenchmarkReceipt; 100 times as many of one")

type service struct {
	key  *ecdsa.PrivateKey
	cert *x509.Certificate
}

func newService() service {
	key := testkit.Must(identity.NewKey(identity.Secp384r1))
	der := testkit.Must(identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=Service", NotBefore: time.Now(), Days: 1}))
	return service{key, testkit.Must(x509.ParseCertificate(der))}
}

// longLedger is a ledger on disk in which every batch-th entry is a signature.
type longLedger struct {
	service
	log     *ledger.Log
	secret  *secrets.Secret
	tree    *tree.Tree
	signer  tree.Signer
	batch   synod.SeqNo
	last    synod.TxID
	pending [][]byte
}

func newLongLedger(t testing.TB, signatures int, batch synod.SeqNo, coseOnly bool) *longLedger {
	t.Helper()
	l := &longLedger{service: newService(), secret: testkit.Must(secrets.NewSecret()), tree: tree.NewTree(), batch: batch, last: synod.TxID{View: 2}}
	l.log = testkit.Must(ledger.Open(ledger.Config{Dir: t.TempDir()}))
	t.Cleanup(func() { _ = l.log.Close() })
	key := testkit.Must(identity.NewKey(identity.Secp384r1))
	cert := testkit.Must(identity.Endorse(testkit.Must(identity.NewCSR(key, "CN=Node", nil)), l.key, l.cert, time.Now(), 1))
	l.signer = tree.Signer{
		NodeID: identity.NodeIDOf(&key.PublicKey), NodeKey: key, NodeCert: func() string { return cert }, ServiceKey: l.key,
		ServiceKID: identity.ServiceKID(&l.key.PublicKey), COSEOnly: func() bool { return coseOnly },
		Now: func() time.Time { return longLedgerBegan.Add(time.Duration(l.last.SeqNo+1) * time.Second) }, //nolint:gosec // a small seqno
	}
	l.add(0, writeOf(tables.Service, tables.UnitKey(), testkit.Must(json.Marshal(tables.ServiceInfo{Cert: identity.CertPEM(l.cert.Raw), Status: tables.ServiceOpen}))))
	const chunkBytes = 5 << 20
	size := 0
	for left := signatures; left > 0; left-- {
		for (l.last.SeqNo+1)%batch != 0 {
			size += l.add(0, writeOf("records", binary.AppendUvarint(nil, uint64(l.last.SeqNo)), make([]byte, 200)))
		}
		id := synod.TxID{View: 2, SeqNo: l.last.SeqNo + 1}
		sig := testkit.Must(l.signer.Sign(id, l.tree.Root(), testkit.Must(l.tree.Serialise(l.last.SeqNo))))
		if size < chunkBytes && left > 1 {
			size += l.add(0, sig.WriteSet)
		} else {
			l.add(ledger.FlagForceChunkAfter, sig.WriteSet)
			if err := errors.Join(l.log.Append(l.log.Last()+1, l.pending), l.log.Commit(id.SeqNo)); err != nil {
				t.Fatal(err)
			}
			size, l.pending = 0, nil
		}
		l.tree.Flush(id.SeqNo)
	}
	return l
}

func writeOf(name string, key, value []byte) *kv.WriteSet {
	return &kv.WriteSet{Maps: []kv.MapWrites{{Name: name, Writes: []kv.Write{{Key: key, Value: value}}}}}
}

// add makes the next entry, and returns its size.
func (l *longLedger) add(flags byte, ws *kv.WriteSet) int {
	l.last.SeqNo++
	public := ledger.AppendPublicHeader(nil, l.last.SeqNo, [32]byte{}, sha256.Sum256(l.secret.CommitEvidence(nil, l.last)))
	public, private, iv := kv.AppendDomain(public, ws, true), kv.AppendDomain(nil, ws, false), secrets.IV(l.last, false)
	raw := ledger.Build(flags, l.secret.SealInPlace(iv, private, public), iv, public, private)
	l.tree.Append(testkit.Must(ledger.ParseEntry(raw)).Leaf())
	l.pending = append(l.pending, raw)
	return len(raw)
}

// reader describes the node that reads a longLedger.
type reader struct {
	joined    bool // it began with a snapshot, and so does not know where the signatures are
	recovered bool // the ledger is of the previous service
	hardware  bool
}

func (l *longLedger) history(r reader) *History {
	present, info := l.service, tables.ServiceInfo{Status: tables.ServiceOpen, CurrentServiceCreateTxID: &synod.TxID{View: 2, SeqNo: 1}}
	if r.recovered {
		present, info.PreviousServiceIdentityVersion = newService(), new(uint64(1))
		info.CurrentServiceCreateTxID = &synod.TxID{View: 4, SeqNo: l.last.SeqNo + 1}
	}
	info.Cert = identity.CertPEM(present.cert.Raw)
	store, chain := kv.New(), secrets.NewChain()
	testkit.Must(0, store.Commit(writeOf(tables.Service, tables.UnitKey(), testkit.Must(json.Marshal(info))), synod.TxID{View: 2, SeqNo: 1}))
	chain.Set(1, l.secret)
	own := l.tree
	if r.joined {
		own = testkit.Must(tree.From(testkit.Must(l.tree.Release().Serialise(uint64(l.last.SeqNo-1), uint64(l.last.SeqNo-1))), l.last.SeqNo, testkit.Must(l.tree.Leaf(l.last.SeqNo))))
	}
	return New(Config{
		SoftLimit: sizes.Historical, SignatureBytes: sizes.Signatures,
		Entries:        l.log.Read,
		Files:          l.log,
		SignatureAfter: func(s synod.SeqNo) (synod.SeqNo, bool) { return (s/l.batch + 1) * l.batch, !r.joined },
		ViewOf:         func(synod.SeqNo) (synod.View, bool) { return 2, true },
		Committed:      func() synod.TxID { return l.last },
		Moved:          func() <-chan struct{} { return nil },
		OnHardware:     func() bool { return r.hardware },
		Store:          store, Secrets: chain, Tree: own,
		Service: func() *x509.Certificate { return present.cert },
		Endorse: func(former *x509.Certificate, first, last synod.SeqNo) (string, error) {
			return identity.EndorseService(former, first, last, present.key, present.cert)
		},
		SignRoot: func(c merkle.Children) (receipt.Signature, error) {
			sig, err := identity.SignDigest(l.signer.NodeKey, c.Root())
			return receipt.Signature{Sig: sig, Cert: l.signer.NodeCert(), NodeID: l.signer.NodeID, Root: c.Root()}, err
		},
	})
}

func receiptAt(h *History, seqno synod.SeqNo) ([]byte, error) {
	s, err := h.readOne(seqno)
	if err != nil {
		return nil, err
	}
	proof, err := s.shown.Proof()
	if err != nil {
		return nil, err
	}
	return proof.Receipt, nil
}

var readers = []struct {
	name string
	reader
}{
	{"founder", reader{}},
	{"joined", reader{joined: true}},
	{"recovered", reader{joined: true, recovered: true}},
	{"hardware", reader{joined: true, hardware: true}},
}

// BenchmarkReceipt is the cost of the receipt of a random transaction, without HTTP. Each run begins
// with empty caches.
func BenchmarkReceipt(b *testing.B) {
	for _, c := range []struct {
		batch    synod.SeqNo
		coseOnly bool
	}{{5000, false}, {2, false}, {2, true}} {
		b.Run(fmt.Sprintf("batch=%d,coseOnly=%t", c.batch, c.coseOnly), func(b *testing.B) {
			signatures := *signaturesOfBenchmark
			if c.batch == 2 {
				signatures *= 100
			}
			l := newLongLedger(b, signatures, c.batch, c.coseOnly)
			for _, r := range readers {
				if c.coseOnly && r.recovered {
					continue // needs a signature of the present service
				}
				b.Run(r.name, func(b *testing.B) {
					h, random := l.history(r.reader), rand.New(rand.NewPCG(1, 2)) //nolint:gosec // a seeded benchmark
					for b.Loop() {
						testkit.Must(receiptAt(h, 1+synod.SeqNo(random.Uint64N(uint64(l.last.SeqNo)))))
					}
				})
			}
		})
	}
}

// TestReceiptsReadLittle: the ledger has more transactions under a signature than one block of its tree.
func TestReceiptsReadLittle(t *testing.T) {
	const batch = 300
	l := newLongLedger(t, 6, batch, false)
	for _, r := range readers {
		h, read := l.history(r.reader), 0
		h.cfg.Entries = func(from, to synod.SeqNo, most int) ([][]byte, error) {
			entries, err := l.log.Read(from, to, most)
			read += len(entries)
			return entries, err
		}
		// The first round searches for signatures. Without hardware, it needs only the next one.
		first := 2 * batch
		if r.hardware {
			first = 10 * batch
		}
		for _, most := range []int{first, 8} {
			for seqno := synod.SeqNo(2); seqno < l.last.SeqNo; seqno += 151 {
				read = 0
				got := testkit.Must(receipt.Parse(testkit.Must(receiptAt(h, seqno))))
				_, err := got.Verify(receipt.Options{ServiceCert: []byte(identity.CertPEM(h.cfg.Service().Raw)), TxID: synod.TxID{View: 2, SeqNo: seqno}})
				if err != nil || read > most {
					t.Errorf("%s, entry %d: got %v after %d entries, want a valid receipt after at most %d", r.name, seqno, err, read, most)
				}
			}
		}
	}
}

// The leaves of a remembered signature are read again, and the host may have changed them meanwhile.
func TestChangedLeavesOfRememberedSignatureAreRefused(t *testing.T) {
	p := ccfPast(t)
	was, genuine := testkit.Must(p.readOne(23)), maps.Clone(p.entries)
	leaf := p.rewrite(t, 23, []byte("private record 0"), []byte("forged, record 0"))
	p.rewrite(t, 25, was.leaf[:], leaf[:])
	_, err := p.fetchChanges(23, 23, false)
	if _, err2 := p.readOne(23); !errors.Is(err, ErrNotBelieved) || !errors.Is(err2, ErrNotBelieved) {
		t.Errorf("got %v and %v, want ErrNotBelieved", err, err2)
	}
	p.entries = genuine
	if _, err := p.readOne(23); err != nil {
		t.Errorf("restored ledger: got %v, want no error", err)
	}
}

func TestSignatureCacheIsBounded(t *testing.T) {
	for _, leaves := range []synod.SeqNo{1, leavesMax / 10} {
		c, last := newSignatureCache(signaturesMax, leavesMax), synod.SeqNo(0)
		for range signaturesMax + 10 {
			last += leaves
			for range 2 {
				c.put(&outlined{verifiedSignature: &verifiedSignature{id: synod.TxID{SeqNo: last}}, min: last - leaves})
			}
		}
		if want := min(signaturesMax, int(leavesMax/leaves)); len(c.all) != want || len(c.added) != want || c.leaves != uint64(want)*uint64(leaves) { //nolint:gosec // a small constant
			t.Errorf("signatures of %d leaves: got %d with %d leaves, want %d", leaves, len(c.all), c.leaves, want)
		}
	}
}

// countReads counts the entries that a History reads as a whole.
func countReads(h *History) *int {
	read, all := 0, h.cfg.Entries
	h.cfg.Entries = func(from, to synod.SeqNo, most int) ([][]byte, error) {
		entries, err := all(from, to, most)
		read += len(entries)
		return entries, err
	}
	return &read
}

func TestReceiptsReadEachSignatureOnce(t *testing.T) {
	const signatures = 8
	l := newLongLedger(t, signatures, 300, false)
	for _, hardware := range []bool{false, true} {
		h := l.history(reader{joined: true, hardware: hardware})
		read, want := countReads(h), signatures
		for seqno := synod.SeqNo(1); seqno < l.last.SeqNo; seqno += 14 {
			testkit.Must(receiptAt(h, seqno))
			want++
		}
		if *read != want {
			t.Errorf("hardware %t: read %d entries, want %d", hardware, *read, want)
		}
	}
}

func TestProvenSubtreesConfirmOnlyGenuineLeaves(t *testing.T) {
	const entries = 150
	l := newLongLedger(t, entries/2, 2, true)
	h := l.history(reader{joined: true, hardware: true})
	read, genuine := countReads(h), 0
	for i := range synod.SeqNo(2 * entries) {
		seqno := 1 + i*37%entries
		if err := h.confirm(seqno, [32]byte{1}); !errors.Is(err, ErrNotBelieved) {
			t.Fatalf("another leaf for entry %d: got %v, want ErrNotBelieved", seqno, err)
		}
		*read = 0
		testkit.Must(0, h.confirm(seqno, testkit.Must(l.tree.Leaf(seqno))))
		genuine += *read
	}
	if genuine > entries {
		t.Errorf("read %d signatures, want at most %d", genuine, entries)
	}
	for s, got := range h.proven.hashes {
		if want, ok := l.tree.Subtree(s); !ok || got != want {
			t.Errorf("%+v: got %x, want %x", s, got, want)
		}
	}
	h.Skip(1, entries)
	if s, _, ok := h.proven.above(h.skipped.Load(), 2); ok {
		t.Errorf("after a catch-up: got %+v, want no subtree", s)
	}
}

func TestFilesFindEachSignatureOfCCF(t *testing.T) {
	p, files := ccfPast(t), testkit.Must(ledger.Open(ledger.Config{Dir: t.TempDir()}))
	t.Cleanup(func() { _ = files.Close() })
	var all [][]byte
	for seqno := range p.last.SeqNo {
		all = append(all, p.entries[seqno+1])
	}
	testkit.Must(0, files.Append(1, all))
	for seqno := range p.last.SeqNo {
		want := testkit.Must(p.findSignature(seqno + 1))
		if got, err := files.SignatureAfter(seqno, p.last.SeqNo); got != want || err != nil {
			t.Errorf("after entry %d: got %d and %v, want %d", seqno, got, err, want)
		}
	}
}

// A catch-up calls Skip, then replaces the tree, and then commits. Indexes begin to read at once.
func TestTreeBeforeACatchUpProvesNothingAfterIt(t *testing.T) {
	forged, genuine := newLongLedger(t, 4, 2, true), newLongLedger(t, 8, 2, true)
	synctest.Test(t, func(t *testing.T) {
		h, after := forged.history(reader{joined: true, hardware: true}), genuine.history(reader{joined: true})
		leaf, moved, during := testkit.Must(forged.tree.Leaf(2)), make(chan struct{}), make(chan error, 1)
		h.cfg.Moved = func() <-chan struct{} { return moved }
		h.Skip(forged.last.SeqNo, genuine.last.SeqNo)
		go func() { during <- h.confirm(2, leaf) }()
		synctest.Wait()
		h.cfg.Tree.Adopt(after.cfg.Tree)
		h.cfg.Committed, h.cfg.Entries, h.cfg.Files = after.cfg.Committed, after.cfg.Entries, after.cfg.Files
		close(moved)
		if first, second := <-during, h.confirm(2, leaf); !errors.Is(first, ErrNotBelieved) || !errors.Is(second, ErrNotBelieved) {
			t.Errorf("a forged signature: got %v during the catch-up and %v after it, want ErrNotBelieved", first, second)
		}
		if err := h.confirm(2, testkit.Must(genuine.tree.Leaf(2))); err != nil {
			t.Errorf("the genuine signature: %v", err)
		}
	})
}

// longLedgerBegan is the time of transaction 0. Each further one takes a second.
var longLedgerBegan = time.Now()
