package consensus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"synod"
	"synod/internal/base/shortage"
	"synod/internal/consensus/apply"
	"synod/internal/crypto/merkle"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tree"
)

// The errors of Submit, in addition to kv.ErrConflict.
var (
	// ErrNotPrimary is returned if this node is not the leader, or lost the leadership
	// before the transaction was ordered. Nothing was recorded.
	ErrNotPrimary = errors.New("this node is not the primary")
	// ErrDropped is returned while the leader hands over. Nothing was recorded; the
	// caller may try again.
	ErrDropped = errors.New("the transaction was refused by consensus")
	// ErrTooMuch is returned while too many bytes are uncommitted, or old values fill the memory.
	// Nothing was recorded; the caller may try again.
	ErrTooMuch = errors.New("too many uncommitted bytes")
	// ErrFull is returned while this node's disk is full. Nothing was recorded; the caller may
	// try again once there is free space.
	ErrFull = errors.New("the node's disk is full")
	// ErrTooFewVoters is returned for a user's write while Config.WritesWait holds. Nothing was recorded.
	ErrTooFewVoters = errors.New("too few nodes vote")
	// ErrStopped means that the replica has stopped.
	ErrStopped = errors.New("the node is stopping")
)

// Defaults of Config, and limits.
const (
	// DefaultSignatureTxCount is the maximum number of transactions that one signature
	// covers (CCF: ledger_signatures.tx_count).
	DefaultSignatureTxCount = 5000
	// DefaultSignatureDelay is the longest time for which a transaction stays unsigned
	// (CCF: ledger_signatures.delay).
	DefaultSignatureDelay = time.Second
	// DefaultQuiet is the time without new transactions after which the replica signs.
	DefaultQuiet = 2 * time.Millisecond
	// DefaultHold is how long an append without entries waits for the next one; see cadence.hold.
	DefaultHold = time.Millisecond
	// verifyingShare is the divisor for the part of one core that verifying may use.
	verifyingShare = 20
	// batchMax is the maximum number of entries in one proposal to raft.
	batchMax = 512
	// queueMax is the maximum number of submissions that wait to be ordered.
	queueMax = 4096
	// diskMax is the maximum number of appends that the storage goroutine has not
	// completed.
	diskMax = 64
	// uncommittedBytesMax is the maximum size of uncommitted entries, in bytes. One
	// transaction of governance or of the node may exceed it. The limit is checked before
	// ordering, so that raft never has to refuse an entry.
	uncommittedBytesMax = 128 << 20
	// inflightBytesMax is the maximum size of entries on their way to one node, in bytes.
	// The replica reads as much from the ledger at once for a node that catches up, and orders
	// nothing meanwhile.
	inflightBytesMax = 8 << 20
	// inboxMax is the maximum number of queued messages from other nodes.
	inboxMax = 1024
	// signsMax is the maximum number of queued signs of life.
	signsMax = 16
	// readsMax is the maximum number of linearizable reads that wait.
	readsMax = 4096
	// readAgain is the number of Config.MessageTimeouts after which a request for
	// linearizable reads is repeated.
	readAgain = 2
)

// Config has the settings of a Replica. Durations and counts that are zero get the defaults
// above, except Hold.
type Config struct {
	ID      uint64 // raft's name of this node; see RaftID
	Log     *ledger.Log
	Machine *apply.Machine
	Signer  Signer
	// SignsQuickly says that a signature takes less time than waking another thread, as on P-256.
	// The replica then signs on its own goroutine.
	SignsQuickly bool
	// Create returns the first transaction of a new service. The replica releases it. It is
	// nil for a node that joins a service.
	Create func() (*apply.Prepared, error)
	// Recover means that the new service continues the ledger of an older one. Join sets
	// the position.
	Recover bool

	// Send sends a message to the node with the raft name in it, or drops the message. It
	// must not block or change the message. A service with one node does not need Send and
	// the next three functions.
	Send func(*pb.Message)
	// Verify checks the two signatures of a signature transaction that another
	// node made. It runs on the verifying worker.
	Verify func(*tree.Signature) error
	// Wanted returns the membership that the committed state requests, by raft name. The
	// leader's replica goroutine calls it.
	Wanted func() Membership
	// WritesWait reports whether too few voters stay for users' writes; nil means never. It must hold
	// as soon as Wanted asks for too few. The leader's replica goroutine calls it.
	WritesWait func() bool
	// Quota returns the limit for users' writes; nil means none. It must be quick. QuotaOf returns that of
	// a learner, by raft name. See Quota.Admits.
	Quota   func() Quota
	QuotaOf func(uint64) Quota
	// UncommittedBytes is the size of uncommitted entries from which applications' writes are refused, and
	// InflightBytes that of the entries on their way to one node. They can only lower uncommittedBytesMax
	// and inflightBytesMax, and 0 does not.
	UncommittedBytes, InflightBytes uint64
	// ReadReplica means that this node is a read replica. IsReadReplica reports the same of any node, by raft
	// name, from the committed state; nil means that there are none. Wanted must never request
	// a read replica as a voter.
	ReadReplica   bool
	IsReadReplica func(uint64) bool
	// Begins returns the entry after which the log of a node begins, by raft name. It is 0
	// unless the node joined from a snapshot. If Begins is nil, all logs begin at 0.
	Begins func(uint64) synod.SeqNo
	// RecordChange returns the transaction that records a change of raft's configuration,
	// and the configuration after it.
	RecordChange func(change, after []byte) (*apply.Prepared, error)

	// Offer returns the state of the newest snapshot that other nodes can fetch from this one,
	// false if there is none. The leader calls it for a node that needs entries that no voter's
	// log still holds. fresh reports that the last offer did not help for a while, so a newer
	// snapshot should be taken. It runs on the replica goroutine and must be quick. If it is
	// nil, no snapshot is offered.
	Offer func(fresh bool) (synod.TxID, bool)
	// Fetch is called on the node that needs a snapshot. It fetches one from the node with the
	// given raft name, and then calls InstallSnapshot. It must be quick, and is called again until the
	// node has caught up. If it is nil, this node cannot catch up from a snapshot.
	Fetch func(from uint64)

	// Prove returns a proof, for one node, that this node knows the ledger secrets in use after the
	// entries from first to last. If it is nil, messages have no proofs.
	Prove func(to uint64, first, last synod.SeqNo) []byte
	// CheckProof reports whether a node's proof covers the secret in use after an entry. If it is
	// nil, as on a virtual node, the replica believes its peers; see distrustsPeers.
	CheckProof func(from uint64, seqno synod.SeqNo, proof []byte) bool

	// Snapshot is called on a leader for each signature after which a snapshot is due,
	// before the store drops the state at that point. It must be quick. With CheckProof, it is
	// called only for signatures of the leader's own view.
	Snapshot func(synod.SeqNo)

	Tick             time.Duration // 10 ms if zero
	ElectionTimeout  time.Duration // maximum; 5 s if zero
	MessageTimeout   time.Duration // heartbeat; 100 ms if zero
	SignatureTxCount int
	SignatureDelay   time.Duration
	Quiet            time.Duration
	Hold             time.Duration // see DefaultHold; zero means no delay

	Logger *slog.Logger
	// Pauses lists the ledger while it waits for a shortage to end. It may be nil.
	Pauses *shortage.Pauses
	Now    func() time.Time // time.Now if nil
}

// Signer makes signature transactions; see tree.Signer.
type Signer interface {
	Sign(id synod.TxID, root [32]byte, tree []byte) (*tree.Signature, error)
}

// Start defines where the log of a node begins that joins or recovers a service.
type Start struct {
	// After is the last transaction that the machine's state includes. The state is from a
	// snapshot or a recovered ledger. It is zero for a node that gets the whole log.
	After synod.TxID
	// First is the oldest ledger entry from which no entry is missing up to After. Other
	// nodes can get the log from there. It is zero if the ledger has no such entries.
	First synod.SeqNo
	// ViewStarts has the first seqnos of the views 1, 2, … up to After.
	ViewStarts []synod.SeqNo
	// Signatures has the signature transactions up to After that are in the ledger, in
	// ascending order.
	Signatures []synod.SeqNo
	// Origin is the first transaction of the service. Earlier entries belong to services
	// that it recovers, and do not change the configuration.
	Origin synod.SeqNo
	// Configuration is raft's configuration at After, in the form that RecordChange gets.
	// If After is before Origin, it is the founding configuration.
	Configuration []byte
}

// Replica is the part of consensus that runs on one node.
type Replica struct {
	cfg   Config
	store *store

	// These fields belong to the replica's goroutine.
	raft     *raft.RawNode
	wanted   Membership // last requested membership; wantedAt is the last committed entry when it was requested
	wantedAt synod.SeqNo
	byUser   synod.TxID    // the newest write of a user that this node has ordered
	conf     *pb.ConfState // after the newest applied change
	leading  bool
	created  bool                   // the service's first transaction was ordered
	view     synod.View             // view of the entries that this replica orders
	opened   synod.SeqNo            // first entry of this view
	last     synod.SeqNo            // newest entry of the log
	applied  synod.TxID             // newest entry that raft has committed
	tail     []logged               // the entries after applied, oldest first
	change   *change                // configuration change in the log that is not applied
	feedFrom synod.SeqNo            // learners get entries when this one is applied; see change
	heard    map[uint64]time.Time   // time of the last message of each node
	led      time.Time              // when this replica became leader
	asked    time.Time              // when another leader last asked it to take over
	lost     map[uint64]time.Time   // nodes that lack entries which no voter has, and the time of the last offer of a snapshot
	reported []reportedCommit       // commits whose proofs are not checked yet
	arrived  *State                 // a fetched state that waits for the disk
	learns   map[uint64]learning    // progress of the learners, on a leader
	storing  map[uint64]*storing    // how each node stores entries, on a leader
	leaves   map[uint64]synod.SeqNo // last committed entry when the removal of a learner was first requested
	cadence  *cadence
	clock    clock
	signer   signWorker
	sigs     []pendingSignature // ordered, but not committed, oldest first
	pending  uint64             // size of all entries ordered since the start, without signatures
	settled  uint64             // the committed part of pending
	failed   error              // reason why nothing more is ordered
	batch    []*Submission
	ahead    []arrival // messages with opened entries, which raft has just got
	onDisk   int       // appends that the storage goroutine has not completed

	oldLeaves *merkle.Tree // of the signature that reread has used last; nil if none
	dropped   synod.TxID   // the last invalid entry of another node that was logged
	saidLimit uint64       // the last limit for views that was logged

	submissions  chan *Submission
	recycled     *sync.Pool // of *Submission
	disk         chan diskOp
	syncNow      chan struct{} // ends the storage goroutine's pause between two syncs
	stored       chan storedOp
	toVerify     chan *tree.Signature
	refused      chan error // error of an invalid signature
	inbox        chan arrival
	signs        chan signOfLife
	reads        chan *read
	transfers    chan struct{}
	calls        chan func()
	ending       chan struct{} // closed when the replica's goroutine has left its loop
	wake         chan struct{}
	done         chan struct{}
	waitingReads []*read   // oldest first
	readKey      uint64    // number of the newest request for a position
	readAsked    time.Time // time of this request

	// The replica's goroutine sets these fields; any goroutine may read them.
	committed atomic.Pointer[synod.TxID]
	ordered   atomic.Uint64 // seqno of the newest ordered entry
	role      atomic.Pointer[Role]
	// lostLeader is the time since when this node has no leader. Unlike a number, a time.Time
	// is not affected by a step of the clock.
	lostLeader atomic.Pointer[time.Time]
	backedUp   atomic.Bool            // messages wait for the disk, as of the last tick
	departing  atomic.Bool            // Leave was called
	full       atomic.Bool            // the disk is full; set by the storage goroutine
	damage     atomic.Pointer[damage] // nil if none; its fields belong to the replica's goroutine
	signed     signedIndex
	moved      commitNotifier
	waiters    waiters
	peers      atomic.Pointer[Status]
	joined     atomic.Bool

	refusedForState atomic.Int64
}

// logged is an entry that raft has not committed yet.
type logged struct {
	id   synod.TxID
	ws   *kv.WriteSet
	size uint64 // bytes that count as pending
}

// pendingSignature is a signature that is not committed yet.
type pendingSignature struct {
	*tree.Signature
	upTo  uint64    // value of Replica.pending when it was ordered
	began time.Time // when a leader started to make it
}

// Role has a replica's knowledge of the current leader.
type Role struct {
	Leading bool
	Leader  uint64 // raft's name of the leader, 0 if unknown
	View    synod.View
	Asking  Asking // whether this node asks for votes
}

// Asking is the state of a node that wants to become leader.
type Asking byte

// The values of Asking.
const (
	AskingNothing  Asking = iota
	AskingPreVotes        // whether they would vote for it
	AskingVotes
)

// New returns a replica. With Config.Create it starts a new service, with an empty log and
// itself as the only node, and Run elects it in view 2. Otherwise, or with Config.Recover,
// it belongs to no service until Join: it orders nothing and knows no transactions. A
// recovering replica is elected two views after the last view of the ledger.
func New(cfg Config) (*Replica, error) {
	cfg = withDefaults(cfg)
	r := &Replica{
		cfg:         cfg,
		store:       &store{log: cfg.Log},
		submissions: make(chan *Submission, queueMax),
		recycled:    newSubmissionPool(),
		disk:        make(chan diskOp, 2*diskMax),
		syncNow:     make(chan struct{}, 1),
		stored:      make(chan storedOp, 2*diskMax),
		signer:      signWorker{jobs: make(chan signJob, 1), results: make(chan signResult, 1)},
		toVerify:    make(chan *tree.Signature, 1),
		refused:     make(chan error, 1),
		inbox:       make(chan arrival, inboxMax),
		signs:       make(chan signOfLife, signsMax),
		reads:       make(chan *read, readsMax),
		transfers:   make(chan struct{}, 1),
		calls:       make(chan func()),
		ending:      make(chan struct{}),
		wake:        make(chan struct{}, 1),
		done:        make(chan struct{}),
		heard:       map[uint64]time.Time{},
		lost:        map[uint64]time.Time{},
		learns:      map[uint64]learning{},
		storing:     map[uint64]*storing{},
		leaves:      map[uint64]synod.SeqNo{},
	}
	r.cadence = newCadence(&r.cfg, &r.waiters, r.sendNow)
	r.store.old = r.oldEntries
	r.committed.Store(&synod.TxID{})
	r.role.Store(&Role{})
	r.lostLeader.Store(&time.Time{})
	r.peers.Store(&Status{Configuration: &pb.ConfState{}})
	if cfg.Create == nil || cfg.Recover {
		return r, nil
	}
	if last := cfg.Log.Last(); last != 0 {
		return nil, fmt.Errorf("cannot start a new service: the ledger holds %d entries", last)
	}
	return r, r.Join(&Start{Configuration: Founding(cfg.ID)})
}

// Join makes the replica part of an existing service, or the first node of a recovered one.
// It receives the service's log from the point that its machine has reached. Call it once,
// before Run. Later entries in the ledger directory are compared with the received ones,
// and removed if they were not committed.
func (r *Replica) Join(begin *Start) error {
	if last := r.cfg.Log.Last(); last < begin.After.SeqNo {
		return fmt.Errorf("cannot resume the log from %s: the ledger directory ends at %d", begin.After, last)
	}
	conf := &pb.ConfState{}
	if err := proto.Unmarshal(begin.Configuration, conf); err != nil || len(conf.GetVoters()) == 0 {
		return fmt.Errorf("cannot read the configuration after %s: %w", begin.After, err)
	}
	cfg := r.cfg
	r.conf, r.last, r.applied = conf, begin.After.SeqNo, begin.After
	r.cadence.signedAt(begin.After.SeqNo)
	r.store.start(conf, begin, cfg.Recover)
	r.signed.seqnos = begin.Signatures
	r.signed.skip(0, begin.After.SeqNo)
	r.waiters.start(begin.After.SeqNo)
	r.committed.Store(&begin.After)
	r.ordered.Store(uint64(r.last))
	r.role.Store(&Role{View: begin.After.View})
	r.peers.Store(&Status{Configuration: conf})
	election, heartbeat := cfg.raftTicks()
	rn, err := raft.NewRawNode(&raft.Config{
		ID:                        cfg.ID,
		ElectionTick:              election,
		HeartbeatTick:             heartbeat,
		Storage:                   r.store,
		Applied:                   uint64(begin.After.SeqNo),
		AsyncStorageWrites:        true,
		MaxSizePerMsg:             1 << 20,
		MaxInflightMsgs:           256,
		MaxInflightBytes:          min(cmp.Or(r.cfg.InflightBytes, inflightBytesMax), inflightBytesMax),
		CheckQuorum:               true,
		PreVote:                   true,
		DisableProposalForwarding: true,
		StepDownOnRemoval:         true,
		Logger:                    raftLogger{cfg.Logger},
	})
	if err != nil {
		return fmt.Errorf("start raft: %w", err)
	}
	r.raft = rn
	r.lostLeader.Store(new(r.cfg.Now()))
	r.joined.Store(true)
	return nil
}

func withDefaults(cfg Config) Config {
	if cfg.Tick == 0 {
		cfg.Tick = 10 * time.Millisecond
	}
	if cfg.ElectionTimeout == 0 {
		cfg.ElectionTimeout = 5 * time.Second
	}
	if cfg.MessageTimeout == 0 {
		cfg.MessageTimeout = 100 * time.Millisecond
	}
	if cfg.SignatureTxCount == 0 {
		cfg.SignatureTxCount = DefaultSignatureTxCount
	}
	if cfg.SignatureDelay == 0 {
		cfg.SignatureDelay = DefaultSignatureDelay
	}
	if cfg.Quiet == 0 {
		cfg.Quiet = DefaultQuiet
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return cfg
}

// Run is the replica's goroutine. It elects the replica of a new service, and then works
// until ctx ends. In this case it returns nil. It returns an error if a write fails, or the
// entries of another node contradict its signature. When Run returns, all transactions that were accepted
// are on disk.
func (r *Replica) Run(ctx context.Context) error {
	defer close(r.done)
	var workers sync.WaitGroup
	// Goroutines: the workers end when the loop closes their queues. Storage owns the open chunk, the
	// signer the keys in use. Raft, the store's tip, the tree and the waiters stay with this goroutine.
	workers.Go(r.runStorage)
	workers.Go(r.runSigner)
	workers.Go(r.cadence.batching.run)
	workers.Go(func() { r.runVerifier(ctx) })
	defer func() {
		close(r.ending)
		close(r.signer.jobs)
		close(r.cadence.batching.pause)
		close(r.disk)
		close(r.toVerify)
		workers.Wait()
	}()

	r.clock.ticked = time.Now()
	var nextTick time.Time
	tick := time.NewTimer(time.Hour)
	defer tick.Stop()
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()

	if err := r.begin(); err != nil {
		return err
	}
	for r.failed == nil {
		timer.Reset(r.act())
		planned := r.planTick()
		if !planned.Equal(nextTick) {
			nextTick = planned
			tick.Reset(time.Until(planned))
		}
		select {
		case <-ctx.Done():
			r.stop()
			return nil
		case s := <-r.accepting():
			if r.leading { // a tick could elect a follower, which must then order nothing yet
				r.catchUp(time.Now())
			}
			r.order(s)
			r.cadence.batching.ordered(len(r.batch))
		case <-r.cadence.batching.resume:
			r.cadence.batching.paused = false
		case a := <-r.receiving():
			r.catchUp(time.Now())
			r.stepAll(a)
		case sign := <-r.signs:
			r.catchUp(time.Now())
			r.stepSign(sign)
		case op := <-r.stored:
			r.finishStore(op)
		case s := <-r.signer.results:
			r.finishSign(s)
		case err := <-r.refused:
			r.failed = err
		case q := <-r.reads:
			r.startRead(q)
		case <-r.transfers:
			r.catchUp(time.Now())
			r.transfer()
		case call := <-r.calls:
			call()
		case <-tick.C:
			r.catchUp(time.Now())
		case <-timer.C:
		case <-r.wake:
		}
	}
	r.stop()
	return r.failed
}

// begin elects the only replica of a new or recovered service.
func (r *Replica) begin() error {
	if r.cfg.Create == nil {
		return nil
	}
	if err := r.raft.Campaign(); err != nil {
		return fmt.Errorf("campaign: %w", err)
	}
	return nil
}

// Do runs a function on the replica's goroutine. During this time, nothing is ordered,
// installed or committed. The function must be quick. After an error, which is ErrStopped
// or ctx's, it has not run.
func (r *Replica) Do(ctx context.Context, f func()) error {
	done := make(chan struct{})
	select {
	case r.calls <- func() { defer close(done); f() }:
		<-done
		return nil
	case <-r.done:
		return ErrStopped
	case <-ctx.Done():
		return ctx.Err()
	}
}

// act handles all consequences of new input. It returns the time until the next call.
func (r *Replica) act() time.Duration {
	r.ready()
	r.installFetched()
	r.reconfigure()
	r.ready()
	now := r.cfg.Now()
	again := r.sign(now)
	r.ready()
	return min(again, r.cadence.release(now))
}

// tick advances the replica's clock by n times Config.Tick.
func (r *Replica) tick(n int) {
	for range n {
		r.raft.Tick()
	}
	r.forgetSilentLeader()
	r.askIndexAgain()
	r.backedUp.Store(r.receiving() == nil)
	r.watchStoring()
	r.publish()
	r.followPruning()
	r.retryDamaged()
	r.helpLagging()
	r.watchLearners()
	r.handOverIfStalled()
	r.clock.sweeping = r.cfg.Machine.Store().Sweep()
}

// receiving returns the queue of messages, or nil while their entries cannot be stored. A leader
// gets no entries, and must hear its followers however slow its own disk is.
func (r *Replica) receiving() chan arrival {
	if r.onDisk >= diskMax && !r.leading {
		return nil
	}
	return r.inbox
}

// accepting returns the queue of submissions, or nil while they cannot be ordered.
func (r *Replica) accepting() chan *Submission {
	if r.signer.reserved || r.cadence.batching.paused || r.leading && r.change != nil || r.onDisk >= diskMax {
		return nil
	}
	return r.submissions
}

// stop wakes all waiting callers. Nothing is ordered any more.
func (r *Replica) stop() {
	for {
		select {
		case s := <-r.submissions:
			s.reply(synod.TxID{}, ErrStopped)
		default:
			r.waiters.stop()
			r.dropReads(len(r.waitingReads), ErrStopped)
			return
		}
	}
}

// raftLogger writes raft's log lines to the node's log, at level debug.
type raftLogger struct{ log *slog.Logger }

func (l raftLogger) line(level slog.Level, msg string) {
	l.log.LogAttrs(context.Background(), level, msg, slog.String("tag", "raft"))
}
func (l raftLogger) Debug(v ...any)            { l.line(slog.LevelDebug, fmt.Sprint(v...)) }
func (l raftLogger) Debugf(f string, v ...any) { l.line(slog.LevelDebug, fmt.Sprintf(f, v...)) }
func (l raftLogger) Info(v ...any)             { l.line(slog.LevelDebug, fmt.Sprint(v...)) }
func (l raftLogger) Infof(f string, v ...any)  { l.line(slog.LevelDebug, fmt.Sprintf(f, v...)) }
func (l raftLogger) Warning(v ...any)          { l.line(slog.LevelInfo, fmt.Sprint(v...)) }
func (l raftLogger) Warningf(f string, v ...any) {
	l.line(slog.LevelInfo, fmt.Sprintf(f, v...))
}
func (l raftLogger) Error(v ...any)            { l.line(slog.LevelError, fmt.Sprint(v...)) }
func (l raftLogger) Errorf(f string, v ...any) { l.line(slog.LevelError, fmt.Sprintf(f, v...)) }
func (l raftLogger) Fatal(v ...any)            { l.Panic(v...) }
func (l raftLogger) Fatalf(f string, v ...any) { l.Panicf(f, v...) }
func (l raftLogger) Panic(v ...any)            { panic(fmt.Sprint(v...)) }
func (l raftLogger) Panicf(f string, v ...any) { panic(fmt.Sprintf(f, v...)) }
