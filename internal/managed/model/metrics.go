package model

import (
	"encoding/json"
	"math"
	"strconv"
	"time"
)

// Series has one value for each step. A value is NaN if it is unknown: JSON has null there.
type Series []float64

// MarshalJSON writes four significant digits, which is what the stored values have.
func (s Series) MarshalJSON() ([]byte, error) {
	b := append(make([]byte, 0, 8*len(s)), '[')
	for i, v := range s {
		if i > 0 {
			b = append(b, ',')
		}
		switch {
		case math.IsNaN(v):
			b = append(b, "null"...)
		case v >= 1e6 && v < 1e15: // no exponent, so that people can read it
			b = strconv.AppendFloat(b, math.Round(v), 'f', 0, 64)
		default:
			b = strconv.AppendFloat(b, v, 'g', 4, 64)
		}
	}
	return append(b, ']'), nil
}

// UnmarshalJSON reads null as NaN.
func (s *Series) UnmarshalJSON(text []byte) error {
	var all []*float64
	if err := json.Unmarshal(text, &all); err != nil {
		return err
	}
	*s = make(Series, len(all))
	for i, v := range all {
		if (*s)[i] = math.NaN(); v != nil {
			(*s)[i] = *v
		}
	}
	return nil
}

// Measurements has the series of a network or of one node. Rates are per second.
type Measurements struct {
	// Available is the share of the time in which the network is known to have served clients, from 0
	// to 1. Of a node, it is the share in which the node responded to the server.
	Available Series `json:"available"`
	// Requests are the responses to clients of the application. Rejected, Refused and Failed are those
	// with an error: 4xx; 429, 503 and 504; and other 5xx.
	Requests Series `json:"requests"`
	Rejected Series `json:"rejected"`
	Refused  Series `json:"refused"`
	Failed   Series `json:"failed"`
	// Latency50 and Latency99 are the duration below which 50 % and 99 % of the responses were, in
	// milliseconds.
	Latency50 Series `json:"latency50"`
	Latency99 Series `json:"latency99"`
	// Writes are the committed transactions. A node has none.
	Writes Series `json:"writes,omitempty"`
	CPU    Series `json:"cpu"`         // CPUs in use
	Memory Series `json:"memoryBytes"` // resident
	Ledger Series `json:"ledgerBytes"` // of the node with the largest one
	// DiskUsed is the share of the disk with the ledger that is used, of the node with the fullest one.
	DiskUsed Series `json:"diskUsed"`
}

// NodeMeasurements are the measurements of one node.
type NodeMeasurements struct {
	Node int `json:"node"`
	Measurements
}

// MetricEvent is something that explains a change of the values.
type MetricEvent struct {
	At   time.Time `json:"at"`
	Kind string    `json:"kind"` // EventElection, EventApplication, or another that the server adds
	Text string    `json:"text"`
	// Incident and Operation name what the event belongs to, if it does.
	Incident  int64  `json:"incident,omitempty"`
	Operation string `json:"operation,omitempty"`
}

// Kinds of events that the measurements show.
const (
	EventElection    = "election"
	EventApplication = "application"
)

// MetricsKept is how long measurements are kept.
const MetricsKept = 30 * 24 * time.Hour

// MetricRange has the measurements of a period.
type MetricRange struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	Step int       `json:"step"` // seconds
	// Times are when the steps begin, in seconds since 1970.
	Times   []int64            `json:"times"`
	Network Measurements       `json:"network"`
	Nodes   []NodeMeasurements `json:"nodes,omitempty"`
	Events  []MetricEvent      `json:"events"`
	// Availability sums up the period.
	Availability *Availability `json:"availability,omitempty"`
}

// Availability divides the time in which a network should have served clients. The time before it opened
// and its pauses are left out.
type Availability struct {
	ServedSeconds float64 `json:"servedSeconds"`
	DownSeconds   float64 `json:"downSeconds"`
	// UnknownSeconds is the time without a measurement, for example because the server was off.
	UnknownSeconds float64 `json:"unknownSeconds"`
}

// Share returns the share of the time in which the network is known to have served. It is NaN if nothing
// was measured.
func (a Availability) Share() float64 {
	measured := a.ServedSeconds + a.DownSeconds
	if measured == 0 {
		return math.NaN()
	}
	return a.ServedSeconds / (measured + a.UnknownSeconds)
}
