package unittest

import (
	"errors"

	"synod/internal/script/js"
)

// hasFreshFramework reports whether an endpoint of the module runs a framework without a reused interpreter.
func (l *loaded) hasFreshFramework(byFunction map[string][]declared) bool {
	for function, endpoints := range byFunction {
		for _, e := range endpoints {
			if l.Exports[function].Fetch && e.InterpreterReuse == nil {
				return true
			}
		}
	}
	return false
}

// effectWarnings warns of a module with which each request would set up its framework.
func (s *service) effectWarnings(engine *js.Engine, module string) ([]string, error) {
	hasEffects, err := engine.HasEffects(s.ctx, s.tx, module)
	if x, ok := errors.AsType[*js.Exception](err); ok && x.Timeout { // a busy machine must not fail a good bundle
		return nil, nil
	}
	if !hasEffects {
		return nil, err
	}
	return []string{module + ": each request loads the framework again, which is slow. " +
		"The top level of this module or of an import uses the store, the clock, random values or console. Move that into a handler"}, nil
}
