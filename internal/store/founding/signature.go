package founding

import (
	"crypto/ecdsa"
	"crypto/sha512"
	"crypto/x509"

	"synod/internal/base/sha256hex"
	"synod/internal/store/tables"
)

// SignedDigest returns what the new key of a recovered service signs. Nothing else that it signs begins with label.
func SignedDigest(statement []byte) []byte {
	sum := sha512.Sum384(append([]byte(label), statement...))
	return sum[:]
}

// IsSignedBy reports whether the service key with a fingerprint has signed the statement of a row. Evidence
// shows only which code has made a statement, and that code can name the key of any service.
func IsSignedBy(row *tables.Founding, service string) bool {
	if sha256hex.Sum(row.ServiceKey) != service {
		return false
	}
	parsed, err := x509.ParsePKIXPublicKey(row.ServiceKey)
	if err != nil {
		return false
	}
	key, ok := parsed.(*ecdsa.PublicKey)
	return ok && ecdsa.VerifyASN1(key, SignedDigest(row.Statement), row.Signature)
}
