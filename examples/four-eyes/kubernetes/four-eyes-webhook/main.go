// Command four-eyes-webhook is a validating admission webhook of Kubernetes. It admits a
// container only if an annotation of its pod has an approval for it.
//
// Reading order: main.go, review.go (the protocol), workload.go (what needs an approval),
// gate.go (the decision).
package main

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"synod/examples/four-eyes/verifiers/go/approval"
)

func main() {
	address := flag.String("listen", ":8443", "`address` to listen on")
	tlsCert := flag.String("tls-cert", "", "`file` with the webhook's own certificate")
	tlsKey := flag.String("tls-key", "", "`file` with its key")
	serviceCert := flag.String("service-cert", "", "`file` with the service's certificate, or with several")
	system := flag.String("system", "", "`name` of this cluster, as in its policy")
	flag.Parse()
	if *tlsCert == "" || *tlsKey == "" || *serviceCert == "" || *system == "" || flag.NArg() != 0 {
		fmt.Fprintln(os.Stderr, "usage: four-eyes-webhook --service-cert FILE --system NAME --tls-cert FILE --tls-key FILE [--listen ADDRESS]")
		os.Exit(2)
	}
	// Files are read for each use: Kubernetes replaces them when a Secret or a ConfigMap changes.
	g := &gate{system: *system, now: time.Now, log: slog.New(slog.NewTextHandler(os.Stderr, nil))}
	g.service = func() (approval.Service, error) {
		file, err := os.ReadFile(*serviceCert)
		if err != nil {
			return approval.Service{}, err
		}
		return approval.Trust(file)
	}
	identity := func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		pair, err := tls.LoadX509KeyPair(*tlsCert, *tlsKey)
		return &pair, err
	}
	if err := serve(g, *address, identity); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func serve(g *gate, address string, identity func(*tls.ClientHelloInfo) (*tls.Certificate, error)) error {
	_, serviceErr := g.service()
	_, identityErr := identity(nil)
	if err := errors.Join(serviceErr, identityErr); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return err
	}
	g.log.InfoContext(ctx, "listening", "address", listener.Addr().String())
	const timeout = 30 * time.Second // the API server never waits longer
	server := &http.Server{
		Handler: g.routes(), TLSConfig: &tls.Config{GetCertificate: identity},
		ReadTimeout: timeout, WriteTimeout: timeout, IdleTimeout: 4 * timeout,
	}
	failed := make(chan error, 1)
	go func() { failed <- server.ServeTLS(listener, "", "") }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		return server.Shutdown(context.Background())
	}
}
