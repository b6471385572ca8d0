package command

import (
	"context"
	"errors"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
)

// TrustedKey returns the fingerprint of the key that authenticates the service's responses, for the property "trusted".
func TrustedKey(ctx context.Context, service *client.Client) (*string, error) {
	keys, err := trusted.ParseList(service.ServiceCertificate())
	if err != nil {
		return nil, err
	}
	if len(keys) == 1 {
		return new(keys[0].Fingerprint()), nil
	}
	// TLS has accepted one of the user's certificates, and the service says which.
	network, err := service.Network(ctx)
	if err != nil {
		return nil, err
	}
	cert, err := identity.ParseCertPEM([]byte(network.ServiceCertificate))
	if err != nil {
		return nil, err
	}
	key, ok := keys.Match(cert)
	if !ok {
		return nil, Unverified(errors.New("the service names a certificate that is not in the file of --service-cert"))
	}
	return new(key.Fingerprint()), nil
}
