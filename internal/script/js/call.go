package js

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"runtime"
	"time"

	"synod"
	"synod/app"
	"synod/internal/script/js/engine"
)

var errNoMemory = errors.New("out of linear memory")

// call is one run of scripts: what host functions act for. A new call is
// made for each, so that a script that kept a function of an earlier call
// acts on the current one.
type call struct {
	ctx    context.Context
	tx     app.Tx
	access Access
	limits Limits

	app     *app.Context // of an endpoint's call
	host    AppHost
	effects *Effects // of apply
	unit    *UnitCall
	event   *eventCall                 // of a feed's event function
	space   *Space                     // of an endpoint's call; nil for governance's
	state   *app.State                 // ccf.historicalState; nil for none
	states  map[synod.SeqNo]*app.State // past states that the script has been given

	source string // of the module to call, if the program does not have it

	timer     *timer        // nil between runs
	spent     time.Duration // how long scripts of governance have run
	timedOut  bool
	polled    bool // the engine has asked whether to stop
	recording bool // effects end the evaluation; see program.go
	quiet     bool // nothing is printed: the run is a trial
	rawQuery  bool // see rawQueryExtension
	reused    bool // the interpreter outlives the call
	written   int  // bytes of keys and values that the script has set

	unhandled  rejections
	unfinished bool // a part of the script's work has failed or is stuck; see dropUnfinished
	skipsJobs  bool // see WithoutPendingJobs
	wrote      bool // the script has called a function that may write

	ignoresRejections bool // see GovCall.IgnoreRejections

	caught        []value    // see caught.go; the newest is last
	cause         *Exception // of a 5xx response that the script has made itself, or nil
	hidesMessages bool       // console must not print the messages of errors

	gone *synod.Error // what getStateRange has thrown at the horizon; it is the response unless the script catches it

	table  string     // that the script used last
	permit permission // what access gives for table
	stored []byte     // the last large value that the script has read

	work int // of the functions of ccf.rows1 since the last look at the time limit; see spend

	finalHeaders int  // calls of setFinalHeader
	notJSON      bool // request.body.json() has thrown

	loaded  bool          // the function that is called has been found
	calling time.Duration // its own time limit, if the module's is another; else 0
}

const (
	// writtenMax bounds what one call may set, in bytes: the copies lie outside
	// the script's heap, and a ledger entry holds no more.
	writtenMax = 64 << 20
	// stackMax is the most of the engine's own stack of 1 MiB that scripts
	// may use; the rest is for functions that check nothing.
	stackMax = 896 << 10
	// CCF's stack limit counts machine stack. Frames in linear memory are
	// smaller, since locals live elsewhere. With 7/8 of the default, scripts parse the
	// deepest JSON that Go's decoder lets into a row, so no row can block a constitution.
	stackNumerator, stackDenominator = 7, 8
	// heapMax is the largest heap limit that can be enforced.
	heapMax = 1 << 30
	// heapReserve is what the engine's allocator keeps back, to be able to
	// make the exception when the limit is reached.
	heapReserve = 64 << 10
	// entryHeap is what it takes to enter any function.
	entryHeap = 4 << 10
	// watchdogGrace is how long after the time limit the watchdog waits for
	// the engine to notice by itself.
	watchdogGrace = time.Second
	// compileTime bounds the parsing of modules, which runs nothing of theirs:
	// it takes what their size takes, on a machine as busy as it is.
	compileTime = time.Minute
)

// loadLimits hold while modules are loaded and evaluated, which CCF does not
// limit at all.
func loadLimits() Limits {
	l := DefaultLimits()
	l.HeapBytes = loadHeap
	return l
}

// limited runs f under c's limits, which are set when it begins. used is what the heap
// holds already and counts.
func (v *vm) limited(c *call, used int64, f func() error) error {
	if c.limits.HeapBytes < used+entryHeap {
		return &Exception{Reason: ReasonOutOfMemory}
	}
	return v.timed(c, func() error {
		v.g.SetMemoryLimit(int32(min(c.limits.HeapBytes+heapReserve, heapMax))) //nolint:gosec // at most heapMax
		v.g.SetMaxStackSize(int32(max(1, min(c.limits.StackBytes*stackNumerator/stackDenominator, stackMax))))
		return f()
	})
}

// timed runs f under c's time limit alone. Whatever may run a script's code needs that
// at least: also a step of ours that a script can put a getter in the way of.
func (v *vm) timed(c *call, f func() error) error {
	if c.limits.Execution <= 0 {
		c.timedOut = true
		v.eng.logTimeout(c)
		return &Exception{Reason: reasonInterrupted, Timeout: true}
	}
	if v.eng.usesCPUTime(c) {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
	}
	t, began := v.startTimer(c)
	c.timer = t
	defer func() {
		t.stop()
		took := t.now().Sub(began)
		if c.app == nil {
			c.spent += took
		} else {
			c.app.AddScriptTime(took, c.limits.Execution)
		}
	}()
	err := f()
	if !t.stop() || c.timedOut && !isTimeout(err) { // some functions of Promise let a script go on
		v.broken = true
		return &Exception{Reason: reasonInterrupted, Timeout: true}
	}
	c.timer = nil
	return err
}

func isTimeout(err error) bool {
	x, ok := errors.AsType[*Exception](err)
	return ok && x.Timeout
}

// endIfHostChose ends a call if a step with its own instance found no memory, or if the call may write
// and the step timed out. The script could catch an exception, and the host would choose its result.
func (c *call) endIfHostChose(err error) {
	if errors.Is(err, errNoRoom) {
		panic(errNoRoom)
	}
	if (c.access == AppReadWrite || c.access == GovReadWrite) && isTimeout(asException(err)) {
		panic(engine.ErrKilled)
	}
}

// called notes that a function begins, and gives it its own time.
func (c *call) called() {
	c.loaded = true
	if c.calling > 0 {
		c.limits.Execution = c.calling
		c.timer.restart(c.calling)
	}
}

// unlimit lifts heap and stack limits, to describe an exception.
func (v *vm) unlimit() {
	v.g.SetMemoryLimit(loadHeap)
	v.g.SetMaxStackSize(stackMax)
}

// tag is the log tag of what a call prints.
func (c *call) tag() string {
	if c.access == AppReadWrite || c.access == AppReadOnly {
		return "app"
	}
	return "gov"
}

func (e *Engine) logTimeout(c *call) {
	e.log.InfoContext(c.context(), "JS execution has timed out",
		slog.Duration("limit", c.limits.Execution), slog.String("tag", c.tag()))
}

func (c *call) context() context.Context {
	if c.ctx == nil {
		return context.Background()
	}
	return c.ctx
}

// logTrap reports what should not happen: the engine itself failed.
func (e *Engine) logTrap(cause error, stack string) {
	e.log.ErrorContext(context.Background(), "JavaScript engine stopped; its instance is dropped",
		slog.Any("err", cause), slog.String("stack", stack))
}

// jsonOf is JSON.stringify of a result, nil for undefined.
func (v *vm) jsonOf(r value) (json.RawMessage, error) {
	s := v.stringify(r)
	if isException(s) {
		v.unlimit()
		return nil, v.takeException()
	}
	if !isString(s) {
		return nil, nil
	}
	text, ok := v.textBytes(s)
	v.free(s)
	if !ok {
		v.unlimit()
		return nil, v.takeException()
	}
	return text, nil
}
