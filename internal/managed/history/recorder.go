package history

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/managed/model"
	"synod/internal/managed/telemetry"
)

// askingMax is the number of networks that are measured at the same time.
const askingMax = 64

// gapMax is the longest time between two counts that still gives a rate. Without it, a missed
// measurement would hide the requests around it, which tend to be the slow ones.
const gapMax = time.Minute

// Recorder measures all networks, and stores the result.
type Recorder struct {
	Store    *Store
	Networks func(ctx context.Context) ([]model.Network, error)
	Log      *slog.Logger
	// After is called after each round, with the networks. It may be nil.
	After func(ctx context.Context, all []model.Network)

	count func(ctx context.Context, address, certificate string) (telemetry.Counts, error) // for tests; nil asks the node

	mu    sync.Mutex
	nodes map[string]*nodeState // guarded by mu: by network and node
}

// nodeState is what a recorder knows of a node.
type nodeState struct {
	client *client.Client
	opened string // address and certificate of client
	counts telemetry.Counts
	at     time.Time // of counts; zero before the first response
	seen   time.Time // when the node was last part of the network
}

// Run measures the networks in each step until ctx ends.
func (r *Recorder) Run(ctx context.Context) error {
	r.nodes = map[string]*nodeState{}
	defer r.closeBefore(time.Now().Add(time.Hour))
	said := ""
	for {
		now := time.Now()
		next := now.Truncate(Step).Add(Step)
		if ctxtime.Sleep(ctx, next.Sub(now)) != nil {
			return nil //nolint:nilerr // the server stops
		}
		networks, err := r.Networks(ctx)
		if err == nil {
			err = r.round(ctx, networks, next)
			if r.After != nil && ctx.Err() == nil {
				r.After(ctx, networks)
			}
		}
		if ctx.Err() != nil {
			return nil
		}
		if text := errorText(err); text != said { // log each reason once
			if said = text; err != nil {
				r.Log.WarnContext(ctx, "failed to record metrics; retrying", "err", text)
			}
		}
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// round measures all networks once. It returns the first error of the store.
func (r *Recorder) round(ctx context.Context, networks []model.Network, at time.Time) error {
	var asking sync.WaitGroup
	slots, first := make(chan struct{}, askingMax), make(chan error, 1)
	for _, n := range networks {
		early := measuredFrom(n).Sub(at)
		justCreated := early > 0 && early < time.Minute // a later time is from a clock that was ahead
		if n.Desired.Deleted || justCreated {
			continue
		}
		slots <- struct{}{}
		// Goroutines: one for each network, which owns its file. Their requests time out; round waits.
		asking.Go(func() {
			defer func() { <-slots }()
			err := r.Store.record(n, at, r.measure(ctx, n))
			if err != nil {
				select {
				case first <- err:
				default:
				}
			}
		})
	}
	asking.Wait()
	r.closeBefore(at.Add(-Step))
	r.Store.Retain(networks, at)
	select {
	case err := <-first:
		return err
	default:
		return nil
	}
}

// measure returns the samples of a network and of its nodes.
func (r *Recorder) measure(ctx context.Context, n model.Network) []Sample {
	samples := []Sample{networkSample(n)}
	if !n.EverServed() || n.Status.RunningState == model.RunningPaused {
		return samples
	}
	nodes := slices.DeleteFunc(slices.Clone(n.Status.Nodes), func(node model.NodeStatus) bool {
		return node.Role == model.RoleRetired || node.Address == "" || node.Ordinal >= Network
	})
	measured, counts := make([]Sample, len(nodes)), make([]telemetry.Counts, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		// Goroutines: one request to each node, with a timeout. The caller waits.
		asking.Go(func() { measured[i], counts[i] = r.measureNode(ctx, n, node) })
	}
	asking.Wait()
	newest := telemetry.Counts{} // the node with the last entries knows the application
	for i, node := range nodes {
		if node.Role == model.RolePrimary {
			samples[0].View = uint32(node.View) //nolint:gosec // only compared
		}
		if counts[i].CommittedSeqno > newest.CommittedSeqno {
			newest = counts[i]
		}
	}
	samples[0].App = newest.AppChecksum
	samples[0].setSizes(counts)
	return append(samples, measured...)
}

// measureNode returns the sample of a node, and its counts.
func (r *Recorder) measureNode(ctx context.Context, n model.Network, node model.NodeStatus) (s Sample, counts telemetry.Counts) {
	state := r.stateOf(fmt.Sprint(n.ID.Key(), " ", node.Ordinal, " ", node.NodeID))
	s = newSample(node.Ordinal)
	counts, err := r.ask(ctx, state, node.Address, n.Status.ServiceCertificate)
	now := time.Now()
	if err != nil {
		s.Values[Up] = 0
		return s, telemetry.Counts{}
	}
	s.Values[Up] = 1
	if state.at.IsZero() { // a new network counts from 0, so that its first requests appear
		state.counts, state.at = telemetry.Counts{Requests: &telemetry.RequestCounts{}}, n.CreatedAt
	}
	passed := now.Sub(state.at)
	s.fill(counts, state.counts, passed, passed <= gapMax)
	state.counts, state.at = counts, now
	return s, counts
}

// stateOf returns the state of a node. Only one goroutine uses it at a time.
func (r *Recorder) stateOf(key string) *nodeState {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.nodes[key]
	if s == nil {
		s = &nodeState{}
		r.nodes[key] = s
	}
	s.seen = time.Now()
	return s
}

// closeBefore forgets the nodes that were last seen before a time.
func (r *Recorder) closeBefore(at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for key, s := range r.nodes {
		if s.seen.Before(at) {
			if s.client != nil {
				s.client.Close()
			}
			delete(r.nodes, key)
		}
	}
}

func (r *Recorder) ask(ctx context.Context, s *nodeState, address, certificate string) (telemetry.Counts, error) {
	if r.count != nil {
		return r.count(ctx, address, certificate)
	}
	if s.client == nil || s.opened != address+certificate {
		c, err := telemetry.Dial(address, certificate)
		if err != nil {
			return telemetry.Counts{}, err
		}
		if s.client != nil {
			s.client.Close()
		}
		s.client, s.opened = c, address+certificate
	}
	return telemetry.Count(ctx, s.client)
}

// fill sets the values of a node from its counts. Rates need earlier counts of the same process.
func (s *Sample) fill(c, before telemetry.Counts, passed time.Duration, known bool) {
	rate := func(v Value, now, then float64) {
		if known && passed > 0 && now >= then {
			s.Values[v] = (now - then) / passed.Seconds()
		}
	}
	if c.CommittedSeqno > 0 && before.CommittedSeqno > 0 {
		rate(Entries, float64(c.CommittedSeqno), float64(before.CommittedSeqno))
		rate(Signatures, float64(c.Signatures), float64(before.Signatures))
	}
	if q, b := c.Requests, before.Requests; q != nil && b != nil {
		rate(Succeeded, q.Succeeded, b.Succeeded)
		rate(Rejected, q.Rejected, b.Rejected)
		rate(Refused, q.Refused, b.Refused)
		rate(Failed, q.Failed, b.Failed)
		for i := range q.Latency {
			rate(latency+Value(i), q.Latency[i], b.Latency[i])
		}
	}
	if p := c.Process; p != nil {
		if b := before.Process; b != nil {
			rate(CPU, p.CPUSeconds, b.CPUSeconds)
		}
		for v, bytes := range map[Value]float64{Memory: p.MemoryBytes, DiskFree: p.DiskFree, DiskSize: p.DiskSize, Ledger: p.LedgerBytes} {
			if s.Values[v] = bytes; bytes == 0 && v != DiskFree {
				s.Values[v] = math.NaN() // the node's system does not report it
			}
		}
	}
}
