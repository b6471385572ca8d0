package backupjob

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/internal/crypto/trusted"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// The server verifies a backup with the keys in its own records of networks. Whoever writes to the store chooses the
// manifest, but the user has chosen the name. So the name decides whose keys these are, wherever it can.

// trusting returns the options that accept only these keys. Without a valid key, they accept no backup.
func trusting(keys []string) backup.Options {
	o := backup.Options{Sparse: true}
	for _, key := range keys {
		if id, err := trusted.ParseFingerprint(key); err == nil {
			o.Trusted = append(o.Trusted, id)
		}
	}
	return o
}

// verificationOf returns the options for a backup in a store. A verification, a test and a restore use the same.
func (r *Runner) verificationOf(ctx context.Context, st backupstore.Store, from model.RestoreSource) (backup.Options, error) {
	m, err := backup.Read(ctx, st, from.Share)
	if err != nil {
		return backup.Options{}, err
	}
	networks, err := r.o.Store.Networks(ctx, model.Filter{})
	if err != nil {
		return backup.Options{}, err
	}
	keys, last, err := r.keysByName(ctx, networks, st, from)
	if err != nil {
		return backup.Options{}, err
	}
	if len(keys) == 0 {
		keys = keysByManifest(networks, m)
	}
	if len(keys) == 0 {
		keys = from.Services // of a deleted network
	} else if len(from.Services) > 0 {
		keys = slices.DeleteFunc(keys, func(key string) bool { return !slices.Contains(from.Services, key) })
		if len(keys) == 0 {
			return backup.Options{}, backup.AsDamage(m.Name, errOtherNetwork)
		}
	}
	o := trusting(keys)
	o.Contains = last
	o.WithoutKey = len(keys) == 0 // as on a new machine
	return o, nil
}

var errOtherNetwork = fmt.Errorf("%w: its manifest names the service of another network", backup.ErrUnexpected)

// keysByName returns the keys of the network of which the server knows that it has made a backup. last is the
// transaction that the server has verified then, or zero.
func (r *Runner) keysByName(ctx context.Context, networks []model.Network, st backupstore.Store, from model.RestoreSource) (keys []string, last synod.TxID, err error) {
	name := model.ParseBackupName(from.Share)
	root, err := r.openStore(from.Target)
	if err != nil {
		return nil, last, err
	}
	for _, n := range networks {
		if !strings.EqualFold(n.ID.Name, name.Network) || StoreOf(root, n.ID).String() != st.String() {
			continue
		}
		if name.Key != "" {
			if slices.ContainsFunc(n.Status.OwnServices(), func(key string) bool { return strings.HasPrefix(key, name.Key) }) {
				keys = append(keys, n.Status.Lineage()...)
			}
			continue
		}
		made, err := r.madeBy(ctx, n, st, from.Target)
		if err != nil {
			return nil, last, err
		}
		b, found := made[from.Share]
		if found {
			return n.Status.Lineage(), lastOf(b), nil
		}
	}
	return keys, last, nil
}

// keysByManifest returns the keys of the networks that have had the service of a manifest. If these have other
// names than the backup, and a network had that name at the time, the backup must be that network's.
func keysByManifest(networks []model.Network, m *backup.Manifest) []string {
	name, service := model.ParseBackupName(m.Name), model.ServiceKey(m.Service)
	var withService, withName []string
	ranHere := false
	for _, n := range networks {
		own := slices.Contains(n.Status.OwnServices(), service)
		// A restore may have taken a key from this very backup. It counts once the restored service has been opened.
		if own || (isOpen(n) && slices.Contains(n.Status.Lineage(), service)) {
			withService = append(withService, n.Status.Lineage()...)
		}
		if !strings.EqualFold(n.ID.Name, name.Network) {
			ranHere = ranHere || own
		} else if n.Status.ServiceCertificate != "" && !name.Began.Before(n.CreatedAt.Truncate(time.Second)) {
			withName = append(withName, n.Status.Lineage()...)
		}
	}
	if ranHere && len(withName) > 0 {
		return withName
	}
	return withService
}

// verify calls run with the options for a backup. It also returns the marks that this check removes if it succeeds.
func (r *Runner) verify(ctx context.Context, st backupstore.Store, from model.RestoreSource, run func(backup.Options) (*backup.Check, error)) (*backup.Check, []backup.Finding, error) {
	o, err := r.verificationOf(ctx, st, from)
	if err != nil {
		return nil, nil, err
	}
	found, err := run(o)
	if o.WithoutKey {
		return found, []backup.Finding{backup.BadFile}, err
	}
	return found, []backup.Finding{backup.BadFile, backup.BadOrigin}, backup.AsDamage(from.Share, err)
}

// signerOf tells clients who has signed a backup.
func signerOf(found *backup.Check) model.BackupSigner {
	signer := model.BackupSigner{SignedUpTo: found.Good.String(), ServiceKey: found.Service().KeyID, Trusted: found.Trusted, Warnings: found.Warnings}
	if !found.Contains.IsZero() {
		signer.Recorded = found.Contains.String()
	}
	return signer
}
