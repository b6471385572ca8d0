package custody

import (
	"errors"
	"slices"
	"testing"
	"time"

	"synod/internal/crypto/merkle"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/sealing"
	"synod/internal/store/secrets"
)

// A leader's first entry is a signature, so a node that cannot sign cannot lead.
func TestUnprovenNodeSignsNothing(t *testing.T) {
	p, n := openService(t)
	old := &testNode{log: p.log}
	p.rekey()
	p.commit()
	testkit.NoError(t, n.Accept(p.keysFor(n), 1, false))
	testkit.NoError(t, n.BeginsFrom(nil))
	for _, c := range []struct {
		ledger *testNode
		want   error
	}{{old, ErrUnproven}, {p, nil}} {
		testkit.NoError(t, n.follow(c.ledger))
		_, signed := n.sign()
		_, root := n.SignRoot(merkle.Children{})
		_, renewed := n.RenewService(time.Now(), 1)
		for name, err := range map[string]error{"Sign": signed, "SignRoot": root, "RenewService": renewed} {
			if !errors.Is(err, c.want) {
				t.Errorf("%s after %d entries: got %v, want %v", name, len(n.log), err, c.want)
			}
		}
		if got := n.keysFor(p) != nil; got != (c.want == nil) {
			t.Errorf("after %d entries: released keys: %v, want %v", len(n.log), got, !got)
		}
	}
}

func TestSnapshotWithoutRecordIsDisproven(t *testing.T) {
	tier.Check(t)
	for digest, forged := range map[byte]bool{1: false, 2: true} {
		p, n := openService(t)
		n.join(p, &Snapshot{Proof: p.snapshot(digest, 1)})
		if proof, end := n.Authenticated(), n.Disproven(n.node.Tree.Last()); proof == nil || end != nil {
			t.Errorf("before the record: got %v and %v, want an unproven node that waits", proof, end)
		}
		p.record(p.snapshot(1, 1))
		p.commit()
		testkit.NoError(t, n.follow(p))
		if proof, end := n.Authenticated(), n.Disproven(n.node.Tree.Last()); (proof != nil) != forged || (end != nil) != forged {
			t.Errorf("after the record: got %v and %v, want errors: %v", proof, end, forged)
		}
	}
}

// The node would tell later nodes what a former node has told it about the recovery.
func TestCatchUpNeedsSameRecovery(t *testing.T) {
	for name, change := range map[string]func(*testNode){
		"origin":             func(n *testNode) { n.origin++ },
		"recovered snapshot": func(n *testNode) { n.recovered = &[32]byte{1} },
		"waits for shares":   func(n *testNode) { n.recovery.Store(&recovery{}) },
	} {
		p, n := openService(t)
		n.join(p, nil)
		change(n)
		if _, err := n.Continue(p.keysFor(n), 1, 100); err == nil {
			t.Errorf("%s: got no error, want one", name)
		}
	}
}

// A former node can respond to a join request with a false secret between true ones. The node would
// pass it on to later nodes, and could not read the entries of that time.
func TestCatchUpKeepsNoSecretOfAnEarlierResponse(t *testing.T) {
	p, n := openService(t)
	p.rekey()
	p.commit()
	forged := p.keysFor(n)
	forged.LedgerSecrets = append(forged.LedgerSecrets, joinSecret{From: 2, RawKey: make([]byte, secrets.Size)})
	testkit.NoError(t, n.Accept(forged, 1, false))
	testkit.NoError(t, n.BeginsFrom(nil))
	p.rekey()
	p.commit()
	loaded := p.snapshot(1, 1)
	c, err := n.Continue(p.keysFor(n), 1, loaded.SeqNo)
	testkit.NoError(t, err)
	c.Install(loaded)
	n.chain.Truncate(0) // no rollback removes a secret that was given
	got, want := n.chain.All(), p.chain.All()
	if !slices.EqualFunc(got, want, func(a, b secrets.Entry) bool { return a.From == b.From && a.Secret.Equal(b.Secret) }) {
		t.Errorf("got %d secrets, want exactly the primary's %d", len(got), len(want))
	}
}

func TestResumeNeedsTagOfSealedSecret(t *testing.T) {
	p, _ := openService(t)
	testkit.NoError(t, p.node.Ledger.Append(1, p.log))
	tx := p.node.Store.Begin()
	defer tx.Release()
	last := tx.ReadVersion()
	leaf, err := p.node.Tree.Leaf(last.SeqNo)
	testkit.NoError(t, err)
	other, err := secrets.NewSecret()
	testkit.NoError(t, err)
	_, own := p.chain.Latest()
	for secret, want := range map[*secrets.Secret]error{own: nil, other: ErrForged} {
		g := &Gate{node: p.node, service: &Service{}, unsealed: &sealing.Service{
			Key: p.serviceKey, Certificate: p.service.PEM(), Secrets: []secrets.Entry{{From: 1, Secret: secret}}, Committed: last, PolicyAt: 1,
		}}
		if err := g.Resume(tx, last, leaf); !errors.Is(err, want) || (g.serviceKey == nil) != (want != nil) {
			t.Errorf("got %v, and the service key: %v, want %v", err, g.serviceKey != nil, want)
		}
	}
}
