package attestcmd

import (
	"context"
	"fmt"
	"time"

	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/node/nodewire"
)

// fetchRoot returns the lasting root of a service. It asks over a connection that only that service can answer.
func fetchRoot(ctx context.Context, address string, service trusted.Identity, timeout time.Duration) (root trusted.Identity, err error) {
	ctx, cancel := command.WithTimeout(ctx, timeout)
	defer cancel()
	// The primary makes the root just after the vote, and a node asks for a retry each second until then.
	cl, err := client.Dial(address, client.WithServiceCertificate(service.PEM()), client.WithRetries(int(timeout/time.Second)+client.DefaultRetriesMax))
	if err != nil {
		return root, err
	}
	defer cl.Close()
	var shown nodewire.LastingRoot
	_, err = cl.Get(ctx, "/node/service/root", &shown)
	if err != nil {
		return root, fmt.Errorf("get the lasting root: %w", err)
	}
	root, err = trusted.Parse([]byte(shown.RootCertificate))
	if err != nil {
		return root, err
	}
	link, err := identity.ParseCertPEM([]byte(shown.ServiceCertificate))
	if err != nil {
		return root, err
	}
	if trusted.Fingerprint(link) != service.Fingerprint() || link.CheckSignatureFrom(root.Certificate()) != nil {
		return root, command.Unverified(fmt.Errorf("the root at %s does not certify the service's key", address))
	}
	return root, nil
}
