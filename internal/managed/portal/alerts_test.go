package portal_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/model"
)

func TestAlertChangesAreAuditedAndSecretsHidden(t *testing.T) {
	s := newService(t, nil)
	cookie := s.signIn()
	do := func(status int, method, path, body string) string {
		t.Helper()
		return s.want(status, method, "/portal/v1/alerts"+path, body, "Cookie", cookie, "Origin", s.url, "Content-Type", "application/json")
	}
	do(200, "PUT", "/rules", `{"rule":"SynodRequestErrors","network":"net-1","above":0.2,"forSeconds":60}`)
	do(404, "PUT", "/rules", `{"rule":"SynodRequestErrors","network":"other","above":0.2,"forSeconds":60}`)
	do(400, "PUT", "/rules", `{"rule":"SynodRequestErrors","above":-1,"forSeconds":60}`)
	do(400, "PUT", "/rules", `{"rules":[]}`)
	until := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	do(400, "POST", "/silences", `{"rule":"Mistyped","until":"`+until+`"}`)
	do(400, "PUT", "/rules", `{"rule":"SynodQuorumAtRisk","forSeconds":10000000000}`)
	do(400, "PUT", "/channels", `{"name":"long","url":"https://hooks.example.com/`+strings.Repeat("a", 70_000)+`"}`)
	if resp, _ := s.ask("DELETE", "/portal/v1/alerts/channels/x", "", "Cookie", cookie, "Origin", s.url); resp.Header.Get("X-Ms-Ratelimit-Remaining-Subscription-Writes") == "" {
		t.Error("the attempt does not count as a write")
	}
	var silence struct{ ID, By string }
	if err := json.Unmarshal([]byte(do(200, "POST", "/silences", `{"network":"net-1","until":"`+until+`"}`)), &silence); err != nil || silence.By == "" {
		t.Errorf("got %+v, %v, want a silence with its author", silence, err)
	}
	made := do(200, "PUT", "/channels", `{"name":"hook","url":"https://hooks.example.com/secret-path"}`)
	if !strings.Contains(made, "whsec_") {
		t.Errorf("no secret: %s", made)
	}
	do(400, "PUT", "/channels", `{"name":"hook","url":"http://127.0.0.1:1/"}`)
	do(400, "PUT", "/channels", `{"name":"us","email":["ops@example.com"]}`) // no mail server yet
	do(200, "PUT", "/mail", `{"server":"smtp.example.com:587","from":"synod@example.com","user":"synod","password":"the-password"}`)
	do(200, "PUT", "/channels", `{"name":"us","email":["ops@example.com"]}`)
	shown := do(200, "GET", "", "")
	for _, want := range []string{"SynodRequestErrors", `"above":0.2`, "hooks.example.com", "ops@example.com", "smtp.example.com", silence.ID} {
		if !strings.Contains(shown, want) {
			t.Errorf("%s is missing in %s", want, shown)
		}
	}
	for _, secret := range []string{"whsec_", "secret-path", "the-password"} {
		if strings.Contains(shown, secret) {
			t.Errorf("the page shows %s", secret)
		}
	}
	do(200, "DELETE", "/rules/SynodRequestErrors?network=net-1", "")
	do(404, "DELETE", "/rules/SynodRequestErrors?network=net-1", "")
	do(200, "DELETE", "/silences/"+silence.ID, "")
	do(404, "DELETE", "/channels/x", "")
	entries, err := s.store.Audit(t.Context(), model.AuditFilter{Limit: 50})
	if err != nil || len(entries) < 10 || !strings.Contains(entries[0].Action, "alerts/channels/delete") {
		t.Errorf("got %+v, %v, want ten entries or more, the newest of channels/delete", entries, err)
	}
}
