package consensus

import (
	"fmt"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/consensus/apply"
)

// Driver runs a replica on the caller's goroutine and clock. Run starts goroutines; with a
// Driver, a simulation calls their steps one by one, in any order. Signatures of other
// nodes are verified at once.
type Driver struct {
	*Replica
	appends []diskOp // passed to the disk, but not done
	job     *signJob // passed to the signer, but not done
}

// Drive starts a replica without goroutines.
func Drive(r *Replica) (*Driver, error) {
	d := &Driver{Replica: r}
	if err := r.begin(); err != nil {
		return nil, err
	}
	d.settle()
	return d, nil
}

// settle handles all consequences of a call, except the work of the disk, the signer and
// the network.
func (d *Driver) settle() {
	if d.failed != nil {
		return
	}
	d.act()
	for len(d.disk) > 0 {
		d.appends = append(d.appends, <-d.disk)
	}
	if len(d.signer.jobs) > 0 {
		job := <-d.signer.jobs
		d.job = &job
	}
	for len(d.toVerify) > 0 {
		sig := <-d.toVerify
		if err := d.cfg.Verify(sig); err != nil {
			d.failed = fmt.Errorf("the signature at %s: %w", sig.TxID, err)
		}
	}
}

// Tick advances the replica's clock by one Config.Tick.
func (d *Driver) Tick() { d.tick(1); d.settle() }

// Deliver passes a message of another node to the replica. If the disk's queue is full, the
// message is lost.
func (d *Driver) Deliver(m *pb.Message) {
	if d.receiving() != nil {
		d.step(d.openAhead(m))
		d.settle()
	}
}

// Order does the same as Submit, or starts a SubmitAndWait. ErrDropped can also mean that
// the replica accepts no transactions at the moment.
func (d *Driver) Order(p *apply.Prepared, waits bool) (synod.TxID, error) {
	if d.accepting() == nil {
		return synod.TxID{}, ErrDropped
	}
	s := &Submission{prepared: p, result: make(chan submitted, 1), waits: waits, waiter: newWaiter()}
	d.order(s)
	a := submitted{id: s.waiter.id}
	if len(s.result) > 0 {
		a = <-s.result
	}
	d.settle()
	return a.id, a.err
}

// HandOver does the same as Transfer.
func (d *Driver) HandOver() { d.transfer(); d.settle() }

// Campaign simulates the end of an election timeout.
func (d *Driver) Campaign() error {
	defer d.settle()
	return d.raft.Campaign()
}

// Appends returns the number of appends that wait for the disk.
func (d *Driver) Appends() int { return len(d.appends) }

// Entries returns the entries of the oldest n appends that wait for the disk.
func (d *Driver) Entries(n int) (entries []*pb.Entry) {
	for _, op := range d.appends[:n] {
		entries = append(entries, op.entries...)
	}
	return entries
}

// Sync completes the oldest n appends with one fdatasync, and reports this to raft.
func (d *Driver) Sync(n int) {
	batch := d.appends[:n]
	done := storedOp{err: d.write(batch)}
	for _, op := range batch {
		if op.committed == 0 {
			done.ops++
			done.responses = append(done.responses, op.responses...)
		}
	}
	d.appends = append([]diskOp(nil), d.appends[n:]...)
	d.finishStore(done)
	d.settle()
}

// Signing reports whether a signature is being made.
func (d *Driver) Signing() bool { return d.job != nil }

// Sign completes the current signature. took is the time that it has taken.
func (d *Driver) Sign(took time.Duration) {
	job := *d.job
	d.job = nil
	sig, err := d.cfg.Signer.Sign(job.id, job.root, job.tree)
	d.finishSign(signResult{job: job, sig: sig, cost: took, err: err})
	d.settle()
}

// InstallSnapshot does the same as Replica.InstallSnapshot, but does not return the result.
func (d *Driver) InstallSnapshot(s *State) error {
	err := s.read()
	if err == nil {
		d.arrived = s
		d.settle()
	}
	return err
}

// Err returns the reason why the replica has stopped, or nil while it runs.
func (d *Driver) Err() error { return d.failed }

// Dropped returns the seqno of the last invalid entry of another node, or 0 if there was none.
func (d *Driver) Dropped() synod.SeqNo { return d.dropped.SeqNo }

// Read is a linearizable read in progress.
type Read struct {
	d *Driver
	q *read
	// index is the position that the read must see; set after the confirmation.
	index     synod.SeqNo
	confirmed bool
}

// Read starts a linearizable read; see Replica.ReadIndex.
func (d *Driver) Read() *Read {
	r := &Read{d: d, q: &read{index: make(chan uint64, 1), err: make(chan error, 1)}}
	d.startRead(r.q)
	d.settle()
	return r
}

// Result returns the results of ReadIndex. done is false until they are available.
func (r *Read) Result() (seqno synod.SeqNo, done bool, err error) {
	select {
	case index := <-r.q.index:
		r.index, r.confirmed = synod.SeqNo(index), true
	case err := <-r.q.err:
		return 0, true, err
	default:
	}
	seqno = r.d.Committed().SeqNo
	return seqno, r.confirmed && seqno >= r.index, nil
}
