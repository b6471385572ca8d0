package js

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
)

// govCacheSize is how many compiled governance modules are kept: the
// constitution and some large ballots.
const govCacheSize = 8

// smallModuleMax is the size of a ballot, in bytes, up to which compiling it for each call costs
// less than a snapshot.
const smallModuleMax = 4 << 10

// loadingTimes is how many times the limit of a call the top level of a constitution in force
// may take. If the constitution in force does not load, the rescue constitution decides
// instead. A busy machine must not cause this. A constitution comes into force only if its top
// level finished within 1/evaluationShare of the limit.
const loadingTimes = 4

// govCache keeps programs by what they were made from, the newest first.
type govCache struct {
	mu      sync.Mutex
	entries []govEntry // guarded by mu
}

type govEntry struct {
	key     [32]byte
	program *program
}

func (g *govCache) get(key [32]byte) *program {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i, e := range g.entries {
		if e.key == key {
			copy(g.entries[1:i+1], g.entries[:i])
			g.entries[0] = e
			return e.program
		}
	}
	return nil
}

func (g *govCache) put(key [32]byte, p *program) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.entries) == govCacheSize {
		g.entries[govCacheSize-1].program.drop()
		g.entries = g.entries[:govCacheSize-1]
	}
	g.entries = append([]govEntry{{key, p}}, g.entries...)
}

func (g *govCache) clear() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, e := range g.entries {
		e.program.drop()
	}
	g.entries = nil
}

// CallGov evaluates a module and calls one of its exported functions. It returns the result
// as JSON, or nil for undefined. If the function or the evaluation of the module throws an
// exception, the error is an *Exception. The module's body runs once in each call. For calls without
// Within, compiling may take up to a minute.
func (e *Engine) CallGov(ctx context.Context, c GovCall) (json.RawMessage, error) {
	args, err := encodeArgs(c.Function, c.Args)
	if err != nil {
		return nil, err
	}
	if c.Effects == nil {
		c.Effects = &Effects{}
	}
	if c.Access != GovReadWrite {
		c.Access = GovReadOnly
	}
	done, err := e.turns.take(ctx, c.Caller)
	if err != nil {
		return nil, err
	}
	defer done()
	leave, err := enter(ctx, e.govSlots)
	if err != nil {
		return nil, err
	}
	defer leave()
	p, source, err := e.programFor(c)
	if err != nil {
		return nil, err
	}
	if p.failed != nil {
		return nil, asException(p.failed)
	}
	run := &call{ctx: ctx, tx: c.Tx, access: c.Access, effects: c.Effects, limits: c.Limits.atLeastDefaults()}
	if c.HeapWithin > 0 {
		run.limits.HeapBytes = min(run.limits.HeapBytes, c.HeapWithin)
	}
	if c.Within > 0 {
		run.limits.Execution = min(run.limits.Execution, c.Within)
	} else {
		run.calling = run.limits.Execution
		run.limits.Execution *= loadingTimes
	}
	if c.Spent != nil {
		defer func() { *c.Spent += run.spent }()
	}
	run.source = source
	run.ignoresRejections = c.IgnoreRejections
	run.skipsJobs = ctx.Value(withoutPendingJobsKey{}) != nil
	out, err := e.callOne(p, run, c.Module, c.Function, args)
	if x, ok := errors.AsType[*Exception](err); ok && !run.loaded {
		x.NotLoaded = true
	}
	return out, err
}

// programFor returns the program in which a call runs. If that does not have the module, it also
// returns the source to compile. Hundreds of members can each have a ballot of their own. A call
// with HeapWithin uses no cached program, because that was compiled with a larger heap and keeps its size.
func (e *Engine) programFor(c GovCall) (p *program, source string, err error) {
	if c.Within > 0 && c.Source != "" && (len(c.Source) <= smallModuleMax || c.HeapWithin > 0) {
		p, err = e.blank(kindOf(c.Access))
		return p, c.Source, err
	}
	p, err = e.govProgram(c)
	return p, "", err
}

// encodeArgs returns the JSON of each argument of a function.
func encodeArgs(function string, args []any) ([]string, error) {
	encoded := make([]string, len(args))
	for i, a := range args {
		b, err := json.Marshal(a)
		if err != nil {
			return nil, fmt.Errorf("argument %d of %s: %w", i, function, err)
		}
		encoded[i] = string(b)
	}
	return encoded, nil
}

// callOne calls an export of a program's only module in an interpreter of its own, within
// the limits of run. It returns the JSON of the result, nil for undefined, and *Exception
// for an exception of the script.
func (e *Engine) callOne(p *program, run *call, module, function string, args []string) (json.RawMessage, error) {
	v, err := p.acquire(e)
	if err != nil {
		return nil, err
	}
	defer p.release(e, v)
	v.call = run
	var out json.RawMessage
	err = v.protect(func() (err error) {
		compiled := p.module
		if run.source != "" {
			limits := DefaultLimits()
			limits.HeapBytes = min(limits.HeapBytes, run.limits.HeapBytes)
			if compiled, err = v.compileAlone(module, run.source, limits); err != nil {
				return err
			}
			v.call = run
		}
		return v.limited(run, p.snap.used, func() error {
			r, err := v.callExport(compiled, module, function, args)
			if err != nil {
				return err
			}
			if out, err = v.jsonOf(r); err != nil {
				return err
			}
			return v.finishJobs()
		})
	})
	return out, asException(err)
}

// asException makes failures of a script's own making exceptions, and leaves
// the others.
func asException(err error) error {
	var l *loadError
	var t *trap
	switch {
	case errors.Is(err, errNoRoom):
		return errNoRoom
	case errors.As(err, &l):
		return &Exception{Reason: l.message, NotLoaded: true}
	case errors.As(err, &t):
		return t.exception()
	default:
		return err
	}
}

// callExport evaluates a compiled module and calls an export with arguments
// in JSON.
func (v *vm) callExport(module value, name, function string, args []string) (value, error) {
	ns, err := v.evaluate(module, name)
	if err != nil {
		return 0, err
	}
	f, err := v.export(ns, function, name)
	if err != nil {
		return 0, err
	}
	v.call.called()
	vals := make([]value, len(args))
	for i, a := range args {
		if vals[i] = v.parseJSON(a, v.json); isException(vals[i]) {
			v.unlimit()
			return 0, v.takeException()
		}
	}
	return v.result(v.invoke(f, vals...))
}

// govProgram compiles a governance module, or finds it compiled.
func (e *Engine) govProgram(c GovCall) (*program, error) {
	kind := kindOf(c.Access)
	h := sha256.New()
	fmt.Fprintf(h, "%s\n%d\n%s", kind, len(c.Module), c.Module)
	h.Write([]byte(c.Source))
	key := [32]byte(h.Sum(nil))
	if p := e.gov.get(key); p != nil {
		return p, nil
	}
	limits := DefaultLimits()
	if c.Within == 0 {
		// What was in force yesterday must compile today, however busy the machine is.
		limits.Execution = compileTime
	}
	p, err := e.compileAlone(kind, c.Module, c.Source, limits)
	if err != nil {
		return nil, asException(err)
	}
	e.gov.put(key, p)
	return p, nil
}

// compileAlone makes a program of one module that imports nothing, not yet
// evaluated.
func (e *Engine) compileAlone(kind realmKind, name, source string, limits Limits) (*program, error) {
	base, err := e.base(kind)
	if err != nil {
		return nil, err
	}
	v, err := base.instance(e)
	if err != nil {
		return nil, err
	}
	p := &program{entry: name}
	err = v.protect(func() (err error) {
		p.module, err = v.compileAlone(name, source, limits)
		return err
	})
	return p.loaded(v, err)
}

// compileAlone compiles a module that imports nothing.
func (v *vm) compileAlone(name, source string, limits Limits) (module value, err error) {
	c := &call{limits: limits, access: GovReadOnly}
	v.call, v.modules = c, &loader{}
	defer func() { v.call, v.modules = nil, nil }()
	err = v.limited(c, 0, func() (err error) {
		module, err = v.compileSource(name, source)
		return err
	})
	return module, err
}
