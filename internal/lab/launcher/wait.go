package launcher

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
)

// Routes that succeed once a node serves governance, and the application.
const (
	ReadyForMembers = "/node/ready/gov"
	ReadyForUsers   = "/node/ready/app"
)

// Poll calls try until it succeeds, its error wraps ErrEnded, or ctx ends. It pauses for 2 ms, or for 2 %
// of the time so far: benchmarks need a precise time, but each try takes CPU time from the nodes.
func Poll(ctx context.Context, try func() error) error {
	began := time.Now()
	for {
		err := try()
		if err == nil || errors.Is(err, ErrEnded) {
			return err
		}
		pause := min(max(2*time.Millisecond, time.Since(began)/50), time.Second)
		if ctxtime.Sleep(ctx, pause) != nil {
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
	}
}

// Await is Poll for something that needs this node: it fails as soon as the node has ended.
func (n *Node) Await(ctx context.Context, try func() error) error {
	return Poll(ctx, func() error {
		if err := n.Err(); err != nil {
			return err
		}
		return try()
	})
}

// AllRunning returns nil, or ErrEnded with the name of the log of a node that has ended.
func AllRunning(nodes []*Node) error {
	for _, n := range nodes {
		if err := n.Err(); err != nil {
			return fmt.Errorf("%w: see %s", err, n.Log)
		}
	}
	return nil
}

// file returns the path that a key of the node's configuration names.
func (n *Node) file(key, byDefault string) string {
	name, _ := n.Config.Get(key).(string)
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(n.Dir, cmp.Or(name, byDefault))
}

// addresses waits for a file with the addresses of interfaces, by their names.
func (n *Node) addresses(ctx context.Context, file string) (all map[string]string, err error) {
	err = n.Await(ctx, func() error {
		text, err := os.ReadFile(file) //nolint:gosec // of the caller's own node
		if err != nil {
			return err
		}
		return json.Unmarshal(text, &all) // CCF's file may be half written
	})
	return all, err
}

// Address waits until the node listens, and returns the host and port at which this machine reaches
// one of its RPC interfaces.
func (n *Node) Address(ctx context.Context, name string) (string, error) {
	all, err := n.addresses(ctx, n.file("output_files.rpc_addresses_file", AddressesFile))
	if err != nil {
		return "", err
	}
	bound, ok := all[name]
	if !ok {
		return "", fmt.Errorf("the node in %s has no interface %q", n.Dir, name)
	}
	if a, err := netip.ParseAddrPort(bound); err == nil && a.Addr().IsUnspecified() {
		return fmt.Sprintf("127.0.0.1:%d", a.Port()), nil
	}
	return bound, nil
}

// URL is Address for MainInterface, as a URL.
func (n *Node) URL(ctx context.Context) (string, error) {
	address, err := n.Address(ctx, MainInterface)
	if err != nil {
		return "", err
	}
	return "https://" + address, nil
}

// PeerAddress waits until the node listens for other nodes, and returns that address.
func (n *Node) PeerAddress(ctx context.Context) (string, error) {
	file := n.file("output_files.node_to_node_address_file", PeerAddressFile)
	all, err := n.addresses(ctx, file)
	if err != nil {
		return "", err
	}
	for _, address := range all { // there is one
		return address, nil
	}
	return "", fmt.Errorf("%s names no address", file)
}

// CertificateFile returns the name of the file with the certificate of the node's service.
func (n *Node) CertificateFile() string {
	return n.file("command.service_certificate_file", CertificateFile)
}

// ServiceCertificate waits until the node has written the whole certificate of its service, and returns
// it as PEM.
func (n *Node) ServiceCertificate(ctx context.Context) (certificate []byte, err error) {
	err = n.Await(ctx, func() error {
		certificate, _ = os.ReadFile(n.CertificateFile())
		if !bytes.Contains(certificate, []byte("-----END CERTIFICATE-----")) {
			return errors.New("the node has not started: the machine may be too busy, or on hardware the node may wait for the certificates of its CPU")
		}
		return nil
	})
	return certificate, err
}

// Dial returns a client for a node on this machine, which no proxy could reach.
func Dial(url string, certificate []byte, options ...client.Option) (*client.Client, error) {
	return client.Dial(url, append([]client.Option{client.WithServiceCertificate(certificate), client.WithoutProxy()}, options...)...)
}

// Ready waits until the node responds to a route, such as ReadyForUsers, with success.
func (n *Node) Ready(ctx context.Context, route string) error {
	certificate, err := n.ServiceCertificate(ctx)
	if err != nil {
		return err
	}
	url, err := n.URL(ctx)
	if err != nil {
		return err
	}
	return n.ReadyAt(ctx, url, certificate, route)
}

// ReadyAt is Ready for a caller that knows the node's URL and which service it must belong to.
func (n *Node) ReadyAt(ctx context.Context, url string, certificate []byte, route string) error {
	c, err := Dial(url, certificate, client.WithRetries(0)) // retries would hide the end of the node
	if err != nil {
		return err
	}
	defer c.Close()
	return n.Await(ctx, func() error {
		_, err := c.Get(ctx, route, nil)
		return err
	})
}
