package backupstore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"

	"synod/internal/store/ledger"
)

// OpenPresigned returns the store with the objects of a list from Lend, which is in a file. They can only
// be read. A later list may replace the file before the addresses expire.
func OpenPresigned(file string) (Store, error) {
	shared, err := s3Transport()
	if err != nil {
		return nil, err
	}
	return openPresigned(file, shared)
}

func openPresigned(file string, transport http.RoundTripper) (_ Store, err error) {
	s := &lentStore{file: file}
	if err := s.load(); err != nil {
		return nil, fmt.Errorf("presigned addresses: %w", err)
	}
	open := func(find func(*http.Request) (*url.URL, error)) (Store, error) {
		l := s.list
		return OpenS3(S3{Endpoint: l.Endpoint, Plain: l.Plain, Bucket: l.Bucket, Prefix: l.Prefix, Region: l.Region, Transport: signer{transport, find}})
	}
	if s.pages, err = open(func(r *http.Request) (*url.URL, error) { return s.urls[r.URL.Path], nil }); err != nil {
		return nil, err
	}
	s.Store, err = open(s.find)
	return s, err
}

// lentStore reads a backup with presigned addresses. It has one page of them in memory.
type lentStore struct {
	Store
	file string

	mu         sync.Mutex // guards the following
	pages      Store      // uses only urls
	text       []byte     // of the file
	list       presigned
	urls, page map[string]*url.URL // by path
	at         int                 // index of the next page
}

// Get implements Store.
func (s *lentStore) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	s.mu.Lock()
	list := s.list
	s.mu.Unlock()
	if key == list.Backup+"/"+ManifestName {
		if list.Manifest != nil {
			return io.NopCloser(bytes.NewReader(list.Manifest)), nil
		}
		key = list.ManifestKey
	}
	return s.Store.Get(ctx, key)
}

// load reads the file, if it has changed.
func (s *lentStore) load() error {
	text, err := os.ReadFile(filepath.Clean(s.file))
	if err != nil || s.text != nil && bytes.Equal(text, s.text) {
		return err
	}
	list, urls, err := readPresigned(bytes.NewReader(text))
	if err != nil {
		return err
	}
	for at, u := range s.urls { // a continuous backup may have replaced the snapshot that is being read
		_, isSnapshot := ledger.ParseSnapshotName(path.Base(at))
		if urls[at] == nil && isSnapshot {
			urls[at] = u
		}
	}
	s.text, s.list, s.urls, s.page, s.at = text, list, urls, nil, max(s.at-1, 0)
	return nil
}

func readPresigned(r io.Reader) (list presigned, urls map[string]*url.URL, err error) {
	if err := list.decode(r); err != nil {
		return list, nil, err
	}
	urls = map[string]*url.URL{}
	for _, address := range list.URLs {
		u, err := url.Parse(address)
		if err != nil {
			return list, nil, errors.New("one of them is invalid") // the error would have a signature
		}
		urls[u.Path] = u
	}
	return list, urls, nil
}

// find returns the signed address for a request, or nil.
func (s *lentStore) find(r *http.Request) (*url.URL, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.load(); err != nil {
		return nil, err
	}
	for left := len(s.list.Pages); ; left-- {
		if u := cmp.Or(s.urls[r.URL.Path], s.page[r.URL.Path]); u != nil || left == 0 {
			return u, nil
		}
		s.at %= len(s.list.Pages)
		if err := s.loadPage(r.Context(), s.list.Pages[s.at]); err != nil {
			return nil, fmt.Errorf("%s: %w", s.list.Pages[s.at], err)
		}
		s.at++
	}
}

func (s *lentStore) loadPage(ctx context.Context, key string) error {
	r, err := s.pages.Get(ctx, key)
	if err != nil {
		return err
	}
	defer r.Close()
	_, urls, err := readPresigned(r)
	if err != nil {
		return err
	}
	for _, u := range urls { // the store must not send its reader elsewhere
		if len(s.list.URLs) == 0 || !strings.HasPrefix(s.list.URLs[0], u.Scheme+"://"+u.Host+"/") {
			return fmt.Errorf("it names the host %.100q, which is not the store: check who can write there, and restore again", u.Host)
		}
	}
	s.page = urls
	return nil
}

// signer adds signatures to requests, which have none.
type signer struct {
	next http.RoundTripper
	find func(*http.Request) (*url.URL, error)
}

// RoundTrip implements http.RoundTripper.
func (s signer) RoundTrip(r *http.Request) (*http.Response, error) {
	u, err := s.find(r)
	if err != nil {
		return nil, fmt.Errorf("presigned addresses: %w", err)
	}
	if u != nil && r.Method == http.MethodGet {
		r = r.Clone(r.Context())
		r.URL, r.Host = u, u.Host
	}
	return s.next.RoundTrip(r)
}
