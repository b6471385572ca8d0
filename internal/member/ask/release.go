package ask

import (
	"context"

	"synod/client"
	"synod/internal/base/oldest"
	"synod/internal/node/nodewire"
)

// Version returns the version of a node, or "" if the node does not tell it: an interface or a gateway need not serve
// that path.
func Version(ctx context.Context, c *client.Client) string {
	var about nodewire.Version
	_, _ = c.Get(ctx, "/node/version", &about) // the caller's own request reports a node that cannot be reached
	return about.CCFVersion
}

// CheckRelease returns an *oldest.Error if the node is too old for this release. A node without a version passes.
func CheckRelease(ctx context.Context, c *client.Client) error {
	return oldest.Check("the node at "+c.URL(), Version(ctx, c))
}
