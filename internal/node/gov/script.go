package gov

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"synod"
	"synod/app"
	"synod/internal/script/js"
	"synod/internal/store/tables"
)

// This text replaces the engine's reason.
const tookTooLong = "Operation took too long to complete."

// script is a text that exports functions: the constitution or a ballot.
type script struct {
	module string // name in stack traces
	source string
	rules  bool // whether it is the constitution
}

// ballotScript is a member's ballot on a proposal.
func ballotScript(proposal string, member synod.MemberID, source string) script {
	return script{
		module: fmt.Sprintf("%s[%s].ballots[%s]", tables.ProposalsInfo, proposal, string(member)),
		source: source,
	}
}

// run is one call of an exported function.
type run struct {
	script   script
	function string
	args     []any
	access   js.Access
	effects  *js.Effects    // with js.GovReadWrite
	within   time.Duration  // additional time limit of the run; 0 for none
	heap     int64          // additional limit of the heap, in bytes; 0 for none
	spent    *time.Duration // if set, the used time is added to it
}

// call runs a function in a new interpreter. If the script throws an exception, call
// returns it as a failure. An error means that something else has stopped the run. If the
// constitution cannot be loaded, the rescue constitution decides about a new one.
func (g *gov) call(c *app.Context, r run) (json.RawMessage, *tables.Failure, error) {
	limits, err := limits(c.Tx())
	if err != nil {
		return nil, nil, err
	}
	value, err := g.engine.CallGov(c.Context(), js.GovCall{
		Module: r.script.module, Source: r.script.source, Function: r.function, Args: r.args,
		Access: r.access, Tx: c.Tx(), Effects: r.effects, Limits: limits, Within: r.within, Spent: r.spent,
		HeapWithin: r.heap, Caller: c.Caller.ID,
		// A constitution that loses a rejection in each call would otherwise refuse its own replacement.
		IgnoreRejections: r.script.rules && onlyReplaces(r.args[0]),
	})
	var thrown *js.Exception
	if !errors.As(err, &thrown) {
		return value, nil, err
	}
	reason := thrown.Reason
	if thrown.Timeout {
		reason = tookTooLong
	}
	if thrown.NotLoaded && r.script.rules {
		switch {
		case !onlyReplaces(r.args[0]):
			reason += rescueHint
		case g.onHardware && !allActive(c.Tx()):
			reason += rescueWaits
		default:
			r.script = rescue
			return g.call(c, r)
		}
	}
	return nil, &tables.Failure{Reason: reason, Trace: thrown.Trace}, nil
}

// doesNotLoad reports whether a script has failed because it is not a module with this
// function. It compares the engine's texts.
func doesNotLoad(f *tables.Failure) bool {
	return f.Trace == "" &&
		(strings.HasPrefix(f.Reason, "Failed to compile ") || strings.HasPrefix(f.Reason, "Failed to find export "))
}

// limits returns the limits for governance scripts. They are the service's runtime options,
// but never lower than the defaults.
func limits(tx tables.Reader) (js.Limits, error) {
	l := js.DefaultLimits()
	set, ok, err := tables.GetJSON[tables.JSRuntimeOptions](tx, tables.JSRuntime, tables.UnitKey())
	if err != nil || !ok {
		return l, err
	}
	const most = 1 << 40 // in bytes or milliseconds; prevents an overflow below
	l.HeapBytes = max(l.HeapBytes, int64(min(set.MaxHeapBytes, most)))
	l.StackBytes = max(l.StackBytes, int64(min(set.MaxStackBytes, most)))
	l.Execution = max(l.Execution, time.Duration(min(set.MaxExecutionTimeMS, most))*time.Millisecond)
	return l, nil
}

// tooLarge returns the error if the constitution has failed only because a proposal of this
// size is too large for it. Otherwise it returns nil.
func tooLarge(c *app.Context, failure *tables.Failure, size int) error {
	limits, err := limits(c.Tx())
	if err != nil {
		return err
	}
	if refused := js.TooLarge(failure.Reason, "The proposal", size, limits); refused != nil {
		return refused
	}
	return nil
}
