package auth

import (
	"bytes"
	"maps"
	"slices"

	"synod/app"
)

// tokenShare is the result of Share for the payload of a token.
type tokenShare struct {
	payload   []byte
	keyIssuer string
	name      string
}

// Share returns the name under which a caller gets its share of a busy node. It is "" for all callers
// whose identity anybody can make up, so they gain nothing by being many. caller may be nil.
func (c *Cache) Share(caller *app.Caller) string {
	switch {
	case caller == nil:
		return ""
	case caller.AllOf != nil:
		return c.shareOfAll(caller.AllOf)
	case caller.ID != "":
		return caller.ID
	case caller.JWT != nil:
		return c.shareOfToken(caller.JWT)
	case caller.Custom != nil:
		name, _ := customName(caller)
		return name
	}
	return ""
}

// shareOfAll takes one part. With all of them, a user could get a share for each certificate of any_cert.
func (c *Cache) shareOfAll(parts map[string]*app.Caller) string {
	for _, policy := range slices.Sorted(maps.Keys(parts)) {
		name := c.Share(parts[policy])
		if name != "" {
			return name
		}
	}
	return ""
}

func (c *Cache) shareOfToken(t *app.JWTIdentity) string {
	known := c.share.Load()
	if known == nil || known.keyIssuer != t.KeyIssuer || !bytes.Equal(known.payload, t.Payload) {
		known = &tokenShare{payload: t.Payload, keyIssuer: t.KeyIssuer, name: identifyToken(t).Name}
		c.share.Store(known)
	}
	return known.name
}

// IsExpensive reports whether Authenticate may have to verify a signature, or to run an application's code.
func (c *Cache) IsExpensive(req *app.Request, policies []app.Policy) bool {
	return slices.ContainsFunc(policies, func(p app.Policy) bool {
		switch {
		case p.Check() != nil:
			return true
		case p.Parts() != nil:
			return c.IsExpensive(req, p.Parts())
		case p.Name() == "jwt":
			return c.hasNewToken(req)
		}
		return readsBody(p) && req.Header.Get("content-type") == contentTypeCOSE
	})
}

func (c *Cache) hasNewToken(req *app.Request) bool {
	header := req.Header.Get("authorization")
	if header == "" {
		return false
	}
	text, err := bearer(header)
	known := c.token.Load()
	return err == nil && (known == nil || known.text != text)
}
