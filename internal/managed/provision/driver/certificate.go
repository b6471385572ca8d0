package driver

import (
	"math"

	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/verify/genesis"
)

// ServiceCertificateDays returns the validity of the service certificate for a network's certificateDays. A value
// that its owner has chosen holds for all certificates, as it has in each release. The default means ten years.
func ServiceCertificateDays(certificateDays int) int {
	if certificateDays == model.DefaultCertificateDays {
		return genesis.ServiceCertificateDays
	}
	return certificateDays
}

// RecoveredCertificateDays returns the validity of a recovered service's certificate: that of the previous one.
// The members' limit is in the ledger, which no node has read yet, and the previous certificate was within it.
func (s NodeSpec) RecoveredCertificateDays() int {
	previous, err := identity.ParseCertPEM([]byte(s.Recover.PreviousCertificate))
	if err != nil {
		return s.CertificateDays // the node reports the bad certificate
	}
	days := int(math.Round(previous.NotAfter.Sub(previous.NotBefore).Hours() / 24))
	return min(max(days, s.CertificateDays), ServiceCertificateDays(s.CertificateDays))
}
