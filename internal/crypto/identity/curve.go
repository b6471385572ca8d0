package identity

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"fmt"
	"strings"
)

// Curve is the name of an elliptic curve, as in a node's configuration
// (node_certificate.curve_id).
type Curve string

// The curves. A node whose configuration names none uses Secp384r1, as in CCF.
const (
	Secp384r1 Curve = "Secp384R1"
	Secp256r1 Curve = "Secp256R1"
)

// FoundingCurve is the curve on which Synod's tools found a service. It signs faster than Secp384r1, and
// the Merkle tree and the recovery shares have no more than its 128 bits of security.
const FoundingCurve = Secp256r1

// The names of the curves in commands and in the management API. They are those of CCF's keygenerator.sh.
const (
	NameP384 = "secp384r1"
	NameP256 = "secp256r1"
)

// Name returns the curve's name in commands, or "" for no curve.
func (c Curve) Name() string { return strings.ToLower(string(c)) }

// ParseCurve returns the curve with this name, in any case.
func ParseCurve(name string) (Curve, error) {
	switch strings.ToLower(name) {
	case NameP384:
		return Secp384r1, nil
	case NameP256:
		return Secp256r1, nil
	}
	return "", fmt.Errorf("want %s or %s", NameP384, NameP256)
}

// CurveOf returns the curve of the key in a certificate, or "" if no node can make such a key.
func CurveOf(certificatePEM []byte) Curve {
	cert, err := ParseCertPEM(certificatePEM)
	if err != nil {
		return ""
	}
	key, ok := cert.PublicKey.(*ecdsa.PublicKey)
	if !ok {
		return ""
	}
	return map[elliptic.Curve]Curve{elliptic.P384(): Secp384r1, elliptic.P256(): Secp256r1}[key.Curve]
}
