package portal

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"synod/internal/base/redact"
	"synod/internal/managed/azure"
	"synod/internal/managed/model"
)

// Sessions.
const (
	// sessionLife is how long a session lasts after signing in.
	sessionLife = 12 * time.Hour
	// codeLife is how long a one-time code may be used.
	codeLife = 10 * time.Minute
	// codesMax bounds the one-time codes that wait.
	codesMax = 64
	// tokenMax bounds a bearer token, in bytes: it has to fit into a cookie.
	tokenMax = 2800
	// cookieName has the prefix with which browsers hold the cookie to this host.
	cookieName = "__Host-synod"
	// keyMin and keyMax bound the key that a page gives its session, in bytes.
	keyMin = 16
	keyMax = 128
)

// headerKey has the session's key. Browsers give a cookie to every port of its host,
// such as to networks' applications, and the key to the portal's pages only: a cookie
// that somebody got there is worth nothing. The key is never in an address: see ticket.go.
const headerKey = "X-Synod-Session"

// session is what a cookie seals. The store has the rest.
type session struct {
	redact.Struct

	ID    string    `json:"i"`
	Token string    `json:"t,omitempty"` // with which the user signed in: the store never has it
	Until time.Time `json:"u"`
	Key   string    `json:"k,omitempty"` // "" if the caller has given none

	who     azure.Principal // as of now
	stored  model.Session
	request string // the ID of the request that showed it
}

type sessionKey struct{}

// NewCode makes a one-time code, which signs in as the bearer of Config.Token,
// once and for ten minutes. It belongs into the fragment of the portal's address.
// It is empty if there is no token.
func (p *Portal) NewCode() string {
	if p.c.Token == "" {
		return ""
	}
	code := rand.Text()
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.c.Now()
	for d, until := range p.codes {
		if now.After(until) || len(p.codes) >= codesMax {
			delete(p.codes, d)
		}
	}
	p.codes[sha256.Sum256([]byte(code))] = now.Add(codeLife)
	return code
}

type signInCode struct {
	redact.Struct

	Code string `json:"code"`
}

// makeCode gives the bearer of Config.Token a one-time code.
func (p *Portal) makeCode(_ http.ResponseWriter, r *http.Request) (*signInCode, error) {
	token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if !ok || p.c.Token == "" || subtle.ConstantTimeCompare([]byte(token), []byte(p.c.Token)) != 1 {
		return nil, &problem{http.StatusUnauthorized, "TokenRefused", "Token rejected. A sign-in code needs the administrator's token: the file token in the server's data directory."}
	}
	return &signInCode{Code: p.NewCode()}, nil
}

func (p *Portal) redeem(code string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	d := sha256.Sum256([]byte(code))
	until, ok := p.codes[d]
	delete(p.codes, d)
	return ok && p.c.Now().Before(until)
}

// signInMax bounds the body of a request to sign in, in bytes.
const signInMax = 32 << 10

// credentials are what a page signs in with: one of the ways.
type credentials struct {
	redact.Struct

	Code        string          `json:"code,omitempty"`        // one-time code
	Token       string          `json:"token,omitempty"`       // bearer token
	Member      *azure.KeyProof `json:"member,omitempty"`      // a member's key
	Invitation  string          `json:"invitation,omitempty"`  // the secret of an invitation, which the member's key accepts
	Name        string          `json:"name,omitempty"`        // with an invitation: the name under which the invitee joins
	Returned    *returned       `json:"returned,omitempty"`    // from the issuer
	Certificate bool            `json:"certificate,omitempty"` // the client certificate of the request
	Key         string          `json:"key,omitempty"`         // the session's key
}

var errTokenRefused = &problem{http.StatusUnauthorized, "TokenRefused", "The managed service does not accept this token. Check that it is complete and has not expired."}

// signIn exchanges credentials for a session.
func (p *Portal) signIn(w http.ResponseWriter, r *http.Request) (*sessionView, error) {
	var in credentials
	err := decode(w, r, signInMax, &in)
	if _, large := errors.AsType[*http.MaxBytesError](err); large || len(in.Token) > tokenMax {
		return nil, &problem{http.StatusRequestEntityTooLarge, "TooLarge", fmt.Sprintf("Token too long: the limit is %d bytes. Ask its issuer for a token with fewer claims.", tokenMax)}
	}
	if err != nil {
		return nil, invalidBody(err, "Invalid request body. Send a JSON object with a code or a token.")
	}
	if n := len(in.Key); n != 0 && (n < keyMin || n > keyMax) {
		return nil, &problem{http.StatusBadRequest, "InvalidInput", fmt.Sprintf("Invalid session key: %d characters. Use %d to %d.", n, keyMin, keyMax)}
	}
	s := session{ID: rand.Text(), Until: p.c.Now().Add(sessionLife).UTC(), Key: in.Key}
	err = p.guarded(r, func() error {
		s.who, s.stored.Name, err = p.identify(r, &in, &s)
		return err
	})
	if err == nil {
		s.stored = model.Session{
			ID: s.ID, Principal: s.who.Name, Others: s.who.Others, Kind: s.who.Kind, Via: s.who.Via, Name: s.stored.Name,
			Browser: browserOf(r), CreatedAt: p.c.Now().UTC(), ExpiresAt: s.Until,
		}
		err = p.c.Store.AddSession(r.Context(), s.stored)
	}
	if err != nil {
		return nil, err
	}
	http.SetCookie(w, p.cookie(p.sealed(cookieName, s), s.Until))
	return new(p.sessionView(s)), nil
}

// guarded runs a check of credentials that a request without a session shows. It limits the
// failures of one address.
func (p *Portal) guarded(r *http.Request, check func() error) error {
	if err := p.c.ARM.CheckGuesses(r); err != nil {
		return err
	}
	err := check()
	var own *problem
	refused := azure.ErrorOf(err)
	if errors.As(err, &own) && own.status < http.StatusInternalServerError || refused != nil && refused.Status < http.StatusInternalServerError {
		p.c.ARM.CountGuess(r)
	}
	return err
}

// identify returns the user with these credentials, and the name by which people know the user, if
// there is one.
func (p *Portal) identify(r *http.Request, in *credentials, s *session) (who azure.Principal, name string, err error) {
	switch {
	case in.Member != nil:
		who, i, err := p.keyHolder(r, in)
		return who, i.Name, err
	case in.Returned != nil:
		return p.returned(r, in.Returned)
	case in.Certificate:
		who, until, err := p.c.ARM.Certificate(r)
		if until.Before(s.Until) {
			s.Until = until.UTC()
		}
		return who, "", err
	case in.Code != "":
		if !p.redeem(in.Code) {
			return p.redeemKeyCode(r.Context(), in.Code)
		}
		s.Token = p.c.Token
	default:
		s.Token = in.Token
	}
	if who, err = p.c.ARM.Token(r.Context(), s.Token); err != nil || len(s.Token) > tokenMax {
		return who, "", errTokenRefused
	}
	return who, "", nil
}

// browserMax bounds what the store has of a browser's name, in bytes.
const browserMax = 300

func browserOf(r *http.Request) string {
	name := r.UserAgent()
	return strings.ToValidUTF8(name[:min(len(name), browserMax)], "")
}

// signOut ends the session, also for who has kept a copy of its cookie.
func (p *Portal) signOut(w http.ResponseWriter, r *http.Request) error {
	if s, err := p.opened(r); err == nil {
		if err := p.c.Store.EndSession(context.WithoutCancel(r.Context()), s.ID); err != nil && !errors.Is(err, model.ErrNotFound) {
			p.c.Logger.ErrorContext(r.Context(), "failed to end session", "error", err)
			return &problem{http.StatusInternalServerError, "StillSignedIn", "Cannot end the session: it is still valid. Try again. The log of the managed service has the cause."}
		}
	}
	http.SetCookie(w, p.cookie("", time.Unix(0, 0)))
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func (p *Portal) cookie(value string, until time.Time) *http.Cookie {
	return &http.Cookie{Name: cookieName, Value: value, Path: "/", Expires: until, Secure: true, HttpOnly: true, SameSite: http.SameSiteStrictMode}
}

// opened is the session that a request's cookie seals, if its time is not over.
func (p *Portal) opened(r *http.Request) (session, error) {
	cookie, err := r.Cookie(cookieName)
	if err != nil {
		return session{}, errSignIn
	}
	var s session
	if !p.unseal(cookieName, cookie.Value, &s) || !p.c.Now().Before(s.Until) {
		return session{}, errSignIn
	}
	// Also a page with a key is no page of a session without one: an application at another
	// port can give a browser the cookie of a session of its own.
	if subtle.ConstantTimeCompare([]byte(r.Header.Get(headerKey)), []byte(s.Key)) != 1 && !p.hasTicket(r, s) {
		return session{}, errSignIn
	}
	return s, nil
}

// sessionOf is the session of a request, if nobody has ended it and its token still
// counts.
func (p *Portal) sessionOf(r *http.Request) (session, error) {
	if p.c.Personal {
		return p.personalSession(r.Context())
	}
	s, err := p.opened(r)
	if err != nil {
		return session{}, err
	}
	return p.current(r.Context(), s)
}

// current returns a session with its user as of now, or errSignIn if it has ended.
func (p *Portal) current(ctx context.Context, s session) (_ session, err error) {
	if p.c.Personal {
		return p.personalSession(ctx)
	}
	if !p.c.Now().Before(s.Until) {
		return session{}, errSignIn
	}
	if s.stored, err = p.c.Store.Session(ctx, s.ID); errors.Is(err, model.ErrNotFound) {
		return session{}, errSignIn
	} else if err != nil {
		return session{}, err
	}
	if s.Token == "" {
		s.who = azure.Principal{Name: s.stored.Principal, Others: s.stored.Others, Kind: s.stored.Kind, Via: s.stored.Via}
		return s, nil
	}
	if s.who, err = p.c.ARM.Token(ctx, s.Token); err != nil {
		return session{}, errSignIn
	}
	return s, nil
}

// allow says whether the session may do something with a network, or with
// everything if scope is "/".
func (p *Portal) allow(ctx context.Context, right model.Right, action, scope string) error {
	return p.c.ARM.Allow(ctx, sessionIn(ctx).who, right, action, scope)
}

// allowRead is allow for what is read. A refusal is in the audit log.
func (p *Portal) allowRead(ctx context.Context, action, scope string) error {
	return p.auditRefusal(ctx, action, scope, p.allow(ctx, model.Read, action, scope))
}

// auditRefusal returns the result of a check, and records it in the audit log if it is a refusal.
func (p *Portal) auditRefusal(ctx context.Context, action, scope string, err error) error {
	if refused := azure.ErrorOf(err); refused != nil {
		s := sessionIn(ctx)
		p.c.ARM.RecordResult(ctx, refused.Status, model.AuditEntry{
			Principal: s.who.Name, Action: action, Target: scope, Result: strconv.Itoa(refused.Status) + " " + refused.Code, RequestID: s.request,
		})
	}
	return err
}

func sessionIn(ctx context.Context) session {
	s, _ := ctx.Value(sessionKey{}).(session)
	return s
}

type sessionView struct {
	Who     string    `json:"who"`
	Name    string    `json:"name,omitempty"`
	Via     string    `json:"via,omitempty"`
	Until   time.Time `json:"until"`
	Version string    `json:"version"`
	Now     time.Time `json:"now"`
	// Personal says that the portal runs without a server.
	Personal bool `json:"personal,omitempty"`
}

func (p *Portal) sessionView(s session) sessionView {
	return sessionView{s.who.Name, s.stored.Name, s.who.Via, s.Until, p.c.Version, p.c.Now().UTC(), p.c.Personal}
}

// session tells a page whether it has a session. Not to have one is no error: it
// is how every visit begins.
func (p *Portal) session(w http.ResponseWriter, r *http.Request) (*sessionView, error) {
	s, err := p.sessionOf(r)
	if err != nil {
		return nil, respond(w, struct{}{})
	}
	return new(p.sessionView(s)), nil
}
