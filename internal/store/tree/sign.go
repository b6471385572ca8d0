package tree

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"

	"synod"
	"synod/internal/base/redact"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Signer makes signature transactions. The node's key signs the root, and the service's key
// signs it as COSE_Sign1 (CCF: src/node/history.h). The fields are set before the first use
// and do not change after that.
type Signer struct {
	redact.Struct

	NodeID     synod.NodeID
	NodeKey    *ecdsa.PrivateKey
	NodeCert   func() string // PEM of the service-endorsed certificate, or ""
	ServiceKey *ecdsa.PrivateKey
	ServiceKID string
	Issuer     string
	Subject    string
	Now        func() time.Time
	// COSEOnly reports whether the node leaves its own signature out of the next transaction, as
	// in the COSE-only mode of CCF 7. nil means never.
	COSEOnly func() bool
}

// Signature has the content of a signature transaction, before it is encoded.
type Signature struct {
	TxID     synod.TxID
	Root     [32]byte
	COSEOnly bool // only the service has signed, so Record is zero
	Record   tables.SignatureRecord
	COSE     []byte
	Below    merkle.Children // the hashes below Root; only with COSEOnly
	WriteSet *kv.WriteSet
}

// Sign makes the signature transaction id. root is the root over 0..id.SeqNo-1, and tree
// the serialised tree. This costs two ECDSA signatures, or one with COSEOnly. On P-384, two are made at
// the same time. On P-256, waking another goroutine would take longer than the signature.
func (s *Signer) Sign(id synod.TxID, root [32]byte, tree []byte) (*Signature, error) {
	claims := cose.LedgerSignature{KID: s.ServiceKID, IssuedAt: s.Now().Unix(), Issuer: s.Issuer, Subject: s.Subject, TxID: id}
	var envelope []byte
	seal := func() (err error) {
		envelope, err = cose.SignLedger(s.ServiceKey, claims, root)
		return err
	}
	if s.COSEOnly != nil && s.COSEOnly() {
		if err := seal(); err != nil {
			return nil, fmt.Errorf("sign root at %s with the service key: %w", id, err)
		}
		t, err := merkle.Deserialise(tree)
		if err != nil {
			return nil, fmt.Errorf("sign root at %s: %w", id, err)
		}
		below, _ := t.Children()
		return &Signature{TxID: id, Root: root, Below: below, COSEOnly: true, COSE: envelope, WriteSet: &kv.WriteSet{Maps: []kv.MapWrites{
			serviceRow(envelope), unit(tables.Tree, tree),
		}}}, nil
	}
	sealed := make(chan error, 1)
	if s.NodeKey.Curve == elliptic.P256() {
		sealed <- seal()
	} else {
		// Goroutine: signs with the service's key while this one signs with the node's. The caller waits.
		go func() { sealed <- seal() }()
	}
	nodeSig, err := identity.SignDigest(s.NodeKey, root)
	if serviceErr := <-sealed; serviceErr != nil {
		return nil, fmt.Errorf("sign root at %s with the service key: %w", id, serviceErr)
	}
	if err != nil {
		return nil, fmt.Errorf("sign root at %s with the node key: %w", id, err)
	}
	rec := tables.SignatureRecord{
		Cert:        s.NodeCert(),
		HashedNonce: hex.EncodeToString(make([]byte, 32)),
		Node:        s.NodeID,
		Root:        hex.EncodeToString(root[:]),
		Seqno:       id.SeqNo,
		Sig:         nodeSig,
		View:        id.View,
	}
	record, err := json.Marshal(rec)
	if err != nil {
		return nil, fmt.Errorf("encode signature at %s: %w", id, err)
	}
	return &Signature{TxID: id, Root: root, Record: rec, COSE: envelope, WriteSet: &kv.WriteSet{Maps: []kv.MapWrites{
		serviceRow(envelope), unit(tables.Signatures, record), unit(tables.Tree, tree),
	}}}, nil
}

func serviceRow(envelope []byte) kv.MapWrites {
	return unit(tables.COSESignatures, []byte(`"`+base64.StdEncoding.EncodeToString(envelope)+`"`))
}

func unit(name string, value []byte) kv.MapWrites {
	return kv.MapWrites{Name: name, Writes: []kv.Write{{Key: tables.UnitKey(), Value: value}}}
}
