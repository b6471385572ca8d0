package server

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/managed/provision/endpoint"
)

// domainMax leaves room for "readers." and a network's name within the 253 characters of a DNS name.
const domainMax = 200

// The last label begins with a letter, so that no name below the domain looks like an IP address.
var domainForm = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)

func checkDomain(domain string) error {
	if len(domain) > domainMax || !domainForm.MatchString(domain) {
		return fmt.Errorf("%q is no domain: write a DNS name such as networks.example, in lower case, without *. and without a port", domain)
	}
	return nil
}

// sharedPort returns the names by which networks share the port of the server's URL, or nil if they have never had any.
func (s *Server) sharedPort(serverURL string, used usedHosts) (*endpoint.SharedPort, error) {
	domain := s.Config.Endpoint.Domain
	if domain == "" && len(used.Domains) == 0 {
		return nil, nil
	}
	u, err := url.Parse(serverURL)
	if err != nil {
		return nil, fmt.Errorf("configuration: publicUrl: %w", err)
	}
	earlier := slices.DeleteFunc(slices.Clone(used.Domains), func(other string) bool { return other == domain })
	shared := &endpoint.SharedPort{Domain: domain, Earlier: earlier, Port: u.Port()}

	// Whoever may create a network chooses its name, and would get the server's callers. Hosts of the networks'
	// own ports are in the certificates of all nodes, so they must not be the name of one network either.
	own := slices.Concat([]string{u.Hostname(), s.Config.Endpoint.Host}, used.Server, used.Networks)
	if s.Config.TLS.Certificate == "" {
		own = append(own, s.hosts(used)...)
	}
	for _, host := range own {
		below := shared.DomainOf(host)
		if below != "" {
			return nil, hint.Add(fmt.Errorf("configuration: the server's own name %s is below %s, the domain of its networks", host, below),
				"give endpoint.domain a domain that only networks use, such as networks."+below+". Earlier names and domains are in "+s.path(hostsFile))
		}
	}
	return shared, nil
}

// checkCoverage refuses a certificate for the portal that is also valid for a network. A browser sends requests for
// all names in a certificate over the connection that it has, so the server would get what is meant for a node.
func checkCoverage(shared *endpoint.SharedPort, cert *x509.Certificate) error {
	for _, name := range cert.DNSNames {
		domain := shared.DomainOf(name)
		if domain != "" {
			return hint.Add(fmt.Errorf("it is valid for %s, so browsers would send the server their requests for networks below %s", name, domain),
				"get a certificate without this name for tls.certificate, or choose another endpoint.domain")
		}
	}
	return nil
}

// refuseNetworks responds 421 to requests for a network. They arrive if a proxy in front ends TLS for the networks'
// names too. After this status, a browser tries again on a new connection (RFC 9110 §15.5.20).
func refuseNetworks(shared *endpoint.SharedPort, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		domain := shared.DomainOf(requestedHost(r))
		if domain == "" {
			next.ServeHTTP(w, r)
			return
		}
		message := "This request for a network has reached the managed server instead of a node. " +
			"A proxy in front must pass TLS through for the names below " + domain + ", and its certificate must not cover them."
		http.Error(w, message, http.StatusMisdirectedRequest)
	})
}

// refuseReuse is refuseNetworks for Kubernetes, where each network chooses its own names at any time. No check of the
// certificate can know them. But a browser that reuses a connection asks for another host than in its TLS handshake.
// A proxy may do that too, with one of the server's own hosts.
func refuseReuse(own []string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host := requestedHost(r)
		isHost := func(name string) bool { return strings.EqualFold(name, host) }
		mayBeReused := r.ProtoMajor > 1 && r.TLS != nil && r.TLS.ServerName != ""
		if !mayBeReused || isHost(r.TLS.ServerName) || slices.ContainsFunc(own, isHost) {
			next.ServeHTTP(w, r)
			return
		}
		message := "This request has reached the managed server on a connection for another host. If the server has this name too, add it to hosts in the configuration."
		http.Error(w, message, http.StatusMisdirectedRequest)
	})
}

// requestedHost returns the host that a request asks for, without a port or a final dot.
func requestedHost(r *http.Request) string {
	return strings.TrimSuffix((&url.URL{Host: r.Host}).Hostname(), ".")
}
