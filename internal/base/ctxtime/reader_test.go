package ctxtime

import (
	"context"
	"errors"
	"strings"
	"testing"
)

func TestReaderEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	r := Reader(ctx, strings.NewReader("ab"))
	b := make([]byte, 1)
	n, err := r.Read(b)
	if n != 1 || err != nil {
		t.Errorf("got %d bytes and %v, want 1 byte", n, err)
	}
	cancel()
	n, err = r.Read(b)
	if n != 0 || !errors.Is(err, context.Canceled) {
		t.Errorf("got %d bytes and %v, want %v", n, err, context.Canceled)
	}
}
