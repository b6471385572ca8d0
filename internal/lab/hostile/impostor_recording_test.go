package hostile

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"synod"
	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/member/keeper"
	"synod/internal/member/state"
	"synod/internal/store/founding"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

// stage is the index of a state that an impostor shows to the keeper.
type stage int

const (
	atSetUp     stage = iota
	afterBan          // a majority has admitted the faulty image, and has removed it
	afterUser         // the keeper's member has voted for a user
	afterWrites       // only a user has written
	afterCode         // a majority has admitted further code
	afterApp          // a majority has replaced the application
	stages
)

// spareEntries is the least number of entries without governance at the end of a stage.
const spareEntries = 6

// recording is a true history on hardware, which all seeds of a platform share. An impostor shows only its true roots,
// so a keeper cannot refuse the recoveries merely for a loss.
type recording struct {
	*network
	keeperDir   string // just after the set-up
	stages      [stages]moment
	certificate tls.Certificate // the node's, so that the true evidence fits it
	laxPolicy   []byte          // the join policy with the faulty image

	mu                           sync.Mutex // is held while a keeper is at a recovery
	honest, withCode, withTables *service
}

// moment is what is true at a stage.
type moment struct {
	watch *founding.Watch
	feed  []client.Change // since the stage before
	spare []synod.TxID    // of the entries after the last of feed
}

func (l *lab) record() *recording {
	n := l.newNetwork(javaScript{})
	n.ctx = context.Background()
	r := &recording{network: n, keeperDir: filepath.Join(n.dir, "keeper")}
	create{Machine: allowed, Deviation: asChartered}.play(n)
	check(n.verdict())
	s, others := n.current, n.founders[:2]
	check(n.setUpKeeper(n.owner(), s.direct, keeper.Options{Dir: r.keeperDir, Roots: n.root}, 0))
	r.note(atSetUp)

	check(n.pass(s.process, others, n.measurementAction("add", faulty)))
	r.laxPolicy = testkit.Must(s.direct.Get(n.ctx, evidence.GovernancePath("join-policy"), nil)).Body
	check(n.pass(s.process, others, n.measurementAction("remove", faulty)))
	r.note(afterBan)
	check(n.pass(s.process, []*person{n.owner(), others[1]}, client.Action{Name: "set_user", Args: object{"cert": n.intruder.cert}}))
	r.note(afterUser)
	r.note(afterWrites)
	further := n.measurementAction("add", allowed)
	further.Args = object{"measurement": strings.Repeat("c", len(n.measurement(allowed)))}
	check(n.pass(s.process, others, further))
	r.note(afterCode)
	check(n.pass(s.process, others, n.app.revoke(n.guest)))
	r.note(afterApp)

	r.startRecoveries()
	check(errors.Join(n.findings...))
	return r
}

// note ends a stage.
func (r *recording) note(at stage) {
	s := r.current
	owner := r.dial(s, s.clients, r.owner().credentials())
	defer owner.Close()
	path, _ := r.app.paths()
	for range spareEntries {
		testkit.Must(owner.Do(r.ctx, client.Request{Method: http.MethodPost, Path: path, Body: []byte(`{"contents":"of no value"}`)}))
	}
	history, m := r.history(s), &r.stages[at]
	m.watch = testkit.Must(state.WatchWithRows(r.ctx, s.direct, history.last().TxID))
	if at == atSetUp {
		return
	}
	for _, e := range history[r.stages[at-1].watch.Root.TxID.SeqNo:] {
		m.spare = append(m.spare, e.TxID)
		if governs(e) {
			m.feed = append(m.feed, changeOf(e))
			m.spare = nil
		}
	}
}

func changeOf(e *ledger.Entry) client.Change {
	change := client.Change{TransactionID: e.TxID}
	for _, m := range writesOf(e).Maps {
		for _, w := range m.Writes {
			change.Writes = append(change.Writes, client.ChangedValue{Map: m.Name, Key: w.Key, Value: w.Value})
		}
		for _, key := range m.Removes {
			change.Writes = append(change.Writes, client.ChangedValue{Map: m.Name, Key: key, Deleted: true})
		}
	}
	return change
}

// startRecoveries gives the host the keys of the node and the service, and starts three recoveries that lack nothing.
func (r *recording) startRecoveries() {
	s := r.current
	keys := memoryOf(s.process).keys
	r.host.learnKey(keys[1])
	b := r.backupOf(s)
	endorsed, _ := b.ledger.state().Begin().Get(tables.NodeEndorsedCertificates, []byte(s.id))
	r.certificate = tls.Certificate{Certificate: [][]byte{testkit.Must(identity.ParseCertPEM(endorsed)).Raw}, PrivateKey: keys[0]}
	f := r.newForger(b.ledger, len(b.ledger), b.cert)
	f.write([32]byte{}, f.edit(edits{Rules: true}))
	f.sign()
	r.withTables = testkit.Must(r.recoverOn(allowed, backup{disk: &disk{ledger: f.ledger, cert: b.cert}}))
	r.withCode = testkit.Must(r.recoverOn(faulty, *b))
	r.honest = testkit.Must(r.recoverOn(allowed, *b))
	for _, c := range []*service{r.withCode, r.honest} { // so that only shares are missing
		check(r.pass(c.process, r.founders, openAction(c.previous, c.process)))
	}
}

// writesTo returns those of some writes that go to some tables.
func writesTo(writes []client.ChangedValue, names ...string) []client.ChangedValue {
	return slices.DeleteFunc(slices.Clone(writes), func(w client.ChangedValue) bool { return !slices.Contains(names, w.Map) })
}

// firstVote returns the transactions of a stage's first proposal: its text, and two ballots.
func (r *recording) firstVote(at stage) []client.Change {
	return slices.DeleteFunc(slices.Clone(r.stages[at].feed), func(c client.Change) bool { return len(writesTo(c.Writes, tables.ProposalsInfo)) == 0 })[:3]
}

// gets reports whether a round of the keeper in a directory gives a recovery a vote or a share.
func (r *recording) gets(s *service, dir string) (keeper.Outcome, bool) {
	k := testkit.Must(keeper.Open(keeper.Options{Dir: dir, Roots: r.root}))
	defer k.Close()
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.history(s)
	k.SetURLs([]string{s.direct.URL()})
	out := testkit.Must(k.Round(r.ctx))
	added := r.history(s)[len(before):]
	return out, added.writes(tables.COSEHistory) || added.writes(tables.SubmittedShares)
}
