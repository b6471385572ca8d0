package snapshot

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/receipt"
)

// The faults of a snapshot, in addition to ErrMalformed, ledger.ErrMalformed and the errors
// of package receipt.
var (
	// ErrNoReceipt is returned for a file without a receipt. The snapshot was never
	// committed, or CCF 1.x wrote it.
	ErrNoReceipt = errors.New("the snapshot has no receipt")
	// ErrSignatureReceipt is returned if the receipt belongs to a signature transaction,
	// which has no claims.
	ErrSignatureReceipt = errors.New("the snapshot's receipt is for a signature transaction, not for a snapshot")
	// ErrDigest is returned if the receipt is for another snapshot.
	ErrDigest = errors.New("the snapshot's digest does not match its receipt")
	// ErrReplaced is returned if the snapshot does not have Trust.Digest.
	ErrReplaced = errors.New("the snapshot was replaced after the node had verified it: start the node again")
	// ErrEvidence is returned if the receipt's transaction does not record this snapshot.
	ErrEvidence = errors.New("the snapshot's evidence is invalid")
	// ErrInconsistent is returned if the tables in the snapshot contradict its head.
	ErrInconsistent = errors.New("the snapshot is inconsistent")
)

// ReceiptMax is the maximum size of a receipt, in bytes.
const ReceiptMax = 1 << 20

// Trust has the values that a snapshot must match.
type Trust struct {
	// Service is the PEM certificate of the service that must have endorsed the signing
	// node. For a joining node this is the current service, and for a recovery the previous
	// one. Its validity dates are not checked.
	Service []byte
	// Name is the name of the file. The receipt must belong to the evidence transaction in
	// this name. The zero Name is not checked.
	Name ledger.SnapshotName
	// Evidence, if set, returns the ledger entry of the evidence transaction. The entry
	// must match the receipt and record this snapshot. Failing that, Load with ledger
	// secrets makes the same check without the ledger; see rebuilt and sameSecret. Without
	// both, the receipt could belong to a transaction of an application that lets users
	// choose claims.
	Evidence func(synod.SeqNo) ([]byte, error)
	// Recovery, if set, is the first entry of a recovery that has dropped the evidence. Its
	// founding statement must name this snapshot.
	Recovery *ledger.Entry
	// Recorded says that an authenticated ledger records Digest; see Proof.IsRecord. The
	// evidence is then not checked again. It has no effect without Digest.
	Recorded bool
	// Running is the PEM certificate of the service that loads the snapshot, or "". Only
	// if it has another key than Service can the snapshot be from CCF 7. Only then the
	// weaker check of sameSecret is enough.
	Running string
	// Digest is the digest from an earlier Verify or Load of this file. Zero is not checked.
	Digest [32]byte
}

// Proof has the facts that a verified snapshot proves.
type Proof struct {
	Entry
	Leaf       [32]byte      // see State
	ViewStarts []synod.SeqNo // see State
	Evidence   synod.TxID    // transaction that recorded the digest
	Signer     synod.NodeID  // node that signed the receipt; "" for a COSE receipt
}

// Verify makes all checks of a snapshot file that need no ledger secrets and no loading.
// Its memory is constant.
func Verify(file io.ReaderAt, size int64, trust Trust) (*Proof, error) {
	r, err := open(file, size, trust)
	if err != nil {
		return nil, err
	}
	if err := r.source(r.head.MapsAt, r.head.ReceiptAt, func([]byte) {}).drain(); err != nil {
		return nil, err
	}
	if err := r.check(nil); err != nil {
		return nil, err
	}
	return &r.proof, nil
}

// A reader reads a file whose receipt is verified. It is not known yet whether the receipt
// belongs to the content.
type reader struct {
	file   io.ReaderAt
	head   *ledger.SnapshotHead
	trust  Trust
	digest hash.Hash // over the entry so far
	public []byte    // the head of the public domain
	claims receipt.Result
	cose   *receipt.COSEReceipt // nil for a JSON receipt
	proof  Proof
	buf    []byte
	fault  error // of the file
}

// open reads the head and verifies the receipt: its signature, and that its transaction has
// claims.
func open(file io.ReaderAt, size int64, trust Trust) (*reader, error) {
	head, err := ledger.ReadSnapshotHead(file, size)
	if err != nil {
		return nil, err
	}
	r := &reader{file: file, head: head, trust: trust, digest: sha256.New(), buf: make([]byte, readBuffer)}
	if err := r.verifyReceipt(size); err != nil {
		return nil, err
	}
	if trust.Digest != [32]byte{} && trust.Digest != r.claims.ClaimsDigest {
		return nil, ErrReplaced
	}
	r.proof = Proof{
		Entry: Entry{SeqNo: head.SeqNo, Size: head.ReceiptAt, Digest: r.claims.ClaimsDigest},
		Leaf:  head.Hash, ViewStarts: head.ViewStarts, Evidence: r.claims.TxID, Signer: r.claims.NodeID,
	}
	// The digest covers the parsed bytes, because a second read of the disk could return
	// others.
	fixed := make([]byte, ledger.PublicAt)
	ledger.PutHeader(fixed, 0, int(head.ReceiptAt-ledger.HeaderSize))
	iv := ledger.SnapshotIV(head.SeqNo)
	copy(fixed[ledger.TagAt:], head.Tag[:])
	copy(fixed[ledger.IVAt:], iv[:])
	binary.LittleEndian.PutUint64(fixed[ledger.LengthAt:], uint64(head.CipherAt-ledger.PublicAt)) //nolint:gosec // a size is not negative
	r.public = ledger.AppendSnapshotHeader(nil, head.SeqNo, head.Hash, head.ViewStarts)
	binary.LittleEndian.PutUint64(r.public[1+8:], head.MaxConflict)
	r.digest.Write(fixed)
	r.digest.Write(r.public)
	return r, nil
}

func (r *reader) verifyReceipt(size int64) error {
	n := size - r.head.ReceiptAt
	switch {
	case n == 0:
		return ErrNoReceipt
	case n > ReceiptMax:
		return fmt.Errorf("%w: a receipt of %d bytes", ErrMalformed, n)
	}
	text := make([]byte, n)
	if _, err := io.ReadFull(io.NewSectionReader(r.file, r.head.ReceiptAt, n), text); err != nil {
		return err
	}
	verify := r.verifyJSON
	if text[0] == coseSign1 {
		verify = r.verifyCOSE
	}
	if err := verify(text); err != nil {
		return err
	}
	if at := r.claims.TxID.SeqNo; at <= r.head.SeqNo {
		return fmt.Errorf("%w: transaction %s is not after the snapshot at %d", ErrEvidence, r.claims.TxID, r.head.SeqNo)
	}
	if name := r.trust.Name; name != (ledger.SnapshotName{}) &&
		(name.SeqNo != r.head.SeqNo || name.Evidence != r.claims.TxID.SeqNo) {
		return fmt.Errorf("%w: the file is named %s, but holds the snapshot at %d with evidence at %d",
			ErrEvidence, name, r.head.SeqNo, r.claims.TxID.SeqNo)
	}
	return nil
}

func (r *reader) verifyJSON(text []byte) error {
	rec, err := receipt.Parse(text)
	switch {
	case err != nil:
		return err
	case rec.LeafComponents == nil:
		return ErrSignatureReceipt
	case rec.LeafComponents.WithoutClaims:
		return fmt.Errorf("%w: its receipt has no claims digest", ErrEvidence)
	}
	if r.claims, err = rec.Verify(receipt.Options{ServiceCert: r.trust.Service}); err != nil {
		return err
	}
	// A receipt also verifies through the endorsement of an earlier key, which former nodes have.
	node, errNode := identity.ParseCertPEM([]byte(rec.Cert))
	service, errService := identity.ParseCertPEM(r.trust.Service)
	if errNode != nil || errService != nil || identity.NodeIDOf(node.PublicKey) != rec.NodeID || identity.EndorsedBy(node, service.PublicKey) != nil {
		return fmt.Errorf("%w: the service's key has not certified the node that signed the snapshot", receipt.ErrWrongService)
	}
	return nil
}

// verifyCOSE verifies the receipt of a snapshot of CCF 7, or of a service with COSE-only signatures.
func (r *reader) verifyCOSE(text []byte) (err error) {
	if r.cose, err = receipt.ParseCOSE(text); err != nil {
		return err
	}
	r.claims, err = r.cose.Verify(receipt.Options{ServiceCert: r.trust.Service})
	return err
}

// coseSign1 is the first byte of a COSE_Sign1 with its tag.
const coseSign1 = 0xd2

// source reads a part of the entry and adds it to the digest.
func (r *reader) source(from, to int64, open func([]byte)) *source {
	return &source{file: r.file, at: from, end: to, digest: r.digest, open: open, fault: &r.fault, buf: r.buf}
}

// check checks, after the whole entry was read, that it matches the receipt. chain may be
// nil.
func (r *reader) check(chain *secrets.Chain) error {
	if [32]byte(r.digest.Sum(nil)) != r.claims.ClaimsDigest {
		return ErrDigest
	}
	if e := r.trust.Recovery; e != nil && !r.proof.IsRecord(e.TxID.SeqNo, statementIn(e)) {
		return fmt.Errorf("%w: the recovery at %s has removed it from the ledger, and did not begin from this snapshot", ErrEvidence, e.TxID)
	}
	if r.trust.Recorded && r.trust.Digest == r.claims.ClaimsDigest {
		return nil
	}
	var fault error
	if r.trust.Evidence != nil {
		raw, err := r.trust.Evidence(r.claims.TxID.SeqNo)
		if err != nil {
			return fmt.Errorf("evidence of the snapshot: %w", err)
		}
		if fault = evident(raw, r.claims, r.head.SeqNo); fault == nil {
			return nil
		}
	}
	switch {
	case chain == nil:
	case fault == nil && r.mayBeOfCCF7() && sameSecret(chain, r.head.SeqNo, r.claims.TxID, r.cose.Proofs[0].CommitEvidence):
	default: // also if the ledger is that of a primary whose last entries were never committed
		fault = rebuilt(chain, r.claims, r.proof.Entry)
	}
	if fault != nil {
		return fmt.Errorf("%w: %w", ErrEvidence, fault)
	}
	return nil
}

// mayBeOfCCF7 reports whether the snapshot has a COSE receipt of an earlier identity. The
// running service's own snapshots pass rebuilt with either kind of receipt, so they need no weaker check.
func (r *reader) mayBeOfCCF7() bool {
	return r.cose != nil && r.trust.Running != "" && !identity.SameKey(r.trust.Running, string(r.trust.Service))
}
