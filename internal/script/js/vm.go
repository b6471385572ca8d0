package js

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"

	"synod/internal/script/js/engine"
	"synod/internal/script/rows"
)

// scratchSize is the length of the buffer in linear memory that short texts
// and buffers pass through.
const scratchSize = 4096

// Offsets in the scratch buffer for results that the C API writes.
const (
	scratchOut = 0  // three words
	scratchArg = 16 // arguments of Call and of error formats
	scratchBuf = 64 // the rest
)

// refs are what the host knows of a realm: addresses and values in linear
// memory. Every instance of a snapshot starts with the same.
type refs struct {
	rt, ctx int32
	scratch int32
	format  int32 // C text "%s"
	json    int32 // C text "<json>"
	body    int32 // C text "<body>"
	// accessors are the properties of a new request object. Nothing changes the slice.
	accessors []accessor
	// watch, deref and settle are functions of the prelude; see releaseRequest.
	watch, deref, settle value
	// setState is a function of the prelude: sets ccf.historicalState.
	setState value
	// showBigInt is the prelude's replacer for JSON in logs, or 0.
	showBigInt value
	// withoutMessages is the function that caught.js returns.
	withoutMessages value
	// toPromise is a function of the prelude; see asPromise.
	toPromise value
	// textList is a function of the prelude: the JSON of an array's elements as strings, or of a list of one.
	textList value
	spare    value // a request object made beforehand, or 0
	atoms    [atomCount]int32
	// governs says that the instance works for members; see heaps.grow.
	governs bool
}

// vm is one engine with its memory. It belongs to one goroutine at a time.
type vm struct {
	eng *Engine
	g   guest
	refs
	heap heap
	// call is what runs now, for host functions; nil between calls.
	call *call
	// timer is that of each call in turn; nil before the first.
	timer *timer
	// outside is set while a transaction, an effect or the node runs for a
	// host function: a panic then is not the engine's, and is not caught.
	outside bool
	// broken says that the memory may be in any state.
	broken bool
	// metricsLogging is ccf.enableMetricsLogging's state; it lasts as long as
	// the interpreter.
	metricsLogging bool
	// modules resolves imports while a program is loaded.
	modules *loader
	// baseline says that a realm is being built, with a fixed clock and no
	// randomness but Engine.hashKey, so that equal builds give equal memories.
	baseline bool
	// seeds expands that key. Each read gets new bytes, because a bare realm's Math.random shows its own.
	seeds *rand.ChaCha8
	// reads counts the calls of read.
	reads int
	// described is the table that a function of ccf.rows1 has got last, and description is its text.
	described   *rows.Table
	description string
}

// trap is a fault of the engine or a stop by its watchdog: the instance is
// lost, the process is not.
type trap struct{ cause error }

func (t *trap) Error() string { return "javascript engine: " + t.cause.Error() }
func (t *trap) Unwrap() error { return t.cause }

// exception is what the caller of a script is told.
func (t *trap) exception() *Exception {
	switch {
	case errors.Is(t.cause, engine.ErrKilled):
		return &Exception{Reason: reasonInterrupted, Timeout: true}
	case errors.Is(t.cause, engine.ErrStackOverflow):
		return &Exception{Reason: reasonStackOverflow}
	case errors.Is(t.cause, errNoMemory):
		return &Exception{Reason: ReasonOutOfMemory}
	default:
		return &Exception{Reason: "InternalError: " + t.Error()}
	}
}

// expected says that a script can cause the trap: it needs no alarm.
func (t *trap) expected() bool {
	return errors.Is(t.cause, engine.ErrKilled) || errors.Is(t.cause, engine.ErrStackOverflow) ||
		errors.Is(t.cause, errNoMemory) || errors.Is(t.cause, errNoRoom) || errors.Is(t.cause, errImpure)
}

// errImpure stops the evaluation of a module that has effects.
var errImpure = errors.New("module has effects when it is evaluated")

// protect runs f and turns what stopped the engine inside it into a *trap.
// A panic of what host functions call outside this package goes on.
//
// A run that was interrupted anywhere ends as a timeout and loses its instance, whatever f has made
// of it: the host's clock has chosen how much of the work is done.
func (v *vm) protect(f func() error) (err error) {
	defer v.forgetWrites()
	defer func() {
		if v.call == nil || !v.call.timedOut {
			return
		}
		v.broken = true
		if !isTimeout(err) {
			err = &Exception{Reason: reasonInterrupted, Timeout: true}
		}
	}()
	defer func() {
		if v.outside {
			// Not recovered: the front end decides by the panic's origin whether only the request fails.
			v.broken = true
			return
		}
		r := recover()
		if r == nil {
			return
		}
		v.broken = true
		cause, ok := r.(error)
		if !ok {
			cause = fmt.Errorf("%v", r)
		}
		t := &trap{cause: cause}
		if !t.expected() {
			v.eng.logTrap(cause, callers())
		}
		err = t
	}()
	return f()
}

// callers returns the functions on the stack, each with its line. debug.Stack would add their
// arguments, which are the application's private data.
func callers() string {
	pcs := make([]uintptr, 64)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs)])
	var lines []string
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		lines = append(lines, fmt.Sprintf("%s:%d", f.Function, f.Line))
	}
	return strings.Join(lines, "\n")
}

// alloc copies b into linear memory, followed by a zero byte. It panics if
// the engine has no memory left.
func (v *vm) alloc(b string) int32 {
	p := v.g.Malloc(int32(len(b)) + 1) //nolint:gosec // the engine's memory is smaller than 2 GiB
	if p == 0 {
		panic(errNoMemory)
	}
	v.putText(p, b)
	return p
}

// putText writes a text and a zero byte.
func (v *vm) putText(at int32, text string) {
	mem := v.g.Writable(at, len(text)+1)
	mem[copy(mem, text)] = 0
}

// lend makes b readable by the engine, with a zero byte after it, for the
// time of f.
func (v *vm) lend(b string, f func(ptr int32) value) value {
	if len(b) < scratchSize-scratchBuf {
		p := v.scratch + scratchBuf
		v.putText(p, b)
		return f(p)
	}
	p := v.alloc(b)
	r := f(p)
	v.g.Free(p)
	return r
}

// newString makes a string of UTF-8 text.
func (v *vm) newString(s string) value {
	return v.lend(s, func(p int32) value { return v.g.NewStringLen(v.ctx, p, int32(len(s))) }) //nolint:gosec // the engine's memory is smaller than 2 GiB
}

// newAtom makes the name of a property.
func (v *vm) newAtom(name string) int32 {
	p := v.alloc(name)
	atom := v.g.NewAtomLen(v.ctx, p, int32(len(name))) //nolint:gosec // the engine's memory is smaller than 2 GiB
	v.g.Free(p)
	return atom
}

// newNumber makes a number.
func (v *vm) newNumber(f float64) value {
	if i := int32(f); float64(i) == f && (i != 0 || !signbit(f)) {
		return value(uint32(i)) //nolint:gosec // the same bits, as the engine reads them
	}
	return floatValue(f)
}

// parseJSON makes a value of JSON text; the file name appears in errors.
func (v *vm) parseJSON(s string, filename int32) value {
	return v.lend(s, func(p int32) value { return v.g.ParseJSON(v.ctx, p, int32(len(s)), filename) }) //nolint:gosec // the engine's memory is smaller than 2 GiB
}

// text is String(x) as UTF-8; ok is false if that threw, and the exception
// is pending.
func (v *vm) text(x value) (s string, ok bool) {
	b, ok := v.textBytes(x)
	return bytesAsString(b), ok
}

// textBytes is text, as bytes that belong to the caller.
func (v *vm) textBytes(x value) ([]byte, bool) {
	p, view := v.textView(x)
	if p == 0 {
		return nil, false
	}
	b := copyOf(view)
	v.g.FreeCString(v.ctx, p)
	return b, true
}

// textView is text without the copy: the bytes are valid until the next call into the engine.
// The caller frees p with FreeCString; 0 means that it threw.
func (v *vm) textView(x value) (p int32, view []byte) {
	if p = v.g.ToCStringLen(v.ctx, v.scratch+scratchOut, x); p == 0 {
		return 0, nil
	}
	return p, v.g.Memory()[p:][:v.word(v.scratch+scratchOut)]
}

// copyOf is never nil, and has no spare room.
func copyOf(b []byte) []byte {
	out := make([]byte, len(b))
	copy(out, b)
	return out
}

// stringify is JSON.stringify(x) as a value: a string, undefined or an
// exception.
func (v *vm) stringify(x value) value { return v.g.JSONStringify(v.ctx, x, valUndef, valUndef) }

// invoke calls a function with `this` undefined. The arguments lie on the engine's stack, since
// native functions may read them late.
func (v *vm) invoke(fn value, args ...value) value {
	sp := v.g.StackPointer()
	at := (sp - int32(8*len(args))) &^ 15 //nolint:gosec // the engine's memory is smaller than 2 GiB
	v.g.SetStackPointer(at)
	mem := v.g.Writable(at, 8*len(args))
	for i, a := range args {
		putUint64(mem, int32(8*i), uint64(a)) //nolint:gosec // the same bits, as the engine reads them
	}
	r := v.g.Call(v.ctx, fn, valUndef, int32(len(args)), at) //nolint:gosec // the engine's memory is smaller than 2 GiB
	v.g.SetStackPointer(sp)
	return r
}

// outsideDo runs what belongs to others.
func (v *vm) outsideDo(f func()) {
	v.outside = true
	f()
	v.outside = false
}

func (v *vm) free(x value) {
	if tagOf(x) < tagInt {
		v.g.FreeValue(v.ctx, x)
	}
}

// takeException clears the pending exception and describes it as CCF does
// (CCF: src/js/core/context.cpp, error_message).
func (v *vm) takeException() *Exception {
	return v.describe(v.g.GetException(v.ctx))
}

// describe is takeException for a value that was thrown, which it frees.
func (v *vm) describe(x value) *Exception {
	defer v.free(x)
	e := &Exception{}
	isError := isObject(x) && v.g.IsError(x) != 0
	switch {
	case isError || !isObject(x):
		e.Reason = v.textOrEmpty(x)
	default:
		j := v.stringify(x)
		e.Reason = v.textOrEmpty(j)
		v.free(j)
	}
	if isError {
		stack := v.g.GetProperty(v.ctx, x, v.atoms[atomStack])
		if isException(stack) || isString(stack) {
			e.Trace = v.textOrEmpty(stack)
		}
		v.free(stack)
	}
	// Describing runs the script's code too, and may be what took too long.
	// What a script throws after an interrupt may have data that it has not finished removing.
	if e.Timeout = v.call != nil && v.call.timedOut; e.Timeout {
		e.Reason = reasonInterrupted
	}
	if e.Reason == "RangeError: Maximum call stack size exceeded" {
		e.Reason = reasonStackOverflow
	}
	return e
}

// The texts of limits, as CCF's tests compare them.
const (
	reasonStackOverflow = "InternalError: stack overflow"
	reasonInterrupted   = "InternalError: interrupted"
)

// textOrEmpty is text, or "" and no pending exception.
func (v *vm) textOrEmpty(x value) string {
	if isException(x) {
		v.free(v.g.GetException(v.ctx))
		return ""
	}
	s, ok := v.text(x)
	if !ok {
		v.free(v.g.GetException(v.ctx))
	}
	return s
}

// throw makes an exception pending in the engine and returns what a host
// function returns then. Texts are cut at 255 bytes, as in CCF.
func (v *vm) throw(kind errorKind, format string, args ...any) (value, bool) {
	msg := fmt.Sprintf(format, args...)
	if len(msg) > 255 {
		msg = strings.ToValidUTF8(msg[:255], "")
	}
	v.lend(msg, func(p int32) value {
		v.setWord(v.scratch+scratchArg, uint32(p)) //nolint:gosec // the same bits, as the engine reads them
		f, a := v.format, v.scratch+scratchArg
		switch kind {
		case typeError:
			v.g.ThrowTypeError(v.ctx, f, a)
		case rangeError:
			v.g.ThrowRangeError(v.ctx, f, a)
		case syntaxError:
			v.g.ThrowSyntaxError(v.ctx, f, a)
		case referenceError:
			v.g.ThrowReferenceError(v.ctx, f, a)
		default:
			v.g.ThrowInternalError(v.ctx, f, a)
		}
		return valUndef
	})
	return valExc, false
}

type errorKind int

const (
	internalError errorKind = iota
	typeError
	rangeError
	syntaxError
	referenceError
)

// hostInterrupt is called every 10,000 steps or so of a script.
func (v *vm) hostInterrupt() int32 {
	c := v.call
	if c != nil && (c.access == AppReadWrite || c.access == AppReadOnly) {
		// Go would let it run on for 10 ms, and whoever waits for a CPU behind
		// several of them for many times that: governance, the node's own work.
		// The count of steps goes on from call to call, so the first poll may come at once. A
		// short call that gave way there would wait behind all others, with its instance.
		if c.polled {
			runtime.Gosched()
		}
		c.polled = true
	}
	if c == nil || !c.timer.over() {
		return 0
	}
	if !c.timedOut {
		c.timedOut = true
		v.eng.logTimeout(c)
	}
	return 1
}

// hostBeforeCatch lets scripts catch every error but an interrupt, as in CCF.
func (v *vm) hostBeforeCatch(thrown value) {
	if v.call == nil || !v.call.timedOut {
		v.g.ClearUncatchableError(v.ctx, thrown)
	}
}

func (v *vm) hostClock() int64 {
	if v.baseline {
		return 0
	}
	v.read()
	if c := v.call; c != nil && c.timer.over() {
		// The engine polls rarely, and a script that watches the clock may
		// outrun its limit by much before it does.
		if !c.timedOut {
			c.timedOut = true
			v.eng.logTimeout(c)
		}
		panic(engine.ErrKilled)
	}
	return v.now().UnixNano()
}

func (v *vm) hostRandom(ptr, n int32) {
	b := v.g.Writable(ptr, int(uint32(n))) //nolint:gosec // the same bits, as the engine reads them
	if v.baseline {
		_, _ = v.seeds.Read(b) // never fails
		return
	}
	v.read()
	v.eng.random.read(b)
}

// read is effect for a script that gets the time, randomness or stored data. synod:db refuses the result of a
// table's function that has done so, because it must get the same result for a row again.
func (v *vm) read() {
	v.reads++
	v.effect()
}

// effect notes that a script did what a snapshot must not keep: while a
// program is loaded for one, that ends the attempt. It also ends a script that goes on
// after an interrupt: log or response could get data that the interrupted code would have removed.
func (v *vm) effect() {
	if v.call != nil && v.call.timedOut {
		panic(engine.ErrKilled)
	}
	if v.call != nil && v.call.recording {
		panic(errImpure)
	}
}
