package azure

import (
	"cmp"
	"errors"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"synod/internal/managed/api"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// A request that names no store means the network's own. Its address may have keys, which the API never
// returns, so only the server can fill it in.

// networksNamed returns the networks of the subscription with a name that the caller may read: only that of the
// request's group, if it has one. A deleted network stands in for a missing one, because its backups outlive it.
func (s *Server) networksNamed(c *call, name string) ([]model.Network, error) {
	if name == "" {
		return nil, nil
	}
	ctx := c.r.Context()
	roles, err := s.rolesOf(ctx, c.principal)
	if err != nil {
		return nil, err
	}
	groups, err := s.Store.Groups(ctx, c.params["subscription"])
	if err != nil {
		return nil, err
	}
	var found []model.Network
	for _, g := range groups {
		id := model.NetworkID{Subscription: c.params["subscription"], Group: g.Name, Name: name}
		if !model.Holds(roles, model.Read, id.ResourceID()) {
			continue
		}
		n, err := s.Store.Network(ctx, id)
		if errors.Is(err, model.ErrNotFound) {
			n, _, err = s.Store.DeletedNetwork(ctx, id)
		}
		switch {
		case errors.Is(err, model.ErrNotFound):
		case err != nil:
			return nil, err
		case strings.EqualFold(g.Name, c.params["group"]):
			return []model.Network{n}, nil
		case c.params["group"] != "" && strings.Contains(n.Desired.Backup.Target, "credentials="):
			// On Kubernetes, the keys are in a Secret that no network of another namespace can use.
		default:
			found = append(found, n)
		}
	}
	return found, nil
}

// storesFor returns the addresses of the stores in which a request looks for backups. That is the one that
// it names, or else those of the networks with these names. The default store comes last: it has the backups
// from before a network got its own. With a time, the addresses are those of buckets as of that time.
func (s *Server) storesFor(c *call, named string, asOf time.Time, networks ...string) ([]string, error) {
	var all []string
	if named == "" {
		for _, name := range networks {
			found, err := s.networksNamed(c, name)
			if err != nil {
				return nil, err
			}
			for _, n := range found {
				all = append(all, s.storesOf(n, asOf)...)
			}
		}
	}
	var f api.Faults
	last := backupstore.AddressAsOf(named, asOf)
	s.checkTarget(last, "uri", &f)
	// On Kubernetes there may be no default store, and elsewhere it may have no versions.
	if err := f.Err(); err == nil {
		all = append(all, last)
	} else if len(all) == 0 {
		return nil, err
	}
	var distinct []string
	for _, address := range all {
		if !slices.Contains(distinct, address) {
			distinct = append(distinct, address)
		}
	}
	return distinct, nil
}

// withFinalStores adds to addresses the stores that may have the final backup of a deleted network with a name, or of any
// for "". The network's group may be gone too.
func (s *Server) withFinalStores(c *call, addresses []string, name string) ([]string, error) {
	if s.Deleted == nil {
		return addresses, nil
	}
	readable, err := s.readable(c.r.Context(), c.principal)
	if err != nil {
		return nil, err
	}
	deleted, err := s.Deleted(c.r.Context())
	for _, n := range deleted {
		isMeant := strings.EqualFold(n.ID.Subscription, c.params["subscription"]) && (name == "" || strings.EqualFold(n.ID.Name, name))
		target := n.Desired.Backup.Target
		if isMeant && s.Now().Sub(n.At) <= model.FinalBackupKept && readable(n.ID.ResourceID()) && !slices.Contains(addresses, target) {
			addresses = append(addresses, target)
		}
	}
	return addresses, err
}

// storesOf returns the store of a network's schedule, and that of its last backup.
func (s *Server) storesOf(n model.Network, asOf time.Time) (addresses []string) {
	if own := n.Desired.Backup.Target; own != "" {
		addresses = append(addresses, backupstore.AddressAsOf(own, asOf))
	}
	// The status has no keys, so an s3: address in it is of no use.
	if last := n.Status.LastBackup; last != nil && last.Target != "" && !strings.HasPrefix(last.Target, "s3:") {
		address := backupstore.AddressAsOf(last.Target, asOf)
		if s.CheckTarget == nil || s.CheckTarget(address) == nil {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// findBackup returns a backup as its manifest describes it, with the address of its store in Target. Unless
// from names a store, it looks in those of the backup's network, and then in those of another one.
func (s *Server) findBackup(c *call, from model.RestoreSource, asOf time.Time, network string) (model.BackupRecord, error) {
	source := model.ParseBackupName(from.Share).Network
	addresses, err := s.storesFor(c, from.Target, asOf, source, network)
	if err == nil && from.Target == "" && asOf.IsZero() && source != "" {
		addresses, err = s.withFinalStores(c, addresses, source)
	}
	if err != nil {
		return model.BackupRecord{}, err
	}
	if s.FindBackup == nil {
		return model.BackupRecord{Share: from.Share, Target: addresses[0]}, nil
	}
	var failed error
	for i, address := range addresses {
		found, err := s.findIn(c, address, from.Share)
		switch {
		case errors.Is(err, model.ErrNotFound):
		case err != nil:
			failed = cmp.Or(failed, err)
		case failed != nil && found.Continuous:
			// It has the same name in each store, and this one may have ended long ago.
		default:
			found.Target = address
			return found, s.checkUnique(c, source, found, addresses[i+1:])
		}
	}
	if failed != nil {
		return model.BackupRecord{}, failed
	}
	for i, address := range addresses {
		addresses[i] = cmp.Or(model.Redact(address), "store:default")
	}
	return model.BackupRecord{}, errorf(http.StatusNotFound, model.CodeBackupNotFound, "fileShareName",
		"Backup %q not found in %s. To list backups: synod backup list NETWORK, or synod backup list --in ADDRESS.", from.Share, strings.Join(addresses, " or "))
}

// findIn returns a backup of one store. Only a deletion can do without its manifest.
func (s *Server) findIn(c *call, address, name string) (model.BackupRecord, error) {
	found, err := s.FindBackup(c.r.Context(), address, name)
	damaged, ok := errors.AsType[*model.ManifestError](err)
	if ok && c.r.Method == http.MethodDelete {
		return damaged.Backup, nil
	}
	return found, err
}

// checkInOwnStore returns an error if a request without a store has found a continuous backup outside its network's
// store. Such a backup has the same name in each store that the network has used. A client that repeats a deletion
// would otherwise delete one more of them each time.
func (s *Server) checkInOwnStore(c *call, b model.BackupRecord) error {
	if !b.Continuous || c.query.Get("uri") != "" {
		return nil
	}
	networks, err := s.networksNamed(c, path.Base(b.Network))
	if err != nil {
		return err
	}
	foundIn := cmp.Or(b.Target, "store:default")
	for _, n := range networks {
		if strings.EqualFold(n.ID.ResourceID(), b.Network) && cmp.Or(n.Desired.Backup.Target, "store:default") != foundIn {
			return errorf(http.StatusNotFound, model.CodeBackupNotFound, "uri",
				"The continuous backup %s was found in %s, which is not the network's store. To delete it there: synod backup delete %[2]s %[1]s.", b.Share, model.Redact(foundIn))
		}
	}
	return nil
}

// checkUnique returns an error if one of the remaining stores has another network's backup with the name of
// found. On Kubernetes, networks in several namespaces may have one name and one schedule. Taking the first match
// would delete or restore the wrong network's backup. A store that cannot be read is no obstacle: it may be that of
// a network that was deleted long ago.
func (s *Server) checkUnique(c *call, network string, found model.BackupRecord, remaining []string) error {
	if len(remaining) == 0 {
		return nil
	}
	candidates, err := s.networksNamed(c, network)
	if err != nil || len(candidates) < 2 {
		return err
	}
	for _, address := range remaining {
		other, err := s.findIn(c, address, found.Share)
		if err == nil && !strings.EqualFold(other.Network, found.Network) {
			return errorf(http.StatusBadRequest, model.CodeInvalidBackupStore, "uri",
				"Several networks with the name %s have a backup %s. Name the address of the store that has the one you mean.", network, found.Share)
		}
	}
	return nil
}

// parseAsOf reads the time as of which a request wants to see a store. It is zero for "".
func parseAsOf(text string, f *api.Faults) time.Time {
	at, err := time.Parse(time.RFC3339, text)
	if err != nil && text != "" {
		f.Add("asOf", "Invalid time: %.40q. Use a time such as 2026-05-01T12:00:00Z.", text)
	}
	return at
}
