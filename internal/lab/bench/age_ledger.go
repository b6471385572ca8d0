package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/ledgerapp/wire"
	"synod/internal/node/nodewire"
)

const (
	// agedPages is the number of pages in a row. Each is of another collection.
	agedPages = 200
	// manyReceipts are more than historical_cache_soft_limit has room for.
	manyReceipts = 250_000
)

// oldLedger is a service of synod-ledger with many entries.
type oldLedger struct {
	*Suite
	*entries
	unlisted []int // collections that were not listed yet, in random order
}

// agedLedger fills a ledger of one node, reads from it, and adds a node.
func (s *Suite) agedLedger(ctx context.Context, plan Plan, count int) error {
	plan.Binary, plan.Ledger = ledgerBinary, true
	s.subject = fmt.Sprintf("%d entries", count)
	return s.with(ctx, plan, func(service *Service) error {
		l := &oldLedger{s, &entries{service: service, size: s.ValueBytes}, rand.Perm(min(count, collections))} //nolint:gosec // a sample
		s.printf("\nAge, a private ledger: %s in %d collections\n", s.subject, len(l.unlisted))
		if err := s.rows(ctx, func(ctx context.Context) error { return l.grow(ctx, count) }); err != nil {
			return err
		}
		first := service.Nodes[0]
		return s.rows(ctx, l.rest("at rest"),
			l.pages("page from a random entry", first, true), l.pages("first page", first, false), l.pagesByTime(first),
			l.proofs("first receipts", min(agedReceipts, count/2)), l.proofs("further receipts", manyReceipts),
			l.rest("at rest after the reads"), l.join)
	})
}

// note notes a row, with the node's memory now and its highest so far.
func (l *oldLedger) note(what string, n *Node, values map[string]float64) {
	values["resident_mb"], values["peak_mb"] = mb(residentBytes(n.PID)), mb(peakBytes(n.PID))
	l.figure(what, 0, values)
}

// grow appends count entries, and waits until they are committed.
func (l *oldLedger) grow(ctx context.Context, count int) error {
	const piece = 1_000_000
	n := l.service.Nodes[0]
	d, err := timed(n.PID, func() error {
		for len(l.written) < count {
			if err := l.fill(ctx, min(piece, count-len(l.written))); err != nil {
				return err
			}
			l.printf("  %s written: %d\n", time.Now().Format(time.TimeOnly), len(l.written))
		}
		// This commit covers all entries before it.
		last := Post(entriesPath+"&waitForCommit=true", `{"contents":"end"}`)
		return l.service.poll(ctx, func() error {
			return connected(ctx, n, func(c *conn) error { _, err := c.roundTrip(last); return err })
		})
	})
	if err != nil {
		return err
	}
	size, sizeErr := bytesBelow(n.Ledger())
	var m nodewire.Metrics
	_, err = l.service.lab.Client.Get(ctx, "/node/metrics", &m)
	l.note("filling", n, map[string]float64{
		"requests_per_s": float64(count) / d.took.Seconds(), "cpu_us_per_request": micros(d.cpu) / float64(count),
		"ledger_mb": mb(size), "signatures": float64(m.Synod.Signatures),
	})
	return errors.Join(sizeErr, err)
}

func (l *oldLedger) rest(what string) func(context.Context) error {
	return func(ctx context.Context) error {
		err := ctxtime.Sleep(ctx, restFor)
		l.note(what, l.service.Nodes[0], map[string]float64{})
		return err
	}
}

func (l *oldLedger) proofs(what string, count int) func(context.Context) error {
	return func(ctx context.Context) error {
		res, err := l.receipts(ctx, pastConnections, count, time.Minute)
		if err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		values := loadValues(res)
		values["entries"] = float64(res.Requests)
		l.note(what, l.service.Nodes[0], values)
		return nil
	}
}

// nextCollection returns the entries of a collection that no node was asked for yet.
func (l *oldLedger) nextCollection() []writtenEntry {
	c := l.unlisted[0]
	l.unlisted = l.unlisted[1:]
	return l.collection(c)
}

// pageValues returns the figures of agedPages pages, from the time of each and the CPU time of all.
func pageValues(times []time.Duration, cpu time.Duration) map[string]float64 {
	slices.Sort(times)
	return map[string]float64{
		"p50_ms": inMillis(quantile(times, 0.50)), "p99_ms": inMillis(quantile(times, 0.99)), "slowest_ms": inMillis(slices.Max(times)),
		"cpu_us_per_request": micros(cpu) / agedPages,
	}
}

// pages times default pages, one after the other. First pages alone would flatter a large ledger:
// they all lie under its first signatures.
func (l *oldLedger) pages(what string, n *Node, anywhere bool) func(context.Context) error {
	return func(ctx context.Context) error {
		return connected(ctx, n, func(c *conn) error {
			get := c.roundTrip
			if n != l.service.Nodes[0] {
				get = c.locally
			}
			var times []time.Duration
			cpu, listed := cpuTime(n.PID), 0
			for range agedPages {
				want, query := l.nextCollection(), ""
				if anywhere {
					want = want[rand.IntN(max(len(want)-pageSize, 0)+1):] //nolint:gosec // a sample
					query = "&fromTransactionId=" + want[0].id.String()
				}
				began := time.Now()
				if err := l.page(ctx, get, query, want); err != nil {
					return fmt.Errorf("%s: %w", what, err)
				}
				times, listed = append(times, time.Since(began)), listed+min(len(want), pageSize)
			}
			values := pageValues(times, cpuTime(n.PID)-cpu)
			values["entries"] = float64(listed) / agedPages
			l.note(what, n, values)
			return nil
		})
	}
}

// join adds a node from the newest snapshot. Both times count from the start of its process.
func (l *oldLedger) join(ctx context.Context) error {
	began := time.Now()
	n, err := l.service.Join(ctx, true)
	if err != nil {
		return err
	}
	if err := l.service.trust(ctx, n); err != nil {
		return err
	}
	if err := l.service.serving(ctx, n); err != nil {
		return err
	}
	await := func(what string, try func(*conn) error) error {
		var wrong error // waiting does not excuse it
		err := l.service.poll(ctx, func() error {
			err := connected(ctx, n, try) // a session that was forwarded once can stay so
			if errors.Is(err, errWrongList) {
				wrong, err = err, nil
			}
			return err
		})
		if err := errors.Join(wrong, err); err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		l.note(what, n, map[string]float64{"took_ms": inMillis(time.Since(began)), "total_cpu_ms": inMillis(cpuTime(n.PID))})
		return nil
	}
	want := l.nextCollection()
	if err := await("new node, first list", func(c *conn) error { return l.page(ctx, c.roundTrip, "", want) }); err != nil {
		return err
	}
	if err := await("new node, all files", func(c *conn) error { return l.listsItself(ctx, c) }); err != nil {
		return err
	}
	return l.pages("new node, page from a random entry", n, true)(ctx)
}

// listsItself checks that a node lists the first entry without the primary. It fetches the newest
// files first, so it then has all.
func (l *oldLedger) listsItself(ctx context.Context, c *conn) error {
	all := l.collection(0)
	return l.page(ctx, func(request []byte) (reply, error) {
		a, err := c.locally(request)
		if err == nil && hasState(a, wire.Loading) {
			err = errors.New("the node lacks a file")
		}
		return a, err
	}, "&maxpagesize=1", all[:1])
}

// locally is roundTrip for a read that a follower must not pass to the primary.
func (c *conn) locally(request []byte) (reply, error) {
	return c.roundTrip(withHeader(request, "x-synod-consistency: linearizable"))
}

// connected calls use with a new connection to a node.
func connected(ctx context.Context, n *Node, use func(*conn) error) error {
	c, err := dial(ctx, n.Target)
	if err != nil {
		return err
	}
	defer c.Close()
	return use(c)
}
