package gov

import (
	_ "embed"
	"errors"

	"synod/app"
	"synod/internal/script/js"
	"synod/internal/store/tables"
)

//go:embed rescue.js
var rescueSource string

// rescue decides on a new constitution while the current one cannot be loaded. This release
// refuses such a constitution, but ledgers of earlier releases can have one.
var rescue = script{module: "rescue", source: rescueSource}

// rescueHint is added to the error for all other proposals in this situation.
const rescueHint = ". The constitution in force has to be replaced first: propose set_constitution and no other action, with the votes of all active members"

// rescueWaits is added to the error while allActive keeps the rescue from deciding.
const rescueWaits = ". Try again. If the constitution in force never loads, all members must become active before they can replace it"

// allActive reports whether no member still has to become active. On hardware, the rescue waits for
// that: the host's clock can keep any constitution from loading, and its operator is active first.
func allActive(tx tables.Reader) bool {
	all := true
	err := tables.EachJSON(tx, tables.Members, func(_ string, m tables.MemberInfo) bool {
		all = m.Status == tables.MemberActive
		return all
	})
	return all && err == nil
}

// onlyReplaces reports whether a proposal replaces the constitution and does nothing else.
func onlyReplaces(proposal any) bool {
	text, _ := proposal.(string)
	actions, err := tables.ProposedActions([]byte(text))
	return err == nil && len(actions) == 1 && actions[0].Name == "set_constitution"
}

// currentConstitution returns the constitution in force.
func currentConstitution(c *app.Context, use string) (script, error) {
	source, ok, err := tables.GetJSON[string](c.Tx(), tables.Constitution, tables.UnitKey())
	if err != nil {
		return script{}, errTable(err)
	}
	if !ok {
		return script{}, internal("No constitution is set - %s cannot be evaluated", use)
	}
	return script{module: js.ConstitutionModule, source: source, rules: true}, nil
}

// keepsRules refuses the result of apply if no further proposal could be made. This is the
// case if there is no constitution, or if the constitution cannot be loaded, for example
// because apply has lowered the limits. before and was are the previous constitution and
// limits. On hardware, a new constitution gets no open proposal.
func (g *gov) keepsRules(c *app.Context, before script, was js.Limits) error {
	now, err := limits(c.Tx())
	if err != nil {
		return internal("Failed to apply(): the limits of scripts cannot be read after it: %s", err)
	}
	source, ok, err := tables.GetJSON[string](c.Tx(), tables.Constitution, tables.UnitKey())
	if err != nil || !ok {
		return internal("Failed to apply(): no constitution can be read after it, so no proposal could ever be made again")
	}
	if g.onHardware && source != before.source {
		if err := DropOpen(c.Tx()); err != nil {
			return err
		}
	}
	if source == before.source && now == was {
		return nil
	}
	err = g.engine.CheckConstitution(c.Context(), source, c.Tx(), now)
	if thrown, ok := errors.AsType[*js.Exception](err); ok {
		return errConstitution("Failed to apply(): the constitution cannot be evaluated after it, so no proposal could ever be made again: "+thrown.Reason, thrown.Trace)
	}
	if err != nil {
		return notRun(c, "Failed to apply(): the constitution cannot be checked", err)
	}
	return nil
}
