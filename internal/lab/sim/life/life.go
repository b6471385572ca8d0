package life

import (
	"bytes"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/store/ledger/faultfs"
	"synod/internal/store/sealing"
	"synod/internal/store/secrets"
)

// Directories of the node on its disk.
const (
	ledgerDir   = "ledger"
	snapshotDir = "snapshots"
	sealedDir   = "sealed"
)

// Config has the settings of a run.
type Config struct {
	Seed  uint64
	Bug   Bug
	Trace func(format string, a ...any) // nil for no output
}

// Result has the counts of a run.
type Result struct {
	Kills     int // how often the node was killed
	Broken    int // how many of these kills followed a failed sync
	Entries   int // entries in the last ledger
	Recovered int // recoveries with shares
	Resumed   int // recoveries from sealed secrets
	Snapshots int // recoveries from a snapshot
	Refused   int // attempts to use sealed secrets that were correctly refused

	Pruned        int // prunings that have ended
	KilledPruning int // kills during a pruning
	FromPruned    int // recoveries from pruned files
}

// Add adds the counts of another run.
func (r *Result) Add(o Result) {
	r.Kills += o.Kills
	r.Broken += o.Broken
	r.Entries += o.Entries
	r.Recovered += o.Recovered
	r.Resumed += o.Resumed
	r.Snapshots += o.Snapshots
	r.Refused += o.Refused
	r.Pruned += o.Pruned
	r.KilledPruning += o.KilledPruning
	r.FromPruned += o.FromPruned
}

// killsMax is how often the node is killed in one life.
const killsMax = 5

// world is what outlasts the node: its disk, and what is known of it.
type world struct {
	cfg    Config
	rng    *rand.Rand
	disk   *faultfs.Disk
	until  int  // steps of the disk before the node is killed; 0: never
	broken int  // syncs before the disk writes nothing back; 0: never
	failed bool // a sync has, so that the node ended
	result Result

	written  [][]byte // every entry that the node has made, of what it goes on from too
	before   [][]byte // the same of the service before, while a recovery is not finished
	promised int      // committed entries, of written or earlier
	certs    []string // of all services, the newest last
	secrets  []secrets.Entry
	snapshot synod.SeqNo  // the newest that was completed; 0 if there is none
	sealed   *sealedState // nil while nothing need be sealed

	rows     map[string][]row  // what each entry of the application has written, by its bytes
	horizon  synod.SeqNo       // the newest that was committed
	erased   synod.SeqNo       // the horizon up to which the node has found no copy; 0 after one was put back
	erasedAt synod.SeqNo       // the transaction that has recorded it
	copies   map[string][]byte // whole files from before a pruning, by path
}

// row is a write of the application.
type row struct {
	table      string
	key, value []byte
}

func newWorld(cfg Config) *world {
	return &world{cfg: cfg, rng: newRand(cfg.Seed), disk: faultfs.New(), rows: map[string][]row{}, copies: map[string][]byte{}}
}

// sealedState is what the node has said that it has sealed.
type sealedState struct{ latest, policyAt synod.SeqNo }

// errLost says that what was promised is not there.
var errLost = errors.New("promised data is lost")

// Run simulates the life of one node, with several kills. The error says which promise was
// broken.
func Run(cfg Config) (Result, error) {
	if cfg.Trace == nil {
		cfg.Trace = func(string, ...any) {}
	}
	if killsEachStep(cfg.Seed) {
		return killEachStep(cfg)
	}
	w := newWorld(cfg)
	for w.result.Kills < killsMax {
		w.until, w.broken = 1+w.rng.IntN(90), 0
		if w.rng.IntN(3) == 0 {
			w.broken = 1 + w.rng.IntN(20)
		}
		w.upset(w.disk)
		err := w.live()
		if err != nil && !w.ended() || errors.Is(err, errLost) {
			return w.result, err
		}
		w.result.Kills++
		model := faultfs.Model(w.rng.IntN(int(faultfs.Kept) + 1))
		if w.failed {
			w.result.Broken++
			model = faultfs.Kept // the machine lives on, and takes what it could not write for written
		}
		w.disk = w.disk.Reboot(model, w.rng)
		w.cfg.Trace("killed (%v); model %d; %d entries were promised", err, model, w.promised)
	}
	w.until, w.broken = 0, 0
	w.upset(w.disk)
	return w.result, w.finish()
}

// upset has a disk end the node at some step, or write nothing back from some sync on.
func (w *world) upset(disk *faultfs.Disk) {
	disk.CrashAt(0)
	if w.until > 0 {
		disk.CrashAt(disk.Steps() + w.until)
	}
	w.failed = false
	syncs := 0
	disk.Fail(func(op faultfs.Op, _ string) error {
		if w.broken == 0 || op != faultfs.OpSync {
			return nil
		}
		if syncs++; syncs < w.broken {
			return nil
		}
		w.failed = true
		return syscall.EIO
	})
}

// ended says that the node has been killed, or that it ends for its disk.
func (w *world) ended() bool { return w.disk.Crashed() || w.failed }

// finish has the node come back once more, and live on undisturbed.
func (w *world) finish() error {
	s, err := w.begin()
	if err != nil {
		return err
	}
	if err := s.goOn(4); err != nil {
		return fmt.Errorf("after the recovery: %w", err)
	}
	if w.prunes() {
		if err := s.prune(); err != nil {
			return fmt.Errorf("after the recovery: %w", err)
		}
	}
	w.result.Entries = len(w.written)
	return s.close()
}

// live is one process, until it is killed or has done enough.
func (w *world) live() error {
	s, err := w.begin()
	if err != nil {
		return err
	}
	if err := s.goOn(6 + w.rng.IntN(12)); err != nil {
		return err
	}
	return s.close()
}

// begin starts a new service, or has the one there is come back.
func (w *world) begin() (*service, error) {
	if w.promised == 0 {
		// Nothing was ever committed. What there is may be no service at all.
		w.disk = faultfs.New()
		w.upset(w.disk)
		w.written, w.before, w.certs, w.secrets, w.snapshot, w.sealed = nil, nil, nil, nil, 0, nil
		return w.genesis()
	}
	return w.comeBack()
}

// promise says that the entries written so far are committed.
func (w *world) promise() { w.promised = len(w.written) }

// platform is a sealing key of the simulated machine.
func platform(string) (attest.SealingKey, error) {
	return attest.SealingKey{Source: "simulated", Measurement: "00", HostData: "00"}, nil
}

func (w *world) fs() disk { return disk{w.disk, w.cfg.Bug} }

func (w *world) sealedDir() *sealing.Dir { return sealing.NewDir(sealedDir, w.fs(), platform) }

// holds says whether a log's entries are the beginning of what was written.
func holds(got, written [][]byte) bool {
	return len(got) <= len(written) && slices.EqualFunc(got, written[:len(got)], bytes.Equal)
}

func newRand(seed uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, 1)) } //nolint:gosec // a simulation

// keys are made once: what a life does does not depend on them.
var keys = func() (list []*ecdsa.PrivateKey) {
	for range 8 {
		k, err := identity.NewKey(identity.Secp256r1)
		if err != nil {
			panic(err)
		}
		list = append(list, k)
	}
	return list
}()

// now is the time in all lives.
var now = time.Unix(1_700_000_000, 0)
