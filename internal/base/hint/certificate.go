package hint

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Certificate returns a hint for a TLS error if the server's certificate has expired, is not valid
// yet, or has another name. Otherwise it returns "". renew says how to renew the certificate.
func Certificate(err error, now time.Time, renew string) string {
	if wrong, ok := errors.AsType[x509.HostnameError](err); ok && wrong.Certificate != nil {
		names := slices.Clone(wrong.Certificate.DNSNames)
		for _, ip := range wrong.Certificate.IPAddresses {
			names = append(names, ip.String())
		}
		if len(names) == 0 {
			return fmt.Sprintf("the certificate has no names (subject alternative names): the server needs one with the name %q", wrong.Host)
		}
		return fmt.Sprintf("the certificate has another name than %q: use one of its names in the address, %q, or give the server a certificate with this name. "+
			"If this is a service's address behind a proxy, the proxy must pass TLS through instead", wrong.Host, names)
	}
	invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
	if !ok || invalid.Reason != x509.Expired || invalid.Cert == nil {
		return ""
	}
	utc := func(t time.Time) string { return t.UTC().Format(time.DateTime) + " UTC" }
	if now.After(invalid.Cert.NotAfter) {
		return fmt.Sprintf("the certificate %q has expired: it was valid until %s. To renew it, %s", invalid.Cert.Subject, utc(invalid.Cert.NotAfter), renew)
	}
	return fmt.Sprintf("the certificate %q is not valid yet: it is valid from %s, and this machine's clock says %s. Check both clocks, and that valid_from was in UTC. Wait, or %s",
		invalid.Cert.Subject, utc(invalid.Cert.NotBefore), utc(now), renew)
}
