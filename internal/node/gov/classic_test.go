package gov_test

import (
	"fmt"
	"strings"
	"testing"

	"synod"
	"synod/app"
	"synod/internal/crypto/cose"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// is checks the status, and the body of a success or the code of an error.
func (a *response) is(t *testing.T, status int, format string, args ...any) {
	t.Helper()
	got := a.Body
	if a.Status >= 400 {
		got = a.code()
	}
	if want := fmt.Sprintf(format, args...); a.Status != status || got != want {
		t.Errorf("got %d %s\nwant %d %s", a.Status, a.Body, status, want)
	}
}

// classic sends a signed message without api-version.
func (s *service) classic(m *member, path, msgType, proposal, payload string) *response {
	s.t.Helper()
	return s.post(m, path+"?", cose.GovHeader{MsgType: msgType, ProposalID: proposal}, payload)
}

// unsigned sends a request with a member's TLS certificate.
func (s *service) unsigned(m *member, method, path, body string) *response {
	s.t.Helper()
	return s.send(&app.Request{Method: method, Path: "/gov" + path, Body: []byte(body), ClientCert: m.CertDER})
}

func TestClassicAndDatedAPIsDecideTheSameProposal(t *testing.T) {
	s := newService(t, plain)
	m := s.addMembers(3)
	const body, throws = "{ \"actions\": [] }\n", "export function vote() { throw 1 }"
	a := s.classic(m[0], "/proposals", "proposal", "", body)
	id, _ := a.value(t, "proposal_id").(string)
	a.is(t, 200, `{"ballot_count":0,"proposal_id":%q,"proposer_id":%q,"state":"Open"}`, id, m[0].id)
	path := "/proposals/" + id
	vote := func(m *member, ballot string) *response {
		return s.classic(m, path+"/ballots", "ballot", id, fmt.Sprintf(`{"ballot":%q}`, ballot))
	}
	s.get("/proposals").is(t, 200, `{%q:{"ballots":{},"proposer_id":%q,"state":"Open"}}`, id, m[0].id)
	s.get(path+"/actions").is(t, 200, body)
	s.get(path+"/ballots/"+m[1].id).is(t, 404, "VoteNotFound")
	for _, unknown := range []string{"", "/actions", "/ballots/" + m[1].id} {
		s.get("/proposals/42"+unknown).is(t, 404, "ProposalNotFound")
	}
	s.classic(m[1], "/proposals/42/ballots", "ballot", "42", "{}").is(t, 404, "ProposalNotFound")
	s.classic(m[1], path+"/ballots", "ballot", "", "{}").is(t, 400, "InvalidResourceName")
	s.classic(m[1], path+"/ballots", "proposal", id, "{}").is(t, 401, "InvalidAuthenticationInfo")
	s.classic(m[1], path+"/ballots", "ballot", id, "{}").is(t, 400, "InvalidInput")
	vote(m[1], "no module").is(t, 400, "InvalidInput")
	if a := vote(m[1], throws); a.value(t, "vote_failures") == nil || a.value(t, "votes") != nil {
		t.Errorf("a ballot that throws: %s", a.Body)
	}
	vote(m[1], throws).is(t, 400, "VoteAlreadyExists")
	s.get(path+"/ballots/"+m[1].id).is(t, 200, `{"ballot":%q}`, throws)
	if a := s.vote(m[2], id, yes); a.value(t, "proposalState") != "Accepted" {
		t.Errorf("the dated API does not decide the same proposal: %s", a.Body)
	}
	vote(m[0], yes).is(t, 400, "ProposalNotOpen")
	s.get("/proposals").is(t, 200, "{}")

	id, _ = s.propose(m[0], body).value(t, "proposalId").(string)
	path = "/proposals/" + id
	vote(m[0], yes).is(t, 200, `{"ballot_count":1,"proposal_id":%q,"proposer_id":%q,"state":"Accepted","votes":{%[2]q:true}}`, id, m[0].id)
	s.get(path).is(t, 200, `{"ballots":{%q:%q},"final_votes":{%[1]q:true},"proposer_id":%[1]q,"state":"Accepted"}`, m[0].id, yes)
}

func TestClassicRefusesProposals(t *testing.T) {
	s := newService(t, plain)
	m := s.addMembers(1)[0]
	s.classic(m, "/proposals", "proposal", "", `{"valid":"({valid:false})"}`).is(t, 400, "ProposalFailedToValidate")
	s.classic(m, "/proposals", "proposal", "", `{"resolve":"throw 1"}`).is(t, 500, "InternalError")
	s.classic(newMember(t), "/proposals", "proposal", "", "{}").is(t, 401, "InvalidAuthenticationInfo")
	for _, path := range []string{"/proposals", "/proposals/42/ballots", "/proposals/42/withdraw", "/ack"} {
		s.unsigned(m, "POST", path, "{}").is(t, 401, "InvalidAuthenticationInfo")
	}
	s.get("/proposals").is(t, 200, "{}")
	dated := s.request(m, "/members/proposals:create", cose.GovHeader{MsgType: "proposal"}, "{}")
	s.send(dated)
	s.send(signedRequest("/proposals?", dated.Body)).is(t, 400, "ProposalReplay")
}

func TestClassicAPIWithdrawsAProposal(t *testing.T) {
	s := newService(t, plain)
	m := s.addMembers(2)
	id, _ := s.propose(m[0], "{}").value(t, "proposalId").(string)
	path := "/proposals/" + id + "/withdraw"
	s.classic(m[0], path, "withdrawal", "42", "").is(t, 400, "InvalidResourceName")
	s.classic(m[0], "/proposals/42/withdraw", "withdrawal", "42", "").is(t, 400, "ProposalNotFound")
	s.classic(m[1], path, "withdrawal", id, "").is(t, 403, "AuthorizationFailed")
	s.classic(m[0], path, "withdrawal", id, "").is(t, 200, `{"ballots":{},"proposer_id":%q,"state":"Withdrawn"}`, m[0].id)
	s.classic(m[0], path, "withdrawal", id, "").is(t, 400, "ProposalNotOpen")
}

func TestClassicAPIActivatesAMember(t *testing.T) {
	s := newService(t, plain)
	m := newMember(t)
	s.unsigned(m, "POST", "/ack/update_state_digest", "").is(t, 401, "InvalidAuthenticationInfo")
	s.write(func(tx *kv.Tx) {
		tx.Put(tables.MemberCerts, []byte(m.id), []byte(m.CertPEM))
		put(t, tx, tables.Members, m.id, tables.MemberInfo{Status: tables.MemberAccepted})
	})
	for path, msgType := range map[string]string{
		"/proposals": "proposal", "/proposals/42/ballots": "ballot", "/proposals/42/withdraw": "withdrawal",
		"/recovery_share": "recovery_share", "/ack": "ack",
	} {
		s.classic(m, path, msgType, "42", "{}").is(t, 403, "AuthorizationFailed")
	}
	s.unsigned(m, "GET", "/recovery_share", "").is(t, 403, "AuthorizationFailed")
	root := strings.Repeat("ab", 32)
	s.unsigned(m, "POST", "/ack/update_state_digest", "").is(t, 200, `{"state_digest":%q}`, root)
	s.classic(m, "/ack/update_state_digest", "state_digest", "", "").is(t, 200, `{"state_digest":%q}`, root)
	s.classic(m, "/ack", "ack", "", "{}").is(t, 400, "InvalidInput")
	s.classic(m, "/ack", "ack", "", `{"state_digest":"00"}`).is(t, 400, "StateDigestMismatch")
	s.classic(m, "/ack", "ack", "", `{"stateDigest":"00","state_digest":"`+root+`"}`).is(t, 400, "StateDigestMismatch")
	for range 2 {
		s.classic(m, "/ack", "ack", "", "{\n  \"state_digest\": \""+root+"\"\n}\n").is(t, 204, "")
	}
	s.get("/members").is(t, 200, `{%q:{"cert":%q,"member_data":null,"public_encryption_key":null,"status":"Active"}}`, m.id, m.CertPEM)
}

func TestClassicAPITakesSharesOnlyDuringRecovery(t *testing.T) {
	s := newService(t, plain)
	m := s.addMembers(2)
	const share = `{"share":"AQ=="}`
	s.unsigned(m[0], "POST", "/recovery_share", share).is(t, 403, "ServiceNotWaitingForRecoveryShares")
	s.write(func(tx *kv.Tx) {
		put(t, tx, tables.Shares, "", tables.RecoveryShares{EncryptedShares: map[synod.MemberID]tables.Bytes{synod.MemberID(m[0].id): {1, 2, 3}}})
		put(t, tx, tables.Service, "", tables.ServiceInfo{Status: tables.ServiceWaitingForRecoveryShares})
		put(t, tx, tables.ServiceConfiguration, "", tables.ServiceConfig{RecoveryThreshold: 2})
	})
	s.get("/encrypted_recovery_share/"+m[0].id).is(t, 200, `{"encrypted_share":"AQID"}`)
	s.get("/encrypted_recovery_share/0").is(t, 404, "ResourceNotFound")
	s.get("/recovery_share").is(t, 401, "InvalidAuthenticationInfo")
	s.unsigned(m[0], "GET", "/recovery_share", "").is(t, 200, `{"encrypted_share":"AQID"}`)
	s.unsigned(m[1], "GET", "/recovery_share", "").is(t, 404, "ResourceNotFound")
	s.unsigned(m[0], "POST", "/recovery_share", "").is(t, 400, "InvalidInput")
	s.classic(m[0], "/recovery_share", "recovery_share", "", "\uFEFF"+share).is(t, 400, "InvalidInput")
	s.unsigned(m[0], "POST", "/recovery_share", "\uFEFF"+share).is(t, 200, `{"message":"1/2 recovery shares successfully submitted"}`)
	s.classic(m[1], "/recovery_share", "recovery_share", "", share).
		is(t, 200, `{"message":"2/2 recovery shares successfully submitted\nEnd of recovery procedure initiated"}`)
	s.node.reading = true
	s.unsigned(m[0], "POST", "/recovery_share", share).is(t, 403, "NodeAlreadyRecovering")
}

func TestClassicAPIServesGovernanceTables(t *testing.T) {
	s := newService(t, "the <rules>")
	s.write(func(tx *kv.Tx) {
		tx.Put(tables.Modules, []byte("/a.js"), []byte("1"))
		tx.Put(tables.Proposals, []byte("p"), []byte("{}"))
		tx.Put(tables.Users, []byte("u"), []byte(`{"user_data": {"b": 18446744073709551615, "a": 1}}`))
		tx.Put(tables.VirtualHostData, []byte("ab"), tables.UnitKey())
		tx.Put(tables.Endpoints, []byte("GET /a"), []byte("{"))
		put(t, tx, tables.NodeCodeIDs, "cd", tables.AllowedToJoin)
		put(t, tx, tables.JWTSigningKeys, "k", []tables.JWTKey{{Issuer: "i", PublicKey: tables.Bytes{1}}})
	})
	for path, want := range map[string]string{
		"/kv/constitution":            `"the <rules>"`,
		"/kv/modules":                 `{"/a.js":"1"}`,
		"/kv/proposals":               `{"p":"e30="}`,
		"/kv/users/info":              `{"u":{"user_data":{"a":1,"b":18446744073709551615}}}`,
		"/kv/users/certs":             `{}`,
		"/kv/nodes/virtual/host_data": `["ab"]`,
		"/code":                       `{"versions":[{"digest":"cd","status":"AllowedToJoin"}]}`,
		"/jwt_keys/all":               `{"k":[{"cert":"","issuer":"i","public_key":"AQ=="}]}`,
	} {
		s.get(path).is(t, 200, "%s", want)
	}
	s.get("/kv/js_runtime_options").is(t, 204, "")
	s.get("/kv/endpoints").is(t, 500, "InternalError")
	s.send(&app.Request{Method: "GET", Path: "/gov/members", Header: app.Header{{Name: "accept", Value: "text/html"}}}).
		is(t, 406, "UnsupportedContentType")
}
