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
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/net/transport"
	"synod/internal/verify/appdiff"
	"synod/internal/verify/evidence"
)

// Fetch gets all that can be verified from the node at the address of n. A nil nonce is a random one.
func Fetch(ctx context.Context, n *command.Conn, nonce []byte) (*evidence.Answers, *client.Network, error) {
	ctx, cancel := command.WithTimeout(ctx, n.Timeout)
	defer cancel()
	node, err := newAsker(cmp.Or(n.URL, command.DefaultURL))
	if err != nil {
		return nil, nil, err
	}
	defer node.http.CloseIdleConnections()
	return node.answers(ctx, nonce)
}

// asker asks one node. All its answers come from the owner of one key, which the node's evidence
// is about. It does not check whose key that is: package evidence does.
type asker struct {
	base string
	http *http.Client

	mu   sync.Mutex
	peer *x509.Certificate
}

// errSeveralNodes means that answers of one node cannot be had at an address.
var errSeveralNodes = errors.New("several nodes answer at this address")

func newAsker(rawURL string) (*asker, error) {
	base, err := url.Parse(rawURL)
	if err != nil {
		return nil, fmt.Errorf("service URL: %w", err)
	}
	if base.Scheme != "https" || base.Host == "" {
		return nil, fmt.Errorf("service URL %q: %w", rawURL, client.ErrNotSecure)
	}
	a := &asker{base: "https://" + base.Host}
	a.http = &http.Client{
		Transport:     transport.New(&tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true, VerifyConnection: a.same}),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return a, nil
}

// same accepts any first certificate, and later only those with its key.
func (a *asker) same(c tls.ConnectionState) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.peer == nil {
		a.peer = c.PeerCertificates[0]
	}
	if !bytes.Equal(a.peer.RawSubjectPublicKeyInfo, c.PeerCertificates[0].RawSubjectPublicKeyInfo) {
		return errSeveralNodes
	}
	return nil
}

// get returns the body of a response. A node that is busy is asked again.
func (a *asker) get(ctx context.Context, path string) ([]byte, error) {
	for {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, a.base+path, http.NoBody)
		if err != nil {
			return nil, err
		}
		resp, err := a.http.Do(req)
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
		select {
		case <-time.After(time.Duration(max(wait, 1)) * time.Second):
		case <-ctx.Done():
			return nil, refusedBy(resp.StatusCode, path, body)
		}
	}
}

func refusedBy(status int, path string, body []byte) error {
	var answer struct {
		Error struct {
			Code    string `json:"code"`
			Message string `json:"message"`
		} `json:"error"`
	}
	if json.Unmarshal(body, &answer) != nil || answer.Error.Code == "" {
		return synod.Errorf(status, "HTTP "+strconv.Itoa(status), "GET %s", path)
	}
	return synod.Errorf(status, answer.Error.Code, "%s", answer.Error.Message)
}

// optional is get for what an interface may not serve: then the result is nil.
func (a *asker) optional(ctx context.Context, path string) ([]byte, error) {
	body, err := a.get(ctx, path)
	if errors.As(err, new(*synod.Error)) {
		return nil, nil
	}
	return body, err
}

// governance asks below /gov.
func (a *asker) governance(ctx context.Context, path string) ([]byte, error) {
	sep := "?"
	if strings.Contains(path, "?") {
		sep = "&"
	}
	return a.optional(ctx, "/gov/service/"+path+sep+"api-version=2024-07-01")
}

// nonceBytes is the size of the nonces that this command makes.
const nonceBytes = 32

// answers asks for all that package evidence checks. A nil nonce is a random one.
func (a *asker) answers(ctx context.Context, nonce []byte) (*evidence.Answers, *client.Network, error) {
	if nonce == nil {
		nonce = make([]byte, nonceBytes)
		_, _ = rand.Read(nonce) // never fails
	}
	body, err := a.get(ctx, "/node/network")
	if err != nil {
		return nil, nil, err
	}
	var network client.Network
	if err := json.Unmarshal(body, &network); err != nil {
		return nil, nil, fmt.Errorf("network: %s is not a node of a service: %w", a.base, err)
	}
	out := &evidence.Answers{ServiceCertificate: network.ServiceCertificate, Nonce: nonce}
	if out.Attestation, err = a.either(ctx, "attestations/self?nonce="+hex.EncodeToString(nonce), "quotes/self"); err != nil {
		return nil, nil, fmt.Errorf("evidence: %w", err)
	}
	if out.Nodes, err = a.either(ctx, "attestations", "quotes"); err != nil {
		return nil, nil, fmt.Errorf("evidence of all nodes: %w", err)
	}
	if out.KeyHolders, err = a.optional(ctx, "/node/key_holders?nonce="+hex.EncodeToString(nonce)); err != nil {
		return nil, nil, fmt.Errorf("holders of the service's key: %w", err)
	}
	out.NodeCertificate = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.peer.Raw}))
	if out.JoinPolicy, err = a.governance(ctx, "join-policy"); err != nil {
		return nil, nil, err
	}
	constitution, err := a.governance(ctx, "constitution")
	if err != nil {
		return nil, nil, err
	}
	if constitution != nil {
		out.Constitution = new(string(constitution))
	}
	return out, &network, a.application(ctx, out)
}

// either asks for the present path, or for that of earlier releases and of CCF.
func (a *asker) either(ctx context.Context, path, before string) ([]byte, error) {
	body, err := a.get(ctx, "/node/"+path)
	var refused *synod.Error
	if errors.As(err, &refused) && refused.Status == http.StatusNotFound {
		return a.get(ctx, "/node/"+before)
	}
	return body, err
}

// application asks for the JavaScript application, or notes that there is a native one.
func (a *asker) application(ctx context.Context, out *evidence.Answers) error {
	var version struct {
		Application string `json:"application"`
	}
	body, err := a.optional(ctx, "/node/version")
	if err != nil {
		return err
	}
	if body != nil && json.Unmarshal(body, &version) == nil && version.Application == client.ApplicationNative {
		out.Native = true
		return nil
	}
	if out.Endpoints, err = a.governance(ctx, "javascript-app?case=original"); err != nil || out.Endpoints == nil {
		return err
	}
	body, err = a.governance(ctx, "javascript-modules")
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
		source, err := a.governance(ctx, "javascript-modules/"+url.PathEscape(m.Name))
		if err != nil {
			return fmt.Errorf("module %s: %w", m.Name, err)
		}
		out.Modules[strings.TrimPrefix(m.Name, "/")] = string(source)
	}
	return nil
}
