package ask

import (
	"context"

	"synod/client"
	"synod/internal/base/oldest"
	"synod/internal/net/transport"
	"synod/internal/node/nodewire"
)

// CheckRelease returns an *oldest.Error if the node is too old for this release, and the error of a node that cannot be
// reached. A node that does not tell its version passes, because an interface or a gateway need not serve that path.
func CheckRelease(ctx context.Context, c *client.Client) error {
	var about nodewire.Version
	_, err := c.Get(ctx, "/node/version", &about)
	if transport.IsNetworkError(err) {
		return err
	}
	return oldest.Check("the node at "+c.URL(), about.CCFVersion)
}
