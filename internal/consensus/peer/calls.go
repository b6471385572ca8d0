package peer

import (
	"context"
	"fmt"
	"slices"
)

// Limits for the calls to one peer. They are twice the limits for applications (package
// frontend), so that members' requests always have room.
const (
	callsMax = 2048
	// servedMax is the maximum number of calls of one peer that are served at the same
	// time. It covers the calls that the peer waits for, and those that it has given up but
	// that still run.
	servedMax = 2 * callsMax
	// callBytesMax is the maximum size of all requests that wait to be sent, or that are
	// being served, in bytes. A single larger request is accepted.
	callBytesMax = 128 << 20
)

// call is a request and the channel for its result.
type call struct {
	request []byte
	number  uint64       // starts with 1; set when the request is sent
	result  chan outcome // buffer of one
}

type outcome struct {
	response []byte
	err      error
}

// call sends a request and waits for its result.
func (k *link) call(ctx context.Context, request []byte) ([]byte, error) {
	c := &call{request: request, result: make(chan outcome, 1)}
	if err := k.enqueue(c); err != nil {
		return nil, err
	}
	select {
	case o := <-c.result:
		return o.response, o.err
	case <-ctx.Done():
		return k.abandon(ctx, c)
	}
}

func (k *link) enqueue(c *call) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	switch {
	case k.state == linkDown || k.state == linkEnded:
		return fmt.Errorf("%w: %w", ErrUnreachable, k.err)
	case len(k.calls)+len(k.requests) >= callsMax || k.requestBytes > 0 && k.requestBytes+len(c.request) > k.links.config.CallBytes:
		return fmt.Errorf("%w: to %s", ErrBusy, k.id)
	}
	k.requests = append(k.requests, c)
	k.requestBytes += len(c.request)
	notify(k.wake)
	return nil
}

// takeRequests moves calls to a batch: at least one, and more up to batchMax bytes. From
// then on they count as sent. The caller holds the lock.
func (k *link) takeRequests(b *batch) {
	n, size := 0, 0
	for n < len(k.requests) && (n == 0 || size+len(k.requests[n].request) <= batchMax) {
		c := k.requests[n]
		k.number++
		c.number = k.number
		k.calls[c.number] = c
		size += len(c.request)
		n++
	}
	b.requests = append(b.requests, k.requests[:n]...)
	k.requests = slices.Delete(k.requests, 0, n)
	k.requestBytes -= size
}

// abandon gives up a call because ctx ended. If the call was sent, the peer is told.
func (k *link) abandon(ctx context.Context, c *call) ([]byte, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	select {
	case o := <-c.result: // both happened at the same time
		return o.response, o.err
	default:
	}
	if c.number == 0 {
		i := slices.Index(k.requests, c)
		k.requests = slices.Delete(k.requests, i, i+1)
		k.requestBytes -= len(c.request)
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, context.Cause(ctx))
	}
	delete(k.calls, c.number)
	if len(k.cancels) < callsMax {
		k.cancels = append(k.cancels, c.number)
		notify(k.wake)
	}
	return nil, fmt.Errorf("%w: %w", ErrNoResponse, context.Cause(ctx))
}

// waiting reports whether a caller waits for the response to a call.
func (k *link) waiting(number uint64) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.calls[number] != nil
}

// complete ends a call that was sent, unless it was given up.
func (k *link) complete(number uint64, response []byte, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	c := k.calls[number]
	if c == nil {
		return
	}
	delete(k.calls, number)
	c.result <- outcome{response, err}
	if len(k.calls) == 0 {
		notify(k.wake) // a worn connection waits for the last response
	}
}

// settle ends the calls that were sent on a broken connection. With unsent, it also ends
// those that were not sent yet, because no other connection follows at once. The caller
// holds the lock.
func (k *link) settle(err error, unsent bool) {
	for number, c := range k.calls {
		delete(k.calls, number)
		c.result <- outcome{nil, fmt.Errorf("%w: %w", ErrNoResponse, err)}
	}
	k.cancels = k.cancels[:0]
	if !unsent {
		return
	}
	for _, c := range k.requests {
		c.result <- outcome{nil, fmt.Errorf("%w: %w", ErrUnreachable, err)}
	}
	k.requests, k.requestBytes = nil, 0
}
