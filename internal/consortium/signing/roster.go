package signing

import (
	"crypto/x509"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/govwire"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// Roster is the service's list of members, with its operators. It is only the service's word.
type Roster []rosterEntry

type rosterEntry struct {
	govwire.Member

	cert *x509.Certificate
}

// ReadRoster asks for the list of members.
func ReadRoster(node *evidence.Gatherer) (Roster, error) {
	var list govwire.List[govwire.Member]
	err := getJSON(node, govwire.PathMembers, &list)
	if err != nil {
		return nil, err
	}
	roster := make(Roster, len(list.Value))
	for i, m := range list.Value {
		cert, err := identity.ParseCertPEM([]byte(m.Certificate))
		if err != nil {
			return nil, fmt.Errorf("the certificate of member %d in the list: %w", i+1, err)
		}
		roster[i] = rosterEntry{Member: m, cert: cert}
	}
	return roster, nil
}

// Certificate returns a member's certificate, or nil. An ID is its digest, so the service cannot choose it.
func (r Roster) Certificate(id synod.MemberID) *x509.Certificate {
	i := r.index(id)
	if i < 0 {
		return nil
	}
	return r[i].cert
}

func (r Roster) index(id synod.MemberID) int {
	return slices.IndexFunc(r, func(e rosterEntry) bool { return identity.MemberIDOf(e.cert.Raw) == id })
}

// Members returns those who count in a trust file.
func (r Roster) Members() ([]succession.Member, error) {
	listed := make([]govwire.Member, len(r))
	for i, e := range r {
		listed[i] = e.Member
	}
	return succession.MembersOf(listed)
}

func (r Roster) isActive(key string) bool {
	return slices.ContainsFunc(r, func(e rosterEntry) bool {
		return e.Status == tables.MemberActive && trusted.Fingerprint(e.cert) == key
	})
}

// awaiting returns a roster in which only members with these keys can be inactive.
func (r Roster) awaiting(keys []string) Roster {
	next := slices.Clone(r)
	for i, e := range next {
		if !slices.Contains(keys, trusted.Fingerprint(e.cert)) {
			next[i].Status = tables.MemberActive
		}
	}
	return next
}

// operators returns the keys of the operator members, sorted.
func (r Roster) operators() []string {
	var keys []string
	for _, e := range r {
		if tables.IsOperator(e.Data) {
			keys = append(keys, trusted.Fingerprint(e.cert))
		}
	}
	slices.Sort(keys)
	return keys
}
