package backup

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// presignedMax bounds a decoded list of presigned addresses, in bytes.
const presignedMax = 256 << 20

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
}

// PresignBackup returns a list with which OpenPresigned reads one backup of a store, and nothing else.
func PresignBackup(ctx context.Context, st Store, name string, valid time.Duration) ([]byte, error) {
	p, ok := st.(Presigner)
	if !ok {
		return nil, fmt.Errorf("%s: only S3 stores can give access to a single backup", st)
	}
	m, err := Read(ctx, st, name)
	if err != nil {
		return nil, err
	}
	files, lists, err := m.contents(ctx, st, 1)
	if err != nil {
		return nil, err
	}
	keys := []string{name + "/" + manifestName}
	for _, f := range slices.Concat(lists, files) {
		keys = append(keys, m.key(f.Path))
	}
	return p.Presign(ctx, keys, valid)
}

// Presign implements Presigner.
func (s *s3Store) Presign(ctx context.Context, keys []string, valid time.Duration) ([]byte, error) {
	list := presigned{Endpoint: s.cfg.Endpoint, Plain: s.cfg.Plain, Bucket: s.cfg.Bucket, Prefix: s.cfg.Prefix, Region: s.cfg.Region}
	for _, key := range keys {
		if err := checkKey(key); err != nil {
			return nil, err
		}
		if s.cfg.AccessKey == "" {
			continue // everybody can read the bucket
		}
		u, err := s.client.PresignedGetObject(ctx, s.cfg.Bucket, s.key(key), valid, nil)
		if err != nil {
			return nil, s.explain(key, err)
		}
		if list.Region == "" { // the store has told it. The address of an object may depend on it
			scope := strings.Split(u.Query().Get("X-Amz-Credential"), "/") // …/DATE/REGION/s3/aws4_request
			list.Region = scope[max(0, len(scope)-3)]
		}
		list.URLs = append(list.URLs, u.String())
	}
	var text bytes.Buffer
	w := gzip.NewWriter(&text)
	if err := errors.Join(json.NewEncoder(w).Encode(list), w.Close()); err != nil {
		return nil, err
	}
	return text.Bytes(), nil
}

// OpenPresigned returns the store with the objects of a list from Presign, which is in a file. They can only
// be read. A later list may replace the file before the addresses expire.
func OpenPresigned(file string) (Store, error) {
	shared, err := s3Transport()
	if err != nil {
		return nil, err
	}
	return openPresigned(file, shared)
}

func openPresigned(file string, transport http.RoundTripper) (Store, error) {
	s := &signer{next: transport, file: file, urls: map[string]*url.URL{}}
	if err := s.load(); err != nil {
		return nil, fmt.Errorf("presigned addresses: %w", err)
	}
	list := s.list
	return OpenS3(S3{Endpoint: list.Endpoint, Plain: list.Plain, Bucket: list.Bucket, Prefix: list.Prefix, Region: list.Region, Transport: s})
}

// signer adds the signatures of a list to requests, which have none.
type signer struct {
	next http.RoundTripper
	file string

	mu   sync.Mutex
	text []byte              // of the file; guarded by mu
	list presigned           // guarded by mu
	urls map[string]*url.URL // by path; guarded by mu
}

// load adds the addresses in the file, if it has changed. Earlier ones stay: a continuous backup may have
// replaced the snapshot that is being read.
func (s *signer) load() error {
	text, err := os.ReadFile(filepath.Clean(s.file))
	if err != nil || s.text != nil && bytes.Equal(text, s.text) {
		return err
	}
	r, err := gzip.NewReader(bytes.NewReader(text))
	if err != nil {
		return err
	}
	if err := json.NewDecoder(io.LimitReader(r, presignedMax)).Decode(&s.list); err != nil {
		return err
	}
	for _, address := range s.list.URLs {
		u, err := url.Parse(address)
		if err != nil {
			return errors.New("one of them is invalid") // the error would have a signature
		}
		s.urls[u.Path] = u
	}
	s.text = text
	return nil
}

// RoundTrip implements http.RoundTripper.
func (s *signer) RoundTrip(r *http.Request) (*http.Response, error) {
	s.mu.Lock()
	err := s.load()
	u := s.urls[r.URL.Path]
	s.mu.Unlock()
	if err != nil {
		return nil, fmt.Errorf("presigned addresses: %w", err)
	}
	if u != nil && r.Method == http.MethodGet {
		r = r.Clone(r.Context())
		r.URL, r.Host = u, u.Host
	}
	return s.next.RoundTrip(r)
}
