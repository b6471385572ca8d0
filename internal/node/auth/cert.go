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
	id, hasPassedOn := userkeys.IDOf(a.tx, cert.key)
	row, isUser := a.tx.Get(tables.UserCerts, id)
	if !isUser || (hasPassedOn && !slices.Contains(a.cache.fingerprints(row), cert.id)) {
		return nil, refuse("Could not find matching user certificate"), nil
	}
	return a.withData("user_cert", cert.id, cert.key, cert.der, userData)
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
	return a.withData("member_cert", cert.id, cert.key, cert.der, memberData)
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
	return &app.Caller{Policy: "any_cert", Cert: cert.der}, nil, nil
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

// withData returns a user or member as a caller, with its data from governance. id is the certificate's
// fingerprint, and key is id as bytes. A user may have got its ID from an earlier certificate.
func (a *attempt) withData(policy, id string, key, der []byte, src dataSource) (*app.Caller, *refusal, error) {
	if src == userData {
		isSuspended := a.isSuspended(id)
		first, hasPassedOn := userkeys.IDOf(a.tx, key)
		if hasPassedOn {
			id, key = string(first), first
			row, _ := a.tx.Get(tables.UserCerts, key)
			isSuspended = a.isSuspended(id) || slices.ContainsFunc(a.cache.fingerprints(row), a.isSuspended)
		}
		if isSuspended {
			return nil, refuse("A recovery has brought this user back, and members are voting on its removal"), nil
		}
	}
	caller := &app.Caller{Policy: policy, ID: id, Cert: der}
	if row, ok := a.tx.Get(src.table, key); ok {
		data, err := a.cache.data(src.table, src.field, row)
		if err != nil {
			return nil, nil, err
		}
		caller.Data = data
	}
	return caller, nil, nil
}
