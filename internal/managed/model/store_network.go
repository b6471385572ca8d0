package model

import (
	"context"
	"crypto/rand"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

// Filter selects networks. Fields with the value zero select all.
type Filter struct {
	Subscription string
	Group        string // needs Subscription
	Name         string // names are unique on a server, and on Kubernetes in a namespace
	After        string // only networks after this Name
	Limit        int    // maximum number of networks, plus those with the name of the last one; 0 is no limit
}

// Precondition is a condition for writing a network, as in HTTP's If-Match and If-None-Match.
type Precondition struct {
	Match     string // the ETag that the network must have; "*" for any; "" for no condition
	NoneMatch bool   // the network must not exist

	// NetworksMax is the limit of networks in the subscription, including this one. 0 is no limit.
	NetworksMax int
}

const networkColumns = `subscription, grp, name, location, tags, desired, status, etag, revision, created_at, created_by, modified_at, modified_by`

// Networks returns the networks that filter selects, by name.
func (s *Store) Networks(ctx context.Context, filter Filter) ([]Network, error) {
	query, args := `SELECT `+networkColumns+` FROM networks WHERE true`, []any{}
	for _, c := range []struct{ column, value string }{
		{"subscription = ?", filter.Subscription}, {"grp = ?", filter.Group}, {"name = ?", filter.Name}, {"name > ?", filter.After},
	} {
		if c.value != "" {
			query += " AND " + c.column
			args = append(args, c.value)
		}
	}
	query += " ORDER BY name"
	if filter.Limit > 0 {
		query += " LIMIT ?"
		args = append(args, filter.Limit)
	}
	return list(ctx, s, "list networks", s.scanNetwork, query, args...)
}

// Network returns a network, or ErrNotFound.
func (s *Store) Network(ctx context.Context, id NetworkID) (Network, error) {
	return s.network(ctx, s.read, id)
}

func (s *Store) network(ctx context.Context, q Querier, id NetworkID) (Network, error) {
	return orNotFound(s.scanNetwork(q.QueryRowContext(ctx, `SELECT `+networkColumns+` FROM networks WHERE key = ?`, id.Key())))
}

// NetworkNamed returns the network with a name, or ErrNotFound. Names are unique on a server.
func (s *Store) NetworkNamed(ctx context.Context, name string) (Network, error) {
	found, err := s.Networks(ctx, Filter{Name: name, Limit: 1})
	if err != nil {
		return Network{}, err
	}
	if len(found) == 0 {
		return Network{}, ErrNotFound
	}
	return found[0], nil
}

func (s *Store) scanNetwork(row Scanner) (Network, error) {
	var n Network
	var tags, status, created, modified string
	var desired []byte
	err := row.Scan(&n.ID.Subscription, &n.ID.Group, &n.ID.Name, &n.Location, &tags, &desired, &status, &n.ETag, &n.Revision,
		&created, &n.CreatedBy, &modified, &n.ModifiedBy)
	if err != nil {
		return Network{}, err
	}
	plain, err := s.unseal("network "+n.ID.Key(), desired)
	if err != nil {
		return Network{}, err
	}
	err = errors.Join(json.Unmarshal([]byte(tags), &n.Tags), json.Unmarshal(plain, &n.Desired), readStatus(status, &n.Status),
		parseTimes([]string{created, modified}, &n.CreatedAt, &n.ModifiedAt))
	if err != nil {
		return Network{}, fmt.Errorf("network %s: %w", n.ID.Name, err)
	}
	s.observations.update(n.ID, &n.Status)
	return n, nil
}

// PutDesired stores the desired state of a new or existing network, and starts op in the same
// transaction. op may be nil if the change needs no work, such as new tags. PutDesired reads only
// ID, Location, Tags, Desired and ModifiedBy of n, and the Status if the network is new. It returns
// the stored network and completes op.
//
// The error is an *Error if cond does not hold, if another operation is running, or if the name is
// in use in another group.
func (s *Store) PutDesired(ctx context.Context, n Network, cond Precondition, op *Operation) (Network, error) {
	var stored Network
	changes := []Change{{Kind: ChangeNetwork, Network: n.ID}}
	if op != nil {
		op.Network = n.ID
		op.Begin(s.now())
		changes = append(changes, Change{Kind: ChangeOperation, Network: n.ID, Operation: op.ID})
	}
	err := s.change(ctx, func(tx *sql.Tx) error {
		old, err := s.network(ctx, tx, n.ID)
		exists := err == nil
		if err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
		if err := cond.Check(old, exists); err != nil {
			return err
		}
		if !exists && cond.NetworksMax > 0 {
			if err := checkQuota(ctx, tx, n.ID, cond.NetworksMax); err != nil {
				return err
			}
		}
		if old.Desired.Deleted && !n.Desired.Deleted { // the deletion of its group ends too
			if _, err := tx.ExecContext(ctx, `UPDATE resource_groups SET deleting = 0 WHERE subscription = ? AND name = ?`, n.ID.Subscription, n.ID.Group); err != nil {
				return err
			}
		}
		now := s.now().UTC()
		stored = n
		stored.ETag, stored.Revision = newETag(), old.Revision+1
		stored.ModifiedAt = now
		if exists {
			stored.ID, stored.Status = old.ID, old.Status
			stored.CreatedAt, stored.CreatedBy = old.CreatedAt, old.CreatedBy
		} else {
			stored.CreatedAt, stored.CreatedBy = now, n.ModifiedBy
		}
		if op != nil {
			op.Network = stored.ID
			stored.Status.ProvisioningState = StartState(op.Kind)
			if exists && op.Kind == KindUpdate && op.Input == nil {
				if op.Input, err = json.Marshal(NewUpdateInput(old.Desired)); err != nil {
					return err
				}
			}
			if err := s.insertOperation(ctx, tx, op); err != nil {
				return err
			}
		}
		// The role may have ended since it was checked, or since the deletion of a network that is now restored.
		_, err = s.dropOrphanedTarget(ctx, tx, &stored)
		if err != nil {
			return err
		}
		return s.writeNetwork(ctx, tx, stored)
	}, changes...)
	if isUnique(err) {
		err = &Error{
			Code: CodeAlreadyExists, Target: TargetName,
			Message: fmt.Sprintf("Network name already in use in another resource group or subscription: %q. Choose another name.", n.ID.Name),
		}
	}
	if err != nil {
		return Network{}, err
	}
	return stored, nil
}

func checkQuota(ctx context.Context, tx *sql.Tx, id NetworkID, most int) error {
	var count int
	if err := tx.QueryRowContext(ctx, `SELECT count(*) FROM networks WHERE subscription = ?`, id.Subscription).Scan(&count); err != nil {
		return err
	}
	if count < most {
		return nil
	}
	return errorf(CodeQuotaExceeded, "",
		"Network limit reached in subscription %s: %d of %d. Delete a network, or raise the limit in the server's configuration.", id.Subscription, count, most)
}

// StartState returns the ProvisioningState of a network at the start of an operation.
func StartState(kind string) string {
	switch kind {
	case KindCreate, KindRestore:
		return StateAccepted
	case KindDelete:
		return StateDeleting
	default:
		return StateUpdating
	}
}

// Check returns an *Error if the precondition does not hold for the stored network old.
func (c Precondition) Check(old Network, exists bool) error {
	switch {
	case c.NoneMatch && exists:
		return &Error{
			Code: CodePreconditionFailed, Target: TargetNoneMatch,
			Message: fmt.Sprintf("The network %q already exists.", old.ID.Name),
		}
	case c.Match != "" && !exists:
		return &Error{Code: CodePreconditionFailed, Target: TargetMatch, Message: "The network does not exist."}
	case c.Match != "" && c.Match != "*" && c.Match != old.ETag:
		return &Error{
			Code: CodePreconditionFailed, Target: TargetMatch,
			Message: "The network has changed since you read it: its ETag is now " + old.ETag + ". Read it again, then repeat the change.",
		}
	default:
		return nil
	}
}

func newETag() string {
	var b [12]byte
	rand.Read(b[:]) //nolint:errcheck // never fails
	return `"` + hex.EncodeToString(b[:]) + `"`
}

func (s *Store) writeNetwork(ctx context.Context, tx *sql.Tx, n Network) error {
	tags, err := json.Marshal(n.Tags)
	if err != nil {
		return err
	}
	desired, err := json.Marshal(n.Desired)
	if err != nil {
		return err
	}
	status, err := storedStatus(n.Status)
	if err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, `INSERT INTO networks (key, `+networkColumns+`) VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?,?)
		ON CONFLICT (key) DO UPDATE SET location=excluded.location, tags=excluded.tags, desired=excluded.desired, status=excluded.status,
		  etag=excluded.etag, revision=excluded.revision, modified_at=excluded.modified_at, modified_by=excluded.modified_by`,
		n.ID.Key(), n.ID.Subscription, n.ID.Group, n.ID.Name, n.Location, string(tags), s.seal("network "+n.ID.Key(), desired), status,
		n.ETag, n.Revision, formatTime(n.CreatedAt), n.CreatedBy, formatTime(n.ModifiedAt), n.ModifiedBy)
	return err
}

// earlierMark follows the key of a deleted network once a later one with its name is deleted too. No name has this character.
const earlierMark = "#"

// DeleteNetwork removes the record of a network, or returns ErrNotFound. It keeps the last state
// for DeletedNetwork. A running operation is not changed: the caller ends it afterwards.
func (s *Store) DeleteNetwork(ctx context.Context, id NetworkID) error {
	s.observations.forget(id)
	return s.change(ctx, func(tx *sql.Tx) error {
		// An earlier network with this name may still have backups, and only its record names their store and their keys.
		_, err := tx.ExecContext(ctx, `UPDATE deleted_networks SET key = key || ? WHERE key = ?`, earlierMark+rand.Text(), id.Key())
		if err != nil {
			return err
		}
		_, err = tx.ExecContext(ctx, `INSERT INTO deleted_networks (key, location, tags, desired, status, deleted_at)
			SELECT key, location, tags, desired, status, ? FROM networks WHERE key = ?`, formatTime(s.now()), id.Key())
		if err != nil {
			return err
		}
		if err := requireRow(tx.ExecContext(ctx, `DELETE FROM networks WHERE key = ?`, id.Key())); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `DELETE FROM incidents WHERE network = ?`, id.Key()); err != nil {
			return err // a later network with this name must not get them
		}
		return dropEmptyGroup(ctx, tx, id.Subscription, id.Group)
	}, Change{Kind: ChangeNetwork, Network: id})
}

// DeletedNetwork returns the last state of a deleted network and the time of its deletion, or
// ErrNotFound. It sets only ID, Location, Tags, Desired and Status.
func (s *Store) DeletedNetwork(ctx context.Context, id NetworkID) (Network, time.Time, error) {
	return s.deletedNetwork(ctx, id, id.Key())
}

func (s *Store) deletedNetwork(ctx context.Context, id NetworkID, key string) (Network, time.Time, error) {
	n := Network{ID: id}
	var tags, status, deleted string
	var desired []byte
	err := s.read.QueryRowContext(ctx, `SELECT location, tags, desired, status, deleted_at FROM deleted_networks WHERE key = ?`, key).
		Scan(&n.Location, &tags, &desired, &status, &deleted)
	if errors.Is(err, sql.ErrNoRows) {
		return Network{}, time.Time{}, ErrNotFound
	}
	if err != nil {
		return Network{}, time.Time{}, err
	}
	plain, err := s.unseal("network "+id.Key(), desired)
	if err != nil {
		return Network{}, time.Time{}, err
	}
	var at time.Time
	err = errors.Join(json.Unmarshal([]byte(tags), &n.Tags), json.Unmarshal(plain, &n.Desired), readStatus(status, &n.Status),
		parseTimes([]string{deleted}, &at))
	return n, at, err
}

// Deleted is the last state of a deleted network.
type Deleted struct {
	Network
	At time.Time
}

// DeletedNetworks returns the deleted networks, also several with one name. Their IDs are in lower case.
func (s *Store) DeletedNetworks(ctx context.Context) ([]Deleted, error) {
	var keys string
	err := s.read.QueryRowContext(ctx, `SELECT coalesce(group_concat(key, ' '), '') FROM deleted_networks`).Scan(&keys)
	if err != nil {
		return nil, err
	}
	var all []Deleted
	for key := range strings.FieldsSeq(keys) {
		var id NetworkID
		path, _, _ := strings.Cut(key, earlierMark)
		id.Subscription, path, _ = strings.Cut(path, "/")
		id.Group, id.Name, _ = strings.Cut(path, "/")
		n, at, err := s.deletedNetwork(ctx, id, key)
		if errors.Is(err, ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		all = append(all, Deleted{n, at})
	}
	return all, nil
}

// requireRow returns ErrNotFound if a write has changed no row.
func requireRow(r sql.Result, err error) error {
	if err != nil {
		return err
	}
	if rows, err := r.RowsAffected(); err != nil || rows == 0 {
		return errors.Join(ErrNotFound, err)
	}
	return nil
}
