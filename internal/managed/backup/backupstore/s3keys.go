package backupstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"synod/internal/base/redact"
)

// Keys are the credentials of a bucket. They are zero for a store without authentication.
type Keys struct {
	redact.Struct

	Access, Secret string
	SessionToken   string    // of temporary credentials
	Expires        time.Time // zero if they do not expire, or if it is not known when
}

// KeySource returns the present keys of a bucket. It is called for each request, from several goroutines.
type KeySource func(ctx context.Context) (Keys, error)

func fixed(keys Keys) KeySource {
	return func(context.Context) (Keys, error) { return keys, nil }
}

// errNoKeys means that a KeySource has failed. It is not ErrDenied, because the next attempt may succeed.
var errNoKeys = errors.New("cannot get credentials")

// provider gives the keys of a source to the S3 client.
type provider struct{ source KeySource }

// RetrieveWithCredContext implements credentials.Provider.
func (p provider) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	ctx := context.Background()
	if cc != nil && cc.Context != nil {
		ctx = cc.Context
	}
	keys, err := p.source(ctx)
	if err != nil {
		return credentials.Value{}, fmt.Errorf("%w: %w", errNoKeys, err)
	}
	if keys.Access == "" || keys.Secret == "" {
		return credentials.Value{SignerType: credentials.SignatureAnonymous}, nil
	}
	return credentials.Value{
		AccessKeyID: keys.Access, SecretAccessKey: keys.Secret, SessionToken: keys.SessionToken,
		Expiration: keys.Expires, SignerType: credentials.SignatureV4,
	}, nil
}

// Retrieve implements credentials.Provider.
func (p provider) Retrieve() (credentials.Value, error) { return p.RetrieveWithCredContext(nil) }

// IsExpired implements credentials.Provider. The source decides how long it keeps its keys.
func (provider) IsExpired() bool { return true }

// renewPause is the least time between two requests for keys while the old ones are valid.
const renewPause = 10 * time.Second

// renewing keeps the keys of a source until half of their time has passed. If the source then fails, it uses them to
// their end: a short outage of a token service must not fail a backup. It does not keep keys without an end.
type renewing struct {
	source KeySource
	now    func() time.Time

	mu      sync.Mutex // guards the following, and lets one call at a time ask the source
	keys    Keys
	renewAt time.Time
}

func (r *renewing) get(ctx context.Context) (Keys, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.now().Before(r.renewAt) && r.now().Before(r.keys.Expires) {
		return r.keys, nil
	}
	keys, err := r.source(ctx)
	now := r.now()
	if err == nil && !keys.Expires.IsZero() && !now.Before(keys.Expires) {
		err = fmt.Errorf("the new credentials expired at %s: check their source, and this machine's clock", keys.Expires.UTC().Format(time.RFC3339))
	}
	switch {
	case err == nil:
		r.keys = keys
		r.renewAt = now.Add(max(keys.Expires.Sub(now)/2, renewPause))
	case now.Before(r.keys.Expires):
		r.renewAt = now.Add(renewPause)
	case r.keys.Expires.IsZero():
		return Keys{}, err
	default:
		return Keys{}, fmt.Errorf("the last ones expired at %s, and the renewal fails: %w", r.keys.Expires.UTC().Format(time.RFC3339), err)
	}
	return r.keys, nil
}
