package k256

import "encoding/asn1"

// The structures of RFC 5480, RFC 5208 and RFC 5915.
type (
	algorithm struct {
		Kind, Curve asn1.ObjectIdentifier
	}
	publicInfo struct {
		Algorithm algorithm
		Point     asn1.BitString
	}
	privateInfo struct {
		Version   int
		Algorithm algorithm
		Key       []byte
	}
	sec1Key struct {
		Version int
		D       []byte
		Curve   asn1.ObjectIdentifier `asn1:"optional,explicit,tag:0"`
		Point   asn1.BitString        `asn1:"optional,explicit,tag:1"`
	}
)

var thisCurve = algorithm{asn1.ObjectIdentifier{1, 2, 840, 10045, 2, 1}, asn1.ObjectIdentifier{1, 3, 132, 0, 10}}

func (a algorithm) isThisCurve() bool {
	return a.Kind.Equal(thisCurve.Kind) && a.Curve.Equal(thisCurve.Curve)
}

func decodes(der []byte, into any) bool {
	rest, err := asn1.Unmarshal(der, into)
	return err == nil && len(rest) == 0
}

// ParsePublic reads a SubjectPublicKeyInfo. It returns false for anything but a valid key on
// this curve.
func ParsePublic(der []byte) (*PublicKey, bool) {
	var info publicInfo
	if !decodes(der, &info) || !info.Algorithm.isThisCurve() {
		return nil, false
	}
	key, err := NewPublicKey(info.Point.RightAlign())
	return key, err == nil
}

// ParseCertified is ParsePublic for the key in an X.509 certificate. It checks nothing else
// of the certificate.
func ParseCertified(der []byte) (*PublicKey, bool) {
	var cert struct {
		Signed struct {
			Version int `asn1:"optional,explicit,tag:0"`

			Serial, Algorithm, Issuer, Validity, Subject, Key asn1.RawValue
		}
	}
	if !decodes(der, &cert) {
		return nil, false
	}
	return ParsePublic(cert.Signed.Key.FullBytes)
}

// ParsePrivate reads PKCS #8 or SEC 1. It returns false for anything but a valid key on this
// curve.
func ParsePrivate(der []byte) (*PrivateKey, bool) {
	var info privateInfo
	wrapped := decodes(der, &info) && info.Algorithm.isThisCurve()
	if wrapped {
		der = info.Key
	}
	var inner sec1Key
	if !decodes(der, &inner) || !wrapped && !inner.Curve.Equal(thisCurve.Curve) {
		return nil, false
	}
	key, err := NewPrivateKey(inner.D)
	return key, err == nil
}

func (k *PublicKey) bits() asn1.BitString {
	point := k.Bytes()
	return asn1.BitString{Bytes: point, BitLength: 8 * len(point)}
}

// DER returns the key as a SubjectPublicKeyInfo.
func (k *PublicKey) DER() ([]byte, error) { return asn1.Marshal(publicInfo{thisCurve, k.bits()}) }

// DER returns the key in PKCS #8.
func (k *PrivateKey) DER() ([]byte, error) {
	inner, err := asn1.Marshal(sec1Key{Version: 1, D: k.Bytes(), Point: k.Public().bits()})
	if err != nil {
		return nil, err
	}
	return asn1.Marshal(privateInfo{Algorithm: thisCurve, Key: inner})
}
