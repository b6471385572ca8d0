package js

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync"

	"synod/internal/script/js/engine"
)

// This file has all that Go knows about the engine besides the names of its functions: constants of
// the public header quickjs.h. checkEngine compares them with the engine at start.

// JSValue, with JS_NAN_BOXING. Values with a reference count have negative tags.
const (
	tagFirst    = -9
	tagString   = -7
	tagRope     = -6
	tagModule   = -3
	tagObject   = -1
	tagInt      = 0
	tagBool     = 1
	tagLast     = 7 // above it: doubles
	valNull     = value(2) << 32
	valUndef    = value(3) << 32
	valExc      = value(6) << 32
	valFalse    = value(tagBool) << 32
	valTrue     = valFalse | 1
	valNaN      = value(-10) << 32
	floatAddend = 0x7ff8000a << 32
)

// JS_EVAL_…
const (
	evalGlobal      = 0
	evalModule      = 1
	evalStrict      = 8
	evalCompileOnly = 32
)

// JS_PROP_…
const (
	propConfigurable = 1 << 0
	propWritable     = 1 << 1
	propEnumerable   = 1 << 2
	propThrow        = 1 << 14
)

// JSPromiseStateEnum
const (
	notAPromise      = -1
	promisePending   = 0
	promiseFulfilled = 1
	promiseRejected  = 2
)

const (
	classObject = 1 // JS_CLASS_OBJECT
	typedUint8  = 2 // JS_TYPED_ARRAY_UINT8
)

// JS_GetOwnPropertyNames
const (
	ownStringNames   = 1<<0 | 1<<4 // JS_GPN_STRING_MASK | JS_GPN_ENUM_ONLY
	propertyEnumSize = 8           // struct { bool is_enumerable; JSAtom atom; }
	propertyEnumAtom = 4
)

// memoryUsageSize has room for a JSMemoryUsage, whose first field is malloc_size.
const memoryUsageSize = 512

// checkEngine returns the version of the linked engine, or an error if it does not fit the constants above.
var checkEngine = sync.OnceValues(func() (version string, err error) {
	v := &vm{eng: &Engine{log: slog.New(slog.DiscardHandler)}, baseline: true}
	g := newTranslated(v)
	v.g = g
	err = v.protect(func() error {
		version = cString(g.Memory(), g.m.XJS_GetVersion())
		// Snapshots and the stack guard need the stack at the start of the memory.
		if g.StackPointer() != engine.StackTop || bytes.Count(g.Memory()[:engine.StackTop], []byte{0}) != engine.StackTop {
			return errors.New("its stack is not the first MiB of its memory")
		}
		if err := v.start(); err != nil {
			return err
		}
		return v.checkConstants(abiChecks(v))
	})
	if err != nil {
		return "", fmt.Errorf("QuickJS-ng %s does not fit internal/script/js/abi.go: %w; see tools/js-engine/README.md", version, err)
	}
	return "quickjs-ng-" + version, nil
})

// An abiCheck evaluates a script, and tests what Go reads of the result.
type abiCheck struct {
	source string
	flags  int32
	ok     func(value) bool
}

func (v *vm) checkConstants(checks []abiCheck) error {
	for _, c := range checks {
		x := v.g.Eval(v.ctx, v.alloc(c.source), int32(len(c.source)), v.json, c.flags) //nolint:gosec // short constants
		if !c.ok(x) {
			return fmt.Errorf("`%s` with the flags %d has the unexpected result %#x", c.source, c.flags, uint64(x)) //nolint:gosec // its bits
		}
	}
	return nil
}

func abiChecks(v *vm) []abiCheck {
	is := func(want value) func(value) bool { return func(x value) bool { return x == want } }
	tag := func(want int32) func(value) bool { return func(x value) bool { return tagOf(x) == want } }
	promise := func(want int32) func(value) bool {
		return func(x value) bool { return v.g.PromiseState(v.ctx, x) == want }
	}
	counted := func(x value) bool { return tagOf(x) >= tagFirst && tagOf(x) < tagInt }
	define := func(name string, flags int32) func(value) bool {
		return func(o value) bool {
			return v.g.DefinePropertyValue(v.ctx, o, v.newAtom(name), valNull, flags) > 0
		}
	}
	const descriptor = `(d => [d.configurable, d.writable, d.enumerable].join())(Object.getOwnPropertyDescriptor(globalThis, `
	return []abiCheck{
		{"undefined", evalGlobal, is(valUndef)},
		{"null", evalGlobal, is(valNull)},
		{"false", evalGlobal, is(valFalse)},
		{"true", evalGlobal, is(valTrue)},
		{"7", evalGlobal, is(7)},
		{"-0.5", evalGlobal, is(floatValue(-0.5))},
		{"0 / 0", evalGlobal, is(floatValue(math.NaN()))},
		{"throw 1", evalGlobal, is(valExc)},
		{"try { throw new InternalError() } catch (e) { e instanceof InternalError }", evalGlobal, is(valTrue)},
		{"({})", evalGlobal, isObject},
		{"({})", evalGlobal, func(o value) bool { return v.g.GetClassID(o) == classObject }},
		{"new Uint8Array(1)", evalGlobal, func(o value) bool { return v.g.TypedArrayType(o) == typedUint8 }},
		{"'a'", evalGlobal, isString},
		{"'a'.repeat(20000) + 'b'.repeat(20000)", evalGlobal, isString},
		{"Symbol()", evalGlobal, counted},
		{"2n ** 99n", evalGlobal, counted},
		{"(function () { return this })()", evalStrict, is(valUndef)},
		{"export {}; throw 1", evalModule | evalCompileOnly, tag(tagModule)},
		{"({ then() {} })", evalGlobal, promise(notAPromise)},
		{"new Promise(() => {})", evalGlobal, promise(promisePending)},
		{"Promise.resolve()", evalGlobal, promise(promiseFulfilled)},
		{"Promise.reject()", evalGlobal, promise(promiseRejected)},
		{"globalThis", evalGlobal, define("a", propConfigurable|propEnumerable)},
		{descriptor + `"a")) === "true,false,true"`, evalGlobal, is(valTrue)},
		{"globalThis", evalGlobal, define("b", propWritable|propEnumerable)},
		{descriptor + `"b")) === "false,true,true"`, evalGlobal, is(valTrue)},
		{"Object.freeze({})", evalGlobal, func(o value) bool {
			return v.g.DefinePropertyValue(v.ctx, o, v.newAtom("a"), valNull, propThrow) < 0
		}},
		{"Object.defineProperty({ a: 1, [Symbol()]: 2, b: 3 }, 'hidden', {})", evalGlobal, func(o value) bool {
			list, n, ok := v.ownNames(o)
			return ok && n == 2 && v.nameAt(list, 1) == v.newAtom("b")
		}},
		{"new ArrayBuffer(1 << 20)", evalGlobal, func(value) bool { n := v.heapUsed(); return n > 1<<20 && n < 2<<20 }},
	}
}
