package node_test

import (
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit/tier"
)

// The regular refresh has its default of 30 minutes here, so it explains none of the fetches.
func TestTokenKeysFetchedWhenNeeded(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	p := newProvider(t)
	s := startNodes(t, 2)
	primary, follower := s.primary(), s.followers()[0]
	s.Node = primary.Node
	bundle := func(text string) client.Action {
		return client.Action{Name: "set_ca_cert_bundle", Args: object{"name": "provider", "cert_bundle": text}}
	}
	failing := func(want bool) {
		t.Helper()
		s.poll(fmt.Sprintf("the issuer to be failing: %t", want), func() error {
			var got struct {
				Failures int
				Failing  map[string]int
			}
			if err := json.Unmarshal([]byte(s.requestOn(s.primary(), "self", "GET", "/node/jwt_keys/refresh/metrics", "").body), &got); err != nil {
				return err
			}
			if (got.Failing[p.URL] > 0) != want || want && got.Failures == 0 {
				return fmt.Errorf("got %+v", got)
			}
			return nil
		})
	}
	rotate := func(kid string) {
		t.Helper()
		key := newES256(t, kid)
		set, err := json.Marshal(object{"keys": []any{key.jwk}})
		if err != nil {
			t.Fatal(err)
		}
		p.keys.Store(new(string(set)))
		token := key.token(t, p.URL+"/t", object{"tid": 7})
		s.poll("the follower to accept the key "+kid, func() error {
			// A follower responds to a read itself, so the primary never sees the token.
			got, err := s.requestAs(tls.Certificate{}, follower, "main", "GET", "/app/log/private/count", "", "authorization", token)
			if err != nil || got.status != http.StatusOK {
				return fmt.Errorf("got %d %s, %v", got.status, got.body, err) //nolint:errorlint // err can be nil
			}
			return nil
		})
	}

	p.publish("first")
	s.pass(bundle(s.user.CertPEM), // does not vouch for the provider
		client.Action{Name: "set_jwt_issuer", Args: object{"issuer": p.URL, "auto_refresh": true, "ca_cert_bundle_name": "provider"}})
	failing(true)
	s.pass(bundle(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.Certificate().Raw}))))
	failing(false)
	rotate("second")
}
