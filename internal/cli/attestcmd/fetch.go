package attestcmd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/net/transport"
	"synod/internal/verify/evidence"
)

// Fetch gets all that can be verified from the node at the address of n. A nil nonce is a random one.
func Fetch(ctx context.Context, n *command.Conn, nonce []byte) (*evidence.Answers, *client.Network, error) {
	ctx, cancel := command.WithTimeout(ctx, n.Timeout)
	defer cancel()
	node, err := newPinnedNode(cmp.Or(n.URL, command.DefaultURL))
	if err != nil {
		return nil, nil, err
	}
	defer node.http.CloseIdleConnections()
	return node.fetchAll(ctx, nonce)
}

// pinnedNode is a client that pins the first TLS key that it sees, so that all responses come from
// the node that the evidence is about. Package evidence checks whose key that is.
type pinnedNode struct {
	base string
	http *http.Client

	mu   sync.Mutex
	peer *x509.Certificate
}

// errSeveralNodes means that the address leads to more than one node, as a load balancer does.
var errSeveralNodes = errors.New("several nodes respond at this address")

func newPinnedNode(rawURL string) (*pinnedNode, error) {
	base, err := url.Parse(rawURL)
	if err != nil {
		return nil, fmt.Errorf("service URL: %w", err)
	}
	if base.Scheme != "https" || base.Host == "" {
		return nil, fmt.Errorf("service URL %q: %w", rawURL, client.ErrNotSecure)
	}
	n := &pinnedNode{base: "https://" + base.Host}
	n.http = &http.Client{
		Transport:     transport.New(&tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true, VerifyConnection: n.checkPin}), //nolint:gosec // checkPin pins the key, and package evidence verifies it
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return n, nil
}

// checkPin accepts any first certificate, and later only those with its key.
func (n *pinnedNode) checkPin(c tls.ConnectionState) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.peer == nil {
		n.peer = c.PeerCertificates[0]
	}
	if !bytes.Equal(n.peer.RawSubjectPublicKeyInfo, c.PeerCertificates[0].RawSubjectPublicKeyInfo) {
		return errSeveralNodes
	}
	return nil
}

// get returns a response. A node that is busy is asked again.
func (n *pinnedNode) get(ctx context.Context, path string) (evidence.Response, error) {
	for {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, n.base+path, http.NoBody)
		if err != nil {
			return evidence.Response{}, err
		}
		resp, err := n.http.Do(req)
		if errors.Is(err, errSeveralNodes) {
			err = hint.Add(command.Unverified(errSeveralNodes), "use the address of one node")
		}
		if err != nil {
			return evidence.Response{}, err
		}
		body, err := textfile.ReadAll(resp.Body, textfile.SizeMax)
		_ = resp.Body.Close()
		if err != nil {
			return evidence.Response{}, fmt.Errorf("%s: %w", path, err)
		}
		seconds, err := strconv.Atoi(resp.Header.Get("Retry-After"))
		busy := resp.StatusCode == http.StatusServiceUnavailable && err == nil
		again := busy && ctxtime.Sleep(ctx, time.Duration(max(seconds, 1))*time.Second) == nil
		if !again {
			return evidence.Response{Status: resp.StatusCode, Body: body}, nil
		}
	}
}

// nonceBytes is the size of the nonces that this command makes.
const nonceBytes = 32

// fetchAll asks for all that package evidence checks. A nil nonce is a random one.
func (n *pinnedNode) fetchAll(ctx context.Context, nonce []byte) (*evidence.Answers, *client.Network, error) {
	if nonce == nil {
		nonce = make([]byte, nonceBytes)
		_, _ = rand.Read(nonce) // never fails
	}
	responses := map[string]evidence.Response{}
	for {
		g := &evidence.Gatherer{Responses: responses}
		out, network, err := n.gather(g, nonce)
		if err != nil || len(g.Need) == 0 {
			return out, network, err
		}
		for _, path := range g.Need {
			if responses[path], err = n.get(ctx, path); err != nil {
				return nil, nil, err
			}
			if responses[path].Status == http.StatusServiceUnavailable {
				break // the time may be up, and this response says why
			}
		}
	}
}

// gather is one round of fetchAll.
func (n *pinnedNode) gather(g *evidence.Gatherer, nonce []byte) (*evidence.Answers, *client.Network, error) {
	body, err := g.Get(evidence.PathNetwork)
	if body == nil {
		return nil, nil, err
	}
	var network client.Network
	if err := json.Unmarshal(body, &network); err != nil {
		return nil, nil, fmt.Errorf("network: %s is not a node of a service: %w", n.base, err)
	}
	out, err := g.Answers(evidence.Wanted{Nonce: nonce, Fresh: true, Application: true})
	if err != nil {
		return nil, nil, err
	}
	out.ServiceCertificate = network.ServiceCertificate
	out.NodeCertificate = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: n.peer.Raw}))
	return out, &network, nil
}
