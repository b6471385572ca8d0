package ledgerapp

import (
	"cmp"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"time"

	"synod"
	"synod/app"
	"synod/internal/base/expiry"
	"synod/internal/ledgerapp/wire"
)

// A ledger knows its users only by their IDs, so it would not know when a certificate ends. It therefore notes the
// dates where it sees them: in an administrator's request that adds the user, and in the user's own writes. It notes
// the certificate's key with them. That may be an administrator's word, so it never decides who is let in.

// validityMap has the dates of a user's certificate or token, by the user's ID.
const validityMap = "private:synod.validity"

// The bits of validity.flags.
const (
	isSeen  = 1 << iota // the node has read the dates itself; otherwise they are an administrator's word
	isToken             // not a certificate
	ships               // the user has sent a batch
)

const (
	validitySize = 17
	// shownOfID is the start of a fingerprint, by which an administrator finds the user in the list.
	shownOfID = len("5C:0E:12:9A")
)

// validity is a value of validityMap. The zero value means that the dates are unknown.
type validity struct {
	flags      byte
	begin, end int64  // seconds since 1970
	key        string // of a certificate, as in app.Caller.KeyID; "" if it is unknown
}

func (v validity) encode() []byte {
	value := binary.BigEndian.AppendUint64([]byte{v.flags}, uint64(v.begin)) //nolint:gosec // decodeValidity undoes it
	value = binary.BigEndian.AppendUint64(value, uint64(v.end))              //nolint:gosec // the same
	return append(value, v.key...)
}

func decodeValidity(value []byte) validity {
	if len(value) < validitySize {
		return validity{}
	}
	return validity{value[0], int64(binary.BigEndian.Uint64(value[1:])), int64(binary.BigEndian.Uint64(value[9:])), string(value[validitySize:])} //nolint:gosec // see encode
}

// validityOf causes no conflict, or the first concurrent appends of a user would have to run again.
func validityOf(c *app.Context, id string) validity {
	var value []byte
	c.WithoutConflicts(func() { value, _ = c.Tx().Get(validityMap, []byte(id)) })
	return decodeValidity(value)
}

// noteCaller stores the dates of the credential with which a user writes, if they are news.
func noteCaller(c *app.Context) {
	stored := validityOf(c, c.Caller.ID)
	var next validity
	if c.Caller.JWT != nil {
		next = stored.withToken(c.Caller.JWT.Payload, c.Now())
	} else {
		next = stored.withCertificate(c.Caller)
	}
	if next != (validity{}) && c.Request.Header.Has(stepHeader) {
		next.flags |= ships
	}
	switch next {
	case stored:
	case validity{}:
		c.Tx().Delete(validityMap, []byte(c.Caller.ID))
	default:
		c.Tx().Put(validityMap, []byte(c.Caller.ID), next.encode())
	}
}

func (v validity) withCertificate(caller *app.Caller) validity {
	if v.flags&isSeen != 0 { // the ID is the certificate's digest, so the dates never change
		v.key = caller.KeyID
		return v
	}
	cert, err := x509.ParseCertificate(caller.Cert)
	if err != nil {
		return v // the node has accepted the certificate, so this does not happen
	}
	return validity{isSeen, cert.NotBefore.Unix(), cert.NotAfter.Unix(), caller.KeyID}
}

// withToken follows the user's newest token. One that lasts no longer than the notice would be announced
// from its first day. Programs fetch such tokens by themselves, so it is not noted.
func (v validity) withToken(payload []byte, now time.Time) validity {
	var claims struct{ Iat, Exp float64 }
	err := json.Unmarshal(payload, &claims)
	if err != nil {
		return v // a token without usable dates says nothing about the next one
	}
	begin, end := int64(claims.Iat), int64(min(claims.Exp, lastSecond))
	if begin <= 0 || begin > now.Unix() {
		begin = now.Unix()
	}
	switch {
	case end == v.end || begin < v.begin:
		return v
	case end-begin <= int64(expiry.Notice/time.Second):
		return validity{}
	}
	return validity{isSeen | isToken | v.flags&ships, begin, end, ""}
}

// lastSecond is the end of the year 9999. JSON has no later times.
const lastSecond = 253402300799

// statedDates are the dates of a certificate, as the administrator who adds it has read them. They are in the
// query, so that the body keeps Azure's form.
type statedDates struct {
	NotBefore string `query:"notBefore,optional" json:"-"`
	NotAfter  string `query:"notAfter,optional" json:"-"`
}

// note stores the dates and the key, unless the node has seen the certificate itself.
func (in statedDates) note(c *app.Context, id string) error {
	if in == (statedDates{}) {
		return nil
	}
	begin, noBegin := time.Parse(time.RFC3339, in.NotBefore)
	end, noEnd := time.Parse(time.RFC3339, in.NotAfter)
	if noBegin != nil || noEnd != nil || end.Before(begin) || end.Unix() < 0 || end.Unix() > lastSecond || !wire.IsFingerprint(id) {
		return synod.Errorf(400, synod.CodeInvalidQueryParameterValue,
			"notBefore is %.40q, and notAfter %.40q. Give both dates of the user's certificate, as in 2030-01-31T12:00:00Z, or neither.", in.NotBefore, in.NotAfter)
	}
	key, err := statedKey(c)
	if err != nil {
		return err
	}
	stored := validityOf(c, id)
	next := validity{0, begin.Unix(), end.Unix(), key}
	if stored.flags&isSeen != 0 {
		next = stored
		next.key = cmp.Or(stored.key, key)
	}
	if next != stored {
		c.Tx().Put(validityMap, []byte(id), next.encode())
	}
	return nil
}

// listCredentials is the ledger's app.CredentialLister.
func listCredentials(tx app.Tx, visit func(app.UserCredential)) (err error) {
	tx.ForEach(validityMap, func(id, value []byte) bool {
		var u user
		u, err = userOf(tx, string(id))
		if len(u.Roles) > 0 { // members remove a user without its dates
			visit(decodeValidity(value).describe(u.id))
		}
		return err == nil
	})
	return err
}

// describe names no user of a token, because its ID can be a person's address.
func (v validity) describe(id string) app.UserCredential {
	out := app.UserCredential{Begin: time.Unix(v.begin, 0), End: time.Unix(v.end, 0), DropsData: v.flags&ships != 0}
	holder := "a ledger's user"
	if out.DropsData {
		holder = "a shipper"
	}
	if v.flags&isToken != 0 {
		out.What = "the token of " + holder
		out.Advice = "Get a new token from its issuer, and write with it. To see whose it is, run: synod entry user list"
		return out
	}
	out.What = "the certificate of " + holder
	out.Name = id[:min(len(id), shownOfID)]
	out.Advice = "To renew it, run: synod user renew NAME --as ADMINISTRATOR"
	if out.DropsData {
		out.Advice = "To renew it without losing lines, run: synod user renew NAME --keep-old --as ADMINISTRATOR. " +
			"Restart the shipper with the new certificate, and run: synod entry user remove NAME_earlier_certs.pem"
	}
	return out
}
