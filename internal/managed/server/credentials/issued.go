package credentials

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"sync"

	"synod/internal/base/redact"
	"synod/internal/crypto/identity"
	"synod/internal/store/wholefile"
)

// IssuedFile is the file beside ca.pem with the server's TLS key and its certificates.
const IssuedFile = "tls.pem"

// issued are the certificates that an Authority issues for its server. They are stored, because a browser's
// exception holds for one certificate.
//
// A client that names a host gets a certificate for that host alone. So a further name changes nothing for it,
// and does not violate the constraints of a root that it installed earlier. All others get one for all hosts.
type issued struct {
	redact.Struct

	authority *Authority
	hosts     []string
	lasting   []string // hosts without the machine's name, which changes with a container or a DHCP lease
	log       *slog.Logger
	file      string
	key       *ecdsa.PrivateKey // of all certificates, because sign-ins are bound to it

	mu    sync.Mutex
	certs []*x509.Certificate // guarded by mu
}

// openIssued reads the stored certificates. It replaces what is damaged, because clients rely only on the authority.
func openIssued(a *Authority, hosts []string, log *slog.Logger) (*issued, error) {
	s := &issued{authority: a, hosts: hosts, log: log, file: filepath.Join(filepath.Dir(a.file), IssuedFile)}
	machine := LocalHosts()[len(LoopbackHosts()):]
	s.lasting = slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return slices.Contains(machine, host) })
	text, _ := wholefile.Read(s.file) //nolint:errcheck // no text has no key
	stored, _ := parseKey(text)       //nolint:errcheck // nil is no ECDSA key
	var certs []*x509.Certificate
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		cert, err := identity.ParseCertPEM(pem.EncodeToMemory(block))
		if err == nil && cert.CheckSignatureFrom(a.Certificate()) == nil {
			certs = append(certs, cert)
		}
	}
	key, ok := stored.(*ecdsa.PrivateKey)
	if !ok || len(certs) == 0 { // whoever has copied the key of an earlier authority has this key too
		var err error
		s.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		return s, err
	}
	s.key = key
	s.certs = slices.DeleteFunc(certs, func(cert *x509.Certificate) bool { return !s.isCurrent(cert) })
	return s, nil
}

// isCurrent reports whether a certificate of the authority fits the present configuration.
func (s *issued) isCurrent(cert *x509.Certificate) bool {
	life := cmp.Or(s.authority.life.Server, CertificateLife) + clockSkew
	if !s.key.PublicKey.Equal(cert.PublicKey) || cert.NotAfter.Sub(cert.NotBefore) != life {
		return false
	}
	if !bytes.Equal(cert.RawIssuer, s.authority.Certificate().RawSubject) {
		return false
	}
	isForOne := slices.ContainsFunc(s.hosts, func(host string) bool { return isFor(cert, []string{host}) })
	return isForOne || isFor(cert, s.hosts) || isFor(cert, s.lasting)
}

// get returns the certificate for a client, which may be nil. It issues one if there is none, or its renewal is due.
func (s *issued) get(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	hosts := s.hostsFor(hello)
	s.mu.Lock()
	defer s.mu.Unlock()
	fits := func(cert *x509.Certificate) bool { return isFor(cert, hosts) }
	i := slices.IndexFunc(s.certs, fits)
	if i >= 0 && !isRenewalDue(s.certs[i], s.authority.now()) {
		return s.pair(s.certs[i]), nil
	}
	cert, err := s.authority.certify(&s.key.PublicKey, hosts)
	if err != nil {
		return nil, fmt.Errorf("server certificate: %w", err)
	}
	s.certs = append(slices.DeleteFunc(s.certs, fits), cert)
	err = s.store()
	if err != nil && s.log != nil { // people need the server most when its disk is full
		s.log.Warn("failed to store the server's certificate; the next start makes another one", "err", err.Error())
	}
	return s.pair(cert), nil
}

// hostsFor returns the hosts in a client's certificate. They are always from s.hosts.
func (s *issued) hostsFor(hello *tls.ClientHelloInfo) []string {
	if hello == nil {
		return s.hosts
	}
	// A browser has called an address. Proxies, which offer no HTTP/2, may verify a name that they do not send.
	if hello.ServerName == "" && slices.Contains(hello.SupportedProtos, "h2") && len(s.lasting) > 0 {
		return s.lasting
	}
	for _, host := range s.hosts {
		candidate := x509.Certificate{DNSNames: []string{host}}
		if candidate.VerifyHostname(hello.ServerName) == nil {
			return []string{host}
		}
	}
	return s.hosts
}

func (s *issued) pair(cert *x509.Certificate) *tls.Certificate {
	return &tls.Certificate{Certificate: [][]byte{cert.Raw}, PrivateKey: s.key, Leaf: cert}
}

func (s *issued) store() error {
	der, err := x509.MarshalPKCS8PrivateKey(s.key)
	if err != nil {
		return err
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	for _, cert := range s.certs {
		text = append(text, identity.CertPEM(cert.Raw)...)
	}
	return wholefile.Write(s.file, text, 0o600)
}

// isFor reports whether a certificate has exactly some hosts, in any order.
func isFor(cert *x509.Certificate, hosts []string) bool {
	names, addresses := splitHosts(hosts)
	if len(names) != len(cert.DNSNames) || len(addresses) != len(cert.IPAddresses) {
		return false
	}
	lacksName := slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(cert.DNSNames, name) })
	lacksAddress := slices.ContainsFunc(addresses, func(ip net.IP) bool { return !slices.ContainsFunc(cert.IPAddresses, ip.Equal) })
	return !lacksName && !lacksAddress
}

func splitHosts(hosts []string) (names []string, addresses []net.IP) {
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			addresses = append(addresses, ip)
		} else {
			names = append(names, host)
		}
	}
	return names, addresses
}
