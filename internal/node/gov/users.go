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
		err = g.checkNodesAreUpgraded("a user keeps its ID") // an older node would still accept the replaced certificate
	}
	if err != nil {
		return nil, errCannotCarryOut(err)
	}
	endings := &userkeys.Endings{}
	if g.takesStep(tables.EndedKeys) {
		endings = userkeys.PlanEndings(tx, p.body)
	}
	return func() error {
		err := moves.Finish(tx)
		if err != nil {
			return errCannotCarryOut(err)
		}
		endings.Finish(tx)
		return nil
	}, nil
}

// checkNodesAreUpgraded refuses a feature while a node runs 0.6.0. A node that has fallen silent counts too, because it
// may only be cut off from the primary.
func (g *gov) checkNodesAreUpgraded(feature string) error {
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
	return fmt.Errorf("%s only if all nodes run Synod 0.7.0 or later: first upgrade or retire node %s. "+
		"A node that has stopped counts until members retire it with remove_node", feature, strings.Join(names, " and node "))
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

func errCannotCarryOut(err error) error {
	return synod.Errorf(400, synod.CodeProposalFailedToValidate, "Proposal cannot be carried out: %s.", err)
}
