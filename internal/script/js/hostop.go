package js

// args are the arguments of one host function. The engine owns them.
type args struct {
	v    *vm
	this value
	argc int
	argv int32
}

// at returns an argument, undefined past the last. It is borrowed.
func (a args) at(i int) value {
	if i >= a.argc {
		return valUndef
	}
	return value(getUint64(a.v.g.Memory(), a.argv+int32(8*i))) //nolint:gosec // the same bits, as the engine reads them
}

// hostOp is a function of `ccf` or of the prelude that Go implements. It
// returns a value that it owns, or false when it has thrown.
type hostOp struct {
	name   string // for the prelude
	length int    // Function.length
	run    func(v *vm, c *call, a args) (value, bool)
}

// hostCall is the JSCFunctionData of every host function; op is its index in Engine.ops. It replaces
// the package's own import host_call, which allocates a box for each argument.
func (v *vm) hostCall(_ int32, this value, argc, argv, op, _ int32) value {
	var r value
	var ok bool
	switch {
	case op < 0 || int(op) >= len(v.eng.ops):
		r, ok = v.throw(internalError, "unknown host function")
	case v.call == nil:
		// Only the prelude runs without a call, and it calls nothing.
		r, ok = v.throw(internalError, "no call is running")
	default:
		r, ok = v.eng.ops[op].run(v, v.call, args{v: v, this: this, argc: int(argc), argv: argv})
	}
	if !ok {
		return valExc
	}
	return r
}

// want checks the number of arguments as CCF's native functions do.
func (a args) want(n int) bool {
	if a.argc == n {
		return true
	}
	a.v.throw(typeError, "Passed %d arguments, but expected %d", a.argc, n)
	return false
}
