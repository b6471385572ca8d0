package propdiff

import (
	"encoding/json"
	"slices"

	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

// noteApplications takes the applications from the tables, so it does not matter which actions deploy.
func (p *Preview) noteApplications(before, after *kv.Tx) {
	deploys := slices.ContainsFunc(p.Changes, func(c Change) bool { return c.Table == tables.Modules || c.Table == tables.Endpoints })
	if deploys {
		p.Deployed = applicationIn(before)
		p.Proposed = applicationIn(after)
	}
}

func applicationIn(tx *kv.Tx) *evidence.Application {
	modules := map[string]string{}
	tx.ForEach(tables.Modules, func(name, source []byte) bool {
		modules[string(name)] = string(source)
		return true
	})
	a := &evidence.Application{Endpoints: map[string]map[string]string{}, Modules: evidence.ModulesByName(modules)}
	tx.ForEach(tables.Endpoints, func(name, row []byte) bool {
		var properties map[string]json.RawMessage
		_ = json.Unmarshal(row, &properties) // a malformed row runs no code
		a.Endpoints[string(name)] = evidence.Properties(properties)
		return true
	})
	return a
}
