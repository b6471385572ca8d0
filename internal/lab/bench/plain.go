package bench

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// plainBinary is what tools/plain-bench makes.
const plainBinary = "plain-bench"

// plain is a service of net/http with its data in a map: no ledger, no transactions, no scripts.
type plain struct {
	Target
	cmd *exec.Cmd
}

func startPlain(ctx context.Context, bin, scratch string) (*plain, error) {
	binary, err := filepath.Abs(filepath.Join(bin, plainBinary))
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(scratch, "plain")
	if err != nil {
		return nil, err
	}
	if err := writeCertificate(dir); err != nil {
		return nil, err
	}
	cert, key := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	pair, err := tls.LoadX509KeyPair(cert, key)
	if err != nil {
		return nil, err
	}
	p := &plain{cmd: exec.CommandContext(ctx, binary, cert, key)} //nolint:gosec // a program of the test
	p.TLS = &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	p.TLS.RootCAs.AddCert(pair.Leaf)
	out, err := p.cmd.StdoutPipe()
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	address, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		return nil, errors.Join(err, p.stop())
	}
	p.Address, p.PID = strings.TrimSpace(address), p.cmd.Process.Pid
	return p, nil
}

func (p *plain) primary() Target { return p.Target }

// PIDs returns the ID of its process.
func (p *plain) PIDs() []int { return []int{p.PID} }

func (p *plain) stop() error {
	err := p.cmd.Process.Kill()
	_ = p.cmd.Wait() // says that it was killed
	return err
}
