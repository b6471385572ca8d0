package bench

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"synod/internal/crypto/identity"
)

// A peer is a database to compare with. It uses mutual TLS, and syncs before each response. Its binary
// is NAME-bench, from the directory of this name in tools: a server, and a load by the database's own client.
type peer struct {
	name     string
	writes   string // its word for them
	nodesMax int
	// flags returns the flags of a server. All servers have a URL for clients and one for each other.
	flags func(c *cluster, i int, clients, others []string) []string
}

var (
	etcd   = peer{"etcd", "puts", 3, etcdFlags}
	immudb = peer{"immudb", "sets", 1, immudbFlags}
)

func etcdFlags(c *cluster, i int, clients, others []string) []string {
	var all []string
	for i, url := range others {
		all = append(all, fmt.Sprintf("m%d=%s", i, url))
	}
	name := fmt.Sprintf("m%d", i)
	return []string{
		"--name", name, "--data-dir", c.path(name), "--log-level", "error",
		"--listen-client-urls", clients[i], "--advertise-client-urls", clients[i],
		"--listen-peer-urls", others[i], "--initial-advertise-peer-urls", others[i],
		"--initial-cluster", strings.Join(all, ","), "--initial-cluster-state", "new",
		"--cert-file", c.path("cert.pem"), "--key-file", c.path("key.pem"),
		"--client-cert-auth", "--trusted-ca-file", c.path("cert.pem"),
		"--peer-cert-file", c.path("cert.pem"), "--peer-key-file", c.path("key.pem"),
		"--peer-client-cert-auth", "--peer-trusted-ca-file", c.path("cert.pem"),
	}
}

func immudbFlags(c *cluster, i int, clients, _ []string) []string {
	return []string{"--url", clients[i], "--dir", c.path("data"), "--cert", c.path("cert.pem"), "--key", c.path("key.pem")}
}

// cluster is the running servers of a peer.
type cluster struct {
	peer

	binary  string
	dir     string
	urls    []string // for clients
	servers []*exec.Cmd
}

// startPeers starts those peers that were built and can have so many servers. After an error too, the
// caller calls stopPeers.
func (s *Suite) startPeers(ctx context.Context, peers []peer, servers int) (clusters []*cluster, _ error) {
	for _, p := range peers {
		if servers > p.nodesMax {
			continue
		}
		binary, err := filepath.Abs(filepath.Join(s.Bin, p.name+"-bench"))
		if err == nil {
			_, err = os.Stat(binary)
		}
		if err != nil {
			s.printf("\nno %s to compare with: %s\n", p.name, err)
			continue
		}
		c := &cluster{peer: p, binary: binary}
		clusters = append(clusters, c)
		if err := c.start(ctx, s.Scratch, servers); err != nil {
			return clusters, err
		}
	}
	return clusters, nil
}

func stopPeers(clusters []*cluster) (err error) {
	for _, c := range clusters {
		err = errors.Join(err, c.stop())
	}
	return err
}

// start starts the servers. Their files are in a new directory below scratch. After an error too, the
// caller calls stop.
func (c *cluster) start(ctx context.Context, scratch string, servers int) (err error) {
	if scratch, err = filepath.Abs(scratch); err != nil {
		return err
	}
	if c.dir, err = os.MkdirTemp(scratch, c.name); err != nil {
		return err
	}
	if err := writeCertificate(c.dir); err != nil {
		return err
	}
	urls, err := freeURLs(ctx, 2*servers)
	if err != nil {
		return err
	}
	c.urls = urls[:servers]
	for i := range servers {
		cmd := exec.CommandContext(ctx, c.binary, append([]string{"serve"}, c.flags(c, i, c.urls, urls[servers:])...)...) //nolint:gosec // a program of the test
		log, err := os.Create(c.path(fmt.Sprintf("m%d.log", i)))
		if err != nil {
			return err
		}
		cmd.Stdout, cmd.Stderr = log, log
		err = cmd.Start()
		_ = log.Close() // the process has its own
		if err != nil {
			return fmt.Errorf("start %s: %w", c.binary, err)
		}
		c.servers = append(c.servers, cmd)
	}
	return nil
}

func (c *cluster) path(name string) string { return filepath.Join(c.dir, name) }

// stop stops the servers, waits for them, and removes their files.
func (c *cluster) stop() error {
	var errs []error
	for _, cmd := range c.servers {
		errs = append(errs, cmd.Process.Signal(syscall.SIGTERM))
	}
	for _, cmd := range c.servers {
		_ = cmd.Wait() // it dies of the signal
	}
	return errors.Join(append(errs, os.RemoveAll(c.dir))...)
}

// load writes 32-byte values to the leader. Each connection is a separate client that sends
// its next write when the last one is acknowledged. In the result, the leader's CPU time
// comes first. With the flag --proofs, the clients request proofs of earlier writes instead, and with --reads the values.
func (c *cluster) load(ctx context.Context, connections int, d time.Duration, flags ...string) (Result, error) {
	cmd := exec.CommandContext(ctx, c.binary, "load", //nolint:gosec // a program of the test
		"--endpoints", strings.Join(c.urls, ","), "--cert", c.path("cert.pem"), "--key", c.path("key.pem"),
		"--connections", strconv.Itoa(connections), "--duration", d.String(), "--keys", strconv.Itoa(keys), "--value", message)
	cmd.Args = append(cmd.Args, flags...)
	var problem bytes.Buffer
	cmd.Dir, cmd.Stderr = c.dir, &problem
	in, err := cmd.StdinPipe()
	if err != nil {
		return Result{}, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return Result{}, err
	}
	if err := cmd.Start(); err != nil {
		return Result{}, err
	}
	res, err := c.follow(json.NewDecoder(out), in)
	if err := errors.Join(err, cmd.Wait()); err != nil {
		return Result{}, fmt.Errorf("%s's load: %w: %s", c.name, err, problem.Bytes())
	}
	return res, nil
}

// follow lets the load begin once it has connected, and reads its result.
func (c *cluster) follow(from *json.Decoder, to io.Writer) (Result, error) {
	var ready struct{ Leader int }
	if err := from.Decode(&ready); err != nil {
		return Result{}, err
	}
	pids := []int{c.servers[ready.Leader].Process.Pid}
	for i, cmd := range c.servers {
		if i != ready.Leader {
			pids = append(pids, cmd.Process.Pid)
		}
	}
	before := cpuTimes(pids)
	if _, err := io.WriteString(to, "go\n"); err != nil {
		return Result{}, err
	}
	var res Result
	if err := from.Decode(&res); err != nil {
		return Result{}, err
	}
	for i, t := range cpuTimes(pids) {
		res.CPU = append(res.CPU, (t-before[i])/time.Duration(max(res.Requests, 1)))
	}
	return res, nil
}

// writeCertificate makes the one key and self-signed certificate that servers,
// peers and clients use. P-256 is what etcd's users have.
func writeCertificate(dir string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "bench"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		IsCA: true, BasicConstraintsValid: true,
	}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return err
	}
	keyPEM, err := identity.KeyPEM(key)
	if err != nil {
		return err
	}
	return errors.Join(
		os.WriteFile(filepath.Join(dir, "cert.pem"), []byte(identity.CertPEM(cert)), 0o600),
		os.WriteFile(filepath.Join(dir, "key.pem"), []byte(keyPEM), 0o600))
}

// freeURLs are addresses that nobody listened at a moment ago: peers want to be
// told which to take.
func freeURLs(ctx context.Context, n int) (urls []string, err error) {
	for range n {
		l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close()
		urls = append(urls, "https://"+l.Addr().String())
	}
	return urls, nil
}
