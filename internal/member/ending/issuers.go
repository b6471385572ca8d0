package ending

import (
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"time"

	"synod/client"
	"synod/internal/base/expiry"
	"synod/internal/base/hint"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/node/nodewire"
)

// failuresMin is the number of failed fetches in a row after which people are told. The primary tries every 15
// seconds, so it is about an hour.
const failuresMin = 240

// readIssuers is about issuers whose keys the primary fetches. A key has no end of its own, but issuers replace
// their keys without notice, and the service then refuses all tokens until a fetch succeeds.
func readIssuers(ctx context.Context, c *client.Client, trust govwire.Tokens, now time.Time) (all []Warning, err error) {
	used := map[string]bool{}
	for _, issuer := range trust.Issuers {
		if issuer.AutoRefresh {
			used[issuer.CACertBundleName] = true
		}
	}
	if len(used) == 0 {
		return nil, nil
	}
	for _, name := range slices.Sorted(maps.Keys(used)) {
		last := lastToEnd(trust.CACertBundles[name])
		if last != nil && expiry.CertificateSoon(last, now) {
			all = append(all, Warning{
				ID: plain("bundle " + name), Reason: ReasonIssuerBundle, Subject: plain(fmt.Sprintf("the CA bundle %.80q of a token issuer", name)), End: last.NotAfter,
				Advice: plain("To renew it, members run: synod proposal create --action set_ca_cert_bundle --arg " + hint.Quote("name="+name) + " --arg cert_bundle=@FILE --vote --as MEMBER"),
			})
		}
	}
	var refreshes nodewire.KeyRefreshes
	_, err = c.Get(ctx, "/node/jwt_keys/refresh/metrics", &refreshes)
	for _, issuer := range slices.Sorted(maps.Keys(refreshes.Failing)) {
		if refreshes.Failing[issuer] >= failuresMin {
			all = append(all, Warning{
				ID: plain("issuer " + issuer), Reason: ReasonIssuerKeys,
				Subject: plain(fmt.Sprintf("the primary keeps failing to fetch the keys of the issuer %.200q, so tokens with a new key are refused", issuer)),
				Advice:  plain("The primary's log has the cause. If the issuer is gone, members run: synod jwt remove " + hint.Quote(issuer) + " --as MEMBER"),
			})
		}
	}
	return all, err
}

// lastToEnd returns nil for a bundle without certificates. A bundle often has unused roots that have expired, and
// nothing shows which root is used. If that one ends before the others, the failed fetches tell.
func lastToEnd(bundle string) (last *x509.Certificate) {
	for _, der := range identity.CertsDER([]byte(bundle)) {
		cert, err := x509.ParseCertificate(der)
		if err == nil && (last == nil || cert.NotAfter.After(last.NotAfter)) {
			last = cert
		}
	}
	return last
}
