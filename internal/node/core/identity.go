package core

import (
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"synod"
	"synod/internal/base/redact"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/node/config"
	"synod/internal/node/custody"
	"synod/internal/store/tables"
	"synod/receipt"
)

// Identity has the ID and the certificates of this node. Their private key stays in the gate.
type Identity struct {
	redact.Struct

	Node      synod.NodeID
	publicKey string // PEM
	CSR       string // PEM
	subject   string
	sans      []string
	gate      *custody.Gate

	Self     atomic.Pointer[servedCert]      // self-signed
	Granted  atomic.Pointer[servedCert]      // endorsed by the service; nil until its row is committed
	Endorsed atomic.Pointer[servedCert]      // the granted certificate when clients get it; nil before
	Peer     atomic.Pointer[tls.Certificate] // the certificate for other nodes
}

// servedCert is a certificate in the two forms that the node needs.
type servedCert struct {
	redact.Struct

	PEM string
	TLS *tls.Certificate
}

// NewIdentity returns the identity for the node key in gate. Its first certificate is valid from the given time.
func NewIdentity(cfg *config.Config, gate *custody.Gate, from time.Time) (*Identity, error) {
	id := &Identity{Node: identity.NodeIDOf(gate.PublicKey()), subject: cfg.NodeCertificate.SubjectName, sans: subjectAltNames(cfg), gate: gate}
	var err error
	id.publicKey, err = identity.PublicKeyPEM(gate.PublicKey())
	if err != nil {
		return nil, err
	}
	id.CSR, err = gate.Request(id.subject, id.sans)
	if err != nil {
		return nil, fmt.Errorf("make the node's certificate request: %w", err)
	}
	return id, id.RenewSelfSigned(from, int(cfg.NodeCertificate.InitialValidityDays))
}

// CertificateFor returns what a client interface with this authority presents, or nil if there is none yet.
// If a lasting root certifies the service, that certificate follows the node's.
func (i *Identity) CertificateFor(authority config.Authority) *tls.Certificate {
	if authority == config.AuthorityNode {
		return i.Self.Load().TLS
	}
	c := i.Endorsed.Load()
	if c == nil {
		return nil
	}
	root := i.gate.Root()
	if root == nil || root.Service == nil {
		return c.TLS
	}
	chain := *c.TLS
	chain.Certificate = [][]byte{c.TLS.Certificate[0], root.Service}
	return &chain
}

// SelfSigned returns the self-signed certificate as PEM.
func (i *Identity) SelfSigned() string { return i.Self.Load().PEM }

// RenewSelfSigned makes a new self-signed certificate for a period.
func (i *Identity) RenewSelfSigned(notBefore time.Time, days int) error {
	der, err := i.gate.SelfSigned(identity.SelfSignedRequest{
		Subject: i.subject, SANs: i.sans, NotBefore: notBefore, Days: days,
	})
	if err != nil {
		return fmt.Errorf("make the node's certificate: %w", err)
	}
	i.Self.Store(i.NewServedCert(der))
	return nil
}

// NewServedCert prepares a certificate of this node's key for TLS.
func (i *Identity) NewServedCert(der []byte) *servedCert {
	return &servedCert{PEM: identity.CertPEM(der), TLS: i.gate.TLS(der)}
}

// subjectAltNames returns the configured names. Without them, it returns the hosts of the
// published addresses. The host of the option --published-host is always one of them.
func subjectAltNames(cfg *config.Config) []string {
	sans := cfg.NodeCertificate.SubjectAltNames
	if len(sans) == 0 {
		sans = publishedNames(cfg)
	}
	if host := cfg.Network.PublishedHost; host != "" && !slices.Contains(sans, identity.SANOf(host)) {
		sans = append(slices.Clone(sans), identity.SANOf(host))
	}
	return sans
}

func publishedNames(cfg *config.Config) []string {
	var sans []string
	seen := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(cfg.Network.RPCInterfaces)) {
		itf := cfg.Network.RPCInterfaces[name]
		address := itf.PublishedAddress
		if address == "" {
			address = itf.BindAddress
		}
		host, _ := tables.SplitAddress(address)
		if seen[host] {
			continue
		}
		seen[host] = true
		sans = append(sans, identity.SANOf(host))
	}
	return sans
}

// SignRoot signs a root for a JSON receipt, if the ledger has only the service's signature of it.
func (i *Identity) SignRoot(below merkle.Children) (receipt.Signature, error) {
	cert := i.Peer.Load()
	if cert == nil {
		return receipt.Signature{}, errors.New("the service has not endorsed this node yet: ask another node")
	}
	sig, err := i.gate.SignRoot(below)
	return receipt.Signature{Sig: sig, Cert: identity.CertPEM(cert.Certificate[0]), NodeID: i.Node, Root: below.Root()}, err
}

// UsePeerCertificate sets the certificate for connections to other nodes.
func (i *Identity) UsePeerCertificate(pem string) error {
	cert, err := identity.ParseCertPEM([]byte(pem))
	if err != nil {
		return fmt.Errorf("endorsed certificate: %w", err)
	}
	i.Peer.Store(i.NewServedCert(cert.Raw).TLS)
	return nil
}
