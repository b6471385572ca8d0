//go:build linux && !nonodes

package managedcmd

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/armclient"
	"synod/internal/managed/server"
)

func TestSignInEndsWithItsTokenWhateverTheClocksSay(t *testing.T) {
	c := newCompany(t)
	ann := c.employee(t)
	ann.succeeds("login", "")
	now := time.Now()
	for name, test := range map[string]struct{ issued, expires time.Duration }{
		"Entra dates the token back": {-5 * time.Minute, time.Hour},
		"this clock is behind":       {3 * time.Hour, 4 * time.Hour},
		"this clock is far ahead":    {-3 * time.Hour, -2 * time.Hour},
	} {
		c.issuer.locked(func() {
			c.issuer.claims = map[string]any{"iat": now.Add(test.issued).Unix(), "exp": now.Add(test.expires).Unix()}
		})
		ann.age(0)
		testkit.Must(ann.sessions().Token(t.Context(), c.info.URL, ""))
		s := testkit.Must(ann.sessions().Read(c.info.URL))
		if s.Expires.Before(now.Add(time.Hour-time.Second)) || s.Expires.After(time.Now().Add(time.Hour)) {
			t.Errorf("%s: the token is used for %v, want one hour", name, s.Expires.Sub(now))
		}
	}
}

func TestCommandRenewsOnceWhenTheServerRefusesItsToken(t *testing.T) {
	c := newCompany(t)
	ann := c.employee(t)
	ann.succeeds("login", "")
	expired := map[string]any{"exp": time.Now().Add(-time.Minute).Unix()}
	holdExpiredToken := func() {
		s := testkit.Must(ann.sessions().Read(c.info.URL))
		c.issuer.locked(func() { s.IDToken = c.issuer.idToken(expired) })
		testkit.NoError(t, ann.sessions().Save(t.Context(), s))
	}
	holdExpiredToken()
	ann.succeeds("list", "")

	holdExpiredToken()
	c.issuer.locked(func() { c.issuer.claims = expired })
	ann.fails("list", "sign in with: synod login")
	c.issuer.locked(func() {
		if c.issuer.renewals != 2 {
			t.Errorf("got %d renewals, want one for each command", c.issuer.renewals)
		}
	})
}

func TestPassingFailureOfTheIssuerEndsNothing(t *testing.T) {
	c := newCompany(t)
	ann := c.employee(t)
	c.issuer.locked(func() { c.issuer.devicesOK, c.issuer.busy = true, []int{http.StatusServiceUnavailable} })
	ann.succeeds("login --device", "signed in")

	for _, status := range []int{http.StatusBadRequest, http.StatusTooManyRequests, http.StatusInternalServerError} {
		c.issuer.locked(func() { c.issuer.busy = []int{status, status} })
		ann.age(time.Hour)
		ann.succeeds("list", "")
		ann.succeeds("list", "") // does not ask the issuer again so soon
		ann.age(0)
		ann.fails("list", "try again later")
		ann.succeeds("list", "")
	}
}

func TestLoginAtAnIssuerThatDemandsASecretOfPublicClients(t *testing.T) {
	without := newCompany(t)
	without.issuer.locked(func() { without.issuer.secret = "public" })
	without.employee(t).fails("login", "put it into oidc.cliClientSecret")

	c := newCompany(t, func(c *server.Config) { c.OIDC.CLIClientSecret = "public" })
	c.issuer.locked(func() { c.issuer.secret = "public" })
	ann := c.employee(t)
	ann.succeeds("login", "signed in")
	ann.age(0)
	ann.succeeds("list", "")
}

func TestServerDoesNotPublishThePortalsSecret(t *testing.T) {
	for _, cli := range [][2]string{{"", "other"}, {"portal", "other"}, {"cli", "private"}} {
		config := server.Config{Listen: "127.0.0.1:0"}
		config.OIDC.Issuer, config.OIDC.Audience = newMockIssuer(t).URL, "synod"
		config.OIDC.ClientID, config.OIDC.ClientSecretFile = "portal", writeFile(t, []byte("private\n"))
		config.OIDC.CLIClientID, config.OIDC.CLIClientSecret = cli[0], cli[1]
		s := testkit.Must(server.New(server.Options{Data: t.TempDir(), Config: config, Version: "0.0.0", Log: io.Discard}))
		err := s.Run(t.Context(), func(*armclient.Info) error { return io.EOF })
		if err == nil || !strings.Contains(err.Error(), "must not be the portal's") {
			t.Errorf("client and secret %q: got %v, want a refusal", cli, err)
		}
	}
}
