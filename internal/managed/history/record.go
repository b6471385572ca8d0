package history

import (
	"encoding/binary"
	"hash/crc32"
	"math"

	"synod/internal/managed/telemetry"
)

// Value names a measurement in a Sample.
type Value int

// The measurements. Rates are per second.
const (
	Up         Value = iota // share of the time in which the node responded, or the network served
	Succeeded               // rate of responses with a status below 400
	Rejected                // rate of responses 4xx
	Refused                 // rate of responses that ask the client to retry: 429, 503, 504
	Failed                  // rate of other responses 5xx
	Entries                 // rate of committed ledger entries
	Signatures              // rate of signatures that the node wrote
	CPU                     // cores in use
	Memory                  // bytes
	DiskFree                // bytes
	DiskSize                // bytes
	Ledger                  // bytes
	latency                 // rates of responses by duration: telemetry.LatencyBuckets values

	placesCount = latency + Value(telemetry.LatencyBuckets) // the values of a record; see valueAt
	stateBytes  = placesCount                               // the size of the state, in samples of the network
	valuesCount = stateBytes + 1
)

// Network is the number that stands for the network itself in Sample.Node. Its samples have only
// Up, the counts of availability.go, and the sizes of sizes.go.
const Network = math.MaxUint16

// Sample has the measurements of one node, or of the network, in one step.
type Sample struct {
	Node int
	// View is the network's view, and App identifies its application, in samples of the network. 0 is
	// unknown.
	View, App uint32
	// Values has NaN for unknown values.
	Values [valuesCount]float64
}

// newSample returns a sample without values.
func newSample(node int) Sample {
	s := Sample{Node: node}
	for i := range s.Values {
		s.Values[i] = math.NaN()
	}
	return s
}

// recordSize is the size of a stored sample: checksum, time, node, view, application and values.
const recordSize = 4 + 4 + 2 + 4 + 4 + 2*int(placesCount)

// valueAt returns the measurement that a place of a node's record has. A longer record would move all others
// in the file, and earlier releases could not read it. So the network's has the state where nodes have their ledger.
func valueAt(node int, place Value) Value {
	if node == Network && place == Ledger {
		return stateBytes
	}
	return place
}

// Values are stored as logarithms, in 65,534 steps between these limits.
const (
	valueMin   = 1e-4
	valueSteps = math.MaxUint16 - 1
	unknown    = math.MaxUint16
)

var perStep = math.Log(1e16/valueMin) / (valueSteps - 1)

func pack(v float64) uint16 {
	switch {
	case math.IsNaN(v):
		return unknown
	case v < valueMin:
		return 0
	}
	return uint16(min(1+math.Round(math.Log(v/valueMin)/perStep), valueSteps))
}

func unpack(v uint16) float64 {
	switch v {
	case unknown:
		return math.NaN()
	case 0:
		return 0
	}
	return valueMin * math.Exp(float64(v-1)*perStep)
}

// encode writes a sample of the step that begins at at, in seconds since 1970.
func (s *Sample) encode(b []byte, at uint32) {
	binary.LittleEndian.PutUint32(b[4:], at)
	binary.LittleEndian.PutUint16(b[8:], uint16(s.Node)) //nolint:gosec // Append checks it
	binary.LittleEndian.PutUint32(b[10:], s.View)
	binary.LittleEndian.PutUint32(b[14:], s.App)
	for i := range placesCount {
		binary.LittleEndian.PutUint16(b[18+2*i:], pack(s.Values[valueAt(s.Node, i)]))
	}
	binary.LittleEndian.PutUint32(b, crc32.ChecksumIEEE(b[4:recordSize]))
}

// decode reads a sample. ok is false if the record is empty or damaged.
func decode(b []byte) (s Sample, at uint32, ok bool) {
	if at = binary.LittleEndian.Uint32(b[4:]); at == 0 || binary.LittleEndian.Uint32(b) != crc32.ChecksumIEEE(b[4:recordSize]) {
		return s, 0, false
	}
	s = newSample(int(binary.LittleEndian.Uint16(b[8:])))
	s.View, s.App = binary.LittleEndian.Uint32(b[10:]), binary.LittleEndian.Uint32(b[14:])
	for i := range placesCount {
		s.Values[valueAt(s.Node, i)] = unpack(binary.LittleEndian.Uint16(b[18+2*i:]))
	}
	return s, at, true
}

// merge returns one sample for several ones, which are in the order of time: sizes are the last
// known ones, counts are sums, and all other values are means.
func merge(all []Sample) Sample {
	out := newSample(all[0].Node)
	for i := range out.Values {
		sum, known := 0.0, 0
		for _, s := range all {
			v := s.Values[i]
			switch {
			case math.IsNaN(v):
			case isCount(s.Node, Value(i)):
				sum, known = sum+v, 1
			case Value(i) >= DiskFree && Value(i) <= Ledger, Value(i) == stateBytes:
				sum, known = v, 1
			default:
				sum, known = sum+v, known+1
			}
		}
		if known > 0 {
			out.Values[i] = sum / float64(known)
		}
	}
	for _, s := range all {
		out.View = max(out.View, s.View)
		if s.App != 0 {
			out.App = s.App
		}
	}
	return out
}
