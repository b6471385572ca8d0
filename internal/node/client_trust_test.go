package node_test

import (
	"crypto/tls"
	"slices"
	"testing"
	"time"

	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/verify/evidence"
	"synod/internal/verify/trust"
)

// clientVerdict returns what a client with a policy and a state makes of the service. A browser does not
// know the node's certificate.
func (s *service) clientVerdict(policy []byte, state *trust.State, browser bool) trust.Output {
	s.t.Helper()
	s.governed()
	in := trust.Input{Time: time.Now(), Nonce: "3132333435363738", Policy: policy, State: state, Roots: snpRoot(), Responses: map[string]trust.Response{}}
	if !browser {
		conn, err := (&tls.Dialer{Config: s.tls()}).DialContext(s.t.Context(), "tcp", s.nodes[0].Address("main"))
		if err != nil {
			s.t.Fatal(err)
		}
		in.NodeCertificate = identity.CertPEM(conn.(*tls.Conn).ConnectionState().PeerCertificates[0].Raw)
		_ = conn.Close() // it was only for the certificate
	}
	for range trust.RoundsMax {
		out := trust.Check(in)
		if out.Need == nil {
			return out
		}
		for _, path := range out.Need {
			r := s.request(s.nodes[0], "GET", path, "")
			in.Responses[path] = trust.Response{Status: r.status, Body: []byte(r.body)}
		}
	}
	s.t.Fatalf("no verdict after %d rounds", trust.RoundsMax)
	return trust.Output{}
}

// firstClient returns the policy that synod attest policy writes, and the state of a client that has used it.
func (s *service) firstClient() ([]byte, *trust.State) {
	s.t.Helper()
	p, err := evidence.Record(s.outsideResponses(s.nodes[0]), evidence.Options{Roots: snpRoot()})
	if err != nil {
		s.t.Fatal(err)
	}
	policy, err := p.Encode()
	if err != nil {
		s.t.Fatal(err)
	}
	s.wantTrusted(policy, nil)
	return policy, &trust.State{Version: trust.StateVersion, ServiceCertificate: s.ServiceCertificate(), Hardware: true}
}

func (s *service) wantTrusted(policy []byte, state *trust.State, previous ...*service) {
	s.t.Helper()
	var want []string
	for _, p := range previous {
		want = append(want, s.foundedKey(p.ServiceCertificate()))
	}
	s.allCommitted()
	for _, browser := range []bool{false, true} {
		out := s.clientVerdict(policy, state, browser)
		if got := out.Trusted; got == nil || !got.Hardware || got.Fingerprint != s.foundedKey(s.ServiceCertificate()) || !slices.Equal(got.Previous, want) {
			s.t.Fatalf("in a browser %t: got %+v, %v, want trust by hardware, after the keys %v", browser, got, out.Error, want)
		}
	}
}

func TestClientFollowsRecoveriesOnceMembersOpenThem(t *testing.T) {
	t.Parallel()
	first := newService(t)
	first.app = logapp.New()
	first.on(allowedGuest(t))
	first.launch(first.startCommand(), first.directories())
	first.open()
	policy, state := first.firstClient()
	first.snapshotAfter(first.nodes[0], func() { first.pass(client.Action{Name: "trigger_snapshot"}) })

	second := first.recover(true) // the host needs nobody for this
	if _, statement := second.founded(); statement.Previous.Snapshot == "" || !statement.Previous.SnapshotRecorded {
		t.Errorf("got %+v, want a snapshot that the ledger records", statement.Previous)
	}
	if out := second.clientVerdict(policy, state, false); out.Error == nil || out.Error.Reason != trust.ReasonNotOpen {
		t.Errorf("without members: got %+v, want %s", out, trust.ReasonNotOpen)
	}
	second.reopen()
	second.wantTrusted(policy, state, first)

	third := second.recover(false)
	third.reopen()
	third.wantTrusted(policy, state, first, second)
}

func TestClientFollowsRecoveryOnOtherPlatforms(t *testing.T) {
	t.Parallel()
	for name, vm := range map[string]confidentialVM{
		"TDX":   tdxVM(t, func(*simulated.TD, *simulated.Collateral) {}),
		"Azure": azureVM(t, 0, func(*simulated.Guest, *simulated.Boot) {}),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first := newService(t)
			first.app = logapp.New()
			first.onVM(vm)
			first.launch(first.startCommand(), first.directories())
			first.open()
			policy, state := first.firstClient()
			second := first.recover(false)
			second.reopen()
			second.wantTrusted(policy, state, first)

			// A client may return after Intel's collateral in the statement has expired.
			answer, statement := second.founded()
			p, err := evidence.ParsePolicy(policy)
			testkit.NoError(t, err)
			later := evidence.Options{Policy: p, Roots: snpRoot(), Time: time.Now().AddDate(0, 2, 0), Stored: true}
			_, err = evidence.Founding(answer.Current, founding.Expected{Service: statement.ServiceKey, Previous: []string{statement.Previous.ServiceKey}}, later)
			testkit.NoError(t, err)
		})
	}
}
