package engine

// catchHook lets the host decide which errors a script can catch. Since 0.18.0, QuickJS-ng marks each
// InternalError as uncatchable, and has no option against it. Scripts for CCF catch "out of memory" and
// the errors of the functions of ccf, which have this type.
type catchHook struct {
	// BeforeCatch gets a thrown value at the start of JS_IsUncatchableError, which the engine calls
	// before it looks for a catch block or rejects a promise. It must be set before a script runs.
	BeforeCatch func(thrown int64)
}
