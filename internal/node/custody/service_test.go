package custody

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"log/slog"
	"testing"
	"time"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// testNode is a gate with the machine that it guards. The tests take the place of consensus.
type testNode struct {
	*Gate
	t       *testing.T
	machine *apply.Machine
	log     [][]byte // the entries from 1 on
}

func newTestNode(t *testing.T) *testNode {
	t.Helper()
	g, err := New(identity.Secp256r1, &Service{}, preparedkeys.Of(t).Next)
	testkit.NoError(t, err)
	log, err := ledger.Open(ledger.Config{Dir: t.TempDir(), Log: slog.New(slog.DiscardHandler)})
	testkit.NoError(t, err)
	t.Cleanup(func() { _ = log.Close() })
	g.Attach(Node{Store: kv.New(), Tree: tree.NewTree(), Ledger: log})
	m := apply.New(g.node.Store, g.node.Tree, g.chain, 1<<30)
	m.OnReceive, m.Amend = g.OnReceive, g.Amend
	m.OnSecrets = func(id synod.TxID, ws *kv.WriteSet) error {
		_, err := g.TakeRekey(id, ws)
		return err
	}
	return &testNode{Gate: g, t: t, machine: m}
}

// openService returns the primary of an open service, and a trusted node that has not joined yet.
// The member's encryption key is the primary's.
func openService(t *testing.T) (primary, other *testNode) {
	t.Helper()
	p, other := newTestNode(t), newTestNode(t)
	testkit.NoError(t, p.NewServiceKey(identity.SelfSignedRequest{Subject: "CN=service", NotBefore: time.Now(), Days: 1}))
	testkit.NoError(t, p.Found(1))
	p.write(func(tx *kv.Tx) error {
		tx.Put(tables.MemberEncryptionKeys, []byte("m"), []byte(p.encryptionKey))
		return errors.Join(
			tables.PutJSON(tx, tables.Service, tables.UnitKey(), tables.ServiceInfo{Cert: p.service.PEM(), Status: tables.ServiceOpen}),
			tables.PutJSON(tx, tables.ServiceConfiguration, tables.UnitKey(), tables.ServiceConfig{RecoveryThreshold: 1}),
			tables.PutJSON(tx, tables.SealedResume, tables.UnitKey(), tables.SealedResumePolicy{Allowed: true}),
			tables.PutJSON(tx, tables.Members, []byte("m"), tables.MemberInfo{Status: tables.MemberActive}),
			tables.PutJSON(tx, tables.Nodes, []byte(p.id), tables.NodeInfo{Status: tables.NodeTrusted, EncryptionPubKey: p.EncryptionKey()}),
			tables.PutJSON(tx, tables.Nodes, []byte(other.id), tables.NodeInfo{Status: tables.NodeTrusted, EncryptionPubKey: other.EncryptionKey()}),
		)
	})
	p.write(p.IssueShares)
	p.commit()
	return p, other
}

func (n *testNode) next() synod.TxID { return synod.TxID{View: 2, SeqNo: n.node.Tree.Last() + 1} }

// write orders a transaction.
func (n *testNode) write(f func(*kv.Tx) error) {
	n.t.Helper()
	tx := n.node.Store.Begin()
	defer tx.Release()
	testkit.NoError(n.t, f(tx))
	entry, err := n.machine.Order(apply.Prepare(tx, [32]byte{}), n.next())
	testkit.NoError(n.t, err)
	n.log = append(n.log, entry)
}

func put(value string) func(*kv.Tx) error {
	return func(tx *kv.Tx) error {
		tx.Put("public:t", []byte("k"), []byte(value))
		return nil
	}
}

func (n *testNode) rekey() {
	n.t.Helper()
	n.write(func(tx *kv.Tx) error { return errors.Join(put("rekey")(tx), n.RequestRekey(tx)) })
}

func (n *testNode) sign() (*tree.Signature, error) {
	leaves, err := n.node.Tree.Serialise(n.node.Tree.Last())
	testkit.NoError(n.t, err)
	return n.Sign(Signing{NodeCert: func() string { return "" }}, n.next(), n.node.Tree.Root(), leaves)
}

// commit orders and commits a signature.
func (n *testNode) commit() {
	n.t.Helper()
	sig, err := n.sign()
	testkit.NoError(n.t, err)
	entry, err := n.machine.OrderSignature(sig.WriteSet, sig.TxID)
	testkit.NoError(n.t, err)
	n.log = append(n.log, entry)
	n.machine.Commit(sig.TxID.SeqNo)
}

// keysFor returns the response to a node's join request.
func (n *testNode) keysFor(other *testNode) *Keys {
	n.t.Helper()
	tx := n.node.Store.BeginCompacted()
	defer tx.Release()
	keys, err := n.Release(tx, other.id)
	testkit.NoError(n.t, err)
	return keys
}

// join takes the keys, and the entries that another node has now. If s is set, the gate takes the
// state after them for that of a snapshot.
func (n *testNode) join(from *testNode, s *Snapshot) {
	n.t.Helper()
	testkit.NoError(n.t, n.Accept(from.keysFor(n), 1, false))
	testkit.NoError(n.t, n.BeginsFrom(nil))
	testkit.NoError(n.t, n.follow(from))
	testkit.NoError(n.t, n.BeginsFrom(s))
}

// follow receives the entries that this node lacks. It commits only at the end, as after one large append.
func (n *testNode) follow(from *testNode) error {
	var signed synod.SeqNo
	for _, entry := range from.log[len(n.log):] {
		rec, err := n.machine.Receive(entry)
		if err != nil {
			return err
		}
		n.log = append(n.log, entry)
		n.machine.Install(rec.ID, rec.WriteSet)
		if rec.Signature != nil {
			signed = rec.ID.SeqNo
		}
	}
	if signed > 0 {
		n.machine.Commit(signed)
	}
	return nil
}

// snapshot describes a snapshot of the newest state, whose receipt names the entry that many later.
func (n *testNode) snapshot(digest byte, later synod.SeqNo) snapshot.Proof {
	at := n.node.Tree.Last()
	return snapshot.Proof{Entry: snapshot.Entry{SeqNo: at, Digest: [32]byte{digest}}, Evidence: synod.TxID{View: 2, SeqNo: at + later}}
}

func (n *testNode) record(p snapshot.Proof) {
	n.t.Helper()
	ws, err := p.Record()
	testkit.NoError(n.t, err)
	n.write(func(tx *kv.Tx) error { tx.Apply(ws); return nil })
}

// recoverFrom writes the founding statement of a recovery from a snapshot.
func (n *testNode) recoverFrom(p snapshot.Proof) {
	n.t.Helper()
	previous := &founding.Previous{Last: n.node.Store.Tip(), Snapshot: hex.EncodeToString(p.Digest[:])}
	text := testkit.Must(json.Marshal(founding.Statement{Version: founding.Version, Kind: founding.Recovery, Previous: previous}))
	key := founding.RowKey(n.next().SeqNo)
	n.write(func(tx *kv.Tx) error {
		return tables.PutJSON(tx, tables.Foundings, key, tables.Founding{Statement: text})
	})
}

func (n *testNode) hasNewestSecretOf(other *testNode) bool {
	_, own := n.chain.Latest()
	_, theirs := other.chain.Latest()
	return own.Equal(theirs)
}
