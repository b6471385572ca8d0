package backupstore

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"synod/internal/base/progress"
	"synod/internal/base/sha256hex"
)

const (
	// presignedMax bounds a decoded list of presigned addresses, in bytes.
	presignedMax = 32 << 20
	// signedDir is beside the manifest, and has what is too large for a list. It goes with the backup.
	signedDir = "/signed/"
	// sessionMin is the shortest life of Amazon's temporary credentials. It stands in for an unknown one.
	sessionMin = 15 * time.Minute
)

// Presigner is a store that can give others access to single objects.
type Presigner interface {
	// Presign returns a list with which OpenPresigned reads the objects with these keys, without the
	// keys of the store. The list is valid for some time, a week at most.
	Presign(ctx context.Context, keys []string, valid time.Duration) ([]byte, error)
}

// presigned is the list of Presign. It is compressed JSON.
type presigned struct {
	Endpoint string   `json:"endpoint"`
	Plain    bool     `json:"plain,omitempty"`
	Bucket   string   `json:"bucket"`
	Prefix   string   `json:"prefix,omitempty"`
	Region   string   `json:"region,omitempty"`
	URLs     []string `json:"urls"` // with a signature each
	// Expires is when the temporary credentials that have signed end, and with them the addresses.
	Expires time.Time `json:"expires,omitzero"`

	// Pages are the keys of lists with further addresses.
	Pages []string `json:"pages,omitempty"`
	// Backup may have grown since the signing. So the list has its Manifest of that time, or the key of a copy.
	Backup      string          `json:"backup,omitempty"`
	Manifest    json.RawMessage `json:"manifest,omitempty"`
	ManifestKey string          `json:"manifest_key,omitempty"`
}

func (l *presigned) encode() ([]byte, error) {
	var text bytes.Buffer
	w := gzip.NewWriter(&text)
	err := errors.Join(json.NewEncoder(w).Encode(l), w.Close())
	return text.Bytes(), err
}

func (l *presigned) decode(from io.Reader) error {
	r, err := gzip.NewReader(io.LimitReader(from, presignedMax))
	if err != nil {
		return err
	}
	return json.NewDecoder(io.LimitReader(r, presignedMax)).Decode(l)
}

// PresignedUntil returns when the addresses of a list end because temporary credentials have signed them. It is zero for
// any other list.
func PresignedUntil(list []byte) time.Time {
	var l presigned
	err := l.decode(bytes.NewReader(list))
	if err != nil {
		return time.Time{}
	}
	return l.Expires
}

// Loan describes the backup that Lend gives access to.
type Loan struct {
	Name     string
	Manifest []byte // as it is now
	// IsLarge means that the manifest itself names a page of files or more, as in format 1.
	IsLarge bool
	PerPage int
	// Keys returns the keys of the backup's files, in full pages and a rest. A public bucket needs none.
	Keys func() (pages [][]string, rest []string, err error)
}

// Lend returns a list with which OpenPresigned reads one backup of a store, and nothing else. The list stays small: most
// addresses of a large backup are written to the store, in pages.
func Lend(ctx context.Context, st Store, loan Loan, valid time.Duration) ([]byte, error) {
	p, ok := st.(Presigner)
	if !ok {
		return nil, fmt.Errorf("%s: only S3 stores can give access to a single backup", st)
	}
	name := loan.Name
	var list presigned
	sign := func(keys []string) error {
		text, err := p.Presign(ctx, keys, valid)
		if err != nil {
			return err
		}
		first := list.Expires // the pages may have been signed before a renewal
		err = list.decode(bytes.NewReader(text))
		if !first.IsZero() {
			list.Expires = first
		}
		return err
	}
	keys := []string{name + "/" + ManifestName}
	if err := sign(keys); err != nil {
		return nil, err
	}
	if len(list.URLs) == 0 { // everybody can read the bucket
		return list.encode()
	}
	pages, rest, err := loan.Keys()
	if err != nil {
		return nil, err
	}
	meter := progress.Begin(ctx, "signing the addresses of the files", 0)
	leave := func(key string, text []byte) error {
		keys = append(keys, key)
		if err := st.Put(ctx, key, meter.ReaderAt(bytes.NewReader(text)), int64(len(text))); err != nil {
			return fmt.Errorf("a backup of %d files or more needs write access to %s; allow it, or restore from s3://BUCKET/PREFIX with credentials: %w", loan.PerPage, name+signedDir, err)
		}
		return nil
	}
	for _, page := range pages {
		text, err := p.Presign(ctx, page, valid)
		if err != nil {
			return nil, err
		}
		// A renewal or another restore replaces a page only by one for the same files.
		key := name + signedDir + sha256hex.Sum([]byte(strings.Join(page, "\n")))[:32]
		if err := leave(key, text); err != nil {
			return nil, err
		}
		list.Pages = append(list.Pages, key)
	}
	list.Backup = name
	if loan.IsLarge {
		list.ManifestKey = name + signedDir + sha256hex.Sum(loan.Manifest)
		err = leave(list.ManifestKey, loan.Manifest)
	} else {
		list.Manifest = loan.Manifest
	}
	if err != nil {
		return nil, err
	}
	if err := sign(append(keys, rest...)); err != nil {
		return nil, err
	}
	return list.encode()
}

// Presign implements Presigner.
func (s *Bucket) Presign(ctx context.Context, keys []string, valid time.Duration) ([]byte, error) {
	list := presigned{Endpoint: s.cfg.Endpoint, Plain: s.cfg.Plain, Bucket: s.cfg.Bucket, Prefix: s.cfg.Prefix, Region: s.cfg.Region}
	signing, err := s.cfg.Source(ctx)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %w", s, errNoKeys, err)
	}
	list.Expires = signing.Expires
	if signing.SessionToken != "" && signing.Expires.IsZero() {
		list.Expires = time.Now().Add(sessionMin)
	}
	for _, key := range keys {
		if err := checkKey(key); err != nil {
			return nil, err
		}
		version, err := s.versionID(ctx, key)
		if err != nil {
			return nil, err
		}
		query := url.Values{}
		if version != "" {
			query.Set("versionId", version)
		} else if signing.Access == "" {
			continue // everybody can read the bucket
		}
		u, err := s.client.PresignedGetObject(ctx, s.cfg.Bucket, s.key(key), valid, query)
		if err != nil {
			return nil, s.explain(key, err)
		}
		if list.Region == "" { // the store has told it. The address of an object may depend on it
			scope := strings.Split(u.Query().Get("X-Amz-Credential"), "/") // …/DATE/REGION/s3/aws4_request
			list.Region = scope[max(0, len(scope)-3)]
		}
		list.URLs = append(list.URLs, u.String())
	}
	return list.encode()
}
