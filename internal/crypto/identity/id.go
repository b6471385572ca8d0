package identity

import (
	"bytes"
	"crypto"

	"synod"
	"synod/internal/base/sha256hex"
)

// BoundShareLabel is the OAEP label of a bound recovery share. It is no secret: it only stops
// tools that do not know it, because these send a share to any node.
const BoundShareLabel = "synod:bound-recovery-share"

// NodeIDOf returns the ID of the node with this signing key: the hex SHA-256 of its DER
// public key. For a type of key without a DER form it returns "", which is never a node's
// ID.
func NodeIDOf(pub crypto.PublicKey) synod.NodeID { return synod.NodeID(ServiceKID(pub)) }

// ServiceKID returns the key ID that the service's signatures contain: the hex SHA-256 of
// the DER public key, or "" for a key without a DER form.
func ServiceKID(pub crypto.PublicKey) string {
	der, err := PublicKeyDER(pub)
	if err != nil {
		return ""
	}
	return sha256hex.Sum(der)
}

// MemberIDOf returns the ID of the member with a DER certificate: its hex
// SHA-256.
func MemberIDOf(der []byte) synod.MemberID { return synod.MemberID(sha256hex.Sum(der)) }

// UserIDOf returns the ID of the user with a DER certificate: its hex SHA-256.
func UserIDOf(der []byte) synod.UserID { return synod.UserID(sha256hex.Sum(der)) }

// SameKey reports whether two PEM certificates are valid and have the same key. A renewal keeps the key.
func SameKey(a, b string) bool {
	x, errX := ParseCertPEM([]byte(a))
	y, errY := ParseCertPEM([]byte(b))
	return errX == nil && errY == nil && bytes.Equal(x.RawSubjectPublicKeyInfo, y.RawSubjectPublicKeyInfo)
}
