package node_test

import (
	"crypto/tls"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/member/records"
	"synod/internal/member/state"
	"synod/internal/store/founding"
	"synod/internal/trust"
	"synod/internal/trust/evidence"
)

// clientVerdict returns what a client with a policy and a state makes of the service. A browser does not
// know the node's certificate.
func (s *service) clientVerdict(policy []byte, state *trust.State, browser bool) trust.Output {
	s.t.Helper()
	return s.clientVerdictOf(trust.Input{Policy: policy, State: state}, browser)
}

func (s *service) clientVerdictOf(in trust.Input, browser bool) trust.Output {
	s.t.Helper()
	s.governed()
	in.Time, in.Nonce, in.Roots, in.Responses = time.Now(), "3132333435363738", snpRoot(), map[string]trust.Response{}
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

// withoutServiceKeys returns a policy that names only code.
func withoutServiceKeys(policy []byte) []byte {
	p := testkit.Must(evidence.ParsePolicy(policy))
	p.Service = nil
	return testkit.Must(p.Encode())
}

// clientTrustFile returns what synod trust write makes of a policy.
func (s *service) clientTrustFile(policy []byte) []byte {
	s.t.Helper()
	s.allCommitted()
	file, err := records.TrustFile(s.t.Context(), s.pinnedClient(), testkit.Must(evidence.ParsePolicy(policy)))
	testkit.NoError(s.t, err)
	return testkit.Must(file.Policy.Encode())
}

func (s *service) pinnedClient() *client.Client {
	cl := testkit.Must(client.Dial("https://"+s.Address("main"), client.WithServiceCertificate([]byte(s.ServiceCertificate()))))
	s.t.Cleanup(cl.Close)
	return cl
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
	tier.Check(t)
	t.Parallel()
	first := newService(t)
	first.app = logapp.New()
	first.on(allowedGuest(t))
	first.launch(first.startCommand(), first.directories())
	first.open()
	policy, state := first.firstClient()
	policy = withoutServiceKeys(policy)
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
	tier.Check(t)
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
			policy = withoutServiceKeys(policy)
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

func TestFloorIsProvenAfterASnapshotOnlyWithTheLedgerFiles(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	first := newService(t)
	first.app = logapp.New()
	first.on(allowedGuest(t))
	first.launch(first.startCommand(), first.directories())
	first.governed()
	policy, _ := first.firstClient()
	file := first.clientTrustFile(policy)
	first.wantTrusted(file, nil) // members use it before the opening
	first.open()
	first.pass(client.Action{Name: "trigger_ledger_rekey"})
	first.snapshotAfter(first.nodes[0], func() { first.pass(client.Action{Name: "trigger_snapshot"}) })
	home := t.TempDir()
	recoverAndSign := func(lost *service) *service {
		next := lost.recover(true)
		next.reopen()
		for i := range next.members {
			member := records.For(state.In(home), next.pinnedClient(), next.member(i))
			member.Policy = testkit.Must(evidence.ParsePolicy(withoutServiceKeys(policy)))
			want := signing.Recovery{Previous: next.foundedKey(lost.ServiceCertificate()), Roots: snpRoot()}
			_, err := member.Succeed(t.Context(), want)
			doubt, ok := errors.AsType[*signing.Error](err)
			if ok && strings.Contains(doubt.Error(), "with other members' records") { // these members run no other command
				want.AcceptChanges = doubt.Changes
				_, err = member.Succeed(t.Context(), want)
			}
			testkit.NoError(t, err)
		}
		return next
	}
	second := recoverAndSign(first)
	second.wantTrusted(file, nil, first)
	warnings := second.clientVerdict(file, nil, false).Trusted.Warnings
	if len(warnings) > 0 {
		t.Errorf("after activations, a rekey and a recovery: got %q, want no warning", warnings)
	}

	// As synod ledger prune does, if its copy is no read-only directory of the node.
	newer := second.clientTrustFile(withoutServiceKeys(policy))
	for _, name := range testkit.Must(filepath.Glob(filepath.Join(second.path("ledger"), "ledger_1-*"))) {
		testkit.NoError(t, os.Remove(name))
	}
	third := recoverAndSign(second)
	refusal := third.clientVerdict(file, nil, false).Error
	if refusal == nil || refusal.Reason != trust.ReasonBehind || !strings.Contains(refusal.Message, "lacks the ledger file") {
		t.Errorf("without the first ledger file: got %v, want an error that names it", refusal)
	}
	third.wantTrusted(newer, nil, second)
}
