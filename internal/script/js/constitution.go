package js

import (
	"context"
	"errors"
	"fmt"
	"time"

	"synod/app"
)

// ConstitutionModule is the name of the constitution in stack traces.
const ConstitutionModule = "public:ccf.gov.constitution[0]"

// evaluationShare is the part of a call's time limit that the top level of a new
// constitution may take, as a divisor: its functions need the rest, and the
// machine may be busier later.
const evaluationShare = 2

// CheckConstitution returns an error if no proposal could be made with this constitution,
// because its text does not compile, throws an exception during its evaluation, or lacks a
// function. The text of the error is that of *Exception. The check can read tables through
// tx, but does not write. Limits below the defaults are raised.
func (e *Engine) CheckConstitution(ctx context.Context, source string, tx app.Tx, limits Limits) error {
	leave, err := enter(ctx, e.govSlots)
	if err != nil {
		return err
	}
	defer leave()
	return e.loads(ctx, source, tx, limits.atLeastDefaults())
}

// loads evaluates a constitution as the calls of its functions will: validate and
// resolve see one `ccf`, apply another.
func (e *Engine) loads(ctx context.Context, source string, tx app.Tx, limits Limits) error {
	limits.Execution /= evaluationShare
	for _, r := range []struct {
		access    Access
		functions []string
	}{{GovReadOnly, []string{"validate", "resolve"}}, {GovReadWrite, []string{"apply"}}} {
		p, err := e.govProgram(GovCall{Module: ConstitutionModule, Source: source, Access: r.access, Within: limits.Execution})
		if err == nil && p.failed != nil {
			err = p.failed
		}
		if err != nil {
			return withLimit(asException(err), "compiling it", DefaultLimits().Execution)
		}
		run := &call{ctx: ctx, tx: tx, access: r.access, effects: &Effects{}, limits: limits, quiet: true}
		// A top level that acts on the tables only in apply cannot be tried.
		run.recording = r.access == GovReadWrite
		err = e.exports(p, run, r.functions)
		if err != nil && !(run.recording && errors.Is(err, errImpure)) {
			return withLimit(asException(err), "its top level", limits.Execution)
		}
	}
	return nil
}

// withLimit adds to a timeout which limit ran out. A virtual machine can count as CPU time
// how long it waits for its host, so there a good constitution can be too slow.
func withLimit(err error, step string, limit time.Duration) error {
	if !isTimeout(err) {
		return err
	}
	return &Exception{Timeout: true, Reason: fmt.Sprintf(
		"%s: %s took more than the limit of %v of CPU time: if the machine is busy or emulated, give it more CPU and try again; otherwise simplify the constitution",
		reasonInterrupted, step, limit)}
}

// exports evaluates a program and looks for functions.
func (e *Engine) exports(p *program, run *call, functions []string) error {
	v, err := p.acquire(e)
	if err != nil {
		return err
	}
	defer p.release(e, v)
	v.call = run
	return v.protect(func() error {
		return v.limited(run, p.snap.used, func() error {
			ns, err := v.evaluate(p.module, ConstitutionModule)
			if err != nil {
				return err
			}
			for _, name := range functions {
				if _, err := v.export(ns, name, ConstitutionModule); err != nil {
					return err
				}
			}
			return nil
		})
	})
}

// checkProposed is ccf.gov.validateConstitution. It looks for the functions that a
// constitution must export, each in a bare engine of its own, as in CCF: no ccf, no
// console, and whatever the top level throws is not noticed. Then the text is
// evaluated as it will be once it is in force, which CCF does not do.
func (e *Engine) checkProposed(c *call, source string) error {
	if err := e.checkSignatures(source); err != nil {
		return err
	}
	if c.quiet {
		return nil // a constitution on trial that has another one tried, and so on without end
	}
	if err := e.loads(c.context(), source, c.tx, c.limits.atLeastDefaults()); err != nil {
		return fmt.Errorf("proposed constitution cannot be evaluated, so no proposal could ever be made again: %w", err)
	}
	return nil
}

// checkSignatures looks for the functions and how many arguments they take.
func (e *Engine) checkSignatures(source string) error {
	const name = "proposed constitution"
	for _, f := range []struct {
		name     string
		min, max int
		want     string
	}{
		{"apply", 2, 2, "expected 2 args (proposal, proposerId)"},
		{"resolve", 3, 4, "expected between 3 and 4 args (proposal, proposerId, votes[, proposalId])"},
		{"validate", 1, 1, "expected 1 arg (input)"},
	} {
		n, err := e.arity(name, source, f.name)
		if err != nil {
			return fmt.Errorf("%s does not export a function named %s: %w", name, f.name, err)
		}
		if n < f.min || n > f.max {
			plural := "args"
			if n == 1 {
				plural = "arg"
			}
			return fmt.Errorf("%s exports function %s with %d %s, %s", name, f.name, n, plural, f.want)
		}
	}
	return nil
}

// arity is the length of a function that a module exports.
func (e *Engine) arity(name, source, function string) (int, error) {
	base, err := e.base(realmBare)
	if err != nil {
		return 0, err
	}
	v, err := base.instance(e)
	if err != nil {
		return 0, err
	}
	defer v.g.Close()
	c := &call{limits: DefaultLimits(), access: GovReadOnly}
	c.limits.Execution /= evaluationShare
	v.call = c
	n := 0
	err = v.protect(func() error {
		return v.limited(c, 0, func() error {
			module, err := v.compileSource(name, source)
			if err != nil {
				return fmt.Errorf("Failed to compile %s", name)
			}
			promise := v.g.EvalFunction(v.ctx, v.g.DupValue(v.ctx, module))
			if isException(promise) {
				v.unlimit()
				return fmt.Errorf("Failed to execute %s: %s", name, v.takeException().Reason)
			}
			ns := v.g.ModuleNamespace(v.ctx, int32(module)) //nolint:gosec // a value has its pointer in the lower 32 bits
			f, err := v.export(ns, function, name)
			if err != nil {
				return err
			}
			length, _ := numberOf(v.g.GetProperty(v.ctx, f, v.atoms[atomLength]))
			n = int(length)
			return nil
		})
	})
	return n, err
}
