package trust_test

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"strings"
	"testing"

	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/trust"
	"synod/internal/trust/succession"
)

const (
	pathStatements   = succession.Path + "&optional=true"
	pathWatch        = "/node/watch?optional=true"
	pathMembersAgain = govwire.PathMembers + "&optional=true"
	pathDigests      = "/node/founding?optional=true"
)

func digests(members string) *founding.Anchor {
	return &founding.Anchor{Committed: lastTx, Tables: founding.Digests{Members: members}}
}

// committed shows that the listed members are those of the newest root.
func (s *service) committed() *service {
	watch := founding.Watch{Root: s.ledger.Newest(), Anchor: *digests("present")}
	return s.showing(pathWatch, watch).showing(pathDigests, founding.Answer{Anchor: digests("present")})
}

// listing returns the service after a committed change of members.
func (s *service) listing(members []*fakeledger.Member) *service {
	return s.grown(1).with(func(s *service) { s.ledger.Members = members }).committed()
}

// votes returns the statements with which signers vote for a set of members.
func (s *service) votes(members, signers []*fakeledger.Member) (messages [][]byte) {
	statement := succession.Statement{
		Kind:    succession.KindMembers,
		Service: testkit.Must(identity.ParseCertPEM([]byte(s.cert))).Raw,
		Root:    s.ledger.Newest(),
		Members: succession.Keys(s.listing(members).ledger.Consortium().Members),
	}
	for _, m := range signers {
		messages = append(messages, m.Sign(statement))
	}
	return messages
}

// carrying adds messages to the successions that the service shows.
func (s *service) carrying(messages [][]byte) *service {
	all := append(testkit.Must(succession.ParseList(s.ledger.Successions())), messages...)
	return s.showing(succession.Path, object{"value": all}).showing(pathStatements, object{"value": all})
}

// replacement is a service whose members have replaced two of the three in a trust file.
type replacement struct {
	before, after   *service
	file            caller
	former, present []*fakeledger.Member
	votes           [][]byte
}

func replaceMembers(s *service) *replacement {
	r := &replacement{before: s, file: trustFile(s, nil), former: s.ledger.Members[:2]}
	r.present = append(fakeledger.NewMembers(2), s.ledger.Members[2])
	r.votes = s.votes(r.present, r.former)
	r.after = s.listing(r.present).carrying(r.votes)
	return r
}

// recovery returns a recovery of s that these members have signed.
func (r *replacement) recovery(s *service, signers []*fakeledger.Member) *service {
	return s.recovered().with(func(s *service) { s.ledger.SignedBy(signers...) }).carrying(r.votes).committed()
}

// visit returns the state of a client that has connected to s.
func (s *service) visit(t *testing.T, callers ...caller) caller {
	t.Helper()
	_, out := s.ask(t, callers...)
	if out.Trusted == nil {
		t.Fatalf("got %v, want a connection", out.Error)
	}
	return func(in *trust.Input) {
		in.State = &trust.State{
			Version:            trust.StateVersion,
			ServiceCertificate: out.Trusted.ServiceCertificate + out.Trusted.Members,
			Previous:           out.Trusted.Previous,
		}
	}
}

func membersIn(state caller) string {
	var in trust.Input
	state(&in)
	_, members := trust.CutMembers(in.State.ServiceCertificate)
	return members
}

func (v *vectors) members(s *service) {
	r := replaceMembers(s)
	state := r.after.visit(v.t, r.file)
	v.add("signed change of members", "ok", r.after, r.file)
	v.add("succession by members whom the state has seen replaced", "identity/no_succession", r.recovery(r.after, r.former), r.file, state)
	v.add("succession by the state's members", "ok", r.recovery(r.after, r.present), r.file, state)
}

func TestReplacedMembersSignNothingNew(t *testing.T) {
	t.Parallel()
	r := replaceMembers(start(then, virtual(goodCode)))
	state := r.after.visit(t, r.file)
	byFormer := r.recovery(r.after, r.former)
	byPresent := r.recovery(r.after, r.present[:2])
	restored := r.recovery(r.before, r.former)
	damaged := func(in *trust.Input) {
		in.State.ServiceCertificate = r.after.cert + "-----BEGIN SYNOD MEMBERS-----"
	}
	for _, c := range []struct {
		name, want string
		s          *service
		callers    []caller
	}{
		{"former members, and a state of 0.4.0", "ok", byFormer, []caller{knows(r.after, false)}},
		{"former members", "identity/no_succession", byFormer, []caller{state}},
		{"former members, and a running client", "identity/no_succession", byFormer, []caller{state, linked}},
		{"former members, who withhold the change", "identity/no_succession", byFormer.carrying(nil), []caller{state}},
		{"present members", "ok", byPresent, []caller{state}},
		{"present members, of whom only the state knows", "identity/no_succession", byPresent.carrying(nil), []caller{state}},
		{"former members, after a recovery", "identity/no_succession", r.recovery(byPresent, r.former), []caller{byPresent.visit(t, r.file, state)}},
		{"restore from before the change", "identity/changed", restored, []caller{state}},
		{"trust file of that restore", "ok", restored, []caller{state, trustFile(restored, nil)}},
		{"damaged state", "identity/state", r.after, []caller{state, damaged}},
	} {
		_, out := c.s.ask(t, append([]caller{r.file}, c.callers...)...)
		if verdict(out) != c.want {
			t.Errorf("%s: got %s (%v), want %s", c.name, verdict(out), out.Error, c.want)
		}
	}
}

func TestNewerTrustFileOverridesTheMembersOfTheState(t *testing.T) {
	t.Parallel()
	r := replaceMembers(start(then, virtual(goodCode)))
	others := fakeledger.NewMembers(1)
	later := r.after.listing(others)
	r.recovery(later, others).visit(t, trustFile(later, nil), r.after.visit(t, r.file))
}

func TestOnlySignedAndCommittedMembersEnterTheState(t *testing.T) {
	t.Parallel()
	r := replaceMembers(start(then, virtual(goodCode)))
	for name, s := range map[string]*service{
		"failed proposal":        r.before.grown(1).committed().carrying(r.votes),
		"unsigned change":        r.after.carrying(r.votes[:1]),
		"uncommitted change":     r.after.showing(pathWatch, founding.Watch{Root: r.after.ledger.Newest(), Anchor: *digests("former")}),
		"undone change":          r.after.showing(pathMembersAgain, string(r.before.get(govwire.PathMembers).Body)),
		"root of another key":    r.after.showing(pathWatch, founding.Watch{Root: r.after.recovered().ledger.Newest(), Anchor: *digests("present")}),
		"interface without /gov": r.after.showing(govwire.PathMembers, 404),
		"no statements":          r.after.showing(pathStatements, 503),
		"no committed digests":   r.after.showing(pathWatch, 503),
	} {
		got := membersIn(s.visit(t, r.file))
		if got != "" {
			t.Errorf("%s: got %s, want no members", name, got)
		}
	}
}

func TestStateKeepsItsMembers(t *testing.T) {
	t.Parallel()
	r := replaceMembers(start(then, virtual(goodCode)))
	state := r.after.visit(t, r.file)
	admitted := append(fakeledger.NewMembers(1), r.present...)
	for name, next := range map[string]caller{
		"lagging follower":       r.before.committed().visit(t, r.file, state),
		"unsigned admission":     r.after.listing(admitted).visit(t, r.file, state),
		"interface without /gov": r.after.showing(govwire.PathMembers, 404).visit(t, r.file, state),
		"pin":                    r.after.visit(t, pin(r.after), state),
	} {
		if membersIn(next) == "" || membersIn(next) != membersIn(state) {
			t.Errorf("%s: got %q, want %q", name, membersIn(next), membersIn(state))
		}
	}
}

func TestKnownMembersCostNoRequest(t *testing.T) {
	t.Parallel()
	r := replaceMembers(start(then, virtual(goodCode)))
	first, _ := r.before.ask(t, r.file)
	later, _ := r.after.ask(t, r.file, r.after.visit(t, r.file))
	for _, in := range []trust.Input{first, later} {
		for path := range in.Responses {
			if strings.Contains(path, "optional") {
				t.Errorf("asked for %s, although nothing has changed", path)
			}
		}
	}
}

func TestRevocationEntersTheState(t *testing.T) {
	t.Parallel()
	s := start(then, virtual(goodCode))
	file := trustFile(s, nil)
	revoked := s.ledger.Newest().TxID.SeqNo
	var members govwire.List[govwire.Member]
	testkit.NoError(t, json.Unmarshal(s.get(govwire.PathMembers).Body, &members))
	members.Value[0].Keeper = &govwire.Keeper{Since: revoked, Revoked: revoked}
	after := s.grown(1).committed().showing(govwire.PathMembers, members).showing(pathMembersAgain, members)

	block, _ := pem.Decode([]byte(membersIn(after.visit(t, file))))
	want := fmt.Sprintf(`"revoked":{%q:%d}`, s.ledger.Consortium().Members[0].Key, revoked)
	if block == nil || !strings.Contains(string(block.Bytes), want) {
		t.Errorf("got %q, want %s", block, want)
	}
}
