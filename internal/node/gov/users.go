package gov

import (
	"fmt"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/store/tables"
	"synod/internal/store/userkeys"
)

// guardUsers returns the step that follows an accepted proposal: users keep their IDs, and removed keys end.
// An error refuses the proposal.
func (g *gov) guardUsers(tx app.Tx, p *proposal) (after func() error, err error) {
	moves := &userkeys.Moves{}
	if g.takesStep(tables.UserIDs) || tx.Len(tables.UserIDs) > 0 {
		moves, err = userkeys.PlanMoves(tx, p.body)
	}
	if err == nil && moves.PassesOn() {
		err = g.checkNodesKeepIDs()
	}
	if err != nil {
		return nil, errUsers(err)
	}
	endings := &userkeys.Endings{}
	if g.takesStep(tables.EndedKeys) {
		endings = userkeys.PlanEndings(tx, p.body)
	}
	return func() error {
		err := moves.Finish(tx)
		if err != nil {
			return errUsers(err)
		}
		endings.Finish(tx)
		return nil
	}, nil
}

// checkNodesKeepIDs refuses to pass an ID on while a node would still accept the replaced certificate. A node that has
// fallen silent counts too, because it may only be cut off from the primary. A key can be removed meanwhile.
func (g *gov) checkNodesKeepIDs() error {
	if g.olderNodes == nil {
		return nil
	}
	older := g.olderNodes()
	if len(older) == 0 {
		return nil
	}
	var names []string
	for _, id := range older {
		names = append(names, string(id))
	}
	return fmt.Errorf("a user keeps its ID only if all nodes run Synod 0.7.0 or later: first upgrade or retire node %s. "+
		"A node that has stopped counts until members retire it with remove_node", strings.Join(names, " and node "))
}

// checkUsers refuses a new proposal that would otherwise fail with its last vote.
func (g *gov) checkUsers(tx app.Tx, p *proposal) error {
	if g.auditing() {
		return nil
	}
	_, err := g.guardUsers(tx, p)
	return err
}

// takesStep is false if an audit replays a transaction that has not written a step's table. CCF and releases
// up to 0.6.0 take neither step.
func (g *gov) takesStep(table string) bool { return g.wrote == nil || g.wrote(table) }

func errUsers(err error) error {
	return synod.Errorf(400, synod.CodeProposalFailedToValidate, "Proposal cannot be carried out: %s.", err)
}
