package auth

import (
	"slices"

	"synod/app"
	"synod/internal/base/holders"
	"synod/internal/store/tables"
	"synod/internal/store/userkeys"
)

// userCert accepts the certificate of a user, if it is within its dates (CCF:
// src/endpoints/authentication/cert_auth.cpp).
func (a *attempt) userCert() (*app.Caller, *refusal, error) {
	cert, no := a.clientCert("No caller user certificate")
	if no == nil {
		no = a.inDates(cert)
	}
	if no != nil {
		return nil, no, nil
	}
	return a.asUser(&app.Caller{Policy: "user_cert", ID: cert.id, Cert: cert.der, KeyID: cert.keyID}, cert.key)
}

// memberCert accepts the certificate of a member. Its dates are not checked.
func (a *attempt) memberCert() (*app.Caller, *refusal, error) {
	cert, no := a.clientCert("No caller member certificate")
	if no != nil {
		return nil, no, nil
	}
	if !a.tx.Has(tables.MemberCerts, cert.key) {
		return nil, refuse("Could not find matching member certificate"), nil
	}
	return a.withData(&app.Caller{Policy: "member_cert", ID: cert.id, Cert: cert.der, KeyID: cert.keyID}, cert.key, memberData)
}

// anyCert accepts any certificate that is within its dates.
func (a *attempt) anyCert() (*app.Caller, *refusal, error) {
	cert, no := a.clientCert("No caller certificate")
	if no == nil {
		no = a.inDates(cert)
	}
	if no != nil {
		return nil, no, nil
	}
	return &app.Caller{Policy: "any_cert", Cert: cert.der, KeyID: cert.keyID}, nil, nil
}

func (a *attempt) clientCert(missing string) (*certificate, *refusal) {
	der := a.c.Request.ClientCert
	if len(der) == 0 {
		return nil, refuse("%s", missing)
	}
	if FromOtherSite(a.c.Request) {
		return nil, refuse("A web page of another site sent this request with the user's certificate")
	}
	cert, err := a.cache.certificate(der)
	if err != nil {
		return nil, refuse("Caller certificate is malformed: %s", err)
	}
	return cert, nil
}

// inDates compares whole seconds, without tolerance.
func (a *attempt) inDates(cert *certificate) *refusal {
	switch {
	case a.now < cert.notBefore:
		return refuse("Current time %d is before certificate's Not Before validity period %d", a.now, cert.notBefore)
	case a.now > cert.notAfter:
		return refuse("Current time %d is after certificate's Not After validity period %d", a.now, cert.notAfter)
	default:
		return nil
	}
}

// dataSource is the table with the data of users or members, and the name of the field.
type dataSource struct{ table, field string }

var (
	userData   = dataSource{tables.Users, "user_data"}
	memberData = dataSource{tables.Members, "member_data"}
)

// isSuspended reports whether an open proposal suspends the user with an ID or a fingerprint.
func (a *attempt) isSuspended(name string) bool {
	return len(holders.InForce(a.tx, holders.UserKey(name))) > 0
}

// asUser accepts a caller whose ID is the fingerprint of a user's certificate. key is that ID as bytes.
// The user may have got its ID from an earlier certificate.
func (a *attempt) asUser(caller *app.Caller, key []byte) (*app.Caller, *refusal, error) {
	id, hasPassedOn := userkeys.IDOf(a.tx, key)
	row, isUser := a.tx.Get(tables.UserCerts, id)
	var admitted []string
	if hasPassedOn {
		admitted = a.cache.fingerprints(row)
		isUser = slices.Contains(admitted, caller.ID)
		caller.ID = string(id)
	}
	switch {
	case !isUser:
		return nil, refuse("Could not find matching user certificate"), nil
	case a.isSuspended(caller.ID) || slices.ContainsFunc(admitted, a.isSuspended):
		return nil, refuse("A recovery has brought this user back, and members are voting on its removal"), nil
	}
	return a.withData(caller, id, userData)
}

// withData gives a user or member its data from governance. key is the caller's ID as bytes.
func (a *attempt) withData(caller *app.Caller, key []byte, src dataSource) (*app.Caller, *refusal, error) {
	if row, ok := a.tx.Get(src.table, key); ok {
		data, err := a.cache.data(src.table, src.field, row)
		if err != nil {
			return nil, nil, err
		}
		caller.Data = data
	}
	return caller, nil, nil
}
