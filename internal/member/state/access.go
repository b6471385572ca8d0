package state

import (
	"context"
	"slices"

	"synod"
	"synod/client"
	"synod/internal/base/holders"
	"synod/internal/consortium/majority"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/removal"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// SeeAccess reads who has access, if an anchor's digests say that this has changed. Whoever has lost it is removed.
func (d Dir) SeeAccess(ctx context.Context, cl *client.Client, a *founding.Anchor) error {
	b, err := d.Baseline(a.ServiceKey)
	if err != nil || b.Access.IsOf(a) {
		return err
	}
	return d.readAccess(ctx, cl, a.ServiceKey, a.Committed)
}

// readAccess reads who has access in a state that has a transaction.
func (d Dir) readAccess(ctx context.Context, cl *client.Client, key string, from synod.TxID) error {
	limited, cancel := withPartOfTime(ctx, patience)
	defer cancel()
	w, err := watchFrom(limited, cl, "/node/watch?rows="+holders.Group, from)
	if err != nil {
		return nil //nolint:nilerr // the next connection asks again
	}
	return d.update(ctx, key, func(m *memory) {
		withoutHolders(m.Removals.List, &m.Baseline) // the key may have inherited a list of 0.6.0
		m.Baseline.SeeAccess(w)
	})
}

// seeAccess passes over the devices of users, which approve no recovery.
func (v *Visit) seeAccess(ctx context.Context) error {
	anchor, _ := v.dir.Anchor(v.own.Key) // the review reports a damaged one
	if anchor == nil {
		return nil
	}
	return v.dir.SeeAccess(ctx, v.client, &v.watch.Anchor)
}

// SeeRoles is recovery.Baseline.SeeRoles on a member's device. It returns the removals that the change has undone.
func (d Dir) SeeRoles(ctx context.Context, key, id string, before, after []string) (undone []recovery.Ban, err error) {
	err = d.updateAsMember(ctx, key, func(b *recovery.Baseline) { undone = b.SeeRoles(id, before, after) })
	return undone, err
}

// SeeEnding is recovery.Baseline.SeeEnding on a member's device.
func (d Dir) SeeEnding(ctx context.Context, key, userKey string) error {
	return d.updateAsMember(ctx, key, func(b *recovery.Baseline) { b.SeeEnding(userKey) })
}

// updateAsMember passes over the devices of users.
func (d Dir) updateAsMember(ctx context.Context, key string, change func(*recovery.Baseline)) error {
	if d == "" {
		return nil
	}
	anchor, err := d.Anchor(key)
	if err != nil || anchor == nil {
		return err
	}
	return d.UpdateBaseline(ctx, key, change)
}

// SeeAccessAfter follows a proposal that the member has decided. A proposal names a user by its ID, so only the list
// shows which certificates and keys it has removed.
func (d Dir) SeeAccessAfter(ctx context.Context, cl *client.Client, by synod.TxID, proposal []byte) error {
	actions, _ := tables.ProposedActions(proposal) // a constitution may define another format
	mayRemove := slices.ContainsFunc(actions, func(a tables.ProposedAction) bool {
		return a.Name == "remove_user" || a.Name == "remove_member" || a.Name == "set_ledger_user" || majority.IsCustom(a.Name) // which may end a permit
	})
	if d == "" || !mayRemove {
		return nil
	}
	key, err := keyOf(cl.ServiceCertificate())
	if err != nil {
		return err
	}
	b, err := d.Baseline(key)
	if err != nil || b.Access == nil {
		return err
	}
	return d.readAccess(ctx, cl, key, by)
}

// withoutHolders moves the removals of members and users from a list into a baseline.
func withoutHolders(l removal.List, b *recovery.Baseline) removal.List {
	return slices.DeleteFunc(slices.Clone(l), func(r removal.Removal) bool { return b.SeeDecision(r.Action) })
}

// addStoredRemovals is for a key under which only release 0.6.0 has run. That has left its list with an earlier key.
func (d Dir) addStoredRemovals(m *memory) {
	if m.Baseline.Access == nil && !m.hasRemovals() && m.Newest != nil {
		stored, _ := d.removals(m.Key, nil) // the review reads these files too, and reports a damaged one
		withoutHolders(stored, &m.Baseline)
	}
}

// Returned returns who has access again in the service of a client, although the member has seen them removed.
func (d Dir) Returned(cl *client.Client) (removal.List, error) {
	key, err := keyOf(cl.ServiceCertificate())
	if err != nil || d == "" {
		return nil, err
	}
	b, err := d.Baseline(key)
	var returned removal.List
	for _, r := range b.Returned() {
		returned = append(returned, removal.Removal{Action: r.Action, Who: r.String(), Lift: recovery.Names(r.Removals)})
	}
	return returned, err
}

// InsteadOfSigning is removal.List.InsteadOfSigning for a service.
func (d Dir) InsteadOfSigning(ctx context.Context, cl *client.Client) string {
	key, _ := keyOf(cl.ServiceCertificate())
	b, _ := d.Baseline(key)
	if len(b.Removals()) == 0 {
		return ""
	}
	w, err := WatchFrom(ctx, cl, synod.TxID{})
	if err == nil {
		_ = d.SeeAccess(ctx, cl, &w.Anchor) //nolint:errcheck // the last list of members has to do then
	}
	returned, _ := d.Returned(cl) // synod status reports a damaged file
	return returned.InsteadOfSigning()
}
