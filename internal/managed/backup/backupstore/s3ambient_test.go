package backupstore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"synod/internal/lab/testkit"
)

// signedBucket accepts each delete, and remembers who has signed the last one.
type signedBucket struct {
	address string
	signer  atomic.Value // "ACCESSKEY TOKEN"
}

func newSignedBucket(t *testing.T) *signedBucket {
	t.Helper()
	for _, name := range []string{
		envTokenFile, envRelativeURI, envFullURI, "AWS_CONTAINER_AUTHORIZATION_TOKEN", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
		"AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY", "AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY", "AWS_SESSION_TOKEN", "AWS_PROFILE",
	} {
		t.Setenv(name, "")
	}
	t.Cleanup(ambientKeys.Clear)
	b := &signedBucket{}
	b.signer.Store("nobody")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, scope, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
		access, _, _ := strings.Cut(scope, "/")
		b.signer.Store(access + " " + r.Header.Get("X-Amz-Security-Token"))
		w.WriteHeader(http.StatusNoContent)
	}))
	t.Cleanup(server.Close)
	b.address = "s3://networks?region=r&endpoint=" + server.URL
	return b
}

// use opens the bucket as an administrator with more parameters, and sends one request.
func (b *signedBucket) use(t *testing.T, parameters string) error {
	t.Helper()
	st, err := Policy{S3: true, Ambient: true}.Open(b.address + parameters)
	if err != nil {
		return err
	}
	return st.Delete(t.Context(), "a")
}

func (b *signedBucket) wantSigner(t *testing.T, want string) {
	t.Helper()
	got := b.signer.Load()
	if got != want {
		t.Errorf("got a request of %q, want %q", got, want)
	}
}

// issuer stands for Amazon's services that issue credentials. It counts the requests.
func issuer(t *testing.T) (address string, requests *atomic.Int32) {
	t.Helper()
	requests = new(atomic.Int32)
	expires := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	const role = `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":"s","Token":"t","Expiration":%q}`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		session := r.Header.Get(credentials.TokenRequestHeader) == "session"
		var body string
		switch {
		case r.URL.Path == "/moved":
			w.Header().Set("Location", "/")
			w.WriteHeader(http.StatusTemporaryRedirect)
		case r.FormValue("WebIdentityToken") == "pod's token" && r.FormValue("RoleArn") == "role":
			body = `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>
				<AccessKeyId>pod</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>` + expires +
				`</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`
		case r.URL.Path == "/task", r.URL.Path == "/agent" && r.Header.Get("Authorization") == "pod's token":
			body = fmt.Sprintf(role, r.URL.Path[1:], expires)
		case r.URL.Path == credentials.TokenPath:
			body = "session"
		case session && r.URL.Path == credentials.DefaultIAMSecurityCredsPath:
			body = "role"
		case session:
			body = fmt.Sprintf(role, "instance", expires)
		default:
			w.WriteHeader(http.StatusForbidden)
		}
		_, _ = w.Write([]byte(body)) //nolint:gosec // a mock for this test, and no browser reads it
	}))
	t.Cleanup(server.Close)
	return server.URL, requests
}

func fileWith(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	testkit.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}

func TestEachSourceSignsOnlyForTheAdministrator(t *testing.T) {
	service, requests := issuer(t)
	token := fileWith(t, "pod's token")
	profiles := fileWith(t, "\ufeff[other]\r\naws_access_key_id=file\r\naws_secret_access_key=s\r\naws_session_token=t\r\n")
	for signer, c := range map[string]struct {
		parameters string
		env        map[string]string
	}{
		"env":      {"&auth=env", map[string]string{"AWS_ACCESS_KEY_ID": "env", "AWS_SECRET_ACCESS_KEY": "s", "AWS_SESSION_TOKEN": "t"}},
		"file":     {"&auth=file&authProfile=other", map[string]string{"AWS_SHARED_CREDENTIALS_FILE": profiles, "AWS_CONFIG_FILE": profiles + ".none"}},
		"pod":      {"&auth=web-identity&authEndpoint=" + service, map[string]string{envTokenFile: token, "AWS_ROLE_ARN": "role"}},
		"task":     {"&auth=container&authEndpoint=" + service, map[string]string{envRelativeURI: "/task"}},
		"agent":    {"&auth=container", map[string]string{envFullURI: service + "/agent", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": token}},
		"instance": {"&auth=instance&authEndpoint=" + service, nil},
	} {
		t.Run(signer, func(t *testing.T) {
			b := newSignedBucket(t)
			for name, value := range c.env {
				t.Setenv(name, value)
			}
			requests.Store(0)
			_, err := Policy{S3: true}.Open(b.address + c.parameters)
			if err == nil || !strings.Contains(err.Error(), "administrator") {
				t.Errorf("a client's address: got %v, want a refusal", err)
			}
			testkit.NoError(t, b.use(t, ""))
			b.wantSigner(t, " ") // anonymous
			if requests.Load() != 0 {
				t.Error("credentials were requested without the administrator's choice")
			}

			testkit.NoError(t, b.use(t, c.parameters))
			b.wantSigner(t, signer+" t")
			first := requests.Load()
			testkit.NoError(t, b.use(t, c.parameters))
			if requests.Load() != first {
				t.Error("a store that was opened again has asked for new credentials")
			}
		})
	}
}

func TestNamedStoreTakesNoParametersOfAClient(t *testing.T) {
	b, clients := newSignedBucket(t), newSignedBucket(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "env")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s")
	named, err := Policy{S3: true, Ambient: true}.Open(b.address + "&auth=env")
	testkit.NoError(t, err)
	_, parameters, _ := strings.Cut(clients.address, "?")
	for _, address := range []string{"store:own?" + parameters, "store:own?asOf=2026-01-01T00:00:00Z&" + parameters} {
		st, err := Policy{S3: true, Named: map[string]Store{"own": named}}.Open(address)
		if err == nil && st.String() != named.String() {
			t.Errorf("%s: got %s, want %s", address, st, named)
		}
	}
}

func TestBadSourceSaysWhyAndSendsNothing(t *testing.T) {
	service, _ := issuer(t)
	token := fileWith(t, "pod's token")
	pod := map[string]string{envTokenFile: token, "AWS_ROLE_ARN": "role"}
	broken := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	t.Cleanup(broken.Close)
	for _, c := range []struct {
		parameters, want string
		env              map[string]string
	}{
		{"&auth=", "use env, file", nil},
		{"&auth=env", "set AWS_ACCESS_KEY_ID", nil},
		{"&auth=env&sessionToken=hush", "both keys and", nil},
		{"&sessionToken=hush", "without its keys", nil},
		{"&auth=file&authFile=" + token + ".none", "no such file", nil},
		{"&auth=file&authFile=" + fileWith(t, "[default]\nhush\n"), "cannot use the profile", nil},
		{"&auth=file&authFile=" + fileWith(t, "[default]\n"), "no access key", nil},
		{"&auth=web-identity&authEndpoint=" + service, "set " + envTokenFile, nil},
		{"&auth=web-identity&authEndpoint=" + service + "/moved", "cannot get credentials", pod},
		{"&auth=container&authEndpoint=" + service, "give the container a role", nil},
		{"&auth=container&authEndpoint=" + service, "403", map[string]string{envRelativeURI: "/other"}},
		{"&auth=container&authEndpoint=" + broken.URL, "auth=container", map[string]string{envRelativeURI: "/v2/credentials/hush"}},
		{"&auth=container", "invalid URL escape", map[string]string{envFullURI: broken.URL + "/hush%"}},
		{"&auth=instance&authEndpoint=" + service, "use auth=web-identity", pod},
	} {
		t.Run(c.want, func(t *testing.T) {
			b := newSignedBucket(t)
			for name, value := range c.env {
				t.Setenv(name, value)
			}
			err := b.use(t, c.parameters)
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hush") {
				t.Errorf("got %v, want %q and no secret", err, c.want)
			}
			b.wantSigner(t, "nobody")
		})
	}
}

// Neither check nor provider sends a request, so this test reaches no service even if it fails.
func TestNoServiceHasADefaultAddress(t *testing.T) {
	newSignedBucket(t)
	t.Setenv(envRelativeURI, "/task")
	_, container := ambient{auth: authContainer}.provider()
	for _, err := range []error{ambient{auth: authInstance}.check(), ambient{auth: authWebIdentity}.check(), container} {
		if err == nil || !strings.Contains(err.Error(), "add authEndpoint") {
			t.Errorf("got %v, want a demand for authEndpoint", err)
		}
	}
}

func TestInstanceIsNotAskedWithoutASession(t *testing.T) {
	service, requests := issuer(t)
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, service, http.NoBody)
	testkit.NoError(t, err)
	_, err = ambient{auth: authInstance}.client().Do(r) //nolint:bodyclose // there is no response
	if err == nil || requests.Load() != 0 {
		t.Errorf("got %v after %d requests, want a refusal", err, requests.Load())
	}
}

func TestOpenStoreFollowsItsKeys(t *testing.T) {
	b := newSignedBucket(t)
	file, secret := fileWith(t, ""), Keys{}
	p := Policy{S3: true, Ambient: true, Keys: func(string) (Keys, error) { return secret, nil }}
	for _, parameters := range []string{"&auth=file&authFile=" + file, "&credentials=secret"} {
		st, err := p.Open(b.address + parameters)
		testkit.NoError(t, err)
		for _, key := range []string{"old", "new"} {
			secret = Keys{Access: key, Secret: "s", SessionToken: key}
			text := fmt.Appendf(nil, "[default]\naws_access_key_id=%s\naws_secret_access_key=s\naws_session_token=%[1]s\n", key)
			testkit.NoError(t, os.WriteFile(file, text, 0o600))
			testkit.NoError(t, st.Delete(t.Context(), "a"))
			b.wantSigner(t, key+" "+key)
		}
	}
}

func TestSessionTokenInAnAddress(t *testing.T) {
	b := newSignedBucket(t)
	b.address = strings.Replace(b.address, "s3://", "s3://key:secret@", 1)
	for _, written := range []string{"a+b/c=", "a%2Bb%2Fc%3D"} {
		testkit.NoError(t, b.use(t, "&sessionToken="+written))
		b.wantSigner(t, "key a+b/c=")
	}
}

func TestKeysAreRenewedAndOutlastAnOutage(t *testing.T) {
	began := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	now, down := began, false
	r := renewing{now: func() time.Time { return now }, source: func(context.Context) (Keys, error) {
		if down {
			return Keys{}, errors.New("it is down")
		}
		return Keys{Access: now.Format("of 15:04"), Expires: now.Add(time.Hour)}, nil
	}}
	for _, step := range []struct {
		minute time.Duration
		down   bool
		want   string
	}{
		{0, false, "of 12:00"},
		{29, false, "of 12:00"},
		{30, false, "of 12:30"},
		{89, true, "of 12:30"},
		{90, true, "the last ones expired at 2026-05-01T13:30:00Z, and the renewal fails: it is down"},
		{91, false, "of 13:31"},
	} {
		now, down = began.Add(step.minute*time.Minute), step.down
		keys, err := r.get(t.Context())
		got := keys.Access
		if err != nil {
			got = err.Error()
		}
		if got != step.want {
			t.Errorf("minute %d: got %q, want %q", step.minute, got, step.want)
		}
	}
	stale := renewing{now: r.now, source: fixed(Keys{Expires: began})}
	_, err := stale.get(t.Context())
	if err == nil || !strings.Contains(err.Error(), "expired at 2026-05-01T12:00:00Z") {
		t.Errorf("got %v, want the time of the expiry", err)
	}
}

func TestStoreSaysThatCredentialsHaveExpired(t *testing.T) {
	t.Parallel()
	for _, code := range []string{"ExpiredToken", "InvalidToken"} {
		t.Run(code, func(t *testing.T) {
			t.Parallel()
			st := bucket(t, func(http.Handler) http.HandlerFunc {
				return func(w http.ResponseWriter, _ *http.Request) { refuseS3(w, 400, code) }
			})
			_, err := st.Dirs(t.Context())
			if !errors.Is(err, ErrDenied) || !strings.Contains(err.Error(), "expired") {
				t.Errorf("got %v, want a refusal that names the expiry", err)
			}
		})
	}
}
