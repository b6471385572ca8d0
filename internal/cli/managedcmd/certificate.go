package managedcmd

import (
	"crypto/x509"
	"fmt"

	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
)

// parseServerCertificate reads what a server calls the certificate of one service. People compare
// one fingerprint, so a second key in the text would become trusted without being seen.
func parseServerCertificate(text string) (*x509.Certificate, error) {
	id, err := trusted.Parse([]byte(text))
	if err != nil {
		return nil, command.Unverified(fmt.Errorf("the server's certificate for the network: %w", err))
	}
	return id.Certificate(), nil
}

// serviceCertificate is the PEM of exactly one certificate in a server's response, or empty.
type serviceCertificate string

// UnmarshalText keeps the certificate, and nothing that came with it.
func (s *serviceCertificate) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		*s = ""
		return nil
	}
	cert, err := parseServerCertificate(string(text))
	if err != nil {
		return err
	}
	*s = serviceCertificate(identity.CertPEM(cert.Raw))
	return nil
}
