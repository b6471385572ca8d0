package reminders

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"synod/client"
	"synod/internal/base/expiry"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/managed/model"
	"synod/internal/member/ending"
)

// OfAuthority describes the certificate of the server's own CA.
func OfAuthority(cert *x509.Certificate) Credential {
	return Credential{
		ID: "ca " + trusted.Fingerprint(cert), Name: "An earlier ca.pem of the server", Begin: cert.NotBefore, End: cert.NotAfter, Copied: true,
		Advice: "The server has renewed it. Give the ca.pem in its data directory to curl and SDKs that have an older copy, and browser-ca.pem to browsers.",
	}
}

// OfUnrenewedAuthority describes the certificate of the server's own CA while it is the present one. The server
// renews it years ahead, so it is announced only if that keeps failing.
func OfUnrenewedAuthority(cert *x509.Certificate) Credential {
	return Credential{
		ID: "unrenewed ca", Name: "The server's ca.pem", Begin: cert.NotBefore, End: cert.NotAfter, Chosen: true,
		Advice: "The server has failed to renew it. Its log has the cause. To check its data directory, run: synod server doctor",
	}
}

// OfClientAuthorities describes the certificates in tls.clientCA, which is PEM.
func OfClientAuthorities(text []byte) (all []Credential) {
	for _, der := range identity.CertsDER(text) {
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			continue // it admits nobody
		}
		all = append(all, Credential{
			ID: "client ca " + trusted.Fingerprint(cert), Name: fmt.Sprintf("The CA %.60q of the server's clients", cert.Subject.CommonName),
			Begin: cert.NotBefore, End: cert.NotAfter, Chosen: true, Advice: "Put its successor into the file of tls.clientCA, and restart synod server.",
		})
	}
	return all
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

// OfNetwork returns the credentials of a network. It leaves out what only nodes know if the network does not
// respond: that has an alert of its own.
func OfNetwork(ctx context.Context, n model.Network, polling []client.Option, now time.Time) (all []Credential) {
	service, err := identity.ParseCertPEM([]byte(n.Status.ServiceCertificate))
	if err != nil || n.Desired.Deleted {
		return nil
	}
	warnings := ask(ctx, n, polling, now)
	if n.Desired.Kind == model.KindLedger {
		warnings = append(warnings, ofFirstUsers(n.Desired, warnings, now)...)
	}
	for _, w := range warnings {
		if !w.End.IsZero() { // what fails now has an alert
			all = append(all, Credential{ID: w.ID + " " + n.Instance(), Network: n.ID.Name, Name: "In " + n.ID.Name + ", " + w.Subject, End: w.End, Advice: w.Advice})
		}
	}
	return append(all, Credential{
		ID: "service " + trusted.Fingerprint(service), Network: n.ID.Name, Name: "An earlier service certificate of " + n.ID.Name,
		Begin: service.NotBefore, End: service.NotAfter, Copied: true,
		Advice: "The server has renewed it with the same key. Synod's own tools go on with their copy. " +
			"For curl and other SDKs, run: synod identity get --url " + n.Status.AppURI + " --out service_cert.pem",
	})
}

// ask returns no error, because the next search asks again.
func ask(ctx context.Context, n model.Network, polling []client.Option, now time.Time) []ending.Warning {
	// A node's own address, because the server may have no route to the one for clients.
	i := slices.IndexFunc(n.Status.Nodes, func(s model.NodeStatus) bool { return s.Health == model.HealthOk && s.Address != "" })
	if i < 0 || n.Status.RunningState == model.RunningPaused {
		return nil
	}
	own := []client.Option{client.WithServiceCertificate([]byte(n.Status.ServiceCertificate)), client.WithRetries(0), client.WithoutProxy()}
	c, err := client.Dial("https://"+n.Status.Nodes[i].Address, slices.Concat(own, polling)...)
	if err != nil {
		return nil
	}
	defer c.Close()
	warnings, _ := ending.Read(ctx, c, now)
	return warnings
}

// ofFirstUsers is about the certificates with which a ledger was created. The ledger itself learns their dates only
// when they write, and then has them among known.
func ofFirstUsers(d model.Desired, known []ending.Warning, now time.Time) []ending.Warning {
	var certs []string
	for _, user := range d.Ledger.CertUsers {
		certs = append(certs, user.Cert)
	}
	if len(certs)+len(d.Ledger.EntraUsers) == 0 {
		for _, founder := range d.Members {
			certs = append(certs, founder.Certificate)
		}
	}
	all := slices.DeleteFunc(ofCertificates(certs, now), func(first ending.Warning) bool {
		return len(certs) == 1 && slices.ContainsFunc(known, func(w ending.Warning) bool { return w.End.Equal(first.End) })
	})
	for i := range all {
		all[i].Advice = "The ledger was created with it, so the user may have a new one already. " + all[i].Advice
	}
	return all
}

func ofCertificates(certs []string, now time.Time) []ending.Warning {
	tally := expiry.Tally{Now: now}
	for _, text := range certs {
		cert, err := identity.ParseCertPEM([]byte(text))
		if err == nil { // otherwise nobody can sign in with it
			tally.Add(expiry.OfUser(cert))
		}
	}
	return ending.OfUsers(tally.Groups())
}
