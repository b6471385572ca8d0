package backupstore

import (
	"context"
	"errors"
	"net/url"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

// In a bucket with versioning, a delete only hides an object behind a marker, and a write keeps the earlier
// version. Object Lock allows both. So after a mistake, or with stolen keys, a backup is out of sight although
// its bytes exist. A store as of a time reads the last version of each object that was written by then. It
// ignores delete markers, and cannot be changed.

// asOfParameter has that time in the address of a store.
const asOfParameter = "asOf"

var errReadOnly = errors.New("a store as of an earlier time cannot be changed: remove asOf from its address")

// Versioned is a store that may keep earlier versions of its objects.
type Versioned interface {
	// AsOf returns the store as of a time.
	AsOf(at time.Time) Store
}

// AddressAsOf returns the address of a store as of a time. With the zero time, the address stays as it is.
func AddressAsOf(address string, at time.Time) string {
	if at.IsZero() {
		return address
	}
	if address == "" {
		address = defaultAddress
	}
	separator := "?"
	if strings.Contains(address, "?") {
		separator = "&"
	}
	return address + separator + asOfParameter + "=" + at.UTC().Format(time.RFC3339Nano)
}

// ErrNoVersions means that a store cannot be opened as of a time.
var ErrNoVersions = errors.New("a directory keeps no earlier versions: only an S3 bucket with versioning can be read as of a time")

// asOf applies the parameter asOf in the query of an address, if it has one.
func asOf(st Store, query string) (Store, error) {
	values := (&url.URL{RawQuery: query}).Query()[asOfParameter]
	if len(values) == 0 {
		return st, nil
	}
	at, err := time.Parse(time.RFC3339, values[0])
	if err != nil || len(values) > 1 {
		return nil, errors.New("invalid asOf in the address of the backup store: name one time, such as 2026-05-01T12:00:00Z")
	}
	versioned, ok := st.(Versioned)
	if !ok {
		return nil, ErrNoVersions
	}
	return versioned.AsOf(at), nil
}

// AsOf implements Versioned.
func (s *Bucket) AsOf(at time.Time) Store { return s.At(at) }

// At is AsOf for a caller that needs a bucket.
func (s *Bucket) At(at time.Time) *Bucket {
	earlier := *s
	earlier.asOf = at
	return &earlier
}

// IsPast reports whether the bucket is read as of a time.
func (s *Bucket) IsPast() bool { return !s.asOf.IsZero() }

// LastWritten returns when the version was written in which the store reads an object. The error wraps ErrNotFound if there
// is none, or if the object was written without versioning.
func (s *Bucket) LastWritten(ctx context.Context, key string) (time.Time, error) {
	version, err := s.newestVersion(ctx, key)
	if err == nil && version.IsLatest && (version.VersionID == "" || version.VersionID == "null") {
		return time.Time{}, ErrNotFound
	}
	return version.LastModified, s.explain(key, err)
}

// sees reports whether a listed version has content that was written by the store's time.
func (s *Bucket) sees(version minio.ObjectInfo) bool {
	return !version.IsDeleteMarker && (s.asOf.IsZero() || !version.LastModified.After(s.asOf))
}

// mayBeEarlier reports whether a version may have been written before the time that the bucket reports.
// SeaweedFS resets that time when Lock extends the retention, which happens after the manifest is written.
// So if the store sees no version of a shared file, it reads the oldest one. The manifest has its digest.
func (s *Bucket) mayBeEarlier(version minio.ObjectInfo) bool {
	key := strings.TrimPrefix(version.Key, s.dir())
	sharedFile := strings.HasPrefix(key, SharedDir) && !strings.HasPrefix(key, ClaimDir) && path.Base(key) != UnsharedName
	return sharedFile && !version.IsDeleteMarker
}

// newestVersion returns the version in which the store reads an object. S3 lists versions newest first.
func (s *Bucket) newestVersion(ctx context.Context, key string) (minio.ObjectInfo, error) {
	var oldest minio.ObjectInfo
	options := minio.ListObjectsOptions{Prefix: s.key(key), Recursive: true, WithVersions: true}
	for version := range s.client.ListObjectsIter(ctx, s.cfg.Bucket, options) {
		if version.Err != nil || (version.Key == s.key(key) && s.sees(version)) {
			return version, version.Err
		}
		if version.Key == s.key(key) && s.mayBeEarlier(version) {
			oldest = version
		}
	}
	if err := ctx.Err(); err != nil {
		return minio.ObjectInfo{}, err
	}
	if oldest.Key == "" {
		return oldest, minio.ErrorResponse{Code: minio.NoSuchKey}
	}
	return oldest, nil
}

// versionID returns the version in which the store reads an object; "" for the current one.
func (s *Bucket) versionID(ctx context.Context, key string) (id string, err error) {
	if s.asOf.IsZero() {
		return "", nil
	}
	err = again(ctx, func() error {
		version, err := s.newestVersion(ctx, key)
		id = version.VersionID
		return err
	})
	return id, s.explain(key, err)
}

// ErrNotImplemented is the response of a store to a request that it does not know. Cloudflare's R2 has no versions.
var ErrNotImplemented = errors.New("NotImplemented")

// googleEndpoint has buckets that keep deleted objects for a time, by default seven days. No list of S3 shows these.
const googleEndpoint = "storage.googleapis.com"

// View is a store that lists all that it can be made to show.
type View struct {
	Store
	TopDirs     []string // the result of Dirs
	HasVersions bool     // it also lists what the bucket keeps after its deletion
	MayHide     string   // why it may keep more than it lists, or ""
}

// WidestView returns the View of a store.
func WidestView(ctx context.Context, st Store) (v View, err error) {
	bucket, err := BucketOf(st)
	if err != nil {
		return v, err
	}
	if bucket != nil {
		v.Store = bucket.AsOf(time.Now().AddDate(1, 0, 0)) // whatever the bucket's clock says
		v.TopDirs, err = v.Dirs(ctx)
		v.HasVersions = err == nil
		switch {
		case strings.HasPrefix(bucket.cfg.Endpoint, googleEndpoint):
			v.MayHide = "Google's buckets can keep deleted objects that no list shows"
		case err != nil && !errors.Is(err, ErrNotImplemented):
			v.MayHide = "the versions of its objects cannot be listed: " + err.Error()
		}
	}
	if v.HasVersions {
		return v, nil
	}
	v.Store = st
	v.TopDirs, err = st.Dirs(ctx)
	return v, err
}
