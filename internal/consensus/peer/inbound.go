package peer

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/base/progress"
)

// inbound is a connection that a peer dialled. It receives the peer's messages and calls,
// and sends the responses.
type inbound struct {
	links  *Links
	id     synod.NodeID
	w      *wire
	ctx    context.Context // of the connection; ends when the connection closes
	cancel context.CancelCauseFunc

	turn    chan struct{} // buffer of one: the goroutine that holds it may write
	writers atomic.Int32  // number of goroutines that write or wait to write; the last one flushes
	tasks   sync.WaitGroup

	mu      sync.Mutex
	serving map[uint64]context.CancelFunc
	bytes   int // size of the requests that are being served
}

func newInbound(ctx context.Context, l *Links, id synod.NodeID, w *wire) *inbound {
	in := &inbound{links: l, id: id, w: w, turn: make(chan struct{}, 1), serving: map[uint64]context.CancelFunc{}}
	in.ctx, in.cancel = context.WithCancelCause(ctx)
	return in
}

// run serves the peer until the connection breaks.
func (in *inbound) run() {
	defer context.AfterFunc(in.ctx, func() { _ = in.w.raw.Close() })()
	// Goroutine: writes keep-alives until the connection ends. The connection waits.
	in.tasks.Go(in.keepAlive)
	in.leave(in.read())
	in.tasks.Wait()
}

// leave closes the connection and removes it from the list.
func (in *inbound) leave(err error) {
	in.cancel(err)
	in.links.mu.Lock()
	defer in.links.mu.Unlock()
	if in.links.inbound[in.id] == in {
		delete(in.links.inbound, in.id)
	}
}

func (in *inbound) calls() int {
	in.mu.Lock()
	defer in.mu.Unlock()
	return len(in.serving)
}

// keepAlive sends keep-alive frames when there is nothing else to send.
func (in *inbound) keepAlive() {
	for ctxtime.Sleep(in.ctx, ctxtime.UntilNext(keepAliveInterval)) == nil {
		in.write(kindKeepAlive, nil, nil)
	}
}

// read receives messages and calls until the connection breaks.
func (in *inbound) read() error {
	for {
		kind, n, err := readHeader(in.w.r)
		if err != nil {
			return err
		}
		switch kind {
		case kindMessage:
			var m []byte
			if m, err = in.content(n); err == nil {
				in.links.config.Message(in.id, m)
			}
		case kindRequest:
			err = in.readRequest(n)
		case kindCancel:
			err = in.readCancel()
		case kindHello, kindRefusal, kindResponse, kindFailure:
			err = fmt.Errorf("%w: type %d from the side that dialled", errFrame, kind)
		default:
			_, err = in.w.r.Discard(n)
		}
		if err != nil {
			return err
		}
	}
}

// content reads the content of a message or a request.
func (in *inbound) content(n int) ([]byte, error) {
	if in.links.config.Arriving == nil || n <= in.w.r.Buffered() {
		return in.links.content(in.ctx, in.w.r, n)
	}
	return in.links.content(in.ctx, &arrivingReader{in: in, reported: time.Now()}, n)
}

// arrivingEvery is the shortest time between two calls of Config.Arriving for a peer.
const arrivingEvery = 100 * time.Millisecond

// arrivingReader calls Config.Arriving while it gets enough bytes. If any byte counted, a primary's host could
// trickle one entry, and so prevent both commits and an election.
type arrivingReader struct {
	in       *inbound
	reported time.Time
	got      int // bytes since then
}

func (r *arrivingReader) Read(b []byte) (int, error) {
	n, err := r.in.w.r.Read(b)
	r.got += n
	took := time.Since(r.reported)
	if n > 0 && took >= arrivingEvery && took <= progress.TravelTime(r.got) {
		r.reported, r.got = time.Now(), 0
		r.in.links.config.Arriving(r.in.id)
	}
	return n, err
}

// readRequest reads a request and starts to serve it, or responds that there are too many.
func (in *inbound) readRequest(n int) error {
	number, err := readNumber(in.w.r)
	if err != nil {
		return err
	}
	n -= numberSize
	ctx, err := in.begin(number, n)
	if errors.Is(err, ErrBusy) {
		in.fail(number, reasonBusy, "this node is serving the maximum number of calls")
		_, err := in.w.r.Discard(n)
		return err
	}
	if err != nil {
		return err
	}
	request, err := in.content(n)
	if err != nil {
		return err
	}
	// Goroutine: serves one call. A closing connection cancels the call, and waits.
	in.tasks.Go(func() {
		defer in.finish(number, n)
		in.serve(ctx, number, request)
	})
	return nil
}

// begin counts a new call and its bytes, within the limits.
func (in *inbound) begin(number uint64, n int) (context.Context, error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	switch {
	case in.serving[number] != nil:
		return nil, fmt.Errorf("%w: call %d is being served already", errFrame, number)
	case len(in.serving) >= servedMax || in.bytes > 0 && in.bytes+n > in.links.config.CallBytes:
		return nil, ErrBusy
	}
	ctx, cancel := context.WithCancel(in.ctx)
	in.serving[number] = cancel
	in.bytes += n
	return ctx, nil
}

// finish removes a call and its bytes from the count.
func (in *inbound) finish(number uint64, n int) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.serving[number]()
	delete(in.serving, number)
	in.bytes -= n
}

func (in *inbound) readCancel() error {
	number, err := readNumber(in.w.r)
	if err != nil {
		return err
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if cancel := in.serving[number]; cancel != nil {
		cancel()
	}
	return nil
}

// serve responds to a request, unless the caller gives it up.
func (in *inbound) serve(ctx context.Context, number uint64, request []byte) {
	response, err := in.links.config.Call(ctx, in.id, request)
	if in.links.config.Sent != nil {
		defer in.links.config.Sent(response)
	}
	if err == nil && len(response) > MessageMax {
		err = fmt.Errorf("a response of %d bytes, at most %d", len(response), MessageMax)
	}
	switch {
	case ctx.Err() != nil:
	case err != nil:
		in.fail(number, reasonFailed, err.Error())
	default:
		in.write(kindResponse, binary.LittleEndian.AppendUint64(nil, number), response)
	}
}

func (in *inbound) fail(number uint64, reason byte, text string) {
	in.write(kindFailure, append(binary.LittleEndian.AppendUint64(nil, number), reason), []byte(clip(text)))
}

// write writes a frame when it is this goroutine's turn. If another goroutine waits to
// write, that one flushes. So responses that are ready at the same time share a TLS record.
func (in *inbound) write(k kind, head, body []byte) {
	in.writers.Add(1)
	select {
	case in.turn <- struct{}{}:
	case <-in.ctx.Done():
		in.writers.Add(-1)
		return
	}
	err := in.w.frame(k, head, body)
	if in.writers.Add(-1) == 0 && err == nil {
		err = in.w.w.Flush()
	}
	<-in.turn
	if err != nil {
		in.cancel(err)
	}
}
