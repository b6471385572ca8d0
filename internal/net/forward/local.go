package forward

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"

	"synod/internal/base/hint"
)

// ErrNotLoopback means that other machines could reach the address.
var ErrNotLoopback = errors.New("the address is not a loopback address: requests would cross the network without TLS")

// Listen listens on a loopback address, and opens no other.
func Listen(ctx context.Context, address string) (net.Listener, error) {
	at, err := net.ResolveTCPAddr("tcp", address)
	if err == nil && !at.IP.IsLoopback() {
		return nil, ErrNotLoopback
	}
	var listener net.Listener
	if err == nil {
		listener, err = (&net.ListenConfig{}).Listen(ctx, "tcp", at.String())
	}
	if err != nil {
		return nil, hint.Add(fmt.Errorf("listen: %w", err), "pass another address with --listen")
	}
	return listener, nil
}

// Addressed reports whether a request names the listener's address, or localhost with its port. Any
// other name may be that of a web site whose DNS answers with this address.
func Addressed(r *http.Request, at net.Addr) bool {
	own, ok := at.(*net.TCPAddr)
	if !ok {
		return false
	}
	host, port, err := net.SplitHostPort(r.Host)
	if err != nil {
		host, port = strings.Trim(r.Host, "[]"), "80"
	}
	return port == strconv.Itoa(own.Port) && (host == own.IP.String() || strings.EqualFold(host, "localhost"))
}

// IfAddressed serves pages only for the requests that are Addressed.
func IfAddressed(at net.Addr, pages http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !Addressed(r, at) {
			http.Error(w, "unknown host name: open the address that this process printed at its start", http.StatusMisdirectedRequest)
			return
		}
		pages(w, r)
	})
}

// Confine changes the header of a service's response. It has the proxy's origin, so it must never run as code.
func Confine(h http.Header) {
	h.Set("Content-Security-Policy", "sandbox; default-src 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Del("Set-Cookie")
}

// Refuse responds with an error in the service's format.
func Refuse(w http.ResponseWriter, status int, code, message string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]any{"error": map[string]string{"code": code, "message": message}}) // fails only if the caller has left
}
