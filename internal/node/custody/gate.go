package custody

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"synod"
	"synod/internal/base/redact"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/sealing"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// Gate holds the keys of one node. Its own keys are made at the start and never stored.
type Gate struct {
	redact.Struct

	node    Node
	service *Service
	id      synod.NodeID
	curve   identity.Curve

	nodeKey       *ecdsa.PrivateKey
	decryptionKey *rsa.PrivateKey
	encryptionKey string // PEM
	chain         *secrets.Chain
	record        record

	// These are set before the replica runs.
	serviceKey *ecdsa.PrivateKey // nil until a joining node is trusted
	origin     synod.SeqNo       // first transaction of the service
	joined     bool              // another node has made the service's first secret
	recovered  *[32]byte         // digest of the snapshot from which the service was recovered on hardware, zero for none; otherwise nil
	unsealed   *sealing.Service  // from which the service resumes; nil otherwise
	resumed    *secrets.Secret   // the newest secret before the resume

	// anchor is the entry from which a committed signature has a tag under the newest secret that the
	// node was given. It is 0 until the fields above are set.
	anchor   atomic.Uint64
	excluded atomic.Uint64            // the last entry of the log, if that is a rekey without a secret for this node; otherwise 0
	snapshot atomic.Pointer[Snapshot] // from which the tables come; nil if the node has read the whole ledger
	recovery atomic.Pointer[recovery] // nil unless the node waits for the lost service's secrets
	misled   atomic.Bool              // it waits for them in an open service, and stays unproven
}

// Node has the parts of a node that the gate reads.
type Node struct {
	Store  *kv.Store
	Tree   *tree.Tree
	Ledger *ledger.Log
	// Claims is what this node's own evidence proves.
	Claims attest.Claims
	// Evidence is this evidence.
	Evidence tables.QuoteInfo
	// Verifier checks the evidence of other nodes, without a policy.
	Verifier func() attest.Verifier
}

// KeysOfTest returns the encryption key for a node of a test, in place of a new key, which takes long to
// make. Programs always pass nil: TestOnlyTestsGiveANodeItsKey enforces that.
type KeysOfTest func() (key *rsa.PrivateKey, publicPEM string, err error)

// New makes the keys of a node of a service.
func New(curve identity.Curve, service *Service, ofTest KeysOfTest) (*Gate, error) {
	newEncryptionKey := identity.NewNodeEncryptionKey
	if ofTest != nil {
		newEncryptionKey = ofTest
	}
	g := &Gate{service: service, curve: curve, chain: secrets.NewChain(), record: record{attested: map[synod.NodeID]bool{}}}
	var err error
	if g.nodeKey, err = identity.NewKey(curve); err != nil {
		return nil, fmt.Errorf("make the node's key: %w", err)
	}
	if g.decryptionKey, g.encryptionKey, err = newEncryptionKey(); err != nil {
		return nil, fmt.Errorf("make the node's encryption key: %w", err)
	}
	g.id = identity.NodeIDOf(&g.nodeKey.PublicKey)
	return g, nil
}

// Attach gives the gate the parts of its node. Call it before the store is used.
func (g *Gate) Attach(n Node) {
	g.node = n
	g.watchCommits()
	if g.OnHardware() {
		g.watchHolders()
	}
}

// OnHardware reports whether this node runs in a TEE. No table can change that.
func (g *Gate) OnHardware() bool { return g.node.Claims.Platform.IsHardware() }

// LedgerSecrets returns the secrets for the code that encrypts and decrypts entries and snapshots.
func (g *Gate) LedgerSecrets() *secrets.Chain { return g.chain }

// PublicKey returns the node's public key.
func (g *Gate) PublicKey() *ecdsa.PublicKey { return new(g.nodeKey.PublicKey) }

// EncryptionKey returns the public key with which others encrypt ledger secrets for this node, as PEM.
func (g *Gate) EncryptionKey() string { return g.encryptionKey + boundMark }

// Request returns the node's certificate request, as PEM.
func (g *Gate) Request(subject string, sans []string) (string, error) {
	return identity.NewCSR(g.nodeKey, subject, sans)
}

// SelfSigned returns a certificate for the node's key, as DER.
func (g *Gate) SelfSigned(r identity.SelfSignedRequest) ([]byte, error) {
	return identity.SelfSigned(g.nodeKey, r)
}

// TLS returns a certificate of the node's key for crypto/tls.
func (g *Gate) TLS(der []byte) *tls.Certificate {
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: tlsKey{g}}
}

// tlsKey signs handshakes, and cannot be encoded.
type tlsKey struct{ gate *Gate }

func (k tlsKey) Public() crypto.PublicKey { return k.gate.PublicKey() }

func (k tlsKey) Sign(random io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	return k.gate.nodeKey.Sign(random, digest, opts)
}

// NewServiceKey makes the key and the first certificate of a new or a recovered service.
func (g *Gate) NewServiceKey(r identity.SelfSignedRequest) error {
	key, err := identity.NewKey(g.curve)
	if err != nil {
		return fmt.Errorf("make the service's key: %w", err)
	}
	der, err := identity.SelfSigned(key, r)
	if err != nil {
		return fmt.Errorf("make the service's certificate: %w", err)
	}
	return g.setServiceKey(key, identity.CertPEM(der))
}

func (g *Gate) setServiceKey(key *ecdsa.PrivateKey, cert string) error {
	if err := g.service.Set(cert); err != nil {
		return err
	}
	if !key.PublicKey.Equal(g.service.Key()) {
		return errors.New("the service's key does not match its certificate")
	}
	g.serviceKey = key
	return nil
}

// Found makes the first ledger secret of a service, whose first transaction is origin.
func (g *Gate) Found(origin synod.SeqNo) error {
	secret, err := secrets.NewSecret()
	if err != nil {
		return err
	}
	g.origin = origin
	g.chain.Keep(secrets.Entry{From: origin, Secret: secret})
	g.anchor.Store(1)
	return nil
}

// Service is the certificate of the one service to which a process belongs. The first certificate
// fixes the key: a node that served the host's own service must never ask another for its secrets.
type Service struct{ current atomic.Pointer[serviceCert] }

type serviceCert struct {
	pem  string
	cert *x509.Certificate
	key  *ecdsa.PublicKey
	kid  string // of key
}

// ErrOtherService is returned for a certificate with another key than that of this node's service.
var ErrOtherService = errors.New("the certificate has another key than this node's service")

// Set sets the first certificate, or a renewed one. One goroutine at a time may call it.
func (s *Service) Set(pem string) error {
	cert, err := identity.ParseCertPEM([]byte(pem))
	if err != nil {
		return fmt.Errorf("service certificate: %w", err)
	}
	key, ok := cert.PublicKey.(*ecdsa.PublicKey)
	if !ok {
		return fmt.Errorf("the service certificate has a key of type %s, not ECDSA", cert.PublicKeyAlgorithm)
	}
	if was := s.current.Load(); was != nil && !was.key.Equal(key) {
		return ErrOtherService
	}
	s.current.Store(&serviceCert{pem, cert, key, identity.ServiceKID(key)})
	return nil
}

// PEM returns the current certificate as text.
func (s *Service) PEM() string { return s.current.Load().pem }

// Certificate returns the current certificate.
func (s *Service) Certificate() *x509.Certificate { return s.current.Load().cert }

// Key returns the service's public key.
func (s *Service) Key() *ecdsa.PublicKey { return s.current.Load().key }

// KID returns the ID by which signatures name the service's key.
func (s *Service) KID() string { return s.current.Load().kid }
