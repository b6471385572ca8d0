package portal

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"strconv"
	"time"

	"synod/internal/base/redact"
	"synod/internal/managed/azure"
	"synod/internal/managed/model"
)

// Challenges.
const (
	// challengeLife is how long a challenge may be answered.
	challengeLife = 5 * time.Minute
	// spentMax bounds the challenges that are remembered as answered.
	spentMax = 10_000
	// challengeUse separates challenges from the cookies that the same key seals.
	challengeUse = "challenge"
)

type newChallenge struct {
	Challenge string `json:"challenge"`
}

// challenge responds with a text that a member's key signs to sign in. The text seals its time, so
// that only answered ones need memory.
func (p *Portal) challenge(w http.ResponseWriter, _ *http.Request) (*newChallenge, error) {
	if p.c.ProxyOrigin != "" {
		w.Header().Set(headerProxied, "true")
	}
	return &newChallenge{p.sealed(challengeUse, p.c.Now().Add(challengeLife))}, nil
}

// spend reports whether a challenge is of this server, still valid, and responded for the first time.
func (p *Portal) spend(challenge string) bool {
	var until time.Time
	if !p.unseal(challengeUse, challenge, &until) {
		return false
	}
	now := p.c.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.spent, func(_ string, end time.Time) bool { return now.After(end) })
	if _, used := p.spent[challenge]; used || now.After(until) || len(p.spent) >= spentMax {
		return false
	}
	p.spent[challenge] = until
	return true
}

// keyHolder identifies a user by a member's key, which first accepts an invitation if there is one.
// It also returns the key's newest invitation, which may be zero.
func (p *Portal) keyHolder(r *http.Request, in *credentials) (who azure.Principal, i model.Invitation, err error) {
	key, err := p.provenKey(r, in.Member)
	if err != nil {
		return who, i, err
	}
	who = key.Principal()
	if in.Invitation != "" {
		i, err = p.acceptFor(r.Context(), in.Invitation, in.Name, key, who.Name)
		return who, i, err
	}
	if err := p.checkHasRole(r.Context(), who); err != nil {
		return who, i, err
	}
	i, err = p.c.Store.InvitationOf(r.Context(), key.MemberID)
	if errors.Is(err, model.ErrNotFound) {
		err = nil
	}
	return who, i, err
}

func (p *Portal) checkHasRole(ctx context.Context, who azure.Principal) error {
	known, err := p.c.ARM.HasRole(ctx, who)
	if err != nil || known {
		return err
	}
	return &problem{http.StatusForbidden, "KeyWithoutRole", "This key has no role on the managed service. If it was replaced, sign in with the new key. Otherwise, ask a member of your network for an invitation."}
}

// acceptFor accepts an invitation for a key, and records in the audit log who has done that.
func (p *Portal) acceptFor(ctx context.Context, secret, name string, key azure.Key, by string) (model.Invitation, error) {
	i, err := p.c.ARM.Accept(ctx, secret, name, key)
	result := strconv.Itoa(http.StatusOK)
	refused := azure.ErrorOf(err)
	if refused != nil {
		result = strconv.Itoa(refused.Status) + " " + refused.Code
	}
	if i.Network != "" && (err == nil || refused != nil) {
		p.c.ARM.RecordResult(ctx, http.StatusOK, model.AuditEntry{
			Principal: by, Action: model.NetworkType + "/invitations/accept/action", Target: i.Network, Result: result, RequestID: requestID(),
		})
	}
	return i, err
}

type publicAcceptance struct {
	redact.Struct

	Invitation    string `json:"invitation"`              // the secret
	Certificate   string `json:"certificate"`             // PEM
	EncryptionKey string `json:"encryptionKey,omitempty"` // PEM
}

// acceptPublicKeys accepts an invitation for a key that no browser has, and gives no session. Certificates are
// public, so it refuses a key that has a role: the invitation would rename its holder, and its withdrawal sign them out.
func (p *Portal) acceptPublicKeys(w http.ResponseWriter, r *http.Request) error {
	var in publicAcceptance
	if err := decode(w, r, signInMax, &in); err != nil {
		return invalidBody(err, "Invalid request body. Send a JSON object with the secret of an invitation and a certificate.")
	}
	err := p.guarded(r, func() error {
		if _, _, err := p.c.ARM.InvitedBy(r.Context(), in.Invitation); err != nil {
			return err
		}
		key, err := azure.ReadKey(in.Certificate, in.EncryptionKey)
		if err != nil {
			return err
		}
		known, err := p.c.ARM.HasRole(r.Context(), key.Principal())
		if err != nil {
			return err
		}
		if known {
			return &problem{http.StatusConflict, "KeyInUse", "This key has a role on the managed service already, so it must sign to accept. Use the command line."}
		}
		_, err = p.acceptFor(r.Context(), in.Invitation, "", key, "holder of the link")
		return err
	})
	if err == nil {
		w.WriteHeader(http.StatusNoContent)
	}
	return err
}

type acceptance struct {
	redact.Struct

	Invitation string         `json:"invitation"` // the secret
	Member     azure.KeyProof `json:"member"`
}

// accept lets a key accept an invitation while the user keeps the present session, as a founder does.
func (p *Portal) accept(w http.ResponseWriter, r *http.Request) error {
	var in acceptance
	if err := decode(w, r, signInMax, &in); err != nil || in.Invitation == "" {
		return invalidBody(err, "Invalid request body. Send a JSON object with the secret of an invitation and a member's signature.")
	}
	err := p.guarded(r, func() error {
		_, _, err := p.keyHolder(r, &credentials{Member: &in.Member, Invitation: in.Invitation})
		return err
	})
	if err == nil {
		w.WriteHeader(http.StatusNoContent)
	}
	return err
}
