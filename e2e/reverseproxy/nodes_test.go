//go:build e2e

package reverseproxy

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
)

// checkFailover writes and follows at each node, before and after the primary is killed.
func checkFailover(t *testing.T, s *service, c caller) {
	t.Helper()
	testkit.Retry(t, patience, func() error { return c.reaches(t, len(s.Nodes)) })
	var feeds []*feed
	for range s.Nodes {
		feeds = append(feeds, c.follow(t, scriptFeed))
	}
	var notes []string
	writeAtEachNode := func(phase string) {
		for i := range s.Nodes {
			note := fmt.Sprint(phase, i)
			testkit.NoError(t, c.write(t, note))
			notes = append(notes, note)
		}
		for _, f := range feeds {
			for _, note := range notes {
				f.awaitOnce(t, note)
			}
		}
	}
	writeAtEachNode("before")
	s.Nodes[0].Kill()
	testkit.Retry(t, patience, func() error { return c.write(t, "election") })
	writeAtEachNode("after")
}

// reaches returns nil if several connections in a row work, and reach this number of nodes.
func (c caller) reaches(t *testing.T, want int) error {
	t.Helper()
	nodes := map[string]bool{}
	for range 4 {
		self, err := c.curl(t, "/node/network/nodes/self")
		if err != nil {
			return err
		}
		id, _, _ := strings.Cut(self[strings.Index(self, `"node_id"`):], ",")
		nodes[id] = true
	}
	if len(nodes) != want {
		return fmt.Errorf("the proxy leads to %d nodes, want %d", len(nodes), want)
	}
	return nil
}

// checkPassThrough is for a proxy that leaves clients their certificates and their verification.
func checkPassThrough(t *testing.T, s *service, p *proxy) {
	t.Helper()
	c := s.member(p.url())
	changes := c.follow(t, goFeed)
	verifying := testkit.Must(client.Connect(t.Context(), c.url, c.options...))
	defer verifying.Close()
	checkFailover(t, s, c)
	res, err := verifying.Call(t.Context(), client.Request{Method: "POST", Path: "/app/notes?verified"})
	testkit.NoError(t, err)
	if string(res.Body) != "member_cert" || res.Receipt == nil {
		t.Errorf("got %+v, want the policy member_cert and a receipt", res)
	}
	changes.awaitOnce(t, base64.StdEncoding.EncodeToString([]byte("verified")))
}

func TestHAProxyPassesThrough(t *testing.T) {
	t.Parallel()
	s := startService(t)
	p := newProxy(t, s.addresses...)
	primaryAddress := ports.Address(t)
	p.changes = append(p.changes, "*:8443", primaryAddress)
	p.startHAProxy(t, block(t, "haproxy", "listen synod"))
	primary := s.member("https://" + hostOf(primaryAddress))
	leadsToPrimary := func() error {
		_, err := primary.curl(t, "/node/primary")
		return errors.Join(err, primary.reaches(t, 1))
	}
	testkit.Retry(t, patience, leadsToPrimary)
	checkPassThrough(t, s, p)
	testkit.Retry(t, patience, leadsToPrimary)

	// This node still takes connections, so only the health check can take it out.
	c := s.member(p.url())
	testkit.Retry(t, patience, func() error { return c.reaches(t, 2) })
	testkit.NoError(t, s.Nodes[1].Process.Signal(syscall.SIGTERM))
	testkit.Retry(t, patience, func() error { return c.reaches(t, 1) })
	direct := s.member(testkit.Must(s.Nodes[1].URL(t.Context())))
	testkit.NoError(t, direct.reaches(t, 1))

	_, err := direct.curl(t, "/node/version", "--haproxy-protocol")
	if err == nil {
		t.Errorf("a node takes the PROXY protocol, but %s denies it", page)
	}
}

func TestNginxPassesThrough(t *testing.T) {
	t.Parallel()
	s := startService(t)
	p := newProxy(t, s.addresses...)
	p.startNginx(t, block(t, "nginx", "proxy_pass synod;"))
	checkPassThrough(t, s, p)
}

func TestNginxEndsTLS(t *testing.T) {
	t.Parallel()
	s := startService(t)
	config := block(t, "nginx", "proxy_pass https://synod;")
	if strings.Contains(config, "buffering") {
		t.Fatal("the page sets nginx's buffering, but feeds must flow with its default")
	}
	start := func(config string) (url, certFile string) {
		p := newProxy(t, append([]string{"/etc/nginx/service_cert.pem", s.certFile}, s.addresses...)...)
		certFile = p.makeCertificate(t)
		p.startNginx(t, harness.NginxHTTP(config))
		return p.url(), certFile
	}
	url, certFile := start(config)

	member := s.member(url)
	_, err := client.Connect(t.Context(), url, member.options...)
	if client.StageOf(err) != client.StageIdentity {
		t.Errorf("a verifying client got %v, want a refused identity", err)
	}
	member.flags = append(member.flags, "--cacert", certFile)
	err = member.write(t, "certificate")
	if !strings.Contains(fmt.Sprint(err), "error: 401") {
		t.Errorf("with a client certificate: got %v, want 401", err)
	}

	// The feed in Go is for members, so a second nginx is one. It also speaks HTTP/1.0, as a bare proxy_pass does.
	asMember := "proxy_ssl_certificate " + s.memberCert + "; proxy_ssl_certificate_key " + s.memberKey + ";"
	bareURL, bareCertFile := start(strings.Replace(config, "proxy_http_version 1.1;", asMember, 1))
	changes := caller{url: bareURL, options: []client.Option{client.WithServiceCertificateFile(bareCertFile)}}.follow(t, goFeed)

	token := harness.Token(t, nil)
	checkFailover(t, s, caller{
		url,
		[]string{"--cacert", certFile, "-H", "authorization: Bearer " + token},
		[]client.Option{client.WithServiceCertificateFile(certFile), client.WithToken(token)},
	})
	changes.awaitOnce(t, base64.StdEncoding.EncodeToString([]byte("after2")))
}
