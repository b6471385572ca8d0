package nodefiles

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"iter"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"synod/internal/base/progress"
	"synod/internal/base/redact"
	"synod/internal/crypto/identity"
	"synod/internal/managed/backup/copying"
	"synod/internal/net/download"
	"synod/internal/net/transport"
	"synod/internal/store/ledger"
)

const (
	// nodeTimeout bounds the time in which a node must accept a connection.
	nodeTimeout = 5 * time.Second
	// nodeSignMax bounds a TLS handshake, with the time for the operator's signature.
	nodeSignMax = 15 * time.Second
	// nodeResponseMax bounds the time in which a node must begin to send a file. It first reads the whole
	// file for its digest, and shows no progress. So it gets a second more for each nodeReadMin bytes.
	nodeResponseMax = time.Minute
	nodeReadMin     = 5 << 20
	// nodeStallMax is how long a node may send nothing in the middle of a file, or of a list, before the
	// next node is asked.
	nodeStallMax = 15 * time.Second
	// nodeChunkMax bounds a ledger file of a node, in bytes: positions in it have 32 bits.
	nodeChunkMax = 8 << 30
)

// NodesOptions configure a Nodes.
type NodesOptions struct {
	redact.Struct

	// Service is the certificate of the nodes' service, PEM. The dates of certificates are ignored.
	Service string
	// Member is the certificate of a member of the service, with a crypto.Signer as its key.
	Member tls.Certificate
	// Addresses returns host:port of the running nodes, in the order in which they are asked. It is
	// called for each file, and again after an error, because nodes are replaced.
	Addresses func(ctx context.Context) ([]string, error)
	// Scratch is a directory for temporary copies of single files.
	Scratch string
}

// Nodes is a Source that reads the files of running nodes over HTTPS. If a node fails, it continues
// with the next one: committed files are the same on all nodes.
type Nodes struct {
	o     NodesOptions
	web   *http.Client
	stall time.Duration // nodeStallMax, or shorter in tests
	known known
}

// NewNodes returns a Nodes. It does not open a connection yet.
func NewNodes(o NodesOptions) (*Nodes, error) {
	service, err := identity.ParseCertPEM([]byte(o.Service))
	if err != nil {
		return nil, fmt.Errorf("service certificate: %w", err)
	}
	config := transport.Pinned(service)
	config.Certificates = []tls.Certificate{o.Member}
	web := transport.Direct(config)
	web.DisableCompression = true
	web.DialContext, web.TLSHandshakeTimeout = (&net.Dialer{Timeout: nodeTimeout}).DialContext, nodeSignMax
	transport.IgnoreDates(web)
	return &Nodes{o: o, stall: nodeStallMax, web: &http.Client{
		Transport:     web,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

// Close closes idle connections.
func (s *Nodes) Close() { s.web.CloseIdleConnections() }

// errAbsent means that a node does not have a file. It is an ErrChanged: the node may have pruned it.
var errAbsent error = absentError{}

type absentError struct{}

func (absentError) Error() string        { return "file not found" }
func (absentError) Is(target error) bool { return target == ErrChanged } //nolint:errorlint // the very one

func isAbsent(resp *http.Response) bool {
	return resp.StatusCode == http.StatusNotFound || resp.StatusCode == http.StatusGone
}

// ErrNoNode means that no running node of a network is known.
var ErrNoNode = errors.New("no node of the network responds")

// each calls ask with the nodes in order, until ask returns true. alone means that the network has no
// other node. The error is that of the last node that failed, if no node has responded.
func (s *Nodes) each(ctx context.Context, ask func(address string, alone bool) (done bool, err error)) error {
	addresses, err := s.o.Addresses(ctx)
	if err != nil {
		return err
	}
	failed, responded := ErrNoNode, false
	for _, address := range addresses {
		done, err := ask(address, len(addresses) == 1)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if done {
			return nil
		}
		if err != nil {
			failed = fmt.Errorf("node %s: %w", address, err)
		}
		responded = responded || err == nil
	}
	if responded {
		return nil
	}
	return failed
}

// Snapshot implements Source. The primary has the newest snapshot, and other nodes refer to it.
func (s *Nodes) Snapshot(ctx context.Context) (found *File, err error) {
	const path = "/node/snapshot"
	err = s.each(ctx, func(address string, _ bool) (bool, error) {
		ctx, cancel := context.WithTimeout(ctx, s.stall)
		defer cancel()
		resp, err := s.get(ctx, http.MethodGet, address, path, nil)
		if err != nil {
			return false, err
		}
		defer resp.Body.Close()
		// Only the name counts: the node's published address may be for other clients.
		name := resp.Header.Get("location")
		name = name[strings.LastIndex(name, "/")+1:]
		n, ok := ledger.ParseSnapshotName(name)
		switch {
		case ok && n.Committed:
		case resp.StatusCode == http.StatusPermanentRedirect, resp.StatusCode == http.StatusTemporaryRedirect, resp.StatusCode == http.StatusNotFound:
			return false, nil // another node has it, or there is none
		default:
			return false, download.Refusal(resp)
		}
		head, err := s.get(ctx, http.MethodHead, address, path+"/"+name, nil)
		if err != nil {
			return false, err
		}
		_ = head.Body.Close()
		if head.StatusCode != http.StatusOK || head.ContentLength <= 0 {
			return false, fmt.Errorf("snapshot %s: status %d, %d bytes", name, head.StatusCode, head.ContentLength)
		}
		found = new(s.file(path+"/", name, head.ContentLength))
		return true, nil
	})
	return found, err
}

func (s *Nodes) file(base, name string, size int64) File {
	f := File{Name: name, SizeBytes: size}
	f.digest = func(ctx context.Context) (string, error) { return s.digest(ctx, base+name, size) }
	f.fetch = func(ctx context.Context, received io.Writer) (*os.File, string, error) {
		err := copying.NeedRoom(cmp.Or(s.o.Scratch, os.TempDir()), size)
		if err != nil {
			return nil, "", fmt.Errorf("fetch %s: %w", name, err)
		}
		to, err := os.CreateTemp(s.o.Scratch, "node-file-")
		if err != nil {
			return nil, "", err
		}
		t := &transfer{nodes: s, path: base + name, size: size, to: to, received: received, hash: sha256.New()}
		// Without a name, the copy disappears with this process at the latest.
		err = os.Remove(to.Name())
		if err == nil {
			err = t.run(ctx)
		}
		if err != nil {
			return nil, "", errors.Join(fmt.Errorf("fetch %s: %w", name, err), to.Close())
		}
		return to, hex.EncodeToString(t.hash.Sum(nil)), nil
	}
	f.open = func(ctx context.Context, received io.Writer) (*os.File, error) {
		file, _, err := f.fetch(ctx, received)
		return file, err
	}
	f.excerpt = func(ctx context.Context, x ledger.Excerpt) iter.Seq2[ledger.Placed, error] {
		n, _ := ledger.ParseName(name)
		return x.ReadByName(remoteFile{ctx, s, base + name, size}, size, n)
	}
	return f
}

// responseMax returns the time in which a node must begin to send a file of a size.
func responseMax(size int64) time.Duration {
	return nodeResponseMax + time.Duration(size/nodeReadMin)*time.Second
}

// digest returns the SHA-256 in hex that a node announces for a file.
func (s *Nodes) digest(ctx context.Context, path string, size int64) (sum string, err error) {
	err = s.each(ctx, func(address string, _ bool) (bool, error) {
		ctx, cancel := context.WithTimeout(ctx, responseMax(size))
		defer cancel()
		resp, err := s.get(ctx, http.MethodHead, address, path, http.Header{"Want-Repr-Digest": {"sha-256=10"}})
		if err != nil {
			return false, err
		}
		defer resp.Body.Close() //nolint:errcheck // it is empty
		announced := strings.TrimPrefix(resp.Header.Get("repr-digest"), "sha-256=")
		digest, err := base64.StdEncoding.DecodeString(strings.Trim(announced, ":"))
		if err != nil || resp.StatusCode != http.StatusOK || len(digest) != sha256.Size {
			return false, fmt.Errorf("%s: status %d, and the digest %.100q", path, resp.StatusCode, announced)
		}
		sum = hex.EncodeToString(digest)
		return true, nil
	})
	return sum, err
}

// transfer copies a file from running nodes.
type transfer struct {
	nodes    *Nodes
	path     string
	size     int64
	to       *os.File
	received io.Writer
	at       int64     // bytes copied
	hash     hash.Hash // of these
	digest   string    // of the whole file, as the first node has sent it
}

// run copies the file. After an error it continues with the next node. It gives up after copying.TriesMax
// rounds without progress.
func (t *transfer) run(ctx context.Context) error {
	most := int64(0)
	var pace progress.Pace // a few bytes in each round are no progress
	for failed := 1; ; failed++ {
		err := t.nodes.each(ctx, func(address string, _ bool) (bool, error) {
			err := t.from(ctx, address)
			return err == nil, err
		})
		if t.at > most {
			if pace.Add(t.at-most) == nil {
				failed = 1
			}
			most = t.at
		}
		if err == nil || ctx.Err() != nil || failed >= copying.TriesMax || !copying.Rest(ctx, failed) {
			return err
		}
	}
}

// from copies the missing part of the file from one node, and checks the digest of the whole.
func (t *transfer) from(ctx context.Context, address string) error {
	if t.at == 0 {
		t.hash.Reset()
	}
	get := func(ctx context.Context, at int64) (*http.Response, error) {
		header := http.Header{"Want-Repr-Digest": {"sha-256=10"}}
		if at > 0 {
			header.Set("Range", fmt.Sprintf("bytes=%d-", at))
		}
		resp, err := t.nodes.get(ctx, http.MethodGet, address, t.path, header)
		if err == nil && isAbsent(resp) {
			return nil, errors.Join(errAbsent, resp.Body.Close())
		}
		return resp, err
	}
	file := download.NewReader(ctx, download.File{
		Get: get, Size: t.size, Version: t.digest, VersionHeader: "repr-digest",
		Wait: responseMax(t.size), Stall: t.nodes.stall,
	}, t.at)
	defer func() { _ = file.Close() }()
	n, err := io.Copy(io.MultiWriter(io.NewOffsetWriter(t.to, t.at), t.hash, t.received), file)
	t.at += n
	if errors.As(err, new(*os.PathError)) { // the copy may have bytes that the hash lacks
		t.at = 0
	}
	t.digest = file.Version
	if errors.As(err, new(download.MismatchError)) {
		t.at, t.digest = 0, "" // the part may come from a damaged file
		return fmt.Errorf("the file differs from that of another node: %w", err)
	}
	if err != nil {
		return err
	}
	if got := "sha-256=:" + base64.StdEncoding.EncodeToString(t.hash.Sum(nil)) + ":"; got != file.Version {
		t.at, t.digest = 0, ""
		return fmt.Errorf("the digest is %s; the node announced %.100q", got, file.Version)
	}
	return nil
}

func (s *Nodes) get(ctx context.Context, method, address, path string, header http.Header) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, "https://"+address+path, nil)
	if err != nil {
		return nil, err
	}
	if header != nil {
		req.Header = header
	}
	resp, err := s.web.Do(req)
	if wrapped := (*url.Error)(nil); errors.As(err, &wrapped) {
		return nil, wrapped.Err // the caller names the address
	}
	return resp, err
}
