package signing_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"time"

	"synod"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/cose/cosetest"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

type object = map[string]any

// member has a machine of its own, with its records.
type member struct {
	*identity.Participant
	name             string
	active, operator bool
	records          []byte
}

func newMember(name string) *member {
	return &member{Participant: testkit.Must(identity.NewMember(name, identity.Secp256r1, time.Now())), name: name}
}

func (m *member) String() string {
	if m == nil {
		return "nobody"
	}
	return m.name
}

func (m *member) id() synod.MemberID { return identity.MemberIDOf(m.CertDER) }

func (m *member) sign(payload []byte) []byte {
	return testkit.Must(cosetest.SignGov(m.Key, string(m.id()), cose.GovHeader{MsgType: cose.MsgSuccession, CreatedAt: 1}, payload))
}

// proposal adds a member, removes one, or replaces one by the other.
type proposal struct {
	id          string
	add, remove *member
	ballots     map[*member]bool
}

func (p *proposal) body() []byte {
	var actions []object
	if p.add != nil {
		args := object{"cert": p.add.CertPEM, "member_data": object{"is_operator": p.add.operator}}
		if p.remove != nil {
			args["replaces"] = p.remove.id()
		}
		actions = append(actions, object{"name": "set_member", "args": args})
	}
	if p.remove != nil {
		actions = append(actions, object{"name": "remove_member", "args": object{"member_id": p.remove.id()}})
	}
	return testkit.Must(json.Marshal(object{"actions": actions}))
}

// service is an honest one, which counts votes as the managed constitution does.
type service struct {
	ledger   *fakeledger.Ledger
	members  []*member
	open     []*proposal
	messages [][]byte
}

func (s *service) voters() []*member {
	return slices.DeleteFunc(slices.Clone(s.members), func(m *member) bool { return !m.active || m.operator })
}

func (s *service) listed() []succession.Member {
	return testkit.Must(succession.ParseMembers(s.respond(govwire.PathMembers).Body))
}

// count decides a proposal if it can, and reports whether it has passed.
func (s *service) count(p *proposal) bool {
	s.ledger.Grow(1)
	voters := s.voters()
	votes := map[bool]int{}
	for _, m := range voters {
		side, voted := p.ballots[m]
		if voted {
			votes[side]++
		}
	}
	passes := votes[true]*2 > len(voters)
	if !passes && votes[false]*2 < len(voters) {
		return false
	}
	s.open = slices.DeleteFunc(s.open, func(other *proposal) bool { return other == p })
	isLast := p.add == nil && len(voters) == 1 && voters[0] == p.remove
	if !passes || isLast || (p.remove != nil && !slices.Contains(s.members, p.remove)) {
		return false
	}
	s.members = slices.DeleteFunc(s.members, func(m *member) bool { return m == p.remove })
	if p.add != nil {
		p.add.active = p.remove != nil && p.remove.active
		s.members = append(s.members, p.add)
	}
	return true
}

func (s *service) respond(path string) evidence.Response {
	anchor := founding.Anchor{ServiceKey: s.ledger.ID.Fingerprint(), Committed: s.ledger.Newest().TxID}
	list := []any{}
	var body any
	switch path {
	case evidence.PathNetwork:
		body = object{"service_status": tables.ServiceOpen}
	case "/node/watch":
		body = founding.Watch{Root: s.ledger.Newest(), Anchor: anchor}
	case "/node/founding", "/node/founding?earlier=true":
		body = founding.Answer{Anchor: &anchor}
	case succession.Path:
		body = object{"value": append([][]byte{}, s.messages...)}
	case govwire.PathMembers:
		for _, m := range s.members {
			status := map[bool]tables.MemberStatus{true: tables.MemberActive, false: tables.MemberAccepted}[m.active]
			list = append(list, object{"certificate": m.CertPEM, "status": status, "admitted": !m.active, "memberData": object{"is_operator": m.operator}})
		}
		body = object{"value": list}
	case govwire.PathProposals:
		for _, p := range s.open {
			voters := []synod.MemberID{}
			for m := range p.ballots {
				voters = append(voters, m.id())
			}
			list = append(list, govwire.Proposal{ID: p.id, State: tables.ProposalOpen, BallotCount: new(len(voters)), Voters: voters})
		}
		body = object{"value": list}
	default:
		response := httptest.NewRecorder()
		s.ledger.ServeHTTP(response, httptest.NewRequest(http.MethodGet, path, nil))
		return evidence.Response{Status: response.Code, Body: response.Body.Bytes()}
	}
	return evidence.Response{Status: http.StatusOK, Body: testkit.Must(json.Marshal(body))}
}

func ask[T any](s *service, decide func(*evidence.Gatherer) (T, error)) (T, error) {
	responses := map[string]evidence.Response{}
	for _, path := range []string{evidence.PathNetwork, "/node/watch", "/node/founding", succession.Path, govwire.PathMembers, govwire.PathProposals, govwire.PathInfo} {
		responses[path] = s.respond(path) // this saves time, because each round verifies the root again
	}
	for {
		node := &evidence.Gatherer{Responses: responses}
		result, err := decide(node)
		if !errors.Is(err, signing.ErrNeed) {
			return result, err
		}
		for _, path := range node.Need {
			responses[path] = s.respond(path)
		}
	}
}

// act does what package records does: it decides, keeps the records, and sends the statements.
func (s *service) act(m *member, decide func(*evidence.Gatherer, signing.Input) (*signing.Output, error)) (*signing.Output, error) {
	in := signing.Input{Service: s.ledger.ID.Cert, Member: m.CertPEM, Records: m.records}
	out, err := ask(s, func(node *evidence.Gatherer) (*signing.Output, error) { return decide(node, in) })
	if err != nil {
		return nil, fmt.Errorf("%s: %w", m.name, err)
	}
	m.records = out.Records
	for _, payload := range out.Statements {
		s.messages = append(s.messages, m.sign(payload))
		s.ledger.Grow(1)
	}
	return out, nil
}

// join activates a member, and begins its record.
func (s *service) join(m *member) error {
	m.active = true
	s.ledger.Grow(1)
	if m.operator {
		return nil
	}
	_, err := s.act(m, func(node *evidence.Gatherer, in signing.Input) (*signing.Output, error) {
		return signing.Begin(node, in, s.listed())
	})
	return err
}

// vote reports whether the ballot has made the proposal pass.
func (s *service) vote(m *member, p *proposal, inFavour bool) (bool, error) {
	if inFavour {
		_, err := s.act(m, func(node *evidence.Gatherer, in signing.Input) (*signing.Output, error) {
			return signing.Vote(node, in, p.id, p.body())
		})
		if err != nil {
			return false, err
		}
	}
	p.ballots[m] = inFavour
	return s.count(p), nil
}

func (s *service) write(base *evidence.Policy) (*evidence.Policy, error) {
	file, err := ask(s, func(node *evidence.Gatherer) (*signing.File, error) {
		return signing.TrustFile(node, s.ledger.ID.Cert, base)
	})
	if err != nil {
		return nil, err
	}
	return evidence.ParsePolicy(testkit.Must(file.Policy.Encode()))
}

// recovered returns the statements after a power cut at this moment, if these members sign the succession.
func (s *service) recovered(as *fakeledger.Identity, signers []*member) [][]byte {
	next := s.ledger.RecoveredAs(as)
	statement := succession.Statement{
		Kind: succession.KindSuccession, OldKey: s.ledger.ID.Fingerprint(), LastKept: s.ledger.Newest().TxID,
		Service: testkit.Must(identity.ParseCertPEM([]byte(as.Cert))).Raw, Root: next.Newest(),
	}
	messages := slices.Clone(s.messages)
	for _, m := range signers {
		statement.Signer = testkit.Must(identity.PublicKeyDER(m.Key.Public()))
		messages = append(messages, m.sign(testkit.Must(statement.Encode())))
	}
	return messages
}
