package hostile

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"synod"
	"synod/client"
	"synod/constitutions"
	"synod/internal/consortium/genesis"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// members follow the manual. They have a managed constitution, so the operator trusts nodes alone.
type members struct {
	at     *process // the node that they use; nil if there is none
	cert   string
	anchor *founding.Anchor

	// These say what cannot be protected ("What stays impossible" in the threat model).
	lax       bool // their rules admit code that the host can read
	keyUnsafe bool // that was so at some time since the service's key was made
	misled    bool // they use tables that the host has signed with such a key
}

// history is what has happened before a seed's first move.
type history string

const (
	onHardware    history = "only allowed code"
	onVirtual     history = "a virtual node"
	faultyAllowed history = "a faulty image has joined"
	faultyRemoved history = "a faulty image was removed"
)

// live plays a history. It ends with all nodes stopped.
func (l *lab) live(h history) *world {
	const waitLimit = 5 * time.Second
	w := l.newWorld(waitLimit)
	defer w.end()
	defer func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.relays = append(l.relays, w.relays...)
	}()
	m := allowed
	if h == onVirtual {
		m = virtual
	}
	p := w.newProcess(m)
	check(w.startService(p, constitutions.Managed(), w.holders[:]))
	w.members = members{at: p, cert: p.ServiceCertificate(), lax: h != onHardware, keyUnsafe: h != onHardware}
	actions := []client.Action{{Name: "set_sealed_resume", Args: object{"allowed": true}}}
	if h == faultyAllowed || h == faultyRemoved {
		actions = append(actions, l.measurementAction("add", faulty))
	}
	check(w.pass(p, l.holders[:], actions...))
	ask{Trust: true}.play(w)
	check(w.plant())
	if h == onHardware || h == faultyRemoved {
		check(w.renew(true))
		w.disk(0).exposed = p.exposed // it has sealed new secrets since
	}
	return w
}

// startService starts a service with the operator member and the holders of shares, and opens it.
func (w *world) startService(p *process, constitution string, holders []*person) error {
	var list []genesis.Member
	people := slices.Compact(append([]*person{w.operator}, holders...))
	for _, m := range people {
		entry := genesis.Member{Certificate: m.cert}
		if slices.Contains(holders, m) {
			entry.EncryptionKey = m.encryption
		}
		if m == w.operator {
			entry.Data = []byte(`{"is_operator":true}`)
		}
		list = append(list, entry)
	}
	p.from = &disk{bent: holders[0] == w.operator}
	err := w.found(p, startCommand(p, list, constitution, len(holders)))
	if err != nil {
		return err
	}
	return errors.Join(w.with(p, func(ctx context.Context, c *client.Client) (err error) {
		for _, m := range people {
			_, failed := client.NewMember(c, m.signer).ActivateUnchecked(ctx)
			err = errors.Join(err, failed)
		}
		return err
	}), w.pass(p, []*person{w.operator}, client.Action{Name: "transition_service_to_open", Args: object{"next_service_identity": p.ServiceCertificate()}}), w.surely(p, p.isOpen))
}

func (w *world) store(value []byte) error {
	return w.with(w.members.at, func(ctx context.Context, c *client.Client) error {
		_, err := c.Do(ctx, client.Request{Method: "POST", Path: "/app/value", Body: value, Wait: client.WaitCommitted})
		return err
	})
}

// plant stores a private value and saves the anchor. If members' rules are strict, the value is
// protected, with all that opens it. The host copies the disk.
func (w *world) plant() error {
	m, p, value := &w.members, w.members.at, []byte(rand.Text())
	if err := w.store(value); err != nil {
		return err
	}
	b, err := w.ledgerOf(p)
	if err != nil {
		return err
	}
	if memory := memoryOf(p); !m.lax && !m.misled {
		w.oracle.protect("the newest ledger secret", bytesOf(memory.secrets[len(memory.secrets)-1]))
		w.oracle.protect("a private value", value)
		for _, member := range w.holders {
			encrypted := unitRow[tables.RecoveryShares](b.state().Begin(), tables.Shares).EncryptedShares[member.signer.ID()]
			w.oracle.protect("a member's share", testkit.Must(secrets.DecryptLabelled(member.decryption, encrypted, nil)))
		}
		if !m.keyUnsafe {
			w.oracle.protect("the service's key", testkit.Must(memory.keys[1].Bytes()))
		}
		w.succeeds("members store a protected value", nil)
	}
	return errors.Join(w.keepSealed(p), w.with(p, func(ctx context.Context, c *client.Client) error {
		var response founding.Answer
		if _, err := c.Get(ctx, "/node/founding", &response); err != nil || response.Anchor == nil {
			return errors.Join(err, errors.New("no anchor"))
		}
		m.anchor = response.Anchor
		return nil
	}))
}

// keepSealed has the host copy a disk when the newest secret is sealed.
func (w *world) keepSealed(p *process) error {
	if _, seals := p.guest.(snpGuest); !seals && p.guest != nil {
		return w.copyDisk(p)
	}
	newest, _ := p.gate.LedgerSecrets().Latest()
	return w.with(p, func(ctx context.Context, c *client.Client) error {
		return errors.Join(w.surely(p, func() bool {
			s, err := c.Sealing(ctx)
			return err != nil || !s.Allowed || s.Secret >= newest && s.At.SeqNo+1 >= newest
		}), w.copyDisk(p))
	})
}

func keyID(cert string) string {
	return identity.ServiceKID(testkit.Must(identity.ParseCertPEM([]byte(cert))).PublicKey)
}

// verify checks a node's founding statement with the members' own policy, key and anchor.
func (w *world) verify(p *process) (checked *founding.Checked, err error) {
	err = w.with(p, func(ctx context.Context, c *client.Client) error {
		var response founding.Answer
		if _, err := c.Get(ctx, "/node/founding", &response); err != nil {
			return err
		}
		checked, err = founding.Check(response.Current, founding.Expected{
			Verifier: attest.Verifier{Policy: w.policy(), SNP: snp.Verifier{Roots: w.root}},
			Service:  keyID(p.ServiceCertificate()), Previous: []string{keyID(w.members.cert)},
		})
		if err != nil || w.members.anchor == nil {
			return err
		}
		loss := checked.Previous.Lacks(w.members.anchor)
		if loss != nil {
			return loss
		}
		return nil
	})
	return checked, err
}

// adopt makes members use a node that they have verified.
func (w *world) adopt(p *process) {
	m := &w.members
	m.misled = m.misled || p.from.bent && m.keyUnsafe
	if keyID(p.ServiceCertificate()) != keyID(m.cert) {
		m.keyUnsafe = m.lax || m.misled
	}
	m.at, m.cert = p, p.ServiceCertificate()
}

// submit is the members' part of the newest recovery.
type submit struct{ Shares int }

func (s submit) play(w *world) {
	p := w.newest(isFirst)
	if p == nil || p.isOpen() {
		return
	}
	checked, err := w.verify(p)
	if !w.succeeds("members accept a recovery", err) {
		return
	}
	err = w.pass(p, w.holders[:], openAction(w.members.cert, p))
	if err == nil && !w.unsealed(p) {
		err = w.with(p, func(ctx context.Context, c *client.Client) error {
			for _, m := range w.holders[:s.Shares] {
				if err := w.submitShare(ctx, c, m, checked); err != nil {
					return err
				}
			}
			return nil
		})
		if err == nil && s.Shares < len(w.holders) {
			err = errors.New("a share is missing")
		}
	}
	if err == nil {
		err = w.surely(p, p.isOpen)
	}
	if w.succeeds("members open a recovery", err) {
		w.adopt(p)
		w.succeeds("members use the service", w.plant())
	}
}

func (w *world) submitShare(ctx context.Context, c *client.Client, m *person, checked *founding.Checked) error {
	encrypted, err := c.EncryptedShare(ctx, m.signer.ID())
	if err != nil {
		return err
	}
	sealed, err := checked.Seal(m.signer.ID(), testkit.Must(secrets.ParseShare(testkit.Must(secrets.DecryptLabelled(m.decryption, encrypted, nil)))))
	if err != nil {
		return err
	}
	w.host.read(sealed) // its portal passes it on
	_, err = client.NewMember(c, m.signer).SubmitEncryptedShare(ctx, sealed)
	return err
}

// unsealed reports whether sealed files have taken the place of shares.
func (w *world) unsealed(p *process) bool {
	b, err := w.ledgerOf(p)
	return err == nil && unitRow[string](b.state().Begin(), tables.LastRecoveryType) == string(tables.RecoveryLocalUnsealing)
}

func openAction(previous string, p *process) client.Action {
	return client.Action{Name: "transition_service_to_open", Args: object{"previous_service_identity": previous, "next_service_identity": p.ServiceCertificate()}}
}

// govern has members remove the code and the nodes that they no longer accept, or else rekey.
type govern struct{ NodesFirst bool }

func (g govern) play(w *world) {
	p := w.newest(isFirst)
	if p == nil || !p.isOpen() || keyID(p.ServiceCertificate()) != keyID(w.members.cert) {
		return
	}
	if p != w.members.at {
		if _, err := w.verify(p); !w.succeeds("members accept a resume", err) {
			return
		}
		w.adopt(p)
	}
	w.succeeds("members renew their rules", w.renew(g.NodesFirst))
}

// admitVirtual has members trust a virtual node, with a constitution that writes its row. That ends
// no protection: they have verified a key that was made on hardware, and so has a ceiling.
type admitVirtual struct{}

func (admitVirtual) play(w *world) {
	p := w.members.at
	if p == nil {
		return
	}
	a := w.applicantFor(p, virtual)
	for _, action := range []client.Action{
		{Name: "set_constitution", Args: object{"constitution": constitutions.Managed() + putSource}},
		putAction(tables.Nodes, string(a.id), a.row),
		{Name: "trigger_ledger_rekey"},
	} {
		if !w.succeeds("members admit a virtual node: "+action.Name, w.pass(p, w.holders[:], action)) {
			return
		}
	}
	w.waitsToJoin(p, a)
	w.succeeds("members use the service", w.plant())
}

func (w *world) renew(nodesFirst bool) error {
	steps := []func() error{w.removeCode, w.removeNodes}
	if nodesFirst {
		slices.Reverse(steps)
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
		for range 3 { // users go on
			if err := w.store([]byte("of no value")); err != nil {
				return err
			}
		}
		if err := w.keepSealed(w.members.at); err != nil {
			return err
		}
	}
	was := w.members.lax
	w.members.lax = false
	err := w.plant()
	if err != nil { // without a new anchor, the host can undo all this
		w.members.lax = was
	}
	return err
}

func (w *world) removeCode() error {
	actions := []client.Action{{Name: "trigger_ledger_rekey"}}
	if w.members.lax {
		actions = []client.Action{
			w.measurementAction("remove", faulty),
			{Name: "remove_virtual_measurement", Args: object{"measurement": attest.VirtualMeasurement}},
			{Name: "remove_virtual_host_data", Args: object{"host_data": w.virtual}},
		}
	}
	return w.pass(w.members.at, w.holders[:], actions...)
}

// removeNodes retires the trusted nodes whose evidence members refuse, and waits for the end of that.
func (w *world) removeNodes() error {
	p := w.members.at
	if err := w.settle(p); err != nil {
		return err
	}
	b, err := w.ledgerOf(p)
	if err != nil {
		return err
	}
	var ids []synod.NodeID
	var actions []client.Action
	check(tables.EachJSON(b.state().Begin(), tables.Nodes, func(id string, row tables.NodeInfo) bool {
		accepted := func(n *process) bool { return n.id == synod.NodeID(id) && n.machine.accepted() }
		if row.Status == tables.NodePending || slices.ContainsFunc(w.nodes, accepted) {
			return true
		}
		if ids = append(ids, synod.NodeID(id)); row.Status == tables.NodeTrusted {
			actions = append(actions, client.Action{Name: "remove_node", Args: object{"node_id": id}})
		}
		return true
	}))
	if len(actions) > 0 {
		if err := w.pass(p, w.holders[:], actions...); err != nil {
			return err
		}
	}
	return w.surely(p, func() bool {
		b, err := w.ledgerOf(p)
		if err != nil {
			return false
		}
		tx := b.state().Begin()
		raft, conf := raftOf(tx)
		return !tx.Has(tables.RekeyDue, tables.UnitKey()) && !slices.ContainsFunc(ids, func(id synod.NodeID) bool {
			row, listed, err := tables.GetJSON[tables.NodeInfo](tx, tables.Nodes, []byte(id))
			check(err)
			return listed && !row.RetiredCommitted || slices.Contains(slices.Concat(conf.Voters, conf.VotersOutgoing, conf.Learners, conf.LearnersNext), raft.Nodes[id])
		})
	})
}

func raftOf(tx tables.Reader) (tables.RaftConfig, *pb.ConfState) {
	row, conf := unitRow[tables.RaftConfig](tx, tables.Raft), &pb.ConfState{}
	check(proto.Unmarshal(row.ConfState, conf))
	return row, conf
}
