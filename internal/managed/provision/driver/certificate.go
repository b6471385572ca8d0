package driver

import (
	"math"

	"synod/internal/consortium/genesis"
	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
)

// ServiceCertificateDays returns the validity of the service certificate for a network's certificateDays. A value
// that its owner has chosen holds for all certificates, as it has in each release. The default means ten years.
func ServiceCertificateDays(certificateDays int) int {
	if certificateDays == model.DefaultCertificateDays {
		return genesis.ServiceCertificateDays
	}
	return certificateDays
}

// CertificateConfig returns node_certificate of a node's configuration.
func (s NodeSpec) CertificateConfig(subjectAltNames []string) map[string]any {
	c := map[string]any{"initial_validity_days": s.CertificateDays, "subject_alt_names": subjectAltNames}
	if s.Curve == model.CurveP256 { // the node's own default stays out, or the launch documents of images would change
		c["curve_id"] = identity.Secp256r1
	}
	return c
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
