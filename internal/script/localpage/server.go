package localpage

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/net/forward"
	"synod/internal/net/transport"
)

// pagePath is the address of an application's endpoint GET /.
const pagePath = "/app/"

// ErrNotLoopback means that other machines could reach the address.
var ErrNotLoopback = forward.ErrNotLoopback

// Server serves one page for one service.
type Server struct {
	Header      map[string]string // of the page
	Body        []byte
	Service     *url.URL
	ServiceCert []byte // PEM
}

// Run listens on a loopback address, calls started with the address of the page, and serves
// until ctx ends.
func (s *Server) Run(ctx context.Context, listen string, started func(address string) error) error {
	service, err := identity.ParseCertPEM(s.ServiceCert)
	if err != nil {
		return errors.New("the service's certificate is not PEM")
	}
	listener, err := forward.Listen(ctx, listen)
	if err != nil {
		return err
	}
	defer listener.Close()
	at := listener.Addr()
	if err := started("http://" + at.String() + pagePath); err != nil {
		return err
	}
	web := &http.Server{Handler: s.handler(at, transport.Pinned(service)), ReadHeaderTimeout: forward.HeaderTimeout}
	return forward.Serve(ctx, listener, web)
}

func (s *Server) handler(at net.Addr, trust *tls.Config) http.Handler {
	proxy := &httputil.ReverseProxy{
		Transport: transport.New(trust),
		ErrorLog:  log.New(io.Discard, "", 0),
		Rewrite: func(r *httputil.ProxyRequest) {
			forward.BufferBody(r.Out)
			r.SetURL(s.Service)
			r.Out.Header.Del("Cookie") // browsers share cookies between the ports of a host
			r.Out.Header.Del("Origin")
		},
		ModifyResponse: func(resp *http.Response) error {
			forward.Confine(resp.Header)
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			forward.Refuse(w, http.StatusBadGateway, "ServiceUnreachable", "Cannot reach the service at "+s.Service.Host+": "+err.Error()+". Check --url and --service-cert.")
		},
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		origin := r.Header.Get("Origin")
		switch {
		case !forward.Addressed(r, at), origin != "" && origin != "http://"+r.Host:
			forward.Refuse(w, http.StatusForbidden, synod.CodeAuthorizationFailed, "The request is from another site. Open the address that synod app page printed.")
		case r.URL.Path == pagePath && r.Method == http.MethodGet:
			for name, value := range s.Header {
				w.Header().Set(name, value)
			}
			_, _ = w.Write(s.Body) // fails only if the browser has left
		case r.URL.Path == "/" || r.URL.Path+"/" == pagePath:
			http.Redirect(w, r, pagePath, http.StatusFound)
		case strings.HasPrefix(r.URL.Path, pagePath), strings.HasPrefix(r.URL.Path, "/node/"):
			proxy.ServeHTTP(w, r)
		default:
			forward.Refuse(w, http.StatusNotFound, synod.CodeResourceNotFound, "Only /app and /node are forwarded to the service.")
		}
	})
}
