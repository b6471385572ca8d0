package auth

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"synod/app"
	"synod/internal/store/tables"
)

// verifiedToken is a session's last token, with the key that verified it, and with the row
// of its kid at that time.
type verifiedToken struct {
	text  string
	token *token
	key   []byte // DER SPKI
	row   []byte
	keys  []tables.JWTKey
}

// notBeforeLeeway is how many seconds early a token is accepted (RFC 7519 §4.1.5). Many issuers set nbf
// to their present time, so a node whose clock is a second behind would refuse each new token. CCF has
// no leeway, and its tests expect the refusal of a token that is 60 seconds early. exp gets none: that
// would extend each token's life, and a client can renew its token in time.
const notBeforeLeeway = 30

// jwt accepts a bearer token that is signed with a key of a registered issuer. It tries the
// keys with the token's kid in the order of the table, and accepts the first that passes
// all checks. If none does, the client gets the reasons of all; CCF shows only the last one
// (CCF: src/endpoints/authentication/jwt_auth.cpp).
func (a *attempt) jwt() (*app.Caller, *refusal, error) {
	if !a.c.Request.Header.Has("authorization") {
		return nil, noToken, nil
	}
	caller, no, err := a.tryJWT()
	if no != nil {
		no.challenge = challengeJWT
	}
	return caller, no, err
}

func (a *attempt) tryJWT() (*app.Caller, *refusal, error) {
	text, err := bearer(a.c.Request.Header.Get("authorization"))
	if err != nil {
		return nil, &refusal{reason: err.Error()}, nil //nolint:nilerr // the client's fault
	}
	known := a.cache.token.Load()
	if known != nil && known.text != text {
		known = nil
	}
	var t *token
	if known != nil {
		t = known.token
	} else if t, err = parseToken(text); err != nil {
		return nil, refuse("%s", err), nil //nolint:nilerr // the client's fault
	}
	row, present := a.tx.Get(tables.JWTSigningKeys, []byte(t.kid))
	var keys []tables.JWTKey
	var no *refusal
	if known != nil && present && bytes.Equal(row, known.row) {
		keys = known.keys
	} else if keys, no, err = a.signingKeys(t.kid, row); no != nil || err != nil {
		a.noteUnknownKey(t)
		return nil, no, err
	}
	var reasons, issuers []string
	add := func(format string, args ...any) {
		if why := fmt.Sprintf(format, args...); !slices.Contains(reasons, why) {
			reasons = append(reasons, why)
		}
	}
	verified := false
	for _, key := range keys {
		if !mayVerify(key, t.alg) {
			add("Key %s is not for the algorithm %s: its issuer or the members name a key's algorithm in the property alg", t.kid, t.alg)
			continue
		}
		if known == nil || !bytes.Equal(known.key, key.PublicKey) {
			if !t.verify(key.PublicKey) {
				add("Signature verification failed")
				continue
			}
			a.cache.token.Store(&verifiedToken{text: text, token: t, key: key.PublicKey, row: row, keys: keys})
		}
		verified = true
		audiences, err := a.audiencesOf(key.Issuer)
		if err != nil {
			return nil, nil, err
		}
		switch {
		case t.nbf != nil && a.now+notBeforeLeeway < *t.nbf:
			add("Current time %d is before token's Not Before (nbf) claim %d", a.now, *t.nbf)
		case a.now > t.exp:
			add("Current time %d is after token's Expiration Time (exp) claim %d", a.now, t.exp)
		case !t.isOfIssuer(key):
			issuers = append(issuers, cmp.Or(key.Constraint, key.Issuer))
		case !audiences.Accepts(t.aud):
			add("The token is for another service: ask its issuer for one whose aud is among %q", audiences)
		default:
			return &app.Caller{Policy: "jwt", JWT: &app.JWTIdentity{
				KeyIssuer: key.Issuer, Header: t.header, Payload: t.payload,
			}}, nil, nil
		}
	}
	if !verified {
		a.noteUnknownKey(t) // an issuer can keep a kid for a new key, or use one that another issuer has
	}
	if len(issuers) > 0 {
		add("Kid %s failed issuer constraint validation %s", t.kid, strings.Join(issuers, ", "))
	}
	return nil, refuse("%s", strings.Join(reasons, "; ")), nil
}

// isOfIssuer reports whether a key may sign for the token's issuer. Providers sign for all their customers with one key. So a key that
// names no issuer counts only for the one under which members have registered it. CCF accepts any issuer then.
func (t *token) isOfIssuer(key tables.JWTKey) bool {
	if key.Constraint == "" && t.iss == key.Issuer {
		return true
	}
	return issuerAllowed(t.iss, t.tid, cmp.Or(key.Constraint, key.Issuer))
}

// issuerRow is a row of JWTIssuers, and the audiences in it.
type issuerRow struct {
	row       []byte
	audiences tables.Audiences
}

// audiencesOf returns those that members have set for an issuer. An issuer serves many applications, and
// each of them could otherwise present its own users' tokens here.
func (a *attempt) audiencesOf(issuer string) (tables.Audiences, error) {
	row, present := a.tx.Get(tables.JWTIssuers, []byte(issuer))
	if !present {
		return nil, nil
	}
	known := a.cache.issuer.Load()
	if known != nil && bytes.Equal(known.row, row) {
		return known.audiences, nil
	}
	var settings tables.JWTIssuer
	err := json.Unmarshal(row, &settings)
	if err != nil {
		return nil, fmt.Errorf("table %s key %q: %w", tables.JWTIssuers, issuer, err)
	}
	a.cache.issuer.Store(&issuerRow{row: row, audiences: settings.Audiences})
	return settings.Audiences, nil
}

func (a *attempt) noteUnknownKey(t *token) {
	if a.cache.UnknownKey != nil {
		a.cache.UnknownKey(t.iss)
	}
}

// signingKeys returns the keys with a key ID from the current table. If there are none, it
// searches the tables of services older than 6.0 and 5.0, which have certificates.
func (a *attempt) signingKeys(kid string, row []byte) ([]tables.JWTKey, *refusal, error) {
	var keys []tables.JWTKey
	if row != nil {
		if err := json.Unmarshal(row, &keys); err != nil {
			return nil, nil, fmt.Errorf("table %s key %q: %w", tables.JWTSigningKeys, kid, err)
		}
	}
	if len(keys) > 0 {
		return keys, nil, nil
	}
	id := []byte(kid)
	certs, _, err := tables.GetJSON[[]tables.JWTCert](a.tx, tables.JWTSigningCerts, id)
	if err != nil {
		return nil, nil, err
	}
	if len(certs) == 0 {
		der, ok := a.tx.Get(tables.JWTSigningKeyV1, id)
		if !ok {
			return nil, refuse("JWT signing key not found for kid %s", kid), nil
		}
		issuer, ok := a.tx.Get(tables.JWTSigningKeyIssuer, id)
		if !ok {
			return nil, refuse("JWT signing key fallback issuers not found for kid %s", kid), nil
		}
		certs = []tables.JWTCert{{Cert: der, Issuer: string(issuer)}}
	}
	for _, c := range certs {
		cert, err := x509.ParseCertificate(c.Cert)
		if err != nil {
			return nil, nil, fmt.Errorf("certificate of JWT signing key %s: %w", kid, err)
		}
		keys = append(keys, tables.JWTKey{
			PublicKey: cert.RawSubjectPublicKeyInfo, Issuer: c.Issuer, Constraint: c.Constraint,
		})
	}
	return keys, nil, nil
}
