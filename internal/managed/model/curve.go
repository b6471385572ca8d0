package model

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"

	"synod/internal/crypto/identity"
)

// Values of Desired.Curve.
const (
	CurveP384 = identity.NameP384 // the default
	CurveP256 = identity.NameP256
)

// TargetCurve is the target of errors about a network's curve.
const TargetCurve = "properties.curve"

// Curve returns the curve of the keys of the service and its nodes. Once there is a service, its key decides:
// a restore may know nothing but the ledger, and releases up to 0.3.0 drop Desired.Curve when they write it.
// The result is "" while a network that has not chosen waits for its backup.
func (n Network) Curve() string {
	known := cmp.Or(ServiceCurve(n.Status.ServiceCertificate), n.Desired.Curve)
	if known == "" && n.Desired.RestoreFrom == nil {
		return CurveP384
	}
	return known
}

// CheckBackupCurve returns an *Error if the data of the service with this certificate would change the network's curve.
func (n Network) CheckBackupCurve(certificate string) error {
	own, other := n.Curve(), ServiceCurve(certificate)
	if own == "" || other == "" || own == other {
		return nil
	}
	return errorf(CodeOperationNotAllowed, "",
		"The backup is of a service on the curve %s, but this network has %s, and its curve cannot change. Restore the backup as a new network, without a curve.", other, own)
}

// ServiceCurve returns the curve of the key in a service's certificate, or "" if no node can make such a key.
func ServiceCurve(certificate string) string {
	cert, err := identity.ParseCertPEM([]byte(certificate))
	if err != nil {
		return ""
	}
	key, ok := cert.PublicKey.(*ecdsa.PublicKey)
	if !ok {
		return ""
	}
	return map[elliptic.Curve]string{elliptic.P384(): CurveP384, elliptic.P256(): CurveP256}[key.Curve]
}
