package js

import (
	"context"
	"errors"

	"synod/app"
	"synod/internal/store/tables"
)

// HasEffects reports whether the top level of an application's module, or of one that it imports, has effects.
// A node evaluates such a module again for each request.
func (e *Engine) HasEffects(ctx context.Context, tx app.Tx, module string) (bool, error) {
	find := func(name []byte) ([]byte, bool) { return tx.Get(tables.Modules, name) }
	p, err := e.buildProgram(ctx, realmApp, "", module, find, true)
	if errors.Is(err, errImpure) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	p.drop()
	return false, nil
}
