package sharekey

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

// Offer is a node's response to GET /node/recovery/share_key.
type Offer struct {
	Key             tables.Bytes     `json:"key"`              // an uncompressed point on P-384
	NodeCertificate string           `json:"node_certificate"` // PEM, signed by the service
	Signature       tables.Bytes     `json:"signature"`        // signature over Key with the node's key: ECDSA with SHA-384, DER
	Evidence        tables.QuoteInfo `json:"evidence"`         // evidence for the node's key

	// Shares has the SHA-256 of each member's encrypted share. Nothing in a share names its service, so a
	// server in between could hand a member the share of another one.
	Shares          map[synod.MemberID]tables.Bytes `json:"shares,omitempty"`
	SharesSignature tables.Bytes                    `json:"shares_signature,omitempty"` // over Key and Shares, like Signature
}

// NewOffer signs a key for recovery shares with the node's key.
func NewOffer(key []byte, node *ecdsa.PrivateKey, certificate string, evidence tables.QuoteInfo) (*Offer, error) {
	signature, err := ecdsa.SignASN1(rand.Reader, node, digest(key))
	if err != nil {
		return nil, fmt.Errorf("sign the key for recovery shares: %w", err)
	}
	return &Offer{Key: key, NodeCertificate: certificate, Signature: signature, Evidence: evidence}, nil
}

// digest is what a node's key signs; what else it signs does not begin like this.
func digest(key []byte) []byte {
	sum := sha512.Sum384(append([]byte(labelSignature), key...))
	return sum[:]
}

// SignShares adds the digests of the service's encrypted shares, signed with the node's key.
func (o *Offer) SignShares(node *ecdsa.PrivateKey, encrypted map[synod.MemberID]tables.Bytes) (err error) {
	o.Shares = map[synod.MemberID]tables.Bytes{}
	for id, share := range encrypted {
		sum := sha256.Sum256(share)
		o.Shares[id] = sum[:]
	}
	if o.SharesSignature, err = ecdsa.SignASN1(rand.Reader, node, o.sharesDigest()); err != nil {
		return fmt.Errorf("sign the digests of the recovery shares: %w", err)
	}
	return nil
}

func (o *Offer) sharesDigest() []byte {
	text := fmt.Appendf(nil, "%s%x\n", labelShares, []byte(o.Key))
	for _, id := range slices.Sorted(maps.Keys(o.Shares)) {
		text = fmt.Appendf(text, "%q %x\n", string(id), []byte(o.Shares[id]))
	}
	sum := sha512.Sum384(text)
	return sum[:]
}

// VerifyShare checks that a node of the service calls an encrypted share that of a member. Call it before
// you decrypt the share. service is the PEM certificate of the service that the member trusts.
func (o *Offer) VerifyShare(service []byte, member synod.MemberID, encrypted []byte) error {
	node, err := o.signer(service)
	if err != nil {
		return err
	}
	sum := sha256.Sum256(encrypted)
	if !ecdsa.VerifyASN1(node, o.sharesDigest(), o.SharesSignature) || !bytes.Equal(o.Shares[member], sum[:]) {
		return ErrOtherShare
	}
	return nil
}

// Proof describes who can read a share, after an offer was verified.
type Proof struct {
	NodeID string `json:"nodeId"`
	// Hardware reports whether the hardware proves which binary has the node's key: the
	// binary with this measurement and host data, in hex. Members must know which
	// measurements to accept. Without this proof, any binary could have the key.
	Hardware    bool            `json:"hardware"`
	Platform    attest.Platform `json:"platform,omitempty"`
	Measurement string          `json:"measurement,omitempty"`
	HostData    string          `json:"hostData,omitempty"`
}

// The errors of Verify. After any of them, the key must not be used.
var (
	ErrService   = errors.New("the node that offers the key does not belong to the trusted service")
	ErrSignature = errors.New("the key was not signed by the node that offers it")
	ErrEvidence  = errors.New("invalid evidence from the node that offers the key")
)

// ErrOtherShare means that an encrypted share must not be decrypted.
var ErrOtherShare = errors.New("it is not the share that this service has for the member, and could be one of another network")

// Verify checks an offer at the time now. service is the PEM certificate of the service
// that the receiver trusts.
func (o *Offer) Verify(service []byte, now time.Time) (*Proof, error) {
	return o.verify(service, attest.Verifier{Now: func() time.Time { return now }, Stored: true})
}

// signer returns the key of the node that has signed the offer, if that is a node of the service.
func (o *Offer) signer(service []byte) (*ecdsa.PublicKey, error) {
	trusted, err := identity.ParseCertPEM(service)
	if err != nil {
		return nil, fmt.Errorf("the service's %w", err)
	}
	node, err := identity.ParseCertPEM([]byte(o.NodeCertificate))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrService, err)
	}
	if err := identity.EndorsedBy(node, trusted.PublicKey); err != nil {
		return nil, ErrService
	}
	public, ok := node.PublicKey.(*ecdsa.PublicKey)
	if !ok || !ecdsa.VerifyASN1(public, digest(o.Key), o.Signature) {
		return nil, ErrSignature
	}
	return public, nil
}

func (o *Offer) verify(service []byte, v attest.Verifier) (*Proof, error) {
	public, err := o.signer(service)
	if err != nil {
		return nil, err
	}
	want, err := attest.ReportDataOf(public)
	if err != nil {
		return nil, err
	}
	e := o.Evidence
	if !e.OfNode() {
		return nil, fmt.Errorf("%w: unknown format %.40q", ErrEvidence, e.Format)
	}
	e.UVMEndorsements = nil // only a policy says who may endorse
	claims, err := v.Verify(e.ForVerifier(), want)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrEvidence, err)
	}
	if claims.TDX != nil && !claims.TDX.UpToDate {
		return nil, fmt.Errorf("%w: it lacks Intel's collateral, so its firmware version is unknown", ErrEvidence)
	}
	proof := &Proof{NodeID: hex.EncodeToString(want[:]), Hardware: e.OnHardware()}
	if proof.Hardware {
		proof.Platform, proof.Measurement, proof.HostData = claims.Platform, hex.EncodeToString(claims.Measurement), hex.EncodeToString(claims.HostData[:])
	}
	return proof, nil
}
