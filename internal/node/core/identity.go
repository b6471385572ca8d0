package core

import (
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"synod"
	"synod/internal/base/redact"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/node/custody"
	"synod/internal/store/tables"
	"synod/receipt"
)

// nodeIdentity has the public identity of this node.
type nodeIdentity struct {
	redact.Struct

	Node      synod.NodeID
	publicKey string // PEM
	CSR       string // PEM
	sans      []string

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

func (i *nodeIdentity) SelfSigned() string { return i.Self.Load().PEM }

// SigningCert returns the certificate for signatures. It is the one in the tables that the
// signature covers, even if it is not committed yet. So the first signatures of a service
// have a certificate.
func (b *Base) SigningCert() string {
	tx := b.Store.Begin()
	defer tx.Release()
	pem, _ := tx.Get(tables.NodeEndorsedCertificates, []byte(b.ID.Node))
	return string(pem)
}

// RenewSelfSigned makes a new self-signed certificate for a period.
func (b *Base) RenewSelfSigned(notBefore time.Time, days int) error {
	der, err := b.Gate.SelfSigned(identity.SelfSignedRequest{
		Subject: b.Config.NodeCertificate.SubjectName, SANs: b.ID.sans, NotBefore: notBefore, Days: days,
	})
	if err != nil {
		return fmt.Errorf("make the node's certificate: %w", err)
	}
	b.ID.Self.Store(b.NewServedCert(der))
	return nil
}

// NewServedCert prepares a certificate of this node's key for TLS.
func (b *Base) NewServedCert(der []byte) *servedCert {
	return &servedCert{PEM: identity.CertPEM(der), TLS: b.Gate.TLS(der)}
}

// subjectAltNames returns the configured names. Without them, it returns the hosts of the
// published addresses. The host of the option --published-host is always one of them.
func (b *Base) subjectAltNames() []string {
	sans := b.Config.NodeCertificate.SubjectAltNames
	if len(sans) == 0 {
		sans = b.publishedNames()
	}
	if host := b.Config.Network.PublishedHost; host != "" && !slices.Contains(sans, identity.SANOf(host)) {
		sans = append(slices.Clone(sans), identity.SANOf(host))
	}
	return sans
}

func (b *Base) publishedNames() []string {
	var sans []string
	seen := map[string]bool{}
	for _, name := range SortedKeys(b.Config.Network.RPCInterfaces) {
		itf := b.Config.Network.RPCInterfaces[name]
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
func (b *Base) SignRoot(below merkle.Children) (receipt.Signature, error) {
	cert := b.ID.Peer.Load()
	if cert == nil {
		return receipt.Signature{}, errors.New("the service has not endorsed this node yet: ask another node")
	}
	sig, err := b.Gate.SignRoot(below)
	return receipt.Signature{Sig: sig, Cert: identity.CertPEM(cert.Certificate[0]), NodeID: b.ID.Node, Root: below.Root()}, err
}

// UsePeerCertificate sets the certificate for connections to other nodes.
func (b *Base) UsePeerCertificate(pem string) error {
	cert, err := identity.ParseCertPEM([]byte(pem))
	if err != nil {
		return fmt.Errorf("endorsed certificate: %w", err)
	}
	b.ID.Peer.Store(b.NewServedCert(cert.Raw).TLS)
	return nil
}

// NewNodeIdentity makes the node's keys and its first certificate.
func (b *Base) NewNodeIdentity(from time.Time) error {
	var err error
	if b.Gate, err = custody.New(identity.Curve(b.Config.NodeCertificate.CurveID), b.Service); err != nil {
		return err
	}
	id := &nodeIdentity{Node: identity.NodeIDOf(b.Gate.PublicKey()), sans: b.subjectAltNames()}
	if id.publicKey, err = identity.PublicKeyPEM(b.Gate.PublicKey()); err != nil {
		return err
	}
	if id.CSR, err = b.Gate.Request(b.Config.NodeCertificate.SubjectName, id.sans); err != nil {
		return fmt.Errorf("make the node's certificate request: %w", err)
	}
	b.ID = id
	return b.RenewSelfSigned(from, int(b.Config.NodeCertificate.InitialValidityDays))
}
