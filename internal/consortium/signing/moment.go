package signing

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/trusted"
	"synod/internal/govwire"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
	"synod/receipt"
)

// The statuses of HTTP, whose package would double the size of the WebAssembly.
const (
	statusNotFound    = 404
	statusUnavailable = 503
)

// moment is what a service says about itself at one signed root.
type moment struct {
	node    *evidence.Gatherer
	service trusted.Identity
	key     string

	root             *receipt.SignedRoot
	anchor           *founding.Anchor // nil before a new service is opened
	roster           Roster
	members          []succession.Member
	admitted         []string // see readAdmitted
	openProposals    []string
	voters           map[string][]synod.MemberID // by proposal, if the node lists them
	memberList, info []byte                      // the responses that say who holds shares

	messages [][]byte
	groups   succession.Groups // of messages, once follow has needed them
	chains   map[*succession.Consortium]*succession.Chain
}

// observe reads a moment. The order matters: with the root first and the members last, each change of
// members is either in the list, or in an open proposal, or signed with a root that is not older.
func observe(node *evidence.Gatherer, certificate string) (*moment, error) {
	m, err := newMoment(node, certificate)
	if err != nil {
		return nil, err
	}
	for _, read := range []func() error{m.readRoot, m.readProposals, m.readMembers, m.checkCommitted, m.readMessages, m.readAdmitted} {
		err = read()
		if err != nil {
			return nil, err
		}
	}
	return m, nil
}

func newMoment(node *evidence.Gatherer, certificate string) (*moment, error) {
	service, err := trusted.Parse([]byte(certificate))
	if err != nil {
		return nil, fmt.Errorf("the service's certificate: %w", err)
	}
	return &moment{node: node, service: service, key: service.Fingerprint(), chains: map[*succession.Consortium]*succession.Chain{}}, nil
}

func (m *moment) readRoot() error {
	var network struct {
		Status tables.ServiceStatus `json:"service_status"`
	}
	err := getJSON(m.node, evidence.PathNetwork, &network)
	if err != nil {
		return err
	}
	var watch founding.Watch
	switch network.Status {
	case tables.ServiceOpen:
		err = getJSON(m.node, "/node/watch", &watch)
		m.anchor = &watch.Anchor
	case tables.ServiceOpening:
		err = getJSON(m.node, "/node/root", &watch)
	default:
		return refuse(ReasonNotOpen, "the service is not open yet: its status is %.40q", network.Status)
	}
	switch {
	case synod.HasStatus(err, statusNotFound):
		return refuse(ReasonUnsupported, "the node serves no signed roots: it is of CCF, or its release of Synod is too old")
	case synod.HasStatus(err, statusUnavailable):
		return refuse(ReasonAgain, "the node has no committed root yet: %v", err)
	case err != nil:
		return err
	case watch.Root == nil:
		return errors.New("the node's response has no root")
	case m.anchor != nil && m.anchor.ServiceKey != m.key:
		return refuse(ReasonAgain, "the node has not committed the service's key yet")
	}
	m.root = watch.Root
	return m.root.Verify(receipt.Options{ServiceCert: m.service.PEM()})
}

func (m *moment) readProposals() error {
	var list govwire.List[govwire.Proposal]
	err := getJSON(m.node, govwire.PathProposals, &list)
	m.voters = map[string][]synod.MemberID{}
	for _, p := range list.Value {
		if p.BallotCount != nil && *p.BallotCount == len(p.Voters) {
			m.voters[p.ID] = p.Voters
		}
		if p.State == tables.ProposalOpen {
			m.openProposals = append(m.openProposals, p.ID)
		}
	}
	slices.Sort(m.openProposals)
	return err
}

func (m *moment) readMembers() (err error) {
	m.roster, err = ReadRoster(m.node)
	if err != nil {
		return err
	}
	m.info, err = get(m.node, govwire.PathInfo)
	if err != nil {
		return err
	}
	m.memberList = m.node.Responses[govwire.PathMembers].Body
	m.members, err = m.roster.Members()
	return err
}

// checkCommitted makes sure that the members are still those of the root. A node lists its newest state,
// which an election can undo. Only an open service has the digests for this.
func (m *moment) checkCommitted() error {
	if m.anchor == nil {
		return nil
	}
	var now founding.Answer
	err := getJSON(m.node, "/node/founding", &now)
	if err != nil {
		return err
	}
	if now.Anchor == nil || now.Anchor.Tables.Members != m.anchor.Tables.Members || now.Anchor.Tables.Shares != m.anchor.Tables.Shares {
		return refuse(ReasonAgain, "a change of members or shares is not committed yet")
	}
	return nil
}

func (m *moment) readMessages() error {
	body, err := get(m.node, succession.Path)
	if err != nil {
		return err
	}
	m.messages, err = succession.ParseList(body)
	return err
}

// consortium returns that of a trust file of this moment.
func (m *moment) consortium(members []succession.Member, awaited []string) *succession.Consortium {
	c := &succession.Consortium{
		ServiceCertificate: string(m.service.PEM()), Members: members, Threshold: succession.Majority(len(members)),
		Floor: m.root, OpenProposals: m.openProposals,
	}
	c.SetAwaited(awaited)
	return c
}

// follow returns what the node's statements prove to somebody who knows c. Without a valid c, that is nothing.
func (m *moment) follow(c *succession.Consortium) *succession.Chain {
	if c == nil {
		return &succession.Chain{}
	}
	if m.chains[c] == nil {
		if m.groups == nil {
			m.groups = succession.Group(m.messages)
		}
		chain, err := c.FollowGroups(m.groups)
		if err != nil {
			return &succession.Chain{}
		}
		m.chains[c] = chain
	}
	return m.chains[c]
}

func (m *moment) provesKey(c *succession.Consortium, key string) bool {
	return slices.Contains(m.follow(c).Fingerprints(), key)
}

func (m *moment) provesMembers(c *succession.Consortium) bool {
	return m.follow(c).HasMembers(succession.Keys(m.members))
}

// extends reports whether the moment's history contains a root. A missing or malformed proof is an error,
// so that nobody is advised to accept a loss because a node is busy.
func (m *moment) extends(old *receipt.SignedRoot) (bool, error) {
	from, to := old.TxID.SeqNo, m.root.TxID.SeqNo
	if from >= to {
		return from == to && old.Root == m.root.Root, nil
	}
	var response struct {
		Proof receipt.ConsistencyProof `json:"proof"`
	}
	err := getJSON(m.node, fmt.Sprintf("/node/consistency?from=%d&to=%d", from, to), &response)
	if err != nil {
		return false, err
	}
	err = receipt.Consistent(old, m.root, response.Proof)
	if errors.Is(err, receipt.ErrFork) {
		return false, nil
	}
	return err == nil, err
}

func get(node *evidence.Gatherer, path string) ([]byte, error) {
	body, err := node.Get(path)
	if body == nil && err == nil {
		return nil, ErrNeed
	}
	return body, err
}

func getJSON(node *evidence.Gatherer, path string, out any) error {
	body, err := get(node, path)
	if err == nil {
		err = json.Unmarshal(body, out)
	}
	if err != nil {
		return fmt.Errorf("GET %s: %w", path, err)
	}
	return nil
}
