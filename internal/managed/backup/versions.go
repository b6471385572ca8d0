package backup

import (
	"context"
	"errors"
	"fmt"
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

const (
	// asOfParameter has that time in the address of a store.
	asOfParameter = "asOf"
	// manifestVersionsMax bounds the invalid versions of a manifest that LastVersion reads.
	manifestVersionsMax = 20
)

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
func (s *s3Store) AsOf(at time.Time) Store {
	earlier := *s
	earlier.asOf = at
	return &earlier
}

// sees reports whether a listed version has content that was written by the store's time.
func (s *s3Store) sees(version minio.ObjectInfo) bool {
	return !version.IsDeleteMarker && (s.asOf.IsZero() || !version.LastModified.After(s.asOf))
}

// mayBeEarlier reports whether a version may have been written before the time that the bucket reports.
// SeaweedFS resets that time when Lock extends the retention, which happens after the manifest is written.
// So if the store sees no version of a shared file, it reads the oldest one. The manifest has its digest.
func (s *s3Store) mayBeEarlier(version minio.ObjectInfo) bool {
	key := strings.TrimPrefix(version.Key, s.dir())
	sharedFile := strings.HasPrefix(key, sharedDir) && !strings.HasPrefix(key, claimDir) && path.Base(key) != unsharedName
	return sharedFile && !version.IsDeleteMarker
}

// newestVersion returns the version in which the store reads an object. S3 lists versions newest first.
func (s *s3Store) newestVersion(ctx context.Context, key string) (minio.ObjectInfo, error) {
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
func (s *s3Store) versionID(ctx context.Context, key string) (id string, err error) {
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

// errNotImplemented is the response of a store to a request that it does not know. Cloudflare's R2 has no versions.
var errNotImplemented = errors.New("NotImplemented")

// googleEndpoint has buckets that keep deleted objects for a time, by default seven days. No list of S3 shows these.
const googleEndpoint = "storage.googleapis.com"

// view is a store that lists all that it can be made to show.
type view struct {
	Store
	dirs        []string
	hasVersions bool   // it also lists what the bucket keeps after its deletion
	mayHide     string // why it may keep more than it lists, or ""
}

func widestView(ctx context.Context, st Store) (v view, err error) {
	bucket, err := bucketOf(st)
	if err != nil {
		return v, err
	}
	if bucket != nil {
		v.Store = bucket.AsOf(time.Now().AddDate(1, 0, 0)) // whatever the bucket's clock says
		v.dirs, err = v.Dirs(ctx)
		v.hasVersions = err == nil
		switch {
		case strings.HasPrefix(bucket.cfg.Endpoint, googleEndpoint):
			v.mayHide = "Google's buckets can keep deleted objects that no list shows"
		case err != nil && !errors.Is(err, errNotImplemented):
			v.mayHide = "the versions of its objects cannot be listed: " + err.Error()
		}
	}
	if v.hasVersions {
		return v, nil
	}
	v.Store = st
	v.dirs, err = st.Dirs(ctx)
	return v, err
}

// Version is a manifest that a bucket keeps. A manifest is written last, so the store as of that time has
// the backup's files, whatever happened to them later.
type Version struct {
	Manifest *Manifest
	AsOf     time.Time
}

// LastVersion returns the newest valid version of a backup's manifest, also if it is hidden. The error wraps
// ErrNotFound if there is none, or if the store keeps no versions.
func LastVersion(ctx context.Context, st Store, name string) (Version, error) {
	bucket, err := bucketOf(st)
	if err := errors.Join(err, CheckName(name)); err != nil {
		return Version{}, err
	}
	if bucket == nil {
		return Version{}, ErrNotFound
	}
	earlier := *bucket
	for range manifestVersionsMax {
		version, err := earlier.newestVersion(ctx, name+"/"+manifestName)
		if err != nil {
			return Version{}, earlier.explain(name, err)
		}
		if version.IsLatest && (version.VersionID == "" || version.VersionID == "null") {
			break // written without versioning
		}
		m, err := Read(ctx, bucket.AsOf(version.LastModified), name)
		if !errors.Is(err, ErrDamaged) {
			return Version{m, version.LastModified.UTC()}, err
		}
		earlier.asOf = version.LastModified.Add(-time.Nanosecond)
	}
	return Version{}, ErrNotFound
}

// Hidden returns the backups whose manifests were deleted or overwritten, and that the store still keeps.
func Hidden(ctx context.Context, st Store) ([]Version, error) {
	bucket, err := bucketOf(st)
	if bucket == nil {
		return nil, err
	}
	names, err := bucket.AsOf(time.Now()).Dirs(ctx)
	if errors.Is(err, errNotImplemented) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var hidden []Version
	for _, name := range names {
		if CheckName(name) != nil {
			continue
		}
		_, err := Read(ctx, st, name)
		if errors.Is(err, ErrNotFound) || errors.Is(err, ErrDamaged) {
			var last Version
			if last, err = LastVersion(ctx, st, name); err == nil {
				hidden = append(hidden, last)
			}
		}
		if err != nil && !errors.Is(err, ErrNotFound) && !errors.Is(err, ErrArchived) {
			return nil, err
		}
	}
	return hidden, nil
}

// SuggestVersion adds to the error about a missing or damaged backup how to read an earlier version, if the
// store has one. It returns other errors as they are.
func SuggestVersion(ctx context.Context, st Store, name string, failure error) error {
	if !errors.Is(failure, ErrNotFound) && !errors.Is(failure, ErrDamaged) {
		return failure
	}
	if bucket, err := bucketOf(st); err != nil || bucket == nil || !bucket.asOf.IsZero() {
		return failure
	}
	last, err := LastVersion(ctx, st, name)
	if err != nil {
		return failure
	}
	return fmt.Errorf("%w; %w: to read the backup as it was written, pass --as-of %s", failure, ErrHasVersion, last.AsOf.Format(time.RFC3339Nano))
}

// ErrHasVersion is wrapped by the errors to which SuggestVersion has added its advice.
var ErrHasVersion = errors.New("the bucket keeps earlier versions")
