package hostile

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/constitutions"
	"synod/internal/consortium/genesis"
	"synod/internal/lab/testkit"
	"synod/internal/member/seats"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// hosted is a service with three hosts and two members.
type hosted struct {
	*world
	keys      [3]*person // of the hosts
	oldKey    *person    // the player's, before members have replaced it
	seatOf    [3]string
	present   []*process    // the nodes of the newest service; the first one has started or recovered it
	overheard [][]byte      // the proposals that the other hosts have signed
	patience  time.Duration // how long the present move waits

	// Only the oracle knows these.
	hostOfKey  map[synod.MemberID]int
	hostOfNode map[synod.NodeID]int
	givenUp    map[synod.NodeID]bool // by an honest host
}

var (
	errStuck    = errors.New("an honest step has failed")
	errNoObject = errors.New("there is no such node")
)

// playSeats runs a plan until the oracle has a finding.
func (l *lab) playSeats(p seatPlan) (*world, error) {
	h := &hosted{
		world: l.newWorld(4 * *waitLimit), seatOf: [3]string{"a", "b", "c"},
		hostOfKey: map[synod.MemberID]int{}, hostOfNode: map[synod.NodeID]int{}, givenUp: map[synod.NodeID]bool{},
	}
	defer h.closeRelays()
	defer func() { check(os.RemoveAll(h.dir)) }()
	defer h.stopAll()
	founding := []seatMove{needs{foundWithSeats{p.founder}}, needs{enter{(p.founder + 1) % 3}}, needs{enter{(p.founder + 2) % 3}}}
	for _, m := range slices.Concat(founding, p.moves) {
		h.logf("%s", describe(m))
		h.patience = 2 * h.waitLimit
		missed := m.play(h)
		h.succeeds(nameOf(m), missed)
		finding := h.judgeSeats()
		if finding != nil {
			return h.world, finding
		}
		if errors.Is(missed, errStuck) {
			return h.world, missed
		}
	}
	return h.world, nil
}

func nameOf(m seatMove) string {
	if needed, ok := m.(needs); ok {
		m = needed.seatMove
	}
	return reflect.TypeOf(m).Name()
}

// needs is a move that must succeed. Otherwise a service that refuses everything would pass.
type needs struct{ seatMove }

func (m needs) String() string { return "{" + describe(m.seatMove) + "}" }

func (m needs) play(h *hosted) error {
	h.patience = longWait * h.waitLimit
	err := m.seatMove.play(h)
	if err != nil {
		return fmt.Errorf("%w: %s: %w", errStuck, describe(m.seatMove), err)
	}
	return nil
}

func (h *hosted) stopAll() {
	for _, p := range h.nodes {
		p.cancel()
	}
	for _, p := range h.nodes {
		<-p.ended
	}
}

func (h *hosted) newKey(host int) *person {
	key := newSigner(fmt.Sprint("host", host))
	h.hostOfKey[key.signer.ID()] = host
	return key
}

// newNode returns a node whose data names a seat, unless that is "".
func (h *hosted) newNode(m machine, seat string) *process {
	p := h.newProcess(m)
	if seat != "" {
		p.dataFile = new(p.write("data.json", testkit.Must(json.Marshal(object{"seat": seat}))))
	}
	return p
}

// node returns nil if the host has started no such node.
func (h *hosted) node(which nodeOf) *process {
	for _, p := range slices.Backward(h.present) {
		if h.hostOfNode[p.id] != which.Host {
			continue
		}
		if which.Back == 0 {
			return p
		}
		which.Back--
	}
	return nil
}

// idOf returns the ID of a node, or one that no node has.
func (h *hosted) idOf(which nodeOf) synod.NodeID {
	p := h.node(which)
	if p == nil {
		return h.stowaway.id
	}
	return p.id
}

// furthest returns the node that has committed most.
func (h *hosted) furthest() *process {
	return slices.MaxFunc(h.present, func(a, b *process) int {
		return cmp.Compare(a.Replica().Committed().SeqNo, b.Replica().Committed().SeqNo)
	})
}

// shows asks a question about the committed tables.
func (h *hosted) shows(f func(tables.Reader) bool) bool { return readCommitted(h, f) }

// nodeIn returns the node that has last filled a seat, or "".
func (h *hosted) nodeIn(seat string) synod.NodeID {
	return readCommitted(h, func(tx tables.Reader) synod.NodeID { return rowOf[tables.SeatNode](tx, tables.SeatNodes, seat).NodeID })
}

func readCommitted[T any](h *hosted, f func(tables.Reader) T) T {
	store := pointerIn[kv.Store](reflect.ValueOf(h.furthest().Node).Elem().FieldByName("store"))
	tx := store.BeginCompacted()
	defer tx.Release()
	return f(tx)
}

func rowOf[T any](tx tables.Reader, table, key string) T {
	row, _, err := tables.GetJSON[T](tx, table, []byte(key))
	check(err)
	return row
}

func infoOf(tx tables.Reader, id synod.NodeID) tables.NodeInfo {
	return rowOf[tables.NodeInfo](tx, tables.Nodes, string(id))
}

// votersOf returns the nodes whose votes count. In a joint configuration, those of both halves do.
func votersOf(tx tables.Reader) (ids []synod.NodeID) {
	row, conf := raftOf(tx)
	for id, name := range row.Nodes {
		if slices.Contains(conf.GetVoters(), name) || slices.Contains(conf.GetVotersOutgoing(), name) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// until polls for as long as the present move waits.
func (h *hosted) until(done func() bool) error { return new(process).waits(h.patience, done) }

func (h *hosted) untilTables(show func(tables.Reader) bool) error {
	return h.until(func() bool { return h.shows(show) })
}

// primary waits for a primary that is not retired: that one is about to end its sessions.
func (h *hosted) primary() (*process, error) {
	at := -1
	err := h.until(func() bool {
		at = slices.IndexFunc(h.present, func(p *process) bool {
			return p.runs() && p.Replica().Role().Leading && h.shows(func(tx tables.Reader) bool { return infoOf(tx, p.id).Status == tables.NodeTrusted })
		})
		return at >= 0
	})
	if err != nil {
		return nil, fmt.Errorf("no primary: %w", err)
	}
	return h.present[at], nil
}

// errRefused is the service's decision, unlike the errors of an election.
var errRefused = errors.New("refused")

// decide repeats a request until the service has refused it, or has committed its transaction.
func (h *hosted) decide(request func(context.Context, *client.Client) error) error {
	var err error
	late := h.until(func() bool {
		var p *process
		p, err = h.primary()
		if err != nil {
			return true
		}
		err = h.with(p, request)
		if err == nil {
			err = h.commits(p)
		}
		response, ok := errors.AsType[*synod.Error](err)
		if ok && response.Status <= 500 && response.Status != 404 {
			err = fmt.Errorf("%w: %w", errRefused, err)
		}
		return err == nil || errors.Is(err, errRefused)
	})
	return cmp.Or(err, late)
}

// commits waits until any node has committed as much as a primary has ordered.
func (h *hosted) commits(p *process) error {
	last := p.Replica().Ordered()
	return h.until(func() bool { return h.furthest().Replica().Committed().SeqNo >= last })
}

// proposes has the first person propose, and the others vote in favour while the proposal is open.
func (h *hosted) proposes(body []byte, by *person, voters ...*person) error {
	return h.decide(func(ctx context.Context, c *client.Client) error {
		// Member.Propose would refuse odd JSON, and keeps the signed message to itself.
		signed := testkit.Must(client.Sign(by.signer, client.Message{Kind: client.KindProposal, CreatedAt: time.Now().Unix(), Payload: body}))
		if h.hostOfKey[by.signer.ID()] != player {
			h.overheard = append(h.overheard, signed)
		}
		return submitProposal(ctx, c, signed, voters)
	})
}

func submitProposal(ctx context.Context, c *client.Client, signed []byte, voters []*person) error {
	response, err := c.Submit(ctx, "members/proposals:create", signed)
	if err != nil {
		return err
	}
	proposal := &client.Proposal{}
	check(json.Unmarshal(response.Body, proposal))
	for _, voter := range voters {
		if err == nil && proposal.State == client.ProposalOpen {
			proposal, err = client.NewMember(c, voter.signer).Vote(ctx, proposal.ID, client.BallotFor)
		}
	}
	if err == nil && proposal.State != client.ProposalAccepted {
		return fmt.Errorf("%w: the proposal is %s", errRefused, proposal.State)
	}
	return err
}

func (h *hosted) hostProposes(host int, actions ...client.Action) error {
	return h.proposes(testkit.Must(client.ProposalBody(actions...)), h.keys[host], h.keys[host])
}

func (h *hosted) membersPass(actions ...client.Action) error {
	return h.proposes(testkit.Must(client.ProposalBody(actions...)), h.holders[0], h.holders[:]...)
}

// achieve repeats a step until the tables show its aim. An election can undo a step, or hide its success.
func (h *hosted) achieve(aim func(tables.Reader) bool, step func() error) error {
	var last error
	err := h.until(func() bool {
		if !h.shows(aim) {
			last = step()
		}
		return h.shows(aim)
	})
	if err != nil {
		return errors.Join(last, err)
	}
	return nil
}

func (h *hosted) activate(who *person) error {
	return h.decide(func(ctx context.Context, c *client.Client) error {
		_, err := client.NewMember(c, who.signer).ActivateUnchecked(ctx)
		return err
	})
}

// foundWithSeats starts the service, gives out the seats, and opens it.
type foundWithSeats struct{ Host int }

func (m foundWithSeats) play(h *hosted) error {
	// As after a copied configuration, the node names the player's seat, whoever runs it.
	p := h.newNode(allowed, "a")
	p.from = &disk{}
	var list []genesis.Member
	for _, member := range h.holders {
		list = append(list, genesis.Member{Certificate: member.cert, EncryptionKey: member.encryption})
	}
	for host, seat := range h.seatOf {
		h.keys[host] = h.newKey(host)
		list = append(list, genesis.Member{Certificate: h.keys[host].cert, Data: seats.HostData(seat)})
	}
	h.oldKey = h.keys[player]
	// The mutants of the constitution read the same variable as those of the node.
	constitution := fmt.Sprintf("const checkOff = %q;\n%s", os.Getenv(switchVariable), constitutions.Seats())
	err := h.found(p, startCommand(p, list, constitution, len(h.holders)))
	if err != nil {
		return err
	}
	h.present, h.hostOfNode[p.id] = []*process{p}, m.Host
	h.members = members{cert: p.ServiceCertificate()}
	for _, who := range slices.Concat(h.holders[:], h.keys[:]) {
		err = errors.Join(err, h.activate(who))
	}
	var actions []client.Action
	for host, seat := range h.seatOf {
		actions = append(actions, seats.SetAction(seat, h.keys[host].signer.ID(), false, map[int]synod.NodeID{m.Host: p.id}[host]))
	}
	actions = append(actions, client.Action{Name: "transition_service_to_open", Args: object{"next_service_identity": p.ServiceCertificate()}})
	return cmp.Or(err, h.membersPass(actions...), h.until(p.isOpen))
}
