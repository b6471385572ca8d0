package backupjob

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

// A store may have the backups of other networks, of a deleted network with the same name, and of a network with
// the same resource ID on another server. Only the key of the service tells them all apart.

// namesOf returns the names in a store that may be backups of a network, in descending order.
func namesOf(ctx context.Context, st backupstore.Store, id model.NetworkID) ([]string, error) {
	names, err := st.Dirs(ctx)
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.EqualFold(model.ParseBackupName(name).Network, id.Name) })
	slices.Reverse(names)
	return names, err
}

// owns reports whether a network has made a backup itself, with its present service or before a recovery.
func owns(n model.Network, e backup.Entry) bool {
	if !e.MayBelongTo(n.ID.ResourceID()) {
		return false
	}
	keys := n.Status.OwnServices()
	if isOpen(n) { // an inherited key too: a sealed resume from retained disks keeps it
		keys = append(keys, model.ServiceKey(n.Status.ServiceCertificate))
	}
	if m := e.Manifest; m != nil {
		// The time, which may be wrong, decides only if a deleted network may have had the key too. That is so for an
		// inherited key, and for old backups: the records of 0.2.0 do not say which keys are inherited.
		key := model.ServiceKey(m.Service)
		certain := m.Number > 0 && !slices.Contains(n.Status.Inherited, key)
		return slices.Contains(keys, key) && (certain || !m.UpdatedAt.Before(n.CreatedAt))
	}
	switch name := model.ParseBackupName(e.Name); {
	case !strings.EqualFold(name.Network, n.ID.Name):
		return false
	case name.Key != "":
		return slices.ContainsFunc(keys, func(key string) bool { return strings.HasPrefix(key, name.Key) })
	default:
		return !name.Began.Before(n.CreatedAt.Truncate(time.Second))
	}
}

// mayExtend reports whether a network may build on a backup, if its ledger continues it. A restored network must not
// build on that of its source, which may still run elsewhere, and write other entries there.
func mayExtend(n model.Network, m *backup.Manifest) bool {
	return identity.SameKey(m.Service, n.Status.ServiceCertificate) || owns(n, backup.Entry{Manifest: m})
}

// lookOwn returns the entry of a backup. ok is false unless this release can read it, and it is the network's own.
func lookOwn(ctx context.Context, st backupstore.Store, n model.Network, name string) (e backup.Entry, ok bool, err error) {
	e, err = backup.Look(ctx, st, name)
	if errors.Is(err, backupstore.ErrNotFound) || errors.Is(err, backup.ErrLaterFormat) || errors.Is(err, backupstore.ErrArchived) {
		return e, false, nil
	}
	return e, err == nil && owns(n, e), err
}

func isOpen(n model.Network) bool { return n.Status.ServiceStatus == string(tables.ServiceOpen) }

// sameStore reports whether two addresses name one store. A status has its addresses without their secrets.
func sameStore(a, b string) bool {
	return model.Redact(cmp.Or(a, "store:default")) == model.Redact(cmp.Or(b, "store:default"))
}
