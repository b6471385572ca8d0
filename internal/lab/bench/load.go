package bench

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"sync"
	"time"

	"synod/internal/base/ctxtime"
)

// Target is a node that receives load.
type Target struct {
	Address string // host:port
	TLS     *tls.Config
	PID     int // process ID of the node
}

// Load is one run. Each connection sends its next request when it has the response to the
// last one, and with a Rate not before the request is due.
type Load struct {
	Targets     []Target // connections are distributed evenly over them
	Watch       []int    // IDs of the processes whose CPU time is measured
	Connections int
	Duration    time.Duration
	// Rate is the number of requests that are due in each second, over all connections, however
	// slow the responses are. 0 means as many as the service completes.
	Rate int
	// Each is the number of different requests that each connection sends. If it is 0,
	// requests are repeated until the time has passed.
	Each int
	// Within is the time after which the rest of Each is left out; 0 means an hour.
	Within time.Duration
	// Request returns request i of connection c, as bytes to send. Requests are made before
	// the measurement starts, and then repeated.
	Request func(c, i int) []byte
	// Pipeline is the number of HTTP requests in the bytes of one Request; 0 means 1. They count as one.
	Pipeline int
	// Distinct is the number of different requests that a connection repeats; 0 means 100.
	Distinct int
	// Status is the required HTTP status of every response; 0 means 200.
	Status int
	// Again has the statuses after which a request is repeated.
	Again []int
	// Committed requires that every response reports a committed transaction.
	Committed bool

	// pending reports whether a request is repeated because of the response's body. It may be nil.
	pending func(reply) bool
	// check gets each response that counts, with the arguments of its Request. It may be nil.
	check func(c, i int, a reply) error
	// until ends the load before its time, when it is closed. It may be nil.
	until <-chan struct{}
}

// Result is the result of a load.
type Result struct {
	Requests  int
	Completed []int // requests of each target
	Elapsed   time.Duration
	P50, P99  time.Duration
	Slowest   time.Duration
	CPU       []time.Duration // of each watched process, per request
	Resident  []int64         // memory of each watched process at the end, in bytes
}

// PerSecond returns the number of requests per second.
func (r Result) PerSecond() float64 { return float64(r.Requests) / r.Elapsed.Seconds() }

// Run opens the connections, sends one request on each to prepare it, and then starts the
// load. An unexpected response ends the run.
func (l Load) Run(ctx context.Context) (Result, error) {
	if l.Each > 0 {
		l.Duration = cmp.Or(l.Within, time.Hour)
	}
	l.Distinct = cmp.Or(l.Distinct, max(l.Each, 100))
	l.Status = cmp.Or(l.Status, 200)
	conns := make([]*conn, l.Connections)
	for i := range conns {
		c, err := dial(ctx, l.Targets[i%len(l.Targets)])
		if err != nil {
			return Result{}, err
		}
		defer c.Close()
		conns[i] = c
		if _, err := l.once(c, l.Request(i, 0)); err != nil {
			return Result{}, err
		}
	}
	requests := make([][][]byte, l.Connections)
	for c := range requests {
		for i := range l.Distinct {
			requests[c] = append(requests[c], l.Request(c, i))
		}
	}

	before := cpuTimes(l.Watch)
	start := time.Now()
	latencies := make([][]time.Duration, l.Connections)
	errs := make([]error, l.Connections)
	var wg sync.WaitGroup
	for i, c := range conns {
		// Goroutines: one for each connection, for the duration of the load.
		wg.Go(func() {
			latencies[i], errs[i] = l.send(ctx, start, i, func(n int) error {
				a, err := l.once(c, requests[i][n%l.Distinct])
				if err == nil && l.check != nil {
					err = l.check(i, n%l.Distinct, a)
				}
				return err
			})
		})
	}
	wg.Wait()
	res := Result{Elapsed: time.Since(start), CPU: cpuTimes(l.Watch)}
	if err := errors.Join(append(errs, ctx.Err())...); err != nil {
		return Result{}, err
	}
	res.Completed = make([]int, len(l.Targets))
	for i := range latencies {
		res.Completed[i%len(l.Targets)] += len(latencies[i])
	}
	all := slices.Concat(latencies...)
	slices.Sort(all)
	res.Requests = len(all)
	if len(all) == 0 {
		return res, errors.New("no request got a response in time")
	}
	res.P50, res.P99 = quantile(all, 0.50), quantile(all, 0.99)
	res.Slowest = all[len(all)-1]
	for i, pid := range l.Watch {
		res.CPU[i] = (res.CPU[i] - before[i]) / time.Duration(len(all))
		res.Resident = append(res.Resident, residentBytes(pid))
	}
	return res, nil
}

// send sends the requests of one connection, and returns their times. A request that is due while
// the one before has no response yet counts from when it was due. Otherwise a slow response would
// leave out just those requests that it delays ("coordinated omission").
func (l Load) send(ctx context.Context, start time.Time, connection int, request func(n int) error) (latencies []time.Duration, err error) {
	for n := 0; ctx.Err() == nil && (l.Each == 0 || n < l.Each); n++ {
		due := time.Now()
		if l.Rate > 0 {
			due = start.Add(time.Duration(float64(n*l.Connections+connection) * float64(time.Second) / float64(l.Rate)))
		}
		if due.Sub(start) >= l.Duration {
			break
		}
		if early := time.Until(due); l.Rate > 0 && early > 0 {
			if err := ctxtime.Sleep(ctx, early); err != nil {
				return nil, err
			}
			due = time.Now() // a late timer is not the node's fault
		}
		if err := request(n); err != nil {
			return nil, err
		}
		latencies = append(latencies, time.Since(due))
		select {
		case <-l.until:
			return latencies, nil
		default:
		}
	}
	return latencies, nil
}

// once sends a request and makes sure that the response counts.
func (l Load) once(c *conn, request []byte) (reply, error) {
	again := func(a reply) bool { return slices.Contains(l.Again, a.status) || l.pending != nil && l.pending(a) }
	a, err := l.exchange(c, request)
	for first := time.Now(); err == nil && again(a) && time.Since(first) < waitTimeout; {
		time.Sleep(time.Since(first) / 10) // asking takes CPU time from the work that is awaited
		a, err = l.exchange(c, request)
	}
	if err == nil && a.status != l.Status {
		err = fmt.Errorf("status %d where %d was expected: %s", a.status, l.Status, a.body)
	}
	if err == nil && l.Committed && a.outcome != "Committed" {
		err = fmt.Errorf("transaction %s has the status %q, want committed", a.txID, a.outcome)
	}
	return a, err
}

// exchange sends a request. Of a pipeline it returns the first unexpected response, or the last one.
func (l Load) exchange(c *conn, request []byte) (reply, error) {
	a, err := c.exchange(request)
	for i := 1; i < l.Pipeline && err == nil; i++ {
		if a.status == l.Status {
			a, err = c.read()
			continue
		}
		a.body = bytes.Clone(a.body)
		_, err = c.read()
	}
	return a, err
}

func quantile(sorted []time.Duration, q float64) time.Duration {
	return sorted[min(int(q*float64(len(sorted))), len(sorted)-1)]
}

// conn is one keep-alive connection with as little client around it as
// possible, since client and node share the machine.
type conn struct {
	net  *tls.Conn
	r    *bufio.Reader
	body []byte
}

func dial(ctx context.Context, t Target) (*conn, error) {
	c, err := (&tls.Dialer{Config: t.TLS}).DialContext(ctx, "tcp", t.Address)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", t.Address, err)
	}
	return &conn{net: c.(*tls.Conn), r: bufio.NewReaderSize(c, 16<<10)}, nil
}

// Close ends the connection.
func (c *conn) Close() error { return c.net.Close() }

// reply is what a round trip brought back.
type reply struct {
	status int
	txID   string
	// outcome is what became of the transaction, if the request waited for it.
	outcome string
	last    bool   // the node closes the connection after it
	body    []byte // valid until the next round trip
}

// roundTrip sends a request, whose response must have the status 200.
func (c *conn) roundTrip(request []byte) (reply, error) {
	a, err := c.exchange(request)
	if err == nil && a.status != 200 {
		err = fmt.Errorf("status %d where 200 was expected: %s", a.status, a.body)
	}
	return a, err
}

// exchange sends a request and reads the response.
func (c *conn) exchange(request []byte) (reply, error) {
	if _, err := c.net.Write(request); err != nil {
		return reply{}, err
	}
	return c.read()
}

func (c *conn) read() (reply, error) {
	var a reply
	line, err := c.r.ReadSlice('\n')
	if err != nil {
		return a, err
	}
	if len(line) < 12 {
		return a, fmt.Errorf("status line %q", line)
	}
	if a.status, err = strconv.Atoi(string(line[9:12])); err != nil {
		return a, fmt.Errorf("status line %q", line)
	}
	length := 0
	for {
		line, err = c.r.ReadSlice('\n')
		if err != nil {
			return a, err
		}
		line = bytes.TrimRight(line, "\r\n")
		if len(line) == 0 {
			break
		}
		name, value, _ := bytes.Cut(line, []byte(":"))
		switch {
		case bytes.EqualFold(name, []byte("content-length")):
			if length, err = strconv.Atoi(string(bytes.TrimSpace(value))); err != nil {
				return a, fmt.Errorf("content-length %q", value)
			}
		case bytes.EqualFold(name, []byte("x-ms-ccf-transaction-id")):
			a.txID = string(bytes.TrimSpace(value))
		case bytes.EqualFold(name, []byte("connection")):
			a.last = bytes.Contains(value, []byte("close"))
		case bytes.EqualFold(name, []byte("x-synod-status")):
			a.outcome = string(bytes.TrimSpace(value))
		}
	}
	if cap(c.body) < length {
		c.body = make([]byte, length)
	}
	a.body = c.body[:length]
	_, err = io.ReadFull(c.r, a.body)
	return a, err
}

// Post returns a POST request with JSON, as bytes to send.
func Post(path, body string) []byte {
	return fmt.Appendf(nil, "POST %s HTTP/1.1\r\nhost: bench\r\ncontent-type: application/json\r\ncontent-length: %d\r\n\r\n%s", path, len(body), body)
}

// PostCommitted returns a POST request whose response waits until the transaction is
// committed.
func PostCommitted(path, body string) []byte {
	return fmt.Appendf(nil, "POST %s HTTP/1.1\r\nhost: bench\r\nx-synod-wait: committed\r\ncontent-type: application/json\r\ncontent-length: %d\r\n\r\n%s", path, len(body), body)
}

// Get returns a GET request, as bytes to send.
func Get(path string) []byte {
	return fmt.Appendf(nil, "GET %s HTTP/1.1\r\nhost: bench\r\n\r\n", path)
}

// withHeader adds a header line to a request.
func withHeader(request []byte, line string) []byte {
	return bytes.Replace(request, []byte("\r\n"), []byte("\r\n"+line+"\r\n"), 1)
}
