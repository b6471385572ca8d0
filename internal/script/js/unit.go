package js

import (
	"context"
	"crypto/sha256"
	"encoding/json"

	"synod/app"
)

// UnitCall is a call of a function in an application's unit tests. The script is one
// module. Its ccf object is the same as in an endpoint, and it can also call the
// application.
type UnitCall struct {
	Module   string // name in stack traces
	Source   string // text of the module; it cannot import others
	Function string // name of the exported function
	Args     []any  // encoded as JSON
	// Context has the transaction that ccf.kv uses.
	Context *app.Context
	Host    AppHost
	// Request handles the script's calls of the global function callApplication. Request
	// and response are JSON. ccf.kv uses the returned transaction from then on. An error is
	// thrown in the script. Request may call the engine.
	Request func(request string) (response string, next app.Tx, err error)
}

// CallUnit evaluates the module in a new interpreter and calls one of its exported
// functions, with the default limits. It returns the result as JSON, or nil for undefined.
// If the script throws an exception, the error is an *Exception.
func (e *Engine) CallUnit(ctx context.Context, c UnitCall) (json.RawMessage, error) {
	args, err := encodeArgs(c.Function, c.Args)
	if err != nil {
		return nil, err
	}
	p, err := e.unitProgram(c)
	if err != nil {
		return nil, err
	}
	if p.failed != nil {
		return nil, &Exception{Reason: p.failed.Error()}
	}
	run := &call{
		ctx: ctx, tx: c.Context.Tx(), access: AppReadWrite, limits: DefaultLimits(),
		app: c.Context, host: c.Host, unit: &c,
	}
	return e.callOne(p, run, c.Module, c.Function, args)
}

func (e *Engine) unitProgram(c UnitCall) (*program, error) {
	key := sha256.Sum256([]byte("unit\n" + c.Module + "\n" + c.Source))
	if p := e.gov.get(key); p != nil {
		return p, nil
	}
	p, err := e.compileAlone(realmUnit, c.Module, c.Source, DefaultLimits())
	if err != nil {
		return nil, asException(err)
	}
	e.gov.put(key, p)
	return p, nil
}

// unitOp is callApplication(request) of unit tests.
var unitOp = hostOp{"unit.callApplication", 1, func(v *vm, c *call, a args) (value, bool) {
	if !a.want(1) {
		return valExc, false
	}
	request, ok := v.text(a.at(0))
	if !ok {
		return valExc, false
	}
	var response string
	var next app.Tx
	var err error
	v.outsideDo(func() { response, next, err = c.unit.Request(request) })
	if err != nil {
		return v.throw(internalError, "%s", err)
	}
	c.tx = next
	return owned(v.newString(response))
}}
