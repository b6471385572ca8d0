package backupstore

import (
	"context"
	"errors"
	"io"
)

// ErrNotFound means that a store does not have the object or backup.
var ErrNotFound = errors.New("not found in the backup store")

// ErrArchived means that an object is in a storage class from which it cannot be read at once.
var ErrArchived = errors.New("the store has archived it")

// ErrDenied means that a store does not allow a request with these credentials.
var ErrDenied = errors.New("the store rejected the credentials")

// Object describes one file of a store.
type Object struct {
	Key       string // path with slashes, without a leading one
	SizeBytes int64
	// Stamp changes when the object is written or archived. It is the store's word, so it only shows accidents.
	Stamp string
}

// Store keeps files by key. Its methods may be called from several goroutines.
type Store interface {
	// Put stores the first size bytes of r under key, and replaces an existing object. It
	// stores all bytes or none. It may read them more than once.
	Put(ctx context.Context, key string, r io.ReaderAt, size int64) error
	// Get opens an object. The error wraps ErrNotFound if it does not exist. If the reader is an
	// io.Seeker, downloads resume in the middle of an object.
	Get(ctx context.Context, key string) (io.ReadCloser, error)
	// List returns the objects whose keys begin with the prefix, in order.
	List(ctx context.Context, prefix string) ([]Object, error)
	// Dirs returns the first parts of all keys that have a slash, each once and in order. Its cost does
	// not grow with the number of objects.
	Dirs(ctx context.Context) ([]string, error)
	// Delete removes an object. It returns no error if the object does not exist.
	Delete(ctx context.Context, key string) error
	// String returns the location of the store, without credentials.
	String() string
}

// Opener is a store that opens another one for each use.
type Opener interface {
	Open() (Store, error)
}

// BucketOf returns the bucket behind a store, or nil if it has none.
func BucketOf(st Store) (*Bucket, error) {
	switch st := st.(type) {
	case *Bucket:
		return st, nil
	case Opener:
		opened, err := st.Open()
		if err != nil {
			return nil, err
		}
		return BucketOf(opened)
	}
	return nil, nil
}
