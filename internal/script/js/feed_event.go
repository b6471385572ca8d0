package js

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strconv"

	"synod"
	"synod/app"
	"synod/internal/script/thrown"
)

// eventCall is one call of a feed's event function.
type eventCall struct {
	change app.Change
	result json.RawMessage // nil for no event
}

// event is the app.Feed.Event of all feeds with a function. It finds that function in c's
// transaction, so an open feed follows a deploy.
func (s *scriptApp) event(c *app.Context, past *app.State) (any, error) {
	key := c.Endpoint.Method + " " + c.Endpoint.Path
	row, _ := c.Tx().Get(s.tables.Endpoints, []byte(key))
	e := *s.endpoint(key, row)
	if !e.feed.MakesEvents() { // a native feed has taken its place
		return nil, synod.Errorf(404, synod.CodeResourceNotFound, "The endpoint was removed: open the feed again.")
	}
	e.props.JSFunction = e.feed.Event
	e.props.InterpreterReuse = nil // its globals would take rows from one caller to the next
	e.event = &eventCall{change: app.ChangeOf(past, e.feed.Maps)}
	if err := s.runOn(c, &e, s.hostOf(c), nil); err != nil {
		return nil, s.eventFailed(c, err)
	}
	if e.event.result == nil {
		return nil, nil
	}
	return e.event.result, nil
}

// eventFailed returns the reason with which a feed ends. The transaction may be another caller's,
// so the words are always the same, also with return_exception_details.
func (s *scriptApp) eventFailed(c *app.Context, err error) error {
	if stopped := c.Context().Err(); stopped != nil {
		return stopped
	}
	if wire, ok := errors.AsType[*synod.Error](err); ok && wire.Code == synod.CodeNodeBusy {
		return err // see Busy: the application is not at fault
	}
	out := synod.Errorf(500, synod.CodeInternalError, "The feed's event function has failed. Resume when the application is corrected.")
	kind := "Error"
	if x, ok := errors.AsType[*thrown.Exception](err); ok {
		kind, out.Cause = x.Type, x
	}
	s.log.LogAttrs(c.Context(), slog.LevelInfo, fmt.Sprintf("The event function of %s has failed: %s", routeOf(c), kind), slog.String("tag", "app"))
	return out
}

// makeEvent calls an event function. It frees no value, because the instance is never reused.
func (v *vm) makeEvent(e *eventCall, f, request value) error {
	change, ok := v.newChange(e.change)
	if !ok {
		return &Exception{Reason: ReasonOutOfMemory}
	}
	r, err := v.result(v.asPromise(v.invoke(f, request, change)))
	if err != nil || r == valUndef || r == valNull {
		return err
	}
	e.result, err = v.jsonOf(r)
	if err != nil {
		return err
	}
	if e.result == nil {
		return invalidResponse("an event must be a JSON value")
	}
	return v.finishJobs()
}

// newChange makes {transactionId, writes: [{map, key, value}]}; false means that the heap is full.
func (v *vm) newChange(c app.Change) (value, bool) {
	ok := true
	define := func(object value, name string, member value) {
		if !ok || isException(object) || isException(member) {
			ok = false
			return
		}
		atom := v.newAtom(name)
		ok = atom != 0 && v.g.DefinePropertyValue(v.ctx, object, atom, member, propConfigurable|propWritable|propEnumerable) >= 0
	}
	writes := v.g.NewArray(v.ctx)
	for i, w := range c.Writes {
		content := valUndef
		if !w.Deleted {
			content = v.newBuffer(w.Value)
		}
		write := v.g.NewObject(v.ctx)
		define(write, "map", v.newString(w.Map))
		define(write, "key", v.newBuffer(w.Key))
		define(write, "value", content)
		define(writes, strconv.Itoa(i), write)
		if !ok {
			return valUndef, false
		}
	}
	change := v.g.NewObject(v.ctx)
	define(change, "transactionId", v.newString(c.TransactionID.String()))
	define(change, "writes", writes)
	return change, ok
}
