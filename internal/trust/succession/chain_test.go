package succession_test

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/cose/cosetest"
	"synod/internal/crypto/identity"
	"synod/internal/trust/succession"
	"synod/receipt"
)

// party is a member or a service.
type party struct {
	*identity.Participant
	t testing.TB
}

func newParties(t testing.TB, n int) []party {
	t.Helper()
	all := make([]party, n)
	for i := range all {
		p, err := identity.NewMember("party", identity.Secp256r1, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		all[i] = party{p, t}
	}
	return all
}

func (p party) must(b []byte, err error) []byte {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
	return b
}

func (p party) key() string { return identity.ServiceKID(p.Key.Public()) }

func (p party) root(seqno synod.SeqNo) *receipt.SignedRoot {
	r := &receipt.SignedRoot{TxID: synod.TxID{View: 2, SeqNo: seqno}}
	_, _ = rand.Read(r.Root[:])
	r.Signature = p.must(cose.SignLedger(p.Key, cose.LedgerSignature{KID: p.key(), Issuer: "service", Subject: "ledger", TxID: r.TxID}, r.Root))
	return r
}

func (p party) signAs(msgType string, s succession.Statement) []byte {
	if s.Signer == nil {
		s.Signer = p.must(identity.PublicKeyDER(p.Key.Public()))
	}
	return p.must(cosetest.SignGov(p.Key, "any ID", cose.GovHeader{MsgType: msgType, CreatedAt: 1}, p.must(s.Encode())))
}

func signed(s succession.Statement, signers ...party) (messages [][]byte) {
	for _, p := range signers {
		messages = append(messages, p.signAs(cose.MsgSuccession, s))
	}
	return messages
}

func step(old, next party, kept synod.SeqNo) succession.Statement {
	return succession.Statement{
		Kind: succession.KindSuccession, Service: next.CertDER, Root: next.root(kept + 5),
		OldKey: old.key(), LastKept: synod.TxID{View: 2, SeqNo: kept},
	}
}

func asMembers(parties []party) (members []succession.Member) {
	for _, p := range parties {
		members = append(members, succession.Member{Key: p.key()})
	}
	return members
}

func change(service party, at synod.SeqNo, proposal string, members ...party) succession.Statement {
	return succession.Statement{
		Kind: succession.KindMembers, Service: service.CertDER, Root: service.root(at),
		Members: succession.Keys(asMembers(members)), Proposal: proposal,
	}
}

// fileOf returns a consortium whose floor is at 100.
func fileOf(service party, members ...party) *succession.Consortium {
	return &succession.Consortium{
		ServiceCertificate: service.CertPEM, Members: asMembers(members), Threshold: succession.Majority(len(members)),
		Floor: service.root(100), OpenProposals: []string{"open"},
	}
}

func reach(file *succession.Consortium, service party, messages ...[][]byte) (*succession.Key, error) {
	chain, err := file.Follow(slices.Concat(messages...))
	if err != nil {
		return nil, err
	}
	return chain.Key(service.key())
}

func TestOnlyAMajorityOfOneSignedSetNamesTheNextKey(t *testing.T) {
	services, m := newParties(t, 4), newParties(t, 7)
	a, b, c, foreign := services[0], services[1], services[2], services[3]
	file := fileOf(a, m[:4]...)
	toC := step(a, c, 200)
	byNewcomers := signed(toC, m[4], m[5])
	inAnotherName, falseRoot, laterRoot := toC, toC, toC
	inAnotherName.Signer = a.must(identity.PublicKeyDER(m[2].Key.Public()))
	falseRoot.Root = foreign.root(900)
	laterRoot.Root = c.root(300)
	half := signed(toC, m[:2]...)
	type lists = [][][]byte
	for name, test := range map[string]struct {
		follows  bool
		messages lists
	}{
		"three of four":              {true, lists{signed(toC, m[:3]...)}},
		"each with its own root":     {true, lists{half, signed(laterRoot, m[2])}},
		"beside garbage":             {true, lists{{nil, []byte("x")}, signed(inAnotherName, m[3]), signed(toC, m[:3]...)}},
		"nobody":                     {false, nil},
		"half":                       {false, lists{half}},
		"half, twice":                {false, lists{half, signed(laterRoot, m[:2]...)}},
		"half and outsiders":         {false, lists{half, byNewcomers, signed(toC, a, c)}},
		"in another member's name":   {false, lists{half, signed(inAnotherName, m[0])}},
		"the text of a proposal":     {false, lists{half, {m[2].signAs(cose.MsgProposal, toC)}}},
		"a root of another key":      {false, lists{half, signed(falseRoot, m[2])}},
		"another last transaction":   {false, lists{half, signed(step(a, c, 201), m[2])}},
		"for another key":            {false, lists{half, signed(step(a, b, 200), m[2])}},
		"from another service":       {false, lists{signed(step(foreign, c, 200), m[:4]...)}},
		"two recoveries":             {true, lists{signed(step(b, c, 300), m[1:4]...), signed(step(a, b, 200), m[:3]...)}},
		"the first of two unsigned":  {false, lists{signed(step(b, c, 300), m[:4]...), signed(step(a, b, 200), m[0])}},
		"cut at the floor":           {true, lists{signed(step(a, c, 100), m[:3]...)}},
		"cut below the floor":        {false, lists{signed(step(a, c, 99), m[:4]...)}},
		"a later set":                {true, lists{byNewcomers, signed(change(a, 150, "p", m[4:]...), m[:3]...)}},
		"a set that was signed late": {true, lists{byNewcomers, signed(change(a, 900, "", m[4:]...), m[:3]...)}},
		"a set that half signed":     {false, lists{byNewcomers, signed(change(a, 150, "p", m[4:]...), m[2:]...)}},
		"a set of another service":   {false, lists{byNewcomers, signed(change(foreign, 150, "p", m[4:]...), m[:4]...)}},
		"a set before the floor":     {false, lists{byNewcomers, signed(change(a, 99, "p", m[4:]...), m[:3]...), signed(change(a, 150, "p", m[4:]...), m[3])}},
		"a vote across the floor":    {true, lists{byNewcomers, signed(change(a, 99, "open", m[4:]...), m[:2]...), signed(change(a, 150, "open", m[4:]...), m[3])}},
		"an old vote called open":    {false, lists{byNewcomers, signed(change(a, 99, "open", m[4:]...), m[:4]...), signed(change(a, 150, "open", m[4:]...), m[4])}},
		"two failed proposals":       {false, lists{byNewcomers, signed(change(a, 150, "p", m[4:]...), m[:2]...), signed(change(a, 160, "q", m[4:]...), m[2:4]...)}},
		"a minority of each set":     {false, lists{half, signed(toC, m[4]), signed(change(a, 150, "p", m[4:]...), m[:3]...)}},
	} {
		_, err := reach(file, c, test.messages...)
		if (err == nil) != test.follows {
			t.Errorf("%s: got %v, want that it follows: %t", name, err, test.follows)
		}
	}
}

func TestKeyHasItsPredecessorsAndTheNewestSignedRoot(t *testing.T) {
	s, m := newParties(t, 4), newParties(t, 3)
	later := step(s[1], s[2], 300)
	later.Root = s[2].root(400)
	key, err := reach(fileOf(s[0], m...), s[2],
		signed(step(s[1], s[2], 300), m[0]), signed(later, m[1]), signed(step(s[0], s[1], 200), m...),
		signed(step(s[0], s[3], 200), m...), // another branch
		signed(step(s[2], s[0], 500), m...), // a circle must end
	)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(key.Replaces, []string{s[0].key(), s[1].key()}) || key.Root.Root != later.Root.Root || key.LastKept.SeqNo != 300 {
		t.Errorf("got %+v", key)
	}
}

func TestRefusalSaysWhatIsMissing(t *testing.T) {
	s, m := newParties(t, 2), newParties(t, 3)
	file := fileOf(s[0], m...)
	_, err := reach(file, s[1], signed(step(s[0], s[1], 200), m[1]))
	unsigned, ok := errors.AsType[*succession.UnsignedError](err)
	if !ok || unsigned.Needed != 2 || !slices.Equal(unsigned.Signers, []string{m[1].key()}) {
		t.Errorf("one signature: got %v", err)
	}
	_, err = reach(file, s[1], signed(step(s[0], s[1], 50), m...))
	lost, ok := errors.AsType[*succession.FloorError](err)
	if !ok || lost.LastKept.SeqNo != 50 {
		t.Errorf("a cut ledger: got %v", err)
	}
}

func TestHigherThresholdOutlivesAChangeOfMembers(t *testing.T) {
	s, m := newParties(t, 2), newParties(t, 4)
	file := fileOf(s[0], m[:3]...)
	file.Threshold = 3
	replaced := signed(change(s[0], 150, "p", m[1:]...), m[:3]...)
	for signers, follows := range map[int]bool{2: false, 3: true} {
		_, err := reach(file, s[1], replaced, signed(step(s[0], s[1], 200), m[4-signers:]...))
		if (err == nil) != follows {
			t.Errorf("%d signers: got %v", signers, err)
		}
	}
}

func TestValidateNamesTheWrongField(t *testing.T) {
	s, m := newParties(t, 2), newParties(t, 4)
	for want, spoil := range map[string]func(*succession.Consortium){
		"threshold is 2":        func(c *succession.Consortium) { c.Threshold = 2 },
		"threshold is 5":        func(c *succession.Consortium) { c.Threshold = 5 },
		"members has 0":         func(c *succession.Consortium) { c.Members = nil },
		"a key twice":           func(c *succession.Consortium) { c.Members[1].Key = strings.ToUpper(c.Members[0].Key) },
		"members[1].key":        func(c *succession.Consortium) { c.Members[1].Key = "ab" },
		`"floor" is missing`:    func(c *succession.Consortium) { c.Floor = nil },
		`"floor" is not a root`: func(c *succession.Consortium) { c.Floor = s[1].root(100) },
		"service_certificate:":  func(c *succession.Consortium) { c.ServiceCertificate += s[1].CertPEM },
	} {
		file := fileOf(s[0], m...)
		err := file.Validate()
		if err != nil {
			t.Fatal(err)
		}
		spoil(file)
		err = file.Validate()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestOperatorsAndSecondCertificatesOfAKeyAreNoMembers(t *testing.T) {
	m := newParties(t, 3)
	type object = map[string]any
	members, err := succession.ParseMembers(m[0].must(json.Marshal(object{"value": []object{
		{"certificate": m[0].CertPEM, "status": "Active"},
		{"certificate": m[0].CertPEM, "status": "Active"},
		{"certificate": m[1].CertPEM, "status": "Accepted"},
		{"certificate": m[2].CertPEM, "status": "Active", "memberData": object{"is_operator": true}},
	}})))
	if err != nil || len(members) != 2 || members[0].Key != m[0].key() || members[1].Key != m[1].key() {
		t.Errorf("got %v, %v", members, err)
	}
}

func TestMemberKeepsItsNameWithANewCertificate(t *testing.T) {
	m := newParties(t, 1)
	type object = map[string]any
	members, err := succession.ParseMembers(m[0].must(json.Marshal(object{"value": []object{
		{"certificate": m[0].CertPEM, "status": "Active", "memberData": object{"name": "carol"}},
	}})))
	if err != nil || len(members) != 1 || !strings.HasPrefix(members[0].Comment, "carol, member ") {
		t.Errorf("got %v, %v", members, err)
	}
}

func TestLargestSetFitsIntoAMessage(t *testing.T) {
	m := newParties(t, succession.MembersMax)
	_, err := succession.Parse(signed(change(m[0], 150, strings.Repeat("a", 64), m...), m[0])[0])
	if err != nil {
		t.Error(err)
	}
}

func TestStatementIsVerifiedOnceAndOnlyForItsOwnBytes(t *testing.T) {
	p := newParties(t, 3)
	message := signed(step(p[0], p[1], 200), p[2])[0]
	first, _ := succession.Parse(message)
	again, _ := succession.Parse(slices.Clone(message))
	message[len(message)-1] ^= 1
	altered, _ := succession.Parse(message)
	if first != again || first.Verify() != nil || altered.Verify() == nil {
		t.Errorf("shared: %t; the original: %v; the altered one: %v", first == again, first.Verify(), altered.Verify())
	}
}
