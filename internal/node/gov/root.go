package gov

import (
	"slices"

	"synod/internal/store/tables"
)

// checkRoot refuses a lasting root beside a node of 0.6.0. That node would not present the root's certificate, and would
// let a native application read its key. If that node is the primary, the action refuses itself.
func (g *gov) checkRoot(p *proposal) error {
	actions, _ := tables.ProposedActions(p.body) // a constitution may define another format
	if !slices.ContainsFunc(actions, func(a tables.ProposedAction) bool { return a.Name == "set_lasting_root" }) {
		return nil
	}
	err := g.checkNodesAreUpgraded("a lasting root works")
	if err != nil {
		return errCannotCarryOut(err)
	}
	return nil
}
