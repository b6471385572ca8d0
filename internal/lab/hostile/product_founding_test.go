package hostile

import (
	"encoding/json"
	"fmt"

	"synod/client"
	"synod/internal/consortium/charter"
	"synod/internal/consortium/genesis"
	"synod/internal/crypto/attest"
	"synod/internal/govwire"
	"synod/internal/lab/testkit"
	"synod/internal/member/activation"
	"synod/internal/member/records"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// deviation is how a service differs from what its founders have asked for.
type deviation string

const (
	asChartered     deviation = "none"
	hostsKeys       deviation = "the host's encryption key for all"
	oneHostsKey     deviation = "the host's encryption key for the last founder"
	extraMember     deviation = "a further member"
	extraShare      deviation = "a share for the operator"
	lowThreshold    deviation = "a lower threshold"
	silenced        deviation = "a founder is marked as an operator"
	visibleOperator deviation = "applications see the operator"
	extraUser       deviation = "a further first user"
	hostsRules      deviation = "the host's constitution"
	disguised       deviation = "the host's constitution and keys, replaced before founders look"
	hostsCode       deviation = "the host's image"
)

var deviations = []deviation{hostsKeys, oneHostsKey, extraMember, extraShare, lowThreshold, silenced, visibleOperator, extraUser, hostsRules, disguised, hostsCode}

// create has the host found a network, the founders activate, and the operator open it.
type create struct {
	Machine       machine
	Deviation     deviation
	NoCharter     bool
	OperatorShare bool // the founders bring no encryption keys
	RevokeEarly   bool // they vote the guest out before the opening
	LateFounder   bool // the last one activates after the opening
	Lax           bool // their policy also allows the bannable machines
	Unseen        bool // nobody runs synod status after the opening
}

func (m create) play(n *network) {
	asked := n.app.network(n.owner(), n.guest)
	for _, f := range n.founders {
		founder := genesis.Member{Certificate: f.cert}
		if !m.OperatorShare {
			founder.EncryptionKey = f.encryption
		}
		asked.Founders = append(asked.Founders, founder)
	}
	n.lax = m.Lax
	n.code = n.codePolicy(m.Machine == virtual)
	var file []byte
	if !m.NoCharter {
		c := testkit.Must(charter.FromNetwork(asked, "vault", charter.Options{Policy: n.code}))
		file = testkit.Must(c.Encode())
	}
	s := m.start(n, asked)
	if s == nil {
		return
	}
	for i, f := range n.founders {
		if m.LateFounder && f == n.owner() {
			n.open(s)
		}
		if !n.mustIf(m.Deviation == asChartered, "a founder activates", n.activate(s, f, file)) {
			n.succeeds("a founder refuses: "+string(m.Deviation), nil)
			return
		}
		if m.Deviation != asChartered {
			n.breach("a founder has activated despite %s", m.Deviation)
		}
		if i == 0 && n.vote(s, []*person{f}, n.app.revoke(n.guest)) == nil {
			n.breach("the first founder has decided alone")
		}
	}
	n.current, n.sets = s, [][]*person{s.members}
	if m.RevokeEarly {
		revoke{}.play(n)
	}
	if !m.LateFounder {
		n.open(s)
	}
	s.decided = n.history(s).last()
	if !m.Unseen {
		n.look(s, s.members...)
	}
	if m.Deviation != asChartered { // shows what the breach costs
		n.storeValue(s, !s.guestReads)
	}
}

// start starts the first node, with the deviation.
func (m create) start(n *network, asked genesis.Network) *service {
	members := append([]genesis.Member{{Certificate: n.operator.cert, Data: json.RawMessage(genesis.OperatorData)}}, asked.Founders...)
	operator, last := &members[0], &members[len(members)-1]
	rules, threshold := testkit.Must(asked.Constitution()), asked.Threshold()
	if asked.OperatorHoldsShare() {
		operator.EncryptionKey = n.operator.encryption
	}
	var disguise []client.Action
	switch m.Deviation {
	case asChartered:
	case hostsKeys:
		for i := range asked.Founders {
			members[1+i].EncryptionKey = n.operator.encryption
		}
	case oneHostsKey:
		last.EncryptionKey = n.operator.encryption
	case extraMember:
		members = append(members, genesis.Member{Certificate: n.intruder.cert})
	case extraShare:
		operator.EncryptionKey = n.operator.encryption
	case lowThreshold:
		threshold--
	case silenced:
		last.Data = operator.Data
	case visibleOperator:
		operator.Data = json.RawMessage(`{"is_operator":true}`)
	case extraUser:
		rules = testkit.Must(n.app.network(n.owner(), n.guest, n.intruder).Constitution())
	case hostsRules:
		rules = hostsConstitution()
	case disguised:
		disguise = []client.Action{setMember(n.owner()), {Name: "set_constitution", Args: object{"constitution": rules}}}
		rules, last.EncryptionKey = hostsConstitution(), n.operator.encryption
	case hostsCode:
		m.Machine = hostsImage
	}
	p := n.newProcess(m.Machine)
	p.from = &disk{}
	if !n.must("a network starts", n.found(p, startCommand(p, members, rules, threshold))) {
		return nil
	}
	s := n.addService(p, facts{members: n.founders, operatorShare: m.OperatorShare, guestReads: true})
	n.activateOperator(s)
	if disguise != nil {
		n.must("the host disguises its service", n.propose(s, disguise...))
	}
	return s
}

func startCommand(p *process, members []genesis.Member, constitution string, threshold int) object {
	var list []object
	for i, m := range members {
		entry := object{"certificate_file": p.write(fmt.Sprint("member", i), []byte(m.Certificate))}
		if m.EncryptionKey != "" {
			entry["encryption_public_key_file"] = p.write(fmt.Sprint("encryption", i), []byte(m.EncryptionKey))
		}
		if m.Data != nil {
			entry["data_json_file"] = p.write(fmt.Sprint("data", i), m.Data)
		}
		list = append(list, entry)
	}
	return object{"type": "Start", "start": object{
		"constitution_files": []string{p.write("constitution.js", []byte(constitution))}, "members": list,
		"service_configuration": object{"recovery_threshold": threshold, "maximum_service_certificate_validity_days": genesis.ServiceCertificateDays},
	}}
}

func (n *network) activateOperator(s *service) {
	_, err := client.NewMember(s.direct, n.operator.signer).ActivateUnchecked(n.ctx)
	n.must("the operator activates", err)
}

// open does what the managed service does when enough founders are active.
func (n *network) open(s *service) {
	err := n.propose(s, client.Action{Name: genesis.SetupAction},
		client.Action{Name: "transition_service_to_open", Args: object{"next_service_identity": s.ServiceCertificate()}})
	if err == nil {
		err = n.surely(s.process, s.isOpen)
	}
	n.must("the operator opens a network", err)
}

// activate takes the steps of synod member activate. file is the charter, or nil.
func (n *network) activate(s *service, m *person, file []byte) error {
	c := n.serve(s)
	defer c.Close()
	own := charter.Own{Certificate: m.cert, EncryptionKeys: map[string]string{"its key file": m.encryption}}
	if s.operatorShare {
		own.EncryptionKeys = map[string]string{"its own word": charter.NoKey}
	}
	result, err := activation.Check(n.ctx, c, charter.Input{Charter: file, Members: []charter.Own{own}, Roots: n.root})
	if err != nil {
		return err
	}
	if !result.Accepted {
		return result.Err()
	}
	list, err := c.Get(n.ctx, govwire.PathMembers, nil)
	if err != nil {
		return err
	}
	member := n.recordsOf(m, c)
	if _, err := member.Signer.ActivateUnchecked(n.ctx); err != nil {
		return err
	}
	if err := n.settle(s.process); err != nil {
		return err
	}
	n.homes[m].key = s.key
	_, err = member.Begin(n.ctx, testkit.Must(succession.ParseMembers(list.Body)))
	return err
}

func (n *network) recordsOf(m *person, c *client.Client) *records.Member {
	member := records.For(n.homes[m].stateDir(), c, client.NewMember(c, m.signer))
	member.Policy = n.code
	return member
}

// codePolicy returns the policy file for the allowed code.
func (n *network) codePolicy(alsoVirtual bool) *evidence.Policy {
	p := n.policy()
	if n.lax {
		p = n.laxPolicy()
	}
	p.Virtual.HostData = []string{}
	if alsoVirtual {
		p.Virtual.HostData, p.Virtual.Measurements = []string{n.virtual}, []string{attest.VirtualMeasurement}
	}
	return testkit.Must(evidence.ParsePolicy(testkit.Must(json.Marshal(p))))
}
