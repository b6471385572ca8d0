package resources

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"time"

	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/backupjob"
)

// Stores returns the backup stores that networks may use: any S3 store, and those that the operator's
// configuration names. named has their addresses. The keys of each are in the Secret that the parameter
// credentials of its address names, as NAMESPACE/SECRET. Only these stores may use the operator's own role.
func (s *Store) Stores(named map[string]string) (backupstore.Policy, error) {
	policy := backupstore.Policy{S3: true, Keys: s.Keys}
	all := map[string]backupstore.Store{}
	configured := policy
	configured.Ambient = true
	for name, address := range named {
		check := configured
		check.Keys = func(string) (backupstore.Keys, error) { return backupstore.Keys{}, nil } // the Secret may come later
		if _, err := check.Open(address); err != nil {
			return policy, fmt.Errorf("backup store %s: %w", name, err)
		}
		all[name] = namedStore{policy: configured, address: address}
	}
	policy.Named = all
	return policy, nil
}

// namedStore is a store of the configuration. Its keys open the backups of all namespaces, so each
// namespace has a directory of its own, and networks only get that. Without a directory, the store does not work.
type namedStore struct {
	policy    backupstore.Policy
	address   string
	directory string
}

var (
	_ backupjob.PartitionedStore = namedStore{}
	_ backupstore.Locker         = namedStore{}
	_ backupstore.Opener         = namedStore{}
	_ backupstore.Versioned      = namedStore{}
)

// Of implements backupjob.PartitionedStore. The directory has the name of the network's namespace.
func (s namedStore) Of(id model.NetworkID) backupstore.Store { return StoreIn(s, keyOf(id).Namespace) }

// StoreIn returns the part of a store that the networks of a namespace may use.
func StoreIn(st backupstore.Store, namespace string) backupstore.Store {
	if named, ok := st.(namedStore); ok {
		named.directory = namespace
		return named
	}
	return st
}

// Partitions implements backupjob.PartitionedStore.
func (s namedStore) Partitions(ctx context.Context) ([]backupstore.Store, error) {
	st, err := s.policy.Open(s.address)
	if err != nil {
		return nil, err
	}
	directories, err := st.Dirs(ctx)
	if err != nil {
		return nil, err
	}
	var all []backupstore.Store
	for _, directory := range directories {
		if namespaceForm.MatchString(directory) {
			all = append(all, StoreIn(s, directory))
		}
	}
	return all, nil
}

// AsOf implements backupstore.Versioned.
func (s namedStore) AsOf(at time.Time) backupstore.Store {
	s.address = backupstore.AddressAsOf(s.address, at)
	return s
}

// Open implements backupstore.Opener. It opens the directory for each use, so that the store has the present keys.
func (s namedStore) Open() (backupstore.Store, error) {
	if !namespaceForm.MatchString(s.directory) {
		return nil, fmt.Errorf("%s: invalid namespace %q", s, s.directory)
	}
	u, err := url.Parse(s.address)
	if err != nil {
		return nil, errors.New("invalid address of a backup store in the configuration") // the error would have the address
	}
	return s.policy.Open(u.JoinPath(s.directory).String()) //nolint:gosec // a namespace has no dot and no slash
}

// Put implements backupstore.Store.
func (s namedStore) Put(ctx context.Context, key string, r io.ReaderAt, size int64) error {
	st, err := s.Open()
	if err != nil {
		return err
	}
	return st.Put(ctx, key, r, size)
}

// Get implements backupstore.Store.
func (s namedStore) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	st, err := s.Open()
	if err != nil {
		return nil, err
	}
	return st.Get(ctx, key)
}

// List implements backupstore.Store.
func (s namedStore) List(ctx context.Context, prefix string) ([]backupstore.Object, error) {
	st, err := s.Open()
	if err != nil {
		return nil, err
	}
	return st.List(ctx, prefix)
}

// Dirs implements backupstore.Store.
func (s namedStore) Dirs(ctx context.Context) ([]string, error) {
	st, err := s.Open()
	if err != nil {
		return nil, err
	}
	return st.Dirs(ctx)
}

// Delete implements backupstore.Store.
func (s namedStore) Delete(ctx context.Context, key string) error {
	st, err := s.Open()
	if err != nil {
		return err
	}
	return st.Delete(ctx, key)
}

// Presign implements backupstore.Presigner.
func (s namedStore) Presign(ctx context.Context, keys []string, valid time.Duration) ([]byte, error) {
	st, err := s.Open()
	if err != nil {
		return nil, err
	}
	p, ok := st.(backupstore.Presigner)
	if !ok {
		return nil, fmt.Errorf("%s gives no access to single files", s)
	}
	return p.Presign(ctx, keys, valid)
}

// Retention implements backupstore.Locker.
func (s namedStore) Retention(ctx context.Context, key string) (backupstore.Retention, error) {
	st, err := s.Open()
	if l, ok := st.(backupstore.Locker); ok && err == nil {
		return l.Retention(ctx, key)
	}
	return backupstore.Retention{}, err
}

// Retain implements backupstore.Locker.
func (s namedStore) Retain(ctx context.Context, key string, r backupstore.Retention) error {
	st, err := s.Open()
	if err != nil {
		return err
	}
	l, ok := st.(backupstore.Locker)
	if !ok {
		return fmt.Errorf("%s has no Object Lock", s)
	}
	return l.Retain(ctx, key, r)
}

// String implements backupstore.Store.
func (s namedStore) String() string {
	address, _ := addressKeys(s.address)
	address, _ = SplitAddress(address)
	if u, err := url.Parse(address); err == nil && s.directory != "" {
		address = u.JoinPath(s.directory).String() //nolint:gosec // it is only shown
	}
	return address
}
