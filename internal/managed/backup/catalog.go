package backup

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"synod/internal/managed/backup/backupstore"
)

// Entry is a backup in a store, with what is known of its damage.
type Entry struct {
	Name     string
	Manifest *Manifest // nil if the manifest itself is damaged
	Damage   string    // "" if no check has found any

	claims []claim // only without a manifest
}

// Look returns the entry of a backup. It reads none of the backup's files. The error wraps ErrNotFound if the
// backup does not exist, and ErrLaterFormat if this release cannot judge it.
func Look(ctx context.Context, st backupstore.Store, name string) (Entry, error) {
	m, err := Read(ctx, st, name)
	if errors.Is(err, ErrDamaged) && !errors.Is(err, ErrLaterFormat) {
		e := Entry{Name: name, Damage: reasonOf(name, err)}
		e.claims, err = claims(ctx, st, func(c claim) bool { return c.backup == name })
		return e, err
	}
	if err != nil {
		return Entry{}, err
	}
	found, err := readMark(ctx, st, name)
	return Entry{Name: name, Manifest: m, Damage: found.Reason}, err
}

// MayBelongTo reports whether nothing in the store says that the backup is another network's. Without a manifest,
// only its claim on shared files can tell.
func (e Entry) MayBelongTo(network string) bool {
	if e.Manifest != nil {
		return strings.EqualFold(e.Manifest.Network, network)
	}
	return !slices.ContainsFunc(e.claims, func(c claim) bool { return !strings.HasPrefix(c.series, seriesPrefix(network)) })
}

// List returns all backups in a store, newest first, the damaged ones too. unread has an error for
// each backup that the store does not send, or that needs a later release.
func List(ctx context.Context, st backupstore.Store) (backups []Entry, unread []error, err error) {
	names, err := st.Dirs(ctx)
	if err != nil {
		return nil, nil, err
	}
	for _, name := range names {
		if CheckName(name) != nil {
			continue
		}
		e, err := Look(ctx, st, name)
		switch {
		case errors.Is(err, backupstore.ErrNotFound): // not complete yet, or deleted meanwhile
		case err != nil:
			unread = append(unread, err)
		default:
			backups = append(backups, e)
		}
	}
	slices.SortStableFunc(backups, func(a, b Entry) int { return b.createdAt().Compare(a.createdAt()) })
	correctOrder(backups)
	return backups, unread, nil
}

// correctOrder lets the whole backups of each network swap places where a wrong clock has dated them.
func correctOrder(backups []Entry) {
	isWhole := func(e Entry) bool { return e.Manifest != nil && !e.Manifest.Continuous }
	byNetwork := map[string][]Entry{}
	for _, e := range backups {
		if isWhole(e) {
			byNetwork[e.Manifest.Network] = append(byNetwork[e.Manifest.Network], e)
		}
	}
	for _, own := range byNetwork {
		slices.SortStableFunc(own, func(a, b Entry) int { return NewestFirst(a.Manifest, b.Manifest) })
	}
	for i, e := range backups {
		if isWhole(e) {
			own := byNetwork[e.Manifest.Network]
			backups[i], byNetwork[e.Manifest.Network] = own[0], own[1:]
		}
	}
}

// createdAt is zero for a backup without a manifest.
func (e Entry) createdAt() time.Time {
	if e.Manifest == nil {
		return time.Time{}
	}
	return e.Manifest.CreatedAt
}
