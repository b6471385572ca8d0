package model

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
)

// resourceGroupsMax bounds the resource groups of a server.
const resourceGroupsMax = 10_000

// DefaultSubscription is the subscription that every server has.
const DefaultSubscription = "00000000-0000-0000-0000-000000000001"

// Group is a resource group.
type Group struct {
	Subscription, Name, Location string
	Tags                         map[string]string
	Deleting                     bool
}

// ID returns the resource ID of the group.
func (g Group) ID() string { return "/subscriptions/" + g.Subscription + "/resourceGroups/" + g.Name }

// Subscription is the top level of resource IDs. It is created with its first resource group.
type Subscription struct{ ID, Name string }

// AddSubscription stores a subscription, unless it exists.
func (s *Store) AddSubscription(ctx context.Context, id string) error {
	return s.exec(ctx, `INSERT OR IGNORE INTO subscriptions (id, name, created_at) VALUES (?, ?, ?)`, id, "Synod", formatTime(s.now()))
}

// Subscriptions returns all subscriptions, oldest first.
func (s *Store) Subscriptions(ctx context.Context) ([]Subscription, error) {
	scan := func(row Scanner) (one Subscription, err error) {
		err = row.Scan(&one.ID, &one.Name)
		return one, err
	}
	return list(ctx, s, "list subscriptions", scan, `SELECT id, name FROM subscriptions ORDER BY created_at, id`)
}

// PutGroup stores a group, and its subscription if that is new. It reports whether it has created
// the group.
func (s *Store) PutGroup(ctx context.Context, g Group) (created bool, err error) {
	tags, err := json.Marshal(g.Tags)
	if err != nil {
		return false, err
	}
	err = s.change(ctx, func(tx *sql.Tx) error {
		if _, err := tx.ExecContext(ctx, `INSERT OR IGNORE INTO subscriptions (id, name, created_at) VALUES (?, ?, ?)`, g.Subscription, g.Subscription, formatTime(s.now())); err != nil {
			return err
		}
		old, err := scanGroup(tx.QueryRowContext(ctx, groupQuery+` WHERE subscription = ? AND name = ?`, g.Subscription, g.Name))
		created = errors.Is(err, sql.ErrNoRows)
		switch {
		case created:
			var count int
			if err := tx.QueryRowContext(ctx, `SELECT count(*) FROM resource_groups`).Scan(&count); err != nil {
				return err
			}
			if count >= resourceGroupsMax {
				return errorf(CodeQuotaExceeded, "", "Resource group limit of this server reached: %d.", count)
			}
			_, err = tx.ExecContext(ctx, `INSERT INTO resource_groups (subscription, name, location, tags, created_at) VALUES (?,?,?,?,?)`,
				g.Subscription, g.Name, g.Location, string(tags), formatTime(s.now()))
			return err
		case err != nil:
			return err
		case old.Deleting:
			return errorf(CodeGroupBeingDeleted, "", "The resource group %q is being deleted.", old.Name)
		case old.Location != g.Location:
			return errorf(CodeGroupLocation, TargetLocation,
				"The resource group %q already exists in %q and cannot be created in %q.", old.Name, old.Location, g.Location)
		}
		_, err = tx.ExecContext(ctx, `UPDATE resource_groups SET tags = ? WHERE subscription = ? AND name = ?`, string(tags), g.Subscription, g.Name)
		return err
	})
	return created, err
}

const groupQuery = `SELECT subscription, name, location, tags, deleting FROM resource_groups`

func scanGroup(row Scanner) (Group, error) {
	var g Group
	var tags string
	if err := row.Scan(&g.Subscription, &g.Name, &g.Location, &tags, &g.Deleting); err != nil {
		return Group{}, err
	}
	return g, json.Unmarshal([]byte(tags), &g.Tags)
}

// Group returns a resource group, or ErrNotFound.
func (s *Store) Group(ctx context.Context, subscription, name string) (Group, error) {
	return orNotFound(scanGroup(s.read.QueryRowContext(ctx, groupQuery+` WHERE subscription = ? AND name = ?`, subscription, name)))
}

// Groups returns the resource groups of a subscription, by name.
func (s *Store) Groups(ctx context.Context, subscription string) ([]Group, error) {
	return list(ctx, s, "list groups", scanGroup, groupQuery+` WHERE subscription = ? ORDER BY name`, subscription)
}

// MarkGroup sets whether a group is removed together with its last network. If it is set, an empty
// group is removed at once.
func (s *Store) MarkGroup(ctx context.Context, g Group, deleting bool) error {
	return s.change(ctx, func(tx *sql.Tx) error {
		if _, err := tx.ExecContext(ctx, `UPDATE resource_groups SET deleting = ? WHERE subscription = ? AND name = ?`, deleting, g.Subscription, g.Name); err != nil {
			return err
		}
		return dropEmptyGroup(ctx, tx, g.Subscription, g.Name)
	})
}

// FlagGroup sets whether a group is being deleted. It keeps an empty group, whose networks may be in
// another store: RemoveGroup removes the record.
func (s *Store) FlagGroup(ctx context.Context, g Group, deleting bool) error {
	return s.change(ctx, func(tx *sql.Tx) error {
		return requireRow(tx.ExecContext(ctx, `UPDATE resource_groups SET deleting = ? WHERE subscription = ? AND name = ?`, deleting, g.Subscription, g.Name))
	})
}

// RemoveGroup removes the record of a group, if there is one.
func (s *Store) RemoveGroup(ctx context.Context, subscription, name string) error {
	return s.exec(ctx, `DELETE FROM resource_groups WHERE subscription = ? AND name = ?`, subscription, name)
}

func dropEmptyGroup(ctx context.Context, tx *sql.Tx, subscription, name string) error {
	_, err := tx.ExecContext(ctx, `DELETE FROM resource_groups WHERE subscription = ? AND name = ? AND deleting = 1
		AND NOT EXISTS (SELECT 1 FROM networks WHERE networks.subscription = resource_groups.subscription AND networks.grp = resource_groups.name)`,
		subscription, name)
	return err
}

// States of a provider or feature in a subscription. The default is Registered.
const (
	Registered   = "Registered"
	Unregistered = "Unregistered"
)

// Registration returns the state of a provider or feature in a subscription.
func (s *Store) Registration(ctx context.Context, subscription, name string) (string, error) {
	state := Registered
	err := s.read.QueryRowContext(ctx, `SELECT state FROM registrations WHERE subscription = ? AND name = ?`, subscription, name).Scan(&state)
	if errors.Is(err, sql.ErrNoRows) {
		err = nil
	}
	return state, err
}

// Register sets the state of a provider or feature in a subscription.
func (s *Store) Register(ctx context.Context, subscription, name, state string) error {
	return s.exec(ctx, `INSERT OR REPLACE INTO registrations (subscription, name, state) VALUES (?,?,?)`, subscription, name, state)
}
