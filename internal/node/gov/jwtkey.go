package gov

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"net/url"
	"slices"
	"strings"

	"synod/app"
	"synod/internal/node/auth"
	"synod/internal/store/tables"
)

// webKey has the fields of a JSON web key (RFC 7517) that token verification needs. Issuer
// is not in the standard. If it is present, it becomes the key's constraint.
type webKey struct {
	KID    string   `json:"kid"`
	N      string   `json:"n"`
	E      string   `json:"e"`
	X      string   `json:"x"`
	Y      string   `json:"y"`
	Crv    string   `json:"crv"`
	X5C    []string `json:"x5c"`
	Issuer *string  `json:"issuer"`

	// These fields describe the purpose of the key. They can have any type, because such
	// sets were always accepted.
	KTY any `json:"kty"`
	Use any `json:"use"`
	Ops any `json:"key_ops"`
	Alg any `json:"alg"`

	malformed      error // set if a field has the wrong type; the other fields are still valid
	ignoresEd25519 bool  // see WithoutKeyAlgorithms
}

// keySet has an issuer's keys by key ID.
type keySet map[string]tables.JWTKey

// add keeps the first key of a kid that occurs several times.
func (s keySet) add(kid string, key tables.JWTKey) {
	if _, twice := s[kid]; !twice {
		s[kid] = key
	}
}

// RefreshSigningKeys replaces the keys of an issuer with those of jwks, a JSON web key set
// that a node has fetched. It fails if auto_refresh is off for the issuer. constraint is the
// issuer in the provider's metadata, or "" (CCF: src/node/rpc/node_frontend.h,
// refresh_jwt_keys). Keys that cannot verify tokens are ignored (RFC 7517 §5); UnusedKeys
// lists them. If the keys have not changed, nothing is written.
func RefreshSigningKeys(tx app.Tx, issuer, constraint string, jwks json.RawMessage) error {
	row, ok, err := tables.GetJSON[tables.JWTIssuer](tx, tables.JWTIssuers, []byte(issuer))
	switch {
	case err != nil:
		return err
	case !ok:
		return fmt.Errorf("%s is not a valid issuer", issuer)
	case !row.AutoRefresh:
		return fmt.Errorf("%s does not have auto_refresh enabled", issuer)
	}
	keys, _, err := fetchedKeys(issuer, constraint, jwks)
	if err != nil {
		return err
	}
	return putKeySet(tx, issuer, keys)
}

// UnusedKeys returns one error for each key that RefreshSigningKeys ignores, with the reason.
func UnusedKeys(issuer, constraint string, jwks json.RawMessage) []error {
	_, unused, _ := fetchedKeys(issuer, constraint, jwks)
	return unused
}

func fetchedKeys(issuer, constraint string, jwks json.RawMessage) (keySet, []error, error) {
	return readKeySet(issuer, jwks, func(k *webKey) (tables.JWTKey, error) {
		key, err := k.fetched(issuer, constraint)
		if err != nil {
			err = unusedKey{err}
		}
		return key, err
	})
}

// fetched returns the table entry for a key that an issuer publishes.
func (k *webKey) fetched(issuer, constraint string) (key tables.JWTKey, err error) {
	if err := k.forTokens(); err != nil {
		return key, err
	}
	own := ""
	if k.Issuer != nil {
		own = *k.Issuer
	}
	whose, ok := auth.FetchedConstraint(constraint, own)
	if !ok {
		return key, fmt.Errorf("JWKS kid %s signs for %s, not for %s", k.KID, own, constraint)
	}
	if k.Issuer = nil; whose != "" {
		k.Issuer = &whose
	}
	key, err = k.signingKey(issuer)
	if k.KTY == "RSA" && (k.Alg == nil || k.Alg == "") { // members cannot add an algorithm to a fetched key
		key.Alg = tables.AnyAlg
	}
	return key, err
}

type withoutKeyAlgorithmsKey struct{}

// WithoutKeyAlgorithms returns a context in which proposals ignore the property alg of a token issuer's key, and Ed25519 keys.
// CCF and nodes up to 0.5.0 did so, and an audit must be able to repeat their transactions. A node never uses it.
func WithoutKeyAlgorithms(ctx context.Context) context.Context {
	return context.WithValue(ctx, withoutKeyAlgorithmsKey{}, true)
}

// setSigningKeys replaces an issuer's keys with a JSON web key set that members chose. Keys
// of an unknown type are ignored. A faulty key of a known type makes the whole set invalid,
// because members can correct it.
func setSigningKeys(ctx context.Context, tx app.Tx, issuer string, jwks json.RawMessage) error {
	keys, _, err := readKeySet(issuer, jwks, func(k *webKey) (tables.JWTKey, error) {
		if ctx.Value(withoutKeyAlgorithmsKey{}) != nil {
			k.Alg, k.ignoresEd25519 = nil, true
		}
		key, err := k.signingKey(issuer)
		if kind, ok := k.KTY.(string); err != nil && ok && kind != "RSA" && kind != "EC" {
			err = unusedKey{err}
		}
		return key, err
	})
	if err != nil {
		return err
	}
	return putKeySet(tx, issuer, keys)
}

// unusedKey is the reason why a key is ignored.
type unusedKey struct{ error }

// readKeySet reads a key set. It also returns the keys that read ignores, with the reasons.
// Any other error of read makes the whole set invalid.
func readKeySet(issuer string, jwks json.RawMessage, read func(*webKey) (tables.JWTKey, error)) (keySet, []error, error) {
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal(jwks, &set); err != nil {
		return nil, nil, fmt.Errorf("JWKS of issuer %s: %s", issuer, err)
	}
	if len(set.Keys) == 0 {
		return nil, nil, fmt.Errorf("JWKS of issuer %s has no keys", issuer)
	}
	keys := keySet{}
	edKeys := keySet{} // earlier releases ignore these, and use another key that has the same kid
	var unused []error
	for _, raw := range set.Keys {
		var k webKey
		if k.malformed = json.Unmarshal(raw, &k); k.malformed != nil {
			k.malformed = fmt.Errorf("JWKS of issuer %s: %s", issuer, k.malformed)
		}
		key, err := read(&k)
		var leave unusedKey
		switch {
		case errors.As(err, &leave):
			unused = append(unused, leave.error)
		case err != nil:
			return nil, nil, err
		case k.isEd25519():
			edKeys.add(k.KID, key)
		default:
			keys.add(k.KID, key)
		}
	}
	for kid, key := range edKeys {
		keys.add(kid, key)
	}
	if len(keys) == 0 {
		return nil, unused, fmt.Errorf("JWKS of issuer %s has no keys that verify tokens: %w", issuer, unused[0])
	}
	return keys, unused, nil
}

// forTokens refuses keys that are not meant for signatures.
func (k *webKey) forTokens() error {
	ops, restricted := k.Ops.([]any)
	alg, _ := k.Alg.(string)
	if k.Use != nil && k.Use != "" && k.Use != "sig" || restricted && !slices.Contains(ops, any("verify")) ||
		strings.HasPrefix(alg, "RSA-OAEP") || strings.HasPrefix(alg, "RSA1_5") || strings.HasPrefix(alg, "ECDH-ES") {
		return fmt.Errorf("JWKS kid %s is not for signatures", k.KID)
	}
	return nil
}

// signingKey returns the key in the format of the table.
func (k *webKey) signingKey(issuer string) (key tables.JWTKey, err error) {
	if k.malformed != nil {
		return key, k.malformed
	}
	if k.KID == "" {
		return key, errors.New("Missing kid for JWT signing key") //nolint:staticcheck // shown to members as CCF words it
	}
	spki, err := k.publicKey()
	if err != nil {
		return key, fmt.Errorf("JWKS kid %s: %s", k.KID, err)
	}
	constraint := ""
	if k.Issuer != nil {
		constraint = *k.Issuer
		if !mayConstrain(issuer, constraint) {
			return key, fmt.Errorf("JWKS kid %s with issuer constraint %s fails validation against issuer %s", k.KID, constraint, issuer)
		}
	}
	key = tables.JWTKey{Issuer: issuer, PublicKey: spki, Constraint: constraint}
	// The row of a key for RS256 stays as CCF and earlier releases write it, so that their audits accept it.
	alg, _ := k.Alg.(string)
	if auth.IsRSA(alg) && alg != auth.DefaultRSA {
		key.Alg = alg
	}
	return key, nil
}

// putKeySet replaces the keys of an issuer. It does not write unchanged rows, and keeps the
// keys of other issuers with the same key ID (CCF: src/node/rpc/jwt_management.h).
func putKeySet(tx app.Tx, issuer string, fresh keySet) error {
	err := dropElements(tx, tables.JWTSigningKeys, func(kid string, k tables.JWTKey) bool {
		_, keep := fresh[kid]
		return k.Issuer == issuer && !keep
	})
	if err != nil {
		return err
	}
	for _, kid := range sortedKeys(fresh) {
		if err := putKey(tx, kid, fresh[kid]); err != nil {
			return err
		}
	}
	return nil
}

func putKey(tx app.Tx, kid string, key tables.JWTKey) error {
	keys, _, err := tables.GetJSON[[]tables.JWTKey](tx, tables.JWTSigningKeys, []byte(kid))
	if err != nil {
		return err
	}
	i := slices.IndexFunc(keys, func(k tables.JWTKey) bool { return k.Issuer == key.Issuer })
	switch {
	case i < 0:
		keys = append(keys, key)
	case keys[i].Alg == key.Alg && keys[i].Constraint == key.Constraint && bytes.Equal(keys[i].PublicKey, key.PublicKey):
		return nil
	default:
		keys[i] = key
	}
	return tables.PutJSON(tx, tables.JWTSigningKeys, []byte(kid), keys)
}

// removeSigningKeys removes all keys of an issuer, also from the tables of older services.
func removeSigningKeys(tx app.Tx, issuer string) error {
	err := dropElements(tx, tables.JWTSigningKeys, func(_ string, k tables.JWTKey) bool { return k.Issuer == issuer })
	if err != nil {
		return err
	}
	err = dropElements(tx, tables.JWTSigningCerts, func(_ string, c tables.JWTCert) bool { return c.Issuer == issuer })
	if err != nil {
		return err
	}
	var kids [][]byte
	tx.ForEach(tables.JWTSigningKeyIssuer, func(kid, value []byte) bool {
		if string(value) == issuer {
			kids = append(kids, kid)
		}
		return true
	})
	for _, kid := range kids {
		tx.Delete(tables.JWTSigningKeyV1, kid)
		tx.Delete(tables.JWTSigningKeyIssuer, kid)
	}
	return nil
}

// dropElements removes elements from a table of lists. It also removes rows that become
// empty.
func dropElements[T any](tx app.Tx, table string, drop func(kid string, v T) bool) error {
	changed := map[string][]T{}
	err := tables.EachJSON(tx, table, func(kid string, list []T) bool {
		left := slices.DeleteFunc(slices.Clone(list), func(v T) bool { return drop(kid, v) })
		if len(left) < len(list) {
			changed[kid] = left
		}
		return true
	})
	if err != nil {
		return err
	}
	for _, kid := range sortedKeys(changed) {
		if len(changed[kid]) == 0 {
			tx.Delete(table, []byte(kid))
		} else if err := tables.PutJSON(tx, table, []byte(kid), changed[kid]); err != nil {
			return err
		}
	}
	return nil
}

// mayConstrain reports whether an issuer may publish a key for the tokens of constraint.
// The host of constraint must be the issuer's own host or a parent domain, so that an
// issuer cannot sign for others. There is an exception for the servers of Microsoft Entra,
// which publish keys for issuers on other hosts of the same cloud.
func mayConstrain(issuer, constraint string) bool {
	host := func(s string) string {
		u, err := url.Parse(s)
		if err != nil {
			return ""
		}
		return u.Hostname()
	}
	from, want := host(issuer), host(constraint)
	return want != "" && (from == want || strings.HasSuffix(from, "."+want) || auth.EntraSigns(from, want))
}

// publicKey returns the DER SPKI of the key. It uses n and e, or else the point of a curve, or else the
// first certificate.
func (k *webKey) publicKey() ([]byte, error) {
	switch {
	case k.N != "" && k.E != "":
		return k.rsaKey()
	case k.X != "" && k.Y != "" && k.Crv != "":
		return k.ecKey()
	case k.isEd25519():
		x, err := base64URL(k.X)
		if err != nil || len(x) != ed25519.PublicKeySize {
			return nil, fmt.Errorf("x must have %d bytes in base64url", ed25519.PublicKeySize)
		}
		return x509.MarshalPKIXPublicKey(ed25519.PublicKey(x))
	case len(k.X5C) > 0:
		der, err := base64.StdEncoding.DecodeString(k.X5C[0])
		if err != nil {
			return nil, fmt.Errorf("x5c: %s", err)
		}
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("x5c: %s", err)
		}
		return cert.RawSubjectPublicKeyInfo, nil
	default:
		return nil, errors.New("it has neither an RSA, EC or Ed25519 public key nor x5c")
	}
}

func (k *webKey) isEd25519() bool { return k.KTY == "OKP" && k.Crv == "Ed25519" && !k.ignoresEd25519 }

func (k *webKey) rsaKey() ([]byte, error) {
	n, err := base64URL(k.N)
	if err != nil {
		return nil, fmt.Errorf("n: %s", err)
	}
	e, err := base64URL(k.E)
	if err != nil {
		return nil, fmt.Errorf("e: %s", err)
	}
	modulus, exponent := new(big.Int).SetBytes(n), new(big.Int).SetBytes(e)
	if bits := modulus.BitLen(); bits < 1024 || bits > 16384 {
		return nil, fmt.Errorf("n has %d bits, want 1024 to 16384", bits)
	}
	if exponent.BitLen() > 31 || exponent.Bit(0) == 0 || exponent.Cmp(big.NewInt(3)) < 0 {
		return nil, errors.New("e must be odd, at least 3 and less than 2^31")
	}
	return x509.MarshalPKIXPublicKey(&rsa.PublicKey{N: modulus, E: int(exponent.Int64())})
}

func (k *webKey) ecKey() ([]byte, error) {
	curve, ok := map[string]elliptic.Curve{"P-256": elliptic.P256(), "P-384": elliptic.P384(), "P-521": elliptic.P521()}[k.Crv]
	if !ok {
		return nil, fmt.Errorf("unknown curve %q", k.Crv)
	}
	size := (curve.Params().BitSize + 7) / 8
	point := make([]byte, 1+2*size)
	point[0] = 4 // uncompressed (SEC 1 §2.3.3)
	for i, text := range []string{k.X, k.Y} {
		b, err := base64URL(text)
		if err != nil {
			return nil, fmt.Errorf("x or y: %s", err)
		}
		if len(b) > size {
			return nil, fmt.Errorf("x or y has %d bytes, want %d", len(b), size)
		}
		copy(point[1+(i+1)*size-len(b):], b)
	}
	pub, err := ecdsa.ParseUncompressedPublicKey(curve, point)
	if err != nil {
		return nil, err
	}
	return x509.MarshalPKIXPublicKey(pub)
}

// eitherAlphabet converts base64 to base64url.
var eitherAlphabet = strings.NewReplacer("+", "-", "/", "_")

// base64URL decodes base64 and base64url, with or without padding. JWKS use all these
// forms, and CCF accepts them (CCF: src/crypto/base64.cpp).
func base64URL(s string) ([]byte, error) {
	return base64.RawURLEncoding.DecodeString(eitherAlphabet.Replace(strings.TrimRight(s, "=")))
}
