package progress

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"
)

// Status is how far one step has come.
type Status struct {
	Step  string        // such as "verifying the ledger"
	Done  int64         // in bytes
	Total int64         // in bytes; 0 if unknown
	Left  time.Duration // estimated; 0 if unknown
	// Entries: Done and Total count entries of a ledger instead of bytes.
	Entries bool
}

// String returns a line such as "verifying the ledger: 40 % of 439.0 MB, about 12s left".
func (s Status) String() string {
	if s.Total <= 0 {
		return fmt.Sprintf("%s: %s", s.Step, s.amount(s.Done))
	}
	line := fmt.Sprintf("%s: %d %% of %s", s.Step, s.Percent(), s.amount(s.Total))
	if s.Left > 0 {
		line += fmt.Sprintf(", about %s left", max(s.Left.Round(time.Second), time.Second))
	}
	return line
}

// Percent returns the share that is done, from 0 to 100. It is 0 if the total is unknown.
func (s Status) Percent() int {
	if s.Total <= 0 {
		return 0
	}
	return int(float64(min(s.Done, s.Total)) * 100 / float64(s.Total))
}

// Complete reports whether the step has reached its total.
func (s Status) Complete() bool { return s.Total > 0 && s.Done >= s.Total }

func (s Status) amount(n int64) string {
	switch {
	case s.Entries:
		return fmt.Sprintf("%d entries", n)
	case n >= 1e9:
		return fmt.Sprintf("%.1f GB", float64(n)/1e9)
	}
	return fmt.Sprintf("%.1f MB", float64(n)/1e6)
}

// Estimate returns the time for the rest of total, if done took elapsed. It is 0 if unknown, and during
// the first 5 % unless they take a minute: the time to start would count as the pace.
func Estimate(done, total int64, elapsed time.Duration) time.Duration {
	tooEarly := done < total/20 && elapsed < time.Minute
	if done <= 0 || done >= total || tooEarly {
		return 0
	}
	const longest = 1000 * time.Hour // the product could overflow
	return time.Duration(min(float64(elapsed)*float64(total-done)/float64(done), float64(longest)))
}

type key struct{}

func listener(ctx context.Context) func(Status) {
	listen, _ := ctx.Value(key{}).(func(Status))
	return listen
}

// Listen returns a context whose meters call listen, and then the listeners that ctx already has.
// Meters call it from the goroutine that does the work, so it must be quick.
func Listen(ctx context.Context, listen func(Status)) context.Context {
	outer := listener(ctx)
	return context.WithValue(ctx, key{}, func(s Status) {
		listen(s)
		if outer != nil {
			outer(s)
		}
	})
}

// Unheard returns a context without the listeners of ctx: for a server, whose work is not its caller's.
func Unheard(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, nil) }

// Report passes on the status of work that runs elsewhere, such as in a node. To [Watch], each call is progress.
func Report(ctx context.Context, s Status) {
	if listen := listener(ctx); listen != nil {
		listen(s)
	}
}

// ErrStalled is the cause with which Watch ends a context.
var ErrStalled = errors.New("no progress")

// Watch returns a context that ends when none of its meters has begun or advanced for limit.
// context.Cause then wraps ErrStalled.
func Watch(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(limit, func() { cancel(fmt.Errorf("%w for %s", ErrStalled, limit)) })
	return Listen(ctx, func(Status) { timer.Reset(limit) }), func() {
		timer.Stop()
		cancel(nil)
	}
}

// interval is the least time between two reports of a meter.
const interval = 100 * time.Millisecond

// Meter counts the bytes of one step. It is safe for concurrent use.
type Meter struct {
	listen func(Status) // nil if nobody listens
	began  time.Time

	mu     sync.Mutex
	status Status    // guarded by mu
	told   time.Time // guarded by mu
}

// Begin starts a step of total bytes; 0 if the total is unknown.
func Begin(ctx context.Context, step string, total int64) *Meter {
	m := &Meter{listen: listener(ctx), began: time.Now(), status: Status{Step: step, Total: total}}
	if m.told = m.began; m.listen != nil {
		m.listen(m.status)
	}
	return m
}

// Add counts bytes that are done. Work that reads some bytes twice still ends at its total.
func (m *Meter) Add(bytes int64) {
	if m.listen == nil || bytes <= 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	wasComplete := m.status.Complete()
	m.status.Done += bytes
	if m.status.Complete() {
		m.status.Done = m.status.Total
	}
	now := time.Now()
	if now.Sub(m.told) >= interval || m.status.Complete() && !wasComplete {
		m.told, m.status.Left = now, Estimate(m.status.Done, m.status.Total, now.Sub(m.began))
		m.listen(m.status)
	}
}

// Reader returns a reader that counts what is read from r.
func (m *Meter) Reader(r io.Reader) io.Reader { return io.TeeReader(r, counter{m}) }

// ReaderAt returns a reader that counts what is read from r.
func (m *Meter) ReaderAt(r io.ReaderAt) io.ReaderAt { return readerAt{m, r} }

type readerAt struct {
	meter *Meter
	file  io.ReaderAt
}

func (r readerAt) ReadAt(p []byte, at int64) (int, error) {
	n, err := r.file.ReadAt(p, at)
	r.meter.Add(int64(n))
	return n, err
}

type counter struct{ *Meter }

func (c counter) Write(p []byte) (int, error) {
	c.Add(int64(len(p)))
	return len(p), nil
}
