package portal

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/url"
	"time"

	"synod/internal/net/forward"
)

// ErrNotLoopback means that other machines could reach the address for the portal.
var ErrNotLoopback = errors.New("the address is not a loopback address: other machines could use the session")

// Limits of the connections of a LocalServer.
const (
	localIdleTimeout    = 2 * time.Minute
	localHeaderBytesMax = 64 << 10
)

// LocalServer serves the portal's pages on this machine, for a managed service elsewhere.
type LocalServer struct {
	Files  fs.FS       // as in Config
	Listen string      // loopback address, host:port; port 0 is any free one
	Server *url.URL    // of the managed service
	Trust  *tls.Config // verifies the managed service
	Log    io.Writer   // receives the log, as text
}

// Run calls started with the address of the pages and serves them until ctx ends.
func (l *LocalServer) Run(ctx context.Context, started func(address string) error) error {
	listener, err := forward.Listen(ctx, l.Listen)
	if errors.Is(err, forward.ErrNotLoopback) {
		return ErrNotLoopback
	}
	if err != nil {
		return err
	}
	defer listener.Close()
	at := listener.Addr()
	web := &http.Server{
		Handler:           Local(l.Files, l.Server, l.Trust, at, slog.New(slog.NewTextHandler(l.Log, nil))),
		ReadHeaderTimeout: forward.HeaderTimeout, IdleTimeout: localIdleTimeout, MaxHeaderBytes: localHeaderBytesMax,
	}
	address := "http://" + at.String() + "/portal/"
	if err := started(address); err != nil {
		return err
	}
	return forward.Serve(ctx, listener, web)
}
