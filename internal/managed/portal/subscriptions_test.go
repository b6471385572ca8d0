package portal_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"testing"

	"synod/internal/crypto/identity"
	"synod/internal/managed/portal"
)

func TestSubscriptionsNeedAFreshProofOfAMember(t *testing.T) {
	const at = "/portal/v1/networks/net-1/subscriptions"
	member, stranger := newBrowserKey(t), newBrowserKey(t)
	id := identity.MemberIDOf(identity.CertsDER([]byte(member.certificate))[0])
	s := newService(t, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `{"value":[{"memberId":%q}]}`, string(id))
	})
	proof := func(key browserKey) []string {
		text := body(t, key.prove(t, s.url, s.challenge()))
		return []string{"Authorization", "Bearer " + portal.ProofPrefix + base64.StdEncoding.EncodeToString([]byte(text))}
	}
	once := proof(member)
	s.want(http.StatusOK, "GET", at, "", once...)
	s.want(http.StatusUnauthorized, "GET", at, "", once...)
	s.want(http.StatusUnauthorized, "GET", at, "")
	s.want(http.StatusForbidden, "GET", at, "", "Cookie", s.signIn())
	s.want(http.StatusForbidden, "GET", at, "", proof(stranger)...)
	stranger.certificate = member.certificate
	s.want(http.StatusUnauthorized, "GET", at, "", proof(stranger)...)
	s.want(http.StatusUnauthorized, "GET", "/portal/v1/summary", "", proof(member)...)
	s.want(http.StatusBadRequest, "POST", at, `{"url":"`+s.url+`"}`, proof(member)...)
}
