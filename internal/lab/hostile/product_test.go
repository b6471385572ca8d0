package hostile

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/member/state"
	"synod/internal/store/ledger"
	"synod/internal/trust/evidence"
)

var productSearch = search{
	test: "TestHostCannotMisleadMembersOrClients", mutants: "testdata/product_mutants.txtar",
	describe: func(g game) string { return productPlanOf(g.seed).String() },
	play:     func(l *lab, seed uint64) (*world, error) { return l.playProduct(productPlanOf(seed)) },
}

func TestHostCannotMisleadMembersOrClients(t *testing.T) { productSearch.run(t) }

// cast has the people of all seeds. The host has the keys of guest, intruder and visitors.
type cast struct {
	founders, newcomers []*person
	visitors            []*person // members for a short time, who never activate
	guest               *person   // a first user, until members revoke that
	intruder            *person   // nobody has admitted it
}

var sharedCast = sync.OnceValue(func() *cast {
	return &cast{
		founders:  []*person{people()[0], people()[1], newPerson("member2")},
		newcomers: []*person{newPerson("member3"), newPerson("member4")},
		visitors:  []*person{newSigner("visitor0"), newSigner("visitor1")},
		guest:     newSigner("guest"), intruder: newSigner("intruder"),
	}
})

// owner is the founder who uses the application. It is never replaced.
func (c *cast) owner() *person { return c.founders[2] }

// network is the state of one seed of the search through the whole product.
type network struct {
	*world
	*cast
	ctx  context.Context
	app  workload
	code *evidence.Policy // what members and clients accept

	front    *relay     // the network's address; the host chooses the service behind it
	services []*service // all run until the end
	current  *service   // the last one that most members have accepted
	backups  []*backup  // oldest first

	homes    map[*person]*home
	former   []*person   // removed members, whose signing keys the host has
	sets     [][]*person // all sets of members for which members have voted
	callers  []*caller
	messages [][]byte // the statements that the host has made

	keepers      []*watched
	keepersAhead time.Duration // how far their clock is ahead of the real one

	lax          bool // members' policy allows machines that the host can read, so no value is protected
	lossAccepted bool // from then on, forks can get a succession, and nothing is promised to succeed
	findings     []error
}

// service is a first node, and what is true of it. No code under test sees these facts.
type service struct {
	*process
	facts
	key     string
	direct  *client.Client
	signers []*person // of a succession to its key
	vouched bool      // by the host that keepers know
	stolen  bool      // only replaced members have opened it

	rehearsers map[*person]bool // who have marked it as a copy
	warned     map[*person]bool // who have read a warning of its machine, and accepted it
	banned     bool             // the ledger that it has recovered bans its machine
}

// facts describe the state at the end of a ledger.
type facts struct {
	members       []*person // without the operator; never changed in place
	operatorShare bool      // only the operator has a share
	guestReads    bool
	hasUser       bool
	lostUser      bool
	changed       synod.SeqNo // the last decision of members
	forged        bool
	copy          bool          // a member has said so, of this service or of an earlier one
	admitted      []machine     // those of bannable that the join policy has; never changed in place
	decided       *ledger.Entry // no later entry changes the tables
}

// backup is a copy of a service's disk.
type backup struct {
	*disk
	facts
	virtual bool
}

// home is a member's machine.
type home struct {
	witnessed
	dir      string          // for its anchors and records
	key      string          // of the service that it uses
	seen     []*ledger.Entry // no anchor or record of the member is later than these
	signed   []*ledger.Entry // its successions cover at least these
	acted    *ledger.Entry   // the last one before its last visit with a signature
	anchored synod.SeqNo     // its last command as a member has seen at least this; 0 if it has never seen the open service
}

func (h *home) stateDir() state.Dir { return state.In(h.dir) }

func (l *lab) newNetwork(app workload) *network {
	n := &network{world: l.newWorld(*waitLimit), cast: sharedCast(), app: app, homes: map[*person]*home{}}
	n.application = app.native
	n.front = n.addRelay()
	for _, m := range slices.Concat(n.founders, n.newcomers) {
		n.homes[m] = &home{dir: testkit.Must(os.MkdirTemp(n.dir, "home"))}
	}
	return n
}

// playProduct runs a plan until the first finding.
func (l *lab) playProduct(p productPlan) (*world, error) {
	n := l.newNetwork(p.app)
	n.logf("%s", describe(p.app))
	for _, m := range p.moves {
		n.playMove(m)
		if n.current == nil || n.verdict() != nil {
			break
		}
	}
	n.close()
	return n.world, n.verdict()
}

func (n *network) close() {
	for _, s := range n.services {
		s.direct.Close()
	}
	for _, k := range n.keepers {
		k.Close()
	}
	n.end()
	n.closeRelays()
}

func (n *network) playMove(m productMove) {
	ctx, cancel := context.WithTimeout(context.Background(), 4*longWait*n.waitLimit)
	defer cancel()
	n.ctx = ctx
	n.logf("%s", describe(m))
	m.play(n)
	n.observe()
}

// addService notes a first node that runs.
func (n *network) addService(p *process, f facts) *service {
	s := &service{process: p, facts: f, key: keyID(p.ServiceCertificate()), rehearsers: map[*person]bool{}, warned: map[*person]bool{}}
	s.direct = n.dial(s, p.clients)
	n.services = append(n.services, s)
	return s
}

// service returns a service, counted back from the newest.
func (n *network) service(back int) *service { return n.services[max(len(n.services)-1-back, 0)] }

// dial returns a client that has pinned a service.
func (n *network) dial(s *service, at *relay, more ...client.Option) *client.Client {
	more = append(more, client.WithServiceCertificate([]byte(s.ServiceCertificate())), client.WithoutProxy(), client.WithTimeout(longWait*n.waitLimit))
	return testkit.Must(client.Dial("https://"+at.address(), more...))
}

// serve puts a service behind the network's address, and returns a client for that. Members who sign
// use this address, so that they cannot see that the replaced service still runs.
func (n *network) serve(s *service) *client.Client {
	n.front.route(s.clients.address())
	return n.dial(s, n.front)
}

// history returns all that a service has ordered.
func (n *network) history(s *service) book {
	unsettled := n.settle(s.process)
	b, unread := n.ledgerOf(s.process)
	if err := errors.Join(unsettled, unread); err != nil {
		n.findings = append(n.findings, fmt.Errorf("read a service's ledger: %w", err))
		return s.from.ledger
	}
	return b
}
