package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
	"synod/internal/managed/server/credentials"
	"synod/internal/store/wholefile"
)

// hostsFile is the file in the data directory with the usedHosts.
const hostsFile = "hosts.json"

// Publish makes the server and its networks reachable at a public URL. Keys that are set keep their values. The key
// publicUrl alone does not do this: servers behind a proxy have it, and must not listen on further interfaces.
func (c *Config) Publish(address string) error {
	u, err := url.Parse(strings.TrimRight(address, "/"))
	if err != nil || !isOrigin(u) {
		return fmt.Errorf("got %q, want https://HOST or https://HOST:PORT, with the name or address that others call", address)
	}
	host := strings.ToLower(u.Hostname())
	c.PublicURL = "https://" + strings.TrimSuffix(strings.ToLower(u.Host), ":443")
	bind := "0.0.0.0" // also IPv6. A public address need not be one of this machine
	switch {
	case net.ParseIP(host).IsLoopback():
		bind = host
	case isLoopback(host):
		bind = "127.0.0.1"
	}
	c.Listen = cmp.Or(c.Listen, net.JoinHostPort(bind, cmp.Or(u.Port(), "443")))
	listen, _, err := net.SplitHostPort(c.Listen)
	if err != nil {
		return fmt.Errorf("listen: %w", err)
	}
	c.Endpoint.Bind = cmp.Or(c.Endpoint.Bind, listen, "0.0.0.0")
	if isLoopback(c.Endpoint.Bind) && !isLoopback(host) {
		host = c.Endpoint.Bind // the URL is that of a proxy, which does not lead to the networks
	}
	c.Endpoint.Host = cmp.Or(c.Endpoint.Host, host)
	return nil
}

func isOrigin(u *url.URL) bool {
	port, err := strconv.ParseUint(cmp.Or(u.Port(), "443"), 10, 16)
	if err != nil || port == 0 || u.String() != "https://"+u.Host {
		return false
	}
	return isCallable(u.Hostname())
}

func isCallable(host string) bool {
	return credentials.IsHost(host) && !net.ParseIP(host).IsUnspecified()
}

func isLoopback(host string) bool {
	return net.ParseIP(host).IsLoopback() || host == "localhost" || strings.HasSuffix(host, ".localhost")
}

// url returns the address for clients of a server that listens at the address at.
func (s *Server) url(at net.Addr) string {
	if s.Config.PublicURL != "" {
		return strings.TrimRight(s.Config.PublicURL, "/") // issuers compare redirect addresses exactly
	}
	host, port, err := net.SplitHostPort(at.String())
	if err != nil {
		return "https://" + at.String()
	}
	if named, _, _ := net.SplitHostPort(s.Config.Listen); named != "" {
		host = named
	}
	if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() || host == "" {
		if host, err = os.Hostname(); err != nil {
			host = "localhost"
		}
	}
	return "https://" + net.JoinHostPort(host, port)
}

// proxyOrigin returns the public URL if it cannot lead directly to a server that listens at the address at:
// the ports differ, or only this machine reaches the server. Otherwise it returns "".
func (s *Server) proxyOrigin(at net.Addr) string {
	public, err := url.Parse(s.url(at))
	if err != nil {
		return ""
	}
	host, port, err := net.SplitHostPort(at.String())
	if err != nil || s.Config.PublicURL == "" {
		return ""
	}
	isHidden := isLoopback(host) && !isLoopback(strings.ToLower(public.Hostname()))
	if port == cmp.Or(public.Port(), "443") && !isHidden {
		return ""
	}
	return armclient.Origin(s.Config.PublicURL)
}

// usedHosts are the hosts that clients have been told to call. Certificates keep them after a change of the address.
type usedHosts struct {
	Server   []string `json:"server"`
	Networks []string `json:"networks"`
	// Domains are the values of endpoint.domain that networks have advertised. Releases up to 0.5.0 refuse the key.
	Domains []string `json:"domains,omitempty"`
}

func (u usedHosts) count() int { return len(u.Server) + len(u.Networks) + len(u.Domains) }

// readHosts returns the stored hosts.
func (s *Server) readHosts() (usedHosts, error) {
	var used usedHosts
	name := s.path(hostsFile)
	text, err := textfile.Read(name)
	if err == nil {
		err = textfile.UnmarshalStrict(text, &used)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return used, hint.Add(fmt.Errorf("%s: %w", name, err), "correct the file, or remove it if nobody calls an earlier address of this server")
	}
	for _, host := range slices.Concat(used.Server, used.Networks) {
		if !isCallable(host) {
			return used, hint.Add(fmt.Errorf("%s: %q is no host name or IP address", name, host), "correct or remove this entry")
		}
	}
	for _, domain := range used.Domains {
		if err := checkDomain(domain); err != nil {
			return used, hint.Add(fmt.Errorf("%s: %w", name, err), "correct or remove this entry")
		}
	}
	return used, nil
}

// rememberHosts adds the present hosts to the stored ones, and returns all.
func (s *Server) rememberHosts(ctx context.Context, r *running) (usedHosts, error) {
	used, err := s.readHosts()
	if err != nil {
		return used, err
	}
	before := used.count()
	// A container has another name each time, so that of the machine is not kept unless it was chosen.
	if host := hostOf(r.url); s.Config.PublicURL != "" || !slices.Contains(credentials.LocalHosts(), host) {
		used.Server = withHost(used.Server, host)
	}
	networks, err := r.store.Networks(ctx, model.Filter{})
	if err != nil {
		return used, err
	}
	for _, n := range slices.DeleteFunc(networks, model.Network.IsAttached) {
		used.Networks = withHost(used.Networks, hostOf(cmp.Or(n.Status.PortURI, n.Status.AppURI)))
		// Only a domain that clients were told of is kept, and not one that was mistyped and refused.
		if n.Status.PortURI != "" {
			_, domain, _ := strings.Cut(hostOf(n.Status.AppURI), ".")
			used.Domains = withDomain(used.Domains, domain)
		}
	}
	// Check before the file changes, or a refused name would also stop the next start.
	if r.shared, err = s.sharedPort(r.url, used); err != nil {
		return used, err
	}
	if used.count() == before {
		return used, nil
	}
	return used, wholefile.WriteJSON(s.path(hostsFile), used)
}

// withHost adds a host to a list, unless the list or each certificate has it already.
func withHost(hosts []string, host string) []string {
	if !isCallable(host) || slices.Contains(hosts, host) || host == "localhost" || host == "127.0.0.1" {
		return hosts
	}
	return append(hosts, host)
}

// withDomain adds a domain to a list, unless the list has it already.
func withDomain(domains []string, domain string) []string {
	if checkDomain(domain) != nil || slices.Contains(domains, domain) {
		return domains
	}
	return append(domains, domain)
}

func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// hosts returns the names and addresses for the server's certificates.
func (s *Server) hosts(used usedHosts) []string {
	hosts := credentials.LocalHosts()
	if s.Networks != nil { // nobody calls a pod by its name, which would change the certificate at each start
		hosts = credentials.LoopbackHosts()
	}
	listen, _, _ := net.SplitHostPort(s.Config.Listen)
	for _, h := range slices.Concat(s.Config.Hosts, []string{listen}, used.Server) {
		if h != "" && !net.ParseIP(h).IsUnspecified() && !slices.Contains(hosts, h) {
			hosts = append(hosts, h)
		}
	}
	return hosts
}
