package telemetry

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/base/ctxtime"
	"synod/internal/store/wholefile"
)

const (
	// exportEvery is the time between two checks for new log lines.
	exportEvery = time.Second
	// exportBackoffMax bounds the pause after a failed request, unless the receiver asks for a
	// longer one.
	exportBackoffMax = time.Minute
	// exportBatchMax is the approximate size of one request, in bytes. Many receivers and their
	// proxies accept 1 MiB.
	exportBatchMax = 512 << 10
)

// Sources returns the newest log file of each node, by network and ordinal.
type Sources func(ctx context.Context) (map[string]map[int]string, error)

// Exporter sends nodes' log lines to a receiver, by OTLP over HTTP. Its methods may be called while
// it runs.
type Exporter struct {
	Endpoint string            // https://host:port/v1/logs
	Headers  map[string]string // may contain secrets
	Sources  Sources
	State    string // file that stores the position of the export
	Log      *slog.Logger

	transport http.RoundTripper // for tests with their own clock; nil is the network

	mu       sync.Mutex
	networks map[string]*progress // guarded by mu

	reading sync.Mutex // held while one network's logs are in memory
}

// progress is the state of the export for one network. While sending is set, only the goroutine
// that sends uses at and linesMax.
type progress struct {
	at       Cursor
	linesMax int // per request, after a request was too large; 0 is no limit
	sending  bool
	pause    time.Duration // after the last failure; 0 after a success
	due      time.Time     // time of the next attempt

	exported, dropped uint64 // lines since the start
	failing           string // why the last request failed; "" if it succeeded
	said              string // the last reason that was logged
}

// Run exports until the context ends. Each network has its own requests, so that networks do not
// wait for each other.
func (e *Exporter) Run(ctx context.Context) error {
	to, err := newOTLPClient(e.Endpoint, e.Headers)
	if err != nil {
		return fmt.Errorf("log export: %w", err)
	}
	if e.transport != nil {
		to.client.Transport = e.transport
	}
	defer to.client.CloseIdleConnections()
	if err := e.readState(ctx); err != nil {
		return err
	}
	var sending sync.WaitGroup
	defer sending.Wait()
	for said := ""; ; {
		sources, err := e.Sources(ctx)
		if err != nil {
			if err.Error() != said && ctx.Err() == nil {
				said = err.Error()
				e.Log.WarnContext(ctx, "failed to list log files for export; retrying", "err", said)
			}
		} else {
			said = ""
			for network, p := range e.selectNetworks(sources) {
				// Goroutine: sends this network's log lines, until the context ends or a request fails. Run waits.
				sending.Go(func() { e.exportNetwork(ctx, to, network, sources[network], p) })
			}
		}
		if ctxtime.Sleep(ctx, exportEvery) != nil || ctx.Err() != nil {
			return nil
		}
	}
}

// selectNetworks marks and returns the networks to export now. It forgets deleted networks.
func (e *Exporter) selectNetworks(sources map[string]map[int]string) map[string]*progress {
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.networks, func(network string, p *progress) bool { return sources[network] == nil && !p.sending })
	due := map[string]*progress{}
	for network := range sources {
		p := e.networks[network]
		if p == nil {
			p = &progress{at: Cursor{}} // from the oldest line
			e.networks[network] = p
		}
		if !p.sending && !time.Now().Before(p.due) {
			p.sending, due[network] = true, p
		}
	}
	return due
}

// exportNetwork sends the new lines of a network, until none is left or a request fails.
func (e *Exporter) exportNetwork(ctx context.Context, to *otlpClient, network string, files map[int]string, p *progress) {
	defer e.rest(p)
	for ctx.Err() == nil {
		body, lines, next, err := e.nextBatch(network, files, p)
		if err != nil {
			e.delayRetry(ctx, network, p, outcome{verdict: again, reason: err.Error()})
			return
		}
		if lines == 0 {
			e.advance(ctx, network, p, next, 0, outcome{})
			return
		}
		o := to.post(ctx, body)
		switch {
		case ctx.Err() != nil && o.verdict == again:
			return // stopped: the next start sends these lines
		case o.verdict == taken:
			e.advance(ctx, network, p, next, lines, o)
			if p.linesMax *= 2; p.linesMax > LinesMax {
				p.linesMax = 0
			}
		case o.verdict == smaller && lines > 1:
			p.linesMax = lines / 2
		case o.verdict == again:
			e.delayRetry(ctx, network, p, o)
			return
		default: // rejected. The receiver may reject the next lines too, so they wait
			o.rejected = lines
			e.advance(ctx, network, p, next, lines, o)
			e.delayRetry(ctx, network, p, o)
			return
		}
	}
}

// nextBatch reads the next lines and encodes them as a request.
func (e *Exporter) nextBatch(network string, files map[int]string, p *progress) (body []byte, count int, next Cursor, err error) {
	e.reading.Lock()
	defer e.reading.Unlock()
	lines, next, err := Read(files, Query{After: p.at, Limit: p.linesMax, Bytes: exportBatchMax})
	if err != nil || len(lines) == 0 {
		return nil, 0, next, err
	}
	body, err = encodeRequest(network, lines, time.Now())
	return body, len(lines), next, err
}

func (e *Exporter) rest(p *progress) {
	e.mu.Lock()
	defer e.mu.Unlock()
	p.sending = false
}

// advance moves the position behind lines that the receiver has accepted or rejected, and stores
// it.
func (e *Exporter) advance(ctx context.Context, network string, p *progress, next Cursor, lines int, o outcome) {
	e.mu.Lock()
	defer e.mu.Unlock()
	p.at = next
	if lines == 0 {
		return
	}
	dropped := min(o.rejected, lines)
	p.exported += uint64(lines - dropped) //nolint:gosec // not negative
	p.dropped += uint64(dropped)          //nolint:gosec // not negative
	if o.verdict == taken {
		if p.failing != "" {
			e.Log.InfoContext(ctx, "log export works again", "network", network)
		}
		p.failing, p.pause = "", 0
	}
	switch {
	case o.reason == p.said: // log each reason once
	case dropped > 0:
		e.Log.WarnContext(ctx, "log receiver rejected lines; they are not sent again and remain in the nodes' log files", "network", network, "lines", dropped, "reason", o.reason)
	case o.reason != "":
		e.Log.WarnContext(ctx, "log receiver returned a warning", "network", network, "reason", o.reason)
	}
	p.said = o.reason
	if err := e.writeState(); err != nil {
		e.Log.WarnContext(ctx, "failed to store the position of the log export; a restart sends lines again", "err", err.Error())
	}
}

// delayRetry sets the time of the next attempt after a failed request.
func (e *Exporter) delayRetry(ctx context.Context, network string, p *progress, o outcome) {
	e.mu.Lock()
	defer e.mu.Unlock()
	p.pause = backoff.Next(p.pause, exportEvery, exportBackoffMax)
	p.due = time.Now().Add(max(p.pause/2+rand.N(p.pause/2+1), o.retryAfter)) //nolint:gosec // no secret
	if o.verdict == again && p.said != o.reason {
		e.Log.WarnContext(ctx, "log export failed; retrying", "network", network, "reason", o.reason)
	}
	p.failing, p.said = o.reason, o.reason
}

// Failing returns why the last export of a network's log lines failed; "" if it succeeded.
func (e *Exporter) Failing(network string) string {
	e.mu.Lock()
	defer e.mu.Unlock()
	if p := e.networks[strings.ToLower(network)]; p != nil {
		return p.failing
	}
	return ""
}

// readState reads the positions of an earlier export. If the file is damaged, all lines are sent
// again, so that none is lost.
func (e *Exporter) readState(ctx context.Context) error {
	state := map[string]Cursor{}
	text, err := os.ReadFile(e.State)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("log export: %w", err)
	}
	if err == nil {
		if err := json.Unmarshal(text, &state); err != nil {
			e.Log.WarnContext(ctx, "failed to read the position of the log export; sending all lines again", "file", e.State, "err", err.Error())
			state = nil
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.networks = map[string]*progress{}
	for network, at := range state {
		if at == nil {
			at = Cursor{}
		}
		e.networks[network] = &progress{at: at}
	}
	return nil
}

// writeState stores the positions. The caller holds mu.
func (e *Exporter) writeState() error {
	state := map[string]Cursor{}
	for _, network := range slices.Sorted(maps.Keys(e.networks)) {
		state[network] = e.networks[network].at
	}
	text, err := json.Marshal(state)
	if err != nil {
		return err
	}
	return wholefile.Write(e.State, text, 0o600)
}
