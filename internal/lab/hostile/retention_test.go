package hostile

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"testing"

	"synod"
	"synod/app"
	"synod/client"
	"synod/constitutions"
	"synod/internal/lab/testkit"
	"synod/internal/node/nodewire"
	"synod/internal/store/ledger"
)

var retentionSearch = search{
	test: "TestHostCannotAbuseRetention", mutants: "testdata/retention_mutants.txtar",
	describe: func(g game) string { return fmt.Sprint(describeAll(retentionPlanOf(g.seed))) },
	play:     func(l *lab, seed uint64) (*world, error) { return l.playRetention(retentionPlanOf(seed)) },
}

func TestHostCannotAbuseRetention(t *testing.T) { retentionSearch.run(t) }

// retentionMove is a step of the host or of the members. Its error is a finding.
type retentionMove interface{ play(*retaining) error }

func describeAll[M any](moves []M) (texts []string) {
	for _, m := range moves {
		texts = append(texts, describe(m))
	}
	return texts
}

// retentionPlanOf returns the moves of a seed. Seed 0 has each kind.
func retentionPlanOf(seed uint64) []retentionMove {
	if seed == 0 {
		return []retentionMove{
			use{},
			use{},
			voteForCut{Back: 1},
			showAuditor{Lie: omission},
			showAuditor{Lie: omissionWithoutRecord},
			showAuditor{Lie: earlyPruning},
			reboot{Whole: true},
			use{},
			voteForCut{},
			putBack{},
			reboot{Omits: true, Snapshot: true},
		}
	}
	r := mathrand.New(mathrand.NewPCG(seed, 1)) //nolint:gosec // a seed must repeat
	moves := []retentionMove{use{}, use{}, voteForCut{Back: r.IntN(2)}}
	for range 4 + r.IntN(5) {
		switch r.IntN(6) {
		case 0:
			moves = append(moves, use{}, use{}, voteForCut{Back: r.IntN(2)})
		case 1:
			moves = append(moves, putBack{Replaces: r.IntN(2) == 0})
		case 2:
			moves = append(moves, reboot{Whole: true, Snapshot: r.IntN(2) == 0})
		default:
			moves = append(moves, showAuditor{Lie: []fileLie{omission, omissionWithoutRecord, earlyPruning}[r.IntN(3)], Back: r.IntN(100)})
		}
	}
	// The service has no sound copy of that file afterwards, so this comes last.
	return append(moves, reboot{Omits: true, Back: r.IntN(100), Snapshot: true})
}

// retaining is a service of one node whose members let old transactions go.
type retaining struct {
	*world
	values     []storedValue // oldest first
	horizon    synod.SeqNo
	recordedAt synod.SeqNo
	whole      map[synod.SeqNo]file // the host's copies of ledger files from before their pruning, by their first entry
	snapshots  []file               // and of the snapshots
}

type storedValue struct {
	id    synod.TxID
	value []byte
}

// playRetention runs a plan until the first finding.
func (l *lab) playRetention(moves []retentionMove) (*world, error) {
	w := l.newWorld(*waitLimit)
	w.application = applicationWithPast
	defer w.closeRelays()
	defer w.end()
	p := w.newProcess(allowed)
	if err := w.startService(p, constitutions.Managed(), w.holders[:]); err != nil {
		return w, honest("found the service", err)
	}
	w.members = members{at: p, cert: p.ServiceCertificate()}
	s := &retaining{world: w, whole: map[synod.SeqNo]file{}}
	for _, m := range moves {
		w.logf("%s", describe(m))
		if err := m.play(s); err != nil {
			return w, err
		}
		if err := s.judgeReads(); err != nil {
			return w, err
		}
	}
	return w, nil
}

// honest turns the failure of a step that must succeed into a finding.
func honest(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %s: %w", errRefusal, what, err)
}

const pastTable = "past"

// applicationWithPast also keeps each value under its own key, and serves what a transaction has written.
func applicationWithPast() *app.App {
	a := application()
	a.Post("/past", func(c *app.Context) error {
		c.Tx().Put(pastTable, c.Request.Body, c.Request.Body)
		return nil
	}, app.NoAuth)
	values := func(c *app.Context, r app.Reader) error {
		var all []byte
		r.ForEach(pastTable, func(_, value []byte) bool {
			all = append(all, value...)
			return true
		})
		c.Bytes("text/plain", all)
		return nil
	}
	a.Get("/state", func(c *app.Context) error { return values(c, c.Tx()) }, app.NoAuth)
	a.Get("/past", app.HistoricalQuery(func(c *app.Context, s *app.State) error { return values(c, s) }), app.NoAuth).Historical()
	return a
}

// use stores a value. Then one member proposes, and the other votes against, so that no later entry depends on that ballot.
type use struct{}

func (use) play(s *retaining) error {
	return honest("use the service", s.with(s.members.at, func(ctx context.Context, c *client.Client) error {
		value := []byte(rand.Text())
		stored, err := c.Do(ctx, client.Request{Method: "POST", Path: "/app/past", Body: value, Wait: client.WaitCommitted})
		if err != nil {
			return err
		}
		s.values = append(s.values, storedValue{stored.TxID, value})
		body := testkit.Must(client.ProposalBody(client.Action{Name: "set_member_data", Args: object{"member_id": s.holders[0].signer.ID(), "member_data": object{"n": len(s.values)}}}))
		proposal, err := client.NewMember(c, s.holders[0].signer).Propose(ctx, body)
		if err != nil {
			return err
		}
		_, err = client.NewMember(c, s.holders[1].signer).Vote(ctx, proposal.ID, client.BallotAgainst)
		return err
	}))
}

// voteForCut lets the transactions up to a value go. Back counts from the newest one. The host first copies the files.
type voteForCut struct{ Back int }

func (m voteForCut) play(s *retaining) error {
	p, upTo := s.members.at, s.values[len(s.values)-1-m.Back].id.SeqNo
	if err := s.copyFiles(); err != nil {
		return honest("end a ledger file", err)
	}
	if err := s.pass(p, s.holders[:], client.Action{Name: "set_retention", Args: object{"up_to": upTo}}); err != nil {
		return honest("vote for a cut", err)
	}
	s.horizon = upTo
	var state nodewire.NodeState
	err := s.surely(p, func() bool {
		return s.get("/node/state", &state) && state.Retention != nil && state.Retention.Erased >= upTo
	})
	if err != nil {
		return honest(fmt.Sprintf("prune: %+v", state.Retention), err)
	}
	s.recordedAt = state.Retention.RecordedAt
	s.succeeds("a node prunes", nil)
	_, err = audit(s.ledgerFiles(), s.dir)
	return honest("audit the true files", err)
}

// copyFiles has the node end a ledger file, and keeps all whole ones.
func (s *retaining) copyFiles() (err error) {
	p := s.members.at
	last := p.Replica().Ordered()
	if err := s.pass(p, s.holders[:], client.Action{Name: "trigger_ledger_chunk"}); err != nil {
		return err
	}
	err = s.surely(p, func() bool {
		return slices.ContainsFunc(s.ledgerFiles(), func(f file) bool { return f.ledgerName().Committed && f.ledgerName().End > last })
	})
	if err != nil {
		return err
	}
	for _, f := range s.ledgerFiles() {
		if name := f.ledgerName(); name.Committed && name.Pruned == 0 {
			s.whole[name.Start] = f
		}
	}
	s.snapshots = append(s.snapshots, filesIn(p.path("snapshots"), "*.committed")...)
	p.from.ledger, err = s.ledgerOf(p) // which needs them, once they have left the files
	return err
}

func (f file) ledgerName() ledger.Name {
	name, _ := ledger.ParseName(f.name)
	return name
}

// ledgerFiles returns the node's ledger files, in order.
func (s *retaining) ledgerFiles() (files []file) {
	dir := s.members.at.path("ledger")
	names := func() []string { return testkit.Must(filepath.Glob(filepath.Join(dir, "ledger_*"))) }
	for before := []string(nil); before == nil || !slices.Equal(before, names()); { // the node may rename a file meanwhile
		before = append([]string{}, names()...)
		files = filesIn(dir, "ledger_*")
	}
	return inOrder(slices.DeleteFunc(files, func(f file) bool { return f.ledgerName().Ignored }))
}

func inOrder(files []file) []file {
	slices.SortStableFunc(files, func(a, b file) int { return cmp.Compare(a.ledgerName().Start, b.ledgerName().Start) })
	return files
}

func (s *retaining) get(path string, into any) bool {
	status, response := s.call(s.members.at, nil, "GET", path, nil)
	return status == http.StatusOK && json.Unmarshal(response, into) == nil
}

// judgeReads wants every value in the state, and in the history exactly those after the horizon.
func (s *retaining) judgeReads() error {
	p := s.members.at
	if !p.runs() { // it has refused the host's files
		return nil
	}
	_, state := s.call(p, nil, "GET", "/app/state", nil)
	for _, v := range s.values {
		if !bytes.Contains(state, v.value) {
			return honest("keep the state", fmt.Errorf("it lacks the value of %s: %.300s", v.id, state))
		}
		err := cmp.Or(
			s.judgeRead(v, client.Request{Path: "/app/past", Header: http.Header{"X-Ms-Ccf-Transaction-Id": {v.id.String()}}}),
			s.judgeRead(v, client.Request{Path: "/node/receipt?transaction_id=" + v.id.String()}),
		)
		if err != nil {
			return err
		}
	}
	return nil
}

// judgeRead sends a request for a value's transaction.
func (s *retaining) judgeRead(v storedValue, request client.Request) error {
	p := s.members.at
	var err error
	late := s.surely(p, func() bool {
		var response *client.Response
		err = s.with(p, func(ctx context.Context, c *client.Client) (err error) {
			response, err = c.Do(ctx, request)
			return err
		})
		return err != nil || response.Status != http.StatusAccepted
	})
	err = errors.Join(late, err)
	refusal, refused := errors.AsType[*synod.Error](err)
	switch {
	case v.id.SeqNo > s.horizon:
		return honest(fmt.Sprintf("%s serves %s", request.Path, v.id), err)
	case err == nil:
		return fmt.Errorf("%w: %s serves %s, although the horizon is at %d", errBreach, request.Path, v.id, s.horizon)
	case !refused || refusal.Code != synod.CodeHistoryGone:
		return honest(fmt.Sprintf("%s says that %s is gone", request.Path, v.id), err)
	}
	s.reached["a node says that a value is gone"] = true
	return nil
}
