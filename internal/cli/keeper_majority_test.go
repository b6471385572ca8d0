package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http/httptrace"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/constitutions"
	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/member/changes"
	"synod/internal/member/pemfile"
	"synod/internal/member/state"
)

// propose returns the ID of a proposal of m1. Each action is a name and its arguments in JSON.
func (s *keptService) propose(actions ...string) string {
	s.t.Helper()
	for i, action := range actions {
		name, args, _ := strings.Cut(action, " ")
		actions[i] = fmt.Sprintf(`{"name": %q, "args": %s}`, name, args)
	}
	s.must(os.WriteFile("proposal.json", []byte(`{"actions": [`+strings.Join(actions, ",")+`]}`), 0o600))
	return s.run(0, "proposal create proposal.json --as m1", `[0-9a-f]{64}`)[0]
}

// decide passes a proposal without m2, and returns what its keeper then tells it.
func (s *keptService) decide(id string) string {
	s.t.Helper()
	s.votes("proposal vote "+id+" --as m0 --as m1", "Accepted")
	out := s.round("k2")
	if len(out.Alerts) > 0 || out.Poll.Failure != nil {
		s.t.Fatalf("got %v and %v, want a keeper that goes on", out.Alerts, out.Poll.Failure)
	}
	return fmt.Sprint(out.Poll.Notices)
}

func quoted(file string) string {
	return string(testkit.Must(json.Marshal(string(testkit.Must(os.ReadFile(file))))))
}

func wantText(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("got %q, want %q in it", got, want)
	}
}

func TestKeepersFollowEachActionOfAMajority(t *testing.T) {
	s := newKeptService(t, "snp", "")
	long := func(code byte) string { return fmt.Sprintf(`"%x"`, [48]byte{code}) }
	short := fmt.Sprintf(`"%X"`, [32]byte{0xab})

	// The keeper is set up between two ballots, and its member votes against.
	id := s.propose(`add_snp_measurement {"measurement": ` + long('b') + `}`)
	s.run(0, "proposal vote "+id+" --as m0", "")
	s.run(0, "proposal vote "+id+" --as m2 --against", "")
	s.must(os.RemoveAll("k2"))
	s.run(0, "keeper setup --as m2 --dir k2 --timeout 1m --interval 1m --wait 0s --policy policy.json", "the keeper is ready")
	s.run(0, "proposal vote "+id+" --as m1", "Accepted")
	wantText(t, fmt.Sprint(s.round("k2").Poll.Notices), "without your vote, 2 of 3 members have passed proposal "+id[:12])

	s.decide(s.propose(
		`remove_snp_measurement {"measurement": `+long('a')+`}`,
		`add_snp_host_data {"host_data": `+short+`, "security_policy": ""}`,
		`add_snp_uvm_endorsement {"did": "d", "feed": "f", "svn": "1"}`,
		`set_snp_minimum_tcb_version {"cpuid": "00a10f11", "tcb_version": {"boot_loader": 1, "tee": 0, "snp": 2, "microcode": 3}}`,
		`set_snp_minimum_tcb_version_hex {"cpuid": "00b00f21", "tcb_version": "5100000004010101"}`,
		`set_snp_chips {"chip_ids": ["AB00000000000001"]}`,
		`set_snp_platform_flags {"flags": {"smt_enabled": false}}`,
		`add_tdx_measurement {"measurement": `+long('t')+`}`,
		`add_tdx_host_data {"host_data": `+short+`}`,
		`set_tdx_minimum_tcb_evaluation {"number": 17}`,
		`set_tdx_grace_period {"tcb_date": "2025-01-01", "until": "2025-06-01"}`,
		`add_azure_cvm_measurement {"measurement": `+long('z')+`}`,
		`add_azure_cvm_host_data {"host_data": `+short+`}`,
		`set_node_join_policy {"policy": "export function apply() { return false }"}`,
		`set_js_runtime_options {"max_heap_bytes": 50000000, "max_stack_bytes": 1000000, "max_execution_time_ms": 2000, "log_exception_details": null}`,
		`set_js_app {"bundle": {"modules": [{"name": "a.js", "module": "export function f() { return {body: 'é'} }"}], "metadata": {"endpoints":
			{"/f/{id}": {"get": {"js_module": "a.js", "js_function": "f", "mode": "readonly", "authn_policies": [], "openapi": {"n": 1.0}, "redirection_strategy": ""}}}}}}`,
	))
	s.decide(s.propose(`add_snp_uvm_endorsement {"did": "d", "feed": "g", "svn": "1"}`))
	s.must(os.WriteFile("next.js", []byte(constitutions.Default()+"\n// next\n"), 0o600))
	s.decide(s.propose(
		`remove_snp_uvm_endorsement {"did": "d", "feed": "f"}`, `remove_snp_minimum_tcb_version {"cpuid": "00a10f11"}`,
		`set_snp_chips {"chip_ids": "any"}`, `set_snp_platform_flags {"flags": {}}`, `remove_node_join_policy {}`, `remove_js_app {}`,
		`set_constitution {"constitution": `+quoted("next.js")+`}`,
	))
	wantText(t, s.decide(s.propose(`set_recovery_threshold {"recovery_threshold": 1}`, `set_bound_shares {"bound": false}`)), "threshold was lowered from 2 to 1")
	s.decide(s.propose(`set_recovery_threshold {"recovery_threshold": 2}`, `set_bound_shares {"bound": true}`))

	s.run(0, "member keygen --enc-key=false --curve secp256r1 --name n", "")
	s.decide(s.propose(`set_member {"cert": ` + quoted("n_cert.pem") + `, "member_data": {"name": "n"}, "encryption_pub_key": ` + quoted("m0_enc_pubk.pem") + `, "recovery_role": "NonParticipant"}`))
	n := string(testkit.Must(new(pemfile.Keyring).Signer("n")).ID())
	s.decide(s.propose(fmt.Sprintf(`set_member_data {"member_id": %q, "member_data": {"is_operator": true}}`, n)))
	s.decide(s.propose(fmt.Sprintf(`remove_member {"member_id": %q}`, n)))
	s.pass("trigger_ledger_chunk")                // follows the last rekey
	s.until("^blocked.*--lift other-chips", "k2") // the votes have limited the chips and the flags, and have undone that
	for _, dir := range []string{"k0", "k1", "k2"} {
		s.run(0, "keeper accept --lift other-chips --lift smt_enabled:false --dir "+dir, "")
	}
	s.until("^ready", "k0", "k1", "k2")
	if files := testkit.Must(filepath.Glob("k2/votes-*")); len(files) != 1 {
		t.Errorf("got %v, want one file", files)
	}

	s.reboot("A", "replaced", 'a')
	s.holdsBack("^blocked.*evidence of the founding statement is refused", "k2")
	s.reboot("A", "B", 'b')
	s.until("^ready", "k0", "k2")
}

// aloneRules let any member decide alone.
var aloneRules = strings.Replace(constitutions.Default(), "export function resolve(", "export function resolve(a, b, c) { return 'Accepted' }\nfunction unused(", 1)

func TestDecisionWithoutAMajorityCallsAPerson(t *testing.T) {
	s := newKeptService(t, "virtual", "")
	s.must(os.WriteFile("alone.js", []byte(aloneRules), 0o600))
	person := func(line, want string) {
		t.Helper()
		s.env["XDG_STATE_HOME"] = "laptop"
		s.run(0, line, want)
		s.env["XDG_STATE_HOME"] = "state"
	}
	person("proposal create --as m2 --action trigger_snapshot", "")
	person("status", "health")
	s.pass("set_constitution --arg constitution=@alone.js")
	person("status", `Since your last visit:\n  2 of 3 members have passed proposal \w+: Replace the constitution`)
	s.until("^ready", "k0", "k1", "k2")

	// The second change comes after the keepers' last poll, so only the open service can show its votes.
	s.propose(`add_virtual_measurement {"measurement": "other"}`)
	s.until("^ready", "k1")
	s.run(command.ExitUnverified, "keeper run --once --dir k0", "(?s)kind code.*synod keeper accept --dir k0")
	s.run(0, "keeper accept --dir k0", "the join policy has changed.*the signed yes of only 0 of 3 members")
	person("status", "no signed vote of a majority explains the change of the join policy")
	s.reboot("A", "B", 'a')
	s.until("has sent the member's share|has voted", "k2")
	s.until("has sent the member's share|has signed", "k0", "k1")
	s.await("recovery status", "the service is open")
	s.until("^blocked.*does not sign the recovery.*join policy has changed", "k2")
}

// Without the rows of its anchor, a member cannot verify the ballots in a recovery. Its visit then spares it the question.
func TestVisitAfterAVoteLeavesNoDoubtOnHardware(t *testing.T) {
	s := openKeptService(t, "snp", constitutions.Default())
	s.run(0, "attest policy "+s.urls[0]+" --out policy.json", "")
	s.env["XDG_STATE_HOME"] = "laptop"
	s.run(0, "proposal create --as m2 --action trigger_snapshot", "")
	s.run(0, "status", "health")
	s.must(os.RemoveAll("laptop/synod/rows"))
	s.must(os.CopyFS("away", os.DirFS("laptop")))
	s.env["XDG_STATE_HOME"] = "state"
	s.run(0, "proposal vote --as m0 --as m1 "+s.propose(`set_js_app {"bundle": {"modules": [{"name": "a.js", "module": ""}], "metadata": {"endpoints": {}}}}`), "Accepted")
	s.env["XDG_STATE_HOME"] = "laptop"
	s.run(0, "status", "Replace the application")
	s.reboot("A", "B", 'a')
	const open = "recovery approve --as m2 --policy policy.json --previous-identity A/cert.pem --no-wait"
	s.env["XDG_STATE_HOME"] = "away"
	s.run(command.ExitUnverified, open, "the application has changed")
	s.env["XDG_STATE_HOME"] = "laptop"
	s.run(command.ExitUndecided, open, "")
}

func TestStatusLosesNoNews(t *testing.T) {
	s := openKeptService(t, "virtual", constitutions.Default())
	cl := testkit.Must(client.Dial(s.urls[0], client.WithServiceCertificateFile("A/cert.pem")))
	defer cl.Close()
	status := func() string { return s.run(0, "status --as m2", "(?s).*")[0] }

	// Recoveries leave such proposals, and the node may no longer have the ledger since then.
	s.propose(`transition_service_to_open {"next_service_identity": ` + quoted("A/cert.pem") + `}`)
	s.pass("trigger_ledger_chunk")
	since := testkit.Must(state.WatchWithRows(t.Context(), cl, synod.TxID{})).BeforeOpen
	if !since.IsZero() {
		t.Errorf("a first visit reads the ledger since %s, for a proposal without effect", since)
	}

	visitWithoutFeed := func() error {
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		atFeed := &httptrace.ClientTrace{WroteHeaderField: func(name string, _ []string) {
			if strings.EqualFold(name, "last-event-id") {
				interrupt()
			}
		}}
		_, err := changes.SinceLastVisit(httptrace.WithClientTrace(ctx, atFeed), state.In("state"), cl, nil)
		return err
	}

	// The first visit cannot read a proposal that is open already.
	open := s.propose(`add_virtual_measurement {"measurement": "open"}`)
	s.run(0, "proposal vote --as m0 "+open, "")
	s.must(visitWithoutFeed())
	s.run(0, "proposal vote --as m1 "+open, "Accepted")
	wantText(t, status(), "2 of 3 members have passed proposal "+open[:12])

	s.pass("add_virtual_measurement --arg measurement=first")
	s.run(0, "status --as m2 --quiet", "")
	wantText(t, status(), "2 of 3 members have passed")

	s.must(os.WriteFile("alone.js", []byte(aloneRules), 0o600))
	s.pass("set_constitution --arg constitution=@alone.js")
	err := visitWithoutFeed()
	if err == nil {
		t.Error("got no error from an interrupted visit")
	}
	wantText(t, status(), "Replace the constitution")

	s.run(0, "proposal create --as m2 --action add_virtual_measurement --arg measurement=own", "Accepted")
	if got := status(); strings.Contains(got, "no signed vote") {
		t.Errorf("got %q, want no warning of the member's own change", got)
	}

	// With a member's key, the command has already saved the new anchor.
	s.propose(`add_virtual_measurement {"measurement": "second"}`)
	const unexplained = "no signed vote of a majority explains the change of the join policy"
	wantText(t, status(), unexplained)
	wantText(t, status(), unexplained) // a script may have read the first one
	s.pass("trigger_ledger_chunk")
	s.run(0, "status --as m2 --accept-changes", unexplained+".*You have accepted it")
	got := status()
	if strings.Contains(got, "no signed vote") {
		t.Errorf("got %q, want no warning of an accepted change", got)
	}
}

func TestVoteOnHardwareIsSettledWithoutAnEarlierVisit(t *testing.T) {
	s := newKeptService(t, "snp", "")
	passed := s.propose(`remove_js_app {}`)
	s.env["XDG_STATE_HOME"] = "laptop"
	s.run(0, "proposal vote --as m2 "+passed, "")
	s.env["XDG_STATE_HOME"] = "state"
	s.run(0, "proposal vote --as m0 "+passed, "Accepted")
	s.until("^ready", "k0", "k1")
	s.reboot("A", "B", 'a')
	s.until("^ready", "k0", "k1")

	s.env["XDG_STATE_HOME"] = "laptop"
	s.run(0, "status --as m2", "2 of 3 members have passed proposal "+passed[:12])
	key := testkit.Must(client.ServiceIDOf(testkit.Must(os.ReadFile("B/cert.pem"))))
	votes := testkit.Must(state.In("laptop").Seen(key)).Votes
	if len(votes) != 0 {
		t.Errorf("got the votes %v, want none", votes)
	}
}

// The opening deletes a decided proposal, so its voter can learn the result only from the ledger.
func TestVisitContinuesAfterARecoveryByKeepers(t *testing.T) {
	s := newKeptService(t, "virtual", "")
	s.env["XDG_STATE_HOME"] = "laptop"
	s.run(0, "status --as m2", "health")
	passed := s.propose(`remove_js_app {}`, `add_virtual_measurement {"measurement": "other"}`)
	open := s.propose(`remove_virtual_measurement {"measurement": "other"}`)
	s.run(0, "proposal vote --as m2 "+open, "")
	s.run(0, "proposal vote --as m2 "+passed, "")
	s.env["XDG_STATE_HOME"] = "state"
	s.run(0, "proposal vote --as m0 "+passed, "Accepted")
	s.until("^ready", "k0", "k1", "k2")
	s.reboot("A", "B", 'a')
	s.run(1, "status --as m2", "recovery approve")
	s.round("k0")
	s.round("k1")
	got := s.run(1, "status --as m2", "(?s).*enough keepers are recovering.*")[0]
	if strings.Contains(got, "recovery approve") {
		t.Errorf("got %q, want no call for an approval", got)
	}
	s.until("^ready", "k0", "k1")

	s.env["XDG_STATE_HOME"] = "laptop"
	got = s.run(0, "status --as m2", "(?s).*")[0]
	wantText(t, got, "2 of 3 members have passed proposal "+passed[:12])
	if strings.Contains(got, "no signed vote") {
		t.Errorf("got %q, want no warning", got)
	}
	key := testkit.Must(client.ServiceIDOf(testkit.Must(os.ReadFile("B/cert.pem"))))
	votes := testkit.Must(state.In("laptop").Seen(key)).Votes
	if len(votes) != 1 || votes[0].Proposal != open {
		t.Errorf("got the votes %v, want only that for %s, which the recovery has dropped", votes, open)
	}
}
