package gov_test

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/trust/succession"
)

const (
	openingAction = `{"name":"transition_service_to_open","args":{"next_service_identity":"b","previous_service_identity":"a"}}`
	openingBody   = `{"actions":[` + openingAction + `]}`
	pathSetKeeper = "/members/keepers:set"
)

// keptService is a recovering service with three members. A proposal needs two votes.
type keptService struct {
	*service
	members   []*member
	cert, key string
}

// keeperKey has its member's ID.
type keeperKey struct {
	*member
	delegation []byte
}

func newKeptService(t *testing.T) *keptService {
	own := newMember(t)
	s := &keptService{service: newService(t, strings.Replace(plain, "yes > 0", "yes > 1", 1)), cert: own.CertPEM, key: identity.ServiceKID(own.Key.Public())}
	s.members = s.addMembers(3)
	s.setStatus(tables.ServiceRecovering)
	return s
}

func (s *keptService) setStatus(status tables.ServiceStatus) {
	s.write(func(tx *kv.Tx) { put(s.t, tx, tables.Service, "", tables.ServiceInfo{Cert: s.cert, Status: status}) })
}

func (s *keptService) want(status int, got *response) *response {
	s.t.Helper()
	if got.Status != status {
		s.t.Fatalf("got %d %s, want %d", got.Status, got.Body, status)
	}
	return got
}

func (s *keptService) header(msgType string) cose.GovHeader {
	return cose.GovHeader{MsgType: msgType, Service: s.key}
}

func (s *keptService) delegate(m *member) keeperKey {
	key := newMember(s.t)
	key.id = m.id
	payload := testkit.Must(cose.EncodeDelegation(&key.Key.PublicKey, s.store.Tip().SeqNo))
	request := s.request(m, pathSetKeeper, s.header(cose.MsgKeeper), string(payload))
	s.want(204, s.send(request))
	return keeperKey{key, request.Body}
}

func (s *keptService) revocation() string {
	return string(testkit.Must(cose.EncodeDelegation(nil, s.store.Tip().SeqNo)))
}

func (s *keptService) asKeeper(k keeperKey, path string, h cose.GovHeader, payload string) *response {
	h.Delegation = string(k.delegation)
	return s.post(k.member, path, h, payload)
}

func (s *keptService) keeperProposes(k keeperKey, body string) *response {
	return s.asKeeper(k, "/members/proposals:create", s.header(cose.MsgProposal), body)
}

func (s *keptService) keeperVotes(k keeperKey, proposal, ballot string) *response {
	h := s.header(cose.MsgBallot)
	h.ProposalID = proposal
	return s.asKeeper(k, "/members/proposals/"+proposal+"/ballots/"+k.id+":submit", h, `{"ballot":`+strconv.Quote(ballot)+`}`)
}

func (s *keptService) idOf(proposal *response) string {
	s.t.Helper()
	id, _ := s.want(200, proposal).value(s.t, "proposalId").(string)
	return id
}

func TestKeeperAndItsMemberHaveOneVoteAndOneShare(t *testing.T) {
	s := newKeptService(t)
	s.write(func(tx *kv.Tx) {
		put(t, tx, tables.ServiceConfiguration, "", tables.ServiceConfig{RecoveryThreshold: 2})
	})
	m := s.members[0]
	k := s.delegate(m)
	id := s.idOf(s.keeperProposes(k, openingBody))
	s.want(200, s.keeperVotes(k, id, client.BallotFor))
	one := s.want(200, s.vote(m, id, client.BallotFor)).value(t, "proposalState")
	two := s.want(200, s.keeperVotes(s.delegate(s.members[1]), id, client.BallotFor)).value(t, "proposalState")
	if one != "Open" || two != "Accepted" {
		t.Errorf("the proposal is %v with one party, and %v with two", one, two)
	}
	s.setStatus(tables.ServiceWaitingForRecoveryShares)
	path := "/recovery/members/" + m.id + ":recover"
	s.want(200, s.asKeeper(k, path, s.header(cose.MsgRecoveryShare), `{"share":"AQ=="}`))
	got := s.want(200, s.post(m, path, s.header(cose.MsgRecoveryShare), `{"share":"AQ=="}`))
	if !strings.Contains(got.Body, "1/2 recovery shares") {
		t.Errorf("got %s, want one share", got.Body)
	}
}

func TestKeepersWhoProposeAtOnceShareOneProposal(t *testing.T) {
	s := newKeptService(t)
	first, second := s.delegate(s.members[0]), s.delegate(s.members[1])
	withdrawn := s.idOf(s.propose(s.members[2], openingBody))
	s.want(200, s.post(s.members[2], "/members/proposals/"+withdrawn+":withdraw", cose.GovHeader{MsgType: cose.MsgWithdrawal, ProposalID: withdrawn}, ""))
	other := s.idOf(s.propose(s.members[2], strings.Replace(openingBody, `"b"`, `"c"`, 1)))
	id := s.idOf(s.keeperProposes(first, openingBody))
	if id == withdrawn || id == other {
		t.Fatal("the keeper got a proposal that has ended, or that opens another service")
	}
	before := s.store.Tip()
	got := s.idOf(s.keeperProposes(second, openingBody))
	if got != id || s.store.Tip() != before {
		t.Errorf("the second keeper got the proposal %s in %s, want %s and no transaction after %s", got, s.store.Tip(), id, before)
	}
	if s.idOf(s.propose(s.members[1], openingBody)) == id {
		t.Error("a member got the keeper's proposal, want its own, as in CCF")
	}
}

func TestMembersWhoApproveAtOnceShareOneProposal(t *testing.T) {
	s := newKeptService(t)
	propose := func(member int, body string) string {
		return s.idOf(s.post(s.members[member], "/members/proposals:create", s.header(cose.MsgProposal), body))
	}
	id := propose(0, openingBody)
	if propose(1, openingBody) != id {
		t.Error("the second member got another proposal, want the open one")
	}
	const other = `{"actions":[]}`
	first := propose(0, other)
	if propose(1, other) == first {
		t.Error("two members share a proposal that opens nothing")
	}
	s.write(func(tx *kv.Tx) {
		put(t, tx, tables.ProposalsInfo, id, tables.ProposalInfo{ProposerID: synod.MemberID(s.members[0].id), State: tables.ProposalAccepted})
	})
	s.setStatus(tables.ServiceWaitingForRecoveryShares)
	if propose(2, openingBody) != id {
		t.Error("a member who comes just after the deciding vote got another proposal, want the accepted one")
	}
}

func TestKeeperCanOnlyOpenARecoveredService(t *testing.T) {
	s := newKeptService(t)
	k := s.delegate(s.members[0])
	const other = `{"name":"set_member","args":{}}`
	for _, body := range []string{
		`{"actions":[` + other + `]}`,
		`{"actions":[` + openingAction + `,` + other + `]}`,
		`{"actions":[` + other + `],"Actions":[` + openingAction + `]}`,
		`{"actions":[{"name":"set_member","Name":"transition_service_to_open","args":{}}]}`,
		`{"actions":[{"name":"transition_service_to_open","args":{"more":1}}]}`,
		`{"actions":[` + openingAction + `],"apply":"1"}`,
		`{"actions":[]}`,
	} {
		s.want(403, s.keeperProposes(k, body))
		s.want(403, s.keeperVotes(k, s.idOf(s.propose(s.members[1], body)), client.BallotFor))
	}
	id := s.idOf(s.keeperProposes(k, openingBody))
	s.want(403, s.keeperVotes(k, id, client.BallotAgainst))
	for path, msgType := range map[string]string{
		pathSetKeeper:                                cose.MsgKeeper,
		"/members/proposals/" + id + ":withdraw":     cose.MsgWithdrawal,
		"/members/state-digests/" + k.id + ":update": cose.MsgStateDigest,
		"/members/state-digests/" + k.id + ":ack":    cose.MsgAck,
		"/proposals?":                                cose.MsgProposal,
	} {
		s.want(401, s.asKeeper(k, path, s.header(msgType), s.revocation()))
	}
	for _, service := range []string{"", "another recovery"} {
		s.want(401, s.asKeeper(k, "/members/proposals:create", cose.GovHeader{MsgType: cose.MsgProposal, Service: service}, openingBody))
	}
	for _, status := range []tables.ServiceStatus{tables.ServiceOpening, tables.ServiceOpen} {
		s.setStatus(status)
		s.want(403, s.keeperProposes(k, openingBody))
		s.want(403, s.keeperVotes(k, id, client.BallotFor))
	}
}

func TestRevokedKeeperStaysRevoked(t *testing.T) {
	s := newKeptService(t)
	m := s.members[0]
	replaced := s.delegate(m)
	revoked := s.delegate(m)
	s.want(204, s.send(signedRequest(pathSetKeeper, revoked.delegation)))
	s.want(200, s.keeperProposes(revoked, openingBody))
	s.want(401, s.keeperProposes(keeperKey{replaced.member, revoked.delegation}, openingBody))
	s.want(401, s.keeperProposes(keeperKey{&member{revoked.Participant, s.members[1].id}, revoked.delegation}, openingBody))
	s.want(400, s.post(m, pathSetKeeper, s.header(cose.MsgKeeper), `{"version":1,"since":1000}`))
	s.want(400, s.post(m, pathSetKeeper, cose.GovHeader{MsgType: cose.MsgKeeper}, s.revocation()))
	s.want(204, s.post(m, pathSetKeeper, s.header(cose.MsgKeeper), s.revocation()))
	for _, k := range []keeperKey{replaced, revoked} {
		s.want(400, s.send(signedRequest(pathSetKeeper, k.delegation)))
		s.want(401, s.keeperProposes(k, openingBody))
	}
}

func TestForgedRowMakesNoKeeper(t *testing.T) {
	s := newKeptService(t)
	forger := &member{newMember(t).Participant, s.members[0].id}
	payload := testkit.Must(cose.EncodeDelegation(&forger.Key.PublicKey, 1))
	forged := s.request(forger, pathSetKeeper, s.header(cose.MsgKeeper), string(payload)).Body
	s.write(func(tx *kv.Tx) { put(t, tx, tables.Keepers, forger.id, tables.Keeper{Delegation: forged}) })
	s.want(401, s.keeperProposes(keeperKey{forger, forged}, openingBody))
}

func TestKeeperCannotPushOutItsMembersStatements(t *testing.T) {
	s := newKeptService(t)
	m := s.members[0]
	k := s.delegate(m)
	s.want(204, s.post(m, "/members/successions:submit", s.header(cose.MsgSuccession), "own"))
	before, _ := s.read(tables.Successions, m.id)
	s.want(204, s.asKeeper(k, "/members/successions:submit", s.header(cose.MsgSuccession), "the keeper's"))
	after, _ := s.read(tables.Successions, m.id)
	listed := testkit.Must(succession.ParseList([]byte(s.get("/service/successions").Body)))
	if after != before || len(listed) != 2 {
		t.Errorf("the member's row has changed: %t; %d messages are listed, want 2", after != before, len(listed))
	}
}

func TestSummaryCountsOnlyKeepersThatAreAliveAndCurrent(t *testing.T) {
	s := newKeptService(t)
	first, second := s.delegate(s.members[0]), s.delegate(s.members[1])
	present := founding.Digests{Rules: "new"}
	report := func(k keeperKey, state delegation.State, holds founding.Digests, at time.Time) {
		h := s.header(cose.MsgKeeperReport)
		h.CreatedAt = uint64(at.Unix()) //nolint:gosec // after 1970
		payload := testkit.Must(delegation.Report{State: state, Reason: "an\nalert", Tables: holds, IntervalSeconds: 5}.Encode())
		s.want(204, s.asKeeper(k, "/members/keepers:report", h, string(payload)))
	}
	now := s.now
	in := delegation.Input{Service: s.key, Tables: &present, Now: now}
	expect := func(threshold int, enough bool, text string) {
		t.Helper()
		in.Keepers = []byte(s.get("/service/keepers").Body)
		in.Members = []byte(s.get("/service/members").Body)
		in.Info = testkit.Must(json.Marshal(map[string]any{"configuration": map[string]int{"recoveryThreshold": threshold}}))
		got := testkit.Must(delegation.Summarize(in))
		if got.Enough != enough || !strings.Contains(got.String(), text) {
			t.Errorf("got %t, %q; want %t, %q", got.Enough, got, enough, text)
		}
	}
	tip := s.store.Tip()
	report(first, delegation.Ready, present, now)
	expect(2, false, "does not report")
	report(second, delegation.Ready, founding.Digests{Rules: "old"}, now)
	expect(2, false, "does not hold the last change")
	report(second, delegation.Blocked, present, now)
	report(second, delegation.Ready, present, now.Add(-time.Second)) // a replay
	expect(2, false, "needs its member: an alert")
	report(second, delegation.Ready, present, time.Now().Add(time.Hour))
	expect(2, false, "does not report")
	report(second, delegation.Ready, present, now)
	expect(2, true, "2 of 3, and a recovery needs 2; someone has no keeper")
	expect(3, false, "only 2 of the 3 shares")
	if s.store.Tip() != tip {
		t.Error("reports have written to the ledger")
	}
	s.delegate(s.members[1])
	expect(2, false, "1 of 3")
	in.Now = now.Add(time.Minute)
	expect(2, false, "0 of 3")
	in.Now = now
	in.Service = "the next recovery"
	expect(2, false, "0 of 3")
	s.want(403, s.post(s.members[0], "/members/keepers:report", s.header(cose.MsgKeeperReport), "{}"))
	s.want(413, s.asKeeper(first, "/members/keepers:report", s.header(cose.MsgKeeperReport), strings.Repeat(" ", 20_000)))
}
