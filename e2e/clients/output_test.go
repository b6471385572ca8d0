//go:build e2e

package clients

import (
	"bytes"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

// output is the standard error of a running process.
type output struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (o *output) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(b)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

func (o *output) reset() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.text.Reset()
}

// await waits for a text, for the five seconds in which a client must warn.
func (o *output) await(t testing.TB, text string) {
	if !testkit.Poll(5*time.Second, 10*time.Millisecond, func() bool { return strings.Contains(o.String(), text) }) {
		t.Errorf("no %q within five seconds in: %s", text, o)
	}
}
