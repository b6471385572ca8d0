package model

import (
	"errors"
	"sync"
	"time"
)

// hungAfter is the time after which a write counts as hung.
const hungAfter = 15 * time.Second

var errHung = errors.New("the server's disk hangs, and may or may not store this change: check the disk, and try again")

// BoundedCalls lets callers go on while a call to the store hangs, which nothing can interrupt. One of them must
// send the alert about this very disk. Reads hang too: SQLite's first reader after a commit writes to the index of the log.
type BoundedCalls[T any] struct {
	mu   sync.Mutex
	hung chan callResult[T] // guarded by mu: gets the result of the call that hangs, if there is one
}

type callResult[T any] struct {
	value T
	err   error
}

// Run waits for call up to a time limit. It does not begin while an earlier call still hangs, which could otherwise
// overwrite a later write.
func (b *BoundedCalls[T]) Run(limit time.Duration, call func() (T, error)) (T, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	var none T
	if b.hung != nil && len(b.hung) == 0 {
		return none, errHung
	}
	b.hung = nil
	done := make(chan callResult[T], 1)
	// Goroutine: ends with the call, and only one runs at a time.
	go func() {
		value, err := call()
		done <- callResult[T]{value, err}
	}()
	select {
	case result := <-done:
		return result.value, result.err
	case <-time.After(limit):
		b.hung = done
		return none, errHung
	}
}
