package provision

import (
	"context"
	"errors"
	"net/http"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/sha256hex"
	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

// recordEvery is the time between two reads of the operator's share in an open service. Each rekey replaces it.
const recordEvery = time.Minute

// Owners keeps the operator's share of one user's service from other users. The operator has one encryption
// key for all networks. So a server needs Owners if users can write a network's desired state, disks or nodes
// without the management API. service is a result of model.ServiceKey, and share the share's SHA-256, in hex.
type Owners interface {
	// Record notes that a network runs an open service with this share, which is "" if the operator has none.
	// An earlier record stays.
	Record(ctx context.Context, id model.NetworkID, service, share string) error
	// Allow returns an error unless the nodes of a network may get a share. They say that it is of service.
	Allow(ctx context.Context, id model.NetworkID, service, share string) error
	// AllowVouching returns an error unless the nodes of a network may recover a service. The operator's
	// statement makes keepers send their shares, so it is worth as much as a share.
	AllowVouching(ctx context.Context, id model.NetworkID, service string) error
}

// shareDigest names a share in records. A share is random, so the digest reveals nothing.
func shareDigest(plain []byte) string { return sha256hex.Sum(plain) }

// recordShare tells Owners of the open service, and of the operator's share in it. A failure must not
// stop repairs, so it is only logged.
func (w *worker) recordShare(ctx context.Context, c *client.Client) {
	o := w.seen
	if o.Service.Status != tables.ServiceOpen {
		w.recorded = time.Time{}
	}
	if w.m.o.Owners == nil || o.Service.Status != tables.ServiceOpen || o.Now.Sub(w.recorded) < recordEvery {
		return
	}
	w.recorded = o.Now
	plain, err := w.m.o.Operator.Share(ctx, c)
	defer clear(plain)
	digest := shareDigest(plain)
	if none := (*synod.Error)(nil); errors.As(err, &none) && none.Status == http.StatusNotFound {
		digest, err = "", nil
	}
	if err == nil {
		err = w.m.o.Owners.Record(ctx, w.id, keyOf(o.Service.Certificate), digest)
	}
	if err != nil {
		w.logError(ctx, "failed to record the owner of the operator's share", err)
	}
}

// ownsLostService returns an error if Owners knows the service with a key as another user's.
func (w *worker) ownsLostService(ctx context.Context, key string) error {
	if w.m.o.Owners == nil {
		return nil
	}
	return w.m.o.Owners.AllowVouching(ctx, w.id, key)
}
