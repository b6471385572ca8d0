//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"synod"
)

const (
	writers   = 4                     // each has a connection of its own
	writePace = 40 * time.Millisecond // leaves CPUs to the cluster, which shares them
)

// load writes to a service without a break, and knows what must be there at the end. Each account is
// opened, gets one deposit, and is never used again.
type load struct {
	service
	stop context.CancelFunc
	done sync.WaitGroup

	mu       sync.Mutex
	accounts []*account
	failures map[string]int // responses and errors other than success
	last     time.Time      // the last success
	longest  time.Duration  // the longest time without one, since the last call of event
}

type account struct {
	name             string
	value            int
	opened, deposits write
}

// write is what a client knows about a write. The zero value was not sent.
type write struct {
	sent   bool
	status synod.TxStatus // "" if the write had no response
	tx     string
}

// load starts a load that ends with end.
func (v service) load() *load {
	v.t.Helper()
	ctx, stop := context.WithCancel(v.t.Context())
	l := &load{service: v, stop: stop, failures: map[string]int{}, last: time.Now()}
	for i := range writers {
		c := v.caller()
		l.done.Go(func() { l.write(ctx, c, i) })
	}
	v.t.Cleanup(func() {
		stop()
		l.done.Wait()
	})
	return l
}

func (l *load) write(ctx context.Context, c caller, writer int) {
	pace := time.NewTicker(writePace)
	defer pace.Stop()
	for i := 0; ; i++ {
		select {
		case <-ctx.Done():
			return
		case <-pace.C:
		}
		a := &account{name: fmt.Sprintf("w%d-%d", writer, i), value: writer*1_000_000 + i + 1}
		l.mu.Lock()
		l.accounts = append(l.accounts, a)
		l.mu.Unlock()
		if a.opened = l.send(ctx, c, http.MethodPut, "/app/account/"+a.name, ""); a.opened.status == synod.TxCommitted {
			a.deposits = l.send(ctx, c, http.MethodPost, "/app/deposit/"+a.name, fmt.Sprintf(`{"value":%d}`, a.value))
		}
	}
}

// send sends a write once. A new attempt could not tell its own effect from that of the first.
func (l *load) send(ctx context.Context, c caller, method, path, body string) write {
	w := write{sent: true}
	response, text, err := c.do(ctx, method, path, body)
	failure := ""
	switch {
	case err != nil:
		failure = err.Error()
		if inner := (*url.Error)(nil); errors.As(err, &inner) {
			failure = inner.Err.Error()
		}
	default:
		w.status, w.tx = synod.TxStatus(response.Header.Get("x-synod-status")), response.Header.Get("x-ms-ccf-transaction-id")
		if response.StatusCode >= 300 || w.status != synod.TxCommitted {
			failure = fmt.Sprintf("%s %s: %.200s", response.Status, w.status, text)
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if failure == "" {
		l.longest = max(l.longest, time.Since(l.last))
		l.last = time.Now()
	} else if ctx.Err() == nil {
		l.failures[failure]++
	}
	return w
}

// event runs what happens under load, and prints how long it took and how long clients could not write.
// It returns the second.
func (l *load) event(what string, happens func()) time.Duration {
	l.t.Helper()
	l.mu.Lock()
	l.longest = 0
	l.mu.Unlock()
	began := time.Now()
	happens()
	took := time.Since(began)
	l.mu.Lock()
	defer l.mu.Unlock()
	longest := max(l.longest, time.Since(l.last))
	l.t.Logf("FIGURE %s: %.1f s, without a write for %.1f s", what, took.Seconds(), longest.Seconds())
	return longest
}

// end stops the load, and reads all accounts. Each committed write must be there, and none that was
// reported as invalid.
func (l *load) end() {
	l.t.Helper()
	l.stop()
	l.done.Wait()
	readers, wrong := sync.WaitGroup{}, make([][]string, writers)
	for i := range writers {
		c := l.caller()
		readers.Go(func() {
			for j := i; j < len(l.accounts); j += writers {
				if problem := l.check(c, l.accounts[j]); problem != "" {
					wrong[i] = append(wrong[i], problem)
				}
			}
		})
	}
	readers.Wait()
	for _, problem := range slices.Concat(wrong...) {
		l.t.Error(problem)
	}
	committed := 0
	for _, a := range l.accounts {
		for _, w := range []write{a.opened, a.deposits} {
			if w.status == synod.TxCommitted {
				committed++
			}
		}
	}
	if committed == 0 {
		l.t.Error("no write was committed")
	}
	l.t.Logf("%d writes committed; failures: %v", committed, l.failures)
}

// check compares an account with what its writer knows. It returns what is wrong, or "".
func (l *load) check(c caller, a *account) string {
	for _, w := range []*write{&a.opened, &a.deposits} {
		if w.tx == "" || w.status == synod.TxCommitted || w.status == synod.TxInvalid {
			continue
		}
		var tx struct {
			Status synod.TxStatus `json:"status"`
		}
		if code, err := l.read(c, "/node/tx?transaction_id="+w.tx, &tx); err != nil || code != http.StatusOK {
			return fmt.Sprintf("transaction %s: status %d, %v", w.tx, code, err)
		}
		w.status = tx.Status
	}
	var found struct{ Balance int }
	code, err := l.read(c, "/app/account/"+a.name, &found)
	if err != nil {
		return fmt.Sprintf("account %s: %v", a.name, err)
	}
	missing := code == http.StatusNotFound
	switch {
	case code != http.StatusOK && !missing:
		return fmt.Sprintf("account %s: status %d", a.name, code)
	case missing && a.opened.status == synod.TxCommitted:
		return fmt.Sprintf("account %s is missing, but transaction %s is committed", a.name, a.opened.tx)
	case !missing && a.opened.status == synod.TxInvalid:
		return fmt.Sprintf("account %s exists, but transaction %s is invalid", a.name, a.opened.tx)
	case a.deposits.status == synod.TxCommitted && found.Balance != a.value:
		return fmt.Sprintf("account %s has %d, but transaction %s with %d is committed", a.name, found.Balance, a.deposits.tx, a.value)
	case found.Balance != 0 && (found.Balance != a.value || !a.deposits.sent || a.deposits.status == synod.TxInvalid):
		return fmt.Sprintf("account %s has %d, but its deposit of %d was not committed", a.name, found.Balance, a.value)
	}
	return ""
}

// read reads a JSON document, again until the service responds.
func (l *load) read(c caller, path string, into any) (code int, err error) {
	ctx, cancel := context.WithTimeout(l.t.Context(), time.Minute)
	defer cancel()
	for {
		response, text, err := c.do(ctx, http.MethodGet, path, "")
		switch {
		case ctx.Err() != nil:
			return 0, fmt.Errorf("no response in a minute: %w", err)
		case err == nil && response.StatusCode == http.StatusOK:
			return http.StatusOK, json.Unmarshal([]byte(text), into)
		case err == nil && response.StatusCode < 500:
			return response.StatusCode, nil
		}
		select {
		case <-ctx.Done():
		case <-time.After(writePace):
		}
	}
}
