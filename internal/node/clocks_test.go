package node_test

import (
	"crypto/tls"
	"errors"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/tier"
)

// TestJoinIgnoresTheClockOfWhoAsks: a node dates its own certificate, so the dates prove nothing.
func TestJoinIgnoresTheClockOfWhoAsks(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 2)
	primary, follower := s.primary(), s.followers()[0]
	for _, ahead := range []time.Duration{time.Minute, 9 * time.Hour, -48 * time.Hour} {
		a := newApplicant(t)
		var err error
		if a.cert, err = identity.SelfSigned(a.key, identity.SelfSignedRequest{Subject: "CN=applicant", NotBefore: time.Now().Add(ahead), Days: 1}); err != nil {
			t.Fatal(err)
		}
		if got := s.apply(primary, a); got.status != 200 || !strings.Contains(got.body, `"node_status":"Pending"`) {
			t.Errorf("a clock %v ahead: %d %s, want Pending", ahead, got.status, got.body)
		}
	}

	// A node that catches up from a snapshot asks again, long after its first certificate has ended.
	if err := follower.ID().RenewSelfSigned(time.Now().AddDate(0, 0, -2), 1); err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		as     tls.Certificate
		header []string
		status int
	}{
		"an old node":            {follower.Certificate(), []string{"content-type", "application/json"}, 200},
		"no certificate":         {tls.Certificate{}, []string{"content-type", "application/json"}, 401},
		"a page of another site": {follower.Certificate(), []string{"content-type", "text/plain", "sec-fetch-site", "cross-site"}, 401},
	} {
		got, err := s.requestAs(tc.as, primary, "main", "POST", "/node/join", `{"synod":{"oldest":3,"newest":3}}`, tc.header...)
		if secrets := strings.Contains(got.body, "network_info"); err != nil || got.status != tc.status || secrets != (tc.status == 200) {
			t.Errorf("%s: status %d, secrets %t, %v, want status %d", name, got.status, secrets, err, tc.status)
		}
	}
}

// TestFirstCertificatesHoldForASlowerClock also has the periods that CCF's suites want: whole days,
// from within the last hour (CCF: tests/infra/node.py, verify_certificate_validity_period).
func TestFirstCertificatesHoldForASlowerClock(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	began := time.Now()
	s := startNodes(t, 2)
	certificates := map[string]string{"the service": s.ServiceCertificate()}
	for name, r := range map[string]*running{"first": s.nodes[0], "joined": s.nodes[1]} {
		certificates[name+", self-signed"], certificates[name+", endorsed"] = r.ID().SelfSigned(), r.SigningCert()
	}
	for name, pem := range certificates {
		c, err := identity.ParseCertPEM([]byte(pem))
		if err != nil {
			t.Fatal(name, err)
		}
		if c.NotBefore.After(time.Now().Add(-5*time.Minute)) || c.NotBefore.Before(began.Add(-6*time.Minute)) ||
			(c.NotAfter.Sub(c.NotBefore)+time.Second)%(24*time.Hour) != 0 {
			t.Errorf("%s: valid from %v to %v, want whole days from five minutes before %v", name, c.NotBefore, c.NotAfter, began)
		}
	}
}

// TestJoinerWithASlowClockSaysSoAndRetries has node certificates that begin in two hours.
func TestJoinerWithASlowClockSaysSoAndRetries(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	s.options = []client.Option{client.WithExpiredCertificates()}
	says := func(r *running, want string) {
		t.Helper()
		s.poll("the line "+want, func() error {
			if !strings.Contains(r.said.String(), want) {
				return errors.New(r.said.String())
			}
			return nil
		})
	}
	now := time.Now().UTC().Truncate(time.Second)
	later := period{now.Add(2 * time.Hour), 1}
	s.pass(client.Action{Name: "set_all_nodes_certificate_validity", Args: later.args(object{})})
	s.showsPeriod(s.nodes[0], later)
	r := s.join(nil)
	says(r, "Check both clocks")
	s.pass(client.Action{Name: "set_all_nodes_certificate_validity", Args: period{now, 1}.args(object{})})
	says(r, "is waiting for votes of members")

	old := s.ServiceCertificate()
	s.pass(client.Action{Name: "set_service_certificate_validity", Args: later.args(object{})})
	s.poll("the service's new certificate", func() error {
		if s.ServiceCertificate() == old {
			return errors.New("it is the old one")
		}
		return nil
	})
	s.write("later.pem", s.ServiceCertificate())
	// No host may renew the service's certificate alone, so only its key counts.
	r = s.join(func(cfg object) { set(cfg, s.path("later.pem"), "command", "service_certificate_file") })
	says(r, "is waiting for votes of members")
	if strings.Contains(r.said.String(), "Check both clocks") {
		t.Errorf("the node has waited for the start of the service's certificate:\n%s", r.said)
	}
}
