package backupstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"synod/internal/base/redact"
	"synod/internal/managed/backup/copying"
)

// S3 has the address and credentials of a store with the S3 protocol.
type S3 struct {
	redact.Struct

	Endpoint  string // host[:port]
	Plain     bool   // http instead of https
	Bucket    string
	Prefix    string // added to every key; may be ""
	Region    string // "" if the store does not need one
	AccessKey string // "" for a store without authentication
	SecretKey string
	// Source replaces these two keys, unless it is nil.
	Source KeySource

	Transport http.RoundTripper // nil for the shared one
}

// s3Transport is shared by all stores. A store is opened for each use, and with its own transport
// each would leave idle connections behind.
var s3Transport = sync.OnceValues(func() (*http.Transport, error) { return minio.DefaultTransport(true) })

// Bucket is a store in a bucket.
type Bucket struct {
	client *minio.Client
	cfg    S3
	asOf   time.Time // zero for the present; see versions.go
}

// OpenS3 returns the store in a bucket. It sends no request.
func OpenS3(cfg S3) (Store, error) {
	if cfg.Bucket == "" || cfg.Endpoint == "" {
		return nil, errors.New("the S3 store has no endpoint or no bucket: use s3://BUCKET/PREFIX?endpoint=HOST")
	}
	cfg.Prefix = strings.Trim(cfg.Prefix, "/")
	if cfg.Prefix != "" {
		if err := checkKey(cfg.Prefix); err != nil {
			return nil, err
		}
	}
	if cfg.Transport == nil {
		shared, err := s3Transport()
		if err != nil {
			return nil, fmt.Errorf("S3 store: %w", err)
		}
		cfg.Transport = shared
	}
	if cfg.Source == nil {
		cfg.Source = fixed(Keys{Access: cfg.AccessKey, Secret: cfg.SecretKey})
	}
	client, err := minio.New(cfg.Endpoint, &minio.Options{
		Creds:     credentials.New(provider{cfg.Source}),
		Secure:    !cfg.Plain,
		Region:    cfg.Region,
		Transport: apart{cfg.Transport},
	})
	if err != nil {
		return nil, fmt.Errorf("S3 store: %w", err)
	}
	return &Bucket{client: client, cfg: cfg}, nil
}

// String implements Store.
func (s *Bucket) String() string {
	return "s3://" + path.Join(s.cfg.Bucket, s.cfg.Prefix) + " at " + s.cfg.Endpoint
}

func (s *Bucket) key(key string) string { return path.Join(s.cfg.Prefix, key) }

// dir returns how all keys of the store begin in the bucket.
func (s *Bucket) dir() string { return strings.TrimPrefix(s.cfg.Prefix+"/", "/") }

// checkWrite returns an error unless the object with this key may be changed.
func (s *Bucket) checkWrite(key string) error {
	if !s.asOf.IsZero() {
		return errReadOnly
	}
	return checkKey(key)
}

// Put implements Store.
func (s *Bucket) Put(ctx context.Context, key string, r io.ReaderAt, size int64) error {
	if err := s.checkWrite(key); err != nil {
		return err
	}
	if size > 0 { // the S3 client would repeat a request whose body is too short
		if n, err := r.ReadAt(make([]byte, 1), size-1); n == 0 {
			return fmt.Errorf("%s: the file has fewer than %d bytes: it changed during the copy: %w", key, size, err)
		}
	}
	if size >= multipartBytes {
		AbortUploads(ctx, s, key)
	}
	return s.explain(key, again(ctx, func() error {
		_, err := s.client.PutObject(ctx, s.cfg.Bucket, s.key(key), io.NewSectionReader(r, 0, size), size, minio.PutObjectOptions{
			ContentType: "application/octet-stream",
			// Buckets with Object Lock need a checksum. All stores support this one.
			SendContentMd5: true,
		})
		return err
	}))
}

// Get implements Store.
func (s *Bucket) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	if err := checkKey(key); err != nil {
		return nil, err
	}
	version, err := s.versionID(ctx, key)
	if err != nil {
		return nil, err
	}
	o := s.object(ctx, key, version)
	if err := again(ctx, o.Open); err != nil {
		return nil, s.explain(key, err)
	}
	return o, nil
}

// List implements Store.
func (s *Bucket) List(ctx context.Context, prefix string) (found []Object, err error) {
	err = again(ctx, func() error {
		found, err = s.list(ctx, prefix, true)
		return err
	})
	return found, s.explain(prefix, err)
}

// Dirs implements Store.
func (s *Bucket) Dirs(ctx context.Context) (names []string, err error) {
	var found []Object
	err = again(ctx, func() error {
		found, err = s.list(ctx, "", false)
		return err
	})
	for _, o := range found {
		if name, ok := strings.CutSuffix(o.Key, "/"); ok {
			names = append(names, name)
		}
	}
	return names, s.explain("", err)
}

func (s *Bucket) list(ctx context.Context, prefix string, recursive bool) ([]Object, error) {
	options := minio.ListObjectsOptions{Prefix: s.dir() + prefix, Recursive: recursive, WithVersions: !s.asOf.IsZero()}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // ends the lister if an error ends the loop
	var found []Object
	var shown copying.Listing
	settled := false // the last of found is the version that the store reads
	for o := range s.client.ListObjects(ctx, s.cfg.Bucket, options) {
		if o.Err != nil {
			return nil, o.Err
		}
		shown.Add(ctx, 1, o.Size)
		key := strings.TrimPrefix(o.Key, s.dir())
		older := len(found) > 0 && found[len(found)-1].Key == key
		if older && settled || !s.sees(o) && !s.mayBeEarlier(o) {
			continue
		}
		if older {
			found = found[:len(found)-1]
		}
		found = append(found, Object{Key: key, SizeBytes: o.Size, Stamp: stampOf(o)})
		settled = s.sees(o)
	}
	return found, ctx.Err() // the lister may end without an error when the context does
}

// stampOf returns the stamp of an object. A lifecycle rule that archives it changes only its storage class.
// The next backup must notice that, or it would share a file that no restore can read.
func stampOf(o minio.ObjectInfo) string {
	stamp := fmt.Sprint(o.ETag, " ", o.LastModified.Unix())
	if o.StorageClass == "GLACIER" || o.StorageClass == "DEEP_ARCHIVE" {
		stamp += " " + o.StorageClass
	}
	return stamp
}

// Delete implements Store.
func (s *Bucket) Delete(ctx context.Context, key string) error {
	if err := s.checkWrite(key); err != nil {
		return err
	}
	err := again(ctx, func() error {
		return s.client.RemoveObject(ctx, s.cfg.Bucket, s.key(key), minio.RemoveObjectOptions{})
	})
	var response minio.ErrorResponse
	if errors.As(err, &response) {
		switch response.Code {
		case minio.AccessDenied, "ObjectLocked", "InvalidRequest", "MethodNotAllowed":
			return fmt.Errorf("%s: cannot delete %s (%s): its retention period has not ended, or the credentials do not allow deletion", s, key, response.Code)
		}
	}
	return s.explain(key, err)
}

// explain turns a store's response into an error for users. The error never contains the request,
// which has a signature.
func (s *Bucket) explain(key string, err error) error {
	if err == nil {
		return nil
	}
	var response minio.ErrorResponse
	if !errors.As(err, &response) {
		return fmt.Errorf("%s: %w", s, err)
	}
	switch response.Code {
	case "InvalidObjectState":
		return fmt.Errorf("cannot read %s: %w: restore the object with the store's own tools, and let no lifecycle rule archive backups", key, ErrArchived)
	case minio.NoSuchKey, minio.NoSuchVersion:
		return fmt.Errorf("%s: %w", key, ErrNotFound)
	case minio.NoSuchBucket:
		return fmt.Errorf("%s: bucket not found: create it, or use another bucket", s)
	case "ExpiredToken", "TokenRefreshRequired":
		return fmt.Errorf("%s: %w (%s): the temporary credentials have expired: renew them, or use a source that does so (auth= in the address)", s, ErrDenied, response.Code)
	case "InvalidToken", "InvalidTokenId":
		return fmt.Errorf("%s: %w (%s): the session token has expired, or belongs to other keys: renew the keys and the token together", s, ErrDenied, response.Code)
	case minio.AccessDenied, "SignatureDoesNotMatch", "InvalidAccessKeyId":
		permissions := "their permissions"
		if !s.asOf.IsZero() {
			permissions += " s3:ListBucketVersions and s3:GetObjectVersion"
		}
		return fmt.Errorf("%s: %w (%s): check the access key, the secret key and %s; temporary credentials need their session token, and may have expired", s, ErrDenied, response.Code, permissions)
	}
	if response.StatusCode == http.StatusNotImplemented {
		return fmt.Errorf("%s: %w: %s", s, ErrNotImplemented, response.Message)
	}
	return fmt.Errorf("%s: %s: %s", s, response.Code, response.Message)
}
