package js

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"synod"
	"synod/app"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// run serves one request with the endpoint's function.
func (s *scriptApp) run(c *app.Context, e *scriptEndpoint) error {
	host := s.hostOf(c)
	if e.feed != nil && !c.Request.Header.Has(app.TransactionHeader) {
		return s.follow(c, e, host)
	}
	if e.endpoint.Mode != app.Historical {
		return s.runOn(c, e, host, nil)
	}
	if host == nil || host.History() == nil {
		return synod.Errorf(500, synod.CodeInternalError, "Historical query failed: %s", errNoHistory)
	}
	return app.AnswerHistorical(c, host.History(), func(c *app.Context, past *app.State) error {
		if undone(c.Tx()) {
			return kv.ErrConflict
		}
		return s.runOn(c, e, host, past)
	})
}

// runOn is run, for a historical endpoint with the past state that it is about.
func (s *scriptApp) runOn(c *app.Context, e *scriptEndpoint, host AppHost, past *app.State) error {
	tx := c.Tx()
	seqno, _ := tx.VersionOfPreviousWrite(s.tables.Flush, tables.UnitKey())
	opts, err := s.options.read(tx, s.tables.Options)
	if err != nil {
		return err
	}
	access := AppReadWrite
	if e.endpoint.Mode != app.ReadWrite {
		access = AppReadOnly
	}
	p, err := s.program(c.Context(), tx, e.props.JSModule)
	if err == nil {
		err = p.failed
	}
	if err != nil {
		return s.failure(c, opts, err, 0)
	}
	run := &call{
		ctx: c.Context(), tx: tx, access: access, app: c, host: host, space: s.space, state: past, rawQuery: e.rawQuery, event: e.event,
		hidesMessages: !opts.LogExceptionDetails,
		limits: Limits{
			HeapBytes:  clampInt64(opts.MaxHeapBytes),
			StackBytes: clampInt64(min(opts.MaxStackBytes, stackMax*stackDenominator)),
			Execution:  time.Duration(min(opts.MaxExecutionTimeMS, executionMaxMS)) * time.Millisecond,
		},
	}
	var start time.Time
	// A line for each event would tell the host how many transactions wrote to the feed's maps.
	logged := s.log.Enabled(c.Context(), slog.LevelInfo) && !e.feed.MakesEvents()
	if logged {
		start = s.eng.now()
	}
	var metrics bool
	if e.props.InterpreterReuse != nil {
		marker := cacheKeyOf(tx).WrittenAt(seqno)
		metrics, err = s.callReused(run, p, e, marker, opts)
	} else {
		metrics, err = s.callFresh(run, p, e)
	}
	if x, ok := errors.AsType[*Exception](err); ok && run.notJSON && isOfBody(x) {
		return synod.Errorf(400, synod.CodeInvalidInput, "The request's body is not JSON: %s.", strings.TrimPrefix(x.Reason, syntaxErrorPrefix))
	}
	if x, ok := errors.AsType[*Exception](err); ok && run.gone != nil && strings.Contains(x.Reason, run.gone.Message) {
		return run.gone
	}
	if err != nil {
		return s.failure(c, opts, err, run.written)
	}
	if run.cause != nil {
		c.SetCause(s.reportThrown(c, run.cause, opts.LogExceptionDetails))
	}
	if metrics && logged {
		s.log.LogAttrs(c.Context(), slog.LevelInfo, fmt.Sprintf(
			"JS execution complete: Method=%s, Path=%s, Status=%d, ExecMilliseconds=%d",
			e.endpoint.Method, routeOf(c), c.Response().Status, s.eng.now().Sub(start).Milliseconds()),
			slog.String("tag", "js"))
	}
	return nil
}

// hostOf is what scripts may ask of consensus.
func (s *scriptApp) hostOf(c *app.Context) AppHost {
	if s.host != nil || c.Node() == nil {
		return s.host
	}
	return nodeHost{c.Node()}
}

// nodeHost is the node of a request.
type nodeHost struct{ n app.Node }

func (h nodeHost) LastCommitted() synod.TxID                   { return h.n.Committed() }
func (h nodeHost) Status(id synod.TxID) synod.TxStatus         { return h.n.Status(id) }
func (h nodeHost) ViewOf(seqno synod.SeqNo) (synod.View, bool) { return h.n.ViewOf(seqno) }
func (h nodeHost) History() app.History                        { return h.n.History() }

// executionMaxMS keeps the time limit and the watchdog after it in range.
const executionMaxMS = 24 * 60 * 60 * 1000

func clampInt64(n uint64) int64 { return int64(min(n, 1<<62)) }

// callFresh runs the function in an instance that no other request has
// touched. The result says whether metrics are logged.
func (s *scriptApp) callFresh(run *call, p *program, e *scriptEndpoint) (bool, error) {
	v, err := p.acquire(s.eng)
	if err != nil {
		return false, err
	}
	defer p.release(s.eng, v)
	v.call = run
	err = v.protect(func() error {
		if run.state != nil {
			if err := v.showState(run); err != nil {
				return err
			}
		}
		f, err := s.freshFunction(v, run, p, e.props.JSFunction)
		if err != nil {
			return err
		}
		return v.handle(run, p.snap.used, f)
	})
	if err != nil {
		v.dropUnfinished(run)
	}
	return v.metricsLogging, err
}

// freshFunction finds the function in an instance in the snapshot's state.
func (s *scriptApp) freshFunction(v *vm, run *call, p *program, name string) (value, error) {
	if !p.pure {
		ns, err := v.evaluateFor(run, p)
		if err != nil {
			return 0, err
		}
		return v.export(ns, name, p.entry)
	}
	p.mu.Lock()
	f, ok := p.exports[name]
	p.mu.Unlock()
	if ok {
		return f, nil
	}
	f, err := v.export(p.namespace, name, p.entry)
	if err != nil {
		return 0, err
	}
	// The function lies in the snapshot: its address is the same in every
	// instance. A name that came from the tables is bounded by them.
	p.mu.Lock()
	p.exports[name] = f
	p.mu.Unlock()
	return f, nil
}

// evaluateFor runs a compiled program's module bodies with the call's
// transaction, under the limits of loading.
func (v *vm) evaluateFor(run *call, p *program) (ns value, err error) {
	limits := run.limits
	run.limits = loadLimits()
	err = v.limited(run, 0, func() error {
		ns, err = v.evaluate(p.module, p.entry)
		return err
	})
	run.limits = limits
	v.unlimit()
	return ns, err
}

// handle calls an endpoint's function with the current request and turns
// what it returns into the response.
func (v *vm) handle(run *call, used int64, f value) error {
	request := v.spare
	v.spare = 0
	if !isObject(request) {
		if request = v.newRequest(); isException(request) {
			return v.takeException()
		}
	}
	err := v.limited(run, used, func() error {
		if run.event != nil {
			return v.makeEvent(run.event, f, request)
		}
		r, err := v.result(v.asPromise(v.invoke(f, request)))
		if err != nil {
			return err
		}
		err = v.respond(run.app, r)
		v.free(r)
		if err != nil {
			return err
		}
		if run.app.Response().Status >= 500 {
			run.cause = v.lastCaught()
		}
		err = v.finishJobs()
		if err == nil && run.isInSavepoint() {
			return &Exception{Reason: reasonOpenSavepoint}
		}
		return err
	})
	if run.reused && !v.broken {
		v.releaseRequest(run, request)
	}
	return err
}
