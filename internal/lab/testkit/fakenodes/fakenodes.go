// Package fakenodes serves the files of directories as the nodes of a service do, for tests of their readers.
package fakenodes

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/store/ledger"
)

// Service is a service whose nodes serve the files of directories.
type Service struct {
	t       *testing.T
	pair    tls.Certificate // of all nodes, and of the service
	Member  tls.Certificate // the only caller that the nodes accept
	Scratch string          // an empty directory

	mu        sync.Mutex
	addresses []string // guarded by mu
}

// New returns a service without nodes.
func New(t *testing.T) *Service {
	t.Helper()
	key, err := identity.NewKey(identity.Secp384r1)
	if err != nil {
		t.Fatal(err)
	}
	der, err := identity.SelfSigned(key, identity.SelfSignedRequest{
		Subject: "CN=CCF Service", SANs: []string{"iPAddress:127.0.0.1"}, NotBefore: time.Now().AddDate(-1, 0, 0), Days: 2, // expired
	})
	if err != nil {
		t.Fatal(err)
	}
	p, err := identity.NewMember("operator", "", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	s := &Service{t: t, Scratch: t.TempDir(), pair: tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}}
	s.Member, err = tls.X509KeyPair([]byte(p.CertPEM), []byte(p.KeyPEM))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Node is a node of a Service.
type Node struct {
	Dir     string                                            // of its ledger and its snapshots
	Backup  bool                                              // it refers to another node for snapshots
	Before  func(w http.ResponseWriter, r *http.Request) bool // reports whether it has responded
	Alone   bool                                              // it has no other node to redirect to
	Lists   int
	Fetched []string // files, with the requested range
}

// Start starts a node, which ends with the test.
func (s *Service) Start(n *Node) *httptest.Server {
	s.t.Helper()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if certs := r.TLS.PeerCertificates; len(certs) != 1 || string(certs[0].Raw) != string(s.Member.Certificate[0]) {
			http.Error(w, `{"error":{"code":"AuthorizationFailed"}}`, http.StatusForbidden)
			return
		}
		if n.Before == nil || !n.Before(w, r) {
			n.serve(w, r)
		}
	}))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{s.pair}, ClientAuth: tls.RequestClientCert, MinVersion: tls.VersionTLS12}
	server.StartTLS()
	s.t.Cleanup(server.Close)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.addresses = append(s.addresses, server.Listener.Addr().String())
	return server
}

func (n *Node) serve(w http.ResponseWriter, r *http.Request) {
	name := filepath.Base(r.URL.Path)
	switch {
	case r.URL.Path == "/node/ledger_chunks":
		n.Lists++
		chunks := []map[string]any{}
		for _, f := range n.files() {
			if c, ok := ledger.ParseName(f.Name()); ok && c.Committed {
				info, _ := f.Info()
				chunks = append(chunks, map[string]any{"name": f.Name(), "start": c.Start, "end": c.End, "size": info.Size()})
			}
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"chunks": chunks, "committed": "2.156"})
	case r.URL.Path == "/node/ledger_chunk":
		since, _ := strconv.ParseUint(r.URL.Query().Get("since"), 10, 64)
		later := false
		for _, f := range n.files() {
			c, _ := ledger.ParseName(f.Name())
			if uint64(c.Start) <= since && since <= uint64(c.End) {
				w.Header().Set("Location", "https://public.example/node/ledger_chunk/"+f.Name())
			}
			later = later || uint64(c.Start) > since
		}
		if later && !n.Alone && w.Header().Get("Location") == "" {
			w.Header().Set("Location", "https://elsewhere.example/node/ledger_chunk?asked=1&since="+fmt.Sprint(since))
		}
		if w.Header().Get("Location") == "" {
			http.NotFound(w, r)
			return
		}
		w.WriteHeader(http.StatusPermanentRedirect)
	case r.URL.Path == "/node/snapshot" && n.Backup:
		w.Header().Set("Location", "https://elsewhere.example/node/snapshot")
		w.WriteHeader(http.StatusPermanentRedirect)
	case r.URL.Path == "/node/snapshot":
		for _, f := range n.files() {
			if s, ok := ledger.ParseSnapshotName(f.Name()); ok && s.Committed {
				w.Header().Set("Location", "https://public.example/node/snapshot/"+f.Name())
				w.WriteHeader(http.StatusPermanentRedirect)
				return
			}
		}
		http.NotFound(w, r)
	default:
		text, err := os.ReadFile(filepath.Clean(filepath.Join(n.Dir, name))) //nolint:gosec // the test's directory
		if err != nil {
			http.NotFound(w, r)
			return
		}
		if r.Method == http.MethodGet {
			n.Fetched = append(n.Fetched, name+r.Header.Get("Range"))
		}
		sum := sha256.Sum256(text)
		w.Header().Set("Repr-Digest", "sha-256=:"+base64.StdEncoding.EncodeToString(sum[:])+":")
		http.ServeContent(w, r, name, time.Time{}, strings.NewReader(string(text)))
	}
}

func (n *Node) files() []os.DirEntry {
	files, err := os.ReadDir(n.Dir)
	if err != nil {
		panic(err)
	}
	return files
}

// Certificate returns the certificate of the service, PEM.
func (s *Service) Certificate() string { return identity.CertPEM(s.pair.Certificate[0]) }

// Addresses returns host:port of the nodes that were started.
func (s *Service) Addresses(context.Context) ([]string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.addresses), nil
}
