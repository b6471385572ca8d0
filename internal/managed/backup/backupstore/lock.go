package backupstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/minio/minio-go/v7"
)

// Retention says how long a store keeps the current version of an object. It is zero without a lock.
type Retention struct {
	Mode  string // GOVERNANCE or COMPLIANCE
	Until time.Time
	// LegalHold keeps the version whatever Until says. Retain does not change it.
	LegalHold bool
	// Expires is when a lifecycle rule removes the object, or zero. Retain does not change it either.
	Expires time.Time
}

// InForce reports whether the store keeps the version now.
func (r Retention) InForce() bool { return r.LegalHold || r.Until.After(time.Now()) }

// ErrRetentionDenied means that a permission is missing, or that a bucket policy limits the retention. S3
// responds to both in the same way.
var ErrRetentionDenied = errors.New("give the credentials the permission s3:PutObjectRetention, and check that no bucket policy " +
	"sets s3:object-lock-remaining-retention-days below the default retention")

// Locker is a store that may have Object Lock.
type Locker interface {
	// Retention returns the retention of an object.
	Retention(ctx context.Context, key string) (Retention, error)
	// Retain sets it.
	Retain(ctx context.Context, key string, r Retention) error
}

// Stricter returns the mode for a file that has one. A store refuses to weaken it.
func Stricter(has, want string) string {
	if has == string(minio.Compliance) {
		return has
	}
	return want
}

// Retention implements Locker. It does not use GetObjectRetention, which fails in other buckets if the
// credentials lack this permission.
func (s *Bucket) Retention(ctx context.Context, key string) (r Retention, err error) {
	if err := checkKey(key); err != nil {
		return r, err
	}
	info, err := s.client.StatObject(ctx, s.cfg.Bucket, s.key(key), minio.StatObjectOptions{})
	r.LegalHold = info.Metadata.Get("X-Amz-Object-Lock-Legal-Hold") == string(minio.LegalHoldEnabled)
	r.Expires = info.Expiration
	until := info.Metadata.Get("X-Amz-Object-Lock-Retain-Until-Date")
	if err != nil || until == "" {
		return r, s.explain(key, err)
	}
	r.Mode = info.Metadata.Get("X-Amz-Object-Lock-Mode")
	if r.Until, err = time.Parse(time.RFC3339, until); err != nil {
		return r, fmt.Errorf("%s: %s has the invalid retention %.100q", s, key, until)
	}
	return r, nil
}

// Retain implements Locker.
func (s *Bucket) Retain(ctx context.Context, key string, r Retention) error {
	if err := s.checkWrite(key); err != nil {
		return err
	}
	err := s.client.PutObjectRetention(ctx, s.cfg.Bucket, s.key(key), minio.PutObjectRetentionOptions{Mode: new(minio.RetentionMode(r.Mode)), RetainUntilDate: &r.Until})
	if response, ok := errors.AsType[minio.ErrorResponse](err); ok && response.Code == minio.AccessDenied {
		return fmt.Errorf("%s: cannot extend the retention of %s: %w", s, key, ErrRetentionDenied)
	}
	return s.explain(key, err)
}
