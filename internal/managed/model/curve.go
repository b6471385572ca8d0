package model

import (
	"cmp"

	"synod/internal/crypto/identity"
)

// Values of Desired.Curve.
const (
	CurveP384 = identity.NameP384
	CurveP256 = identity.NameP256
)

// TargetCurve is the target of errors about a network's curve.
const TargetCurve = "properties.curve"

// Curve returns the curve of the keys of the service and its nodes. Once there is a service, its key decides:
// a restore may know nothing but the ledger, and releases up to 0.3.0 drop Desired.Curve when they write it.
// The result is "" while a network that has not chosen waits for its service or its backup.
func (n Network) Curve() string {
	return cmp.Or(ServiceCurve(n.Status.ServiceCertificate), n.Desired.Curve)
}

// CheckBackupCurve returns an *Error if the data of the service with this certificate would change the network's curve.
// A network that nobody has asked to be on P-256 accepts P-384, the curve of most backups up to 0.6.0.
func (n Network) CheckBackupCurve(certificate string) error {
	own, other := n.Curve(), ServiceCurve(certificate)
	if own == "" || other == "" || own == other || other == CurveP384 && n.Desired.Curve == "" {
		return nil
	}
	return errorf(CodeOperationNotAllowed, "",
		"The backup is of a service on the curve %s, but this network has %s, and its curve cannot change. Restore the backup as a new network, without a curve.", other, own)
}

// ServiceCurve returns the curve of the key in a service's certificate, or "" if no node can make such a key.
func ServiceCurve(certificate string) string {
	return identity.CurveOf([]byte(certificate)).Name()
}
