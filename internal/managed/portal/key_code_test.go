package portal_test

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"synod/internal/managed/azure"
)

// TestKeyElsewhereJoinsAndSignsIn accepts an invitation with public keys alone. Only a signature gives a session.
func TestKeyElsewhereJoinsAndSignsIn(t *testing.T) {
	s := newService(t, nil)
	owner := s.signIn()
	key := newBrowserKey(t)
	post := []string{"Origin", s.url, "Content-Type", "application/json"}
	accept := func(status int, secret, encryptionKey string) {
		t.Helper()
		in := map[string]string{"invitation": secret, "certificate": key.certificate, "encryptionKey": encryptionKey}
		resp, text := s.ask("POST", "/portal/v1/invitation/keys", body(t, in), post...)
		if resp.StatusCode != status || len(resp.Cookies()) > 0 {
			t.Fatalf("got %d, %s, want %d and no cookie", resp.StatusCode, text, status)
		}
	}
	code := func(status int, k browserKey) string {
		t.Helper()
		text := s.want(status, "POST", "/portal/v1/key-codes", body(t, map[string]any{"member": k.prove(t, s.url, s.challenge())}), post...)
		var made struct{ Code string }
		if err := json.Unmarshal([]byte(text), &made); err != nil {
			t.Fatal(err)
		}
		return `{"code":"` + made.Code + `"}`
	}
	secret, id := s.invite(owner, `{"name":"Contoso"}`)
	code(http.StatusForbidden, key)
	accept(http.StatusNotFound, "wrong", key.public)
	accept(http.StatusBadRequest, secret, "")
	accept(http.StatusNoContent, secret, key.public)
	other, _ := s.invite(owner, `{"name":"Another name"}`)
	accept(http.StatusConflict, other, key.public)
	forged := key
	forged.private = newBrowserKey(t).private
	code(http.StatusUnauthorized, forged)

	once := code(http.StatusOK, key)
	resp, _ := s.ask("POST", "/portal/v1/session", once, post...)
	s.want(http.StatusOK, "GET", "/portal/v1/networks/net-1", "", "Cookie", cookieOf(resp))
	s.want(http.StatusForbidden, "GET", "/portal/v1/activity", "", "Cookie", cookieOf(resp))
	s.want(http.StatusUnauthorized, "POST", "/portal/v1/session", once, post...)

	expired := code(http.StatusOK, key)
	s.moved.Add(int64(11 * time.Minute))
	s.want(http.StatusUnauthorized, "POST", "/portal/v1/session", expired, post...)

	kept := code(http.StatusOK, key)
	s.want(http.StatusNoContent, "DELETE", invitationsPath+"/"+id+"?api-version="+azure.OwnVersion, "", "Cookie", owner, "Origin", s.url)
	s.want(http.StatusForbidden, "POST", "/portal/v1/session", kept, post...)
}
