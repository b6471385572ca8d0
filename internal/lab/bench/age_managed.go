package bench

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
)

const (
	// continuousFor is how long continuous backup is watched. It copies once a minute.
	continuousFor = 130 * time.Second
	// A client writes with these pauses: during continuous backup, and while nodes change.
	quietPause, busyPause = 500 * time.Millisecond, 50 * time.Millisecond
)

// agedNetwork measures a managed network with n keys.
func (s *Suite) agedNetwork(ctx context.Context, n int) error {
	return s.withNetwork(ctx, 1, 5*patienceFor(n), func(m *network) error {
		// One node, without the server's proxy, is filled in a third of the time.
		nodes, err := m.nodes(ctx)
		if err != nil {
			return err
		}
		if m.written, err = s.fillAged(ctx, Target{Address: nodes[0].Address, TLS: m.endpoint.TLS}, n, false); err != nil {
			return err
		}
		s.subject = fmt.Sprintf("%d keys, managed", n)
		s.printf("\nAge, a managed network of native nodes: %d keys. CPU time and memory are the server's\n", n)
		err = s.rows(ctx, m.backups, m.continuous, m.tables, m.scale, m.heal, m.upgrade, m.restore)
		if ctx.Err() != nil || s.LinkRate == 0 {
			return err
		}
		s.subject += fmt.Sprintf(", %d Mbit/s", s.LinkRate)
		return errors.Join(err, throttled(ctx, s.LinkRate, func() error { return s.rows(ctx, m.heal, m.upgrade, m.restore) }))
	})
}

// row measures some work: what it costs the server, and what it adds to the backups and the ledger.
func (m *network) row(what string, work func() error) error {
	sizes := func() (store, ledger int64) {
		// A directory that does not exist yet has 0 bytes.
		store, _ = bytesBelow(filepath.Join(m.dir, "synod-server", "backups"))
		ledger, _ = bytesBelow(filepath.Join(m.dir, "synod-server", "networks", "age", "nodes", "0", "ledger"))
		return store, ledger
	}
	store, ledger := sizes()
	d, err := timed(m.server.Process.Pid, work)
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	values := map[string]float64{"took_ms": inMillis(d.took), "cpu_ms": inMillis(d.cpu), "resident_mb": mb(d.resident)}
	if storeNow, ledgerNow := sizes(); storeNow > store {
		if values["stored_mb"] = mb(storeNow - store); ledgerNow > ledger {
			values["ledger_growth_mb"] = mb(ledgerNow - ledger)
		}
	}
	m.figure(what, 0, values)
	return nil
}

// rowUnderWrites is row, while a client commits new records. None may be lost.
func (m *network) rowUnderWrites(ctx context.Context, what string, pause time.Duration, work func() error) error {
	var wg sync.WaitGroup
	var longest time.Duration
	var writeErr error
	working, done := context.WithCancel(ctx)
	// Goroutine: the client. It ends after the work, and is waited for.
	wg.Go(func() { longest, writeErr = m.write(ctx, func() bool { return ctxtime.Sleep(working, pause) == nil }) })
	err := m.row(what, work)
	done()
	wg.Wait()
	if err := errors.Join(err, writeErr); err != nil {
		return err
	}
	m.Figures[len(m.Figures)-1].Values["longest_write_ms"] = inMillis(longest)
	return m.hasRecords(ctx, m.written, m.written)
}

// write commits new records for as long as more says so, and returns the longest time for one. It
// repeats a write that fails, as happens when the primary changes.
func (m *network) write(ctx context.Context, more func() bool) (longest time.Duration, err error) {
	var c *conn
	hangUp := func() {
		if c != nil {
			_ = c.Close() // no response is due
			c = nil
		}
	}
	defer hangUp()
	for ; more(); m.written++ {
		began := time.Now()
		if err := poll(ctx, func() (err error) {
			if c == nil {
				if c, err = dial(ctx, m.endpoint); err != nil {
					return err
				}
			}
			if _, err = (Load{Status: 200, Committed: true}).once(c, PostCommitted(agedPath, m.agedRecord(m.written))); err != nil {
				hangUp()
			}
			return err
		}); err != nil {
			return longest, fmt.Errorf("write record %d: %w", m.written, err)
		}
		longest = max(longest, time.Since(began))
	}
	return longest, nil
}

// hasRecords checks the number of records, and continues after them.
func (m *network) hasRecords(ctx context.Context, least, most int) error {
	return poll(ctx, func() error {
		c, err := dial(ctx, m.endpoint)
		if err != nil {
			return err
		}
		defer c.Close()
		a, err := c.roundTrip(Get(agedPath + "/count"))
		if err != nil {
			return err
		}
		n, err := strconv.Atoi(string(a.body))
		if err != nil || n < least || n > most {
			return fmt.Errorf("the network has %s records, want %d to %d", a.body, least, most)
		}
		m.written = n
		return nil
	})
}

func (m *network) backups(ctx context.Context) error {
	create := func() error { return m.synod(ctx, nil, "backup create age --timeout %s", m.patience) }
	if err := m.row("first backup", create); err != nil {
		return err
	}
	end := m.written + 100
	if _, err := m.write(ctx, func() bool { return m.written < end }); err != nil {
		return err
	}
	return m.row("second backup, 100 writes later", create)
}

func (m *network) continuous(ctx context.Context) error {
	if err := m.synod(ctx, nil, "backup schedule age --continuous"); err != nil {
		return err
	}
	for _, what := range []string{"continuous backup, its beginning", "continuous backup at 2 writes/s"} {
		if err := m.rowUnderWrites(ctx, what, quietPause, func() error { return ctxtime.Sleep(ctx, continuousFor) }); err != nil {
			return err
		}
	}
	return m.synod(ctx, nil, "backup schedule age --continuous=false")
}

// tablePage is a response of the portal about a table.
type tablePage struct {
	Reading bool
	Stopped string
	At      synod.TxID
	Since   synod.SeqNo // the server has forgotten earlier states
	Rows    []struct{}
}

// shows reports whether the page has the state after a transaction, or the oldest that is kept if that one is forgotten.
func (p tablePage) shows(seqno synod.SeqNo) bool {
	return len(p.Rows) > 0 && p.At.SeqNo == max(seqno, p.Since)
}

// tables measures the portal's table of records: its present rows, a state in the middle of its history, and a search.
func (m *network) tables(ctx context.Context) error {
	web, err := m.signIn(ctx)
	if err != nil {
		return err
	}
	defer web.CloseIdleConnections()
	show := func(what, query string, right func(tablePage) bool) error {
		return m.row("the portal's tables, "+what, func() error {
			page, err := m.tablePage(ctx, web, query)
			if err == nil && !right(page) {
				err = fmt.Errorf("the page has %d rows at transaction %s", len(page.Rows), page.At)
			}
			return err
		})
	}
	written := synod.SeqNo(m.written) //nolint:gosec // not negative
	present := func(p tablePage) bool { return len(p.Rows) > 0 && p.At.SeqNo >= written }
	return errors.Join(
		show("first visit", "", present),
		show("then their history", fmt.Sprint("&at=", written/2), func(p tablePage) bool { return p.shows(written / 2) }),
		show("a search of all rows", "&contains=absent", func(p tablePage) bool { return len(p.Rows) == 0 }),
		show("again", "", present),
	)
}

// tablePage asks for the table of records as the portal's page does, until the server has read the whole ledger.
func (m *network) tablePage(ctx context.Context, web *http.Client, query string) (tablePage, error) {
	for began := time.Now(); time.Since(began) < m.patience; {
		var page tablePage
		err := m.portal(ctx, web, "GET /networks/age/tables?table=public:records"+query, "", &page)
		switch {
		case err != nil:
			return page, err
		case page.Stopped != "":
			return page, fmt.Errorf("the page stops: %s", page.Stopped)
		case !page.Reading:
			return page, nil
		}
	}
	return tablePage{}, fmt.Errorf("the page is still reading after %s", m.patience)
}

func (m *network) scale(ctx context.Context) error {
	return m.rowUnderWrites(ctx, "from one node to three", busyPause, func() error {
		if err := m.synod(ctx, nil, "network update age --node-count 3 --timeout %s", m.patience); err != nil {
			return err
		}
		return m.until(ctx, anyNode)
	})
}

func (m *network) heal(ctx context.Context) error {
	nodes, err := m.nodes(ctx)
	i := slices.IndexFunc(nodes, func(n managedNode) bool { return n.Role == "Backup" })
	if err != nil || i < 0 {
		return errors.Join(err, errors.New("the network has no follower"))
	}
	lost, err := os.FindProcess(nodes[i].PID)
	if err != nil {
		return err
	}
	return m.rowUnderWrites(ctx, "a killed node is replaced", busyPause, func() error {
		return errors.Join(lost.Kill(), m.until(ctx, func(n managedNode) bool { return n.NodeID != nodes[i].NodeID }))
	})
}

func (m *network) upgrade(ctx context.Context) error {
	binary, err := os.ReadFile(filepath.Join(m.bin, "logging"))
	if err != nil {
		return err
	}
	next := fmt.Sprint("next", len(m.Figures))
	if err := os.WriteFile(filepath.Join(m.dir, next), append(binary, next...), 0o700); err != nil { //nolint:gosec // a binary
		return err
	}
	return m.rowUnderWrites(ctx, "upgrade", busyPause, func() error {
		if err := errors.Join(m.synod(ctx, nil, "server releases add %s ./%[1]s", next), m.synod(ctx, nil, "upgrade start age %s --no-wait", next)); err != nil {
			return err
		}
		if err := poll(ctx, func() error { return m.vote(ctx) }); err != nil {
			return err
		}
		if err := m.until(ctx, func(n managedNode) bool { return n.Release == next }); err != nil {
			return err
		}
		return m.synod(ctx, nil, "network wait age --updated --timeout %s", m.patience)
	})
}

func (m *network) restore(ctx context.Context) error {
	var made struct{ Backup struct{ Share string } }
	before := m.written
	if err := m.rowUnderWrites(ctx, "backup from new nodes", busyPause, func() error {
		return m.synod(ctx, &made, "backup create age --timeout %s", m.patience)
	}); err != nil {
		return err
	}
	cert := filepath.Join(m.dir, "age", "service_cert.pem")
	err := m.row("restore, until it is open", func() error {
		if err := errors.Join(m.synod(ctx, nil, "backup restore age %s --in-place --timeout %s", made.Backup.Share, m.patience),
			os.Rename(cert, filepath.Join(m.dir, "previous.pem"))); err != nil {
			return err
		}
		for _, next := range []func() error{
			func() error {
				return errors.Join(m.synod(ctx, nil, "identity get --url %s --out age/service_cert.pem", m.url),
					m.member(ctx, "recovery open --previous-identity previous.pem"))
			},
			func() error { return m.member(ctx, "recovery share submit") },
		} {
			if err := pollFor(ctx, m.patience, next); err != nil {
				return err
			}
		}
		return m.synod(ctx, nil, "network wait age --healthy --timeout %s", m.patience)
	})
	if err := errors.Join(err, m.pin()); err != nil {
		return err
	}
	if err := m.hasRecords(ctx, before, m.written); err != nil {
		return err
	}
	return m.rowUnderWrites(ctx, "then the ledger on all nodes", busyPause, func() error { return m.until(ctx, anyNode) })
}
