package portal

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"net/http"
	"path"
	"time"

	"synod/internal/base/redact"
	"synod/internal/managed/azure"
)

// A key in an HSM cannot sign in a browser. So it signs on the command line, and gets a one-time code.

// KeyCode signs in as the holder of a member's key, once and for ten minutes.
type KeyCode struct {
	redact.Struct

	Code     string `json:"code"`
	Name     string `json:"name"`     // of the key's invitation
	Recovery bool   `json:"recovery"` // that invitation is for a member with a share

	// These two are of the network whose invitation the key has just accepted.
	Network string `json:"network,omitempty"` // its name
	AppURI  string `json:"appUri,omitempty"`
}

// waitingCode is a KeyCode that nobody has used yet.
type waitingCode struct {
	digest [sha256.Size]byte
	until  time.Time
	who    azure.Principal
	name   string
}

// makeKeyCode replaces the key's earlier code, so that no key can crowd out the codes of others.
func (p *Portal) makeKeyCode(w http.ResponseWriter, r *http.Request) (*KeyCode, error) {
	var in acceptance
	if err := decode(w, r, signInMax, &in); err != nil {
		return nil, invalidBody(err, "Invalid request body. Send a JSON object with a member's signature.")
	}
	var made *KeyCode
	err := p.guarded(r, func() error {
		who, i, err := p.keyHolder(r, &credentials{Member: &in.Member, Invitation: in.Invitation})
		if err != nil {
			return err
		}
		made = &KeyCode{Code: rand.Text(), Name: i.Name, Recovery: i.Recovery}
		if in.Invitation != "" {
			made.Network = path.Base(i.Network)
			n, _ := p.c.Store.NetworkNamed(r.Context(), made.Network) //nolint:errcheck // the link is spent, and a member can tell the address
			made.AppURI = n.Status.AppURI
		}
		p.keyCodes.Store(who.Name, &waitingCode{sha256.Sum256([]byte(made.Code)), p.c.Now().Add(codeLife), who, i.Name})
		return nil
	})
	return made, err
}

// redeemKeyCode returns the user of a KeyCode.
func (p *Portal) redeemKeyCode(ctx context.Context, code string) (who azure.Principal, name string, err error) {
	digest := sha256.Sum256([]byte(code))
	for principal, value := range p.keyCodes.Range {
		waiting, ok := value.(*waitingCode)
		if !ok || waiting.digest != digest {
			continue
		}
		isFirstUse := p.keyCodes.CompareAndDelete(principal, waiting)
		if isFirstUse && p.c.Now().Before(waiting.until) {
			return waiting.who, waiting.name, p.checkHasRole(ctx, waiting.who) // the key may have been replaced since
		}
	}
	return who, "", &problem{http.StatusUnauthorized, "CodeSpent", "This sign-in address was already used, or is older than ten minutes. Print a new one: synod portal"}
}
