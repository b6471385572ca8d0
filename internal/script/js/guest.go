package js

import "encoding/binary"

// guest is the engine in one linear memory: the functions of QuickJS's C API
// that this package uses, plus memory, stack pointer and watchdog. Pointers
// are addresses in the memory. Binaries have only [translated]; tests compare it with
// wazero, which runs the WebAssembly file as it is.
//
// Every call may panic with whatever stopped it (a trap of the engine, the
// watchdog); vm.protect turns that into an error. Calls reach the host
// through the [hostSide] that the guest was made with.
type guest interface {
	// Memory is the linear memory; it moves when it grows, so callers do not
	// keep it across calls. It is for reading.
	Memory() []byte
	// Writable returns n bytes of the memory, and counts them as written.
	Writable(at int32, n int) []byte
	// Written visits ranges that include every byte below size that was written since the last call.
	Written(size int, visit func(from, to int))
	// Resize makes the memory size bytes long, a multiple of 64 KiB; bytes
	// that it adds are zero. It says whether it could.
	Resize(size int) bool
	StackPointer() int32
	SetStackPointer(sp int32)
	ResetGuard()
	// Kill stops a running call soon, from any goroutine, for good.
	Kill()
	Close()

	Initialize()
	Init() int32
	RuntimePtr() int32
	ContextPtr() int32
	Malloc(size int32) int32
	Free(ptr int32)
	// NewHostFunction makes a function that calls hostCall with magic.
	NewHostFunction(ctx, name, length, magic int32) value
	SetInterruptHandler(on int32)
	SetModuleLoader(on int32)
	SetRejectionHandler(on int32)
	SetMemoryLimit(bytes int32)
	SetMaxStackSize(bytes int32)
	SetGCThreshold(rt, bytes int32)
	ComputeMemoryUsage(rt, out int32)

	NewStringLen(ctx, ptr, n int32) value
	ToCStringLen(ctx, outLen int32, v value) int32
	FreeCString(ctx, ptr int32)
	NewAtomLen(ctx, ptr, n int32) int32
	// NewArrayBufferCopy makes a buffer of zeros if ptr is 0.
	NewArrayBufferCopy(ctx, ptr, n int32) value
	IsArrayBuffer(v value) int32
	GetArrayBuffer(ctx, outLen int32, v value) int32
	TypedArrayType(v value) int32
	GetTypedArrayBuffer(ctx int32, v value, outOffset, outLen, outSize int32) value
	ParseJSON(ctx, ptr, n, filename int32) value
	JSONStringify(ctx int32, v, replacer, space value) value

	Eval(ctx, input, n, filename, flags int32) value
	EvalFunction(ctx int32, fn value) value
	ModuleNamespace(ctx, module int32) value
	GetProperty(ctx int32, obj value, atom int32) value
	GetPropertyUint32(ctx int32, obj value, index int32) value
	GetPrototype(ctx int32, obj value) value
	GetClassID(v value) int32
	GetClassProto(ctx, class int32) value
	// IsArray does not look through a proxy.
	IsArray(v value) int32
	HasProperty(ctx int32, obj value, atom int32) int32
	FreeAtom(ctx, atom int32)
	SetPropertyUint32(ctx int32, obj value, index int32, v value) int32
	GetOwnPropertyNames(ctx, outTab, outLen int32, obj value, flags int32) int32
	FreePropertyEnum(ctx, tab, n int32)
	AtomToString(ctx, atom int32) value
	NewArray(ctx int32) value
	// NewArrayFrom takes ownership of the n values at ptr, also if it fails.
	NewArrayFrom(ctx, n, ptr int32) value
	NewObject(ctx int32) value
	ValueToAtom(ctx int32, v value) int32
	DefinePropertyValue(ctx int32, obj value, atom int32, v value, flags int32) int32
	DefinePropertyGetSet(ctx int32, obj value, atom int32, get, set value, flags int32) int32
	Call(ctx int32, fn, this value, argc, argv int32) value
	FreeValue(ctx int32, v value)
	// FreeBox frees a box that hostRejection has got, and the value in it.
	FreeBox(box int32)
	DupValue(ctx int32, v value) value
	IsFunction(ctx int32, v value) int32
	IsError(v value) int32
	ToBool(ctx int32, v value) int32
	ToFloat64(ctx, out int32, v value) int32

	GetException(ctx int32) value
	ClearUncatchableError(ctx int32, v value)
	ThrowTypeError(ctx, format, args int32) value
	ThrowRangeError(ctx, format, args int32) value
	ThrowSyntaxError(ctx, format, args int32) value
	ThrowReferenceError(ctx, format, args int32) value
	ThrowInternalError(ctx, format, args int32) value

	PromiseState(ctx int32, v value) int32
	PromiseResult(ctx int32, v value) value
	IsJobPending(rt int32) int32
	ExecutePendingJob(rt, outCtx int32) int32
}

// hostSide is what the engine's imports call.
type hostSide interface {
	hostCall(ctx int32, this value, argc, argv, magic, data int32) value
	hostInterrupt() int32
	// hostBeforeCatch is no import: see engine/catch.go.
	hostBeforeCatch(thrown value)
	// hostBeforeGrow and hostClosed are no imports either: they count the memory; see heaps.
	hostBeforeGrow(capacity int)
	hostClosed()
	hostModuleNormalize(base, name int32) int32
	hostModuleLoad(name, outLen int32) int32
	hostRejection(promiseBox, reasonBox, handled int32)
	hostClock() int64 // nanoseconds since the epoch
	hostRandom(ptr, n int32)
}

const (
	wasiBadFile = 8     // WASI errno badf
	maxPages    = 16384 // 1 GiB of linear memory, as tools/js-engine sets for the translated engine
)

func putUint64(mem []byte, at int32, v uint64) { binary.LittleEndian.PutUint64(mem[uint32(at):], v) } //nolint:gosec // addresses are unsigned

func getUint32(mem []byte, at int32) uint32 { return binary.LittleEndian.Uint32(mem[uint32(at):]) } //nolint:gosec // addresses are unsigned

func getUint64(mem []byte, at int32) uint64 { return binary.LittleEndian.Uint64(mem[uint32(at):]) } //nolint:gosec // addresses are unsigned

func (v *vm) word(at int32) int32 { return int32(getUint32(v.g.Memory(), at)) } //nolint:gosec // WebAssembly's integers have no sign

func (v *vm) setWord(at int32, w uint32) { binary.LittleEndian.PutUint32(v.g.Writable(at, 4), w) }
