package votes

import (
	"context"
	"slices"

	"synod/client"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/store/tables"
)

// subscribers returns the members with subscriptions, by the instance of their network. Call it before reading
// networks and members: otherwise a new subscriber could be missing in those, and lose its subscription.
func (w *Watcher) subscribers() map[string][]notify.Subscriber {
	all := map[string][]notify.Subscriber{}
	if w.o.Subscriptions == nil {
		return all
	}
	for s := range w.o.Subscriptions.Subscribers() {
		all[s.Instance] = append(all[s.Instance], s)
	}
	return all
}

// unsubscribeDeleted ends the subscriptions to networks that no longer exist.
func (w *Watcher) unsubscribeDeleted(subscribers map[string][]notify.Subscriber, networks []model.Network) {
	exists := map[string]bool{}
	for _, n := range networks {
		exists[n.Instance()] = true
	}
	for instance, all := range subscribers {
		if exists[instance] {
			continue
		}
		for _, s := range all {
			w.o.Subscriptions.EndSubscriptions(s)
		}
	}
}

// unsubscribeFormer ends the subscriptions of keys that were removed or replaced. It waits for the end of a
// recovery, whose node may not have read the latest members yet.
func (w *Watcher) unsubscribeFormer(ctx context.Context, n model.Network, c *client.Client, subscribers []notify.Subscriber) error {
	if len(subscribers) == 0 || n.Status.ServiceStatus == string(tables.ServiceRecovering) {
		return nil
	}
	members, err := c.Members(ctx)
	if err != nil {
		return err
	}
	for _, s := range subscribers {
		if !slices.ContainsFunc(members, func(m client.MemberInfo) bool { return string(m.ID) == s.Member }) {
			w.o.Subscriptions.EndSubscriptions(s)
		}
	}
	return nil
}
