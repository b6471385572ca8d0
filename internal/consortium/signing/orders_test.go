package signing_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"synod/internal/consortium/signing"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

var orderSeeds = flag.Uint64("orders", 3, "number of seeds for TestWhoeverPassesAVoteSignsItsResult")

// client has a trust file from some moment, and a state.
type client struct {
	written int
	policy  *evidence.Policy
	seen    succession.Seen
}

// story is one order of events.
type story struct {
	*service
	t       *testing.T
	random  *rand.Rand
	next    *fakeledger.Identity
	clients []*client
	event   int
}

func newStory(t *testing.T, seed uint64, founders int) *story {
	s := &story{service: &service{ledger: fakeledger.New()}, t: t, random: rand.New(rand.NewPCG(seed, 0))} //nolint:gosec // repeatable cases
	s.next = fakeledger.NewIdentity(s.ledger.ID)
	for i := range founders {
		m := newMember(fmt.Sprint("founder ", i))
		m.active = true
		s.members = append(s.members, m)
	}
	for _, m := range s.members {
		s.must(s.join(m))
	}
	return s
}

func (s *story) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatalf("event %d: %v", s.event, err)
	}
}

func (s *story) shuffled(members []*member) []*member {
	members = slices.Clone(members)
	s.random.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	return members
}

func (s *story) propose(add, remove *member) *proposal {
	p := &proposal{id: fmt.Sprint("proposal ", len(s.ledger.Entries)), add: add, remove: remove, ballots: map[*member]bool{}}
	s.open = append(s.open, p)
	s.ledger.Grow(1)
	return p
}

func (s *story) proposeAny() {
	add, remove := newMember(fmt.Sprint("member ", s.event)), s.shuffled(s.members)[0]
	switch kind := s.random.IntN(8); {
	case kind == 0:
		add.operator = true // the host of a seat
		remove = nil
	case kind < 3 && !remove.operator: // a replacement
	case len(s.listed()) > 4 || (kind == 3 && len(s.listed()) > 2):
		add = nil
	default:
		remove = nil
	}
	s.t.Logf("%d: %s adds %v and removes %v", s.event, s.propose(add, remove).id, add, remove)
}

func (s *story) voteAny() {
	p := s.open[s.random.IntN(len(s.open))]
	voters := slices.DeleteFunc(s.shuffled(s.voters()), func(m *member) bool {
		_, voted := p.ballots[m]
		return voted || m.records == nil
	})
	if len(voters) == 0 {
		return
	}
	inFavour := s.random.IntN(5) > 0
	passed, err := s.vote(voters[0], p, inFavour)
	s.t.Logf("%d: %v votes %t on %s; it passes: %t", s.event, voters[0], inFavour, p.id, passed)
	s.must(err)
	if passed && !inFavour {
		// The service has counted again after a member has left. Nobody signs with a ballot against.
		s.confirm(s.voters()...)
	}
	if passed && s.random.IntN(2) == 0 && slices.Contains(s.members, voters[0]) { // otherwise the power has failed
		s.follow(voters[0])
	}
}

func (s *story) follow(m *member) {
	out, err := s.act(m, signing.Follow)
	s.must(err)
	if out.Unproven != nil {
		s.t.Fatalf("event %d: the record of %v does not follow", s.event, m)
	}
}

func (s *story) confirm(members ...*member) {
	for _, m := range members {
		if m.records == nil {
			continue
		}
		_, err := s.act(m, func(node *evidence.Gatherer, in signing.Input) (*signing.Output, error) {
			return signing.Confirm(node, in, signing.Digest(s.listed()))
		})
		s.must(err)
	}
}

func (s *story) joinAny() {
	for _, m := range s.shuffled(s.members) {
		if m.records == nil {
			s.t.Logf("%d: %v joins", s.event, m)
			s.must(s.join(m))
			return
		}
	}
}

// addClient writes a file afresh, or renews one.
func (s *story) addClient() {
	var base *evidence.Policy
	if len(s.clients) > 0 && s.random.IntN(2) == 0 {
		base = s.clients[s.random.IntN(len(s.clients))].policy
	}
	policy, err := s.write(base)
	s.must(err)
	s.clients = append(s.clients, &client{written: s.event, policy: policy, seen: policy.Consortium.Seen()})
}

// check cuts the power. Any smallest majority of the voters must lead each client to the new key.
func (s *story) check() {
	voters, listed := s.shuffled(s.voters()), s.listed()
	majority := voters[:succession.Majority(len(voters))]
	messages := s.recovered(s.next, majority)
	old, key := s.ledger.ID.Fingerprint(), s.next.Fingerprint()
	for _, c := range s.clients {
		file := c.policy.Consortium
		chain := testkit.Must(file.Follow(messages))
		_, err := chain.Key(key)
		if err != nil || !chain.HasMembers(succession.Keys(listed)) {
			s.t.Fatalf("event %d: the file of event %d does not follow the members, or a succession by %v: %v", s.event, c.written, majority, err)
		}
		err = file.CheckSeen(c.seen, messages, []string{old}, key)
		if err != nil {
			s.t.Fatalf("event %d: the state of the client of event %d refuses a succession by %v: %v", s.event, c.written, majority, err)
		}
		if s.random.IntN(3) == 0 {
			c.seen = chain.WithMembers(c.seen, succession.Keys(listed)).WithActivations(listed)
			c.seen.At = s.ledger.Newest().TxID.SeqNo
		}
	}
	// With one voter less, and all operators, the newest file refuses.
	operators := slices.DeleteFunc(slices.Clone(s.members), func(m *member) bool { return !m.operator })
	newest := s.clients[len(s.clients)-1].policy.Consortium
	_, err := testkit.Must(newest.Follow(s.recovered(s.next, append(operators, majority[1:]...)))).Key(key)
	if err == nil && len(s.open) == 0 {
		s.t.Fatalf("event %d: the newest file accepts a succession by %v, a minority of %v", s.event, majority[1:], voters)
	}
}

func TestWhoeverPassesAVoteSignsItsResult(t *testing.T) {
	for seed := range *orderSeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			s := newStory(t, seed, 1+int(seed%3))
			for s.event = range 36 {
				switch kind := s.random.IntN(10); {
				case len(s.open) == 0 || (kind < 4 && len(s.open) < 3):
					s.proposeAny()
				case kind == 4 || kind == 5:
					s.joinAny()
				default:
					s.voteAny()
				}
				s.addClient()
				s.check()
			}
		})
	}
}

// After a member has left, the next ballot makes the service count again. Nobody signs with a ballot against.
func TestBallotAgainstCanPassAProposal(t *testing.T) {
	s := newStory(t, 0, 4)
	m := slices.Clone(s.members)
	admission, removal := s.propose(newMember("new"), nil), s.propose(nil, m[3])
	s.addClient()
	for _, ballot := range []struct {
		by *member
		on *proposal
	}{{m[0], admission}, {m[1], admission}, {m[0], removal}, {m[1], removal}, {m[2], removal}} {
		_, err := s.vote(ballot.by, ballot.on, true)
		s.must(err)
	}
	s.follow(m[0])
	between := testkit.Must(s.write(nil))
	passed, err := s.vote(m[2], admission, false)
	if err != nil || !passed {
		t.Fatalf("got %t, %v", passed, err)
	}
	s.check()
	s.confirm(m[0], m[1])
	_, err = s.write(between)
	s.must(err)
}

// To a record and a file, this looks like TestBallotAgainstCanPassAProposal. So no tool may sign there unasked.
func TestServiceAloneBringsNoFormerMemberBack(t *testing.T) {
	s := newStory(t, 0, 1)
	alice, former := s.members[0], newMember("former")
	admission := s.propose(former, nil)
	testkit.Must(s.vote(alice, admission, true))
	testkit.Must(s.vote(alice, s.propose(nil, former), true))
	s.open = []*proposal{admission}
	s.follow(alice)
	file := testkit.Must(s.write(nil))

	s.open = nil
	s.members = append(s.members, former)
	s.ledger.Grow(1)
	out := testkit.Must(s.act(alice, signing.Follow))
	_, err := s.write(file)
	if out.Unproven == nil || len(out.Statements) > 0 || signing.ReasonOf(err) != signing.ReasonUnproven {
		t.Errorf("the record lacks %v, the member has signed %d statements, and the file's renewal returns %v", out.Unproven, len(out.Statements), err)
	}
}

// Earlier releases have signed only sets, and have counted inactive members.
func TestStrandedFileFollowsOnceTheMissingMemberHasSigned(t *testing.T) {
	s := newStory(t, 0, 1)
	alice, bob, carol := s.members[0], newMember("bob"), newMember("carol")
	_, err := s.vote(alice, s.propose(carol, nil), true)
	s.must(err)
	stranded := testkit.Must(s.write(nil))
	stranded.Consortium.SetAwaited(nil)
	_, err = s.vote(alice, s.propose(bob, nil), true)
	s.must(err)
	s.follow(alice)
	s.messages = slices.DeleteFunc(s.messages, succession.IsChange)
	s.must(s.join(carol))
	s.must(s.join(bob))
	for _, m := range []*member{bob, carol} {
		_, err = s.write(stranded)
		if signing.ReasonOf(err) != signing.ReasonUnproven || !strings.HasSuffix(err.Error(), `ask "carol" to run synod trust sign`) {
			t.Fatalf("before %v has signed: got %v", m, err)
		}
		_, err = s.act(m, func(node *evidence.Gatherer, in signing.Input) (*signing.Output, error) {
			return signing.Succeed(node, in, signing.Recovery{})
		})
		s.must(err)
	}
	_, err = s.write(stranded)
	s.must(err)
}

func TestFileWhoseMembersHaveLeftNeedsANewOne(t *testing.T) {
	s := newStory(t, 0, 2)
	stranded := testkit.Must(s.write(nil))
	s.members[1] = newMember("new key")
	_, err := s.write(stranded)
	if err == nil || !strings.Contains(err.Error(), "write a new file") {
		t.Errorf("got %v", err)
	}
}

func TestServiceCannotCallActiveMembersAwaited(t *testing.T) {
	s := newStory(t, 0, 3)
	first := testkit.Must(s.write(nil))
	s.members[1].active = false
	s.members[2].active = false
	renewed := testkit.Must(s.write(first))
	if awaited := renewed.Consortium.Awaited(); len(awaited) > 0 {
		t.Errorf("the renewed file awaits %v", awaited)
	}
	_, err := s.vote(s.members[0], s.propose(newMember("new key"), s.members[1]), true)
	s.must(err)
	change := testkit.Must(succession.Parse(s.messages[len(s.messages)-1]))
	if change.Kind != succession.KindChange || len(change.Awaited) > 0 {
		t.Errorf("the vote for a replacement has signed %+v", change.Statement)
	}
}

func TestFirstRecordAwaitsNobodyWhomTheActivationCounts(t *testing.T) {
	s := newStory(t, 0, 3)
	checked := s.listed()
	s.members[0].records = nil
	s.members[2].active = false
	out := testkit.Must(s.act(s.members[0], func(node *evidence.Gatherer, in signing.Input) (*signing.Output, error) {
		return signing.Begin(node, in, checked)
	}))
	awaited := testkit.Must(signing.ParseRecords(out.Records)).Services[0].Consortium.Awaited()
	if len(awaited) > 0 {
		t.Errorf("the record awaits %v", awaited)
	}
}
