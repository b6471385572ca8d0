package holders

import (
	"crypto/x509"

	"synod/internal/base/sha256hex"
)

// Sizes is a transaction.
type Sizes interface {
	Versions
	Len(table string) int
}

// HasEnded reports whether members have removed a certificate's key since the ledger's user id got its roles.
func HasEnded(tx Sizes, id string, der []byte) bool {
	if tx.Len(endedKeys) == 0 {
		return false
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return true
	}
	ended, found := tx.VersionOfPreviousWrite(endedKeys, []byte(sha256hex.Sum(cert.RawSubjectPublicKeyInfo)))
	_, given := LaterRow(tx, []byte(id))
	return found && ended >= given
}
