package command

import (
	"context"
	"crypto/x509"

	"synod/client"
	"synod/internal/govwire"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/userkeys"
)

// CertificateOf returns the certificate with a fingerprint, if one of the service's users or members has it. Otherwise it returns nil.
func CertificateOf(ctx context.Context, cl *client.Client, fingerprint string) (*x509.Certificate, error) {
	users, err := govwire.ReadUsers(ctx, cl.Governance)
	if err != nil {
		return nil, err
	}
	members, err := govwire.ReadMembers(ctx, cl.Governance)
	if err != nil {
		return nil, err
	}
	var certs []*x509.Certificate
	for _, user := range users {
		certs = append(certs, userkeys.Certificates([]byte(user.Certificate))...)
	}
	for _, member := range members {
		certs = append(certs, userkeys.Certificates([]byte(member.Certificate))...)
	}
	for _, cert := range certs {
		if wire.Fingerprint(cert.Raw) == wire.SpellUserID(fingerprint) {
			return cert, nil
		}
	}
	return nil, nil //nolint:nilnil // the caller knows what to say
}
