package command

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/http/httptrace"
	"sync/atomic"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/expiry"
	"synod/internal/base/hint"
	"synod/internal/crypto/identity"
	"synod/internal/store/keyfile"
)

// User is a person who calls an application with a certificate. The zero value is nobody.
type User struct {
	Options   []client.Option
	PublicKey []byte // DER
	name      string
	path      string // of its files, without their endings
	end       time.Time
}

// ReadUser reads the files that --as names, if it names any, and warns if the certificate ends soon.
func ReadUser(env *Env, name string) (User, error) {
	if name == "" {
		return User{}, nil
	}
	key, err := env.Keys().OpenUser(name)
	if err != nil {
		return User{}, err
	}
	option, err := key.ClientCertificate()
	if err != nil {
		return User{}, err
	}
	user := User{Options: []client.Option{option}, PublicKey: key.Certificate.RawSubjectPublicKeyInfo, name: name, path: env.KeyPath(name), end: key.Certificate.NotAfter}
	user.warn(env)
	return user, nil
}

// EarlierCertificates returns those that synod user renew has replaced, the newest first.
func (u User) EarlierCertificates() ([]*x509.Certificate, error) {
	if u.name == "" {
		return nil, nil
	}
	return keyfile.EarlierCertificates(u.path, u.PublicKey)
}

func (u User) warn(env *Env) {
	now := time.Now()
	if u.name != "" && expiry.Soon(u.end, now) {
		Warn(env, "the certificate of %s %s. To renew it, run: synod user renew %s", u.name, expiry.Phrase(u.end, now), hint.Quote(u.name))
	}
}

// WarnDaily repeats the warning of ReadUser until ctx ends. It is for commands that run for months.
func (u User) WarnDaily(ctx context.Context, env *Env) {
	for ctxtime.Sleep(ctx, expiry.Day) == nil {
		u.warn(env)
	}
}

// watchEnds notes the certificate of the node that a client reaches with the returned context. The function
// warns of that certificate's end, of the service's, and of the saved copy's.
func (n *Conn) watchEnds(ctx context.Context, c *client.Client) (context.Context, func()) {
	saved, err := identity.ParseCertPEM(c.ServiceCertificate())
	if err != nil || n.AllowExpired || n.Policy != "" { // with a policy, the trust check has warned
		return ctx, func() {}
	}
	var node atomic.Pointer[x509.Certificate]
	traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{TLSHandshakeDone: func(state tls.ConnectionState, err error) {
		if err == nil && identity.EndorsedBy(state.PeerCertificates[0], saved.PublicKey) == nil {
			node.Store(state.PeerCertificates[0])
		}
	}})
	return traced, func() {
		if node.Load() == nil {
			return
		}
		var present *x509.Certificate
		if expiry.CertificateSoon(saved, time.Now()) { // only then is a further request worth its time
			present = presentCertificate(ctx, c)
		}
		for _, warning := range expiry.OfService(present, node.Load(), time.Now()) {
			Warn(n.env, "%s", warning)
		}
		if present != nil && present.NotAfter.After(saved.NotAfter) {
			Warn(n.env, "the copy in %s %s. synod goes by its key. For curl and other tools, fetch the renewed certificate with synod identity get",
				n.ServiceCert, expiry.Phrase(saved.NotAfter, time.Now()))
		}
	}
}

// presentCertificate returns the certificate that a service has now. It is only for advice, so a failure gives nil.
func presentCertificate(ctx context.Context, c *client.Client) *x509.Certificate {
	network, err := c.Network(ctx)
	if err != nil {
		return nil
	}
	cert, _ := identity.ParseCertPEM([]byte(network.ServiceCertificate))
	return cert
}
