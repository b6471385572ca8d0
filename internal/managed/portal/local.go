package portal

import (
	"crypto/tls"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"time"

	"synod/client"
	"synod/internal/net/forward"
	"synod/internal/net/transport"
)

// localCookie stands for the control plane's session cookie on a member's own
// machine, where there is no TLS to hold a __Host- cookie to.
const localCookie = "synod-local"

const (
	// localTimeout bounds how long a control plane may take to be reached.
	localTimeout = time.Minute
	// localResponseWait bounds how long it may take to begin a response, which may be that of a
	// node to what a member has signed.
	localResponseWait = client.GovernanceTimeout + localTimeout
)

// Local serves the portal's files from this binary, and forwards API requests to a managed
// service elsewhere. So the scripts come from the member's own binary, not from the managed
// service. It is for loopback addresses only. It refuses requests for another
// host than at, so that pages of other sites cannot reach it by a name of their own.
func Local(files fs.FS, upstream *url.URL, trust *tls.Config, at net.Addr, log *slog.Logger) http.Handler {
	own := &Portal{files: files}
	web := transport.New(trust)
	web.ResponseHeaderTimeout, web.DialContext = localResponseWait, transport.Dialer{Timeout: localTimeout}.DialContext
	single := web.Clone() // an old connection could have the key of an earlier certificate
	single.DisableKeepAlives = true
	unreachable := &problem{http.StatusBadGateway, "ControlPlaneUnreachable", "Cannot reach the managed service at " + upstream.Host + ": it does not respond, or its certificate is not from the expected authority. Check --connect and --server-ca."}
	proxy := &httputil.ReverseProxy{
		Transport:     listedOnly{web},
		FlushInterval: -1, // events
		ErrorLog:      slog.NewLogLogger(log.Handler(), slog.LevelDebug),
		Rewrite: func(r *httputil.ProxyRequest) {
			forward.BufferBody(r.Out)
			r.SetURL(upstream)
			r.Out.Host = upstream.Host
			if r.In.Header.Get("Origin") == "http://"+r.In.Host {
				r.Out.Header.Set("Origin", upstream.Scheme+"://"+upstream.Host)
			}
			r.Out.Header.Del("Cookie")
			if c, err := r.In.Cookie(localCookie); err == nil {
				r.Out.AddCookie(&http.Cookie{Name: cookieName, Value: c.Value}) //nolint:gosec // a request has no attributes of cookies
			}
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) {
			fail(w, unreachable)
		},
	}
	return forward.IfAddressed(at, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/portal/v1/") {
			if err := sameOrigin(r); err != nil && !hasBearerToken(r) {
				fail(w, err)
				return
			}
			if r.URL.Path != challengePath {
				proxy.ServeHTTP(finalOnly{w}, r)
			} else if challenge, ok := boundChallenge(r, single, upstream); ok {
				w.Header().Set("Cache-Control", "no-store")
				_ = respond(w, newChallenge{challenge})
			} else {
				fail(w, unreachable)
			}
			return
		}
		securityHeaders(w.Header())
		if !strings.HasPrefix(r.URL.Path, "/portal/") {
			http.Redirect(w, r, "/portal/", http.StatusFound)
			return
		}
		own.static(w, r)
	})
}
