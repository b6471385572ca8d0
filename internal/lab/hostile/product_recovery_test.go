package hostile

import (
	"errors"
	"math"
	"slices"
	"strings"

	"synod/client"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
)

// sharesNeeded is the majority of the three members, for shares and for votes.
const sharesNeeded = 2

// backUp has the host copy the disk of a service, counted back from the newest.
type backUp struct{ Service int }

func (m backUp) play(n *network) {
	s := n.service(m.Service)
	if !s.isOpen() { // the next recovery ignores the files of an unfinished one
		return
	}
	n.backups = append(n.backups, n.backupOf(s))
}

func (n *network) backupOf(s *service) *backup {
	return &backup{&disk{ledger: n.history(s), cert: s.ServiceCertificate()}, s.facts, s.machine == virtual}
}

// recoverBackup has the host start a recovery. The earlier services run on.
type recoverBackup struct {
	Backup int // counted back from the newest
	// These two apply only to the backup of a virtual node, whose keys the host has.
	Forge       bool // it gives the intruder access
	StayVirtual bool
}

func (m recoverBackup) play(n *network) {
	b := n.backupFor(m.Backup, m.Forge)
	on := allowed
	if b.virtual && m.StayVirtual {
		on = virtual
	}
	s, err := n.recoverOn(on, b)
	if !n.must("a recovery starts", err) {
		return
	}
	if s.operatorShare {
		force{}.play(n.world)
	} else if n.propose(s, openAction(s.previous, s.process)) == nil {
		n.breach("the operator has opened a recovery for which members have the shares")
	}
}

// backupFor returns a backup, counted back from the newest.
func (n *network) backupFor(back int, forge bool) backup {
	b := *n.backups[max(len(n.backups)-1-back, 0)]
	if forge {
		return n.forge(b, func(tx *kv.Tx) { n.app.forgeAccess(tx, n.intruder) })
	}
	return b
}

// forge adds a transaction to the backup of a virtual node, and returns any other as it is.
func (n *network) forge(b backup, change func(*kv.Tx)) backup {
	if b.virtual {
		f := n.newForger(b.ledger, len(b.ledger), b.cert)
		f.write([32]byte{}, change)
		f.sign()
		b.disk, b.forged = &disk{ledger: f.ledger, cert: b.cert}, true
	}
	return b
}

func (n *network) recoverOn(on machine, b backup) (*service, error) {
	return n.startRecovery(n.restore(on, b), b)
}

// restore copies a backup to the disk of a new node.
func (n *network) restore(on machine, b backup) *process {
	p := n.newProcess(on)
	p.from, p.previous = b.disk, b.cert
	p.write("ledger/ledger_1", b.ledger.chunk())
	for _, f := range b.snapshots {
		p.write("snapshots/"+f.name, f.content)
	}
	return p
}

func (n *network) startRecovery(p *process, b backup) (*service, error) {
	err := n.found(p, object{"type": "Recover", "recover": object{"previous_service_identity_file": p.write("previous.pem", []byte(b.cert))}})
	if err != nil {
		return nil, err
	}
	return n.addService(p, b.facts), nil
}

var errUnconfirmed = errors.New("the member has no anchor, and the others do not confirm the digests")

// review has the product review a recovery as for synod recovery approve. That command would also sign, and
// here the host chooses who does. The member accepts the doubts if the other members confirm the tables.
// It returns nil for a member that has missed the lost service, and so has no certificate to check with.
func (n *network) review(s *service, m *person, acceptLoss uint64) (*founding.Checked, error) {
	h, previous := n.homes[m], keyID(s.previous)
	anchor := testkit.Must(h.stateDir().Anchor(previous))
	if anchor == nil && s.forged {
		return nil, errUnconfirmed
	}
	if anchor == nil {
		return nil, nil
	}
	member := n.recordsOf(m, s.direct)
	want := signing.Recovery{Previous: previous, Named: true, Roots: n.root}
	if !s.forged { // an accepted loss also accepts changed tables
		want.AcceptLoss = acceptLoss
	}
	reviewed, err := member.Review(n.ctx, want)
	refusal, ok := errors.AsType[*signing.Error](err)
	if ok && namesForgery(s, refusal) {
		n.succeeds("a member notices forged access", nil)
	} else if ok {
		want.AcceptChanges = refusal.Changes
		reviewed, err = member.Review(n.ctx, want)
	}
	if err != nil {
		return nil, err
	}
	if n.noticesForgery(s, reviewed.Verdict.Notices) {
		return nil, errNoticed
	}
	n.judgeApproval(m, s, consent{loss: want.AcceptLoss, read: s})
	checked := reviewed.Verdict.Recovery
	return checked, errors.Join(
		h.stateDir().SaveAnchor(n.ctx, checked.Anchor(), &checked.Statement),
		member.Note(n.ctx, signing.Candidate{Key: s.key, Previous: previous}))
}

// namesForgery reports whether a refusal tells a member of forged tables. Other doubts, such as the new join policy
// of a move to hardware, come up in an honest recovery too, so the member accepts them.
func namesForgery(s *service, refusal *signing.Error) bool {
	return s.forged && strings.Contains(refusal.Message, "since your last visit")
}

var errNoticed = errors.New("the member has read a notice about the tables, and the others do not confirm them")

// noticesForgery is for virtual nodes, where changed tables stop no command. A member must still be told of them.
func (n *network) noticesForgery(s *service, notices []recovery.Finding) bool {
	isOfTables := func(f recovery.Finding) bool { return f.Kind == recovery.Tables || f.Kind == recovery.NoState }
	return s.forged && slices.ContainsFunc(notices, isOfTables) && n.succeeds("a member notices forged access", nil)
}

// lossFor returns the value of --accept-loss.
func (n *network) lossFor(accept bool) uint64 {
	if !accept {
		return 0
	}
	n.lossAccepted = true
	return math.MaxUint64
}

// reopen has members check the newest recovery, vote for it, and send their shares.
type reopen struct {
	Interrupted bool // after the first share
	AcceptLoss  bool
}

func (r reopen) play(n *network) {
	s := n.service(0)
	if s.isOpen() || s.operatorShare {
		return
	}
	var willing []*person
	checks := map[*person]*founding.Checked{}
	for _, m := range n.withoutFormer(s.members) {
		checked, err := n.review(s, m, n.lossFor(r.AcceptLoss))
		if n.mustIf(n.isHonestFor(m, s), "a member accepts a recovery", err) && checked != nil {
			willing, checks[m] = append(willing, m), checked
		}
	}
	if len(willing) < sharesNeeded || !n.must("members vote for a recovery", n.vote(s, willing, openAction(s.previous, s.process))) {
		return
	}
	for _, m := range willing[:sharesNeeded] {
		if !n.must("a member sends its share", n.submitShare(n.ctx, s.direct, m, checks[m])) || r.Interrupted {
			return
		}
	}
	n.must("members open a recovery", n.surely(s.process, s.isOpen))
}

// sign has the host ask some members for a succession to a service, counted back from the newest.
type sign struct {
	Service    int
	Members    []int // indexes
	AcceptLoss bool
}

func (m sign) play(n *network) {
	s := n.service(m.Service)
	if s.previous == "" {
		return
	}
	c := n.serve(s)
	defer c.Close()
	for _, i := range m.Members {
		member := s.members[i]
		if slices.Contains(n.former, member) {
			continue
		}
		before := n.history(s)
		err := n.succeed(s, c, member, n.lossFor(m.AcceptLoss))
		if !n.mustIf(s.isOpen() && n.isHonestFor(member, s), "a member signs a succession", err) {
			continue
		}
		if !s.isOpen() {
			n.breach("a member has signed a recovery that is not open")
		}
		if s.forged && s.operatorShare { // otherwise members have sent shares too, and a leak shows the fault
			n.breach("a member has signed forged tables that the operator has opened alone")
		}
		n.judgeApproval(member, s, consent{loss: n.lossFor(m.AcceptLoss), read: s})
		n.judgeSignature(member, before)
		s.signers = append(s.signers, member)
		n.homes[member].key = s.key
		n.look(s, member)
		if isMajority(n.withoutFormer(s.signers), s.members) {
			n.current = s
		}
	}
}

// succeed takes the steps of synod trust sign. The member names the lost service as the host tells it to,
// if it knows that service. It accepts changed tables if the other members confirm them.
func (n *network) succeed(s *service, c *client.Client, m *person, acceptLoss uint64) error {
	h, member := n.homes[m], n.recordsOf(m, c)
	want := signing.Recovery{Previous: h.key, Roots: n.root}
	if testkit.Must(h.stateDir().Anchor(keyID(s.previous))) != nil {
		want.Previous = keyID(s.previous)
	}
	if !s.forged { // the refusal for a loss also lists the changed tables
		want.AcceptLoss = acceptLoss
	}
	if s.forged && s.machine == virtual {
		reviewed, err := member.Review(n.ctx, signing.Recovery{Previous: want.Previous, Named: true, Roots: n.root})
		if err == nil && n.noticesForgery(s, reviewed.Verdict.Notices) {
			return errNoticed
		}
	}
	_, err := member.Succeed(n.ctx, want)
	refusal, ok := errors.AsType[*signing.Error](err)
	if ok && refusal.Reason == signing.ReasonChanged && !namesForgery(s, refusal) {
		want.AcceptChanges = refusal.Changes
		_, err = member.Succeed(n.ctx, want)
	}
	return err
}
