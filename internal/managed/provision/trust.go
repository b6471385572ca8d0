package provision

import (
	"cmp"
	"context"
	"slices"

	"synod/client"
	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

// observeTrust reads what members still have to sign or vote for. No repair depends on that, so an error
// must not stop one. The next observation tries again.
func (w *worker) observeTrust(ctx context.Context, c *client.Client) {
	status, o := &w.net.Status, w.seen
	key := keyOf(o.Service.Certificate)
	unsignedKey := ""
	if o.Service.Status == tables.ServiceOpen && len(status.PreviousIdentities) > 0 && status.SuccessionTo != key {
		unsignedKey = key
	}
	if err := w.watcher.ReadTrust(ctx, c, o, unsignedKey); err != nil {
		w.m.o.Log.InfoContext(ctx, "failed to read members and successions; retrying", "network", w.name, "err", err.Error())
		return
	}
	if o.Trust.Succession != nil && o.Trust.Succession.Signed {
		status.SuccessionTo = key
	}
}

// mayBeCopy reports whether the service was recovered from the backup of another network.
func (w *worker) mayBeCopy() bool {
	status := &w.net.Status
	if w.seen.Service.Key != "" && w.seen.Service.Key != model.ServiceKey(status.ServiceCertificate) {
		// The status does not have this service yet.
		return slices.Contains(status.Inherited, keyOf(cmp.Or(w.seen.Service.Recovers, w.identityToRecover())))
	}
	if len(status.Inherited) == 0 || len(status.PreviousIdentities) == 0 {
		return false
	}
	previous := status.PreviousIdentities[len(status.PreviousIdentities)-1]
	return slices.Contains(status.Inherited, keyOf(previous.Certificate))
}
