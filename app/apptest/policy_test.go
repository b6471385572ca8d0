package apptest_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"synod/app"
	"synod/app/apptest"
)

// stopped is a test that keeps the message with which it is stopped.
type stopped struct {
	testing.TB

	message string
}

func (s *stopped) Fatalf(format string, args ...any) {
	s.message = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestAnEndpointWithoutAPolicyFailsTheTest(t *testing.T) {
	a := app.New("notes")
	a.Get("/notes", func(*app.Context) error { return nil })
	inner := &stopped{TB: t}
	done := make(chan struct{})
	// Goroutine: the test waits for it.
	go func() {
		defer close(done)
		apptest.New(inner, a)
	}()
	<-done
	if !strings.Contains(inner.message, "no authentication policy: GET /notes") {
		t.Errorf("got %q, want the refusal of a node", inner.message)
	}
}
