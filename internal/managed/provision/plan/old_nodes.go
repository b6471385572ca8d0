package plan

import (
	"fmt"
	"slices"

	"synod/internal/base/oldest"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/release"
)

// HasOldNodes reports whether nodes run that are too old for this server. New nodes could not join them, so the
// server repairs nothing. The old nodes may still serve, so it stops them only if a user pauses or deletes the network.
func (o *Observed) HasOldNodes() bool { return o.oldRelease() != "" }

// oldRelease returns the release of a running node that is too old, or "".
func (o *Observed) oldRelease() string {
	i := slices.IndexFunc(o.Nodes, func(n NodeView) bool { return n.Alive && n.TooOld })
	if i < 0 {
		return ""
	}
	return o.Nodes[i].Release
}

// OldNodesStall returns the stall of a network with old nodes, or nil.
func (o *Observed) OldNodesStall() *Stall {
	if !o.HasOldNodes() {
		return nil
	}
	return &Stall{Step: Step{Kind: StepFail, Ordinal: -1, Reason: model.ReasonReleaseTooOld}, Cause: o.describeOldNodes()}
}

func (o *Observed) describeOldNodes() string {
	return fmt.Sprintf("nodes run release %s, which is older than %s, so this server does not repair, renew, back up or change the network. %s",
		o.oldRelease(), oldest.Release, model.OldNodesAdvice)
}

// planOldNodes fails the running operation. A create that fails removes its nodes, so a create waits instead.
func (p *planner) planOldNodes() {
	if p.o.Fresh || p.o.NeverOpened {
		p.wait(model.ReasonReleaseTooOld, "%s", p.o.describeOldNodes())
		return
	}
	p.add(Step{Kind: StepFail, Ordinal: -1, Reason: model.CodeOperationNotAllowed, Message: p.o.describeOldNodes()})
}

// membersDecideCode reports whether a service on hardware recovers on code or a machine that members have never allowed,
// or have banned. Then they must vote to open the service, even if the operator holds the only share.
func (o *Observed) membersDecideCode() bool {
	hasNewCode := o.LeavesOldRelease && len(o.TargetCode[release.SNPHostData]) > 0
	return (hasNewCode || o.Service.NotAdmitted) && o.Service.Members > 1
}
