package state

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"synod"
	"synod/internal/consortium/recovery"
)

// Baseline returns that of a service's key. For virtual nodes, it is only about removals.
func (d Dir) Baseline(key string) (recovery.Baseline, error) {
	m, err := d.memory(key)
	if err != nil {
		return recovery.Baseline{}, err
	}
	return m.Baseline, nil
}

// UpdateBaseline changes the baseline of a key.
func (d Dir) UpdateBaseline(ctx context.Context, key string, change func(*recovery.Baseline)) error {
	return d.update(ctx, key, func(m *memory) { change(&m.Baseline) })
}

// Inherit gives a key the baseline of the earlier ones, which members' signatures name. These are in any order.
func (d Dir) Inherit(ctx context.Context, key string, keys []string) error {
	return d.locked(ctx, func() error { return d.inheritFrom(key, keys) })
}

func (d Dir) inheritFrom(key string, keys []string) error {
	earlier, err := d.readWithSuccessors(keys, key)
	if err != nil {
		return err
	}
	newest := func(k *known) synod.SeqNo {
		tx, _ := k.committed()
		return tx.SeqNo
	}
	slices.SortStableFunc(earlier, func(a, b *known) int { return cmp.Compare(newest(b), newest(a)) })
	return d.edit(key, func(m *memory) { m.inheritBaseline(earlier) })
}

// inheritBaseline takes the newest of the earlier keys first.
func (m *memory) inheritBaseline(earlier []*known) {
	for _, k := range earlier {
		m.Baseline.Inherit(k.Key, k.Baseline)
	}
}

// Lift ends the bans with some names for a key, and for all keys that have followed it. It changes nothing unless each name is known.
func (d Dir) Lift(ctx context.Context, key string, names []string) error {
	if d == "" {
		return errNoDirectory
	}
	return d.locked(ctx, func() error {
		keys, err := d.keysFrom(key)
		if err != nil {
			return err
		}
		all := make([]*recovery.Baseline, len(keys))
		for i, k := range keys {
			b, failure := d.Baseline(k)
			all[i], err = &b, errors.Join(err, failure)
		}
		for _, name := range names {
			err = errors.Join(err, recovery.Lift(name, all...))
		}
		if err != nil {
			return err
		}
		for i, k := range keys {
			err = errors.Join(err, d.edit(k, func(m *memory) { m.Baseline.Bans = all[i].Bans }))
		}
		return err
	})
}

// keysFrom returns a key, and then the keys after it. These include recoveries that the member has only approved.
func (d Dir) keysFrom(key string) ([]string, error) {
	later, err := d.readWithSuccessors([]string{key}, "")
	if err != nil {
		return nil, err
	}
	var keys []string
	for _, k := range later {
		keys = append(keys, k.Key)
	}
	all, _ := d.all() // another service's damaged file must not stop this one
	for _, m := range all {
		if slices.Contains(m.Baseline.Keys, key) && !slices.Contains(keys, m.Key) {
			keys = append(keys, m.Key)
		}
	}
	return keys, nil
}
