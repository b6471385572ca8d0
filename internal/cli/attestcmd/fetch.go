package attestcmd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/net/transport"
	"synod/internal/node/nodewire"
	"synod/internal/verify/appdiff"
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

// get returns the body of a response. A node that is busy is asked again.
func (n *pinnedNode) get(ctx context.Context, path string) ([]byte, error) {
	for {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, n.base+path, http.NoBody)
		if err != nil {
			return nil, err
		}
		resp, err := n.http.Do(req)
		if errors.Is(err, errSeveralNodes) {
			return nil, hint.Add(command.Unverified(errSeveralNodes), "use the address of one node")
		}
		if err != nil {
			return nil, err
		}
		body, err := textfile.ReadAll(resp.Body, textfile.SizeMax)
		_ = resp.Body.Close()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		if resp.StatusCode == http.StatusOK {
			return body, nil
		}
		wait, err := strconv.Atoi(resp.Header.Get("Retry-After"))
		if resp.StatusCode != http.StatusServiceUnavailable || err != nil {
			return nil, refusedBy(resp.StatusCode, path, body)
		}
		if ctxtime.Sleep(ctx, time.Duration(max(wait, 1))*time.Second) != nil {
			return nil, refusedBy(resp.StatusCode, path, body)
		}
	}
}

func refusedBy(status int, path string, body []byte) error {
	var response struct {
		Error struct {
			Code    string `json:"code"`
			Message string `json:"message"`
		} `json:"error"`
	}
	if json.Unmarshal(body, &response) != nil || response.Error.Code == "" {
		return synod.Errorf(status, "HTTP "+strconv.Itoa(status), "GET %s", path)
	}
	return synod.Errorf(status, response.Error.Code, "%s", response.Error.Message)
}

// getOptional is get for what an interface may not serve: then the result is nil.
func (n *pinnedNode) getOptional(ctx context.Context, path string) ([]byte, error) {
	body, err := n.get(ctx, path)
	if errors.As(err, new(*synod.Error)) {
		return nil, nil
	}
	return body, err
}

// governance asks below /gov.
func (n *pinnedNode) governance(ctx context.Context, path string) ([]byte, error) {
	sep := "?"
	if strings.Contains(path, "?") {
		sep = "&"
	}
	return n.getOptional(ctx, "/gov/service/"+path+sep+"api-version=2024-07-01")
}

// nonceBytes is the size of the nonces that this command makes.
const nonceBytes = 32

// fetchAll asks for all that package evidence checks. A nil nonce is a random one.
func (n *pinnedNode) fetchAll(ctx context.Context, nonce []byte) (*evidence.Answers, *client.Network, error) {
	if nonce == nil {
		nonce = make([]byte, nonceBytes)
		_, _ = rand.Read(nonce) // never fails
	}
	body, err := n.get(ctx, "/node/network")
	if err != nil {
		return nil, nil, err
	}
	var network client.Network
	if err := json.Unmarshal(body, &network); err != nil {
		return nil, nil, fmt.Errorf("network: %s is not a node of a service: %w", n.base, err)
	}
	out := &evidence.Answers{ServiceCertificate: network.ServiceCertificate, Nonce: nonce}
	if out.Attestation, err = n.getEither(ctx, "attestations/self?nonce="+hex.EncodeToString(nonce), "quotes/self"); err != nil {
		return nil, nil, fmt.Errorf("evidence: %w", err)
	}
	if out.Nodes, err = n.getEither(ctx, "attestations", "quotes"); err != nil {
		return nil, nil, fmt.Errorf("evidence of all nodes: %w", err)
	}
	if out.KeyHolders, err = n.getOptional(ctx, "/node/key_holders?nonce="+hex.EncodeToString(nonce)); err != nil {
		return nil, nil, fmt.Errorf("holders of the service's key: %w", err)
	}
	out.NodeCertificate = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: n.peer.Raw}))
	if out.JoinPolicy, err = n.governance(ctx, "join-policy"); err != nil {
		return nil, nil, err
	}
	constitution, err := n.governance(ctx, "constitution")
	if err != nil {
		return nil, nil, err
	}
	if constitution != nil {
		out.Constitution = new(string(constitution))
	}
	return out, &network, n.application(ctx, out)
}

// getEither asks for the present path, or for that of earlier releases and of CCF.
func (n *pinnedNode) getEither(ctx context.Context, path, legacy string) ([]byte, error) {
	body, err := n.get(ctx, "/node/"+path)
	if refused, ok := errors.AsType[*synod.Error](err); ok && refused.Status == http.StatusNotFound {
		return n.get(ctx, "/node/"+legacy)
	}
	return body, err
}

// application asks for the JavaScript application, or notes that there is a native one.
func (n *pinnedNode) application(ctx context.Context, out *evidence.Answers) error {
	var version nodewire.Version
	body, err := n.getOptional(ctx, "/node/version")
	if err != nil {
		return err
	}
	if body != nil && json.Unmarshal(body, &version) == nil && version.Application == client.ApplicationNative {
		out.Native = true
		return nil
	}
	if out.Endpoints, err = n.governance(ctx, "javascript-app?case=original"); err != nil || out.Endpoints == nil {
		return err
	}
	body, err = n.governance(ctx, "javascript-modules")
	if err != nil {
		return err
	}
	var list struct {
		Value []struct {
			Name string `json:"moduleName"`
		} `json:"value"`
	}
	if err := json.Unmarshal(body, &list); err != nil {
		return fmt.Errorf("list of modules: %w", err)
	}
	if len(list.Value) > appdiff.ModulesMax {
		return fmt.Errorf("the service lists %d modules, more than %d", len(list.Value), appdiff.ModulesMax)
	}
	out.Modules = map[string]string{}
	for _, m := range list.Value {
		source, err := n.governance(ctx, "javascript-modules/"+url.PathEscape(m.Name))
		if err != nil {
			return fmt.Errorf("module %s: %w", m.Name, err)
		}
		out.Modules[strings.TrimPrefix(m.Name, "/")] = string(source)
	}
	return nil
}
