package azure

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"net/netip"
	"strings"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
	"synod/internal/member/replacement"
)

// KeyProof shows that somebody has a member's key. The signature is by the key of the certificate,
// over Text, as replacement.SignText makes it.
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

// Key has a member's public keys.
type Key struct {
	MemberID      string
	Certificate   string // PEM
	EncryptionKey string // PEM, or ""
}

// Principal returns the principal that signs in with the key.
func (k Key) Principal() Principal {
	return Principal{Name: model.KeyPrincipal(k.MemberID), Kind: "User", Via: "a member's key"}
}

// ReadKey checks the form of a member's public keys. It does not show that anybody holds them.
func ReadKey(certificate, encryptionKey string) (Key, error) {
	var f api.Faults
	m := checkMember(api.Member{Certificate: certificate, EncryptionKey: encryptionKey}, "member", &f)
	if err := f.Err(); err != nil {
		return Key{}, err
	}
	keys := replacement.Keys{Certificate: m.Certificate}
	return Key{MemberID: string(keys.ID()), Certificate: m.Certificate, EncryptionKey: m.EncryptionKey}, nil
}

// Check verifies the proof, except its origin and challenge.
func (p KeyProof) Check() (Key, error) {
	key, err := ReadKey(p.Certificate, p.EncryptionKey)
	if err != nil {
		return Key{}, err
	}
	if !(replacement.Keys{Certificate: key.Certificate}).Signed(p.Text(), p.Signature) {
		return Key{}, errorf(http.StatusUnauthorized, CodeInvalidToken, "signature", "The signature does not match the certificate. Sign in again.")
	}
	return key, nil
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
	if errors.Is(err, model.ErrNotFound) || err == nil && (n.Desired.Deleted || !i.IsFor(n)) {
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
			return errorf(http.StatusGone, CodeInvitationEnded, "", "The person who invited you can no longer invite to this network. Ask a member or an owner of the network for a new link.")
		}
		return errorf(http.StatusGone, CodeInvitationWithdrawn, "", "This invitation was withdrawn.")
	}
	return nil
}

// Accept accepts the invitation with a secret for a key. name replaces the invited name, unless it is "".
// Accept returns the errors of InvitedBy.
func (s *Server) Accept(ctx context.Context, secret, name string, k Key) (model.Invitation, error) {
	i, n, err := s.InvitedBy(ctx, secret)
	if err != nil {
		return i, err
	}
	if i.Replaces != "" && (k.MemberID == i.Replaces || s.isMember(n, k.MemberID)) {
		return i, errorf(http.StatusBadRequest, model.CodeInvalidContent, "member.certificate", "This key is a member already. A replacement needs a new key.")
	}
	if i.Recovery && k.EncryptionKey == "" {
		return i, errorf(http.StatusBadRequest, model.CodeInvalidContent, "member.encryptionKey", "The invitation is for a member with a recovery share. Send an encryption key too.")
	}
	i, err = s.Store.AcceptInvitation(ctx, sha256.Sum256([]byte(secret)), name, k.MemberID, k.Certificate, k.EncryptionKey)
	if errors.Is(err, model.ErrInvitationSpent) {
		return i, spent(i)
	}
	return i, err
}
