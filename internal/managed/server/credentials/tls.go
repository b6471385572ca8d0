package credentials

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"synod/internal/base/redact"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/net/transport"
	"synod/internal/store/keyfile"
	"synod/internal/store/wholefile"
)

// Validity of the certificates that a server issues for itself.
const (
	// authorityLife is the validity of the server's own CA certificate.
	authorityLife = 10 * 365 * 24 * time.Hour
	// CertificateLife is the validity of the server's certificate. It is renewed after two thirds
	// of this time.
	CertificateLife = 90 * 24 * time.Hour
	// clockSkew is how long before its creation a new certificate is valid, because clocks differ.
	clockSkew = 5 * time.Minute
	// reloadInterval is the time between two checks of the configured certificate files.
	reloadInterval = 10 * time.Second
)

// Authority is the server's own certificate authority (CA), which its clients have to trust. Its
// certificate is in ca.pem in the data directory, its key in ca.key (mode 0600).
type Authority struct {
	redact.Struct

	file string // ca.pem
	key  crypto.Signer
	life Lifetimes
	now  func() time.Time

	mu   sync.Mutex
	cert *x509.Certificate // guarded by mu
}

// Lifetimes replace the usual validity of the CA's and the server's certificates, unless they are zero.
type Lifetimes struct {
	Authority, Server time.Duration
}

// OpenAuthority reads the authority in a directory, or creates one, with the usual lifetimes.
func OpenAuthority(dir string, now func() time.Time) (*Authority, error) {
	return Lifetimes{}.OpenAuthority(dir, now)
}

// OpenAuthority reads the authority in a directory, or creates one, and calls Renew.
func (l Lifetimes) OpenAuthority(dir string, now func() time.Time) (*Authority, error) {
	keyPath := filepath.Join(dir, "ca.key")
	if _, err := os.Stat(keyPath); errors.Is(err, fs.ErrNotExist) {
		if err := newKeyFile(keyPath); err != nil {
			return nil, fmt.Errorf("CA of the server: %w", err)
		}
	}
	a, err := ReadAuthority(dir, now)
	if err != nil {
		return nil, err
	}
	a.life = l
	return a, a.Renew()
}

// Certificate returns the present certificate of the authority.
func (a *Authority) Certificate() *x509.Certificate {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.cert
}

// ReadAuthority reads the authority in a directory, and changes nothing. If ca.pem does not exist,
// Certificate is nil.
func ReadAuthority(dir string, now func() time.Time) (*Authority, error) {
	certPath, keyPath := filepath.Join(dir, "ca.pem"), filepath.Join(dir, "ca.key")
	a := &Authority{file: certPath, now: now}
	text, err := wholefile.Read(keyPath)
	if err != nil {
		return nil, fmt.Errorf("CA of the server: %w", err)
	}
	if a.key, err = parseKey(text); err != nil {
		return nil, fmt.Errorf("CA of the server: %s: %w", keyPath, err)
	}
	text, err = os.ReadFile(certPath) //nolint:gosec // in the server's data directory
	if errors.Is(err, fs.ErrNotExist) {
		return a, nil
	}
	if err == nil {
		a.cert, err = parseAuthority(text, a.key)
	}
	if err != nil {
		return nil, fmt.Errorf("CA of the server: %s: %w", certPath, err)
	}
	return a, nil
}

func newKeyFile(path string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	return wholefile.Write(path, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600)
}

func parseKey(text []byte) (crypto.Signer, error) {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, errors.New("not a PEM key")
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, errors.New("not a PKCS #8 key")
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, errors.New("the key cannot sign")
	}
	return signer, nil
}

func parseAuthority(text []byte, key crypto.Signer) (*x509.Certificate, error) {
	cert, err := identity.ParseCertPEM(text)
	if err != nil {
		return nil, err
	}
	if pub, ok := cert.PublicKey.(interface{ Equal(crypto.PublicKey) bool }); !ok || !pub.Equal(key.Public()) {
		return nil, errors.New("the certificate does not match the key")
	}
	return cert, nil
}

// isRenewalDue reports whether two thirds of a certificate's validity are over, or if it has not begun
// because the clock was ahead when it was made.
func isRenewalDue(cert *x509.Certificate, now time.Time) bool {
	life := max(cert.NotAfter.Sub(cert.NotBefore)-clockSkew, 0)
	return now.Before(cert.NotBefore) || cert.NotAfter.Sub(now) < life/3
}

// Renew writes a new ca.pem for the same key, if the present one is due for renewal. Clients other
// than Synod's own need it before their copy expires.
func (a *Authority) Renew() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.cert != nil && !isRenewalDue(a.cert, a.now()) {
		return nil
	}
	name := transport.ServerAuthorityName
	if host, err := os.Hostname(); err == nil {
		name += " on " + host
	}
	template := a.template(pkix.Name{CommonName: name}, cmp.Or(a.life.Authority, authorityLife))
	if a.cert != nil { // clients find their copy by these, and a pod has another host name after each start
		template.RawSubject = a.cert.RawSubject
		template.SubjectKeyId = a.cert.SubjectKeyId
	}
	template.IsCA, template.BasicConstraintsValid, template.MaxPathLenZero = true, true, true
	template.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	der, err := x509.CreateCertificate(rand.Reader, template, template, a.key.Public(), a.key)
	if err == nil {
		err = wholefile.Write(a.file, []byte(identity.CertPEM(der)), 0o644)
	}
	if err != nil {
		return fmt.Errorf("CA of the server: %w", err)
	}
	a.cert, err = x509.ParseCertificate(der)
	return err
}

func (a *Authority) template(subject pkix.Name, life time.Duration) *x509.Certificate {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		panic(err) // crypto/rand never fails
	}
	now := a.now().UTC()
	return &x509.Certificate{SerialNumber: serial, Subject: subject, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(life)}
}

// Digest returns the SHA-256 of the CA certificate, in hex. Users compare it before they trust
// the certificate.
func (a *Authority) Digest() string {
	return sha256hex.Sum(a.Certificate().Raw)
}

// Issue returns a new server certificate for hosts, which are names or IP addresses.
func (a *Authority) Issue(hosts []string) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	leaf, err := a.certify(&key.PublicKey, hosts)
	if err != nil {
		return nil, err
	}
	return &tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: key, Leaf: leaf}, nil
}

func (a *Authority) certify(key *ecdsa.PublicKey, hosts []string) (*x509.Certificate, error) {
	template := a.template(pkix.Name{CommonName: hosts[0]}, cmp.Or(a.life.Server, CertificateLife))
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	template.DNSNames, template.IPAddresses = splitHosts(hosts)
	der, err := x509.CreateCertificate(rand.Reader, template, a.Certificate(), key, a.key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

// ServerTLS selects the certificate of a server, and the client certificates that it accepts.
type ServerTLS struct {
	Authority *Authority
	// Hosts are the names and addresses in the certificate that Authority issues.
	Hosts []string
	// CertFile and KeyFile replace the certificate of Authority, if they are set. They are reloaded
	// when they change.
	CertFile, KeyFile string
	// Check may refuse the certificate in CertFile. After a reload, the earlier one then stays. It may be nil.
	Check func(*x509.Certificate) error
	// ClientCA has the CA certificates of clients, PEM. Without it, the server requests no client
	// certificates.
	ClientCA []byte
	Now      func() time.Time
	// Log is told if a certificate of Authority cannot be stored, or Check refuses a reloaded one. It may be nil.
	Log *slog.Logger
}

// Config returns the TLS configuration of a listener. It renews and reloads the certificates
// automatically.
func (s ServerTLS) Config() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}, Time: s.Now}
	if len(s.ClientCA) > 0 {
		config.ClientCAs = x509.NewCertPool()
		if !config.ClientCAs.AppendCertsFromPEM(s.ClientCA) {
			return nil, errors.New("tls.clientCA contains no PEM certificate")
		}
		config.ClientAuth = tls.VerifyClientCertIfGiven
	}
	config.GetCertificate = (&servedCertificate{from: s}).get
	if s.CertFile == "" {
		own, err := openIssued(s.Authority, s.Hosts, s.Log)
		if err != nil {
			return nil, fmt.Errorf("server certificate: %w", err)
		}
		config.GetCertificate = own.get
	}
	if _, err := config.GetCertificate(nil); err != nil {
		return nil, err
	}
	return config, nil
}

// ServesHost reports whether the present certificate of a configuration from ServerTLS is valid for
// a host name or IP address without a port.
func ServesHost(config *tls.Config, host string) bool {
	cert := Served(config)
	return cert != nil && cert.VerifyHostname(host) == nil
}

// Served returns the certificate that a configuration from ServerTLS now serves to clients that name no host, or nil.
func Served(config *tls.Config) *x509.Certificate {
	cert, err := config.GetCertificate(nil)
	if err != nil {
		return nil
	}
	return cert.Leaf
}

// servedCertificate is the certificate from the configured files.
type servedCertificate struct {
	redact.Struct

	from ServerTLS

	mu      sync.Mutex
	current *tls.Certificate // guarded by mu
	looked  time.Time        // guarded by mu: when the files were last checked
	stamp   string           // guarded by mu: times and sizes of the loaded files
}

func (c *servedCertificate) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.from.Now()
	if c.current != nil && now.Sub(c.looked).Abs() < reloadInterval {
		return c.current, nil
	}
	c.looked = now
	stamp, err := fileStamp(c.from.CertFile, c.from.KeyFile)
	if c.current != nil && (err != nil || stamp == c.stamp) {
		return c.current, nil
	}
	loaded, err := LoadKeyPair(c.from.CertFile, c.from.KeyFile)
	if err != nil {
		if c.current != nil { // probably only one of the two files has been replaced yet
			return c.current, nil
		}
		return nil, fmt.Errorf("server certificate: %w", err)
	}
	if c.from.Check != nil {
		err = c.from.Check(loaded.Leaf)
	}
	c.stamp = stamp
	switch {
	case err == nil:
		c.current = &loaded
	case c.current == nil:
		return nil, fmt.Errorf("server certificate %s: %w", c.from.CertFile, err)
	case c.from.Log != nil:
		c.from.Log.Error("refused the new server certificate; the earlier one stays", "file", c.from.CertFile, "err", err.Error())
	}
	return c.current, nil
}

// LoadKeyPair reads a certificate and its key from PEM files. It accepts a chain in any order.
func LoadKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, key, err := keyfile.ReadPair(certFile, keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(cert, key)
}

func fileStamp(names ...string) (string, error) {
	stamp := ""
	for _, n := range names {
		info, err := os.Stat(n)
		if err != nil {
			return "", err
		}
		stamp += fmt.Sprintf("%d %d;", info.ModTime().UnixNano(), info.Size())
	}
	return stamp, nil
}

// LoopbackHosts returns the names and addresses that are always in a server's certificate.
func LoopbackHosts() []string { return []string{"localhost", "127.0.0.1", "::1"} }

// LocalHosts returns LoopbackHosts, and the name of this machine.
func LocalHosts() []string {
	hosts := LoopbackHosts()
	if name, err := os.Hostname(); err == nil && name != "localhost" {
		hosts = append(hosts, name)
	}
	return hosts
}

// OpenToken reads the static token in a file. If the file does not exist, it creates a token of 32
// random bytes in hex, with mode 0600.
func OpenToken(path string) (string, error) {
	text, err := textfile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		var b [32]byte
		rand.Read(b[:]) //nolint:errcheck // never fails
		text = []byte(hex.EncodeToString(b[:]) + "\n")
		err = wholefile.Write(path, text, 0o600)
	}
	if err != nil {
		return "", fmt.Errorf("static token: %w", err)
	}
	token := strings.TrimRight(string(text), "\r\n")
	if len(token) < tokenMin {
		return "", fmt.Errorf("static token: %s has fewer than %d characters: remove the file, and the server makes a new token", path, tokenMin)
	}
	return token, nil
}

// tokenMin is the minimum length of a static token, in characters.
const tokenMin = 16
