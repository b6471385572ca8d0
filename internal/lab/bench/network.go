package bench

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/crypto/identity"
	"synod/internal/net/transport"
)

// network is a managed network. Commands drive it, as a user would, and so --bin can name an earlier build.
type network struct {
	*Suite
	dir, bin string
	patience time.Duration
	server   *exec.Cmd // nil while the power is off
	info     struct{ URL, CA, TokenFile string }
	url      string
	user     *identity.Participant
	endpoint Target // url, for the user
	written  int    // the records from 0 that are committed
}

// withNetwork starts a server with an open network, has it measured, and stops it.
func (s *Suite) withNetwork(ctx context.Context, nodes int, patience time.Duration, measure func(*network) error) error {
	return s.withServer(ctx, patience, func(m *network) error {
		err := m.open(ctx, nodes)
		if err != nil {
			return err
		}
		return measure(m)
	})
}

// withServer is withNetwork, but leaves it to measure to create the network.
func (s *Suite) withServer(ctx context.Context, patience time.Duration, measure func(*network) error) (err error) {
	m := &network{Suite: s, patience: patience}
	if m.bin, err = filepath.Abs(s.Bin); err != nil {
		return err
	}
	scratch, err := filepath.Abs(s.Scratch)
	if err != nil {
		return err
	}
	if m.dir, err = os.MkdirTemp(scratch, "managed"); err != nil {
		return err
	}
	defer func() { err = errors.Join(m.withServerLog(err), m.powerOff(ctx), os.RemoveAll(m.dir)) }()
	err = m.configure()
	if err != nil {
		return err
	}
	if err := m.powerOn(ctx); err != nil {
		return err
	}
	return measure(m)
}

func (m *network) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(m.bin, "synod"), args...) //nolint:gosec // the user's own binaries
	cmd.Dir = m.dir
	// The user's own variables could name a real service.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "SYNOD_") })
	cmd.Env = append(cmd.Env, "TMPDIR="+m.dir, "XDG_STATE_HOME="+m.dir)
	return cmd
}

// synod runs a command whose arguments have no spaces, and decodes its JSON into out, unless that is nil.
func (m *network) synod(ctx context.Context, out any, format string, a ...any) error {
	line := fmt.Sprintf(format, a...)
	if out != nil {
		line += " -o json"
	}
	text, err := m.command(ctx, strings.Fields(line)...).Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		return fmt.Errorf("synod %s: %w: %s", line, err, failed.Stderr)
	}
	if err != nil || out == nil {
		return err
	}
	return json.Unmarshal(text, out)
}

// member runs a command as the network's member.
func (m *network) member(ctx context.Context, line string) error {
	return m.synod(ctx, nil, "%s --as age/member0 --url %s --service-cert age/service_cert.pem", line, m.url)
}

func (m *network) open(ctx context.Context, nodes int) error {
	var up struct{ URL string }
	if err := m.synod(ctx, &up, "network up age --node-count %d --app-type customImage", nodes); err != nil {
		return err
	}
	m.url = up.URL
	user, err := identity.NewUser("user0", identity.Secp384r1, time.Now())
	if err != nil {
		return err
	}
	if err := errors.Join(os.WriteFile(filepath.Join(m.dir, "user.pem"), []byte(user.CertPEM), 0o600), m.member(ctx, "user add user.pem")); err != nil {
		return err
	}
	m.user = user
	return m.pin()
}

// pin makes the user trust the service's present certificate.
func (m *network) pin() error {
	certificate, err := os.ReadFile(filepath.Join(m.dir, "age", "service_cert.pem"))
	if err != nil {
		return err
	}
	m.endpoint.Address = strings.TrimPrefix(m.url, "https://")
	m.endpoint.TLS, err = userTLS(m.user, certificate)
	return err
}

type managedNode struct {
	NodeID, Address, Role, Health, Release string
	PID                                    int
}

func (m *network) nodes(ctx context.Context) (nodes []managedNode, err error) {
	err = m.synod(ctx, &nodes, "network nodes age")
	return nodes, err
}

// until waits for three healthy nodes that are all as wanted, and each have the whole ledger.
func (m *network) until(ctx context.Context, wanted func(managedNode) bool) error {
	return pollFor(ctx, m.patience, func() error {
		var shown struct {
			Properties struct{ Conditions []condition }
		}
		if err := ctxtime.Sleep(ctx, time.Second); err != nil { // each try starts a process
			return err
		}
		nodes, err := m.nodes(ctx)
		if err != nil {
			return err
		}
		if len(nodes) != 3 || slices.ContainsFunc(nodes, func(n managedNode) bool { return n.Health != "Ok" || !wanted(n) }) {
			return fmt.Errorf("the nodes are %+v", nodes)
		}
		if err := m.synod(ctx, &shown, "network show age"); err != nil {
			return err
		}
		if all := shown.Properties.Conditions; !slices.Contains(all, condition{"LedgerWhole", "True"}) {
			return fmt.Errorf("the conditions are %v", all)
		}
		return nil
	})
}

type condition struct{ Type, Status string }

func anyNode(managedNode) bool { return true }

// signIn returns a client with a session of the portal.
func (m *network) signIn(ctx context.Context) (*http.Client, error) {
	token, tokenErr := os.ReadFile(m.info.TokenFile)
	ca, caErr := os.ReadFile(m.info.CA)
	jar, err := cookiejar.New(nil)
	if err := errors.Join(tokenErr, caErr, err); err != nil {
		return nil, err
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13}
	config.RootCAs.AppendCertsFromPEM(ca)
	web := &http.Client{Jar: jar, Transport: transport.Direct(config)}
	return web, m.portal(ctx, web, "POST /session", fmt.Sprintf(`{"token":%q}`, strings.TrimSpace(string(token))), &struct{}{})
}

// portal decodes the response to a request that a page of the portal would send.
func (m *network) portal(ctx context.Context, web *http.Client, route, body string, out any) error {
	method, path, _ := strings.Cut(route, " ")
	request, err := http.NewRequestWithContext(ctx, method, m.info.URL+"/portal/v1"+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header = http.Header{"Origin": {m.info.URL}, "Content-Type": {"application/json"}}
	response, err := web.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", route, response.Status)
	}
	return json.NewDecoder(response.Body).Decode(out)
}

// vote votes for the open proposal.
func (m *network) vote(ctx context.Context) error {
	var all []struct{ ProposalID, ProposalState string }
	if err := m.synod(ctx, &all, "proposal list --url %s --service-cert age/service_cert.pem", m.url); err != nil {
		return err
	}
	for _, p := range all {
		if p.ProposalState == "Open" {
			return m.member(ctx, "proposal vote "+p.ProposalID)
		}
	}
	return errors.New("no proposal is open")
}

// retry is pollFor with a fixed pause, for attempts that cost enough to slow the service down.
func (m *network) retry(ctx context.Context, pause time.Duration, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, m.patience)
	defer cancel()
	for {
		err := try(ctx)
		if err == nil {
			return nil
		}
		if stopped := ctxtime.Sleep(ctx, pause); stopped != nil {
			return errors.Join(stopped, err)
		}
	}
}
