package history

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"slices"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/telemetry"
	"synod/internal/node/series"
)

// PointsMax is the maximum number of points of a series.
const PointsMax = 600

// steps are the possible steps of a response, in seconds. Each is a multiple of a tier's step.
var steps = [...]uint32{10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 14400}

// choose returns the step for a period, and the coarsest tier that has it.
func choose(now, from, to time.Time, points int) (step uint32, t tier) {
	oldest := 0
	for oldest < len(tiers)-1 && now.Sub(from) > time.Duration(tiers[oldest].step*(tiers[oldest].count-1))*time.Second {
		oldest++
	}
	step = steps[len(steps)-1]
	for _, s := range steps {
		if s >= tiers[oldest].step && to.Sub(from) <= time.Duration(s)*time.Duration(points-1)*time.Second {
			step = s
			break
		}
	}
	for _, t := range slices.Backward(tiers[:]) {
		if step%t.step == 0 {
			return step, t
		}
	}
	panic("history: no tier for the step") // the steps above are multiples
}

// Read returns the measurements of a network from one time to another, with at most points values in
// each series. Without data, all values are NaN.
func (s *Store) Read(n model.Network, now, from, to time.Time, points int, nodes bool) (*model.MetricRange, error) {
	if points < 2 || points > PointsMax {
		points = PointsMax
	}
	step, t := choose(now, from, to, points)
	first, last := uint32(from.Unix())/step*step, uint32(to.Unix())/step*step //nolint:gosec // until 2106
	r := &model.MetricRange{From: from.UTC(), To: to.UTC(), Step: int(step), Times: []int64{}, Events: []model.MetricEvent{}}
	for at := first; at <= last; at += step {
		r.Times = append(r.Times, int64(at))
	}
	newest, err := s.newestDue(n, now)
	if err != nil {
		return nil, err
	}
	by, err := s.readNodes(n, t, first, last+step-1)
	if err != nil {
		return nil, err
	}
	r.Events = append(r.Events, changes(by[Network])...)
	grid := map[int][]*Sample{}
	for node, all := range by {
		grid[node] = arrange(all, first, step, len(r.Times))
	}
	own := grid[Network]
	delete(grid, Network)
	r.Network = total(len(r.Times), grid, own)
	for _, node := range slices.Sorted(maps.Keys(grid)) {
		if nodes {
			one := map[int][]*Sample{node: grid[node]}
			m := total(len(r.Times), one, grid[node])
			m.Writes = nil
			r.Nodes = append(r.Nodes, model.NodeMeasurements{Node: node, Measurements: m})
		}
	}
	setAvailability(r, n, own, t, newest)
	return r, nil
}

// Latest returns the measurements of a network in the last minute, as series of one value.
func (s *Store) Latest(n model.Network, now time.Time) (model.Measurements, error) {
	const minute = 60
	from := uint32(now.Unix()) - minute //nolint:gosec // until 2106
	by, err := s.readNodes(n, tiers[0], from, from+minute)
	if err != nil {
		return model.Measurements{}, err
	}
	grid := map[int][]*Sample{}
	for node, all := range by {
		grid[node] = arrange(all, from-minute, 3*minute, 1)
	}
	own := grid[Network]
	delete(grid, Network)
	return total(1, grid, own), nil
}

// timed is a sample with the begin of its step.
type timed struct {
	at uint32
	Sample
}

// readNodes returns the samples of each node.
func (s *Store) readNodes(n model.Network, t tier, from, to uint32) (map[int][]timed, error) {
	by := map[int][]timed{}
	f, err := os.Open(s.fileOf(n))
	if errors.Is(err, fs.ErrNotExist) {
		return by, nil
	}
	if err != nil {
		return nil, fmt.Errorf("metrics history: %w", err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("metrics history: %w", err)
	}
	for c := range int((info.Size() + columnSize - 1) / columnSize) {
		for at, sample := range records(f, c, t, from, to) {
			by[sample.Node] = append(by[sample.Node], timed{at, sample})
		}
	}
	for _, all := range by { // a node can have had several columns
		slices.SortStableFunc(all, func(a, b timed) int { return int(a.at) - int(b.at) })
	}
	return by, nil
}

// arrange returns one sample for each step, or nil.
func arrange(all []timed, first, step uint32, count int) []*Sample {
	out, parts := make([]*Sample, count), make([][]Sample, count)
	for _, s := range all {
		if i := (s.at - first) / step; s.at >= first && int(i) < count {
			parts[i] = append(parts[i], s.Sample)
		}
	}
	for i, p := range parts {
		if len(p) > 0 {
			out[i] = new(merge(p))
		}
	}
	return out
}

// changes returns the elections and the deployments of applications, as the network's samples show
// them.
func changes(all []timed) []model.MetricEvent {
	var found []model.MetricEvent
	var before Sample // the last known values
	for _, s := range all {
		at := time.Unix(int64(s.at), 0).UTC()
		if before.View != 0 && s.View > before.View {
			found = append(found, model.MetricEvent{At: at, Kind: model.EventElection, Text: fmt.Sprintf("New primary elected (view %d)", s.View)})
		}
		if before.App != 0 && s.App != 0 && s.App != before.App {
			found = append(found, model.MetricEvent{At: at, Kind: model.EventApplication, Text: "Application deployed"})
		}
		if s.View != 0 {
			before.View = s.View
		}
		if s.App != 0 {
			before.App = s.App
		}
	}
	return found
}

// total combines the samples of nodes. own has the share of the time that was available.
func total(count int, nodes map[int][]*Sample, own []*Sample) model.Measurements {
	empty := func() model.Series {
		s := make(model.Series, count)
		for i := range s {
			s[i] = math.NaN()
		}
		return s
	}
	m := model.Measurements{
		Available: empty(), Requests: empty(), Rejected: empty(), Refused: empty(), Failed: empty(), Latency50: empty(), Latency99: empty(),
		Writes: empty(), CPU: empty(), Memory: empty(), Ledger: empty(), DiskUsed: empty(),
	}
	for i := range count {
		if own != nil && own[i] != nil {
			m.Available[i] = own[i].Values[Up]
		}
		entries, signatures, succeeded := math.NaN(), math.NaN(), math.NaN()
		var durations [telemetry.LatencyBuckets]float64
		for _, all := range nodes {
			s := all[i]
			if s == nil {
				continue
			}
			sum(&succeeded, s.Values[Succeeded])
			sum(&m.Rejected[i], s.Values[Rejected])
			sum(&m.Refused[i], s.Values[Refused])
			sum(&m.Failed[i], s.Values[Failed])
			sum(&signatures, s.Values[Signatures])
			sum(&m.CPU[i], s.Values[CPU])
			sum(&m.Memory[i], s.Values[Memory])
			most(&entries, s.Values[Entries])
			most(&m.Ledger[i], s.Values[Ledger])
			if size := s.Values[DiskSize]; size > 0 {
				most(&m.DiskUsed[i], max(1-s.Values[DiskFree]/size, 0))
			}
			for k := range durations {
				if v := s.Values[int(latency)+k]; v > 0 {
					durations[k] += v
				}
			}
		}
		m.Requests[i] = succeeded + m.Rejected[i] + m.Refused[i] + m.Failed[i]
		m.Writes[i] = max(entries-signatures, 0)
		m.Latency50[i], m.Latency99[i] = Quantile(durations, 0.5), Quantile(durations, 0.99)
	}
	return m
}

func sum(total *float64, v float64) {
	if math.IsNaN(*total) {
		*total = v
	} else if !math.IsNaN(v) {
		*total += v
	}
}

func most(highest *float64, v float64) {
	if math.IsNaN(*highest) || v > *highest {
		*highest = v
	}
}

// Quantile returns the duration below which a share of the responses was, in milliseconds, from the
// number of responses in each of telemetry's buckets. It is NaN without responses.
func Quantile(durations [telemetry.LatencyBuckets]float64, share float64) float64 {
	all := 0.0
	for _, v := range durations {
		all += v
	}
	if all == 0 {
		return math.NaN()
	}
	left, from := share*all, 0.0
	for i, v := range durations {
		if i == len(series.LatencyBounds) { // no upper limit: this is the least that it was
			break
		}
		to := series.LatencyBounds[i].Seconds() * 1000
		if v > 0 && left <= v {
			return from + (to-from)*left/v
		}
		left, from = left-v, to
	}
	return from
}
