package httpd

import (
	"errors"
	"io"
	"time"

	"synod/app"
)

const (
	// bodyStep is the first allocation for a body whose bytes have not arrived. So a client
	// that announces a large body but sends little uses no more than this.
	bodyStep = 64 << 10
	// rateMin is the minimum average rate of a large body while memory is short, and of any body
	// while sessions are short, in bytes per second.
	rateMin = 8 << 10
)

// errNoRoom means that there is no memory for the rest of a request.
var errNoRoom = errors.New("no memory left for the rest of the request")

// incoming counts the memory of a request while it arrives.
type incoming struct {
	conn     *conn
	caller   Caller
	taken    int64 // bytes reserved in the session's account, until release
	share    int64 // bytes that count in Budget.bodies
	noted    int   // bytes of the body at the last call of noteProgress
	priority bool
	begun    time.Time     // start of the body
	refused  *app.Response // response of the Handler that refused the head alone
}

// begin records that the head has arrived.
func (in *incoming) begin(r *app.Request) {
	in.caller, in.priority, in.begun = CallerOf(r), HasPriority(r.Path), time.Now()
}

// release releases the memory of the request. It may be called again.
func (in *incoming) release() {
	if in.share > 0 {
		in.conn.account.budget.bodies.Release(in.caller, in.share)
	}
	in.conn.account.Release(in.taken)
	in.taken, in.share = 0, 0
}

// reserve reserves more bytes for a body of which arrived bytes have arrived. While memory
// is short, it returns an error for a client that sends too slowly.
func (in *incoming) reserve(more, arrived int) error {
	if arrived-in.noted >= rateMin {
		in.noted = arrived
		in.conn.noteProgress()
	}
	account := in.conn.account
	if !account.Reserve(int64(more), in.taken, in.priority) {
		return errNoRoom
	}
	in.taken += int64(more)
	if more > 0 && in.taken > workFree && !in.priority && account.large() {
		b := account.budget
		if !b.bodies.Take(in.caller, in.taken-in.share, in.share, b.callerMax()) {
			b.refused.Add(1)
			return errNoRoom
		}
		in.share = in.taken
	}
	if arrived <= bodyStep || !account.budget.isShort() {
		return nil
	}
	if took := time.Since(in.begun); took > stepMax && int64(arrived) < int64(took/time.Second)*rateMin {
		return errNoRoom
	}
	return nil
}

// grow makes room in a body that will have want bytes in total.
func (in *incoming) grow(body []byte, want int64) ([]byte, error) {
	if len(body) < cap(body) || int64(len(body)) >= want {
		return body, in.reserve(0, len(body))
	}
	size := min(want, max(bodyStep, 2*int64(cap(body))))
	if err := in.reserve(int(size)-cap(body), len(body)); err != nil {
		return nil, err
	}
	return append(make([]byte, 0, size), body...), nil
}

// readAll reads a body. size is the announced size, or -1. It stops after most+1 bytes.
func (in *incoming) readAll(r io.Reader, size, most int64) ([]byte, error) {
	want := size + 1 // one byte more, so that the end is found without another allocation
	if size < 0 {
		want = most + 1
	}
	var body []byte
	for {
		var err error
		if body, err = in.grow(body, want); err != nil {
			return nil, err
		}
		n, err := r.Read(body[len(body):cap(body)])
		body = body[:len(body)+n]
		if int64(len(body)) > most || errors.Is(err, io.EOF) {
			return body, nil
		}
		if err != nil {
			return nil, err
		}
	}
}
