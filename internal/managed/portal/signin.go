package portal

import (
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"synod/internal/base/redact"
	"synod/internal/managed/azure"
	"synod/internal/managed/model"
)

const (
	// attemptLife is how long a user may take at the issuer.
	attemptLife = 15 * time.Minute
	// attemptUse separates attempts from the cookies that the same key seals.
	attemptUse = "attempt"
	// signInPage is the page to which the issuer sends browsers back.
	signInPage = "sign-in"
)

type ways struct {
	Issuer      string `json:"issuer,omitempty"`      // name
	Portal      string `json:"portal,omitempty"`      // the address to which the issuer returns
	Certificate string `json:"certificate,omitempty"` // owner of the browser's client certificate
}

// ways responds with the ways to sign in that depend on the server and the browser.
func (p *Portal) ways(_ http.ResponseWriter, r *http.Request) (*ways, error) {
	var out ways
	if out.Issuer = p.c.ARM.IssuerName(); out.Issuer != "" {
		out.Portal = p.c.URL
	}
	if who, _, err := p.c.ARM.Certificate(r); err == nil {
		out.Certificate = strings.TrimPrefix(who.Name, "cert:")
	}
	return &out, nil
}

// attempt is an azure.Attempt with its end.
type attempt struct {
	redact.Struct

	azure.Attempt
	Until time.Time `json:"u"`
}

// returned is what a page brings back from the issuer, with the attempt that it kept.
type returned struct {
	redact.Struct

	Code    string `json:"code"`
	State   string `json:"state"`
	Attempt string `json:"attempt"`
}

type newAttempt struct {
	Address string `json:"address"`
	Attempt string `json:"attempt"`
}

// attempt begins to sign in at the issuer. The page keeps the sealed attempt in its tab: a link of
// somebody else, with a code of their own, finds none there.
func (p *Portal) attempt(_ http.ResponseWriter, r *http.Request) (*newAttempt, error) {
	a := attempt{
		Attempt: azure.Attempt{State: rand.Text(), Nonce: rand.Text(), Verifier: rand.Text() + rand.Text(), Redirect: p.c.URL + signInPage},
		Until:   p.c.Now().Add(attemptLife),
	}
	a.Another = r.URL.Query().Get("account") == "another"
	to, err := p.c.ARM.SignInAddress(r.Context(), a.Attempt)
	if err != nil {
		return nil, err
	}
	return &newAttempt{Address: to, Attempt: p.sealed(attemptUse, a)}, nil
}

// returned identifies a user whom the issuer has sent back.
func (p *Portal) returned(r *http.Request, in *returned) (who azure.Principal, name string, err error) {
	late := &problem{http.StatusUnauthorized, "AttemptExpired", "This sign-in was begun in another tab, or more than 15 minutes ago. Try again."}
	var a attempt
	if !p.unseal(attemptUse, in.Attempt, &a) || p.c.Now().After(a.Until) || subtle.ConstantTimeCompare([]byte(a.State), []byte(in.State)) != 1 {
		return who, "", late
	}
	return p.c.ARM.Returned(r.Context(), a.Attempt, in.Code)
}

type listedSession struct {
	model.Session
	Current bool `json:"current,omitempty"`
}

type sessionList struct {
	Sessions []listedSession `json:"sessions"`
}

// sessions lists the user's sessions. For an owner of everything it lists those of all users.
func (p *Portal) sessions(_ http.ResponseWriter, r *http.Request) (*sessionList, error) {
	s := sessionIn(r.Context())
	of := s.who.Name
	if p.allow(r.Context(), model.Grant, actionSessions, "/") == nil {
		of = ""
	}
	all, err := p.c.Store.Sessions(r.Context(), of)
	if err != nil {
		return nil, err
	}
	out := []listedSession{}
	for _, one := range all {
		one.Others = nil
		out = append(out, listedSession{one, one.ID == s.ID})
	}
	return &sessionList{out}, nil
}

const actionSessions = model.ProviderName + "/sessions/delete"

// endSession ends a session of the user's own, or any for an owner of everything.
func (p *Portal) endSession(w http.ResponseWriter, r *http.Request) error {
	s, id := sessionIn(r.Context()), r.PathValue("id")
	own, err := p.c.Store.Sessions(r.Context(), s.who.Name)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(own, func(one model.Session) bool { return one.ID == id }) {
		if err := p.allow(r.Context(), model.Grant, actionSessions, "/"); err != nil {
			return err
		}
	}
	if err := p.c.Store.EndSession(r.Context(), id); errors.Is(err, model.ErrNotFound) {
		return &problem{http.StatusNotFound, "SessionNotFound", "This session has ended already."}
	} else if err != nil {
		return err
	}
	p.c.ARM.RecordResult(r.Context(), http.StatusNoContent, model.AuditEntry{
		Principal: s.who.Name, Action: actionSessions, Target: "/", Result: strconv.Itoa(http.StatusNoContent), RequestID: s.request,
	})
	w.WriteHeader(http.StatusNoContent)
	return nil
}
