package check

import (
	"bytes"
	"crypto/ecdsa"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// signatureWrites has the values that a signature transaction writes.
type signatureWrites struct{ node, cose, tree []byte }

func (s *signatureWrites) take(m kv.MapWrites) error {
	if m.Name == tables.COSESignatures && len(m.Writes) > 1 {
		// The other keys have the signatures of a second identity, which Unchecked counts.
		m.Writes = slices.DeleteFunc(slices.Clone(m.Writes), func(w kv.Write) bool { return !bytes.Equal(w.Key, tables.UnitKey()) })
	}
	if len(m.Removes) != 0 || len(m.Writes) != 1 || !bytes.Equal(m.Writes[0].Key, tables.UnitKey()) {
		return fmt.Errorf("table %s: want one written value", m.Name)
	}
	value := m.Writes[0].Value
	switch m.Name {
	case tables.Signatures:
		s.node = value
	case tables.COSESignatures:
		s.cose = value
	default:
		s.tree = value
	}
	return nil
}

// signature returns the Check for a signature transaction, or nil for any other
// transaction. It already checks everything that needs no public-key operation.
func (v *Verifier) signature(d *Decoded, w *signatureWrites) (*Check, error) {
	e := d.entry
	if w.node == nil && w.cose == nil && w.tree == nil {
		return nil, nil
	}
	// As in CCF, a signature transaction writes only the tree, and the signature of the node,
	// of the service, or both (CCF: src/kv/deserialise.h).
	want := 2
	if w.node != nil && w.cose != nil {
		want = 3
	}
	if w.node == nil && w.cose == nil || w.tree == nil || len(d.Maps) != want || len(e.Cipher) != 0 {
		return nil, errors.New("a signature transaction writes other tables")
	}
	check := &Check{TxID: e.TxID, Previous: v.signed, root: v.tree.Root(), serviceKey: v.state.serviceKey}
	if w.node != nil {
		if err := v.setNode(check, w.node); err != nil {
			return nil, err
		}
	}
	switch {
	case d.tree.fault != nil:
		return nil, d.tree.fault
	case w.node == nil && d.tree.root != check.root:
		return nil, check.changed()
	case d.tree.last != e.TxID.SeqNo-1 || d.tree.root != check.root:
		return nil, errors.New("the serialised tree does not match the entries before it")
	}
	if w.cose != nil {
		if check.serviceKey == nil && !v.state.partial {
			return nil, errors.New("service signature: the ledger has no service certificate before it")
		}
		if err := check.setCOSE(w.cose); err != nil {
			return nil, fmt.Errorf("service signature: %w", err)
		}
	}
	return check, nil
}

// setNode adds the node's signature to a check.
func (v *Verifier) setNode(c *Check, record []byte) (err error) {
	var rec tables.SignatureRecord
	if err := json.Unmarshal(record, &rec); err != nil {
		return fmt.Errorf("signature record: %w", err)
	}
	if id := (synod.TxID{View: rec.View, SeqNo: rec.Seqno}); id != c.TxID {
		return fmt.Errorf("the signature is for transaction %s", id)
	}
	if rec.Root != hex.EncodeToString(c.root[:]) {
		return c.changed()
	}
	c.nodeSignature, c.nodeCert = rec.Sig, rec.Cert
	c.nodeKey, err = v.signingKey(&rec)
	return err
}

// changed returns the error for a signature over other entries.
func (c *Check) changed() error {
	first, last := c.Previous.SeqNo+1, c.TxID.SeqNo-1
	if first == last {
		return fmt.Errorf("the signed root does not match the entries before it: entry %d was changed", first)
	}
	return fmt.Errorf("the signed root does not match the entries before it: an entry from %d to %d was changed", first, last)
}

// signingKey returns the key of the node in a signature record.
func (v *Verifier) signingKey(rec *tables.SignatureRecord) (*ecdsa.PublicKey, error) {
	status, known := v.state.nodeStatus[rec.Node]
	key := v.state.nodeKey[rec.Node]
	switch {
	case v.state.partial && (!known || key == nil): // an earlier entry may have added the node
		return certificateKey([]byte(rec.Cert))
	case !known:
		return nil, fmt.Errorf("signed by node %s, which is not in the ledger", rec.Node)
	case status == tables.NodePending:
		return nil, fmt.Errorf("signed by node %s, which was not trusted yet", rec.Node)
	case !slices.Contains(nodeStatuses, status) && !slices.Contains(formerNodeStatuses, status):
		return nil, fmt.Errorf("signed by node %s, which has the unknown status %q", rec.Node, status)
	case key == nil:
		return nil, fmt.Errorf("signed by node %s, which has no certificate of its own key in the ledger", rec.Node)
	}
	if rec.Cert == "" {
		return key, nil
	}
	if v.cert.pem != rec.Cert {
		of, err := certificateKey([]byte(rec.Cert))
		if err != nil {
			return nil, fmt.Errorf("certificate in the signature record: %w", err)
		}
		v.cert.pem, v.cert.key = rec.Cert, of
	}
	if !v.cert.key.Equal(key) {
		return nil, fmt.Errorf("the certificate in the signature record does not belong to node %s", rec.Node)
	}
	return key, nil
}

// Check verifies the signatures of one signature transaction. It is independent of the
// Verifier that made it, and can run on any goroutine.
type Check struct {
	TxID     synod.TxID // the signature transaction
	Previous synod.TxID // the previous signature; zero if this is the first

	root          merkle.Hash
	nodeKey       *ecdsa.PublicKey // nil if only the service signed
	nodeCert      string           // PEM; "" if the node had none yet
	nodeSignature []byte
	serviceKey    *ecdsa.PublicKey // nil if no entry has named a service yet
	cose          *cose.Message    // nil if the service did not sign
	coseKeyID     string
}

func (c *Check) setCOSE(value []byte) error {
	var encoded tables.Bytes
	if err := json.Unmarshal(value, &encoded); err != nil {
		return err
	}
	sig, msg, err := cose.ParseLedgerSignature(encoded)
	if err != nil {
		return err
	}
	switch {
	case sig.TxID != c.TxID:
		return fmt.Errorf("it is for transaction %s", sig.TxID)
	case c.serviceKey != nil && sig.KID != identity.ServiceKID(c.serviceKey):
		return fmt.Errorf("signed with key %s, but the service's key is %s", sig.KID, identity.ServiceKID(c.serviceKey))
	}
	c.cose, c.coseKeyID = msg, sig.KID
	return nil
}

// Run verifies the signatures. The error is an *Error without a file name.
func (c *Check) Run() error {
	if c.nodeKey != nil && !identity.VerifyDigest(c.nodeKey, c.root, c.nodeSignature) {
		return &Error{TxID: c.TxID, Since: c.Previous, Reason: "the node's signature does not verify"}
	}
	if c.cose == nil || c.serviceKey == nil { // without a key, Vouched is false
		return nil
	}
	if err := c.cose.Verify(c.serviceKey, c.root[:]); err != nil {
		return &Error{TxID: c.TxID, Since: c.Previous, Reason: fmt.Sprintf("the service's signature does not verify: %s", err)}
	}
	return nil
}

// HasCOSE reports whether the transaction has the service's COSE signature.
func (c *Check) HasCOSE() bool { return c.cose != nil }

// ServiceKey returns the key that Run and Vouched take for the service's.
func (c *Check) ServiceKey() *ecdsa.PublicKey { return c.serviceKey }

// Vouched reports whether the service's own key confirms a signature whose Run succeeded:
// the service signed, or endorsed the node that did. Any other signature proves no more
// than the entries before it, which list the nodes: an attacker who writes the files could
// add a node there and sign with its key. Early signatures of a service can lack this,
// because the node had no certificate yet.
func (c *Check) Vouched() bool {
	return c.serviceKey != nil && (c.cose != nil || c.nodeEndorsedBy(c.serviceKey))
}

func (c *Check) nodeEndorsedBy(key *ecdsa.PublicKey) bool {
	cert, err := identity.ParseCertPEM([]byte(c.nodeCert))
	return err == nil && identity.EndorsedBy(cert, key) == nil
}
