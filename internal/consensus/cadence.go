package consensus

import (
	"sync/atomic"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
)

// cadence decides when a replica signs (dueIn, gather.go), sends appends (hold.go) and takes the
// next batch of transactions (batching.go). Its rules trade latency for throughput; none is needed
// for safety. It sees neither raft nor the log: the replica reports events, and asks what is due.
// It belongs to the replica's goroutine, except for polled.
type cadence struct {
	cfg     *Config
	waiters *waiters
	send    func(*pb.Message) // sends without delay

	lastSigned    synod.SeqNo // newest signature in the log; the replica also uses it to never sign twice in a row
	firstUnsigned time.Time   // when the oldest unsigned entry was ordered; zero if there is none
	lastOrdered   time.Time   // when the newest transaction was ordered
	began         time.Time   // when the newest signature was started
	notBefore     time.Time   // no signature before this time, after a failure
	polled        atomic.Bool // since began, a client has asked for the status of an uncommitted transaction

	budget   cpuBudget
	commits  commitStats
	batching batching
	outboxes map[uint64]*outbox // by receiver
}

func newCadence(cfg *Config, w *waiters, send func(*pb.Message)) *cadence {
	return &cadence{cfg: cfg, waiters: w, send: send, batching: newBatching(), outboxes: map[uint64]*outbox{}}
}

const (
	// never is the waiting time if nothing is due.
	never = time.Hour
	// concurrentGap is the shortest time from the start of a signature to one that nobody waits
	// for, while several clients write. A gap between their writes is then often only a busy machine.
	concurrentGap = 40 * time.Millisecond
	// signingShare limits signatures that no request waits for to 1/signingShare of a core.
	signingShare = 10
	// awaitedShare replaces signingShare while a request waits for its commit.
	awaitedShare = 1
	// signingBurst is the number of signatures whose cost can be saved up during idle
	// times, so that a single client does not have to wait.
	signingBurst = 4
	// signRetry is the pause after a failed signature.
	signRetry = 100 * time.Millisecond
)

// ordered records that the log has new unsigned entries.
func (c *cadence) ordered() {
	c.lastOrdered = c.cfg.Now()
	if c.firstUnsigned.IsZero() {
		c.firstUnsigned = c.lastOrdered
	}
}

// signStarted records the start of a signature over the whole log.
func (c *cadence) signStarted() {
	c.began = c.cfg.Now()
	c.polled.Store(false)
}

// signFailed delays the next attempt.
func (c *cadence) signFailed() { c.notBefore = c.cfg.Now().Add(signRetry) }

// signedAt records that the log ends with a signature at seqno.
func (c *cadence) signedAt(seqno synod.SeqNo) { c.lastSigned, c.firstUnsigned = seqno, time.Time{} }

// dueIn returns the time until a signature is due, for a log whose unsigned entries end at last.
// The first rule that applies decides:
//
//  1. A signature has failed: not before signRetry has passed.
//  2. Config.SignatureTxCount entries are unsigned, or one has been for Config.SignatureDelay: now.
//  3. A request waits for the commit of an unsigned entry: at the time that gather returns.
//  4. A client has polled the status of an uncommitted transaction: now.
//  5. Otherwise: Config.Quiet after the newest transaction. While several clients write, also
//     not before concurrentGap has passed since the start of the last signature.
//
// Rules 3 to 5 also wait for the CPU budget: a whole core for rule 3, a tenth for 4 and 5. They
// never wait beyond the delay of rule 2.
func (c *cadence) dueIn(now time.Time, last synod.SeqNo) time.Duration {
	if wait := c.notBefore.Sub(now); wait > 0 {
		return wait
	}
	unsigned := int(last - c.lastSigned) //nolint:gosec // unsigned entries are in memory
	deadline := c.firstUnsigned.Add(c.cfg.SignatureDelay).Sub(now)
	if unsigned >= c.cfg.SignatureTxCount || deadline <= 0 {
		return 0
	}
	wait, share := time.Duration(0), time.Duration(signingShare)
	switch waiting := c.waiters.unsigned.Load(); {
	case waiting > 0:
		share, wait = awaitedShare, c.gather(waiting).Sub(now)
	case !c.polled.Load():
		wait = c.lastOrdered.Add(c.cfg.Quiet).Sub(now)
		if c.batching.concurrent() {
			wait = max(wait, c.began.Add(concurrentGap).Sub(now))
		}
	}
	return min(max(wait, c.budget.affordable(now, share)), deadline)
}

// cpuBudget is a token bucket of CPU time for signatures. It gains 1/share of the time that
// passes, and holds the cost of signingBurst signatures at most. So if a signature costs 1 ms and
// share is 10, four can follow each other after a rest, and then one every 10 ms.
type cpuBudget struct {
	cost     time.Duration // of one signature, as a moving average; zero before the first
	credit   time.Duration
	refilled time.Time
}

// affordable returns the time until the credit covers a signature. It is not positive if it does.
func (b *cpuBudget) affordable(now time.Time, share time.Duration) time.Duration {
	if b.cost == 0 {
		return 0
	}
	b.credit += now.Sub(b.refilled) / share
	b.credit = min(b.credit, signingBurst*b.cost)
	b.refilled = now
	return (b.cost - b.credit) * share
}

// spent subtracts the cost of a signature.
func (b *cpuBudget) spent(cost time.Duration, now time.Time) {
	if b.cost == 0 {
		b.cost, b.credit, b.refilled = cost, signingBurst*cost, now
	}
	b.cost = (7*b.cost + cost) / 8
	// The limits for count and delay force signatures without credit. The debt is limited to one
	// signature, so that later requests do not wait for all of them.
	b.credit = max(b.credit-cost, -b.cost)
}
