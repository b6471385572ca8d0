package userkeys

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"slices"

	"synod/internal/base/sha256hex"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

// Certificates returns the certificates that a row of tables.UserCerts admits: the first one, and further ones of its key.
func Certificates(row []byte) []*x509.Certificate {
	var certs []*x509.Certificate
	for {
		var block *pem.Block
		block, row = pem.Decode(row)
		if block == nil {
			return certs
		}
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := identity.ParseCertPEM(pem.EncodeToMemory(block))
		if err != nil {
			return certs
		}
		if len(certs) == 0 || SameKey(cert, certs[0]) {
			certs = append(certs, cert)
		}
	}
}

// SameKey reports whether two certificates are for one key.
func SameKey(a, b *x509.Certificate) bool {
	return bytes.Equal(a.RawSubjectPublicKeyInfo, b.RawSubjectPublicKeyInfo)
}

// KeyID returns the name of a certificate's key in tables.EndedKeys.
func KeyID(cert *x509.Certificate) string { return sha256hex.Sum(cert.RawSubjectPublicKeyInfo) }

// Fingerprints returns those of Certificates.
func Fingerprints(row []byte) []string {
	var all []string
	for _, cert := range Certificates(row) {
		all = append(all, sha256hex.Sum(cert.Raw))
	}
	return all
}

// Admits reports whether a row of tables.UserCerts admits the certificate with a fingerprint.
func Admits(row []byte, fingerprint string) bool {
	return slices.Contains(Fingerprints(row), fingerprint)
}

// IDOf returns the ID that belongs to a certificate's fingerprint. If that ID has ever passed on, the
// certificate may be a replaced one: it counts only if the ID's row Admits it.
func IDOf(tx tables.Reader, fingerprint []byte) (id []byte, hasPassedOn bool) {
	id, hasPassedOn = tx.Get(tables.UserIDs, fingerprint)
	if !hasPassedOn {
		return fingerprint, false
	}
	return id, true
}

// Named returns the ID of the user that a text names: by its ID, or by the fingerprint of a present certificate.
// Scripts for CCF compute the ID from the certificate's file.
func Named(tx tables.Reader, name string) string {
	id, hasPassedOn := IDOf(tx, []byte(name))
	row, _ := tx.Get(tables.UserCerts, id)
	if hasPassedOn && Admits(row, name) {
		return string(id)
	}
	return name
}

// Fingerprint returns that of a user's present certificate.
func Fingerprint(id string, row []byte) string {
	block, _ := pem.Decode(row)
	if block == nil || block.Type != "CERTIFICATE" {
		return id
	}
	return sha256hex.Sum(block.Bytes)
}

// KeyOf returns the KeyID of a row of tables.UserCerts, or "".
func KeyOf(row []byte) string {
	cert, err := identity.ParseCertPEM(row)
	if err != nil {
		return ""
	}
	return KeyID(cert)
}

// Signer returns the certificate, in PEM, of the user who has a certificate with a fingerprint.
func Signer(tx tables.Reader, fingerprint []byte) ([]byte, bool) {
	id, hasPassedOn := IDOf(tx, fingerprint)
	row, isUser := tx.Get(tables.UserCerts, id)
	if !hasPassedOn {
		return row, isUser
	}
	for _, cert := range Certificates(row) {
		if sha256hex.Sum(cert.Raw) == string(fingerprint) {
			return []byte(identity.CertPEM(cert.Raw)), true
		}
	}
	return nil, false
}
