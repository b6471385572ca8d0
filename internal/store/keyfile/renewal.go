package keyfile

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"synod/internal/base/expiry"
	"synod/internal/base/redact"
	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/store/wholefile"
)

const (
	// Life is the default validity of a person's certificate, as in CCF.
	Life = 365 * expiry.Day
	// backdated is how long before now a renewed certificate becomes valid, because a node's clock may be slower.
	backdated = 5 * time.Minute
)

// The ends of the names of the files that a renewal writes.
const (
	// userSuffix is for a member who is a user too. The member's ID is the digest of its first certificate,
	// and its vote and its share hang on that ID. So that file must stay.
	userSuffix = "_user_cert.pem"
	// nextSuffix is for a certificate that the service has not accepted yet.
	nextSuffix = "_next_cert.pem"
	// earlierSuffix is for the replaced certificates, newest first. Other services may still know only these.
	earlierSuffix = "_earlier_certs.pem"
)

// ErrIssued is the error for a certificate that its holder cannot renew.
var ErrIssued = errors.New("the certificate is not self-signed, so only its issuer can renew it")

// UserCertificate returns the name of the file with the certificate that a person shows as a user.
func UserCertificate(name string) string {
	files := Locate(name)
	if exists(files.prefix + userSuffix) {
		return files.prefix + userSuffix
	}
	return files.Certificate
}

// RenewedOf returns the file with the certificate that has followed those in a file of earlier ones. It returns ""
// for any other file.
func RenewedOf(file string) string {
	name, isEarlier := strings.CutSuffix(file, earlierSuffix)
	if !isEarlier {
		return ""
	}
	return UserCertificate(name)
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return !errors.Is(err, fs.ErrNotExist)
}

// withNewDates returns a self-signed certificate with the subject and the extensions of another. Both are DER.
func withNewDates(der []byte, key crypto.Signer, life time.Duration) ([]byte, error) {
	old, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(old.RawIssuer, old.RawSubject) {
		return nil, ErrIssued
	}
	return selfSign(&x509.Certificate{RawSubject: old.RawSubject, ExtraExtensions: old.Extensions}, key, life)
}

func selfSign(template *x509.Certificate, key crypto.Signer, life time.Duration) ([]byte, error) {
	now := time.Now()
	template.NotBefore = now.Add(-backdated)
	template.NotAfter = now.Add(life)
	return x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
}

// Renewal has the certificates of one user's key. A renewal can wait days for votes, or be interrupted, so
// Prepare saves the next certificate, and only Finish puts it to use.
type Renewal struct {
	redact.Struct

	Present *x509.Certificate
	Next    *x509.Certificate   // nil unless a renewal is under way
	Earlier []*x509.Certificate // newest first

	name string
	key  crypto.Signer
}

// OpenRenewal reads the other certificates of a user's key. A renewal writes only certificates.
func OpenRenewal(name string, present *x509.Certificate, key crypto.Signer) (*Renewal, error) {
	r := &Renewal{Present: present, name: Locate(name).prefix, key: key}
	next, err := readCertificates(r.NextFile(), r.name, present.RawSubjectPublicKeyInfo)
	if err != nil {
		return nil, err
	}
	if len(next) > 0 {
		r.Next = next[0]
	}
	r.Earlier, err = EarlierCertificates(name, present.RawSubjectPublicKeyInfo)
	return r, err
}

// EarlierCertificates returns those that renewals of a user's key have replaced, the newest first. publicKey is DER.
func EarlierCertificates(name string, publicKey []byte) ([]*x509.Certificate, error) {
	return readCertificates(Locate(name).prefix+earlierSuffix, name, publicKey)
}

// EarlierOf is EarlierCertificates for a file with a user's certificate.
func EarlierOf(file string, cert *x509.Certificate) ([]*x509.Certificate, error) {
	return EarlierCertificates(strings.TrimSuffix(file, userSuffix), cert.RawSubjectPublicKeyInfo)
}

// readCertificates returns the certificates of a file that may be missing. One for another key would take that user's
// rights, or give them away, so it is an error.
func readCertificates(file, name string, publicKey []byte) ([]*x509.Certificate, error) {
	if !exists(file) {
		return nil, nil
	}
	text, err := textfile.ReadPEM(file)
	if err != nil {
		return nil, err
	}
	var all []*x509.Certificate
	for block := range strings.SplitAfterSeq(string(text), "-----END CERTIFICATE-----") {
		if strings.TrimSpace(block) == "" {
			continue
		}
		cert, err := identity.ParseCertPEM([]byte(block))
		if err == nil && !bytes.Equal(cert.RawSubjectPublicKeyInfo, publicKey) {
			err = errors.New("the certificate is for another key")
		}
		if err != nil {
			return nil, fmt.Errorf("%s does not belong to the key of %s, so move it away: %w", file, name, err)
		}
		all = append(all, cert)
	}
	return all, nil
}

// NextFile returns the name of the file with Next.
func (r *Renewal) NextFile() string { return r.name + nextSuffix }

// Prepare makes and saves Next, unless there is a valid one already.
func (r *Renewal) Prepare(life time.Duration) error {
	now := time.Now()
	if r.Next != nil && !now.Before(r.Next.NotBefore) && now.Before(r.Next.NotAfter) {
		return nil
	}
	der, err := withNewDates(r.Present.Raw, r.key, life)
	if err != nil {
		return err
	}
	r.Next, err = x509.ParseCertificate(der)
	if err != nil {
		return err
	}
	return wholefile.Write(r.NextFile(), []byte(identity.CertPEM(der)), 0o644)
}

// Finish makes Next the present certificate. isMember says that Present is also a member's certificate.
func (r *Renewal) Finish(isMember bool) error {
	r.Earlier = slices.Insert(r.Earlier, 0, r.Present)
	var earlier []byte
	for _, cert := range r.Earlier {
		earlier = append(earlier, identity.CertPEM(cert.Raw)...)
	}
	err := wholefile.Write(r.name+earlierSuffix, earlier, 0o644)
	if err != nil {
		return err
	}
	file := UserCertificate(r.name)
	// Who has an encryption key may be a member of another service. And a key file must never be replaced,
	// because it has the private keys too.
	files := Locate(r.name)
	if isMember || exists(files.PublicEncryptionKey) || file == files.Key {
		file = r.name + userSuffix
	}
	r.Present = r.Next
	r.Next = nil
	return wholefile.Rename(r.NextFile(), file)
}
