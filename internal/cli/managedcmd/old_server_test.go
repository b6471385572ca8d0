package managedcmd

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/armclient"
	"synod/internal/managed/azure"
)

func TestOldServerGetsNoChange(t *testing.T) {
	for name, tc := range map[string]struct {
		use     tokenUse
		status  int
		code    string
		refused bool
	}{
		"0.5.0":                   {withToken, http.StatusNotFound, azure.CodeNoSuchPath, true},
		"0.5.0 without a token":   {withoutToken, http.StatusUnauthorized, azure.CodeAuthenticationFailed, true},
		"0.6.0 without an issuer": {withToken, http.StatusNotFound, azure.CodeNotFound, false},
	} {
		t.Run(name, func(t *testing.T) {
			var changed atomic.Bool
			server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method != http.MethodGet {
					changed.Store(true)
					return
				}
				w.WriteHeader(tc.status)
				_, _ = fmt.Fprintf(w, `{"error":{"code":%q}}`, tc.code)
			}))
			defer server.Close()
			cl := testkit.Must(armclient.Dial(armclient.Config{
				URL: server.URL, Authority: []byte(identity.CertPEM(server.Certificate().Raw)),
				BeforeChange: func(ctx context.Context, cl *armclient.Client) error { return refuseOldServer(ctx, cl, tc.use) },
			}))
			defer cl.Close()
			_, err := cl.Do(t.Context(), armclient.Call{Method: http.MethodDelete, Path: "/bank"}, nil)
			refused := err != nil && strings.Contains(err.Error(), "older than 0.6.0")
			if refused != tc.refused || changed.Load() == tc.refused {
				t.Errorf("got %v, and a change: %t; want a refusal: %t", err, changed.Load(), tc.refused)
			}
		})
	}
}
