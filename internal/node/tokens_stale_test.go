package node_test

import (
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit/tier"
)

// The host can delay an issuer's response. Meanwhile members may withdraw the CA, or a catch-up may
// replace forged tables that named it.
func TestTokenKeysNeedTheCurrentCABundle(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	p := newProvider(t)
	p.publish("stale")
	asked, resume := make(chan struct{}), make(chan struct{})
	tell := sync.OnceFunc(func() { close(asked) })
	slow := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		tell()
		select {
		case <-resume:
			p.Config.Handler.ServeHTTP(w, r)
		case <-r.Context().Done():
			panic(http.ErrAbortHandler)
		}
	}))
	t.Cleanup(slow.Close)
	s := startNodes(t, 1, func(cfg object) { set(cfg, "1s", "jwt", "key_refresh_interval") })
	bundle := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: slow.Certificate().Raw}))
	s.pass(client.Action{Name: "set_ca_cert_bundle", Args: object{"name": "provider", "cert_bundle": bundle}},
		client.Action{Name: "set_jwt_issuer", Args: object{"issuer": slow.URL, "auto_refresh": true, "ca_cert_bundle_name": "provider"}})
	<-asked
	s.pass(client.Action{Name: "remove_ca_cert_bundle", Args: object{"name": "provider"}})
	close(resume)
	primary := s.primary()
	s.poll("the refresh after the delayed one", func() error {
		if !strings.Contains(primary.said.String(), "the issuer's CA certificate bundle does not exist") {
			return errors.New("none")
		}
		return nil
	})
	s.pass(client.Action{Name: "trigger_ledger_chunk"}) // commits what the refresh has written
	var trust struct{ Keys map[string]any }
	if err := s.dial(nil).Governance(t.Context(), "service/jwk", &trust); err != nil || len(trust.Keys) > 0 {
		t.Errorf("got keys %v and error %v, want neither", trust.Keys, err)
	}
}
