//go:build linux && !nonodes

package managedcmd

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/api"
	"synod/internal/managed/armclient"
	"synod/internal/managed/login"
	"synod/internal/managed/model"
	"synod/internal/managed/server"
	"synod/internal/managed/server/credentials"
)

// company has a real server, at which the group ops may read, and a mock issuer with a private CA.
type company struct {
	issuer *mockIssuer
	info   *armclient.Info
	ca     string // file with the CAs of both
}

func newCompany(t *testing.T, change ...func(*server.Config)) *company {
	t.Helper()
	c := &company{issuer: newMockIssuer(t)}
	var config server.Config
	config.OIDC.Issuer, config.OIDC.Audience, config.OIDC.CLIClientID = c.issuer.URL, "synod", "cli"
	config.OIDC.CA = writeFile(t, certificateOf(c.issuer.Server))
	for _, apply := range change {
		apply(&config)
	}
	c.info = startServer(t, config)
	c.ca = writeFile(t, slices.Concat(testkit.Must(os.ReadFile(c.info.CA)), certificateOf(c.issuer.Server)))
	store := testkit.Must(model.OpenStore(t.Context(), filepath.Join(c.info.Data, "server.db"), time.Now))
	testkit.NoError(t, store.AddRole(t.Context(), model.RoleAssignment{Principal: "group:ops", Role: "reader", Scope: "/"}))
	testkit.NoError(t, store.Close())
	return c
}

func (c *company) employee(t *testing.T) *person {
	t.Helper()
	p := newPerson(t, map[string]string{"SYNOD_SERVER": c.info.URL, "SYNOD_SERVER_CA": c.ca})
	p.browser = c.issuer.Client()
	return p
}

// age makes the renewal of a person's token due. The token then still lasts for left.
func (p *person) age(left time.Duration) {
	s := testkit.Must(p.sessions().Read(p.variables["SYNOD_SERVER"]))
	s.RenewAt, s.Expires = time.Now(), time.Now().Add(left)
	testkit.NoError(p.t, p.sessions().Save(p.t.Context(), s))
}

func (p *person) wantNoSession() {
	p.t.Helper()
	_, err := p.sessions().Read(p.variables["SYNOD_SERVER"])
	if !errors.Is(err, login.ErrNone) {
		p.t.Errorf("got %v, want no session", err)
	}
}

func TestLoginGivesTheRolesOfAGroupUntilLogout(t *testing.T) {
	c := newCompany(t)
	ann := c.employee(t)
	ann.fails("list", "synod login --server")
	ann.succeeds("login", `as "ann@company.example"`)
	delete(ann.variables, "SYNOD_SERVER_CA") // the sign-in has it
	ann.succeeds("list", "")
	files := testkit.Must(filepath.Glob(filepath.Join(ann.variables["XDG_STATE_HOME"], "synod-logins", "*.json")))
	if len(files) != 1 || testkit.Must(os.Stat(files[0])).Mode().Perm() != 0o600 {
		t.Errorf("got %v, want one file that only its owner can read", files)
	}
	ann.variables["SYNOD_TOKEN"] = "wrong"
	ann.fails("list", "unset SYNOD_TOKEN")
	delete(ann.variables, "SYNOD_TOKEN")

	ann.succeeds("logout -o json", `"revoked": true`)
	c.issuer.locked(func() {
		if c.issuer.refresh != "" {
			t.Error("the issuer still accepts the refresh token")
		}
	})
	ann.wantNoSession()
	ann.fails("logout", "not signed in")

	c.issuer.locked(func() {
		c.issuer.claims = map[string]any{"groups": []string{"sales"}}
		c.issuer.metadata = map[string]any{"revocation_endpoint": ""}
	})
	bob := c.employee(t)
	bob.succeeds("login", "warning: the server says")
	bob.fails("list", "AuthorizationFailed")
	bob.succeeds("logout", "not revoked")
	bob.wantNoSession()
}

func TestLoginAndLogoutSayWhichCredentialAppliesNext(t *testing.T) {
	c := newCompany(t)
	ann := c.employee(t)
	ann.succeeds("login", "now use this sign-in")
	ann.succeeds("logout", "no credential for this server")

	ann.variables["SYNOD_SERVER_DATA"] = c.info.Data
	ann.succeeds("login", "now use this sign-in")
	ann.succeeds("logout", "which allows everything")
	ann.succeeds("list", "")

	ann.variables["SYNOD_TOKEN"] = "another"
	ann.succeeds("login", "commands use SYNOD_TOKEN")
	ann.succeeds("logout", "commands use SYNOD_TOKEN")
}

func TestLoginWithADeviceCode(t *testing.T) {
	c := newCompany(t)
	ann := c.employee(t)
	ann.fails("login --device", "access_denied")
	ann.wantNoSession()
	c.issuer.locked(func() { c.issuer.devicesOK = true })
	ann.succeeds("login --device", "/enter in a browser, and enter the code WDJB-MJHT")
	ann.succeeds("list", "")
	c.issuer.locked(func() { c.issuer.metadata = map[string]any{"device_authorization_endpoint": ""} })
	ann.fails("login --device", "offers no device codes")
}

func TestCommandsRenewTheSignInOneAtATime(t *testing.T) {
	c := newCompany(t)
	ann := c.employee(t)
	ann.succeeds("login", "")
	running := testkit.Must((&control{env: ann.env(), url: c.info.URL}).connect(withToken))
	defer running.Close()
	request := func() error {
		_, err := running.Do(t.Context(), armclient.Call{Method: http.MethodGet, Path: "/subscriptions"}, nil)
		return err
	}
	wantRenewals := func(want int) {
		t.Helper()
		c.issuer.locked(func() {
			if c.issuer.renewals != want {
				t.Errorf("got %d renewals, want %d", c.issuer.renewals, want)
			}
		})
	}
	ann.age(0)
	var commands sync.WaitGroup
	for range 8 {
		// Goroutine: the test, which waits for it.
		commands.Go(func() {
			out, err := ann.run("list")
			if err != nil {
				t.Error(out)
			}
		})
	}
	commands.Wait()
	wantRenewals(1)
	ann.age(0)
	testkit.NoError(t, request()) // with the refresh token that another command has saved
	wantRenewals(2)

	c.issuer.locked(func() { c.issuer.isDown = true })
	ann.age(time.Hour)
	ann.succeeds("list", "")
	ann.age(0)
	ann.fails("list", "status 503")
	c.issuer.locked(func() { c.issuer.isDown = false })
	ann.succeeds("list", "")

	// An account that the issuer has closed does not fall back to the token that allows everything.
	ann.variables["SYNOD_SERVER_DATA"] = c.info.Data
	c.issuer.locked(func() { c.issuer.refresh = "" })
	ann.age(time.Hour)
	ann.fails("list", "sign in again with: synod login")
	ann.succeeds("logout", "")
	err := request()
	if !errors.Is(err, login.ErrNone) {
		t.Errorf("after the logout, a running command gets %v", err)
	}
}

func TestLoginRefusesWhatTheIssuerMustNotSend(t *testing.T) {
	c := newCompany(t)
	for _, test := range []struct {
		want             string
		metadata, claims map[string]any
		returns          url.Values
	}{
		{want: "names another issuer", metadata: map[string]any{"issuer": "https://other.example"}},
		{want: "no HTTPS address", metadata: map[string]any{"token_endpoint": "http://other.example/token"}},
		{want: "no HTTPS address", metadata: map[string]any{"authorization_endpoint": "file:///program"}},
		{want: "the code was not passed on", returns: url.Values{"iss": {"https://other.example"}}},
		{want: "access_denied", returns: url.Values{"error": {"access_denied"}}},
		{want: "ID token that is invalid", claims: map[string]any{"nonce": "another"}},
		{want: "ID token that is invalid", claims: map[string]any{"aud": "payroll"}},
		{want: "ID token that is invalid", claims: map[string]any{"iss": "https://other.example"}},
		{want: "the server refuses its token", claims: map[string]any{"aud": []string{"cli", "payroll"}, "azp": "payroll"}},
		{want: "the server refuses its token", claims: map[string]any{"exp": 1}},
	} {
		c.issuer.locked(func() {
			c.issuer.metadata, c.issuer.claims, c.issuer.returns = test.metadata, test.claims, test.returns
		})
		ann := c.employee(t)
		ann.fails("login", test.want)
		ann.wantNoSession()
	}
	c.employee(t).fails("login --listen 0.0.0.0:0", "no loopback address")
	c.employee(t).fails("login --server-ca "+c.info.CA, "put both certificates into that file")
}

func TestServerSaysWhatLoginLacks(t *testing.T) {
	secret := writeFile(t, []byte("secret"))
	newCompany(t, func(c *server.Config) { c.OIDC.CA = "" }).employee(t).fails("login", "set oidc.ca")
	newCompany(t, func(c *server.Config) { c.OIDC.Issuer = "" }).employee(t).fails("login", "set oidc.issuer")
	newCompany(t, func(c *server.Config) { c.OIDC.CLIClientID, c.OIDC.ClientID = "", "cli" }).employee(t).succeeds("login", "signed in")
	c := newCompany(t, func(c *server.Config) {
		c.OIDC.CLIClientID, c.OIDC.ClientID, c.OIDC.ClientSecretFile = "", "cli", secret
	})
	ann := c.employee(t)
	ann.fails("login", "set oidc.cliClientId")
	ann.variables["SYNOD_TOKEN"] = c.issuer.idToken(nil)
	out, err := ann.run("list")
	if err == nil || strings.Contains(out, "synod login") {
		t.Errorf("want the portal's ID token refused, and no advice to run synod login, got:\n%s", out)
	}
}

// otherServer names an issuer, and keeps the credentials that it gets.
type otherServer struct {
	*httptest.Server
	mu     sync.Mutex
	tokens []string
}

func newOtherServer(t *testing.T, offer api.Login) *otherServer {
	t.Helper()
	s := &otherServer{}
	s.Server = quietTLSServer(t, func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.tokens = append(s.tokens, r.Header.Values("Authorization")...)
		_ = json.NewEncoder(w).Encode(offer) //nolint:gosec // the secret of a public client
	})
	return s
}

func (s *otherServer) wantNoToken(t *testing.T) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.tokens) > 0 {
		t.Errorf("another server got %d tokens", len(s.tokens))
	}
}

func TestAnotherServerGetsNoTokenOfASignIn(t *testing.T) {
	c := newCompany(t)
	ann := c.employee(t)
	ann.succeeds("login", "issuer  "+c.issuer.URL+"\nclient  cli\n")
	other := newOtherServer(t, api.Login{Issuer: c.issuer.URL, ClientID: "cli"})
	ann.succeeds("list --server "+other.URL, "")
	ann.answer = "n"
	ann.fails("login --server "+other.URL, "your sign-in for "+c.info.URL+" has the same issuer and client")
	other.wantNoToken(t)

	ann.answer = ""
	ann.fails("login --server "+other.URL, "nobody has confirmed the warning")
	for want, offer := range map[string]api.Login{
		"which is no HTTPS address": {Issuer: "http://login.example", ClientID: "cli"},
		"names the issuer":          {Issuer: "https://login.company.example@other.example", ClientID: "cli"},
		"invalid client ID":         {Issuer: c.issuer.URL, ClientID: "cli\nissuer  https://login.company.example"},
		"a sign-in does not need":   {Issuer: c.issuer.URL, ClientID: "cli", Scopes: []string{"audience:server:client_id:payroll"}},
		"too many to show":          {Issuer: c.issuer.URL, ClientID: "cli", Scopes: append(slices.Repeat([]string{"profile"}, 200), "payroll")},
		"asks for the scope":        {Issuer: c.issuer.URL, ClientID: "cli", Scopes: []string{"email audience:server:client_id:payroll"}},
	} {
		other := newOtherServer(t, offer)
		ann.fails("login --server "+other.URL, want)
		other.wantNoToken(t)
	}
}

func TestTheServersOwnCACannotPoseAsTheIssuer(t *testing.T) {
	dir := t.TempDir()
	authority := testkit.Must(credentials.OpenAuthority(dir, time.Now))
	forged := httptest.NewUnstartedServer(http.NotFoundHandler())
	forged.TLS = &tls.Config{Certificates: []tls.Certificate{*testkit.Must(authority.Issue([]string{"127.0.0.1"}))}, MinVersion: tls.VersionTLS12}
	forged.StartTLS()
	defer forged.Close()
	ca := testkit.Must(os.ReadFile(filepath.Join(dir, "ca.pem")))
	_, err := login.Discover(t.Context(), "https://synod.example", api.Login{Issuer: forged.URL, ClientID: "cli"}, ca)
	if !errors.As(err, new(*tls.CertificateVerificationError)) {
		t.Errorf("got %v, want the certificate refused", err)
	}
}

// A directory in a context comes with its token, which commands would send to the context's server after synod logout.
func TestContextOfASignInNamesNoDirectoryOfAnotherServer(t *testing.T) {
	c := newCompany(t)
	ann := c.employee(t)
	ann.succeeds("login", "")
	for _, ca := range []string{c.ca, ""} { // the sign-in has the CA too
		n := &control{env: ann.env(), data: t.TempDir(), url: c.info.URL, ca: ca}
		if got := n.managed("/subscriptions/s/resourceGroups/g/providers/p/t/bank").Data; got != "" {
			t.Errorf("with --server-ca %q, the context names %s", ca, got)
		}
	}
}

func TestLoginShowsEachScopeThatItAsksFor(t *testing.T) {
	c := newCompany(t)
	_, shown, _ := strings.Cut(testkit.Must(c.employee(t).run("login")), "\nscopes  ")
	shown, _, _ = strings.Cut(shown, "\n")
	var asked string
	c.issuer.locked(func() { asked = c.issuer.grant.Get("scope") })
	for _, scope := range append(strings.Fields(asked), "offline_access") {
		if !strings.Contains(shown, scope) {
			t.Errorf("the confirmation %q lacks the scope %s", shown, scope)
		}
	}
}

func TestLoginWithAHomeThatDoesNotExist(t *testing.T) {
	p := newPerson(t, map[string]string{"XDG_STATE_HOME": "", "HOME": filepath.Join(t.TempDir(), "gone")})
	p.fails("login", "set HOME to a directory that exists")
}
