package observe

import (
	"context"
	"fmt"

	"synod/internal/managed/provision/plan"
	"synod/internal/node/nodewire"
)

// ReadVersion returns the version that a node reports. It returns "" if the node has not responded to Observe,
// because waiting for that node would delay its replacement.
func (w *Watcher) ReadVersion(ctx context.Context, n plan.NodeView) (string, error) {
	c := w.clients[n.Address]
	if c == nil || !n.Alive || n.Missed > 0 {
		return "", nil
	}
	var version nodewire.Version
	_, err := c.Get(ctx, "/node/version", &version)
	if err != nil {
		return "", fmt.Errorf("read the version of node %d: %w", n.Ordinal, err)
	}
	return version.CCFVersion, nil
}
