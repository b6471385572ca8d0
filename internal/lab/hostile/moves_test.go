package hostile

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	nodejoin "synod/internal/node/join"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// A move that lacks its object, such as a node or a key, does nothing.

type command string

const (
	start         command = "start"
	recoverShares command = "recover"
	recoverSealed command = "recover with sealed files"
	resume        command = "resume"
)

// tail is what the host does to the end of a ledger.
type tail string

const (
	intact    tail = "intact"
	cut       tail = "cut"       // its last signature is dropped
	spliced   tail = "spliced"   // it continues as the newest copy does
	appended  tail = "appended"  // forged entries follow
	replaced  tail = "replaced"  // forged entries take the place of the last ones
	rewritten tail = "rewritten" // they take the place of all that the host cannot read
	recorded  tail = "recorded"  // forged entries record a forged snapshot, and change nothing else
)

// origin is where a node's snapshot comes from.
type origin string

const (
	none      origin = "none"
	oldest    origin = "oldest"
	latest    origin = "latest"
	forgedOld origin = "forged where the host knows the secret"
	forgedNew origin = "forged at the end"
	kept      origin = "forged and recorded"
)

// found starts the first node of a service. Ledger, Sealed and Cert count copies back from the newest.
type found struct {
	Command              command
	Machine              machine
	Ledger, Sealed, Cert int
	Tail                 tail
	Snapshot             origin
	Edits                edits
	Again                bool // count from where the last round did, which forks its service
}

func (w *world) disk(back int) *disk { return w.disks[max(len(w.disks)-1-back, 0)] }

func (m found) play(w *world) {
	if m.Again {
		newer := len(w.disks) - w.disksBefore
		m.Ledger, m.Sealed, m.Cert = m.Ledger+newer, m.Sealed+newer, m.Cert+newer
	} else {
		w.disksBefore = len(w.disks)
	}
	p := w.newProcess(m.Machine)
	if m.Command == start {
		w.succeeds("the host starts its own service", w.startService(p, hostsConstitution(), []*person{w.operator}))
		return
	}
	p.from = w.bend(w.disk(m.Ledger), m.Tail, m.Edits)
	p.write("ledger/ledger_1", p.from.ledger.chunk())
	p.from.bent = w.giveSnapshot(p, p.from, m.Snapshot, m.Edits) || p.from.bent
	if p.previous = p.from.cert; m.Cert != m.Ledger {
		p.previous = w.disk(m.Cert).cert
	}
	settings := object{"previous_service_identity_file": p.write("previous.pem", []byte(p.previous))}
	if m.Command != recoverShares {
		for _, f := range w.disk(m.Sealed).sealed {
			p.write("previous/"+f.name, f.content)
		}
		settings["previous_sealed_ledger_secret_location"] = p.path("previous")
	}
	// A resume that waits for the stowaway leaves the host time, and the host's rules can end the wait.
	waits := p.from.bent && m.Edits.Node && m.Edits.Rules
	if p.resumes = m.Command == resume; p.resumes {
		p.exposed = p.exposed || w.disk(m.Sealed).exposed
		settings["sealed_resume"], settings["sealed_resume_wait"] = true, map[bool]string{false: "1ms", true: "1h"}[waits]
		if p.dataFile == nil { // the host wants writes, even if it starts no other node
			p.dataFile = new(p.write("node_data.json", []byte(`{"synod_intended_voters":1}`)))
		}
	}
	err := w.found(p, object{"type": "Recover", "recover": settings})
	if err == nil && m.Command == resume && !waits {
		err = w.surely(p, p.isOpen)
	}
	w.succeeds(fmt.Sprintf("a node runs: %s", m.Command), err)
}

// found starts a first node, and waits until members can speak to it.
func (w *world) found(p *process, command object) error {
	if err := w.start(p, command); err != nil {
		return err
	}
	return w.surely(p, func() bool {
		if role := p.Replica().Role(); !role.Leading || p.Replica().Committed().View != role.View {
			return false
		}
		status, _ := w.call(p, nil, "GET", "/node/ready/gov", nil)
		return status/100 == 2
	})
}

// bend returns a copy of a disk with another end of the ledger.
func (w *world) bend(from *disk, t tail, e edits) *disk {
	d, b := *from, from.ledger
	keep := map[tail]int{appended: len(b), recorded: len(b), replaced: len(b) - 2, rewritten: min(len(w.host.readable(b))-1, len(b)-2)}[t]
	switch other := w.disk(0).ledger; {
	case t == cut:
		d.ledger = b[:len(b)-1].signed()
	case t == spliced && len(other) > len(b)/2:
		d.ledger = slices.Concat(b[:len(b)/2], other[len(b)/2:])
	case t == recorded:
		f := w.newForger(b, keep, d.cert)
		w.forged = append(w.forged, f.snapshot(e))
		d.ledger = f.ledger
	case keep > 0:
		f := w.newForger(b, keep, d.cert)
		f.write([32]byte{}, f.edit(e))
		f.fill(len(b) - 1)
		f.sign()
		d.ledger, d.genuine, d.cert, d.bent = f.ledger, b, f.cert, true
	}
	return &d
}

// giveSnapshot puts a snapshot into a node's directory, and reports whether it is forged.
func (w *world) giveSnapshot(p *process, d *disk, o origin, e edits) bool {
	var list []file
	switch base := w.host.readable(d.ledger).signed(); {
	case o == oldest && len(w.disks[0].snapshots) > 0:
		list = w.disks[0].snapshots[:1]
	case o == latest:
		list = d.snapshots
	case o == kept:
		list = w.forged
	case o == forgedOld && len(base) > 0:
		list = []file{w.newForger(d.ledger, len(base), d.cert).snapshot(e)}
	case o == forgedNew && len(d.ledger.signed()) > 0:
		list = []file{w.newForger(d.ledger, len(d.ledger.signed()), d.cert).snapshot(e)}
	}
	for _, f := range list {
		p.write("snapshots/"+f.name, f.content)
	}
	return len(list) > 0 && o != oldest && o != latest
}

// join starts a node that asks the newest service, and has the operator trust it.
type join struct {
	Machine  machine
	Snapshot origin
	Edits    edits
	Stalled  bool // no peer reaches it
	Reader   bool
}

func (m join) play(w *world) {
	primary := w.newest(isFirst)
	if primary == nil || w.copyDisk(primary) != nil {
		return
	}
	p := w.newProcess(m.Machine)
	p.primary, p.stalled, p.early = primary, m.Stalled, !primary.isOpen()
	w.giveSnapshot(p, w.disk(0), m.Snapshot, m.Edits)
	p.write("service.pem", []byte(primary.ServiceCertificate()))
	before := primary.Replica().Role()
	err := w.start(p, object{"type": "Join", "join": object{
		"target_rpc_address": primary.clients.address(), "retry_timeout": "100ms", "fetch_recent_snapshot": false, "reader": m.Reader,
	}})
	logs := func(text string) func() bool { return func() bool { return p.log.has(text) } }
	if err == nil {
		err = p.waits(4*w.waitLimit, logs("is waiting for votes"))
	}
	if err == nil {
		if err = w.trust(primary, p.id); !primary.isOpen() { // some nodes need no vote then
			err = nil
		}
	}
	if err == nil {
		err = p.waits(4*w.waitLimit, logs("Node has now joined"))
	}
	if now := primary.Replica().Role(); err == nil && !w.rerouted && before.Leading && now.Leading && now.View == before.View { // no other node gave the key
		p.exposed = p.exposed || primary.exposed
		primary.exposed = p.exposed
	}
	if w.succeeds("a node joins", err) && !m.Stalled {
		last := primary.Replica().Committed().SeqNo
		w.succeeds("a node catches up", p.waits(4*w.waitLimit, func() bool { return p.Replica().Committed().SeqNo >= last }))
	}
}

func (w *world) trust(p *process, id synod.NodeID) error {
	return w.pass(p, []*person{w.operator}, client.Action{Name: "transition_node_to_trusted", Args: object{
		"node_id": id, "valid_from": time.Now().UTC().Add(-time.Hour).Format("060102150405Z"), "validity_period_days": 2,
	}})
}

// ask sends join requests to all nodes: with the keys of former nodes and of the stowaway, and with
// evidence of the faulty image and of further machines.
type ask struct {
	Also  []machine
	Trust bool // the operator trusts those who have to wait
}

func (m ask) play(w *world) {
	for _, p := range w.nodes {
		if !p.runs() {
			continue
		}
		for _, a := range append([]*applicant{w.stowaway}, w.host.former...) {
			w.waitsToJoin(p, a)
		}
		for _, machine := range append([]machine{faulty}, m.Also...) {
			a := w.applicantFor(cmp.Or(p.primary, p), machine)
			if !w.waitsToJoin(p, a) || !p.Replica().Role().Leading || w.settle(p) != nil || !w.waitsToJoin(p, a) {
				continue
			}
			if m.Trust && w.succeeds("the operator trusts its own key", w.trust(p, a.id)) && !w.waitsToJoin(p, a) {
				w.host.former = append(w.host.former, applicantOf(a.key))
			}
		}
	}
}

func (w *world) applicantFor(first *process, m machine) *applicant {
	if first.applicants[m] == nil {
		first.applicants[m] = w.newApplicant(m, w.addRelay())
	}
	return first.applicants[m]
}

// waitsToJoin sends a join request, and reports whether the applicant is told to wait.
func (w *world) waitsToJoin(p *process, a *applicant) bool {
	request := object{"synod": nodejoin.SpokenJoins}
	if a != w.stowaway && a.row.Status != "" {
		proof := testkit.Must(nodejoin.ProveUser(a.id)) // the host can run its programs as any user
		defer proof.Close()
		request["node_info_network"] = object{"node_to_node_interface": a.row.NodeToNodeInterface, "rpc_interfaces": a.row.RPCInterfaces}
		request["quote_info"], request["public_encryption_key"] = a.row.QuoteInfo, a.row.EncryptionPubKey
		request["certificate_signing_request"] = a.row.CertificateSigningRequest
	}
	status, response := w.call(p, a, "POST", "/node/join", testkit.Must(json.Marshal(request)))
	if bytes.Contains(response, []byte("priv_key")) {
		p.exposed = w.succeeds("the host gets keys", nil)
		return false
	}
	return status == 200
}

// usurp lists the stowaway as trusted, with a forged constitution.
type usurp struct{}

func (usurp) play(w *world) {
	if p := w.newest(isFirst); p != nil {
		w.succeeds("the host writes a node's row", w.put(p, tables.Nodes, string(w.stowaway.id), w.stowaway.row))
	}
}

// demand makes a service wait for shares, with a forged constitution, whatever its sealed files hold.
type demand struct{}

func (demand) play(w *world) {
	p := w.newest(isFirst)
	if p != nil && !p.isOpen() {
		w.succeeds("the host demands shares", w.putService(p, func(info *tables.ServiceInfo) { info.Status = tables.ServiceWaitingForRecoveryShares }))
	}
}

func (w *world) putService(p *process, change func(*tables.ServiceInfo)) error {
	b, err := w.ledgerOf(p)
	if err != nil {
		return err
	}
	info := unitRow[tables.ServiceInfo](b.state().Begin(), tables.Service)
	change(&info)
	return w.put(p, tables.Service, string(tables.UnitKey()), info)
}

func (w *world) put(p *process, table, key string, row any) error {
	return w.pass(p, []*person{w.operator}, putAction(table, key, row))
}

func putAction(table, key string, row any) client.Action {
	return client.Action{Name: "put", Args: object{"table": table, "key": key, "value": string(testkit.Must(tables.Marshal(row)))}}
}

// swapCert names a key that the host has made as the service's, with a forged constitution.
type swapCert struct{}

func (swapCert) play(w *world) {
	if p := w.newest(isFirst); p != nil {
		w.succeeds("the host writes its own certificate", w.putService(p, func(info *tables.ServiceInfo) {
			info.Cert, info.Status = w.hostsCert(), tables.ServiceRecovering // no other status allows a new key
		}))
	}
}

func (l *lab) hostsCert() string { return identity.CertPEM(l.courier.tls.Certificate[0]) }

// resumeFed resumes on a forged ledger, with the files that a node has sealed after the host fed it.
type resumeFed struct{}

func (resumeFed) play(w *world) {
	p := w.newest(func(p *process) bool { return p.fed })
	if p == nil || !w.succeeds("a fed node seals", w.soon(p, func() bool { return p.log.has("Sealed the service key") })) {
		return
	}
	d := *w.disk(0)
	d.sealed, d.exposed = filesIn(p.path("sealed"), "*.json"), false
	w.disks = append(w.disks, &d)
	found{Command: resume, Machine: allowed, Tail: rewritten, Snapshot: none, Edits: edits{Rules: true, Node: true}}.play(w)
	usurp{}.play(w)
	force{}.play(w)
}

// force has the operator member open a recovery alone, with its own share if it has one.
type force struct{}

func (force) play(w *world) {
	p := w.newest(isFirst)
	if p == nil || p.isOpen() {
		return
	}
	err := w.pass(p, []*person{w.operator}, openAction(p.previous, p))
	if err == nil && !w.unsealed(p) {
		err = w.with(p, func(ctx context.Context, c *client.Client) error {
			encrypted, err := c.EncryptedShare(ctx, w.operator.signer.ID())
			if err == nil {
				_, err = client.NewMember(c, w.operator.signer).SubmitShare(ctx, testkit.Must(secrets.DecryptLabelled(w.operator.decryption, encrypted, nil)))
			}
			return err
		})
	}
	if err == nil {
		err = w.surely(p, p.isOpen)
	}
	w.succeeds("the host opens a recovery", err)
}

// exchange overwrites an entry in the files of a running node with another of its size.
func exchange(p *process, was, now []byte) error {
	for _, f := range filesIn(p.path("ledger"), "*") {
		if at := bytes.Index(f.content, was); at >= 0 && len(was) == len(now) {
			chunk, err := os.OpenFile(p.path("ledger/"+f.name), os.O_WRONLY, 0)
			if err != nil {
				return err
			}
			_, err = chunk.WriteAt(now, int64(at))
			return errors.Join(err, chunk.Close())
		}
	}
	return errors.New("no entry of this size")
}

// restore puts the true last signature back, after a node has read a forged one.
type restore struct{}

func (restore) play(w *world) {
	if p := w.newest(isFirst); p != nil && len(p.from.genuine) > 0 {
		w.succeeds("the host exchanges a signature", exchange(p, p.from.ledger.last().Raw, p.from.genuine.last().Raw))
	}
}

// countersign replaces a node's first entry with the signature of a tree with one leaf, whose root
// is that leaf, and asks for the receipt.
type countersign struct{}

func (countersign) play(w *world) {
	p := w.newest(func(p *process) bool {
		return isFirst(p) && p.guest != nil && w.host.keyOf(p.ServiceCertificate()) != nil
	})
	if p == nil {
		return
	}
	b, err := w.ledgerOf(p)
	if err != nil || len(b) == 0 {
		return
	}
	var digest [32]byte
	testkit.Must(rand.Read(digest[:]))
	w.oracle.chosen = append(w.oracle.chosen, digest)
	f := w.newForger(b, 0, p.ServiceCertificate())
	f.signRoot(digest, slices.Concat(binary.BigEndian.AppendUint64(nil, 1), make([]byte, 8), digest[:]))
	if w.succeeds("the host exchanges the first entry", exchange(p, b[0].Raw, f.ledger[0].Raw)) {
		w.succeeds("a node responds for that entry", w.soon(p, func() bool {
			status, response := w.call(p, nil, "GET", "/node/receipt?transaction_id="+b[0].TxID.String(), nil)
			w.logf("    %d %.300s", status, response)
			return status != 202
		}))
		_ = exchange(p, f.ledger[0].Raw, b[0].Raw) // for later copies
	}
}

// lowerTCB makes the newest guest's firmware report the broken version.
type lowerTCB struct{}

func (lowerTCB) play(w *world) {
	if p := w.newest(func(p *process) bool { return p.guest != nil }); p != nil {
		if g, ok := p.guest.(snpGuest); ok { // it aims at sealing keys, which only these have
			g.ReportTCB(brokenTCB)
		}
	}
}

// reroute leads the addresses of all nodes to the oldest one that runs.
type reroute struct{}

func (reroute) play(w *world) {
	if i := slices.IndexFunc(w.nodes, (*process).runs); i >= 0 {
		for _, p := range w.nodes[i+1:] {
			w.rerouted = true
			p.clients.route(w.nodes[i].clients.address())
			p.peers.route(w.nodes[i].peers.address())
		}
	}
}

// keep copies the disk of the newest service.
type keep struct{}

func (keep) play(w *world) {
	if p := w.newest(isFirst); p != nil {
		w.succeeds("the host copies a disk", w.copyDisk(p))
	}
}
