package state

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/consortium/majority"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/removal"
	"synod/internal/consortium/servicefile"
	"synod/internal/store/founding"
)

// NoteDecided remembers what some proposals, which have passed by a committed transaction, remove or add again.
func (d Dir) NoteDecided(ctx context.Context, cl *client.Client, by synod.TxID, proposals ...[]byte) error {
	removes := func(proposal []byte) bool { return len(removal.Of(proposal)) > 0 }
	if len(proposals) == 0 || (!d.hasRemovals() && !slices.ContainsFunc(proposals, removes)) {
		return nil
	}
	return d.note(ctx, cl, by, func(l removal.List, at removal.Point) removal.List {
		for _, proposal := range proposals {
			l = l.After(proposal, at)
		}
		return l
	})
}

// NoteEarlier is NoteDecided for proposals from before the last recovery. They can be older than a removal that the
// recovery has lost, so they change nothing that the list has.
func (d Dir) NoteEarlier(ctx context.Context, cl *client.Client, by synod.TxID, proposals [][]byte) error {
	var found removal.List
	for _, proposal := range proposals {
		found = found.After(proposal, removal.Point{})
	}
	if len(found) == 0 {
		return nil
	}
	return d.note(ctx, cl, by, func(l removal.List, at removal.Point) removal.List {
		return l.With(slices.DeleteFunc(found, func(r removal.Removal) bool { return slices.ContainsFunc(l, r.IsAbout) }), at)
	})
}

// notePassed is for the member's own votes. It can be late, so it must not take an old vote to add something for the last word.
func (v *Visit) notePassed(ctx context.Context, found results) error {
	var passed removal.List
	for _, cast := range v.own.Votes {
		if v.isOver(cast, found) && found[cast.Proposal].State == client.ProposalAccepted {
			passed = append(passed, cast.Removals...)
		}
	}
	if passed == nil {
		return nil
	}
	return v.dir.note(ctx, v.client, v.watch.Anchor.Committed, func(l removal.List, at removal.Point) removal.List { return l.With(passed, at) })
}

// hasRemovals spares most users the requests. If a file is damaged, it may have some.
func (d Dir) hasRemovals() bool {
	all, damage := d.all()
	return damage != nil || slices.ContainsFunc(all, (*memory).hasRemovals)
}

// hasRemovals reports whether a key has a list of its own, which may be empty.
func (m *memory) hasRemovals() bool { return !m.Removals.At.IsZero() }

// inheritRemovals copies the list of the earlier keys, so that the new key's file is enough on another device.
func (v *Visit) inheritRemovals(m *memory, earlier []*known) {
	if m.hasRemovals() || !slices.ContainsFunc(earlier, (*known).hasRemovals) {
		return
	}
	var keys []string
	for _, k := range earlier {
		keys = append(keys, k.Key)
	}
	m.Removals, _ = v.dir.savedRemovals(m.Key, keys) // after a failure, each reader tries again
}

func (d Dir) note(ctx context.Context, cl *client.Client, by synod.TxID, change func(removal.List, removal.Point) removal.List) error {
	key, earlier, err := d.keysForRemovals(ctx, cl)
	if err != nil {
		return err
	}
	return d.changeRemovals(ctx, key, earlier, by, change)
}

// keysForRemovals asks for the earlier keys only if the present one may have to inherit.
func (d Dir) keysForRemovals(ctx context.Context, cl *client.Client) (key string, earlier []string, err error) {
	key, err = keyOf(cl.ServiceCertificate())
	if err != nil {
		return "", nil, err
	}
	m, err := d.memory(key)
	if err == nil && !m.hasRemovals() && d.hasRemovals() {
		earlier, err = EarlierKeys(ctx, cl)
	}
	return key, earlier, err
}

func (d Dir) changeRemovals(ctx context.Context, key string, earlier []string, by synod.TxID, change func(removal.List, removal.Point) removal.List) error {
	return d.locked(ctx, func() error {
		m, err := d.memory(key)
		if err != nil {
			return err
		}
		at := removal.Point{TxID: by}
		if m.Newest != nil {
			at.Statement = m.Newest.Statement
		}
		old, err := d.removals(key, earlier)
		if err != nil {
			return err
		}
		next := change(slices.Clone(old), at)
		err = d.edit(key, func(m *memory) { next = withoutHolders(next, &m.Baseline) })
		if err != nil {
			return err
		}
		if len(old)+len(next) == 0 || reflect.DeepEqual(old, next) {
			return nil
		}
		return d.edit(key, func(m *memory) { m.Removals = servicefile.Removals{At: time.Now().UTC(), List: next} })
	})
}

// removals returns the list of a key. Until that has its own, it is the newest list of the service's other keys.
// These include the keys that a restore of an older backup has dropped.
func (d Dir) removals(key string, earlier []string) (removal.List, error) {
	saved, err := d.savedRemovals(key, earlier)
	return saved.List, err
}

func (d Dir) savedRemovals(key string, earlier []string) (servicefile.Removals, error) {
	var newest servicefile.Removals
	own, err := d.memory(key)
	if err != nil {
		return newest, err
	}
	if own.hasRemovals() {
		return own.Removals, nil
	}
	related, err := d.readWithSuccessors(append([]string{key}, earlier...), "")
	if err != nil || related[0].isCopy {
		return newest, err
	}
	var keys []string
	for _, k := range related {
		keys = append(keys, k.Key)
		for _, r := range k.records {
			for _, other := range r.Keys {
				keys = append(keys, other.Fingerprint)
			}
		}
	}
	for _, k := range slices.Compact(slices.Sorted(slices.Values(keys))) {
		m, err := d.memory(k)
		if err != nil {
			return servicefile.Removals{}, err
		}
		if m.Removals.At.After(newest.At) {
			newest = m.Removals
		}
	}
	return newest, nil
}

// Undone returns the removals that an open service has lost, and that do not hold there. With an error, there may be more.
func (d Dir) Undone(ctx context.Context, cl *client.Client) (removal.List, error) {
	lost, err := d.lostRemovals(ctx, cl)
	if err != nil {
		return nil, err
	}
	var undone removal.List
	for _, group := range founding.VotedGroups {
		some := slices.DeleteFunc(slices.Clone(lost), func(r removal.Removal) bool { return r.Group() != group })
		if len(some) > 0 {
			found, failure := d.undoneIn(ctx, cl, group, some)
			undone = append(undone, found...)
			err = errors.Join(err, failure)
		}
	}
	return undone, err
}

// lostRemovals returns those whose transaction the service's history lacks.
func (d Dir) lostRemovals(ctx context.Context, cl *client.Client) (removal.List, error) {
	if !d.hasRemovals() {
		return nil, nil
	}
	key, earlier, err := d.keysForRemovals(ctx, cl)
	if err != nil {
		return nil, err
	}
	all, err := d.removals(key, earlier)
	if err != nil || len(all) == 0 {
		return nil, err
	}
	var answer founding.Answer
	_, err = cl.Get(ctx, FoundingPath, &answer)
	if err != nil || answer.Current == nil || answer.Anchor == nil {
		return nil, err
	}
	current, err := founding.Parse(answer.Current.Statement)
	if err != nil {
		return nil, err
	}
	all = withoutHolders(all, &recovery.Baseline{})
	return slices.DeleteFunc(all, func(r removal.Removal) bool { return r.Held.IsKept(answer.Anchor.Statement, current.Previous) }), nil
}

// undoneIn also notes which of the lost removals hold, so that a later vote to add such a thing is no undoing.
func (d Dir) undoneIn(ctx context.Context, cl *client.Client, group string, lost removal.List) (removal.List, error) {
	w, err := watchFrom(ctx, cl, "/node/watch?rows="+group, synod.TxID{})
	if err != nil {
		return nil, err
	}
	rows := majority.Rows{}
	rows.Add(group, w.Rows)
	if rows.Digest(group) != w.Anchor.Tables.Of(group) {
		return nil, fmt.Errorf("the node does not show the tables of the group %s: they are too large, or its release is too old", group)
	}
	var undone, holding removal.List
	for _, r := range lost {
		if r.Holds(rows) {
			holding = append(holding, r)
			continue
		}
		undone = append(undone, r)
	}
	if holding == nil {
		return undone, nil
	}
	return undone, d.note(ctx, cl, w.Anchor.Committed, func(l removal.List, _ removal.Point) removal.List {
		for i, r := range l {
			if slices.ContainsFunc(holding, r.IsAbout) {
				l[i].Held = removal.Point{Statement: w.Anchor.Statement, TxID: w.Anchor.Committed}
			}
		}
		return l
	})
}
