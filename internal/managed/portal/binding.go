package portal

import (
	"crypto/tls"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strings"

	"synod/internal/base/sha256hex"
	"synod/internal/crypto/trusted"
	"synod/internal/managed/armclient"
	"synod/internal/managed/azure"
)

// A page of synod portal --connect has the same origin for every server. A server could give it another
// server's challenge, and sign in there with the response. So the local process adds to each challenge the
// TLS key of the server that sent it, and servers accept only their own key.
//
// A command binds its challenge in the same way. It also signs the address that it has called, and for which TLS
// has verified a certificate. Behind a proxy that ends TLS, the command sees a key that the server does not know.
// So a server behind a proxy also accepts a proof for the proxy's address, which no other server can obtain without
// a certificate for that address. The address is from the configuration: the sender chooses the header Host.
// For such a server, the local process of synod portal --connect adds the address to the challenge, in place of the key.

const (
	challengePath = "/portal/v1/challenge"
	// bindingMark is between a challenge, which is base64url, and the digest of a server's key.
	bindingMark = "."
	// headerProxied is in the response with a challenge if the server accepts a binding to its address.
	headerProxied = "x-synod-behind-proxy"
)

// boundChallenge gets a challenge from a server, and binds it to the key of this connection.
func boundChallenge(r *http.Request, web http.RoundTripper, server *url.URL) (challenge string, ok bool) {
	ask, err := http.NewRequestWithContext(r.Context(), http.MethodGet, server.JoinPath(challengePath).String(), http.NoBody)
	if err != nil {
		return "", false
	}
	resp, err := web.RoundTrip(ask)
	if err != nil {
		return "", false
	}
	defer resp.Body.Close()
	var in struct{ Challenge string }
	if resp.StatusCode != http.StatusOK || resp.TLS == nil || json.NewDecoder(io.LimitReader(resp.Body, signInMax)).Decode(&in) != nil {
		return "", false
	}
	if resp.Header.Get(headerProxied) != "" {
		return in.Challenge + bindingMark + addressBinding(armclient.Origin(server.String())), true
	}
	return BindChallenge(in.Challenge, resp.TLS), true
}

// addressBinding stands for a server's origin in a challenge. It equals no digest of a key.
func addressBinding(origin string) string { return "at-" + sha256hex.Sum([]byte(origin)) }

// isForProxy reports whether a bound proof was made for the proxy in front of this server.
func (p *Portal) isForProxy(proof *azure.KeyProof, binding string) bool {
	proxy := p.c.ProxyOrigin
	return proxy != "" && (armclient.Origin(proof.Origin) == proxy || binding == addressBinding(proxy))
}

// BindChallenge returns a challenge that is valid only at the server of a connection.
func BindChallenge(challenge string, from *tls.ConnectionState) string {
	return challenge + bindingMark + trusted.Fingerprint(from.PeerCertificates[0])
}

var errOtherServer = &problem{
	http.StatusForbidden, "OtherServer",
	"This sign-in is for a server with another TLS key. If a proxy with its own certificate is in front of the managed service, " +
		"the server's publicUrl must be the proxy's address, with another port than listen unless that is on loopback, and you must call that address.",
}

// ownChallenge returns the challenge of a proof, or an error if the proof was made for another server.
func (p *Portal) ownChallenge(r *http.Request, proof *azure.KeyProof) (string, error) {
	challenge, binding, bound := strings.Cut(proof.Challenge, bindingMark)
	switch {
	case !bound && proof.Origin != originOf(r):
		return "", errOtherOrigin
	case !bound:
		return challenge, nil
	case p.isForProxy(proof, binding):
		return challenge, nil
	case p.c.Certificate == nil:
		return "", errOtherServer
	}
	if own := p.c.Certificate(); own == nil || binding != trusted.Fingerprint(own) {
		return "", errOtherServer
	}
	return challenge, nil
}

// provenKey returns the key that has signed a new challenge of this server.
func (p *Portal) provenKey(r *http.Request, proof *azure.KeyProof) (azure.Key, error) {
	challenge, err := p.ownChallenge(r, proof)
	if err != nil {
		return azure.Key{}, err
	}
	key, err := proof.Check()
	if err != nil {
		return azure.Key{}, err
	}
	if !p.spend(challenge) {
		return azure.Key{}, &problem{http.StatusUnauthorized, "ChallengeExpired", "The signature is older than five minutes, or was used before. Try again."}
	}
	return key, nil
}
