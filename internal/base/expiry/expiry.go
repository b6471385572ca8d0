package expiry

import (
	"crypto/x509"
	"strings"
	"time"
)

const (
	// Day is the unit in which governance and the management API count validity.
	Day = 24 * time.Hour
	// Notice is how long before its end a credential causes warnings.
	Notice = 30 * Day

	dateLayout = "2006-01-02 15:04 UTC"
)

// Soon reports whether an end is at most Notice away, or has passed.
func Soon(end, now time.Time) bool { return end.Sub(now) <= Notice }

// Phrase returns "expires on …" or "expired on …". It counts no days, because programs that run for long
// print each text once.
func Phrase(end, now time.Time) string {
	date := end.UTC().Format(dateLayout)
	if now.After(end) {
		return "expired on " + date
	}
	return "expires on " + date
}

// NotYet describes a certificate that begins in the future, as one does that was made while a clock was ahead.
func NotYet(begin time.Time) string { return "is valid only from " + begin.UTC().Format(dateLayout) }

// isDue is Soon for a credential that may be short-lived on purpose, as a node's first certificate is by default.
// One that lasts a day or less is announced in its last third, or it would cause warnings all its life.
func isDue(begin, end, now time.Time) bool {
	life := end.Sub(begin)
	if life <= Day {
		return end.Sub(now) <= life/3
	}
	return Soon(end, now)
}

// CertificateSoon reports whether the end of a certificate is to be announced. cert may be nil.
func CertificateSoon(cert *x509.Certificate, now time.Time) bool {
	return cert != nil && isDue(cert.NotBefore, cert.NotAfter, now)
}

// Announced is CertificateSoon for a credential that its holder may have given up. The warning ends by itself once
// the credential has been expired for Notice, or for as long as it was valid.
func Announced(begin, end, now time.Time) bool {
	return isDue(begin, end, now) && now.Sub(end) <= min(Notice, end.Sub(begin))
}

const remedy = ". Unless a managed service renews it, members run: synod identity renew --as MEMBER"

// IsOfService reports whether a warning is one of OfService.
func IsOfService(warning string) bool { return strings.HasSuffix(warning, remedy) }

// OfService returns the warnings about the present certificates of a service and of one of its nodes.
// Either may be nil.
func OfService(service, node *x509.Certificate, now time.Time) (warnings []string) {
	if service != nil && now.Before(service.NotBefore) { // Synod's own tools accept it, but others do not
		warnings = append(warnings, "the service's certificate "+NotYet(service.NotBefore)+remedy)
	}
	if CertificateSoon(service, now) {
		warnings = append(warnings, "the service's certificate "+Phrase(service.NotAfter, now)+remedy)
	}
	if CertificateSoon(node, now) {
		warnings = append(warnings, "a node's certificate "+Phrase(node.NotAfter, now)+remedy)
	}
	return warnings
}
