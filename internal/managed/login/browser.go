package login

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"golang.org/x/oauth2"

	"synod/internal/base/hint"
	"synod/internal/net/forward"
)

// callbackPath is the path of the redirect URI, which administrators register at the issuer.
const callbackPath = "/callback"

// WithBrowser signs in with an authorization code and PKCE, as in RFC 8252. It listens on a loopback address,
// calls show with the issuer's page, and waits until the browser returns from there.
func (i *Issuer) WithBrowser(ctx context.Context, listen string, show func(address string)) (*Session, error) {
	if i.config.Endpoint.AuthURL == "" {
		return nil, hint.Add(fmt.Errorf("the issuer %s has no page at which people can sign in", i.unsigned.Issuer), "try --device")
	}
	listener, err := forward.Listen(ctx, listen)
	if err != nil {
		return nil, err
	}
	defer listener.Close()
	config := i.config
	config.RedirectURL = "http://" + listener.Addr().String() + callbackPath
	state, nonce, verifier := rand.Text(), rand.Text(), oauth2.GenerateVerifier()
	show(config.AuthCodeURL(state, oauth2.S256ChallengeOption(verifier), oauth2.SetAuthURLParam("nonce", nonce), oauth2.SetAuthURLParam("prompt", i.prompt)))

	waiting, stop := context.WithCancel(ctx)
	defer stop()
	returned := make(chan url.Values, 1)
	err = forward.Serve(waiting, listener, &http.Server{Handler: callback(state, returned, stop), ReadHeaderTimeout: forward.HeaderTimeout})
	if err != nil {
		return nil, err
	}
	if ctx.Err() != nil {
		return nil, hint.Add(fmt.Errorf("the browser has not returned from the issuer: %w", context.Cause(ctx)), "if your browser runs on another machine, pass --device")
	}
	code, err := i.codeIn(<-returned)
	if err != nil {
		return nil, err
	}
	token, err := config.Exchange(using(ctx, i.web), code, oauth2.VerifierOption(verifier))
	return i.session(ctx, token, nonce, err)
}

// callback passes on the first request with the right state. Any web page can send others, which must not end the wait.
func callback(state string, returned chan<- url.Values, stop func()) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		if r.URL.Path != callbackPath || subtle.ConstantTimeCompare([]byte(query.Get("state")), []byte(state)) != 1 {
			http.Error(w, "This is not the sign-in for which synod login waits. Open the address that the command has printed.", http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.Header().Set("Cache-Control", "no-store")
		_, _ = io.WriteString(w, "You can close this page. The result of synod login is in your terminal.\n")
		select {
		case returned <- query:
		default: // the page was reloaded
		}
		stop()
	}
}

// codeIn returns the authorization code that the browser has brought back.
func (i *Issuer) codeIn(query url.Values) (string, error) {
	issuer := i.unsigned.Issuer
	switch {
	// A hostile issuer can send the browser to an honest one, and would then get that issuer's code (RFC 9207).
	case query.Has("iss") && query.Get("iss") != issuer:
		return "", fmt.Errorf("you have signed in at %.200q, but the server named the issuer %s: the code was not passed on", query.Get("iss"), issuer)
	case query.Has("error"):
		return "", &RefusedError{Issuer: issuer, Code: query.Get("error"), Description: query.Get("error_description")}
	case query.Get("code") == "":
		return "", errors.New("the browser has returned from the issuer without a code")
	}
	return query.Get("code"), nil
}
