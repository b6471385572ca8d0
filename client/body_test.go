package client

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"math/big"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
)

func TestBodyThatJSONWouldEmptyIsRefusedUnsent(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	s := n.connect(t)
	type transfer struct{ amount int }
	for _, in := range []any{
		strings.NewReader("a"), bytes.NewBufferString("a"), io.NopCloser(strings.NewReader("a")), os.Stdin,
		transfer{5},
		[]transfer{{5}},
		map[string]any{"cause": errors.New("a")},
		struct{ Amount big.Int }{*big.NewInt(5)}, // only its pointer has MarshalJSON
	} {
		if _, err := s.Write(t.Context(), "/app/write", in, nil); err == nil || !strings.Contains(err.Error(), "as {}") {
			t.Errorf("%T: got %v", in, err)
		}
	}
	if got := len(n.seen("/app/write")); got != 0 {
		t.Errorf("%d requests were sent", got)
	}
}

func TestBodyMayHaveEmptyObjects(t *testing.T) {
	t.Parallel()
	type cache struct{ hits int }
	type record struct {
		cache
		Lock   sync.Mutex
		Source io.Reader `json:"-"`
		At     time.Time
		Amount big.Int
	}
	locked := &record{cache: cache{1}, Source: strings.NewReader("a"), At: time.Now(), Amount: *big.NewInt(5)}
	locked.Lock.Lock()
	defer locked.Lock.Unlock()
	for _, in := range []any{struct{}{}, map[string]any{}, map[string]struct{}{"a": {}}, json.RawMessage("{}"), "{}", locked} {
		if got, err := encodeJSON(in); err != nil || !bytes.Equal(got, testkit.Must(json.Marshal(in))) {
			t.Errorf("%T: got %s, %v", in, got, err)
		}
	}
}
