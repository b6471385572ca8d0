package js

import (
	_ "embed"
	"errors"
	"fmt"
	"math/rand/v2"
)

//go:embed prelude.js
var preludeSource string

// preludeName is the prelude's file name; formatTrace shows its functions as
// native.
const preludeName = "<native>"

// realmKind says which `ccf` object a realm has.
type realmKind int

const (
	realmApp    realmKind = iota // endpoints
	realmGov                     // validate, resolve, ballots
	realmApply                   // apply
	realmBare                    // no ccf at all: validateConstitution
	realmUnit                    // an application's unit tests
	realmHosted                  // endpoints of a space with globals
	realmCount                   // how many there are
)

func (k realmKind) String() string {
	return [...]string{"app", "gov", "apply", "bare", "unit", "hosted"}[k]
}

func kindOf(a Access) realmKind {
	switch a {
	case AppReadWrite, AppReadOnly:
		return realmApp
	case GovReadWrite:
		return realmApply
	default:
		return realmGov
	}
}

// The atoms that the host looks properties up by.
const (
	atomStack = iota
	atomBody
	atomHeaders
	atomStatusCode
	atomMapName
	atomLength
	atomSeqNo
	atomThen
	atomToJSON
	atomFrom // from here to atomLimit: the options of range
	atomTo
	atomReverse
	atomLimit
	atomCount
)

var atomNames = [atomCount]string{"stack", "body", "headers", "statusCode", "_map_name", "length", "_seqno", "then", "toJSON", "from", "to", "reverse", "limit"}

// headroom is free memory that a snapshot contains, so that an ordinary
// request need not grow the memory.
const headroom = 192 << 10

// loadHeap bounds the heap while a realm or a program is made.
const loadHeap = 512 << 20

// newRealm makes an engine with the globals of a kind, as before any script.
func (e *Engine) newRealm(kind realmKind) (*vm, error) {
	v := &vm{eng: e, baseline: true, metricsLogging: true}
	g, err := e.newGuest(v)
	if err != nil {
		return nil, err
	}
	v.g = g
	v.governs = kind == realmGov || kind == realmApply || kind == realmBare
	if err := v.protect(func() error { return v.setUp(kind) }); err != nil {
		g.Close()
		return nil, fmt.Errorf("javascript realm %s: %w", kind, err)
	}
	v.baseline = false
	return v, nil
}

func (v *vm) setUp(kind realmKind) error {
	if err := v.start(); err != nil {
		return err
	}
	return v.runPrelude(kind)
}

// start makes the runtime and its context.
func (v *vm) start() error {
	v.seeds = rand.NewChaCha8(v.eng.hashKey)
	v.g.ResetGuard()
	v.g.Initialize()
	if v.g.Init() != 0 {
		return errors.New("no runtime")
	}
	v.rt, v.ctx = v.g.RuntimePtr(), v.g.ContextPtr()
	v.g.SetMemoryLimit(loadHeap)
	v.g.SetMaxStackSize(stackMax)
	v.g.SetInterruptHandler(1)
	v.g.SetModuleLoader(1)
	v.g.SetRejectionHandler(1)
	v.scratch = v.g.Malloc(scratchSize)
	if v.scratch == 0 {
		return errors.New("no memory")
	}
	clear(v.g.Writable(v.scratch, scratchSize))
	v.format, v.json, v.body = v.alloc("%s"), v.alloc("<json>"), v.alloc("<body>")
	for i, name := range atomNames {
		v.atoms[i] = v.newAtom(name)
	}
	return nil
}

// runPrelude gives the prelude the host functions and keeps what it returns.
func (v *vm) runPrelude(kind realmKind) error {
	main := v.evalNative(preludeSource)
	if isException(main) {
		return v.takeException()
	}
	functions := v.g.NewArray(v.ctx)
	for i, op := range v.eng.ops {
		name := v.alloc(op.name)
		f := v.g.NewHostFunction(v.ctx, name, int32(op.length), int32(i)) //nolint:gosec // small constants
		v.g.Free(name)
		if isException(f) {
			return v.takeException()
		}
		v.g.SetPropertyUint32(v.ctx, functions, int32(i), f)
	}
	names := v.g.NewArray(v.ctx)
	for i, op := range v.eng.ops {
		v.g.SetPropertyUint32(v.ctx, names, int32(i), v.newString(op.name))
	}
	result := v.invoke(main, functions, names, v.newString(kind.String()))
	v.free(main)
	v.free(functions)
	v.free(names)
	if isException(result) {
		return v.takeException()
	}
	if !isObject(result) { // a realm without requests
		return nil
	}
	// The result is never freed: it also keeps shapes alive.
	v.watch, v.deref, v.settle = v.element(result, "watch"), v.element(result, "deref"), v.element(result, "settle")
	v.setState, v.showBigInt, v.textList = v.element(result, "setState"), v.element(result, "showBigInt"), v.element(result, "textList")
	v.toPromise = v.element(result, "toPromise")
	descriptors := v.element(result, "descriptors")
	list, n, ok := v.ownNames(descriptors)
	if !ok {
		return v.takeException()
	}
	for i := range n {
		name := v.nameAt(list, i)
		d := v.g.GetProperty(v.ctx, descriptors, name)
		v.accessors = append(v.accessors, accessor{name, v.element(d, "get"), v.element(d, "set")})
	}
	return v.watchCaught(v.element(result, "forCaught"))
}

// evalNative evaluates a script of the node, whose functions are native in stack traces.
func (v *vm) evalNative(source string) value {
	src, name := v.alloc(source), v.alloc(preludeName)
	r := v.g.Eval(v.ctx, src, int32(len(source)), name, evalGlobal|evalStrict) //nolint:gosec // a few kilobytes
	v.g.Free(src)
	v.g.Free(name)
	return r
}

// element reads a property of an object that belongs to the prelude.
func (v *vm) element(obj value, name string) value {
	return v.g.GetProperty(v.ctx, obj, v.newAtom(name))
}
