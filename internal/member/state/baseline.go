package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"synod"
	"synod/internal/consortium/recovery"
)

const baselineVersion = 1

// baselineFile is a file of its own, because release 0.6.0 would drop a new field of the memory.
type baselineFile struct {
	Version int `json:"version"`
	recovery.Baseline
}

func (d Dir) baselinePath(key string) string { return d.Path("baselines", key+".json") }

// Baseline returns that of a service's key. It is empty for virtual nodes.
func (d Dir) Baseline(key string) (recovery.Baseline, error) {
	key, err := fileKey(key)
	if err != nil {
		return recovery.Baseline{}, err
	}
	file := d.baselinePath(key)
	if isAbsent(file) {
		return d.storedBaseline(key)
	}
	var saved baselineFile
	err = readJSON(file, &saved)
	if err == nil && saved.Version != baselineVersion {
		err = fmt.Errorf("%s has version %d, want %d: use the release that wrote it", file, saved.Version, baselineVersion)
	}
	return saved.Baseline, err
}

// storedBaseline reads what releases up to 0.6.0 have saved. This release writes the baseline before any of that.
func (d Dir) storedBaseline(key string) (recovery.Baseline, error) {
	m, err := d.memory(key)
	if err != nil {
		return recovery.Baseline{}, err
	}
	anchor, _ := d.Anchor(key) // the review reports a damaged one, or has another
	return m.Baseline(anchor, m.votes()), nil
}

// changeBaseline needs the directory's lock.
func (d Dir) changeBaseline(key string, change func(*recovery.Baseline) error) error {
	b, err := d.Baseline(key)
	if err != nil {
		return err
	}
	before := b
	err = change(&b)
	file := d.baselinePath(key)
	isNeedless := reflect.DeepEqual(b, recovery.Baseline{}) || (reflect.DeepEqual(b, before) && !isAbsent(file))
	if err != nil || isNeedless {
		return err
	}
	return writeJSON(file, baselineFile{baselineVersion, b})
}

// UpdateBaseline changes the baseline of a key.
func (d Dir) UpdateBaseline(ctx context.Context, key string, change func(*recovery.Baseline)) error {
	return d.locked(ctx, func() error {
		return d.changeBaseline(key, func(b *recovery.Baseline) error {
			change(b)
			return nil
		})
	})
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
	return d.inheritBaseline(key, earlier)
}

// inheritBaseline needs the directory's lock. The newest of the earlier keys comes first.
func (d Dir) inheritBaseline(key string, earlier []*known) error {
	return d.changeBaseline(key, func(b *recovery.Baseline) error {
		for _, k := range earlier {
			inherited, err := d.Baseline(k.key)
			if err != nil {
				return err
			}
			b.Inherit(k.key, inherited)
		}
		return nil
	})
}

// Lift ends the bans with some names for a key, and for all keys that have followed it. It changes nothing unless each name is known.
func (d Dir) Lift(ctx context.Context, key string, names []string) error {
	if d == "" {
		return errNoDirectory
	}
	return d.locked(ctx, func() error {
		all, err := d.baselinesFrom(key)
		if err != nil {
			return err
		}
		for _, name := range names {
			err = errors.Join(err, recovery.Lift(name, slices.Collect(maps.Values(all))...))
		}
		if err != nil {
			return err
		}
		for k, b := range all {
			err = errors.Join(err, writeJSON(d.baselinePath(k), baselineFile{baselineVersion, *b}))
		}
		return err
	})
}

// baselinesFrom returns those of a key and of the keys after it, by key. These include recoveries that the member has only approved.
func (d Dir) baselinesFrom(key string) (map[string]*recovery.Baseline, error) {
	later, err := d.readWithSuccessors([]string{key}, "")
	if err != nil {
		return nil, err
	}
	all := map[string]*recovery.Baseline{}
	for _, k := range later {
		b, err := d.Baseline(k.key)
		if err != nil {
			return nil, err
		}
		all[k.key] = &b
	}
	for _, file := range d.jsonFiles("baselines") {
		other := strings.TrimSuffix(filepath.Base(file), ".json")
		b, err := d.Baseline(other)
		if err == nil && slices.Contains(b.Keys, key) { // another service's damaged file must not stop this one
			all[other] = &b
		}
	}
	return all, nil
}
