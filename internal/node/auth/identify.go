package auth

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"

	"synod/app"
)

// Identity says who a caller is, across connections, tokens and signatures.
type Identity struct {
	// Name is equal in all requests of one caller. It is "" for an anonymous caller.
	Name string
	// Unique reports that no other caller has this name.
	Unique bool
	// Admitted reports a unique name that members, an issuer or the application have given out.
	Admitted bool
	// Detail may tell callers of one name apart, but may also change between a caller's requests.
	Detail string
	// Signed is the caller's signed message, or nil.
	Signed *app.COSEIdentity
}

// Identify returns the identity of a caller, which may be nil.
func Identify(c *app.Caller) Identity {
	switch {
	case c == nil:
		return Identity{}
	case c.AllOf != nil:
		return identifyAll(c.AllOf)
	case c.ID != "":
		return Identity{Name: c.ID, Unique: true, Admitted: true, Signed: c.COSE}
	case c.JWT != nil:
		return identifyToken(c.JWT)
	case c.Cert != nil:
		id := sha256.Sum256(c.Cert)
		return Identity{Name: "cert " + hex.EncodeToString(id[:]), Unique: true}
	case c.Custom != nil:
		return identifyCustom(c)
	}
	return Identity{}
}

func identifyAll(parts map[string]*app.Caller) (all Identity) {
	for _, policy := range slices.Sorted(maps.Keys(parts)) {
		part := Identify(parts[policy])
		all.Name += strconv.Quote(part.Name)
		all.Detail += strconv.Quote(part.Detail)
		all.Unique, all.Admitted = all.Unique || part.Unique, all.Admitted || part.Admitted
		if part.Signed != nil {
			all.Signed = part.Signed
		}
	}
	return all
}

// identifyToken names issuer and subject, which a refreshed token keeps. Tokens without a subject
// share their issuer's name. Two issuers' keys can sign for one iss, so the key's issuer is the detail.
func identifyToken(t *app.JWTIdentity) Identity {
	claims, _ := object(t.Payload) // it was parsed before
	issuer, subject := t.KeyIssuer, ""
	if iss, _ := optionalString(claims, "iss"); iss != nil {
		issuer = *iss
	}
	if sub, _ := optionalString(claims, "sub"); sub != nil {
		subject = *sub
	}
	return Identity{Name: fmt.Sprintf("jwt %q %q", issuer, subject), Unique: subject != "", Admitted: subject != "", Detail: t.KeyIssuer}
}

// identifyCustom takes a text or an integer as a name. Another value may have parts that differ
// between a caller's requests, or hide those that differ between callers.
func identifyCustom(c *app.Caller) Identity {
	name, unique := customName(c)
	if !unique {
		detail, _ := json.Marshal(c.Custom) // a value without JSON has no detail
		return Identity{Name: name, Detail: string(detail)}
	}
	return Identity{Name: name, Unique: true, Admitted: true}
}

func customName(c *app.Caller) (name string, unique bool) {
	name = "custom " + strconv.Quote(c.Policy)
	// Not fmt, because the type of a secret may print all its values alike.
	switch v := reflect.ValueOf(c.Custom); {
	case v.Kind() == reflect.String && !v.IsZero():
		name += " " + strconv.Quote(v.String())
	case v.CanInt() && !v.IsZero():
		name += " " + strconv.FormatInt(v.Int(), 10)
	case v.CanUint() && !v.IsZero():
		name += " " + strconv.FormatUint(v.Uint(), 10)
	default:
		return name, false
	}
	return name, true
}
