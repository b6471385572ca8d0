package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/lab/launcher"
	"synod/internal/store/keyfile"
)

const (
	agedPath = "/app/log/public"
	// DefaultValueBytes makes a record of about 240 bytes.
	DefaultValueBytes = 224
	// agedKeyBytes is what a record has beside its value; see stateBytes.
	agedKeyBytes = 8 + 2
	// restFor is how long a node is left alone before its memory is read.
	restFor = 25 * time.Second
	// agedReceipts is the number of receipts that are each fetched once.
	agedReceipts = 8000
)

// An AgeCase is one service of the section about age.
type AgeCase struct {
	Kind   string // one of AgeKinds
	Writes int
}

// AgeKinds are one node whose writes share signatures, one with a signature for each write, a node of
// CCF, a managed network, a node of synod-ledger, a managed ledger whose routine jobs are compared between sizes,
// and a node that prunes its ledger.
var AgeKinds = []string{"batches", "lone", "ccf", "managed", "ledger", "routine", "pruned"}

// ageCases returns the services to measure: by default of each kind, ten times larger each time.
func (s *Suite) ageCases() (cases []AgeCase) {
	if len(s.Age) > 0 {
		return s.Age
	}
	last := cmp.Or(s.Transactions, DefaultTransactions)
	// A comparison needs two sizes, so this kind goes beyond the others.
	for n := min(DefaultTransactions, last); len(cases) < 2 || n <= last; n *= 10 {
		cases = append(cases, AgeCase{"routine", n})
	}
	for n := min(DefaultTransactions, last); ; n = min(10*n, last) {
		cases = append(cases, AgeCase{"batches", n})
		if s.CCFBin != "" {
			cases = append(cases, AgeCase{"ccf", n})
		}
		if cases = append(cases, AgeCase{"lone", n}, AgeCase{"managed", n}, AgeCase{"ledger", n}, AgeCase{"pruned", n}); n == last {
			return cases
		}
	}
}

// measureAge measures routine work on services that have many transactions, each with a new key. A
// row's cost must follow from what has changed, or grow no faster than the ledger.
func (s *Suite) measureAge(ctx context.Context) error {
	var errs []error
	var smallest map[string]cost // the routine jobs of the first such case
	for _, c := range s.ageCases() {
		var err error
		if c.Kind == "routine" {
			smallest, err = s.routineJobs(ctx, c.Writes, smallest)
		} else {
			err = s.aged(ctx, c)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s=%d: %w", c.Kind, c.Writes, err))
		}
		if ctx.Err() != nil {
			break
		}
	}
	return errors.Join(errs...)
}

// rows measures one row after the other, and prints the table. A row can take minutes, so each is
// reported at once. One that fails does not end the others, because the service took long to fill.
func (s *Suite) rows(ctx context.Context, rows ...func(context.Context) error) error {
	defer s.table()()
	s.live = true
	defer func() { s.live = false }()
	var errs []error
	for _, row := range rows {
		err := row(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			errs = append(errs, err)
			s.printf("  failed: %s\n", err)
		}
	}
	return errors.Join(errs...)
}

func (s *Suite) agedRecord(id int) string {
	return fmt.Sprintf(`{"id":%d,"msg":"%s"}`, id, strings.Repeat("v", s.ValueBytes))
}

// fillAged writes at least n public records.
func (s *Suite) fillAged(ctx context.Context, to Target, n int, lone bool) (written int, err error) {
	return fillRecords(ctx, to, n, lone, agedPath, s.agedRecord)
}

// fillRecords writes at least n records, with keys from 0. Lone writes each wait for their own signature.
func fillRecords(ctx context.Context, to Target, n int, lone bool, path string, record func(id int) string) (written int, err error) {
	const piece = 256_000 // a load makes all its requests first
	connections, depth, request := 50, 20, Post
	if lone {
		connections, depth, request = 1, 1, PostCommitted
	}
	for written < n {
		each := (min(n-written, piece)-1)/(connections*depth) + 1
		fill := Load{Targets: []Target{to}, Connections: connections, Each: each, Distinct: each, Pipeline: depth, Again: []int{503}}
		fill.Request = func(c, i int) (all []byte) {
			for j := range depth {
				all = append(all, request(path, record(written+(c*each+i)*depth+j))...)
			}
			return all
		}
		res, err := fill.Run(ctx)
		if err != nil {
			return written, err
		}
		written += res.Requests * depth
	}
	return written, nil
}

// aged fills a service and measures it.
func (s *Suite) aged(ctx context.Context, c AgeCase) error {
	plan := Plan{Binary: "logging", Nodes: 1, Patience: patienceFor(c.Writes), Config: map[string]any{"ledger.fetch_missing_files": true}}
	s.subject = fmt.Sprintf("%d writes in batches", c.Writes)
	switch c.Kind {
	case "managed":
		return s.agedNetwork(ctx, c.Writes)
	case "ledger":
		return s.agedLedger(ctx, plan, c.Writes)
	case "pruned":
		return s.agedPruning(ctx, plan, c.Writes)
	case "lone":
		s.subject, plan.Patience = fmt.Sprintf("%d writes with a signature each", c.Writes), patienceFor(30*c.Writes)
	case "ccf":
		peer, err := plan.forPeer(s.CCFBin, ccfNative)
		if err != nil {
			return err
		}
		plan = peer
		plan.Config = ccfConfig
		plan.SnapshotEvery = c.Writes // by default CCF would write all keys after each 10,000 transactions
		s.subject = "CCF, " + s.subject
	}
	return s.with(ctx, plan, func(service *Service) error {
		written, err := s.fillAged(ctx, service.primary(), c.Writes, c.Kind == "lone")
		if err != nil {
			return err
		}
		last, err := waitQuiet(ctx, service.primary())
		if err != nil {
			return err
		}
		size, err := bytesBelow(service.Nodes[0].Ledger())
		if err != nil {
			return err
		}
		s.printf("\nAge, one native node: %s, ledger of %.0f MB\n", s.subject, mb(size))
		a := &age{s, service, written, last, mb(size)}
		if c.Kind == "ccf" { // it has no feed, and no readers
			return s.rows(ctx, a.rest, a.receipts, a.join, a.recover)
		}
		service.plan.Readers = 1
		return s.rows(ctx, a.rest, a.receipts, a.feed, a.verify, a.join, a.recover)
	})
}

// patienceFor is the time after which a wait for work on n transactions has failed.
func patienceFor(n int) time.Duration { return waitTimeout + time.Duration(n)*200*time.Microsecond }

// age is a service that has grown old.
type age struct {
	*Suite
	service  *Service
	written  int
	last     synod.TxID
	ledgerMB float64
}

// pass notes work that goes through the whole ledger.
func (a *age) pass(what string, d step) {
	values := map[string]float64{"took_ms": inMillis(d.took), "cpu_ms": inMillis(d.cpu), "ledger_mb_per_s": a.ledgerMB / d.took.Seconds()}
	if d.resident > 0 {
		values["resident_mb"] = mb(d.resident)
	}
	a.figure(what, 0, values)
}

// timed measures what some work costs a process.
func timed(pid int, work func() error) (step, error) {
	began, cpu := time.Now(), cpuTime(pid)
	err := work()
	return step{time.Since(began), cpuTime(pid) - cpu, residentBytes(pid)}, err
}

func (a *age) rest(ctx context.Context) error {
	err := ctxtime.Sleep(ctx, restFor)
	a.figure("at rest", 0, map[string]float64{
		"resident_mb": mb(residentBytes(a.service.Nodes[0].PID)), "state_mb": mb(int64(a.written) * int64(agedKeyBytes+a.ValueBytes)),
	})
	return err
}

func (a *age) receipts(ctx context.Context) error { return a.receiptsAs(ctx, "receipts") }

func (a *age) receiptsAs(ctx context.Context, name string) error {
	each := max(min(agedReceipts, a.written/2)/pastConnections, 1)
	res, err := a.run(ctx, Load{Connections: pastConnections, Each: each, Within: 10 * time.Second, Again: []int{202}, Request: func(c, i int) []byte {
		if i == 0 { // connections are prepared in turn, and CCF closes them if that takes a minute
			c = 0
		}
		return receiptAt(a.last.View)(spreadOver(c*each+i, a.last.SeqNo))
	}}, a.service)
	if err == nil {
		a.figure(name, 0, map[string]float64{"requests_per_s": res.PerSecond(), "cpu_us_per_request": micros(res.CPU[0]), "resident_mb": mb(res.Resident[0])})
	}
	return err
}

func (a *age) feed(ctx context.Context) error {
	d, err := timed(a.service.Nodes[0].PID, func() error { return a.service.readFeed(ctx, a.written) })
	a.pass("feed from the start", d)
	return err
}

// verify runs the command, so that --bin can name an earlier build.
func (a *age) verify(ctx context.Context) error {
	first := a.service.Nodes[0]
	certificate := filepath.Join(first.Dir, "service_cert.pem")
	cmd := exec.CommandContext(ctx, filepath.Join(a.Bin, "synod"), "ledger", "verify", first.Ledger(), "--service-cert", certificate) //nolint:gosec // the user's own binaries
	began := time.Now()
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("synod ledger verify: %w: %s", err, out)
	}
	a.pass("ledger verify", step{took: time.Since(began), cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()})
	return nil
}

// join adds a node from the log, and one from a new snapshot.
func (a *age) join(ctx context.Context) error {
	if err := a.joinFrom(ctx, "the log", false); err != nil {
		return err
	}
	d, err := timed(a.service.Nodes[0].PID, func() error { return a.service.snapshot(ctx) })
	if err != nil {
		return err
	}
	a.pass("snapshot", d)
	return a.joinFrom(ctx, "a snapshot", true)
}

func (a *age) joinFrom(ctx context.Context, source string, snapshot bool) error {
	n, err := a.service.Join(ctx, snapshot)
	if err != nil {
		return err
	}
	d, err := timed(n.PID, func() error {
		if err := a.service.trust(ctx, n); err != nil {
			return err
		}
		if err := a.service.serving(ctx, n); err != nil {
			return err
		}
		return a.service.responds(ctx, n, fmt.Sprintf("%s?id=%d", agedPath, a.written-1))
	})
	if err != nil {
		return err
	}
	a.pass("join from "+source, d)
	if a.service.plan.Readers == 0 { // CCF: the quorum needs this node, and it fetches no old files
		return nil
	}
	if d, err = timed(n.PID, func() error { return a.service.indexed(ctx, n) }); err != nil {
		return err
	}
	a.pass("then its index", d)
	n.process.Kill()
	return os.RemoveAll(n.Dir)
}

func (a *age) recover(ctx context.Context) error {
	r, err := a.service.recover(ctx)
	if err != nil {
		return err
	}
	a.pass("recovery, public part", r.public)
	a.pass("recovery, private part", r.private)
	if n := a.service.Nodes[0]; a.service.plan.Readers > 0 {
		d, err := timed(n.PID, func() error { return a.service.indexed(ctx, n) })
		if err != nil {
			return err
		}
		a.pass("then its index", d)
	}
	// A recovered node first writes a snapshot, which is not the receipts' cost.
	if err := a.service.poll(ctx, func() error {
		if share := idle(ctx, time.Second, a.service.Nodes[0].PID)[0]; share > 20 {
			return fmt.Errorf("the recovered node still uses %.0f %% of a core", share)
		}
		return nil
	}); err != nil {
		return err
	}
	return a.receiptsAs(ctx, "receipts after a recovery")
}

// readFeed reads the first events of the feed of public records.
func (s *Service) readFeed(ctx context.Context, events int) error {
	cert, key, err := keyfile.Read(s.lab.MemberNames[0])
	if err != nil {
		return err
	}
	auditor, err := launcher.Dial("https://"+s.Nodes[0].Address, s.lab.Certificate, client.WithClientCertificate(cert, key))
	if err != nil {
		return err
	}
	defer auditor.Close()
	enough := errors.New("enough")
	err = auditor.Follow(ctx, client.Feed{Path: "/node/changes?maps=public:records", FromStart: true}, func(client.Event) error {
		if events--; events == 0 {
			return enough
		}
		return nil
	})
	if errors.Is(err, enough) {
		return nil
	}
	return err
}

// indexed waits until a node's index has the public record 1.
func (s *Service) indexed(ctx context.Context, n *Node) error {
	return s.responds(ctx, n, agedPath+"/historical/range?id=1")
}

// responds waits until a node responds with 200.
func (s *Service) responds(ctx context.Context, n *Node, path string) error {
	conn, err := dial(ctx, n.Target)
	if err != nil {
		return err
	}
	defer conn.Close()
	return s.poll(ctx, func() error {
		_, err := conn.roundTrip(Get(path))
		return err
	})
}
