package ask

import (
	"context"

	"synod/client"
	"synod/internal/base/oldest"
	"synod/internal/node/nodewire"
)

// CheckRelease returns an *oldest.Error if the node is too old for this release. A node that does not tell its version
// passes, because an interface or a gateway need not serve that path.
func CheckRelease(ctx context.Context, c *client.Client) error {
	var about nodewire.Version
	_, _ = c.Get(ctx, "/node/version", &about) // the caller's own request reports a node that cannot be reached
	return oldest.Check("the node at "+c.URL(), about.CCFVersion)
}
