package reminders

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"synod/client"
	"synod/internal/base/sha256hex"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/govwire"
	"synod/internal/managed/model"
)

const (
	// usersEvery is the time between two reads of a network's users, of which there can be many.
	usersEvery = time.Hour
	// namedMax is the number of users that one reminder names.
	namedMax = 10
)

// OfAuthority describes the certificate of the server's own CA.
func OfAuthority(cert *x509.Certificate) Credential {
	return Credential{
		ID: "ca " + trusted.Fingerprint(cert), Name: "An earlier ca.pem of the server", Begin: cert.NotBefore, End: cert.NotAfter, Copied: true,
		Advice: "The server has renewed it. Give the ca.pem in its data directory to curl and SDKs that have an older copy, and browser-ca.pem to browsers.",
	}
}

// OfServer describes a certificate from the server's configuration.
func OfServer(cert *x509.Certificate) Credential {
	return Credential{
		ID: "server", Name: "The server's certificate", Begin: cert.NotBefore, End: cert.NotAfter, Chosen: true,
		Advice: "Replace the files of tls.certificate and tls.key. The server loads them without a restart.",
	}
}

// OfToken describes an access token.
func OfToken(t model.AccessToken) Credential {
	return Credential{
		ID: "token " + t.ID, Name: fmt.Sprintf("The access token %q of %s", t.Name, t.Owner), Begin: t.ValidSince(), End: t.ExpiresAt, Chosen: true,
		Advice: "Its owner renews it with: synod server tokens renew " + t.ID,
	}
}

// Users reads the users of networks. The zero value is ready to use, by one goroutine.
type Users struct {
	read map[string]time.Time // when that has last succeeded, by instance
}

// OfNetwork returns the credentials of a network. It leaves out an application's users if it has read them
// recently, or if the network does not respond: that has an alert of its own.
func (u *Users) OfNetwork(ctx context.Context, n model.Network, polling []client.Option) []Credential {
	service, err := identity.ParseCertPEM([]byte(n.Status.ServiceCertificate))
	if err != nil || n.Desired.Deleted {
		return nil
	}
	saved := Credential{
		ID: "service " + trusted.Fingerprint(service), Network: n.ID.Name, Name: "An earlier service certificate of " + n.ID.Name,
		Begin: service.NotBefore, End: service.NotAfter, Copied: true,
		Advice: "The server has renewed it with the same key. Synod's own tools go on with their copy. " +
			"For curl and other SDKs, run: synod identity get --url " + n.Status.AppURI + " --out service_cert.pem",
	}
	if n.Desired.Kind == model.KindLedger {
		return append(ofUsers(n, firstLedgerUsers(n.Desired)), saved)
	}
	maps.DeleteFunc(u.read, func(_ string, at time.Time) bool { return time.Since(at) > usersEvery })
	_, recent := u.read[n.Instance()]
	if recent || n.Status.RunningState == model.RunningPaused {
		return []Credential{saved}
	}
	users, err := applicationUsers(ctx, n, polling)
	if err == nil && len(users) > 0 {
		if u.read == nil {
			u.read = map[string]time.Time{}
		}
		u.read[n.Instance()] = time.Now()
	}
	return append(ofUsers(n, users), saved)
}

// firstLedgerUsers returns the certificates with which a ledger was created. Of later users, a ledger has only fingerprints.
func firstLedgerUsers(d model.Desired) (certs []string) {
	for _, user := range d.Ledger.CertUsers {
		certs = append(certs, user.Cert)
	}
	if len(certs)+len(d.Ledger.EntraUsers) == 0 {
		for _, founder := range d.Members {
			certs = append(certs, founder.Certificate)
		}
	}
	return certs
}

func applicationUsers(ctx context.Context, n model.Network, polling []client.Option) (certs []string, err error) {
	// A node's own address, because the server may have no route to the one for clients.
	i := slices.IndexFunc(n.Status.Nodes, func(s model.NodeStatus) bool { return s.Health == model.HealthOk && s.Address != "" })
	if i < 0 {
		return nil, errors.New("no node is healthy")
	}
	own := []client.Option{client.WithServiceCertificate([]byte(n.Status.ServiceCertificate)), client.WithRetries(0), client.WithoutProxy()}
	c, err := client.Dial("https://"+n.Status.Nodes[i].Address, slices.Concat(own, polling)...)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	users, err := govwire.ReadUsers(ctx, c.Governance)
	for _, user := range users {
		certs = append(certs, user.Certificate)
	}
	return certs, err
}

// ofUsers returns one credential for each day on which users' certificates end. A reminder for each of a
// thousand users would push alerts out of the queues.
func ofUsers(n model.Network, certs []string) (all []Credential) {
	newest := map[string]*x509.Certificate{} // by key, because a renewal can keep the old certificate
	for _, text := range certs {
		cert, err := identity.ParseCertPEM([]byte(text))
		if err != nil {
			continue // nobody can sign in with it
		}
		key := trusted.Fingerprint(cert)
		if newest[key] == nil || cert.NotAfter.After(newest[key].NotAfter) {
			newest[key] = cert
		}
	}
	byDay := map[string][]*x509.Certificate{}
	for _, cert := range newest {
		day := cert.NotAfter.UTC().Format(time.DateOnly)
		byDay[day] = append(byDay[day], cert)
	}
	for _, users := range byDay {
		slices.SortFunc(users, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
		var names []string
		for _, cert := range users[:min(len(users), namedMax)] {
			names = append(names, fmt.Sprintf("%.40q (%.8s)", cert.Subject.CommonName, sha256hex.Sum(cert.Raw)))
		}
		if len(users) > namedMax {
			names = append(names, fmt.Sprintf("and %d more", len(users)-namedMax))
		}
		all = append(all, Credential{
			ID: "users " + n.Instance(), Network: n.ID.Name, Name: "The certificate of a user of " + n.ID.Name, End: users[0].NotAfter,
			Advice: "These users lose their access on that day, unless they have a new certificate already: " + strings.Join(names, ", ") +
				". Each runs, before or after that day: synod user renew NAME",
		})
	}
	return all
}
