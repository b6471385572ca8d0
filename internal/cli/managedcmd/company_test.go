//go:build linux && !nonodes

package managedcmd

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"io"
	"log"
	"maps"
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

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/armclient"
	"synod/internal/managed/login"
	"synod/internal/managed/server"
)

// mockIssuer is an OpenID provider that demands PKCE, and accepts each refresh token once.
type mockIssuer struct {
	*httptest.Server
	t   *testing.T
	key *ecdsa.PrivateKey

	mu        sync.Mutex
	metadata  map[string]any // replaces parts of the usual metadata
	claims    map[string]any // replaces usual claims
	returns   url.Values     // replaces what the browser brings back
	grant     url.Values     // the last request for a code
	refresh   string         // the valid refresh token
	renewals  int
	isDown    bool
	busy      []int  // statuses of the next responses of the token endpoint, each with temporarily_unavailable
	secret    string // demanded of the public client, as at Google
	devicesOK bool
}

func newMockIssuer(t *testing.T) *mockIssuer {
	t.Helper()
	i := &mockIssuer{t: t, key: testkit.Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))}
	i.Server = quietTLSServer(t, i.serve)
	return i
}

// quietTLSServer does not log the handshakes that tests let fail.
func quietTLSServer(t *testing.T, handler http.HandlerFunc) *httptest.Server {
	t.Helper()
	s := httptest.NewUnstartedServer(handler)
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.StartTLS()
	t.Cleanup(s.Close)
	return s
}

func (i *mockIssuer) locked(change func()) {
	i.mu.Lock()
	defer i.mu.Unlock()
	change()
}

func (i *mockIssuer) serve(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	defer i.mu.Unlock()
	r.Body = http.MaxBytesReader(w, r.Body, 1<<16)
	if r.ParseForm() != nil || i.isDown {
		http.Error(w, "secret-of-the-response", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	var out map[string]any
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		out = map[string]any{
			"issuer": i.URL, "jwks_uri": i.URL + "/keys", "authorization_endpoint": i.URL + "/auth", "token_endpoint": i.URL + "/token",
			"device_authorization_endpoint": i.URL + "/device", "revocation_endpoint": i.URL + "/revoke",
			"scopes_supported": []string{"openid", "offline_access"}, "id_token_signing_alg_values_supported": []string{"ES256"},
		}
		maps.Copy(out, i.metadata)
	case "/keys":
		point := testkit.Must(i.key.PublicKey.Bytes())
		out = map[string]any{"keys": []any{map[string]string{"kty": "EC", "crv": "P-256", "kid": "k", "x": encode(point[1:33]), "y": encode(point[33:])}}}
	case "/auth":
		i.grant = r.Form
		back := url.Values{"code": {"code"}, "state": {r.Form.Get("state")}, "iss": {i.URL}}
		maps.Copy(back, i.returns)
		w.Header().Set("Location", r.Form.Get("redirect_uri")+"?"+back.Encode())
		w.WriteHeader(http.StatusFound)
	case "/device":
		i.grant = r.Form
		out = map[string]any{"device_code": "code", "user_code": "WDJB-MJHT", "verification_uri": i.URL + "/enter", "expires_in": 60, "interval": 1}
	case "/token":
		if len(i.busy) > 0 {
			w.WriteHeader(i.busy[0])
			i.busy = i.busy[1:]
			_, _ = io.WriteString(w, `{"error": "temporarily_unavailable"}`)
			return
		}
		out = i.tokens(r.Form)
	case "/revoke":
		if r.Form.Get("token") == i.refresh && r.Form.Get("client_id") == "cli" {
			i.refresh = ""
		}
	}
	if out["error"] != nil {
		w.WriteHeader(http.StatusBadRequest)
	}
	_ = json.NewEncoder(w).Encode(out)
}

func (i *mockIssuer) tokens(form url.Values) map[string]any {
	if form.Get("client_secret") != i.secret {
		return map[string]any{"error": "invalid_request", "error_description": "client_secret is missing."}
	}
	sum := sha256.Sum256([]byte(form.Get("code_verifier")))
	isValid := encode(sum[:]) == i.grant.Get("code_challenge")
	if form.Has("refresh_token") {
		isValid = form.Get("refresh_token") == i.refresh
		i.renewals++
	}
	i.refresh = ""
	if !isValid || form.Get("client_id") != "cli" {
		return map[string]any{"error": "invalid_grant"}
	}
	if form.Has("device_code") && !i.devicesOK {
		return map[string]any{"error": "access_denied"}
	}
	if strings.Contains(i.grant.Get("scope"), "offline_access") {
		i.refresh = rand.Text()
	}
	return map[string]any{"token_type": "Bearer", "access_token": "access", "refresh_token": i.refresh, "id_token": i.idToken(i.claims)}
}

func (i *mockIssuer) idToken(changed map[string]any) string {
	claims := map[string]any{
		"iss": i.URL, "aud": "cli", "sub": "ann-1", "email": "ann@company.example", "groups": []string{"ops"}, "jti": rand.Text(),
		"nonce": i.grant.Get("nonce"), "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix(),
	}
	maps.Copy(claims, changed)
	signed := encode([]byte(`{"alg":"ES256","kid":"k"}`)) + "." + encode(testkit.Must(json.Marshal(claims)))
	sum := sha256.Sum256([]byte(signed))
	r, s, err := ecdsa.Sign(rand.Reader, i.key, sum[:])
	if err != nil {
		i.t.Error(err)
	}
	return signed + "." + encode(slices.Concat(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))))
}

func encode(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }

func writeFile(t *testing.T, text []byte) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "file")
	testkit.NoError(t, os.WriteFile(file, text, 0o600))
	return file
}

// certificateOf returns the certificate that all servers of package httptest share.
func certificateOf(s *httptest.Server) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
}

// startServer runs a real managed service until the test ends.
func startServer(t *testing.T, config server.Config) *armclient.Info {
	t.Helper()
	tier.Check(t)
	config.Listen = "127.0.0.1:0"
	s := testkit.Must(server.New(server.Options{Data: t.TempDir(), Config: config, Version: "0.0.0", Log: io.Discard}))
	started := make(chan *armclient.Info, 1)
	ended := make(chan error, 1)
	// Goroutine: the test, which waits for it.
	go func() {
		ended <- s.Run(t.Context(), func(info *armclient.Info) error {
			started <- info
			return nil
		})
	}()
	select {
	case err := <-ended:
		t.Fatal(err)
		return nil
	case info := <-started:
		t.Cleanup(func() { testkit.NoError(t, <-ended) })
		return info
	}
}

// person runs commands with their own state directory, and has a browser.
type person struct {
	t         *testing.T
	variables map[string]string
	browser   *http.Client
	answer    string // to a question; "" for a script
}

func newPerson(t *testing.T, variables map[string]string) *person {
	t.Helper()
	p := &person{t: t, variables: map[string]string{"XDG_STATE_HOME": t.TempDir(), "SYNOD_SERVER_DATA": t.TempDir()}}
	maps.Copy(p.variables, variables)
	return p
}

func (p *person) env() *command.Env {
	return &command.Env{
		Stdin: strings.NewReader(p.answer + "\n"), Stdout: io.Discard, Stderr: io.Discard, AssumeTerminal: p.answer != "",
		Getenv: func(name string) string { return p.variables[name] },
	}
}

func (p *person) sessions() login.Store { return login.Open(p.env().State()) }

// screen collects a command's output, and opens the address of a sign-in.
type screen struct {
	strings.Builder
	open func(address string)
}

func (s *screen) Write(b []byte) (int, error) {
	_, address, found := strings.Cut(string(b), "on this machine:\n")
	if found {
		s.open(strings.TrimSpace(address))
	}
	return s.Builder.Write(b)
}

// run returns what a command prints, with its error and hint.
func (p *person) run(line string) (string, error) {
	var visits sync.WaitGroup
	defer visits.Wait()
	// Goroutine: this function, which waits for it.
	out := &screen{open: func(address string) { visits.Go(func() { p.visit(address) }) }}
	env := p.env()
	env.Stdout, env.Stderr = out, out
	root := &cobra.Command{SilenceErrors: true, SilenceUsage: true}
	root.AddCommand(NewLogin(env), NewLogout(env), newNetworkList(env))
	noActivation := func(env *command.Env, c *cobra.Command, _ func() []string) *command.Printer {
		return command.NewPrinter(env, c)
	}
	root.AddCommand(NewNetwork(env, noActivation), NewBackup(env), NewOperation(env), NewUpgrade(env))
	root.SetArgs(strings.Fields(line))
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Minute)
	defer cancel()
	err := root.ExecuteContext(ctx)
	if err != nil {
		return out.String() + err.Error() + "\n" + hint.Of(err), err
	}
	return out.String(), nil
}

// visit signs in, after another page has sent the command a code with a wrong state.
func (p *person) visit(address string) {
	forged := testkit.Must(url.Parse(address)).Query().Get("redirect_uri") + "?code=forged&state=guessed"
	for _, page := range []struct {
		address string
		status  int
	}{{forged, http.StatusBadRequest}, {address, http.StatusOK}} {
		resp, err := p.browser.Do(testkit.Must(http.NewRequestWithContext(p.t.Context(), http.MethodGet, page.address, http.NoBody)))
		if err != nil {
			p.t.Error(err)
			return
		}
		if resp.Body.Close() != nil || resp.StatusCode != page.status {
			p.t.Errorf("%s: got status %d, want %d", page.address, resp.StatusCode, page.status)
		}
	}
}

func (p *person) succeeds(line, want string) {
	p.t.Helper()
	out, err := p.run(line)
	if err != nil || !strings.Contains(out, want) {
		p.t.Fatalf("%s: want success with %q, got:\n%s", line, want, out)
	}
}

func (p *person) fails(line, want string) {
	p.t.Helper()
	out, err := p.run(line)
	if err == nil || !strings.Contains(out, want) || strings.Contains(out, "secret-of") {
		p.t.Fatalf("%s: want an error with %q, got:\n%s", line, want, out)
	}
}
