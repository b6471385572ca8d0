package frontend

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"synod"
	"synod/internal/store/kv"
)

// TestPanicOfTheNodeItselfIsNotContained: a broken invariant of the node goes on through the
// response to an application's request.
func TestPanicOfTheNodeItselfIsNotContained(t *testing.T) {
	s := newService(t, 1, nil).nodes["n1"].Server
	store := kv.New()
	store.Load()
	defer func() {
		if v := recover(); v != "kv: load into a store that is not empty" {
			t.Errorf("it is %v", v)
		}
	}()
	err := s.recoverPanic(t.Context(), func() error { store.Load(); return nil })
	t.Errorf("it was contained: %v", err)
}

// TestApplicationPanicRevealsNothing: an application's panic is an error that tells nothing of it.
func TestApplicationPanicRevealsNothing(t *testing.T) {
	s := newService(t, 1, nil).nodes["n1"].Server
	for _, v := range []any{"a secret", errors.New("a secret")} {
		err := s.recoverPanic(t.Context(), func() error { panic(v) })
		if e, ok := errors.AsType[*synod.Error](err); !ok || e.Status != 500 || e.Message != "The application failed on this request." {
			t.Errorf("got %v, want 500 with the general message for a failed application", err)
		}
	}
}

// Go's runtime puts indexes and lengths into its errors. An application may have computed them from
// private data, and the host reads the log.
func TestPanicLogsNoNumberOfApplication(t *testing.T) {
	private, list := 987654, make([]byte, 876543)
	for want, f := range map[string]func() error{
		"index out of range":        func() error { list[private]++; return nil },
		"slice bounds out of range": func() error { clear(list[:private]); return nil },
		"cannot convert slice":      func() error { (*[1 << 20]byte)(list)[0]++; return nil },
	} {
		var log strings.Builder
		s := &Server{cfg: Config{Logger: slog.New(slog.NewTextHandler(&log, nil))}}
		_ = s.recoverPanic(t.Context(), f)
		if got := log.String(); strings.Contains(got, "987654") || strings.Contains(got, "876543") || !strings.Contains(got, want) {
			t.Errorf("the log has %q, want %q without numbers", got, want)
		}
	}
}
