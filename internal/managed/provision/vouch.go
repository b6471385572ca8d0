package provision

import (
	"cmp"
	"context"
	"slices"
	"time"

	"synod/client"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
)

// vouchAgainAfter is the pause after a failure to vouch. The rest of the recovery goes on meanwhile, because
// members can open the service without the statement.
const vouchAgainAfter = 5 * time.Second

// ownCandidate returns the key of the recovered service that responds, if the operator may vouch for it,
// and else "". Keepers send their shares to this key. So it is the one that the driver has from its own
// node, and never that of a restored copy, which would take the place of a network that still runs.
func (w *worker) ownCandidate() string {
	o := w.seen
	if o.Service.Resumes || o.MayBeCopy {
		return ""
	}
	if plan.IsRecovering(o.Service.Status) && !slices.Contains(w.net.Status.OwnServices(), keyOf(o.Service.Recovers)) {
		return ""
	}
	for _, n := range o.Nodes {
		key := model.ServiceKey(n.ServiceCertificate)
		if n.Kind == driver.KindRecover && key == keyOf(o.Service.Certificate) {
			return key
		}
	}
	return ""
}

// mustVouch reports whether members or keepers may need a statement that the operator has not made yet.
func (w *worker) mustVouch() bool {
	o := w.seen
	switch {
	case o.Trust == nil || o.Trust.NoMembers:
		return false
	case !plan.IsRecovering(o.Service.Status) && !o.LacksSuccession():
		return false
	case w.m.o.Operator.TLS() == nil && !o.Members.AnyKeeper(): // a person would have to sign it by hand
		return false
	}
	key := w.ownCandidate()
	return key != "" && key != w.net.Status.VouchedFor && time.Since(w.vouchFailed) >= vouchAgainAfter
}

func (w *worker) vouch(ctx context.Context, c *client.Client) error {
	key := w.seen.Unvouched
	lost := keyOf(cmp.Or(w.seen.Service.Recovers, w.previousIdentity()))
	err := w.ownsLostService(ctx, lost)
	if err == nil {
		err = w.m.o.Operator.Vouch(ctx, c, lost, key)
	}
	if err != nil {
		w.vouchFailed = time.Now()
		return err
	}
	w.net.Status.VouchedFor = key
	return w.putStatusUnlessStale(ctx)
}
