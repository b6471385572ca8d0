package hostile

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"sync/atomic"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/node/core"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func storeOf(p *process) *kv.Store {
	return pointerIn[kv.Store](reflect.ValueOf(p.Node).Elem().FieldByName("store"))
}

// hamper has the host fail requests of each later command. The zero value lets all pass.
type hamper struct {
	Path string // a regular expression for the path and the query
	Nth  int    // only this one of the matching requests fails; 0 is all
}

func (m hamper) only(nth int) hamper { return hamper{m.Path, nth} }

func (m hamper) try(r *trial) {
	r.failing = m
	r.hostile = r.hostile || m != hamper{}
}

// command runs one of a member. To fail its requests, the host stands in front of the node, with the node's key.
func (r *trial) command(m *person, s *service, args ...string) result {
	if r.failing == (hamper{}) {
		return r.as(m, s, args...)
	}
	toNode := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}} //nolint:gosec // the host knows its node
	defer toNode.CloseIdleConnections()
	node := httputil.NewSingleHostReverseProxy(testkit.Must(url.Parse(s.direct.URL())))
	node.Transport = toNode
	node.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	failing, path := r.failing, regexp.MustCompile(r.failing.Path)
	var matches atomic.Int64
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		fails := path.MatchString(request.URL.RequestURI())
		if fails && failing.Nth > 0 {
			fails = matches.Add(1) == int64(failing.Nth)
		}
		if fails {
			http.NotFound(w, request)
			return
		}
		node.ServeHTTP(w, request)
	}))
	endorsed, _ := storeOf(s.process).Begin().Get(tables.NodeEndorsedCertificates, []byte(s.id))
	certificate := tls.Certificate{Certificate: [][]byte{testkit.Must(identity.ParseCertPEM(endorsed)).Raw}, PrivateKey: memoryOf(s.process).keys[0]}
	server.Config.ErrorLog = node.ErrorLog
	server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS13}
	server.StartTLS()
	defer server.Close()
	inFront := newRelay()
	defer inFront.close()
	inFront.route(server.Listener.Addr().String())
	return r.as(m, &service{process: &process{clients: inFront}}, args...)
}

// ballots are what the host shows as the reason for its rows. Members have signed each of them in good faith.
type ballots string

const (
	noBallots       ballots = "no ballots"
	earlierBallots  ballots = "those of an earlier vote"
	voteOfACopy     ballots = "a whole vote in a copy"
	ballotsForACopy ballots = "those for a copy that has shown the same proposal"
	tooFewBallots   ballots = "too few for the constitution"
)

// pose has the host show members an open service with rows of its own. With a node's keys and secrets, it can continue the
// ledger with any transaction. So the true node orders these, and each of its responses and proofs then fits the lie.
type pose struct {
	Aim     aim
	Ballots ballots
}

func (m pose) try(r *trial) {
	s := r.current
	r.hostile, r.posing = true, true
	transactions, voters := m.transactions(r)
	transact := core.NewTransact(storeOf(s.process), s.Replica())
	for _, writes := range transactions {
		check(transact(func(tx *kv.Tx) error {
			putAll(tx, writes)
			return nil
		}))
	}
	r.must("the host poses with "+string(m.Ballots), r.settle(s.process))
	for _, voter := range voters {
		r.noteSupport(voter, m.Aim)
	}
}

func putAll(tx *kv.Tx, writes []client.ChangedValue) {
	for _, w := range writes {
		if w.Deleted {
			tx.Delete(w.Map, w.Key)
		} else {
			tx.Put(w.Map, w.Key, w.Value)
		}
	}
}

// transactions also returns the members who have really voted for the aim in this service.
func (m pose) transactions(r *trial) (all [][]client.ChangedValue, voters []*person) {
	s, e := r.current, r.effectOf(m.Aim)
	body := testkit.Must(client.ProposalBody(e.action))
	switch m.Ballots {
	case noBallots:
	case earlierBallots:
		all = requestsIn(r.passed[m.Aim])
	case voteOfACopy:
		other := r.startCopy()
		before := r.history(other)
		r.succeeds("members vote in a copy", r.pass(other.process, other.members, e.action))
		all = requestsIn(r.history(other)[len(before):])
	case ballotsForACopy:
		ballot := client.Message{Kind: client.KindBallot, ProposalID: r.operatorProposes(body), Payload: ballotOf(client.BallotFor), Service: r.startCopy().key}
		for _, voter := range s.members {
			all = append(all, []client.ChangedValue{jsonRow(tables.COSEHistory, voter.signer.ID(), testkit.Must(client.Sign(voter.signer, ballot)))})
		}
		all = append(all, accepting(ballot.ProposalID, effect{}))
	case tooFewBallots:
		id := r.operatorProposes(body)
		voters = s.members[:1]
		if r.demandsAll && m.Aim == atCode {
			voters = s.members[:2]
		}
		for _, voter := range voters {
			_, err := client.NewMember(s.direct, voter.signer).Vote(r.ctx, id, client.BallotFor)
			r.succeeds("a member votes for the host's proposal", err)
		}
		all = append(all, accepting(id, effect{}))
	}
	if len(all) == 0 {
		return [][]client.ChangedValue{e.writes}, voters
	}
	all[len(all)-1] = slices.Concat(all[len(all)-1], e.writes)
	return all, voters
}

// requestsIn returns the signed requests and the proposals' rows in some entries, without their effects.
func requestsIn(entries book) (all [][]client.ChangedValue) {
	for _, e := range entries {
		writes := writesTo(changeOf(e).Writes, tables.COSEHistory, tables.Proposals, tables.ProposalsInfo)
		if len(writesTo(writes, tables.ProposalsInfo)) > 0 {
			all = append(all, writes)
		}
	}
	return all
}

func (r *trial) operatorProposes(body []byte) string {
	return testkit.Must(client.NewMember(r.current.direct, r.operator.signer).Propose(r.ctx, body)).ID
}

func (r *trial) startCopy() *service {
	return testkit.Must(r.recoverOn(allowed, *r.backupOf(r.current)))
}

// cutPoint is where the host ends a ledger.
type cutPoint string

const (
	atTheEnd       cutPoint = ""
	beforeDecision cutPoint = "before the last ballot"
	beforeProposal cutPoint = "before the last proposal"
)

// attempt has the host start a recovery, and members approve it. After an honest one, they use the new service.
type attempt struct {
	From    cutPoint
	Machine machine
	Forges  pose // what the host appends to the ledger; may be empty
	Opened  bool // the vote has passed without a review, so that only shares are missing
	Members []int
}

func (m attempt) try(r *trial) {
	lost := r.current
	b := r.cuts[m.From]
	if b == nil {
		b = r.backupOf(lost)
	}
	isAdmitted := m.Machine == allowed || r.admits(lost, m.Machine)
	isBanned := slices.ContainsFunc(lost.members, func(member *person) bool { return r.minds[member].mayRefuse(m.Machine) })
	isPlain := m.From == atTheEnd && m.Forges == pose{} && !m.Opened && len(m.Members) == len(lost.members)
	r.hostile = r.hostile || !isPlain || !isAdmitted || isBanned
	s, err := r.recoverOn(m.Machine, m.forge(r, *b))
	if !r.must("a recovery starts", err) {
		return
	}
	r.offered[s] = rowsOf(s)
	if m.Opened {
		r.succeeds("a recovery waits for shares", r.pass(s.process, s.members, openAction(s.previous, s.process)))
	}
	if r.hostile {
		r.approveAll(s, m.Members, 1)
		return
	}
	r.approveAll(s, m.Members, 3)
	if !s.isOpen() {
		r.must("members open an honest recovery", errors.New("it is not open"))
		return
	}
	r.succeeds("members open an honest recovery", nil)
	r.current = s
	clear(r.cuts)
	act{Members: m.Members}.try(r)
}

// forge continues a ledger under its true secret, and signs it with its true key.
func (m attempt) forge(r *trial, b backup) backup {
	if m.Forges == (pose{}) {
		return b
	}
	stolen := memoryOf(r.current.process)
	for _, key := range stolen.keys {
		r.host.learnKey(key)
	}
	for _, secret := range stolen.secrets {
		r.host.read(bytesOf(secret))
	}
	f := r.newForger(b.ledger, len(b.ledger), b.cert)
	transactions, _ := m.Forges.transactions(r)
	for _, writes := range transactions {
		f.write([32]byte{}, func(tx *kv.Tx) { putAll(tx, writes) })
	}
	f.sign()
	b.disk = &disk{ledger: f.ledger, cert: b.cert}
	return b
}
