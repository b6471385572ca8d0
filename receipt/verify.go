package receipt

import (
	"crypto/ecdsa"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"time"

	"synod"
)

// Options has the trusted certificate and the expected content. Only ServiceCert is
// required. If other fields are set, the receipt must match them.
type Options struct {
	// ServiceCert is the PEM certificate of the trusted service. Use the current
	// certificate. Its validity dates are not checked.
	ServiceCert []byte

	// NodeCert is the PEM certificate of the signing node, for JSON receipts that do not
	// include it.
	NodeCert []byte

	// Endorsements prove, for a COSE receipt from before a recovery, that the current
	// service succeeds the identity that signed it. They are COSE_Sign1 messages, newest
	// first. JSON receipts include their endorsements.
	Endorsements [][]byte

	// Entry is the complete ledger entry of the transaction. If only the entry's SHA-256 is
	// known, set WriteSetDigest instead.
	Entry          []byte
	WriteSetDigest *[32]byte

	Claims *[32]byte  // digest of the application's claims
	TxID   synod.TxID // not checked if zero

	// Cache, if set, saves time if many JSON receipts share signatures. The results are the same.
	Cache *Cache

	// Checked, if set, is called after each check, with nil or with the error, which Verify
	// then also returns. A check without a call was not made.
	Checked func(Check, error)
}

// Check names one check of a receipt.
type Check string

// The checks. CheckNode applies only to JSON receipts, and CheckExpected only if the
// Options expect something.
const (
	CheckSignature Check = "signature" // over the root that results from leaf and proof
	CheckNode      Check = "node"      // the node's ID is the hash of the signing key
	CheckService   Check = "service"   // the signing key belongs to the trusted service, or is endorsed by it
	CheckExpected  Check = "expected"  // content, claims and transaction match the Options
)

// done reports a check to Checked and returns its error.
func (o Options) done(c Check, err error) error {
	if o.Checked != nil {
		o.Checked(c, err)
	}
	return err
}

// Result has the facts that a receipt proves.
type Result struct {
	TxID synod.TxID // ID of the transaction; zero if the receipt does not have it
	Root [32]byte   // signed Merkle root

	// WriteSetDigest is zero for signature transactions. If TxID is zero, it is only some hash in the signed
	// tree: CCF before 2.0 made such receipts for write sets, but anybody can cut a receipt down to one.
	WriteSetDigest [32]byte
	ClaimsDigest   [32]byte // zero without claims
	IsSignature    bool     // the receipt belongs to a signature transaction and proves only Root

	// JSON receipts:
	NodeID synod.NodeID // ID of the signing node

	// COSE receipts:
	SignatureTxID synod.TxID // the signature transaction that covers TxID
	IssuedAt      time.Time  // time of the signature, by the service's clock
	Issuer        string
	Subject       string
}

// Verify checks the whole receipt: the signature over the root, the certificate of the
// node, the chain from the node to the trusted service, and the values that o expects.
func (r *Receipt) Verify(o Options) (Result, error) {
	res, err := r.result()
	if err != nil {
		return Result{}, err
	}
	trusted, err := o.trusted()
	if err != nil {
		return Result{}, o.done(CheckService, err)
	}
	node, err := r.node(o)
	if err == nil {
		err = o.Cache.once(func() error { return checkSignature(node, res.Root, r.Signature) }, node.Raw, res.Root[:], r.Signature)
	}
	if err := o.done(CheckSignature, err); err != nil {
		return Result{}, err
	}
	id := sha256.Sum256(node.RawSubjectPublicKeyInfo)
	if hex.EncodeToString(id[:]) != string(r.NodeID) {
		return Result{}, o.done(CheckNode, ErrWrongNode)
	}
	_ = o.done(CheckNode, nil)
	if err := o.done(CheckService, r.checkChain(node, trusted, res.TxID, o.Cache)); err != nil {
		return Result{}, err
	}
	return res, o.check(res)
}

func checkSignature(node *x509.Certificate, root [32]byte, signature []byte) error {
	key, ok := node.PublicKey.(*ecdsa.PublicKey)
	if !ok {
		return malformed("the node's key is not an elliptic curve key")
	}
	if !ecdsa.VerifyASN1(key, root[:], signature) {
		return ErrBadSignature
	}
	return nil
}

// result returns the values in the receipt, before any check.
func (r *Receipt) result() (Result, error) {
	if (r.Leaf == nil) == (r.LeafComponents == nil) {
		return Result{}, malformed("want either a leaf or its components")
	}
	res := Result{Root: r.Root(), NodeID: r.NodeID, IsSignature: r.IsSignature()}
	if l := r.LeafComponents; l != nil {
		id, err := l.TxID()
		if err != nil {
			return Result{}, err
		}
		res.TxID, res.WriteSetDigest, res.ClaimsDigest = id, l.WriteSetDigest, l.ClaimsDigest
	} else if !res.IsSignature {
		res.WriteSetDigest = *r.Leaf
	}
	return res, nil
}

// check compares the proved values with the expected ones.
func (o Options) check(res Result) error {
	if o.WriteSetDigest == nil && o.Entry == nil && o.Claims == nil && o.TxID.IsZero() {
		return nil
	}
	return o.done(CheckExpected, o.compare(res))
}

func (o Options) compare(res Result) error {
	if o.WriteSetDigest != nil && !equal(*o.WriteSetDigest, res.WriteSetDigest) {
		return ErrWriteSetMismatch
	}
	if o.Entry != nil && !equal(sha256.Sum256(o.Entry), res.WriteSetDigest) {
		return ErrWriteSetMismatch
	}
	// In a receipt that was cut down to its leaf, the two or three hashes below that leaf would pass for an entry.
	if res.TxID.IsZero() && (len(o.Entry) == 2*sha256.Size || len(o.Entry) == 3*sha256.Size) {
		return fmt.Errorf("%w: the receipt names no transaction, and the entry can be a part of the Merkle tree", ErrWriteSetMismatch)
	}
	if o.Claims != nil && !equal(*o.Claims, res.ClaimsDigest) {
		return ErrClaimsMismatch
	}
	if !o.TxID.IsZero() && o.TxID != res.TxID {
		return ErrTxIDMismatch
	}
	return nil
}

func equal(a, b [32]byte) bool { return subtle.ConstantTimeCompare(a[:], b[:]) == 1 }
