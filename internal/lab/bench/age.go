package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
)

// DefaultLone is the default number of writes with a signature each, in the section about age.
const DefaultLone = 10_000

const (
	// agedValueBytes makes a record of about 240 bytes.
	agedValueBytes = 224
	agedStateBytes = 8 + agedValueBytes + 2 // see stateBytes
	// restFor is how long a node is left alone before its memory is read.
	restFor = 25 * time.Second
	// agedReceipts is the number of receipts that are each fetched once.
	agedReceipts = 8000
)

// measureAge measures routine work on services that have more and more transactions, each with a new
// key. A row's cost must follow from what has changed, or grow no faster than the ledger.
func (s *Suite) measureAge(ctx context.Context) error {
	last := cmp.Or(s.Transactions, DefaultTransactions)
	for n := min(DefaultTransactions, last); ; n = min(10*n, last) {
		if err := errors.Join(s.aged(ctx, n, false), s.agedNetwork(ctx, n)); err != nil {
			return fmt.Errorf("%d transactions: %w", n, err)
		}
		if n == last {
			return s.aged(ctx, cmp.Or(s.Lone, DefaultLone), true)
		}
	}
}

// fillAged writes n new public keys, beginning with first. Lone writes each wait for their own signature.
func fillAged(ctx context.Context, to Target, first, n int, lone bool) (written int, err error) {
	const piece = 256_000 // a load makes all its requests first
	connections, request := 64, Post
	if lone {
		connections, request = 1, PostCommitted
	}
	value := strings.Repeat("v", agedValueBytes)
	for written < n {
		each := (min(n-written, piece) + connections - 1) / connections
		fill := Load{Targets: []Target{to}, Connections: connections, Each: each, Request: func(c, i int) []byte {
			return request("/app/log/public", fmt.Sprintf(`{"id":%d,"msg":"%s"}`, first+written+c*each+i, value))
		}}
		res, err := fill.Run(ctx)
		if err != nil {
			return written, err
		}
		written += res.Requests
	}
	return written, nil
}

// aged measures one node with n transactions.
func (s *Suite) aged(ctx context.Context, n int, lone bool) error {
	plan := Plan{Binary: "logging", Nodes: 1, Patience: patienceFor(n)}
	return s.with(ctx, plan, func(service *Service) error {
		written, err := fillAged(ctx, service.primary(), 0, n, lone)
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
		s.subject = fmt.Sprintf("%d writes in batches", n)
		if lone {
			s.subject = fmt.Sprintf("%d writes with a signature each", n)
		}
		s.printf("\nAge, one native node: %s, ledger of %.0f MB\n", s.subject, mb(size))
		a := &age{s, service, written, last, mb(size)}
		defer s.table()()
		for _, row := range []func(context.Context) error{a.rest, a.receipts, a.feed, a.verify, a.join, a.recover} {
			if err := row(ctx); err != nil {
				return err
			}
		}
		return nil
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
		"resident_mb": mb(residentBytes(a.service.Nodes[0].PID)), "state_mb": mb(int64(a.written) * agedStateBytes),
	})
	return err
}

func (a *age) receipts(ctx context.Context) error { return a.receiptsAs(ctx, "receipts") }

func (a *age) receiptsAs(ctx context.Context, name string) error {
	each := max(min(agedReceipts, a.written/2)/pastConnections, 1)
	res, err := a.run(ctx, Load{Connections: pastConnections, Each: each, Again: []int{202}, Request: func(c, i int) []byte {
		return receiptAt(a.last.View)(spreadOver(c*each+i, a.last.SeqNo))
	}}, a.service)
	if err == nil {
		a.figure(name, 0, map[string]float64{"requests_per_s": res.PerSecond(), "resident_mb": mb(res.Resident[0])})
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
	cmd := exec.CommandContext(ctx, filepath.Join(a.Bin, "synod"), "ledger", "verify", a.service.Nodes[0].Ledger()) //nolint:gosec // the user's own binaries
	began := time.Now()
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("synod ledger verify: %w: %s", err, out)
	}
	a.pass("ledger verify", step{took: time.Since(began), cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()})
	return nil
}

// join adds a node from the log, and one from a snapshot. They are readers, so the first node needs neither.
func (a *age) join(ctx context.Context) error {
	a.service.plan.Readers = 1
	for _, from := range []string{"the log", "a snapshot"} {
		n, err := a.service.Join(ctx, from == "a snapshot")
		if err != nil {
			return err
		}
		d, err := timed(n.PID, func() error {
			if err := a.service.trust(ctx); err != nil {
				return err
			}
			return a.service.serving(ctx, n)
		})
		if err != nil {
			return err
		}
		a.pass("join from "+from, d)
		if d, err = timed(n.PID, func() error { return a.service.indexed(ctx, n) }); err != nil {
			return err
		}
		a.pass("then its index", d)
		if err := n.Kill(); err != nil {
			return err
		}
	}
	return nil
}

func (a *age) recover(ctx context.Context) error {
	r, err := a.service.recover(ctx)
	if err != nil {
		return err
	}
	a.pass("recovery, public part", r.public)
	a.pass("recovery, private part", r.private)
	return a.receiptsAs(ctx, "receipts after a recovery")
}

// readFeed reads the first events of the feed of public records.
func (s *Service) readFeed(ctx context.Context, events int) error {
	auditor, err := client.Dial("https://"+s.Nodes[0].Address, client.WithServiceCertificate(s.cert),
		client.WithClientCertificate([]byte(s.auditor.CertPEM), []byte(s.auditor.KeyPEM)))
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
	conn, err := dial(ctx, n.Target)
	if err != nil {
		return err
	}
	defer conn.Close()
	return s.poll(ctx, func() error {
		a, err := conn.exchange(Get("/app/log/public/historical/range?id=1"))
		if err == nil && a.status != 200 {
			err = fmt.Errorf("status %d: %s", a.status, a.body)
		}
		return err
	})
}
