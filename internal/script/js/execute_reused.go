package js

import (
	"encoding/json"
	"fmt"

	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// releaseRequest frees a request object. If the script kept it, which a weak reference tells, its
// lazy members are read now. Later they would show another request, so an instance in which that
// fails is not used again.
func (v *vm) releaseRequest(run *call, request value) {
	v.unlimit()
	ref := v.invoke(v.watch, request)
	v.free(request)
	if isException(ref) {
		v.broken = true
		return
	}
	kept := v.invoke(v.deref, ref)
	v.free(ref)
	if kept == valUndef {
		return
	}
	if isException(kept) || v.settleRequest(run, kept) != nil {
		v.broken = true
		return
	}
	v.free(kept)
}

// settleRequest reads the lazy members of a request object. That may run getters of the script.
func (v *vm) settleRequest(run *call, request value) error {
	return v.timed(run, func() error {
		if r := v.invoke(v.settle, request); isException(r) {
			return v.takeException()
		}
		return nil
	})
}

// callReused runs the function in an interpreter that earlier requests of
// the same key left.
func (s *scriptApp) callReused(run *call, p *program, e *scriptEndpoint, marker kv.CacheKey, opts tables.JSRuntimeOptions) (bool, error) {
	key := reuseName{e.props.InterpreterReuse.Key, run.access}
	run.reused = true
	i := s.reuse.take(key, marker)
	if i != nil {
		if m, ok := i.loaded[e.props.JSModule]; ok && m.program != p {
			i.vm.g.Close() // its code is not what the tables have
			i = nil
		}
	}
	if i == nil {
		v, err := p.snap.instance(s.eng)
		if err != nil {
			return false, err
		}
		i = &reused{vm: v, key: key, marker: marker, loaded: map[string]loadedModule{}, atoms: map[string]int32{}}
		if p.pure {
			i.loaded[e.props.JSModule] = loadedModule{program: p, namespace: p.namespace}
		}
	}
	v := i.vm
	v.call = run
	err := v.protect(func() error {
		if run.state != nil || i.past {
			if err := v.showState(run); err != nil {
				return err
			}
			i.past = run.state != nil
		}
		m, err := i.load(run, p, e.props.JSModule)
		if err != nil {
			return err
		}
		f, err := i.export(m, e.props.JSFunction, e.props.JSModule)
		if err != nil {
			return err
		}
		err = v.handle(run, 0, f)
		if !v.broken {
			v.unlimit()
			v.free(f)
			v.freeCaught()
			// releaseRequest can run getters. A job of theirs would act on the next request's transaction.
			v.broken = v.g.IsJobPending(v.rt) != 0 || len(run.unhandled.order) > 0
		}
		return err
	})
	if err != nil {
		v.dropUnfinished(run)
	}
	v.call = nil
	metrics := v.metricsLogging
	s.eng.observed(v)
	s.reuse.put(i, opts.MaxCachedInterpreters, s.eng.reusedMax)
	return metrics, err
}

// export is vm.export for names that come again. Only the name is kept, because a module may
// assign another function to it.
func (i *reused) export(m loadedModule, function, module string) (value, error) {
	v := i.vm
	atom, ok := i.atoms[function]
	if !ok {
		atom = v.newAtom(function)
		i.atoms[function] = atom
	}
	return v.exportAt(m.namespace, atom, function, module)
}

// load evaluates a module in a live interpreter unless it is there already.
func (i *reused) load(run *call, p *program, module string) (loadedModule, error) {
	if m, ok := i.loaded[module]; ok {
		return m, nil
	}
	v := i.vm
	limits := run.limits
	run.limits = loadLimits()
	m := loadedModule{program: p}
	err := v.limited(run, 0, func() (err error) {
		if len(i.loaded) == 0 { // made from p, which is not pure
			m.namespace, err = v.evaluate(p.module, module)
			return err
		}
		m.namespace, err = v.importInto(run, module, len(i.loaded))
		return err
	})
	run.limits = limits
	if v.broken {
		return m, err
	}
	v.unlimit()
	if err != nil {
		// Half a module may be there: the interpreter must not be used again.
		v.broken = true
		return m, err
	}
	i.loaded[module] = m
	return m, nil
}

// importInto loads a module by an import, so that a module that others have
// imported already is the same one.
func (v *vm) importInto(run *call, module string, n int) (value, error) {
	quoted, err := json.Marshal(canonical(module))
	if err != nil {
		return 0, err
	}
	v.modules = &loader{find: func(name []byte) ([]byte, bool) { return run.tx.Get(run.space.Tables().Modules, name) }}
	defer func() { v.modules = nil }()
	run.timer.restart(compileTime) // this also compiles the module and its imports
	stub, err := v.compileSource(fmt.Sprintf("<entry %d>", n), "import * as m from "+string(quoted)+"; export default m;")
	if err != nil {
		return 0, err
	}
	run.timer.restart(run.limits.Execution)
	ns, err := v.evaluate(stub, module)
	if err != nil {
		return 0, err
	}
	return v.element(ns, "default"), nil
}
