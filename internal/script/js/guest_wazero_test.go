package js

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"

	"synod/internal/script/js/engine"
)

// wazeroRuntime compiles the engine once for all its instances.
type wazeroRuntime struct {
	rt       wazero.Runtime
	compiled wazero.CompiledModule
	link     wazero.CompiledModule // of linkModule
}

// wazeroCode is the machine code of the engine, for all runtimes: compiling it takes a second.
var wazeroCode = sync.OnceValue(wazero.NewCompilationCache)

type hostKey struct{}

// linkModule is a WebAssembly module whose function add appends env.call to an engine's table, and
// returns its index. wazero has no other way to write to a table.
const linkModule = "\x00asm\x01\x00\x00\x00" +
	"\x01\x0f\x02\x60\x06\x7f\x7e\x7f\x7f\x7f\x7f\x01\x7e\x60\x00\x01\x7f" + // the types of hostCall and add
	"\x02\x31\x02\x03env\x04call\x00\x00" + // import the function
	"\x06engine\x19__indirect_function_table\x01\x70\x00\x00" + // and the table
	"\x03\x02\x01\x01" + "\x07\x07\x01\x03add\x00\x01" + // declare and export add
	"\x09\x05\x01\x03\x00\x01\x00" + // allow a reference to function 0
	"\x0a\x0b\x01\x09\x00\xd2\x00\x41\x01\xfc\x0f\x00\x0b" // ref.func 0, i32.const 1, table.grow 0

func newWazeroRuntime(ctx context.Context) (*wazeroRuntime, error) {
	// wazero can stop a call when its context ends, but then every call of a
	// host function costs several times as much. Without it the watchdog only
	// makes the response a timeout once the engine comes back.
	rt := wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfig().WithMemoryLimitPages(maxPages).WithCompilationCache(wazeroCode()))
	host := func(ctx context.Context) hostSide { return ctx.Value(hostKey{}).(hostSide) }
	env := rt.NewHostModuleBuilder("env")
	env.NewFunctionBuilder().WithFunc(func(_ context.Context, _, _, _, _, _ int32) int32 { return 0 }).Export("host_call")
	env.NewFunctionBuilder().WithFunc(func(ctx context.Context, realm int32, this value, argc, argv, magic, data int32) value {
		return host(ctx).hostCall(realm, this, argc, argv, magic, data)
	}).Export("call")
	env.NewFunctionBuilder().WithFunc(func(_ context.Context, _, _ int32) int32 { return 0 }).
		Export("host_get_timezone_offset")
	env.NewFunctionBuilder().WithFunc(func(ctx context.Context) int32 { return host(ctx).hostInterrupt() }).
		Export("host_interrupt")
	env.NewFunctionBuilder().WithFunc(func(ctx context.Context, name, outLen int32) int32 {
		return host(ctx).hostModuleLoad(name, outLen)
	}).Export("host_module_load")
	env.NewFunctionBuilder().WithFunc(func(ctx context.Context, base, name int32) int32 {
		return host(ctx).hostModuleNormalize(base, name)
	}).Export("host_module_normalize")
	env.NewFunctionBuilder().WithFunc(func(ctx context.Context, promise, reason, handled int32) {
		host(ctx).hostRejection(promise, reason, handled)
	}).Export("host_promise_rejection")
	if _, err := env.Instantiate(ctx); err != nil {
		return nil, fmt.Errorf("javascript engine: %w", err)
	}
	wasi := rt.NewHostModuleBuilder("wasi_snapshot_preview1")
	wasi.NewFunctionBuilder().WithFunc(func(ctx context.Context, m api.Module, _ int32, _ int64, out int32) int32 {
		m.Memory().WriteUint64Le(uint32(out), uint64(host(ctx).hostClock())) //nolint:gosec // the same bits
		return 0
	}).Export("clock_time_get")
	wasi.NewFunctionBuilder().WithFunc(func(context.Context, int32) int32 { return wasiBadFile }).Export("fd_close")
	wasi.NewFunctionBuilder().WithFunc(func(_ context.Context, _, _ int32) int32 { return wasiBadFile }).
		Export("fd_fdstat_get")
	wasi.NewFunctionBuilder().WithFunc(func(_ context.Context, _ int32, _ int64, _, _ int32) int32 { return wasiBadFile }).
		Export("fd_seek")
	wasi.NewFunctionBuilder().WithFunc(func(_ context.Context, _, _, _, _ int32) int32 { return wasiBadFile }).
		Export("fd_write")
	wasi.NewFunctionBuilder().WithFunc(func(ctx context.Context, ptr, n int32) int32 {
		host(ctx).hostRandom(ptr, n)
		return 0
	}).Export("random_get")
	if _, err := wasi.Instantiate(ctx); err != nil {
		return nil, fmt.Errorf("javascript engine: %w", err)
	}
	compiled, err := rt.CompileModule(experimental.WithFunctionListenerFactory(ctx, experimental.FunctionListenerFactoryFunc(catchListener)), engine.Wasm)
	if err != nil {
		return nil, fmt.Errorf("javascript engine: %w", err)
	}
	link, err := rt.CompileModule(ctx, []byte(linkModule))
	if err != nil {
		return nil, fmt.Errorf("javascript engine: %w", err)
	}
	return &wazeroRuntime{rt: rt, compiled: compiled, link: link}, nil
}

// catchListener does for the unchanged file what engine/catch.go does for the translated one.
func catchListener(f api.FunctionDefinition) experimental.FunctionListener {
	if !slices.Contains(f.ExportNames(), "JS_IsUncatchableError") {
		return nil
	}
	return experimental.FunctionListenerFunc(func(ctx context.Context, _ api.Module, _ api.FunctionDefinition, args []uint64, _ experimental.StackIterator) {
		ctx.Value(hostKey{}).(hostSide).hostBeforeCatch(value(args[0])) //nolint:gosec // the same 64 bits
	})
}

// interpreted is the engine under wazero; despite the name it is compiled
// where wazero has a compiler.
type interpreted struct {
	ctx       context.Context // carries the hostSide to the imports
	mod, link api.Module
	sp        api.MutableGlobal
	hostCall  int32 // as in translated
	// idle has the functions that are not running: an api.Function must not be
	// called again while it runs, as happens when a host function calls back.
	idle map[string]api.Function
}

func (w *wazeroRuntime) newGuest(ctx context.Context, h hostSide) (guest, error) {
	ctx = context.WithValue(ctx, hostKey{}, h)
	mod, err := w.rt.InstantiateModule(ctx, w.compiled, wazero.NewModuleConfig().WithName("").WithStartFunctions())
	if err != nil {
		return nil, fmt.Errorf("javascript engine: %w", err)
	}
	link, err := w.rt.InstantiateModule(experimental.WithImportResolver(ctx, func(name string) api.Module {
		if name == "engine" {
			return mod
		}
		return nil
	}), w.link, wazero.NewModuleConfig().WithName(""))
	if err != nil {
		return nil, fmt.Errorf("javascript engine: %w", errors.Join(err, mod.Close(ctx)))
	}
	i := &interpreted{ctx: ctx, mod: mod, link: link, idle: map[string]api.Function{}}
	slot, err := link.ExportedFunction("add").Call(ctx)
	if err != nil {
		i.Close()
		return nil, fmt.Errorf("javascript engine: %w", err)
	}
	i.hostCall = api.DecodeI32(slot[0])
	i.sp = mod.ExportedGlobal("__stack_pointer").(api.MutableGlobal)
	return i, nil
}

func u[T int32 | int64](v T) uint64 {
	if w, ok := any(v).(int32); ok {
		return api.EncodeI32(w)
	}
	return uint64(v)
}

func (i *interpreted) call(name string, args ...uint64) uint64 {
	var stack [8]uint64
	n := copy(stack[:], args)
	f := i.idle[name]
	if f == nil {
		f = i.mod.ExportedFunction(name)
	}
	i.idle[name] = nil
	if err := f.CallWithStack(i.ctx, stack[:max(n, 1)]); err != nil {
		panic(err)
	}
	i.idle[name] = f
	return stack[0]
}

func (i *interpreted) Memory() []byte {
	m := i.mod.Memory()
	b, _ := m.Read(0, m.Size())
	return b
}

func (i *interpreted) Writable(at int32, n int) []byte { return i.Memory()[u(at):][:n] }

// Written knows of no writes, so it visits all memory.
func (i *interpreted) Written(size int, visit func(from, to int)) { visit(0, size) }

// Resize cannot shrink: an instance whose memory grew is not used again.
func (i *interpreted) Resize(size int) bool {
	m := i.mod.Memory()
	n := size - int(m.Size())
	if n <= 0 {
		return n == 0
	}
	_, ok := m.Grow(uint32(n >> 16)) //nolint:gosec // at most 1 GiB
	return ok
}

func (i *interpreted) StackPointer() int32      { return api.DecodeI32(i.sp.Get()) }
func (i *interpreted) SetStackPointer(sp int32) { i.sp.Set(u(sp)) }
func (i *interpreted) ResetGuard()              {}
func (i *interpreted) Kill()                    {}
func (i *interpreted) Close()                   { _, _ = i.link.Close(i.ctx), i.mod.Close(i.ctx) }

func (i *interpreted) int(name string, args ...uint64) int32 {
	return api.DecodeI32(i.call(name, args...))
}

func (i *interpreted) value(name string, args ...uint64) value {
	return value(i.call(name, args...)) //nolint:gosec // the same 64 bits
}

func (i *interpreted) Initialize()             { i.call("_initialize") }
func (i *interpreted) Init() int32             { return i.int("qjs_init") }
func (i *interpreted) RuntimePtr() int32       { return i.int("qjs_get_runtime_ptr") }
func (i *interpreted) ContextPtr() int32       { return i.int("qjs_get_context_ptr") }
func (i *interpreted) Malloc(size int32) int32 { return i.int("wasm_malloc", u(size)) }
func (i *interpreted) Free(ptr int32)          { i.call("wasm_free", u(ptr)) }

func (i *interpreted) NewHostFunction(ctx, name, length, magic int32) value {
	return i.value("JS_NewCFunctionData2", u(ctx), u(i.hostCall), u(name), u(length), u(magic), 0, 0)
}

func (i *interpreted) FreeBox(box int32) { i.call("qjs_free_value", u(box)) }
func (i *interpreted) SetRejectionHandler(on int32) {
	i.call("qjs_set_promise_rejection_handler", u(on))
}

func (i *interpreted) SetInterruptHandler(on int32)   { i.call("qjs_set_interrupt_handler", u(on)) }
func (i *interpreted) SetModuleLoader(on int32)       { i.call("qjs_set_module_loader", u(on)) }
func (i *interpreted) SetMemoryLimit(bytes int32)     { i.call("qjs_set_memory_limit", u(bytes)) }
func (i *interpreted) SetMaxStackSize(bytes int32)    { i.call("qjs_set_max_stack_size", u(bytes)) }
func (i *interpreted) SetGCThreshold(rt, bytes int32) { i.call("JS_SetGCThreshold", u(rt), u(bytes)) }

func (i *interpreted) ComputeMemoryUsage(rt, out int32) {
	i.call("JS_ComputeMemoryUsage", u(rt), u(out))
}

func (i *interpreted) NewStringLen(ctx, ptr, n int32) value {
	return i.value("JS_NewStringLen", u(ctx), u(ptr), u(n))
}

func (i *interpreted) ToCStringLen(ctx, outLen int32, v value) int32 {
	return i.int("JS_ToCStringLen2", u(ctx), u(outLen), u(v), 0)
}

func (i *interpreted) FreeCString(ctx, ptr int32) { i.call("JS_FreeCString", u(ctx), u(ptr)) }

func (i *interpreted) NewAtomLen(ctx, ptr, n int32) int32 {
	return i.int("JS_NewAtomLen", u(ctx), u(ptr), u(n))
}

func (i *interpreted) NewArrayFrom(ctx, n, ptr int32) value {
	return i.value("JS_NewArrayFrom", u(ctx), u(n), u(ptr))
}

func (i *interpreted) NewArrayBufferCopy(ctx, ptr, n int32) value {
	return i.value("JS_NewArrayBufferCopy", u(ctx), u(ptr), u(n))
}

func (i *interpreted) IsArrayBuffer(v value) int32 {
	return i.int("JS_IsArrayBuffer", u(v))
}

func (i *interpreted) GetArrayBuffer(ctx, outLen int32, v value) int32 {
	return i.int("JS_GetArrayBuffer", u(ctx), u(outLen), u(v))
}

func (i *interpreted) DefinePropertyGetSet(ctx int32, obj value, atom int32, get, set value, flags int32) int32 {
	return i.int("JS_DefinePropertyGetSet", u(ctx), u(obj), u(atom), u(get), u(set), u(flags))
}

func (i *interpreted) NewObject(ctx int32) value { return i.value("JS_NewObject", u(ctx)) }

func (i *interpreted) ValueToAtom(ctx int32, v value) int32 {
	return i.int("JS_ValueToAtom", u(ctx), u(v))
}

func (i *interpreted) DefinePropertyValue(ctx int32, obj value, atom int32, v value, flags int32) int32 {
	return i.int("JS_DefinePropertyValue", u(ctx), u(obj), u(atom), u(v), u(flags))
}

func (i *interpreted) TypedArrayType(v value) int32 {
	return i.int("JS_GetTypedArrayType", u(v))
}

func (i *interpreted) GetTypedArrayBuffer(ctx int32, v value, outOffset, outLen, outSize int32) value {
	return i.value("JS_GetTypedArrayBuffer", u(ctx), u(v), u(outOffset), u(outLen), u(outSize))
}

func (i *interpreted) ParseJSON(ctx, ptr, n, filename int32) value {
	return i.value("JS_ParseJSON", u(ctx), u(ptr), u(n), u(filename))
}

func (i *interpreted) JSONStringify(ctx int32, v, replacer, space value) value {
	return i.value("JS_JSONStringify", u(ctx), u(v), u(replacer), u(space))
}

func (i *interpreted) Eval(ctx, input, n, filename, flags int32) value {
	return i.value("JS_Eval", u(ctx), u(input), u(n), u(filename), u(flags))
}

func (i *interpreted) EvalFunction(ctx int32, fn value) value {
	return i.value("JS_EvalFunction", u(ctx), u(fn))
}

func (i *interpreted) ModuleNamespace(ctx, module int32) value {
	return i.value("JS_GetModuleNamespace", u(ctx), u(module))
}

func (i *interpreted) GetProperty(ctx int32, obj value, atom int32) value {
	return i.value("JS_GetProperty", u(ctx), u(obj), u(atom))
}

func (i *interpreted) HasProperty(ctx int32, obj value, atom int32) int32 {
	return i.int("JS_HasProperty", u(ctx), u(obj), u(atom))
}

func (i *interpreted) FreeAtom(ctx, atom int32) { i.call("JS_FreeAtom", u(ctx), u(atom)) }

func (i *interpreted) GetPropertyUint32(ctx int32, obj value, index int32) value {
	return i.value("JS_GetPropertyUint32", u(ctx), u(obj), u(index))
}

func (i *interpreted) GetPrototype(ctx int32, obj value) value {
	return i.value("JS_GetPrototype", u(ctx), u(obj))
}

func (i *interpreted) GetClassID(v value) int32 { return i.int("JS_GetClassID", u(v)) }

func (i *interpreted) GetClassProto(ctx, class int32) value {
	return i.value("JS_GetClassProto", u(ctx), u(class))
}

func (i *interpreted) IsArray(v value) int32 { return i.int("JS_IsArray", u(v)) }

func (i *interpreted) SetPropertyUint32(ctx int32, obj value, index int32, v value) int32 {
	return i.int("JS_SetPropertyUint32", u(ctx), u(obj), u(index), u(v))
}

func (i *interpreted) GetOwnPropertyNames(ctx, outTab, outLen int32, obj value, flags int32) int32 {
	return i.int("JS_GetOwnPropertyNames", u(ctx), u(outTab), u(outLen), u(obj), u(flags))
}

func (i *interpreted) FreePropertyEnum(ctx, tab, n int32) {
	i.call("JS_FreePropertyEnum", u(ctx), u(tab), u(n))
}

func (i *interpreted) AtomToString(ctx, atom int32) value {
	return i.value("JS_AtomToString", u(ctx), u(atom))
}

func (i *interpreted) NewArray(ctx int32) value { return i.value("JS_NewArray", u(ctx)) }

func (i *interpreted) Call(ctx int32, fn, this value, argc, argv int32) value {
	return i.value("JS_Call", u(ctx), u(fn), u(this), u(argc), u(argv))
}

func (i *interpreted) FreeValue(ctx int32, v value) { i.call("JS_FreeValue", u(ctx), u(v)) }

func (i *interpreted) DupValue(ctx int32, v value) value {
	return i.value("JS_DupValue", u(ctx), u(v))
}

func (i *interpreted) IsFunction(ctx int32, v value) int32 {
	return i.int("JS_IsFunction", u(ctx), u(v))
}

func (i *interpreted) IsError(v value) int32 { return i.int("JS_IsError", u(v)) }

func (i *interpreted) ToBool(ctx int32, v value) int32 {
	return i.int("JS_ToBool", u(ctx), u(v))
}

func (i *interpreted) ToFloat64(ctx, out int32, v value) int32 {
	return i.int("JS_ToFloat64", u(ctx), u(out), u(v))
}

func (i *interpreted) GetException(ctx int32) value { return i.value("JS_GetException", u(ctx)) }

func (i *interpreted) ClearUncatchableError(ctx int32, v value) {
	i.call("JS_ClearUncatchableError", u(ctx), u(v))
}

func (i *interpreted) ThrowTypeError(ctx, format, args int32) value {
	return i.value("JS_ThrowTypeError", u(ctx), u(format), u(args))
}

func (i *interpreted) ThrowRangeError(ctx, format, args int32) value {
	return i.value("JS_ThrowRangeError", u(ctx), u(format), u(args))
}

func (i *interpreted) ThrowSyntaxError(ctx, format, args int32) value {
	return i.value("JS_ThrowSyntaxError", u(ctx), u(format), u(args))
}

func (i *interpreted) ThrowReferenceError(ctx, format, args int32) value {
	return i.value("JS_ThrowReferenceError", u(ctx), u(format), u(args))
}

func (i *interpreted) ThrowInternalError(ctx, format, args int32) value {
	return i.value("JS_ThrowInternalError", u(ctx), u(format), u(args))
}

func (i *interpreted) PromiseState(ctx int32, v value) int32 {
	return i.int("JS_PromiseState", u(ctx), u(v))
}

func (i *interpreted) PromiseResult(ctx int32, v value) value {
	return i.value("JS_PromiseResult", u(ctx), u(v))
}

func (i *interpreted) IsJobPending(rt int32) int32 {
	return i.int("JS_IsJobPending", u(rt))
}

func (i *interpreted) ExecutePendingJob(rt, outCtx int32) int32 {
	return i.int("JS_ExecutePendingJob", u(rt), u(outCtx))
}
