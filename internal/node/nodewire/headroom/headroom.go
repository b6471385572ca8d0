package headroom

import (
	"fmt"
	"math"
	"strings"
	"time"

	"synod"
	"synod/internal/node/nodewire"
)

// The limits at which a warning begins. The rules for Prometheus are made from them too.
const (
	// StateShare is the share of its limit above which the state is nearly full.
	StateShare = 0.8
	// FullShare is the share from which it is full. A write is refused before it would pass the limit,
	// so the state never reaches it.
	FullShare = 0.99
	// RefusingShare is the same for a node that has refused writes.
	RefusingShare = 0.95
	// DiskShare is the share of a disk above which it is nearly full.
	DiskShare = 0.9
	// diskPlenty is the free space, in bytes, with which even such a disk is not.
	diskPlenty = 10 << 30
	// Days is how early growth leads to a warning.
	Days = 14
	// Window is the time over which growth is measured. A whole day includes the busy hours and the quiet ones.
	Window = 24 * time.Hour
	// SpanMin is the shortest time that shows growth. One import or one copy says little about the next days.
	SpanMin = 6 * time.Hour
)

// The values of Warning.Reason.
const (
	ReasonNearlyFull = "NearlyFull"
	ReasonFillsSoon  = "FillsSoon" // it is not nearly full yet, but would be full within Days
)

// Node is what one node reports.
type Node struct {
	ID      synod.NodeID
	Name    string // for people, such as "node 2"
	Metrics nodewire.SynodMetrics
}

// Sample has the sizes of a service at one time, in bytes. They are NaN if no node has reported them.
type Sample struct {
	At       time.Time
	State    float64
	DiskFree float64 // of the node with the least
}

// Warning is zero if there is no reason for one.
type Warning struct {
	Reason, Message string
	Forecast        bool // the message says how many days are left
}

// Report is the result of Check. Its texts can contain a node's words.
type Report struct {
	Full         string // says that the state has no room for many writes, or is ""
	Memory, Disk Warning
	Paused       string // the parts of nodes that wait for a shortage to end, or ""
	Now          Sample
}

// Check judges a service by its nodes, the primary first. past has earlier samples, the oldest first.
// Without them, warnings do not say how many days are left.
func Check(nodes []Node, past []Sample, now time.Time) Report {
	r := Report{Now: Sample{At: now, State: math.NaN(), DiskFree: math.NaN()}, Paused: paused(nodes)}
	r.checkState(nodes, past)
	r.checkDisks(nodes, past)
	return r
}

func (r *Report) checkState(nodes []Node, past []Sample) {
	const advice = ". Delete data, or move to nodes with more memory"
	var m nodewire.SynodMetrics
	refused := false
	for _, n := range nodes {
		refused = refused || n.Metrics.RefusedForState > 0
		if m.StateLimit <= 0 {
			m = n.Metrics
		}
	}
	if m.StateLimit <= 0 {
		return
	}
	r.Now.State = float64(m.StateBytes)
	limit := float64(m.StateLimit)
	share := r.Now.State / limit
	text := fmt.Sprintf("the state takes %.0f %% of its limit of %d MiB", 100*share, m.StateLimit>>20)
	for _, n := range nodes {
		if n.ID != "" && n.ID == m.StateLimitNode {
			text += ", which the memory of " + n.Name + " sets"
		}
	}
	if share >= FullShare || refused && share >= RefusingShare {
		r.Full = text + ", and writes that do not fit into the rest are refused" + advice
		r.Memory = Warning{Reason: ReasonNearlyFull, Message: text}
		return
	}
	growth := perDay(past, r.Now, func(s Sample) float64 { return s.State })
	r.Memory = warn(text, share > StateShare, limit-r.Now.State, growth)
	if r.Memory.Message != "" {
		r.Memory.Message += advice
	}
}

// LeastFree returns the first node whose disk has the least free space. disk returns a size of 0 for a node
// that reports none, and found is false if all do.
func LeastFree[N any](nodes []N, disk func(N) (free, size float64)) (least N, found bool) {
	leastFree := math.Inf(1)
	for _, n := range nodes {
		free, size := disk(n)
		if size > 0 && free < leastFree {
			least, leastFree, found = n, free, true
		}
	}
	return least, found
}

func (r *Report) checkDisks(nodes []Node, past []Sample) {
	least, found := LeastFree(nodes, func(n Node) (free, size float64) {
		return float64(n.Metrics.Process.DiskFree), float64(n.Metrics.Process.DiskSize)
	})
	if !found {
		return
	}
	disk := least.Metrics.Process
	r.Now.DiskFree = float64(disk.DiskFree)
	share := 1 - r.Now.DiskFree/float64(disk.DiskSize)
	text := fmt.Sprintf("the disk of %s is %.0f %% full", least.Name, 100*share)
	growth := perDay(past, r.Now, func(s Sample) float64 { return -s.DiskFree })
	r.Disk = warn(text, share > DiskShare && disk.DiskFree < diskPlenty, r.Now.DiskFree, growth)
}

// perDay returns by how much a size has grown in a day, or 0 if that is not known. Samples from the
// future are those of a clock that was ahead.
func perDay(past []Sample, now Sample, size func(Sample) float64) float64 {
	for _, s := range past {
		age := now.At.Sub(s.At)
		if age >= SpanMin && age <= Window && !math.IsNaN(size(s)) {
			return (size(now) - size(s)) / (age.Hours() / 24)
		}
	}
	return 0
}

// warn takes the bytes that are left, and their daily use.
func warn(text string, nearlyFull bool, left, growth float64) Warning {
	const atRecentGrowth = "; at the recent growth, "
	days := math.Inf(1)
	if growth > 0 {
		days = left / growth
	}
	forecast := days < 1000
	switch {
	case days < 1:
		text += atRecentGrowth + "less than a day is left"
	case days < 2:
		text += atRecentGrowth + "about one day is left"
	case forecast:
		text += atRecentGrowth + fmt.Sprintf("about %d days are left", int(days))
	}
	switch {
	case nearlyFull:
		return Warning{ReasonNearlyFull, text, forecast}
	case days < Days:
		return Warning{ReasonFillsSoon, text, forecast}
	}
	return Warning{}
}

// pausesMax bounds the parts in a report.
const pausesMax = 6

func paused(nodes []Node) string {
	var all []string
	for _, n := range nodes {
		for _, p := range n.Metrics.Paused {
			all = append(all, fmt.Sprintf("%s has paused a part (%.60s), because %.100s", n.Name, p.Part, p.Reason))
		}
	}
	return strings.Join(all[:min(len(all), pausesMax)], "; ")
}
