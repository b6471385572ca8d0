package engine

import (
	"errors"
	"math"
	"sync/atomic"
)

// The panics that the guard raises inside a module's call.
var (
	ErrKilled        = errors.New("javascript engine: killed by its watchdog")
	ErrStackOverflow = errors.New("javascript engine: stack overflow")
)

// StackTop is where the engine's own stack starts; it grows downwards to 0.
const StackTop = 0x100000

// stackFloor is the last stack address that a function may reach. The engine
// checks its stack by itself well above; this catches what it does not check.
const stackFloor = 16 << 10

// callDepthMax bounds recursion among functions that keep nothing on the
// engine's stack; their Go frames are small, and Go's own limit is 1 GB.
const callDepthMax = 200_000

// killed is the value of guard.low that every stack pointer is below.
const killed = math.MaxInt32

// guard watches a module's stack pointer. The translated code panics
// wherever a function lowers it below low, so that one comparison per
// function finds an overflow, and lets another goroutine stop the module.
// Loops call poll for the same purpose.
type guard struct {
	low   atomic.Int32 // stackFloor or killed
	depth int32        // owned by the goroutine that runs the module
}

// ResetGuard must be called before a script runs. It does not undo Kill.
func (g *guard) ResetGuard() {
	g.low.CompareAndSwap(0, stackFloor)
	g.depth = 0
}

// Kill makes a running call panic with ErrKilled in the next loop or at the
// next function with a stack frame, and every later call too. It may be
// called from any goroutine. The module is of no use afterwards.
func (g *guard) Kill() { g.low.Store(killed) }

// poll is called by every loop.
func (g *guard) poll() {
	if g.low.Load() == killed {
		panic(ErrKilled)
	}
}

// whyStopped returns the error for a stack pointer below low.
func (g *guard) whyStopped() error {
	if g.low.Load() == killed {
		return ErrKilled
	}
	return ErrStackOverflow
}

// enter counts the depth of functions that recurse without using the engine's
// stack; the translated code counts down when they return.
func (g *guard) enter() {
	if g.depth++; g.depth > callDepthMax {
		panic(ErrStackOverflow)
	}
}
