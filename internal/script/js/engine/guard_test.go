package engine

import (
	"errors"
	"testing"
)

func TestGuardStopsAtTheFloorAndAfterKill(t *testing.T) {
	m := &Module{}
	stopAt := func(sp int32) (err error) {
		defer func() { err, _ = recover().(error) }()
		m.ResetGuard()
		m.SetStackPointer(sp)
		return nil
	}
	if err := stopAt(stackFloor); err != nil {
		t.Errorf("at the floor: got %v, want no panic", err)
	}
	if err := stopAt(stackFloor - 1); !errors.Is(err, ErrStackOverflow) {
		t.Errorf("below the floor: got %v, want %v", err, ErrStackOverflow)
	}
	m.Kill()
	if err := stopAt(StackTop); !errors.Is(err, ErrKilled) {
		t.Errorf("after Kill and ResetGuard: got %v, want %v", err, ErrKilled)
	}
}
