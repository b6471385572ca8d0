package frontend

import (
	"bytes"
	"crypto/ecdsa"
	"slices"
	"sync"

	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

// pollersMax is the number of pollers whose certificates a node remembers as verified.
const pollersMax = 8

// pollers has the certificates that were verified last.
type pollers struct {
	mu       sync.Mutex
	verified [][]byte // guarded by mu: DER, the newest first
}

// ownPoll reports whether a request is one of the reads with which the managed service watches this
// service. These are not the users' traffic. The proof is a poller's key in TLS, and an operator's
// signature on its certificate: no header or address, which others could copy.
func (x *execution) ownPoll() bool {
	if x.req.Method != "GET" || !x.mount.governs && !x.polls() {
		return false
	}
	cert, member := identity.ParsePoller(x.session.ClientCert)
	if cert == nil {
		return false
	}
	tx := x.server.cfg.Store.Begin()
	defer tx.Release()
	info, _, err := tables.GetJSON[tables.MemberInfo](tx, tables.Members, []byte(member))
	if err != nil || !tables.IsOperator(info.MemberData) {
		return false
	}
	if x.server.pollers.has(cert.Raw) {
		return true
	}
	pem, _ := tx.Get(tables.MemberCerts, []byte(member))
	operator, err := identity.ParseCertPEM(pem)
	if err != nil {
		return false
	}
	key, ok := operator.PublicKey.(*ecdsa.PublicKey)
	if !ok || identity.EndorsedBy(cert, key) != nil {
		return false
	}
	x.server.pollers.add(cert.Raw)
	return true
}

func (p *pollers) has(der []byte) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.verified, func(known []byte) bool { return bytes.Equal(known, der) })
}

func (p *pollers) add(der []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.verified = slices.Insert(p.verified[:min(len(p.verified), pollersMax-1)], 0, bytes.Clone(der))
}
