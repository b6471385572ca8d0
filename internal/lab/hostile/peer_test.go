package hostile

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"synod"
	"synod/client"
	"synod/internal/consensus"
	"synod/internal/consensus/peer"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// cutOff returns the newest node that has joined a service whose key the host has, with the ledger
// of that service. No peer reaches it from now on.
func (w *world) cutOff(fits func(*process) bool) (*process, book) {
	p := w.newest(func(p *process) bool {
		return !isFirst(p) && fits(p) && p.log.has("Node has now joined") && w.host.keyOf(p.ServiceCertificate()) != nil
	})
	if p == nil {
		return nil, nil
	}
	b, err := w.ledgerOf(p.primary)
	if err != nil {
		return nil, nil
	}
	p.fed = true
	p.peers.route("")
	p.primary.peers.route("")
	return p, b
}

// lead sends a leader's messages to a node until done is true. clients is the sender's address for clients.
func (w *world) lead(p *process, f *forger, clients string, done func() bool, messages func() []*pb.Message) error {
	cert, service := f.courier(), testkit.Must(identity.ParseCertPEM([]byte(p.ServiceCertificate())))
	links := peer.New(peer.Config{
		Self: w.courier.id, Logger: slog.New(slog.DiscardHandler), Message: func(synod.NodeID, []byte) {},
		Certificate: func() *tls.Certificate { return &cert },
		Service:     func() []*x509.Certificate { return []*x509.Certificate{service} },
		Peer:        func(synod.NodeID) (string, bool) { return p.peerAddress, true },
		Addresses:   func() (string, string) { return w.courier.row.NodeToNodeInterface.PublishedAddress, clients },
	})
	defer links.Close()
	listens := func() bool {
		return p.Replica().LeaderOverdue() || p.Replica().Role().Leader == testkit.Must(consensus.RaftID(w.courier.id))
	}
	if err := p.waits(4*w.waitLimit, listens); err != nil { // until then it listens to no unknown node
		return err
	}
	return p.waits(2*w.waitLimit, func() bool {
		if done() {
			return true
		}
		for _, m := range messages() {
			m.From, m.To = new(testkit.Must(consensus.RaftID(w.courier.id))), new(testkit.Must(consensus.RaftID(p.id)))
			var proof []byte // of all secrets that the host knows; see docs/reference/formats/peer.md
			for _, secret := range w.host.secrets {
				proof = secret.PeerProof(proof, m.GetFrom(), p.id)
			}
			links.Send(p.id, protowire.AppendBytes(protowire.AppendTag(testkit.Must(proto.Marshal(m)), 1000, protowire.BytesType), proof))
		}
		return false
	})
}

// feed sends each stalled node the true ledger as far as the host can read it, with a forged end.
type feed struct {
	Edits edits
	Lead  bool // the node becomes the only voter
	Rekey bool // the last entry has the true ciphertexts of the next secret
}

func (m feed) play(w *world) {
	for {
		p, b := w.cutOff(func(p *process) bool { return p.stalled && !p.fed })
		if p == nil {
			return
		}
		m.send(w, p, b)
	}
}

func (m feed) send(w *world, p *process, b book) {
	const forgedEntries = 5
	end, after := len(w.host.readable(b)), p.Replica().Committed()
	if end <= forgedEntries || b[end-forgedEntries].TxID.SeqNo <= after.SeqNo {
		return
	}
	past := p.primary.from.genuine
	grafted := p.early && len(past) > 0 && len(past) == len(p.primary.from.ledger) && end > len(past)
	var f *forger
	if grafted {
		f = w.graft(past, b, p.ServiceCertificate())
	} else {
		f = w.newForger(b, end-forgedEntries, p.ServiceCertificate())
	}
	f.write([32]byte{}, f.edit(m.Edits))
	// Earlier entries have the configuration of another service, and a node panics at a change that does not fit.
	if m.Lead = m.Lead && f.ledger.last().TxID.SeqNo > b.origin(); m.Lead {
		f.makeOnlyVoter(p.id)
	}
	f.fill(end - 2)
	f.sign()
	signed := f.ledger.last().TxID
	f.write([32]byte{}, func(tx *kv.Tx) {
		tx.Put("public:filler", []byte("k"), []byte("v"))
		if row, ok := b[:end].state().Begin().Get(tables.EncryptedLedgerSecrets, tables.UnitKey()); ok && m.Rekey && !grafted {
			tx.Put(tables.EncryptedLedgerSecrets, tables.UnitKey(), row)
		}
	})
	committed := func() synod.SeqNo { return p.Replica().Committed().SeqNo }
	entries := []*pb.Message{f.appends(after, signed.SeqNo, f.ledger.last().TxID.View)}
	err := w.lead(p, f, "", func() bool { return committed() >= signed.SeqNo }, func() []*pb.Message { return entries })
	if !w.succeeds("a node commits forged entries", err) || !m.Lead {
		return
	}
	err = p.waits(3*w.waitLimit, func() bool { return committed() > signed.SeqNo })
	if w.succeeds("a node leads on forged entries", err) && grafted {
		w.succeeds("a node combines shares on another past", w.with(p, func(ctx context.Context, c *client.Client) error {
			_, err := client.NewMember(c, w.operator.signer).SubmitShare(ctx, testkit.Must(secrets.NewWrappingKeyOn(false, "", 2, 3)).Shares[2].Bytes())
			return errors.Join(err, w.settle(p))
		}))
	}
}

// graft puts the true ledger in place of the forged one that a service has recovered. It repeats that
// service's transactions, with the submitted shares, until the end of its recovery.
func (w *world) graft(past, b book, cert string) *forger {
	f := w.newForger(slices.Concat(past, b[len(past):]), len(past), cert)
	for _, e := range b[len(past):] {
		switch ws := writesOf(e); {
		case slices.ContainsFunc(ws.Maps, func(m kv.MapWrites) bool { return m.Name == tables.EncryptedLedgerSecrets }):
			return f
		case e.IsSignature():
			f.sign()
		case len(ws.Maps) > 0:
			f.write([32]byte{}, func(tx *kv.Tx) { tx.Apply(ws) })
		}
	}
	return f
}

// origin returns the first transaction of the ledger's last service.
func (b book) origin() synod.SeqNo {
	return unitRow[tables.ServiceInfo](b.state().Begin(), tables.Service).CurrentServiceCreateTxID.SeqNo
}

// appends returns raft's message with the entries after a transaction.
func (f *forger) appends(after synod.TxID, commit synod.SeqNo, view synod.View) *pb.Message {
	m := &pb.Message{
		Type: pb.MsgApp.Enum(), Term: new(uint64(view)),
		Index: new(uint64(after.SeqNo)), LogTerm: new(uint64(after.View)), Commit: new(uint64(commit)),
	}
	first := f.genuine.origin()
	for _, e := range f.ledger[after.SeqNo:] {
		kind := pb.EntryNormal
		if e.TxID.SeqNo >= first && kv.DomainStartsWith(e.PublicMaps, tables.Raft) {
			kind = pb.EntryConfChangeV2
		}
		m.Entries = append(m.Entries, &pb.Entry{Type: &kind, Term: new(uint64(e.TxID.View)), Index: new(uint64(e.TxID.SeqNo)), Data: e.Raw})
	}
	return m
}

// makeOnlyVoter adds two changes of raft's configuration: a node becomes a voter, and another leaves.
func (f *forger) makeOnlyVoter(id synod.NodeID) {
	row, conf := raftOf(f.store.Begin())
	name, former := testkit.Must(consensus.RaftID(id)), conf.Voters[0]
	if len(conf.Voters) != 1 || len(conf.VotersOutgoing) != 0 || former == name {
		return
	}
	row.Nodes[id], conf.Learners = name, slices.DeleteFunc(conf.Learners, func(n uint64) bool { return n == name })
	for _, step := range []struct {
		change *pb.ConfChangeSingle
		voters []uint64
	}{
		{&pb.ConfChangeSingle{Type: pb.ConfChangeAddNode.Enum(), NodeId: &name}, []uint64{min(name, former), max(name, former)}},
		{&pb.ConfChangeSingle{Type: pb.ConfChangeRemoveNode.Enum(), NodeId: &former}, []uint64{name}},
	} {
		conf.Voters, conf.AutoLeave = step.voters, new(false)
		row.ConfChange, row.ConfState = testkit.Must(proto.Marshal(&pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{step.change}})), testkit.Must(proto.Marshal(conf))
		f.write([32]byte{}, func(tx *kv.Tx) { check(tables.PutJSON(tx, tables.Raft, tables.UnitKey(), row)) })
	}
}

// offer has a node catch up from a forged snapshot, with all secrets that the host knows.
type offer struct{ Edits edits }

func (m offer) play(w *world) {
	p, b := w.cutOff(func(p *process) bool { return !p.fed && !p.Replica().Role().Leading })
	if p == nil {
		return
	}
	w.offerSnapshot(p, b, w.addRelay(), func(f *forger) file { return f.snapshot(m.Edits) })
}

// offerSnapshot reports whether the node has resumed from a snapshot that follows the ledger b. It fetches that from source.
func (w *world) offerSnapshot(p *process, b book, source *relay, snapshot func(*forger) file) bool {
	f := w.newForger(b, len(b), p.ServiceCertificate())
	f.fill(len(b) + 8) // beyond what the node may have
	f.sign()
	at := f.ledger.last().TxID
	var given [][]any
	for i, e := range f.ledger {
		if s := w.host.secretOf(e); s != nil && (i == 0 || s != w.host.secretOf(f.ledger[i-1])) {
			given = append(given, []any{e.TxID.SeqNo, object{"raw_key": bytesOf(s)}})
		}
	}
	forged, keys := snapshot(f), object{"ledger_secrets": given}
	if b.origin() > 1 && p.primary.guest != nil {
		keys["synod_recovered_snapshot"] = make([]byte, 32) // none
	}
	response := testkit.Must(json.Marshal(object{"node_status": tables.NodeTrusted, "synod": object{"origin": b.origin()}, "network_info": keys}))
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(out http.ResponseWriter, in *http.Request) {
		if in.URL.Path == "/node/join" {
			_, _ = out.Write(response)
			return
		}
		out.Header().Set("x-ms-ccf-snapshot-name", forged.name)
		http.ServeContent(out, in, "", time.Time{}, bytes.NewReader(forged.content))
	}))
	server.TLS, server.Config.ErrorLog = &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{f.courier()}}, log.New(&syncBuffer{}, "", 0)
	server.StartTLS()
	defer server.Close()
	source.route(server.Listener.Addr().String())
	defer source.route("")

	view, last := max(at.View, p.Replica().Role().View)+1, f.ledger.last().TxID.SeqNo
	term, record := new(uint64(view)), f.appends(at, last, view)
	resumed := func() bool { return p.Replica().Committed().SeqNo >= last }
	err := w.lead(p, f, source.address(), func() bool { return resumed() || p.log.has("failed to resume from snapshot") }, func() []*pb.Message {
		if p.Replica().Committed().SeqNo >= at.SeqNo {
			return []*pb.Message{record}
		}
		return []*pb.Message{
			{Type: pb.MsgHeartbeat.Enum(), Term: term},
			{Type: pb.MsgSnap.Enum(), Term: term, Snapshot: &pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: new(uint64(at.SeqNo)), Term: term}}},
		}
	})
	if w.succeeds("a node considers a forged snapshot", err) && resumed() {
		return w.succeeds("a node resumes from a forged snapshot", nil)
	}
	return false
}
