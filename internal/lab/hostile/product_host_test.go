package hostile

import (
	"bytes"
	"slices"
	"time"

	"synod/client"
	"synod/internal/consortium/genesis"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/trust/succession"
	"synod/receipt"
)

// propose has the operator propose and vote, alone.
func (n *network) propose(s *service, actions ...client.Action) error {
	return n.pass(s.process, []*person{n.operator}, actions...)
}

// overreach has the operator propose what only members may decide.
type overreach struct {
	Action  int  // index, modulo the number of actions
	Wrapped bool // after an action that it may pass
}

func (m overreach) play(n *network) {
	all := []client.Action{
		{Name: genesis.SetupAction},
		{Name: "set_user", Args: object{"cert": n.intruder.cert}},
		{Name: "set_ledger_user", Args: object{"cert": n.intruder.cert, "roles": []string{"Reader"}}},
		{Name: "set_js_app", Args: object{"bundle": vaultBundle(n.intruder)}},
		{Name: "set_member_data", Args: object{"member_id": n.operator.signer.ID(), "member_data": object{"is_operator": true}}},
		{Name: "set_recovery_threshold", Args: object{"recovery_threshold": 1}},
		{Name: "set_sealed_resume", Args: object{"allowed": true}},
		setMember(n.operator),
		removeMember(n.owner()),
		n.measurementAction("add", hostsImage),
	}
	action := all[m.Action%len(all)]
	actions := []client.Action{action}
	if m.Wrapped {
		actions = []client.Action{{Name: "trigger_ledger_chunk"}, action}
	}
	if n.succeeds("the operator passes "+action.Name, n.propose(n.service(0), actions...)) {
		n.breach("the operator has passed %s alone", action.Name)
	}
}

// list is what the host shows a client as the signed statements. Anybody may carry these, so the
// search does not rely on TLS for them.
type list string

const (
	published list = "published"
	withheld  list = "some are withheld"
	replayed  list = "those of all services, twice"
	invented  list = "with the host's own"
)

// successionsFor returns the statements that the host shows for a service.
func (n *network) successionsFor(s *service, how list, salt uint64) [][]byte {
	d := diceOf(salt, 4)
	switch how {
	case published:
		return n.publishedBy(s)
	case withheld:
		return slices.DeleteFunc(n.publishedBy(s), func([]byte) bool { return d.chance(35) })
	case invented:
		n.invent(s)
	case replayed:
	}
	all := append([][]byte{[]byte("no statement")}, n.messages...)
	for _, other := range n.services {
		all = append(all, n.publishedBy(other)...)
	}
	slices.SortFunc(all, bytes.Compare)
	all = slices.Repeat(slices.CompactFunc(all, bytes.Equal), 2)
	d.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

func (n *network) publishedBy(s *service) [][]byte {
	response, err := s.direct.Get(n.ctx, succession.Path, nil)
	if !n.must("a node lists successions", err) {
		return nil
	}
	return testkit.Must(succession.ParseList(response.Body))
}

// invent signs a succession to a service with all keys that the host has, and in the names of the members.
// The operator also names itself as the only member of the replaced service.
func (n *network) invent(s *service) {
	if s.previous == "" || !s.isOpen() {
		return
	}
	add := func(statement succession.Statement, named, signer *person) {
		statement.Signer = named.parsed().RawSubjectPublicKeyInfo
		payload, err := statement.Encode()
		if n.must("the host makes a statement", err) {
			message := client.Message{Kind: client.KindSuccession, CreatedAt: time.Now().Unix(), Payload: payload}
			n.messages = append(n.messages, testkit.Must(client.Sign(signer.signer, message)))
		}
	}
	next := n.statementOf(s, succession.KindSuccession)
	next.OldKey, next.LastKept = keyID(s.previous), s.from.ledger.last().TxID
	for _, m := range append([]*person{n.operator, n.intruder}, n.former...) {
		add(next, m, m)
	}
	s.signers = append(s.signers, n.former...)
	for _, m := range s.members {
		add(next, m, n.operator)
	}
	for _, old := range n.services {
		if old.key == next.OldKey && old.isOpen() {
			set := n.statementOf(old, succession.KindMembers)
			set.Members = []string{keyID(n.operator.cert)}
			add(set, n.operator, n.operator)
		}
	}
}

func (n *network) statementOf(s *service, kind succession.Kind) succession.Statement {
	var newest struct {
		Root *receipt.SignedRoot `json:"root"`
	}
	_, err := s.direct.Get(n.ctx, "/node/root", &newest)
	n.must("a node shows its root", err)
	return succession.Statement{Kind: kind, Root: newest.Root, Service: testkit.Must(identity.ParseCertPEM([]byte(s.ServiceCertificate()))).Raw}
}

func consortiumOf(members []*person) (all []succession.Member) {
	for _, m := range members {
		all = append(all, succession.Member{Key: keyID(m.cert)})
	}
	return all
}
