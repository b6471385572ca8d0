package idempotency

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"synod"
	"synod/app"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// ResponseMax is the size of the largest response that is kept, in bytes of body and header.
const ResponseMax = 1 << 20

// State says whether a record has its response.
type State byte

// The states. They are stored.
const (
	Kept       State = iota // the record has the response
	NotKept                 // the response was too large, a stream, or for a guessable key
	Unfinished              // the response depends on the transaction's ID: see Key.Finish
)

// Record is what a service remembers of a write.
type Record struct {
	SeqNo    synod.SeqNo // of the write
	Time     time.Time   // by the clock of its primary
	State    State
	Response *app.Response // only the status, unless State is Kept
	Final    app.Header    // the fields of app.Context.SetFinalHeader, unless Ordered
	Ordered  bool          // Response is the one after app.Context.Ordered
	Held     bool          // the handler has called app.Context.HoldUntilCommitted

	request [32]byte
}

// The layout of a record. Numbers are little-endian. After the fixed part come the header, the final
// header and the body. A header is its number of fields, and each name and value after its length,
// all as unsigned varints.
const (
	format     = 1 // the first byte
	formatHeld = 2 // in its place, so that a node of 0.6.0 refuses a record that it would not hold
	stateAt    = 1
	statusAt   = 2  // 2 bytes
	timeAt     = 4  // 8 bytes: seconds since the epoch
	seqnoAt    = 12 // 8 bytes; 0 means the transaction that wrote the row
	requestAt  = 20 // 32 bytes
	fieldsAt   = 52
)

var errUnreadable = errors.New("the record of this Idempotency-Key has an unknown format, so the request was not executed again")

// Put adds the record of a handler's response to a transaction in which Find has found none. It
// returns the record's weight in bytes.
func (k *Key) Put(tx *kv.Tx, c *app.Context, now time.Time) int {
	k.depend(tx)
	r := Record{Time: now, State: k.stateFor(c.Response()), Response: c.Response(), Final: c.FinalHeaders(), Held: c.IsHeld(), request: k.request}
	if c.AwaitsID() && !k.Guessable {
		r.State = Unfinished
	}
	return k.put(tx, &r)
}

// Finish adds the response to the unfinished record that the write with this seqno has left. It
// returns the record's weight, or 0 if there is no such record.
func (k *Key) Finish(tx *kv.Tx, seqno synod.SeqNo, resp *app.Response) int {
	r, err := k.Find(tx)
	if err != nil || r == nil || r.State != Unfinished || r.SeqNo != seqno {
		return 0
	}
	r.State, r.Response = k.stateFor(resp), resp
	return k.put(tx, r)
}

func (k *Key) stateFor(resp *app.Response) State {
	size := len(resp.Body)
	for _, f := range resp.Header {
		size += len(f.Name) + len(f.Value)
	}
	if k.Guessable || resp.Stream != nil || size > ResponseMax {
		return NotKept
	}
	return Kept
}

func (k *Key) put(tx *kv.Tx, r *Record) int {
	value := r.encode()
	tx.Put(tables.Idempotency, k.row[:], value)
	return weight(value)
}

func (r *Record) encode() []byte {
	var header, final app.Header
	var body []byte
	if r.State == Kept {
		header, final, body = r.Response.Header, r.Final, r.Response.Body
	}
	b := append(make([]byte, 0, fieldsAt+64+len(body)), format, byte(r.State))
	if r.Held {
		b[0] = formatHeld
	}
	b = binary.LittleEndian.AppendUint16(b, uint16(r.Response.Status)) //nolint:gosec // three digits
	b = binary.LittleEndian.AppendUint64(b, uint64(r.Time.Unix()))     //nolint:gosec // timeOf converts it back
	b = binary.LittleEndian.AppendUint64(b, uint64(r.SeqNo))
	b = append(b, r.request[:]...)
	return append(appendHeader(appendHeader(b, header), final), body...)
}

func appendHeader(b []byte, header app.Header) []byte {
	b = binary.AppendUvarint(b, uint64(len(header)))
	for _, f := range header {
		b = append(binary.AppendUvarint(b, uint64(len(f.Name))), f.Name...)
		b = append(binary.AppendUvarint(b, uint64(len(f.Value))), f.Value...)
	}
	return b
}

// timeOf returns the time of an encoded record, in seconds since the epoch.
func timeOf(value []byte) int64 {
	if len(value) < fieldsAt {
		return 0
	}
	return int64(binary.LittleEndian.Uint64(value[timeAt:])) //nolint:gosec // see encode
}

// decode reads the row that a transaction has written. The body shares memory with value.
func decode(value []byte, written synod.SeqNo) (*Record, error) {
	if len(value) < fieldsAt || value[0] != format && value[0] != formatHeld || State(value[stateAt]) > Unfinished {
		return nil, errUnreadable
	}
	resp := &app.Response{Status: int(binary.LittleEndian.Uint16(value[statusAt:]))}
	r := &Record{
		SeqNo: synod.SeqNo(binary.LittleEndian.Uint64(value[seqnoAt:])), Time: time.Unix(timeOf(value), 0),
		State: State(value[stateAt]), Response: resp, Held: value[0] == formatHeld, request: [32]byte(value[requestAt:fieldsAt]),
	}
	r.Ordered = r.SeqNo != 0 && r.State == Kept
	if r.SeqNo == 0 {
		r.SeqNo = written
	}
	rest := value[fieldsAt:]
	for _, header := range []*app.Header{&resp.Header, &r.Final} {
		var ok bool
		if *header, rest, ok = cutHeader(rest); !ok {
			return nil, errUnreadable
		}
	}
	if len(rest) > 0 {
		resp.Body = slices.Clip(rest)
	}
	return r, nil
}

func cutHeader(b []byte) (header app.Header, rest []byte, ok bool) {
	fields, n := binary.Uvarint(b)
	if n <= 0 {
		return nil, nil, false
	}
	rest = b[n:]
	for range fields {
		var f app.Field
		for _, text := range []*string{&f.Name, &f.Value} {
			size, n := binary.Uvarint(rest)
			if n <= 0 || size > uint64(len(rest[n:])) {
				return nil, nil, false
			}
			*text, rest = string(rest[n:][:size]), rest[n:][size:]
		}
		header = append(header, f)
	}
	return header, rest, true
}
