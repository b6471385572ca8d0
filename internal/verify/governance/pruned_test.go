package governance

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/ledgertest"
	"synod/internal/store/tables"
	"synod/internal/verify/ledgercheck"
)

// The proof for pruned files is that of package ledgercheck. It is tested here, where a ledger can have real votes.

// retaining is a service whose ledger has several files.
type retaining struct {
	*service
	ends     []synod.SeqNo // of the files
	ballotAt synod.SeqNo   // a ballot that changes nothing, so that no replay misses it
	horizon  synod.SeqNo   // within a file
	record   synod.TxID
}

func (s *service) pay() synod.SeqNo {
	return s.tx(func(tx *kv.Tx) { tx.Put("public:pay", []byte("salary"), []byte(s.next().String())) }).SeqNo
}

// keptUpTo counts as a node does.
func (s *service) keptUpTo(seqno synod.SeqNo) (count uint64) {
	for _, raw := range s.entries[:seqno] {
		if testkit.Must(ledger.ParseEntry(raw)).Kept() {
			count++
		}
	}
	return count
}

// moveHorizon writes what a primary does, with rows for further entries.
func (s *service) moveHorizon(to synod.SeqNo, ends ...synod.SeqNo) synod.TxID {
	return s.tx(func(tx *kv.Tx) {
		for _, seqno := range append(slices.Clone(ends), to) {
			if seqno <= to {
				s.put(tx, tables.KeptCounts, string(tables.SeqNoKey(seqno)), s.keptUpTo(seqno))
			}
		}
		s.put(tx, tables.Horizon, "", tables.HorizonRecord{SeqNo: to, Kept: s.keptUpTo(to)})
	})
}

func (s *retaining) endFile() {
	s.pay()
	s.sign()
	s.ends = append(s.ends, s.store.Tip().SeqNo)
}

// newRetaining has six files. The second has the vote, the third the horizon, and the fifth its record.
func newRetaining(t *testing.T) *retaining {
	s := &retaining{service: newService(t, defaultConstitution())}
	s.endFile()
	id := s.propose(s.members[0], proposalOf("trigger_ledger_chunk", nil), nil)
	s.pay()
	s.ballotAt = s.next().SeqNo
	s.vote(s.members[1], id, no, nil)
	s.endFile()
	s.pay()
	s.horizon = s.pay()
	s.endFile()
	s.pass(s.members[:2], "set_retention", map[string]any{"up_to": s.horizon})
	s.endFile()
	s.record = s.moveHorizon(s.horizon, s.ends...)
	s.endFile()
	s.endFile()
	return s
}

// copyOf is a directory with a service's files.
type copyOf struct {
	*retaining
	t   *testing.T
	dir string
}

func (s *retaining) copy(t *testing.T, prunedTo synod.SeqNo) *copyOf {
	c := &copyOf{s, t, t.TempDir()}
	for i := range s.ends {
		c.putWhole(i)
	}
	testkit.NoError(t, ledgertest.Prune(c.dir, prunedTo))
	return c
}

func (c *copyOf) nameOf(i int) ledger.Name {
	name := ledger.Name{Start: 1, End: c.ends[i], Committed: true}
	if i > 0 {
		name.Start = c.ends[i-1] + 1
	}
	return name
}

func (c *copyOf) put(name ledger.Name, file []byte) {
	testkit.NoError(c.t, os.WriteFile(filepath.Join(c.dir, name.String()), file, 0o600))
}

func (c *copyOf) putWhole(i int) {
	name, file := c.nameOf(i), make([]byte, 8)
	var table []byte
	for _, raw := range c.entries[name.Start-1 : name.End] {
		table = binary.LittleEndian.AppendUint32(table, uint32(len(file))) //nolint:gosec // a small file
		file = append(file, raw...)
	}
	binary.LittleEndian.PutUint64(file, uint64(len(file)))
	c.put(name, append(file, table...))
}

func (c *copyOf) remove(files ...int) {
	for _, i := range files {
		for _, path := range testkit.Must(filepath.Glob(filepath.Join(c.dir, fmt.Sprintf("ledger_%d-*", c.nameOf(i).Start)))) {
			testkit.NoError(c.t, os.Remove(path))
		}
	}
}

// omitVote leaves the vote out of its pruned file, and puts in further entries.
func (c *copyOf) omitVote(added ...synod.SeqNo) {
	name := c.nameOf(1).PrunedTo(c.horizon)
	file := testkit.Must(os.ReadFile(filepath.Join(c.dir, name.String())))
	entries := testkit.Must(ledgertest.Remaining(file, name))
	entries = slices.DeleteFunc(entries, func(e *ledger.Entry) bool { return e.TxID.SeqNo == c.ballotAt })
	for _, seqno := range added {
		entries = append(entries, testkit.Must(ledger.ParseEntry(c.entries[seqno-1])))
	}
	slices.SortFunc(entries, func(a, b *ledger.Entry) int { return a.TxID.Compare(b.TxID) })
	c.put(name, ledgertest.Forge(file, name, entries))
}

// endWithUnsignedRecord cuts the ledger after the record, whose signature is then missing.
func (c *copyOf) endWithUnsignedRecord() {
	c.remove(4, 5)
	c.put(ledger.Name{Start: c.record.SeqNo}, append(make([]byte, 8), c.entries[c.record.SeqNo-1]...))
}

func (s *service) checker() ledgercheck.Checker {
	return ledgercheck.Trusting(testkit.Must(trusted.ParseList([]byte(s.cert))))
}

func wantText(t *testing.T, err error, text string) {
	t.Helper()
	if (err == nil) != (text == "") || (err != nil && !strings.Contains(err.Error(), text)) {
		t.Fatalf("got %v, want %q", err, text)
	}
}

const lacksVote = "lack a transaction that must stay"

func TestPrunedFilesHaveEveryVoteOrAreRefused(t *testing.T) {
	t.Parallel()
	s := newRetaining(t)
	_, whole, err := Directory(t.Context(), s.checker(), s.copy(t, 0).dir)
	if err != nil || len(whole.Findings) > 0 {
		t.Fatalf("the whole ledger: got %v and %+v", err, whole.Findings)
	}
	for name, x := range map[string]struct {
		prunedTo synod.SeqNo
		change   func(*copyOf)
		want     string
	}{
		"honest":                      {s.horizon, func(*copyOf) {}, ""},
		"a node that is not done":     {s.ends[0], func(*copyOf) {}, ""},
		"a whole file beside":         {s.horizon, func(c *copyOf) { c.putWhole(1) }, ""},
		"a whole file instead":        {s.horizon, func(c *copyOf) { c.remove(0); c.putWhole(0) }, ""},
		"a vote omitted":              {s.horizon, func(c *copyOf) { c.omitVote() }, lacksVote},
		"omitted between whole files": {s.horizon, func(c *copyOf) { c.omitVote(); c.putWhole(0); c.putWhole(2) }, lacksVote},
		"a payment for a vote":        {s.horizon, func(c *copyOf) { c.omitVote(c.ballotAt - 1) }, "has an application's entry"},
		"one entry past the horizon":  {s.horizon + 1, func(*copyOf) {}, "a horizon only at"},
		"past the record":             {s.ends[5], func(*copyOf) {}, "a horizon only at"},
		"cut before the record":       {s.horizon, func(c *copyOf) { c.remove(4, 5) }, "no record of a horizon"},
		"an unsigned record":          {s.horizon, (*copyOf).endWithUnsignedRecord, "no record of a horizon"},
	} {
		t.Run(name, func(t *testing.T) {
			c := s.copy(t, x.prunedTo)
			x.change(c)
			r, got, err := Directory(t.Context(), s.checker(), c.dir)
			wantText(t, err, x.want)
			if err != nil {
				if r.Pruned != nil || len(got.Events) > 0 {
					t.Errorf("got %+v and %d events of a refused ledger", r.Pruned, len(got.Events))
				}
				return
			}
			if r.Pruned == nil || r.Pruned.Horizon != s.horizon || r.Pruned.RecordedAt != s.record || r.Entries != uint64(len(s.entries)) {
				t.Errorf("got %+v of %d entries, want the record in %s", r.Pruned, r.Entries, s.record)
			}
			gotText, wholeText := testkit.Must(json.Marshal(got)), testkit.Must(json.Marshal(whole))
			if !slices.Equal(gotText, wholeText) {
				t.Errorf("got\n%s\nwant, as of the whole ledger,\n%s", gotText, wholeText)
			}
		})
	}
}

func TestHorizonWithoutACountProvesNothing(t *testing.T) {
	t.Parallel()
	s := &retaining{service: newService(t, defaultConstitution())}
	s.endFile()
	s.tx(func(tx *kv.Tx) { s.put(tx, tables.Horizon, "", tables.HorizonRecord{SeqNo: s.ends[0]}) })
	s.endFile()
	_, err := s.checker()(t.Context(), ledgercheck.Options{}, s.copy(t, s.ends[0]).dir)
	wantText(t, err, "no signed count")
}

func TestRecordOfAnEarlierIdentityProvesPrunedFiles(t *testing.T) {
	t.Parallel()
	s := newRetaining(t)
	other := newService(t, defaultConstitution())
	s.tx(func(tx *kv.Tx) {
		s.put(tx, tables.Service, "", tables.ServiceInfo{Cert: other.cert, Status: tables.ServiceRecovering})
	})
	s.serveAs(other)
	s.endFile()
	c := s.copy(t, s.horizon)
	r, err := s.checker()(t.Context(), ledgercheck.Options{Sparse: true}, c.dir)
	if err != nil || len(r.Services) != 2 || r.Pruned.RecordedAt != s.record {
		t.Fatalf("got %+v and %v, want two identities and the record", r, err)
	}
	c.omitVote()
	_, err = s.checker()(t.Context(), ledgercheck.Options{Sparse: true}, c.dir)
	wantText(t, err, lacksVote)
}

func TestPartOfPrunedFilesNeedsTheProofForWhatItLacks(t *testing.T) {
	t.Parallel()
	s := newRetaining(t)
	for name, x := range map[string]struct {
		part   ledgercheck.Part
		change func(*copyOf)
		pruned uint64
		want   string
	}{
		"a vote, without the record":  {ledgercheck.Part{First: s.ballotAt, Last: s.ballotAt}, func(c *copyOf) { c.remove(0, 2, 3, 4, 5) }, 0, ""},
		"a payment":                   {ledgercheck.Part{First: s.ballotAt - 1, Last: s.ballotAt - 1}, func(*copyOf) {}, 1, ""},
		"without the first file":      {ledgercheck.Part{}, func(c *copyOf) { c.remove(0) }, 4, ""},
		"an omitted vote":             {ledgercheck.Part{First: s.ballotAt, Last: s.ballotAt}, func(c *copyOf) { c.omitVote() }, 0, lacksVote},
		"omitted, and no first file":  {ledgercheck.Part{}, func(c *copyOf) { c.omitVote(); c.remove(0) }, 0, lacksVote},
		"after an omitted vote's end": {ledgercheck.Part{First: s.horizon + 1}, func(c *copyOf) { c.omitVote() }, 0, ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := s.copy(t, s.horizon)
			x.change(c)
			var pruned uint64
			r, err := s.checker()(t.Context(), ledgercheck.Options{Part: &x.part, Visit: func(e ledgercheck.Entry) error {
				if e.Pruned {
					pruned++
				}
				return nil
			}}, c.dir)
			wantText(t, err, x.want)
			if pruned != x.pruned || (r.Pruned != nil) != (pruned > 0) {
				t.Errorf("got %d removed entries and %+v, want %d", pruned, r.Pruned, x.pruned)
			}
		})
	}
}

// Without a count at its start, a run could take the count after an omitted vote for its base.
func TestLaterStartWithoutACountIsRefused(t *testing.T) {
	t.Parallel()
	s := &retaining{service: newService(t, defaultConstitution())}
	s.endFile()
	s.endFile()
	s.moveHorizon(s.ends[1])
	s.endFile()
	c := s.copy(t, s.ends[1])
	c.remove(0)
	_, err := s.checker()(t.Context(), ledgercheck.Options{Part: &ledgercheck.Part{}}, c.dir)
	wantText(t, err, "no count of kept entries where this run begins")
}

func throughJSON(c *ledgercheck.Checkpoint) (read *ledgercheck.Checkpoint) {
	err := json.Unmarshal(testkit.Must(json.Marshal(c)), &read)
	if err != nil {
		panic(err)
	}
	return read
}

func TestCheckpointsCarryTheDebtOfPrunedFiles(t *testing.T) {
	t.Parallel()
	s := newRetaining(t)
	errCrash := errors.New("the process has ended")
	for want, change := range map[string]func(*copyOf){"": func(*copyOf) {}, lacksVote: func(c *copyOf) { c.omitVote() }} {
		c := s.copy(t, s.horizon)
		change(c)
		o := ledgercheck.Options{SaveEvery: 1}
		for i := range 4 {
			o.Save = func(next *ledgercheck.Checkpoint) error {
				o.From = throughJSON(next)
				return errCrash
			}
			_, _, err := Continue(t.Context(), s.checker(), o, c.dir)
			if !errors.Is(err, errCrash) || !o.From.Unconfirmed {
				t.Fatalf("file %d: got %v and %+v, want an unconfirmed checkpoint before the record", i, err, o.From)
			}
		}
		c.remove(0, 1, 2)
		o.Save = func(*ledgercheck.Checkpoint) error { return nil }
		r, history, err := Continue(t.Context(), s.checker(), o, c.dir)
		wantText(t, err, want)
		if err == nil && (r.Pruned.Entries != 5 || len(history.Findings) > 0) {
			t.Errorf("got %+v and %+v, want five removed entries and no finding", r.Pruned, history.Findings)
		}

		// A backup's scrubber reads one file after the other.
		c = s.copy(t, s.horizon)
		change(c)
		step := ledgercheck.Options{}
		dir := t.TempDir()
		for i, f := range testkit.Must(chunksIn(c.dir)) {
			testkit.NoError(t, os.Rename(f.File, filepath.Join(dir, filepath.Base(f.File))))
			step.MoreFiles = i < len(s.ends)-1
			r, err = s.checker()(t.Context(), step, dir)
			if step.MoreFiles {
				testkit.NoError(t, err)
			}
			step.From = throughJSON(r.Checkpoint)
		}
		wantText(t, err, want)
	}
}

func chunksIn(dir string) ([]ledger.Chunk, error) {
	chunks, _, err := ledger.List(dir)
	return chunks, err
}

// An auditor has verified whole files before members voted, and comes back after the service has pruned them.
func TestCheckpointFromBeforeTheVoteContinues(t *testing.T) {
	t.Parallel()
	s := newRetaining(t)
	early := s.copy(t, 0)
	early.remove(2, 3, 4, 5)
	from := testkit.Must(s.checker()(t.Context(), ledgercheck.Options{}, early.dir)).Checkpoint
	if from.Retention != nil {
		t.Errorf("got %+v, want a checkpoint that earlier releases can read", from.Retention)
	}
	c := s.copy(t, s.horizon)
	_, err := s.checker()(t.Context(), ledgercheck.Options{From: from}, c.dir)
	testkit.NoError(t, err)
	c.omitVote()
	_, err = s.checker()(t.Context(), ledgercheck.Options{From: from}, c.dir)
	wantText(t, err, lacksVote)
}

// The visit reads the files a second time.
func TestVoteThatIsOmittedAfterTheVerificationIsNoticed(t *testing.T) {
	t.Parallel()
	s := newRetaining(t)
	c := s.copy(t, s.horizon)
	_, err := s.checker()(t.Context(), ledgercheck.Options{Visit: func(e ledgercheck.Entry) error {
		if e.TxID.SeqNo == 1 {
			c.omitVote()
		}
		return nil
	}}, c.dir)
	wantText(t, err, "has changed while it was read")
}
