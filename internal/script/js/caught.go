package js

import (
	_ "embed"
	"slices"

	"synod/internal/script/thrown"
)

// A framework catches a handler's exception, prints it, and responds with 500. The message can have
// private data, and the host reads the log. So the node notes the errors that a script handles: it keeps their
// messages out of what console prints, and reports the line of the last one if the response is a 5xx.
//
// The engine does not tell when a script catches something. caught.js notes an error when a script
// tests it with instanceof, converts it to text, reads its stack, or prints it.

//go:embed caught.js
var caughtSource string

// caughtMax is how many of the latest errors a call keeps.
const caughtMax = 32

// printedMax is how many arguments of console are printed. They must fit into the reserve of the engine's stack.
const printedMax = 4096

// caughtOps are for caught.js.
var caughtOps = []hostOp{
	{"error.note", 1, func(v *vm, _ *call, a args) (value, bool) {
		v.noteCaught(a.at(0))
		return valUndef, true
	}},
	// error.publicText returns the type and the line of an error.
	{"error.publicText", 1, func(v *vm, c *call, a args) (value, bool) {
		x := v.describe(v.g.DupValue(v.ctx, a.at(0)))
		var e *thrown.Exception
		v.outsideDo(func() { e = c.space.describeThrown(c.tx, x, false) })
		return owned(v.newString(e.Error()))
	}},
}

// watchCaught runs caught.js in a new realm, with the functions that the prelude has for it.
func (v *vm) watchCaught(functions value) error {
	main := v.evalNative(caughtSource)
	if isException(main) {
		return v.takeException()
	}
	v.withoutMessages = v.invoke(main, functions)
	v.free(main)
	if isException(v.withoutMessages) {
		return v.takeException()
	}
	return nil
}

// noteCaught keeps a reference to a thrown value, in the call of an endpoint.
func (v *vm) noteCaught(x value) {
	c := v.call
	if c.app == nil || slices.Contains(c.caught, x) {
		return
	}
	if len(c.caught) == caughtMax {
		v.free(c.caught[0])
		c.caught = slices.Delete(c.caught, 0, 1)
	}
	c.caught = append(c.caught, v.g.DupValue(v.ctx, x))
}

// publicLine is consoleLine without the messages of errors.
func (v *vm) publicLine(a args) (string, bool) {
	a.argc = min(a.argc, printedMax)
	values := []value{v.newNumber(float64(a.argc))}
	for i := range a.argc {
		values = append(values, a.at(i))
	}
	if len(v.call.caught) == 0 && !slices.ContainsFunc(values, isObject) {
		return v.consoleLine(a)
	}
	line := v.invoke(v.withoutMessages, append(values, v.call.caught...)...)
	if isException(line) {
		return "", false
	}
	text, ok := v.text(line)
	v.free(line)
	return text, ok
}

// lastCaught describes the last Error that the script has handled, or returns nil.
func (v *vm) lastCaught() *Exception {
	for _, x := range slices.Backward(v.call.caught) {
		if isObject(x) && v.g.IsError(x) != 0 {
			return v.describe(v.g.DupValue(v.ctx, x))
		}
	}
	return nil
}

// freeCaught gives the references back, for an interpreter that outlives the call.
func (v *vm) freeCaught() {
	for _, x := range v.call.caught {
		v.free(x)
	}
	v.call.caught = nil
}
