package node_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"synod"
	"synod/examples/logging/logapp"
	"synod/internal/lab/linearize"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/faultfs"
)

// Callers that send no header write and read at all nodes. Then all disks stop syncing, and lose everything that they
// have not synced. With the reads of the recovered service, the history must be linearizable. A write with the
// earlier timing must break that, or the check could not fail.
func TestPowerCutUndoesNothingThatCallersWereTold(t *testing.T) {
	tier.Check(t) // the last writes wait for their commit until the time limit
	t.Parallel()
	const records, turnsBeforeStall = 4, 10
	p := &power{off: make(chan struct{})}
	s := startOnPower(t, p, 3)
	h := &callerHistory{}
	const earlyRecord = records
	for id := range records + 1 {
		h.add(h.write(s, s.nodes[0], id, "first"))
	}

	var callers sync.WaitGroup
	var stall sync.Once
	var early linearize.Operation
	for caller, r := range slices.Concat(s.nodes, s.nodes) {
		callers.Go(func() {
			for turn := 0; ; turn++ {
				if turn == turnsBeforeStall {
					stall.Do(func() {
						p.isStalled.Store(true)
						early = h.write(s, s.nodes[0], earlyRecord, "early", "x-synod-wait", "ordered")
					})
				}
				isLast := p.isStalled.Load()
				h.add(h.read(s, r, (caller+turn)%(records+1)))
				op := h.write(s, r, (caller+turn)%records, fmt.Sprint(caller, ".", turn))
				h.add(op)
				if isLast || op.Outcome != linearize.Done {
					return
				}
			}
		})
	}
	callers.Wait()

	next := s.recoverFromFiles(p.cut(t))
	for id := range records + 1 {
		op := h.read(next, next.nodes[0], id)
		if op.Outcome != linearize.Done {
			t.Errorf("the recovered service does not show record %d", id)
		}
		h.add(op)
	}
	testkit.NoError(t, linearize.Check(h.operations, time.Minute))
	if linearize.Check(append(h.operations, early), time.Minute) == nil {
		t.Errorf("with an early response (%s): got no violation", early)
	}
}

// startOnPower opens a service whose ledgers are on simulated disks. Its first node stays the primary.
func startOnPower(t *testing.T, p *power, nodes int) *service {
	t.Helper()
	s := newService(t)
	s.app = logapp.New()
	s.changes = []change{func(cfg object) { set(cfg, "10min", "consensus", "election_timeout") }}
	for i := range nodes {
		name, command := fmt.Sprint("node", i), s.startCommand()
		if i > 0 {
			command = s.joinCommand()
		}
		disk := &poweredDisk{Disk: faultfs.New(), power: p, dir: filepath.Join(s.path(name), "ledger")}
		p.disks = append(p.disks, disk)
		s.ledgerDisk = disk
		r, err := s.begin(s.app, s.path(name), s.configuration(name, command))
		testkit.NoError(t, err)
		t.Cleanup(func() { _ = r.stop() }) // it has failed with its disk
		s.Node = s.nodes[0].Node
	}
	s.voting(nodes)
	s.open()
	for _, r := range s.nodes {
		s.ready(r)
	}
	return s
}

// recoverFromFiles opens a recovered service with these ledger files.
func (s *service) recoverFromFiles(files map[string][]byte) *service {
	s.t.Helper()
	next := &service{t: s.t, app: s.app, dir: s.t.TempDir(), members: s.members, shares: s.shares, user: s.user}
	testkit.NoError(s.t, os.Mkdir(next.path("ledger"), 0o700))
	for path, content := range files {
		next.write(filepath.Join("ledger", filepath.Base(path)), string(content))
	}
	next.write("previous.pem", s.ServiceCertificate())
	next.recoverHere()
	next.reopen()
	return next
}

// power feeds the disks of all nodes.
type power struct {
	disks     []*poweredDisk
	isStalled atomic.Bool // no sync ends any more, as in the moment before a cut
	off       chan struct{}
}

// cut returns the files of the longest ledger that is left.
func (p *power) cut(t *testing.T) (files map[string][]byte) {
	t.Helper()
	close(p.off)
	var longest synod.SeqNo
	for _, d := range p.disks {
		rebooted := d.Reboot(faultfs.Lost, nil)
		left := rebooted.Files()
		log, err := ledger.Open(ledger.Config{Dir: d.dir, FS: rebooted})
		testkit.NoError(t, err)
		if log.Last() > longest {
			longest, files = log.Last(), left
		}
		testkit.NoError(t, log.Close())
	}
	return files
}

type poweredDisk struct {
	*faultfs.Disk
	power *power
	dir   string // of the ledger
}

func (d *poweredDisk) Create(path string) (ledger.File, error) {
	return d.powered(d.Disk.Create(path))
}

func (d *poweredDisk) Open(path string, write bool) (ledger.File, error) {
	return d.powered(d.Disk.Open(path, write))
}

func (d *poweredDisk) powered(f ledger.File, err error) (ledger.File, error) {
	if err != nil {
		return nil, err
	}
	return poweredFile{f, d.power}, nil
}

type poweredFile struct {
	ledger.File
	power *power
}

func (f poweredFile) Sync() error {
	if !f.power.isStalled.Load() {
		return f.File.Sync()
	}
	<-f.power.off
	return faultfs.ErrCrashed
}

// callerHistory is what callers were told. Like curl, they go by the HTTP status alone.
type callerHistory struct {
	clock      atomic.Int64
	mu         sync.Mutex
	operations []linearize.Operation
}

func (h *callerHistory) add(op linearize.Operation) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.operations = append(h.operations, op)
}

func (h *callerHistory) write(s *service, r *running, id int, value string, header ...string) linearize.Operation {
	op := linearize.Operation{Write: true, Key: fmt.Sprint(id), Value: value, Call: h.clock.Add(1)}
	got, err := s.tryRequest(r, "main", "POST", "/app/log/private", fmt.Sprintf(`{"id":%d,"msg":%q}`, id, value), header...)
	op.Return = h.clock.Add(1)
	if err != nil || got.status != 200 {
		op.Outcome = linearize.Unknown
	}
	return op
}

func (h *callerHistory) read(s *service, r *running, id int) linearize.Operation {
	op := linearize.Operation{Key: fmt.Sprint(id), Call: h.clock.Add(1)}
	got, err := s.tryRequest(r, "main", "GET", fmt.Sprint("/app/log/private?id=", id), "")
	op.Return = h.clock.Add(1)
	var record struct{ Msg string }
	if err != nil || got.status != 200 || json.Unmarshal([]byte(got.body), &record) != nil {
		op.Outcome = linearize.Unknown
	}
	op.Value = record.Msg
	return op
}
