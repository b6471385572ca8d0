package ledgerapp

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/base/holders"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/tables"
)

// rights is a set of things that a user may do.
type rights int

const (
	mayRead rights = 1 << iota
	mayWrite
	mayManage

	anyUser rights = 0
)

var (
	rightsOfRole = map[string]rights{wire.Reader: mayRead, wire.Contributor: mayRead | mayWrite, wire.Administrator: mayRead | mayWrite | mayManage}
	// No action lets a custom role manage users.
	rightsOfAction = map[string]rights{"/content/read": mayRead, "/content/write": mayWrite}
	weakestRole    = map[rights]string{mayRead: wire.Reader, mayWrite: wire.Contributor, mayManage: wire.Administrator}
)

// audiences has the accepted values of aud, by iss.
var audiences = app.MapOf[string, []string]("public:ccf.gov.synod.ledger_issuers")

func unauthenticated(format string, args ...any) error {
	return synod.Errorf(401, synod.CodeInvalidAuthenticationInfo, format, args...)
}

// authorize refuses a caller without a right.
func authorize(c *app.Context, need rights) error {
	if typeOf(c) == "" {
		return synod.Errorf(503, wire.CodeNotSetUp, "The ledger has no type yet. Members must accept %s and %s.", wire.SetTypeAction, wire.SetUserAction)
	}
	u, err := callerOf(c)
	if err != nil {
		return err
	}
	c.Caller.ID = u.id // otherwise all certificates have one share of the idempotency keys
	var has rights
	for _, role := range u.Roles {
		has |= rightsOfRole[role]
		if has&need == need {
			break
		}
		actions, _, err := roles.Get(c.Tx(), role)
		if err != nil {
			return err
		}
		for _, action := range actions {
			has |= rightsOfAction[action]
		}
	}
	if has&need != need {
		return synod.Errorf(403, synod.CodeAuthorizationFailed,
			"This request needs the role %s, and the user %s has %s. Ask an administrator.", weakestRole[need], u.id, strings.Join(u.Roles, ", "))
	}
	return nil
}

// callerOf returns the user who sent a request.
func callerOf(c *app.Context) (u user, err error) {
	var id, tenant string
	switch {
	case c.Caller.JWT != nil:
		id, tenant, err = subjectOf(c)
	case c.Request.Header.Has("authorization"):
		// A proxy may add its own certificate, which must not stand in for a refused token.
		err = unauthenticated("The token is invalid. Send it without the client certificate to learn why, or send only the certificate.")
	default:
		id = wire.Fingerprint(c.Caller.Cert)
	}
	if err == nil {
		u, err = userOf(c.Tx(), id)
	}
	assignedRoles := len(u.Roles)
	u.Roles = holders.Usable(c.Tx(), id, u.Roles)
	if c.Caller.JWT == nil {
		u.Roles = holders.Usable(c.Tx(), c.Caller.KeyID, u.Roles)
	}
	switch {
	case err != nil:
		return u, err
	case len(u.Roles) == 0 && assignedRoles > 0:
		return u, unauthenticated("A recovery has brought the user %s back, and members are voting on its removal.", id)
	case len(u.Roles) == 0:
		return u, unauthenticated("%s is no user of this ledger. Ask an administrator to give this ID a role.", id)
	case c.Caller.JWT == nil && hasEnded(c.Tx(), id, c.Caller.KeyID):
		return u, unauthenticated("Members or an administrator have removed or replaced the key of the user %s. Use the new key, or ask an administrator for a role.", id)
	case c.Caller.JWT != nil && u.Tenant != "" && !strings.EqualFold(u.Tenant, tenant):
		return u, unauthenticated("The token is of the tenant %.80q, and the user %s of another one.", tenant, id)
	}
	return u, nil
}

// subjectOf checks that a token is meant for this ledger. The node has checked its signature and dates.
func subjectOf(c *app.Context) (id, tenant string, err error) {
	var claims map[string]json.RawMessage // no struct, whose fields would match names in any case
	if err := json.Unmarshal(c.Caller.JWT.Payload, &claims); err != nil {
		return "", "", unauthenticated("Cannot read the claims of the token.")
	}
	text := func(name string) (s string) {
		_ = json.Unmarshal(claims[name], &s) // any other value counts as none
		return s
	}
	accepted, _, err := audiences.Get(c.Tx(), text("iss"))
	if err != nil {
		return "", "", err
	}
	// AnyAudience leaves the check to the application, and the ledger is that application.
	accepted = slices.DeleteFunc(accepted, func(name string) bool { return name == tables.AnyAudience })
	var named tables.Audiences
	_ = named.UnmarshalJSON(claims["aud"]) // without the claim, the token names no audience
	id = wire.SpellUserID(cmp.Or(text("oid"), text("sub")))
	switch {
	case len(accepted) == 0:
		err = unauthenticated("The ledger accepts no tokens of the issuer %.200q. Members allow them with %s.", text("iss"), wire.SetIssuerAction)
	case !c.Tx().Has(audiences.Name(), []byte(c.Caller.JWT.KeyIssuer)): // a key's constraint can name another issuer
		err = unauthenticated("The token is signed with a key of %.200q. Members allow that issuer with %s.", c.Caller.JWT.KeyIssuer, wire.SetIssuerAction)
	case !tables.Audiences(accepted).Accepts(named):
		err = unauthenticated("The token is for another audience. Ask for one with the aud %s.", accepted[0])
	case id == "" || len(id) > nameMax || wire.IsFingerprint(id): // an issuer must not speak for a certificate
		err = unauthenticated("The token has no oid or sub that can name a user.")
	}
	return id, text("tid"), err
}
