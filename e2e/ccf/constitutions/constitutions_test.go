//go:build e2e

package constitutions

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

// Most outcomes are these. A refusal is its status and message.
const (
	open     = "Open"
	accepted = "Accepted"
	rejected = "Rejected"
)

var snapshot = action("trigger_snapshot", nil)

// opening is the proposal that opens the service.
func (s *service) opening() client.Action {
	return action("transition_service_to_open", map[string]any{"next_service_identity": s.certificate()})
}

// opened checks that the service says so.
func (s *service) opened() {
	s.t.Helper()
	r, err := s.dial().Do(s.t.Context(), client.Request{Method: "GET", Path: "/gov/service/info?api-version=2024-07-01"})
	var info struct {
		Status string `json:"status"`
	}
	if err != nil || json.Unmarshal(r.Body, &info) != nil || info.Status != "Open" {
		s.t.Fatalf("service info %+v, %v", info, err)
	}
}

// newcomer is a set_member of somebody new.
func newcomer(t *testing.T, more map[string]any) client.Action {
	t.Helper()
	m, err := identity.NewMember("newcomer", identity.Secp384r1, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	args := map[string]any{"cert": m.CertPEM}
	for k, v := range more {
		args[k] = v
	}
	return action("set_member", args)
}

func marked(mark string) map[string]any {
	return map[string]any{"member_data": map[string]any{mark: true}}
}

func (s *service) removal(name string) client.Action {
	id := identity.MemberIDOf(s.members[name].CertDER)
	return action("remove_member", map[string]any{"member_id": string(id)})
}

// TestDefaultNeedsAMajority takes more than half of the five active members.
func TestDefaultNeedsAMajority(t *testing.T) {
	s := start(t, "default")
	s.expect("opening", "v0", s.opening(), []string{"v0", "operator", "v2"}, open, open, open, accepted)
	s.opened()
	s.expect("by an operator", "operator", snapshot, []string{"!v0", "v1", "!v2", "operator", "provisioner"}, open, open, open, open, open, accepted)
	s.expect("a new operator", "operator", newcomer(t, marked("is_operator")), nil, open)
	s.expect("a user", "v1", action("set_user", map[string]any{"cert": s.members["v1"].CertPEM}), []string{"v0", "v1", "v2"}, open, open, open, accepted)
	s.expect("a bad proposal", "v0", action("set_user", map[string]any{"cert": 7}), nil, "400 Proposal failed to validate: set_user at position 0 failed validation: ")
	s.expect("no such action", "v0", action("fly", nil), nil, "400 Proposal failed to validate: fly: no such action")
	s.expect("an identity", "v0", action("assert_service_identity", map[string]any{"service_identity": s.certificate()}), []string{"v0"}, open, open)
	id, _ := s.propose("v2", snapshot)
	if p, err := s.member("v2").Withdraw(t.Context(), id); err != nil || p.State != client.ProposalWithdrawn {
		t.Errorf("withdrawn: %+v, %v", p, err)
	}
}

// TestSandboxAcceptsAtOnce passes everything at once.
func TestSandboxAcceptsAtOnce(t *testing.T) {
	s := start(t, "sandbox")
	s.expect("opening", "provisioner", s.opening(), nil, accepted)
	s.opened()
	for _, by := range []string{"v0", "operator", "provisioner"} {
		s.expect("anything", by, snapshot, nil, accepted)
	}
}

// TestOneVetoRejects ends a proposal with the first ballot against it.
func TestOneVetoRejects(t *testing.T) {
	s := start(t, "veto")
	s.expect("opening", "v0", s.opening(), []string{"v0", "v1", "v2"}, open, open, open, accepted)
	s.opened()
	s.expect("a veto", "v0", snapshot, []string{"v0", "v1", "!operator"}, open, open, open, rejected)
	s.expect("a veto at once", "operator", snapshot, []string{"!v2"}, open, rejected)
	s.expect("no veto", "operator", snapshot, []string{"operator", "provisioner", "v1"}, open, open, open, accepted)
}

// TestOperatorMemberManagesItsKindAlone lets an operator add and remove operators alone. The members
// with a vote are the three voters and the provisioner, whose mark says nothing
// here.
func TestOperatorMemberManagesItsKindAlone(t *testing.T) {
	s := start(t, "operator")
	s.expect("opening", "operator", s.opening(), []string{"operator", "v0", "v1", "v2"}, open, open, open, open, accepted)
	s.opened()
	s.expect("a new operator", "operator", newcomer(t, marked("is_operator")), nil, accepted)
	s.expect("by a voter", "v0", newcomer(t, marked("is_operator")), []string{"v0", "v1", "provisioner"}, open, open, open, accepted)
	s.expect("a new voter", "operator", newcomer(t, nil), nil, open)
	s.expect("something else", "operator", snapshot, []string{"v0", "v1", "v2"}, open, open, open, accepted)
	// The hole that our own operator constitution does not have.
	key, err := os.ReadFile(filepath.Join(s.dir, "v0_enc_pubk.pem"))
	if err != nil {
		t.Fatal(err)
	}
	shareholder := marked("is_operator")
	shareholder["encryption_pub_key"] = string(key)
	s.expect("an operator with a recovery key", "operator", newcomer(t, shareholder), nil, accepted)
	s.expect("a voter's removal", "operator", s.removal("v2"), nil, open)
	s.expect("its own removal", "operator", s.removal("operator"), nil, accepted)
}

// TestProvisionerSampleFailsAsOnCCF runs CCF's sample as it is: its resolve names a
// variable that does not exist, so every proposal fails, on CCF as well.
func TestProvisionerSampleFailsAsOnCCF(t *testing.T) {
	s := start(t, "operator_provisioner")
	for _, by := range []string{"v0", "operator", "provisioner"} {
		const bug = "500 Failed to resolve(): ReferenceError: "
		s.expect("opening", by, s.opening(), nil, bug)
		s.expect("a new operator", by, newcomer(t, marked("is_operator")), nil, bug)
	}
}

// TestRolesAddsAnAction adds an action to the default constitution.
func TestRolesAddsAnAction(t *testing.T) {
	s := start(t, "roles")
	s.expect("opening", "v0", s.opening(), []string{"v0", "v1", "v2"}, open, open, open, accepted)
	s.opened()
	role := action("set_role_definition", map[string]any{"role": "auditor", "actions": []string{"/log/read", "/log/list", "/log/read"}})
	s.expect("a role", "operator", role, []string{"v0", "v1", "v2"}, open, open, open, accepted)
	s.expect("no role", "operator", action("set_role_definition", map[string]any{"role": "auditor", "actions": "x"}), nil, "400 Proposal failed to validate: ")
	// The role's table is public: once committed it is in the ledger in the clear.
	for _, want := range []string{"public:programmability.roles.auditor", `"/log/read"`, `"/log/list"`} {
		testkit.Eventually(t, 30*time.Second, "the ledger has "+want, func() bool { return bytes.Contains(s.ledger(), []byte(want)) })
	}
}

// ledger is the bytes of all ledger files.
func (s *service) ledger() []byte {
	s.t.Helper()
	files, err := filepath.Glob(filepath.Join(s.dir, "ledger", "ledger_*"))
	if err != nil {
		s.t.Fatal(err)
	}
	var all []byte
	for _, name := range files {
		b, err := os.ReadFile(name)
		if err != nil {
			s.t.Fatal(err)
		}
		all = append(all, b...)
	}
	return all
}
