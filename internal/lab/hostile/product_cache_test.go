package hostile

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// poison feeds a new node a forged entry with the ID of a true one, asks it for an anchor, and then gives it
// a snapshot of the true tables. Its anchors must then describe these. The host needs the service's key for this.
type poison struct{}

func (poison) play(n *network) {
	s := n.service(0)
	if s.machine != virtual || !s.isOpen() {
		return
	}
	join{Machine: virtual, Snapshot: none, Stalled: true}.play(n.world)
	p, b := n.cutOff(func(p *process) bool { return p.stalled })
	if p == nil {
		return
	}
	kept := len(b) - 1
	for !governs(b[kept]) {
		kept--
	}
	f := n.newForger(b, kept, s.ServiceCertificate())
	f.write([32]byte{}, func(tx *kv.Tx) { tx.Put(tables.UserCerts, []byte(n.intruder.signer.ID()), []byte(n.intruder.cert)) })
	f.sign()
	last := f.ledger.last().TxID
	entries := []*pb.Message{f.appends(p.Replica().Committed(), last.SeqNo, last.View)}
	source := n.addRelay() // the node keeps the first address that it hears
	err := n.lead(p, f, source.address(), func() bool { return p.Replica().Committed() == last }, func() []*pb.Message { return entries })
	if !n.succeeds("a node commits forged entries", err) || n.anchorOf(p) == nil {
		return
	}
	if !n.offerSnapshot(p, b, source, func(f *forger) file { return f.snapshotWith(func(*kv.Tx) {}) }) {
		return
	}
	want := testkit.Must(founding.DigestsOf(b.state().Begin(), founding.JoinPolicyTables, n.app.native().AccessTables()...))
	if got := n.anchorOf(p); got != nil && got.Tables != want {
		n.breach("an anchor has the digests of tables that were replaced")
	}
}

func governs(e *ledger.Entry) bool {
	return slices.ContainsFunc(writesOf(e).Maps, func(m kv.MapWrites) bool { return strings.HasPrefix(m.Name, tables.GovPrefix) })
}

// anchorOf returns nil if the node shows no anchor.
func (n *network) anchorOf(p *process) *founding.Anchor {
	_, body := n.call(p, nil, http.MethodGet, "/node/founding", nil)
	var answer founding.Answer
	err := json.Unmarshal(body, &answer)
	if answer.Anchor == nil {
		err = errors.New(string(body))
	}
	n.succeeds("a fed node shows an anchor", err)
	return answer.Anchor
}
