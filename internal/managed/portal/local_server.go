package portal

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"time"

	"synod/internal/base/hint"
)

// ErrNotLoopback means that other machines could reach the address for the portal.
var ErrNotLoopback = errors.New("the address is not a loopback address: other machines could use the session")

// Limits of the connections of a LocalServer.
const (
	localHeaderTimeout  = 10 * time.Second
	localIdleTimeout    = 2 * time.Minute
	localHeaderBytesMax = 64 << 10
)

// LocalServer serves the portal's pages on this machine, for a managed service elsewhere.
type LocalServer struct {
	Listen    string    // loopback address, host:port; port 0 is any free one
	Server    *url.URL  // of the managed service
	Authority []byte    // CA certificate of the managed service, PEM
	Log       io.Writer // receives the log, as text
}

// Run calls started with the address of the pages and serves them until ctx ends.
func (l *LocalServer) Run(ctx context.Context, started func(address string) error) error {
	trust := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	if !trust.RootCAs.AppendCertsFromPEM(l.Authority) {
		return errors.New("CA certificate of the server is not PEM")
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", l.Listen)
	if err != nil {
		return hint.Add(fmt.Errorf("listen: %w", err), "pass another address with --listen")
	}
	defer listener.Close()
	at, ok := listener.Addr().(*net.TCPAddr)
	if !ok || !at.IP.IsLoopback() {
		return ErrNotLoopback
	}
	hosts := []string{at.String(), fmt.Sprintf("localhost:%d", at.Port)}
	web := &http.Server{
		Handler:           Local(l.Server, trust, hosts, slog.New(slog.NewTextHandler(l.Log, nil))),
		ReadHeaderTimeout: localHeaderTimeout, IdleTimeout: localIdleTimeout, MaxHeaderBytes: localHeaderBytesMax,
	}
	address := "http://" + at.String() + "/portal/"
	if err := started(address); err != nil {
		return err
	}
	ended := make(chan error, 1)
	// Goroutine: serves until the context ends. Run waits.
	go func() { ended <- web.Serve(listener) }()
	select {
	case err = <-ended:
	case <-ctx.Done():
		stopping, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		if web.Shutdown(stopping) != nil {
			err = web.Close()
		}
		<-ended
	}
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}
