package node_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod/client"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit/tier"
)

// amd responds as AMD's server does, without a network.
type amd struct {
	guest *fakesnp.Guest
	list  atomic.Pointer[[]byte]
}

func (a *amd) RoundTrip(r *http.Request) (*http.Response, error) {
	body := a.list.Load()
	if strings.HasSuffix(r.URL.Path, "/cert_chain") {
		chain := a.guest.Chip.Endorsements()
		body = &chain
	}
	if body == nil {
		return nil, fmt.Errorf("no response from %s", r.URL.Host)
	}
	return &http.Response{StatusCode: 200, Status: "200 OK", Body: io.NopCloser(bytes.NewReader(*body)), Request: r}, nil
}

// TestNodeOnRevokedCPUCannotJoin: a node asks for AMD's revocation lists. Nodes on revoked CPUs cannot
// join. The node reports that this is true of its own CPU too.
func TestNodeOnRevokedCPUCannotJoin(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for _, x := range []struct {
		name              string
		listed, revoked   bool
		required          bool
		metrics, accepted string
	}{
		{name: "clean", listed: true, required: true, metrics: `"missing_revocation_lists":0`},
		{name: "revoked", listed: true, revoked: true, metrics: `"allowed_to_join":false`, accepted: "Quote could not be verified: evidence is invalid: the certificate SEV-Simulated (serial number 2) was revoked"},
		{name: "no list", metrics: `"missing_revocation_lists":1`},
		{name: "no list, but it is required", required: true, metrics: `"missing_revocation_lists":1`, accepted: "Quote could not be verified: evidence is invalid: none of the revocation lists is of ARK-Simulated"},
	} {
		t.Run(x.name, func(t *testing.T) {
			g := guest(t, build('a'), securityPolicy, presentTCB)
			web := &amd{guest: g}
			if x.listed {
				list, err := snpRoot().RevocationList(time.Now().Add(time.Hour), x.revoked)
				if err != nil {
					t.Fatal(err)
				}
				web.list.Store(&list)
			}
			s := newService(t)
			s.on(g)
			s.machine.Web = web
			s.changes = []change{func(cfg object) {
				set(cfg, []object{{"type": "AMD", "url": "amd.invalid"}}, "attestation", "snp_endorsements_servers")
				set(cfg, x.required, "attestation", "require_revocation_lists")
				set(cfg, s.path("endorsements"), "attestation", "snp_endorsements_cache_directory")
			}}
			s.startNodes(1)
			s.poll(x.metrics, func() error {
				if a := s.request(s.nodes[0], "GET", "/node/metrics", ""); !strings.Contains(a.body, x.metrics) {
					return fmt.Errorf("%.2000s", a.body)
				}
				return nil
			})
			a := newApplicant(t)
			a.proving(t, guest(t, build('a'), securityPolicy, presentTCB))
			if got := s.apply(s.nodes[0], a); (got.status == 200) != (x.accepted == "") || !strings.Contains(got.body, x.accepted) {
				t.Errorf("got %d %s, want the refusal %q (empty: 200)", got.status, got.body, x.accepted)
			}
		})
	}
}

// TestRequiredListsOnVirtualNode: a virtual node, too, admits no CPU without a revocation
// list if the configuration requires one. A service moves to SEV-SNP through such nodes.
func TestRequiredListsOnVirtualNode(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.machine.Roots = snpRoot()
	s.changes = []change{func(cfg object) { set(cfg, true, "attestation", "require_revocation_lists") }}
	s.startNodes(1)
	s.pass(append(allow('a', securityPolicy), client.Action{Name: "set_snp_minimum_tcb_version_hex", Args: object{"cpuid": "00a00f11", "tcb_version": "db18000000000004"}})...)
	a := newApplicant(t)
	a.proving(t, guest(t, build('a'), securityPolicy, presentTCB))
	if got := s.apply(s.nodes[0], a); got.status != 401 || !strings.Contains(got.body, "none of the revocation lists is of ARK-Simulated") {
		t.Errorf("got %d %s, want 401 and %q in it", got.status, got.body, "none of the revocation lists is of ARK-Simulated")
	}
}
