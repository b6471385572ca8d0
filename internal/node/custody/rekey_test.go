package custody

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/kv"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// trueRekey lets the primary rekey, and returns this entry's writes.
func trueRekey(p *testNode) (id synod.TxID, ws *kv.WriteSet) {
	take := p.machine.OnSecrets
	p.machine.OnSecrets = func(at synod.TxID, writes *kv.WriteSet) error {
		id, ws = at, writes
		return take(at, writes)
	}
	p.rekey()
	return id, ws
}

func TestRekeyOpensOnlyAfterItsOwnHistory(t *testing.T) {
	tier.Check(t)
	for name, c := range map[string]struct {
		before string // the true value is "true"
		change func(*testNode, *kv.WriteSet)
		want   bool
	}{
		"true":           {"true", func(*testNode, *kv.WriteSet) {}, true},
		"forged history": {"forged", func(*testNode, *kv.WriteSet) {}, false},
		"other writes": {"true", func(_ *testNode, ws *kv.WriteSet) {
			ws.Maps = append(ws.Maps, kv.MapWrites{Name: "z", Writes: []kv.Write{{Key: []byte("k")}}})
		}, false},
		"fewer writes": {"true", func(_ *testNode, ws *kv.WriteSet) {
			ws.Maps = slices.DeleteFunc(ws.Maps, func(m kv.MapWrites) bool { return m.Name == "public:t" })
		}, false},
		// A former node can respond to a join request, and so make any snapshot the recovered one.
		"other origin":             {"true", func(n *testNode, _ *kv.WriteSet) { n.origin++ }, false},
		"other recovered snapshot": {"true", func(n *testNode, _ *kv.WriteSet) { n.recovered = &[32]byte{1} }, false},
	} {
		t.Run(name, func(t *testing.T) {
			p, n := openService(t)
			n.join(p, nil)
			p.write(put("true"))
			n.write(put(c.before))
			id, ws := trueRekey(p)
			c.change(n, ws)
			taken, err := n.TakeRekey(id, ws)
			if taken != c.want || (err == nil) != c.want || n.hasNewestSecretOf(p) != c.want {
				t.Errorf("got taken %v, %v, want %v", taken, err, c.want)
			}
		})
	}
}

// A former node can give the true Merkle tree with forged tables, under the last secret that it knows.
func TestRekeyNeedsRecordOfSnapshot(t *testing.T) {
	tier.Check(t)
	for name, c := range map[string]struct {
		digest byte // the true one is 1
		later  synod.SeqNo
		want   bool
	}{
		"true snapshot":               {1, 1, true},
		"another digest":              {2, 1, false},
		"entry that records nothing":  {1, 2, false},
		"record after the next rekey": {2, 100, false},
	} {
		for _, way := range []string{"join", "catch-up"} {
			t.Run(name+" in a "+way, func(t *testing.T) {
				p, n := openService(t)
				given := p.snapshot(c.digest, c.later)
				if way == "join" {
					n.join(p, &Snapshot{Proof: given})
				} else {
					n.join(p, nil)
					next, err := n.Continue(p.keysFor(n), 1, given.SeqNo)
					testkit.NoError(t, err)
					next.Install(given)
				}
				p.record(p.snapshot(1, 1))
				p.write(put("x"))
				p.rekey()
				p.commit()
				err := n.follow(p)
				if got := n.hasNewestSecretOf(p); got != c.want || (err == nil) != c.want || (n.Authenticated() == nil) != c.want {
					t.Errorf("got the new secret: %v (%v), proof: %v, want %v", got, err, n.Authenticated(), c.want)
				}
			})
		}
	}
}

func TestRekeyFollowsTheStatementThatNamesTheSnapshot(t *testing.T) {
	tier.Check(t)
	for name, c := range map[string]struct {
		digest byte // the statement names 1
		later  synod.SeqNo
		want   bool
	}{
		"in the place of the evidence": {1, 2, true},
		"before the evidence":          {1, 100, true},
		"after the evidence":           {1, 1, false},
		"another digest":               {2, 100, false},
	} {
		p, n := openService(t)
		n.join(p, &Snapshot{Proof: p.snapshot(c.digest, c.later)})
		p.write(put("x"))
		p.recoverFrom(p.snapshot(1, 0))
		p.rekey()
		p.commit()
		err := n.follow(p)
		if got := n.hasNewestSecretOf(p); got != c.want || (err == nil) != c.want || (n.Authenticated() == nil) != c.want {
			t.Errorf("%s: got the new secret: %v (%v), proof: %v, want %v", name, got, err, n.Authenticated(), c.want)
		}
	}
}

// The host can stop the primary's clock, so that a due rekey does not come.
func TestRetirementIsCompleteOnlyAfterItsRekey(t *testing.T) {
	p, n := openService(t)
	p.node.Claims.Platform = attest.PlatformSNP
	check := func(when string, want bool) {
		t.Helper()
		tx := p.node.Store.Begin()
		defer tx.Release()
		if got := p.RekeysAfter(tx, n.id); got != want {
			t.Errorf("%s: the rekey is still to come: %v, want %v", when, got, want)
		}
	}
	p.write(func(tx *kv.Tx) error {
		return tables.PutJSON(tx, tables.Nodes, []byte(n.id), tables.NodeInfo{Status: tables.NodeRetired, RetiredCommitted: true})
	})
	check("after the node has left", true)
	p.write(p.RekeyIfDue)
	check("after the rekey", false)
}

// A constitution can log the shares that it causes, and may run while its state is replaced.
func TestSharesAreOfTheSecretOfTheirState(t *testing.T) {
	p, _ := openService(t)
	_, first := p.chain.Latest()
	early := p.node.Store.Begin()
	defer early.Release()
	p.write(put("forged"))
	forged := p.node.Store.Begin()
	defer forged.Release()
	p.machine.Undo(early.ReadVersion())
	p.rekey() // at the same seqno

	for name, issue := range map[string]func(*kv.Tx) error{"RefreshShares": p.RefreshShares, "IssueShares": p.IssueShares} {
		if err := issue(forged); !errors.Is(err, kv.ErrConflict) {
			t.Errorf("%s on an undone state: got %v, want a conflict", name, err)
		}
		testkit.NoError(t, issue(early))
		row, _, err := tables.GetJSON[tables.RecoveryShares](early, tables.Shares, tables.UnitKey())
		testkit.NoError(t, err)
		raw, err := secrets.DecryptLabelled(p.decryptionKey, row.EncryptedShares["m"], nil)
		testkit.NoError(t, err)
		share, err := secrets.ParseShare(raw)
		testkit.NoError(t, err)
		got, _, err := secrets.OpenWrapped([]secrets.Share{share}, 1, row.WrappedLatestLedgerSecret)
		testkit.NoError(t, err)
		if !got.Equal(first) {
			t.Errorf("%s on the state before a rekey: got shares of a later secret, want the earlier", name)
		}
	}
}

// Without a label, a true ciphertext would also fit a forged history.
func TestRekeyNeedsALabel(t *testing.T) {
	for name, c := range map[string]struct {
		label func(history []byte) []byte
		want  bool
	}{
		"the usual label": {bytes.Clone, true},
		"that of 0.6.0 while the service has an old node": {func(history []byte) []byte { return append(history, " and old nodes"...) }, true},
		"none": {func([]byte) []byte { return nil }, false},
	} {
		p, n := openService(t)
		n.join(p, nil)
		next := testkit.Must(secrets.NewSecret())
		tx := p.node.Store.Begin()
		tx.Put("public:rules", []byte("key"), []byte("value"))
		label := c.label(p.history(p.next(), tx.WriteSet()))
		testkit.NoError(t, p.broadcast(tx, []secrets.Entry{{Secret: next}}, label))
		taken, err := n.TakeRekey(p.next(), tx.WriteSet())
		tx.Release()
		_, newest := n.chain.Latest()
		if taken != c.want || newest.Equal(next) != c.want || (err == nil) != c.want {
			t.Errorf("%s: got taken %v, %v, want %v", name, taken, err, c.want)
		}
	}
}
