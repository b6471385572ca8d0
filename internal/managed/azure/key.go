package azure

import (
	"context"
	"crypto/ecdsa"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"errors"
	"math/big"
	"net/http"
	"net/netip"
	"strings"

	"synod/internal/crypto/identity"
	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// KeyProof shows that a browser has a member's key. The signature is by the key of the certificate,
// over Text, as r and s. Governance messages are CBOR, so no signature counts for both.
type KeyProof struct {
	Certificate   string `json:"certificate"`   // PEM
	EncryptionKey string `json:"encryptionKey"` // PEM, or "": the key for recovery shares
	Origin        string `json:"origin"`        // of the page that signed
	Challenge     string `json:"challenge"`
	Signature     []byte `json:"signature"`
}

// Text is the signed text.
func (p KeyProof) Text() string {
	return strings.Join([]string{"Sign in to the managed service", p.Origin, p.Challenge, hex.EncodeToString(digest(p.EncryptionKey))}, "\n")
}

func digest(text string) []byte {
	sum := sha256.Sum256([]byte(text))
	return sum[:]
}

// Key is a member's key that a KeyProof has shown.
type Key struct {
	MemberID      string
	Certificate   string // PEM
	EncryptionKey string // PEM, or ""
}

// Principal returns the principal that signs in with the key.
func (k Key) Principal() Principal {
	return Principal{Name: model.KeyPrincipal(k.MemberID), Kind: "User", Via: "a member's key"}
}

// Check verifies the proof, except its origin and challenge.
func (p KeyProof) Check() (Key, error) {
	var f api.Faults
	m := checkMember(api.Member{Certificate: p.Certificate, EncryptionKey: p.EncryptionKey}, "member", &f)
	if err := f.Err(); err != nil {
		return Key{}, err
	}
	cert, err := identity.ParseCertPEM([]byte(m.Certificate))
	if err != nil {
		return Key{}, err
	}
	pub := cert.PublicKey.(*ecdsa.PublicKey) //nolint:errcheck // checkMember allows no other
	size := (pub.Curve.Params().BitSize + 7) / 8
	var sum []byte
	switch size {
	case 32:
		sum = digest(p.Text())
	case 48:
		d := sha512.Sum384([]byte(p.Text()))
		sum = d[:]
	default:
		d := sha512.Sum512([]byte(p.Text()))
		sum = d[:]
	}
	if len(p.Signature) != 2*size || !ecdsa.Verify(pub, sum, new(big.Int).SetBytes(p.Signature[:size]), new(big.Int).SetBytes(p.Signature[size:])) {
		return Key{}, errorf(http.StatusUnauthorized, CodeInvalidToken, "signature", "The signature does not match the certificate. Sign in again.")
	}
	return Key{MemberID: string(identity.MemberIDOf(cert.Raw)), Certificate: m.Certificate, EncryptionKey: m.EncryptionKey}, nil
}

// HasRole reports whether a principal has any role. Without one, signing in would be of no use.
func (s *Server) HasRole(ctx context.Context, p Principal) (bool, error) {
	roles, err := s.rolesOf(ctx, p)
	return len(roles) > 0, err
}

type principalKey struct{}

// As returns a context for requests of a principal whom the caller, the portal, has authenticated.
func As(ctx context.Context, p Principal) context.Context {
	return context.WithValue(ctx, principalKey{}, p)
}

// CheckGuesses returns an *Error with status 429 if requests from the same address have shown too
// many wrong credentials in a short time.
func (s *Server) CheckGuesses(r *http.Request) error {
	if s.guesses.wait(addressOf(r)) == 0 {
		return nil
	}
	return errorf(http.StatusTooManyRequests, CodeTooManyRequests, "", "Too many failed attempts from your address. Wait a minute, then try again.")
}

// CountGuess counts a request that has shown wrong credentials.
func (s *Server) CountGuess(r *http.Request) { s.guesses.allow(addressOf(r)) }

// addressOf returns the source of a request. With IPv6 that is its network: a machine can use any
// address in it.
func addressOf(r *http.Request) string {
	at, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return r.RemoteAddr
	}
	if ip := at.Addr().Unmap(); ip.Is4() {
		return ip.String()
	}
	return netip.PrefixFrom(at.Addr(), 64).Masked().String()
}

// InvitedBy returns the invitation with a secret. If it cannot be accepted, the *Error says why, and
// what to do next.
func (s *Server) InvitedBy(ctx context.Context, secret string) (model.Invitation, model.Network, error) {
	i, err := s.Store.InvitationWith(ctx, sha256.Sum256([]byte(secret)))
	if errors.Is(err, model.ErrNotFound) {
		return i, model.Network{}, errorf(http.StatusNotFound, CodeInvitationNotFound, "", "No invitation has this link. Check that you have copied all of it. Old invitations are deleted.")
	}
	if err != nil {
		return i, model.Network{}, err
	}
	if err := spent(i); err != nil {
		return i, model.Network{}, err
	}
	n, err := s.Store.NetworkNamed(ctx, i.Network[strings.LastIndexByte(i.Network, '/')+1:])
	// The name may belong to a later network, for which nobody has invited anybody.
	if errors.Is(err, model.ErrNotFound) || err == nil && (n.Desired.Deleted || !strings.EqualFold(n.ID.ResourceID(), i.Network) || n.CreatedAt.After(i.CreatedAt)) {
		return i, n, errorf(http.StatusGone, CodeInvitationWithdrawn, "", "The network of this invitation was deleted.")
	}
	return i, n, err
}

// spent returns an *Error if an invitation is not open.
func spent(i model.Invitation) error {
	switch i.State {
	case model.InvitationAccepted:
		return errorf(http.StatusGone, CodeInvitationAccepted, "", "This invitation was already accepted. A link works once.")
	case model.InvitationExpired:
		return errorf(http.StatusGone, CodeInvitationExpired, "", "This invitation has expired.")
	case model.InvitationWithdrawn:
		if i.Orphaned {
			return errorf(http.StatusGone, CodeInvitationEnded, "", "The person who invited you can no longer invite to this network. Ask another owner of the network for a new link.")
		}
		return errorf(http.StatusGone, CodeInvitationWithdrawn, "", "This invitation was withdrawn.")
	}
	return nil
}

// Accept accepts the invitation with a secret for a key. It returns the errors of InvitedBy.
func (s *Server) Accept(ctx context.Context, secret string, k Key) (model.Invitation, error) {
	i, _, err := s.InvitedBy(ctx, secret)
	if err != nil {
		return i, err
	}
	if i.Recovery && k.EncryptionKey == "" {
		return i, errorf(http.StatusBadRequest, model.CodeInvalidContent, "member.encryptionKey", "The invitation is for a member with a recovery share. Send an encryption key too.")
	}
	if i, err = s.Store.AcceptInvitation(ctx, sha256.Sum256([]byte(secret)), k.MemberID, k.Certificate, k.EncryptionKey); errors.Is(err, model.ErrInvitationSpent) {
		return i, spent(i)
	}
	return i, err
}
