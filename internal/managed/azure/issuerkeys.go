package azure

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
)

// errIssuerDown means that an issuer gave no valid response.
var errIssuerDown = errors.New("the issuer does not respond")

type unjudgedKey struct{}

// withUnjudged returns a context in which issuerKeys can report that it could not check a token,
// because the issuer did not return its keys. The errors of the library do not distinguish this
// case.
func withUnjudged(ctx context.Context) (context.Context, *bool) {
	unjudged := new(bool)
	return context.WithValue(ctx, unjudgedKey{}, unjudged), unjudged
}

// issuerKeys verifies tokens with the keys of an issuer. Known keys stay valid while the
// issuer does not respond.
type issuerKeys struct {
	newKeySet func() *oidc.RemoteKeySet
	responses *rateLimited

	mu   sync.Mutex
	keys *oidc.RemoteKeySet // guarded by mu; the last set that verified a token
}

// VerifySignature implements oidc.KeySet.
func (k *issuerKeys) VerifySignature(ctx context.Context, token string) ([]byte, error) {
	payload, err := k.verify(ctx, token)
	if unjudged, ok := ctx.Value(unjudgedKey{}).(*bool); ok && errors.Is(err, errIssuerDown) {
		*unjudged = !k.responses.knows(keyIDOf(token))
	}
	return payload, err
}

func (k *issuerKeys) verify(ctx context.Context, token string) ([]byte, error) {
	k.mu.Lock()
	keys := k.keys
	k.mu.Unlock()
	if keys != nil {
		if payload, err := keys.VerifySignature(ctx, token); err == nil {
			return payload, nil
		}
	}
	// A set in use can repeat the result of an earlier request for keys. A new set asks
	// again; responses bounds how often that reaches the issuer.
	keys = k.newKeySet()
	payload, err := keys.VerifySignature(ctx, token)
	if err == nil {
		k.mu.Lock()
		k.keys = keys
		k.mu.Unlock()
	}
	return payload, err
}

// keyIDOf returns the key ID (kid) of a token, or "" if it has none.
func keyIDOf(token string) string {
	var header struct {
		KID string `json:"kid"`
	}
	text, _, _ := strings.Cut(token, ".")
	if b, err := base64.RawURLEncoding.DecodeString(text); err != nil || json.Unmarshal(b, &header) != nil {
		return ""
	}
	return header.KID
}

// rateLimited requests each address of an issuer at most once in keysInterval, and repeats the last
// response meanwhile. So invalid tokens cannot cause many requests to the issuer.
type rateLimited struct {
	next http.RoundTripper
	now  func() time.Time

	mu    sync.Mutex
	known map[string]known // guarded by mu
	kids  []string         // guarded by mu; IDs of the issuer's last keys
}

// known is the last response of an address, or its error.
type known struct {
	at     time.Time
	status int
	header http.Header
	body   []byte
	err    error
}

func (s *rateLimited) knows(kid string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Contains(s.kids, kid)
}

// RoundTrip implements http.RoundTripper. It returns an error that wraps errIssuerDown unless the
// response is a redirect, or has status 200 and JSON.
func (s *rateLimited) RoundTrip(r *http.Request) (*http.Response, error) {
	at := r.URL.String()
	s.mu.Lock()
	defer s.mu.Unlock()
	k, ok := s.known[at]
	if !ok || s.now().Sub(k.at).Abs() >= keysInterval {
		k = s.ask(r)
		if s.known == nil {
			s.known = map[string]known{}
		}
		s.known[at] = k
	}
	if k.err != nil {
		return nil, k.err
	}
	return &http.Response{
		Status: http.StatusText(k.status), StatusCode: k.status, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: k.header.Clone(), Body: io.NopCloser(bytes.NewReader(k.body)), ContentLength: int64(len(k.body)), Request: r,
	}, nil
}

// ask sends a request. The caller holds mu.
func (s *rateLimited) ask(r *http.Request) known {
	silent := func(err error) known { return known{at: s.now(), err: fmt.Errorf("%w: %w", errIssuerDown, err)} }
	resp, err := s.next.RoundTrip(r)
	if err != nil {
		return silent(err)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, issuerResponseMax+1))
	if err := errors.Join(err, resp.Body.Close()); err != nil {
		return silent(err)
	}
	if len(body) > issuerResponseMax {
		return silent(errors.New("its response is too large"))
	}
	if resp.StatusCode/100 == 3 && resp.Header.Get("Location") != "" {
		return known{at: s.now(), status: resp.StatusCode, header: resp.Header}
	}
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if resp.StatusCode != http.StatusOK || json.Unmarshal(body, &set) != nil {
		return silent(fmt.Errorf("status %d, or no JSON", resp.StatusCode))
	}
	if set.Keys != nil {
		body, s.kids = signingKeys(set.Keys)
	}
	return known{at: s.now(), status: resp.StatusCode, header: resp.Header, body: body}
}

// signingKeys returns a key set with only the keys that can verify tokens, and the IDs of these
// keys. The library rejects a whole set if it does not support one of its keys; RFC 7517 §5 says to
// ignore such a key.
func signingKeys(all []json.RawMessage) (set []byte, kids []string) {
	// Other properties, such as certificates, are not needed. They may be invalid.
	type key struct {
		KTY string `json:"kty"`
		KID string `json:"kid,omitempty"`
		Use string `json:"use,omitempty"`
		Alg string `json:"alg,omitempty"`
		N   string `json:"n,omitempty"`
		E   string `json:"e,omitempty"`
		Crv string `json:"crv,omitempty"`
		X   string `json:"x,omitempty"`
		Y   string `json:"y,omitempty"`
	}
	keys := []key{}
	for _, raw := range all {
		var k key
		if json.Unmarshal(raw, &k) != nil || k.Use != "" && k.Use != "sig" {
			continue
		}
		n, e, x, y := decodeInteger(&k.N), decodeInteger(&k.E), decodeInteger(&k.X), decodeInteger(&k.Y)
		usable := false
		switch k.KTY {
		case "RSA":
			usable = len(n) > 0 && len(e) > 0
		case "EC":
			curve := map[string]elliptic.Curve{"P-256": elliptic.P256(), "P-384": elliptic.P384(), "P-521": elliptic.P521()}[k.Crv]
			if curve != nil && len(x) == len(y) {
				_, err := ecdsa.ParseUncompressedPublicKey(curve, slices.Concat([]byte{4}, x, y))
				usable = err == nil
			}
		case "OKP":
			usable = k.Crv == "Ed25519" && len(x) == ed25519.PublicKeySize
		}
		if usable {
			keys, kids = append(keys, k), append(kids, k.KID)
		}
	}
	set, err := json.Marshal(map[string]any{"keys": keys})
	if err != nil {
		return []byte(`{"keys":[]}`), nil
	}
	return set, kids
}

// decodeInteger decodes an integer of a key. It returns nil if the text is invalid. It also removes
// padding from the text, because the library does not accept it.
func decodeInteger(member *string) []byte {
	*member = strings.TrimRight(*member, "=")
	b, err := base64.RawURLEncoding.DecodeString(*member)
	if err != nil {
		return nil
	}
	return b
}
