package auth

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/app"
)

// The values of www-authenticate for policies that have one (CCF:
// src/endpoints/authentication/cose_auth.cpp, jwt_auth.cpp).
const (
	challengeCOSE = `COSE-SIGN1 realm="Signed request access"`
	challengeJWT  = `Bearer realm="JWT bearer token access", error="invalid_token"`
)

// refusal is the reason why a policy did not accept a caller.
type refusal struct {
	reason    string
	challenge string // www-authenticate, "" for none
}

// noToken is made once, because callers with a certificate often get it before their own policy.
var noToken = &refusal{reason: "Missing authorization header", challenge: challengeJWT}

func refuse(format string, args ...any) *refusal {
	return &refusal{reason: fmt.Sprintf(format, args...)}
}

// attempt is the authentication of one request.
type attempt struct {
	c     *app.Context
	tx    app.Tx
	cache *Cache
	now   int64 // seconds since the epoch
	early bool  // the body has not arrived yet
}

// Authenticate tries the policies in order and returns the caller that the first
// accepting policy identifies. Without policies the caller is nil.
//
// Errors are *synod.Error. If every policy refuses, the error is 401
// InvalidAuthenticationInfo with one detail for each policy, and the last policy sets
// the www-authenticate header of c. If a policy needs a COSE body and the body is not
// COSE, the error is 400 InvalidInput for members, and 500 InternalError for users.
// cache belongs to the caller's session and must not be
// nil. now is the time for which certificates and tokens must be valid.
func Authenticate(c *app.Context, policies []app.Policy, now time.Time, cache *Cache) (*app.Caller, error) {
	if len(policies) == 0 {
		return nil, nil
	}
	return authenticate(&attempt{c: c, tx: c.Tx(), cache: cache, now: now.Unix()}, policies)
}

// Refuses returns the error of Authenticate for a request whose body has not arrived yet.
// It is nil if the result depends on the body.
func Refuses(c *app.Context, policies []app.Policy, now time.Time, cache *Cache) error {
	if len(policies) == 0 {
		return nil
	}
	_, err := authenticate(&attempt{c: c, tx: c.Tx(), cache: cache, now: now.Unix(), early: true}, policies)
	return err
}

func authenticate(a *attempt, policies []app.Policy) (*app.Caller, error) {
	details := make([]synod.ErrorDetail, 0, 4) // on the stack: most callers pass a later policy
	var last *refusal
	for _, p := range policies {
		caller, no, err := a.try(p)
		if err != nil {
			return nil, asInternal(err)
		}
		if no == nil {
			return caller, nil
		}
		details = append(details, synod.ErrorDetail{
			AuthPolicy: p.Name(), Code: synod.CodeInvalidAuthenticationInfo, Message: no.reason,
		})
		last = no
	}
	if last.challenge != "" {
		a.c.SetHeader("www-authenticate", last.challenge)
	}
	return nil, &synod.Error{
		Status: http.StatusUnauthorized, Code: synod.CodeInvalidAuthenticationInfo,
		Message: "Invalid authentication credentials.", Details: slices.Clone(details),
	}
}

// asInternal returns a *synod.Error unchanged. Other errors become 500 InternalError with
// their text.
func asInternal(err error) error {
	if e, ok := err.(*synod.Error); ok { //nolint:errorlint // only what this package made
		return e
	}
	return &synod.Error{Status: http.StatusInternalServerError, Code: synod.CodeInternalError, Message: err.Error(), Cause: err}
}

// try applies one policy. Exactly one of caller, refusal and error is not nil.
func (a *attempt) try(p app.Policy) (*app.Caller, *refusal, error) {
	if a.early && readsBody(p) {
		return &app.Caller{Policy: p.Name()}, nil, nil // the policy could accept the body
	}
	if check := p.Check(); check != nil {
		id, err := check(a.c)
		if wire := (*synod.Error)(nil); errors.As(err, &wire) {
			return nil, nil, wire
		}
		if err != nil {
			return nil, refuse("%s", err), nil //nolint:nilerr // a refusal, not a failure
		}
		return &app.Caller{Policy: p.Name(), Custom: id}, nil, nil
	}
	if parts := p.Parts(); parts != nil {
		return a.allOf(p, parts)
	}
	switch p.Name() {
	case "user_cert":
		return a.userCert()
	case "member_cert":
		return a.memberCert()
	case "any_cert":
		return a.anyCert()
	case "jwt":
		return a.jwt()
	case "user_cose_sign1":
		return a.userCOSE(p.Name(), app.COSEHeaders{})
	case "typed_user_cose_sign1":
		return a.typedUserCOSE(p)
	case "member_cose_sign1":
		return a.memberCOSE(p)
	case "active_member_cose_sign1":
		return a.activeMemberCOSE(p)
	case "no_auth":
		return &app.Caller{Policy: p.Name()}, nil, nil
	default:
		return nil, nil, fmt.Errorf("unknown authentication policy: %s", p.Name())
	}
}

// readsBody reports whether a policy may read the body. This applies to policies for signed
// messages, and to custom policies.
func readsBody(p app.Policy) bool {
	return p.Check() != nil || strings.HasSuffix(p.Name(), "cose_sign1")
}

// allOf accepts a caller that all parts accept. It tries the parts in the order of their
// names. The first refusal becomes the reason, with the name of its policy (CCF:
// src/endpoints/authentication/all_of_auth.cpp).
func (a *attempt) allOf(p app.Policy, parts []app.Policy) (*app.Caller, *refusal, error) {
	sorted := slices.SortedFunc(slices.Values(parts), func(x, y app.Policy) int {
		return strings.Compare(x.Name(), y.Name())
	})
	caller := &app.Caller{Policy: p.Name(), AllOf: make(map[string]*app.Caller, len(sorted))}
	for _, part := range sorted {
		if _, twice := caller.AllOf[part.Name()]; twice {
			return nil, nil, fmt.Errorf("authentication policy %s names %s twice", p.Name(), part.Name())
		}
		found, no, err := a.try(part)
		if err != nil {
			return nil, nil, err
		}
		if no != nil {
			no = &refusal{reason: part.Name() + ":" + no.reason, challenge: no.challenge}
			return nil, no, nil
		}
		caller.AllOf[part.Name()] = found
	}
	return caller, nil, nil
}
