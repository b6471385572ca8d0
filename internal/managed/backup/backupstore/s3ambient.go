package backupstore

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"synod/internal/base/printable"
	"synod/internal/net/transport"
)

// Ambient credentials are those of the process: in its environment, in its files, or of its role. Whoever chooses an
// address with them can use the process's rights on any bucket, and can have its tokens sent to any endpoint. So only
// Policy.Ambient allows them. An address names exactly one source. Nothing falls back to another source or to an
// anonymous request, and no service has a default address.

// The values of the parameter auth.
const (
	authEnv         = "env"
	authFile        = "file"
	authWebIdentity = "web-identity"
	authContainer   = "container"
	authInstance    = "instance"
)

// Variables by which Amazon's platforms offer a role.
const (
	envTokenFile   = "AWS_WEB_IDENTITY_TOKEN_FILE" //nolint:gosec // the name of a variable
	envRelativeURI = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"
	envFullURI     = "AWS_CONTAINER_CREDENTIALS_FULL_URI"
)

// authTimeout bounds one request to a service that issues credentials.
const authTimeout = 10 * time.Second

// ambient has the parameters of an address that choose ambient credentials.
type ambient struct{ auth, endpoint, file, profile string }

// ambientKeys has a *renewing for each ambient, because a store may be opened for each use. Only
// administrators add to it.
var ambientKeys sync.Map

// ambientSource returns the source that the parameters of an address name. It sends no request.
func ambientSource(q url.Values) (KeySource, error) {
	a := ambient{auth: q.Get("auth"), endpoint: strings.TrimSuffix(q.Get("authEndpoint"), "/"), file: q.Get("authFile"), profile: q.Get("authProfile")}
	err := a.check()
	if err != nil {
		return nil, err
	}
	shared, _ := ambientKeys.LoadOrStore(a, &renewing{source: a.fetch, now: time.Now})
	return shared.(*renewing).get, nil //nolint:forcetypeassert // see ambientKeys
}

func (a ambient) check() error {
	switch a.auth {
	case authEnv, authFile:
		if a.endpoint != "" {
			return fmt.Errorf("auth=%s uses no authEndpoint: remove it", a.auth)
		}
	case authWebIdentity, authInstance:
		if a.endpoint == "" {
			return fmt.Errorf("auth=%s needs the address of the service that issues the credentials: add authEndpoint=URL", a.auth)
		}
	case authContainer:
	default:
		return errors.New("invalid parameter auth of the backup store: use env, file, web-identity, container or instance")
	}
	if a.auth != authFile && a.file+a.profile != "" {
		return errors.New("authFile and authProfile need auth=file")
	}
	u, err := url.Parse(a.endpoint)
	if a.endpoint != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https") {
		return errors.New("invalid parameter authEndpoint of the backup store: use https://HOST or http://HOST")
	}
	return nil
}

// fetch is a KeySource that keeps nothing.
func (a ambient) fetch(ctx context.Context) (Keys, error) {
	from, err := a.provider()
	if err != nil {
		return Keys{}, fmt.Errorf("auth=%s: %w", a.auth, err)
	}
	web := a.client()
	defer web.CloseIdleConnections()
	v, err := from.RetrieveWithCredContext(&credentials.CredContext{Client: web, Context: ctx})
	// On ECS, the path of the request is all that protects the role, and users of a network see this error.
	request, hasURL := errors.AsType[*url.Error](err)
	if hasURL {
		err = request.Err
	}
	_, unread := errors.AsType[*fs.PathError](err)
	switch {
	case err != nil && a.auth == authFile && !unread: // the parser's errors quote lines, which may have a secret
		return Keys{}, errors.New("auth=file: cannot use the profile: check that the file is in UTF-8, that it has the profile " +
			"with both keys, or that the profile's credential_process or SSO session works")
	case err != nil:
		return Keys{}, fmt.Errorf("auth=%s: %s", a.auth, printable.OneLine(fmt.Sprintf("%.500s", err.Error())))
	case v.AccessKeyID != "" && v.SecretAccessKey != "":
		return Keys{Access: v.AccessKeyID, Secret: v.SecretAccessKey, SessionToken: v.SessionToken, Expires: v.Expiration}, nil
	case a.auth == authEnv:
		return Keys{}, errors.New("auth=env: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	return Keys{}, fmt.Errorf("auth=%s: the source has no access key or no secret key", a.auth)
}

// provider returns the S3 client's provider for the source.
func (a ambient) provider() (credentials.Provider, error) {
	switch a.auth {
	case authEnv:
		return &credentials.EnvAWS{}, nil
	case authFile:
		return &credentials.FileAWSCredentials{Filename: a.file, Profile: a.profile}, nil
	}
	// credentials.IAM chooses the kind of role by these variables, in this order. If it chose another kind than the
	// address, it would send that one's token to the wrong service.
	offered, variable := authInstance, ""
	switch {
	case os.Getenv(envTokenFile) != "":
		offered, variable = authWebIdentity, envTokenFile
	case os.Getenv(envRelativeURI) != "":
		offered, variable = authContainer, envRelativeURI
	case os.Getenv(envFullURI) != "":
		offered, variable = authContainer, envFullURI
	}
	switch {
	case offered != a.auth && a.auth == authWebIdentity:
		return nil, errors.New("set " + envTokenFile + " and AWS_ROLE_ARN, or give the pod's service account a role")
	case offered != a.auth && variable == "":
		return nil, errors.New("neither " + envFullURI + " nor " + envRelativeURI + " is set: give the container a role")
	case offered != a.auth:
		return nil, fmt.Errorf("%s is set: remove the variable, or use auth=%s", variable, offered)
	case variable == envFullURI && a.endpoint != "":
		return nil, errors.New(envFullURI + " names the service: remove authEndpoint")
	case variable == envRelativeURI && a.endpoint == "":
		return nil, errors.New(envRelativeURI + " names no host: add authEndpoint=URL")
	}
	if variable == envRelativeURI {
		return &credentials.IAM{Endpoint: a.endpoint + os.Getenv(envRelativeURI)}, nil
	}
	return &credentials.IAM{Endpoint: a.endpoint}, nil
}

// client returns an HTTP client for the source. It follows no redirect, which would pass a token on.
func (a ambient) client() *http.Client {
	web := &http.Client{
		Timeout:       authTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	// The services of containers and instances are local and have no TLS, so a proxy would see the keys.
	switch a.auth {
	case authContainer:
		web.Transport = transport.Direct(config)
	case authInstance:
		web.Transport = sessionOnly{transport.Direct(config)}
	default:
		web.Transport = transport.New(config)
	}
	return web
}

// sessionOnly keeps credentials.IAM from falling back to IMDSv1, which has no protection against forged requests.
type sessionOnly struct{ *http.Transport }

// RoundTrip implements http.RoundTripper.
func (s sessionOnly) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodGet && r.Header.Get(credentials.TokenRequestHeader) == "" {
		return nil, errors.New("the metadata service gave no IMDSv2 token in time: check authEndpoint; in a container, raise the instance's hop limit to 2")
	}
	return s.Transport.RoundTrip(r)
}
