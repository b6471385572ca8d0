package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"synod/internal/base/hint"
	"synod/internal/base/oldest"
	"synod/internal/base/textfile"
	"synod/internal/image/vm"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/endpoint"
	"synod/internal/managed/provision/release"
	"synod/internal/managed/server/credentials"
	"synod/internal/net/transport"
)

// Limits of the checks.
const (
	// roomMin is the free space that a data directory should have, in bytes.
	roomMin = 2 << 30
	// checkTimeout bounds one check.
	checkTimeout = 10 * time.Second
	// metadataMax bounds an issuer's metadata, in bytes.
	metadataMax = 1 << 20
)

// Finding is the result of one check.
type Finding struct {
	Check  string `json:"check"`
	Result string `json:"result"` // ok, warning or failed
	What   string `json:"what"`
	Hint   string `json:"hint,omitempty"`
}

func ok(format string, a ...any) Finding {
	return Finding{Result: "ok", What: fmt.Sprintf(format, a...)}
}

func warning(hint, format string, a ...any) Finding {
	return Finding{Result: "warning", What: fmt.Sprintf(format, a...), Hint: hint}
}

func failed(hint, format string, a ...any) Finding {
	return Finding{Result: "failed", What: fmt.Sprintf(format, a...), Hint: hint}
}

// Check checks that the server can run on this machine. It changes nothing, and the server may
// be running.
func (s *Server) Check(ctx context.Context) []Finding {
	var found []Finding
	machines := s.Config.Nodes.Driver == driverQEMU
	for _, c := range []struct {
		name string
		run  func(context.Context) Finding
	}{
		{"data directory", s.checkData},
		{"disk", s.checkDisk},
		{"listen", s.checkListen},
		{"endpoint ports", s.checkPorts},
		{"node binary", s.checkBinary},
		{"evidence", s.checkEvidence},
		{"keys", s.checkKeys},
		{"certificates", s.checkCertificates},
		{"store", s.checkStore},
		{"releases", s.checkReleases},
		{"issuer", s.checkIssuer},
		{"backup stores", s.checkBackups},
		{"clock", s.checkClock},
	} {
		if machines && (c.name == "node binary" || c.name == "evidence") {
			continue
		}
		checking, cancel := context.WithTimeout(ctx, checkTimeout)
		f := c.run(checking)
		cancel()
		f.Check = c.name
		found = append(found, f)
	}
	if err := s.checkDriver(); err != nil {
		found = append(found, Finding{Check: "driver", Result: "failed", What: err.Error(), Hint: hint.Of(err)})
	}
	if machines {
		checking, cancel := context.WithTimeout(ctx, checkTimeout)
		defer cancel()
		found = append(found, s.checkMachines(vm.Probe(checking, "/", s.Config.Nodes.Machine.QEMU))...)
	}
	return found
}

func (s *Server) checkData(context.Context) Finding {
	info, err := os.Stat(s.Data)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if err := writable(existing(s.Data)); err != nil {
			return failed("pass a writable directory with --data", "cannot create %s: %v", s.Data, err)
		}
		return ok("%s will be created at the first start", s.Data)
	case err != nil:
		return failed("", "%v", err)
	case !info.IsDir():
		return failed("pass a directory with --data", "%s is not a directory", s.Data)
	case info.Mode().Perm()&0o077 != 0:
		return warning("chmod 700 "+s.Data, "other users can read %s, which contains keys", s.Data)
	}
	if err := writable(s.Data); err != nil {
		return failed("run as the user that owns it", "cannot write to %s: %v", s.Data, err)
	}
	return ok("%s", s.Data)
}

// existing returns the nearest existing directory of a path.
func existing(path string) string {
	for {
		if _, err := os.Stat(path); err == nil || path == filepath.Dir(path) {
			return path
		}
		path = filepath.Dir(path)
	}
}

const mayWrite = 2

func writable(dir string) error { return syscall.Access(dir, mayWrite) }

func (s *Server) checkDisk(context.Context) Finding {
	var st syscall.Statfs_t
	if err := syscall.Statfs(existing(s.Data), &st); err != nil {
		return failed("", "%v", err)
	}
	free := int64(st.Bavail) * int64(st.Bsize) //nolint:gosec // no disk has 8 EiB
	if free < roomMin {
		return failed("free some space, or move the data directory: nodes reject writes when the disk is full", "only %d MiB are free; want %d", free>>20, int64(roomMin)>>20)
	}
	return ok("%d GiB are free", free>>30)
}

func (s *Server) checkListen(ctx context.Context) Finding {
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", s.Config.Listen)
	if err == nil {
		_ = l.Close() // it was only tried
		return ok("%s is free", s.Config.Listen)
	}
	if s.responds(ctx) {
		return ok("this server runs at %s and responds", s.Config.Listen)
	}
	return failed("pass another address with --listen, or stop the process that uses it (ss -ltnp)", "%v", err)
}

// responds reports whether the server of the data directory responds at the
// address.
func (s *Server) responds(ctx context.Context) bool {
	pool := x509.NewCertPool()
	text, err := textfile.ReadPEM(cmp.Or(s.Config.TLS.Certificate, s.path("ca.pem")))
	if err != nil || !pool.AppendCertsFromPEM(text) {
		return false
	}
	trust := &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}
	if s.Config.TLS.Certificate != "" { // it need not be valid for the address on which the server listens
		trust.ServerName = hostOf(s.Config.PublicURL)
	}
	web := transport.Direct(trust)
	defer web.CloseIdleConnections()
	host, port, _ := net.SplitHostPort(s.Config.Listen)
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+net.JoinHostPort(host, port)+"/healthz", http.NoBody)
	if err != nil {
		return false
	}
	resp, err := (&http.Client{Transport: web}).Do(req)
	if err != nil {
		return false
	}
	return resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
}

func (s *Server) checkPorts(ctx context.Context) Finding {
	bind := cmp.Or(s.Config.Endpoint.Bind, "127.0.0.1")
	from, to := s.Config.ports()
	if to <= from || to > 1<<16 {
		return failed("correct endpoint.portsFrom and portsTo in the configuration", "invalid range of ports for networks: %d to %d", from, to-1)
	}
	used, err := s.readHosts()
	if err == nil {
		_, err = s.sharedPort(cmp.Or(s.Config.PublicURL, "https://"+s.Config.Listen), used)
	}
	if err != nil {
		return failed(hint.Of(err), "%v", err)
	}
	tries, free := min(20, to-from), 0
	for port := from; port < from+tries; port++ {
		l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort(bind, strconv.Itoa(port)))
		if err == nil {
			_ = l.Close() // it was only tried
			free++
		}
	}
	if free == 0 {
		return warning("configure other ports with endpoint.portsFrom; networks try them in order", "none of the first %d ports from %d is free on %s", tries, from, bind)
	}
	return ok("networks get ports of %s from %d up to %d", bind, from, to-1)
}

func (s *Server) checkBinary(ctx context.Context) Finding {
	path, args, err := release.FindNode(s.Config.NodeBinary)
	if err != nil {
		return failed("pass the node binary with --node-binary", "%v", err)
	}
	out, err := exec.CommandContext(ctx, path, append(args, "--version")...).Output() //nolint:gosec // the administrator's own binary
	if err != nil {
		return failed("pass the node binary with --node-binary; make build makes bin/synod-node", "%s --version: %v", path, err)
	}
	version, _, _ := strings.Cut(string(out), "\n")
	_, number, _ := strings.Cut(version, ": ")
	err = oldest.Check(path, number)
	if err != nil {
		return failed("pass the node binary of this release with --node-binary", "%v", err)
	}
	return ok("%s: %s", path, strings.TrimSpace(version))
}

func (s *Server) checkKeys(context.Context) Finding {
	seen := 0
	for _, name := range []string{"ca.key", credentials.IssuedFile, "token", "server.db.key", "portal.key", filepath.Join("operator", "key.pem")} {
		info, err := os.Stat(s.path(name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return failed("", "%v", err)
		}
		seen++
		if info.Mode().Perm()&0o077 != 0 {
			return failed("chmod 600 "+s.path(name)+", and replace it if somebody may have read it", "other users can read %s", name)
		}
	}
	if seen == 0 {
		return ok("will be created at the first start")
	}
	return ok("%d files, readable only by their owner", seen)
}

func (s *Server) checkCertificates(context.Context) Finding {
	if c := s.Config.TLS.Certificate; c != "" {
		pair, err := credentials.LoadKeyPair(c, s.Config.TLS.Key)
		if err != nil {
			return failed("correct tls.certificate and tls.key in the configuration", "%v", err)
		}
		err = checkCoverage(&endpoint.SharedPort{Domain: s.Config.Endpoint.Domain}, pair.Leaf)
		if err != nil {
			return failed(hint.Of(err), "the server's certificate: %v", err)
		}
		return certificateLife(pair.Leaf, "the server's certificate", "renew it; the server loads the new file automatically")
	}
	if _, err := os.Stat(s.path("ca.pem")); errors.Is(err, fs.ErrNotExist) {
		_, err = os.Stat(s.path("server.db"))
		if err == nil { // only a server with tls.certificate starts without making a CA
			return warning("if the server runs with --config, pass the same file here: without it, these checks are of the default settings",
				"%s has been used, but has no CA, and tls.certificate is not set", s.Data)
		}
		return ok("a CA will be created at the first start")
	}
	ca, err := credentials.ReadAuthority(s.Data, time.Now)
	if err != nil {
		return failed("restore ca.pem and ca.key; or remove both, and give the new ca.pem to clients, and browser-ca.pem to browsers", "%v", err)
	}
	return certificateLife(ca.Certificate(), "the CA certificate", "a running server renews it; give the new ca.pem to clients, and browser-ca.pem to browsers")
}

func certificateLife(cert *x509.Certificate, what, hint string) Finding {
	left := time.Until(cert.NotAfter)
	switch {
	case time.Now().Before(cert.NotBefore):
		return failed("set the clock", "%s is valid only from %s", what, cert.NotBefore.Format(time.RFC3339))
	case left < 0:
		return failed(hint, "%s expired on %s", what, cert.NotAfter.Format(time.RFC3339))
	case left < cert.NotAfter.Sub(cert.NotBefore)/3:
		return warning(hint, "%s is valid for %d more days", what, int(left.Hours()/24))
	}
	return ok("%s is valid for %d more days", what, int(left.Hours()/24))
}

func (s *Server) checkStore(ctx context.Context) Finding {
	if _, err := os.Stat(s.path("server.db")); errors.Is(err, fs.ErrNotExist) {
		return ok("will be created at the first start")
	}
	store, err := model.InspectStore(ctx, s.path("server.db"))
	if err != nil {
		return failed("restore server.db and server.db.key from one backup", "%v", err)
	}
	defer store.Close()
	all, err := store.Networks(ctx, model.Filter{})
	if err != nil {
		return failed("restore server.db and server.db.key from one backup", "%v", err)
	}
	last, err := store.CheckAudit(ctx, nil)
	if err != nil {
		return failed("server.db was changed by another process: compare it with a backup", "%v", err)
	}
	return ok("%d networks; the audit log of %d entries is consistent", len(all), last)
}

// checkReleases finds the networks that are too old, or have an advisory. The server starts with them, so they are no failure.
func (s *Server) checkReleases(ctx context.Context) Finding {
	if _, err := os.Stat(s.path("server.db")); errors.Is(err, fs.ErrNotExist) {
		return ok("there are no networks yet")
	}
	old, vulnerable, err := s.oldNetworks(ctx)
	if err != nil {
		return warning("", "the releases of the networks cannot be read: %v", err)
	}
	if len(old)+len(vulnerable) == 0 {
		return ok("no network is known to run a release before %s", oldest.Fixed)
	}
	if len(old) == 0 {
		return warning("run synod upgrade start for each of them, and follow the advisories in SECURITY.md",
			"these networks have a release before %s, with known vulnerabilities: %s", oldest.Fixed, strings.Join(vulnerable, ", "))
	}
	return warning(model.OldNodesAdvice, "these networks have a release before %s: %s. This server leaves their running nodes alone, and recovers stopped ones on present nodes",
		oldest.Release, strings.Join(old, ", "))
}

// oldNetworks returns the names of the networks whose release is too old, and of those whose release has an advisory.
func (s *Server) oldNetworks(ctx context.Context) (old, vulnerable []string, err error) {
	store, err := model.InspectStore(ctx, s.path("server.db"))
	if err != nil {
		return nil, nil, err
	}
	defer store.Close()
	networks, err := store.Networks(ctx, model.Filter{})
	if err != nil || len(networks) == 0 {
		return nil, nil, err
	}
	releases, err := OpenReleases(s.Data)
	if err != nil {
		return nil, nil, err
	}
	releases.AskVersions(ctx)
	for _, n := range networks {
		if n.HasOldNodes() || release.IsTooOld(releases, n.Status.Release, n) {
			old = append(old, n.ID.Name)
		}
		if release.HasAdvisory(releases, n) {
			vulnerable = append(vulnerable, n.ID.Name)
		}
	}
	return old, vulnerable, nil
}

func (s *Server) checkIssuer(ctx context.Context) Finding {
	issuer := s.Config.OIDC.Issuer
	switch {
	case issuer == "" && !on(s.Config.StaticToken) && s.Config.TLS.ClientCA == "":
		return failed("configure oidc, tls.clientCA, or allow the static token", "no sign-in method is configured")
	case issuer == "":
		return ok("not configured")
	case s.Config.OIDC.Audience == "":
		return failed("set oidc.audience to the client ID of this server at the issuer", "oidc.audience is missing for %s", issuer)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(issuer, "/")+"/.well-known/openid-configuration", http.NoBody)
	if err != nil {
		return failed("correct oidc.issuer", "%v", err)
	}
	web, err := s.Config.issuerClient()
	if err != nil {
		return failed("correct oidc.ca", "%v", err)
	}
	resp, err := web.Do(req)
	if errors.As(err, new(*tls.CertificateVerificationError)) {
		return failed("if the issuer's certificate is from a private CA, name that CA's certificate in oidc.ca", "%v", err)
	}
	if err != nil {
		return failed("users cannot sign in with this issuer until it responds", "%v", err)
	}
	defer resp.Body.Close()
	var metadata struct {
		Issuer string `json:"issuer"`
	}
	switch err := json.NewDecoder(io.LimitReader(resp.Body, metadataMax)).Decode(&metadata); {
	case resp.StatusCode != http.StatusOK:
		return failed("correct oidc.issuer", "%s responds with status %d", req.URL, resp.StatusCode)
	case err != nil:
		return failed("correct oidc.issuer", "%s does not return the metadata of an issuer", req.URL)
	case metadata.Issuer != issuer: // no token of it would be taken
		return failed("set oidc.issuer to the name in the metadata", "%s reports the name %s", issuer, metadata.Issuer)
	}
	return ok("%s responds", issuer)
}

func (s *Server) checkBackups(context.Context) Finding {
	for name, address := range s.Config.Backup.Stores {
		if !strings.HasPrefix(address, "file:") && !strings.HasPrefix(address, "s3:") {
			return failed("addresses begin with file: or s3:", "backup store %s has an invalid address", name)
		}
	}
	for _, root := range s.Config.Backup.Roots {
		if err := writable(root); err != nil {
			return failed("correct backup.roots in the configuration", "%s: %v", root, err)
		}
	}
	return ok("store:default and %d more", len(s.Config.Backup.Stores))
}

// checkClock compares the clock with the time of the last audit entry. So it finds a clock that was
// set back, without another clock.
func (s *Server) checkClock(ctx context.Context) Finding {
	now := time.Now()
	if _, err := os.Stat(s.path("server.db")); err != nil {
		return ok("%s", now.UTC().Format(time.RFC3339))
	}
	store, err := model.InspectStore(ctx, s.path("server.db"))
	if err != nil {
		return failed("", "%v", err)
	}
	defer store.Close()
	last, err := store.Audit(ctx, model.AuditFilter{Limit: 1})
	if err != nil {
		return failed("", "%v", err)
	}
	if len(last) > 0 && last[0].At.After(now.Add(time.Minute)) {
		return failed("set the clock: certificates and schedules depend on it", "the clock shows %s, but the store has an entry of %s", now.UTC().Format(time.RFC3339), last[0].At.Format(time.RFC3339))
	}
	return ok("%s", now.UTC().Format(time.RFC3339))
}
