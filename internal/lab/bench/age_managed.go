package bench

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/net/transport"
)

// continuousFor is how long continuous backup is watched. It copies once a minute.
const continuousFor = 130 * time.Second

// network is a managed network of three nodes. Commands drive it, as a user would, and so --bin can name
// an earlier build.
type network struct {
	*Suite
	dir, bin string
	patience time.Duration
	server   int // process ID
	url      string
	target   Target // the primary
	written  int
}

// agedNetwork measures a managed network with n keys.
func (s *Suite) agedNetwork(ctx context.Context, n int) (err error) {
	m := &network{Suite: s, patience: 5 * patienceFor(n)}
	if m.bin, err = filepath.Abs(s.Bin); err != nil {
		return err
	}
	if m.dir, err = os.MkdirTemp(s.Scratch, "managed"); err != nil {
		return err
	}
	// With --temp, the server stops its nodes when it ends.
	server := m.command(ctx, "server", "--temp", "--listen", "127.0.0.1:0", "--no-portal", "--node-binary", filepath.Join(m.bin, "logging"), "-o", "json")
	server.Cancel = func() error { return server.Process.Signal(os.Interrupt) }
	out, err := server.StdoutPipe()
	if err != nil {
		return err
	}
	if err := server.Start(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Cancel(), server.Wait(), os.RemoveAll(m.dir)) }()
	var info struct{ Data string }
	if err := json.NewDecoder(out).Decode(&info); err != nil {
		return fmt.Errorf("synod server: %w", err)
	}
	m.server = server.Process.Pid
	if err := errors.Join(os.Symlink(info.Data, filepath.Join(m.dir, "synod-server")), m.open(ctx)); err != nil {
		return err
	}
	if m.written, err = fillAged(ctx, m.target, 0, n, false); err != nil {
		return err
	}
	s.subject = fmt.Sprintf("%d keys, managed", n)
	s.printf("\nAge, a managed network of three native nodes: %d keys. CPU time and memory are the server's\n", n)
	defer s.table()()
	for _, row := range []func(context.Context) error{m.backups, m.continuous, m.heal, m.upgrade, m.restore} {
		if err := row(ctx); err != nil {
			return err
		}
	}
	return nil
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

func (m *network) open(ctx context.Context) error {
	var up struct{ URL string }
	if err := m.synod(ctx, &up, "network up age --node-count 3 --app-type customImage"); err != nil {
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
	text, readErr := os.ReadFile(filepath.Join(m.dir, "age", "service_cert.pem"))
	service, certErr := identity.ParseCertPEM(text)
	pair, err := tls.X509KeyPair([]byte(user.CertPEM), []byte(user.KeyPEM))
	if err := errors.Join(readErr, certErr, err); err != nil {
		return err
	}
	m.target = Target{TLS: transport.Pinned(service)}
	m.target.TLS.Certificates = []tls.Certificate{pair}
	_, err = m.nodes(ctx)
	return err
}

type managedNode struct {
	NodeID, Address, Role, Health, Release string
	PID                                    int
}

// nodes returns the nodes, and makes the primary the target.
func (m *network) nodes(ctx context.Context) (nodes []managedNode, err error) {
	err = m.synod(ctx, &nodes, "network nodes age")
	for _, n := range nodes {
		if n.Role == "Primary" {
			m.target.Address = n.Address
		}
	}
	return nodes, err
}

// row measures some work: what it costs the server, and what it adds to the backups and the ledger.
func (m *network) row(what string, work func() error) error {
	sizes := func() (store, ledger int64) {
		// A directory that does not exist yet has 0 bytes.
		store, _ = bytesBelow(filepath.Join(m.dir, "synod-server", "backups"))
		ledger, _ = bytesBelow(filepath.Join(m.dir, "synod-server", "networks", "age", "nodes", "0", "ledger"))
		return store, ledger
	}
	store, ledger := sizes()
	d, err := timed(m.server, work)
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	values := map[string]float64{"took_ms": inMillis(d.took), "cpu_ms": inMillis(d.cpu), "resident_mb": mb(d.resident)}
	if storeNow, ledgerNow := sizes(); storeNow > store {
		values["stored_mb"], values["ledger_growth_mb"] = mb(storeNow-store), mb(ledgerNow-ledger)
	}
	m.figure(what, 0, values)
	return nil
}

func (m *network) backups(ctx context.Context) error {
	create := func() error { return m.synod(ctx, nil, "backup create age --timeout %s", m.patience) }
	if err := m.row("first backup", create); err != nil {
		return err
	}
	if _, err := fillAged(ctx, m.target, m.written, 100, true); err != nil {
		return err
	}
	return m.row("second backup, 100 writes later", create)
}

// trickle sends two writes a second for some time.
func (m *network) trickle(ctx context.Context, d time.Duration) error {
	_, err := Load{Targets: []Target{m.target}, Connections: 1, Rate: 2, Duration: d, Request: post}.Run(ctx)
	return err
}

func (m *network) continuous(ctx context.Context) error {
	if err := m.synod(ctx, nil, "backup schedule age --continuous"); err != nil {
		return err
	}
	for _, what := range []string{"continuous backup, its beginning", "continuous backup at 2 writes/s"} {
		if err := m.row(what, func() error { return m.trickle(ctx, continuousFor) }); err != nil {
			return err
		}
	}
	return m.synod(ctx, nil, "backup schedule age --continuous=false")
}

// until writes while it waits for three healthy nodes that are all as wanted.
func (m *network) until(ctx context.Context, wanted func(managedNode) bool) error {
	return pollFor(ctx, m.patience, func() error {
		_ = m.trickle(ctx, time.Second) // a write can fail while the primary changes
		nodes, err := m.nodes(ctx)
		if err == nil && (len(nodes) != 3 || slices.ContainsFunc(nodes, func(n managedNode) bool { return n.Health != "Ok" || !wanted(n) })) {
			err = fmt.Errorf("the nodes are %+v", nodes)
		}
		return err
	})
}

func (m *network) heal(ctx context.Context) error {
	nodes, err := m.nodes(ctx)
	i := slices.IndexFunc(nodes, func(n managedNode) bool { return n.Role == "Backup" })
	if err != nil || i < 0 {
		return errors.Join(err, errors.New("the network has no follower"))
	}
	lost, err := os.FindProcess(nodes[i].PID)
	if err != nil {
		return err
	}
	return m.row("a killed node is replaced", func() error {
		return errors.Join(lost.Kill(), m.until(ctx, func(n managedNode) bool { return n.NodeID != nodes[i].NodeID }))
	})
}

func (m *network) upgrade(ctx context.Context) error {
	binary, err := os.ReadFile(filepath.Join(m.bin, "logging"))
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(m.dir, "next"), append(binary, "next"...), 0o700); err != nil { //nolint:gosec // a binary
		return err
	}
	return m.row("upgrade", func() error {
		if err := errors.Join(m.synod(ctx, nil, "server releases add next ./next"), m.synod(ctx, nil, "upgrade start age next --no-wait")); err != nil {
			return err
		}
		if err := poll(ctx, func() error { return m.vote(ctx) }); err != nil {
			return err
		}
		if err := m.until(ctx, func(n managedNode) bool { return n.Release == "next" }); err != nil {
			return err
		}
		return m.synod(ctx, nil, "network wait age --updated --timeout %s", m.patience)
	})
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

func (m *network) restore(ctx context.Context) error {
	var made struct{ Backup struct{ Share string } }
	if err := m.synod(ctx, &made, "backup create age --timeout %s", m.patience); err != nil {
		return err
	}
	cert := filepath.Join(m.dir, "age", "service_cert.pem")
	return m.row("restore, until it is open", func() error {
		if err := errors.Join(m.synod(ctx, nil, "backup restore age %s --in-place --timeout %s", made.Backup.Share, m.patience),
			os.Rename(cert, filepath.Join(m.dir, "previous.pem"))); err != nil {
			return err
		}
		for _, next := range []func() error{
			func() error {
				return errors.Join(m.synod(ctx, nil, "identity get --url %s --out age/service_cert.pem", m.url),
					m.member(ctx, "recovery open --previous-identity previous.pem"))
			},
			func() error { return m.member(ctx, "recovery share submit") },
		} {
			if err := pollFor(ctx, m.patience, next); err != nil {
				return err
			}
		}
		return m.synod(ctx, nil, "network wait age --healthy --timeout %s", m.patience)
	})
}
