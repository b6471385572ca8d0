package plan

import (
	"fmt"
	"slices"
	"strings"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
)

// StepKind names the action of a step.
type StepKind string

// The kinds of steps.
const (
	StepStart       StepKind = "StartNode"                // start a node: NodeKind, Zone, Release
	StepDiscard     StepKind = model.StepDiscardNode      // stop a node that is not in the network, and remove its files
	StepActivate    StepKind = model.StepActivateOperator // the operator acknowledges the service's state and becomes active
	StepTrust       StepKind = "TrustNode"                // a Pending node becomes Trusted
	StepRetire      StepKind = "RetireNode"               // remove_node
	StepEvict       StepKind = "RemoveForeignNode"        // remove a node that this server did not start, because each Trusted node gets the keys of the service
	StepForget      StepKind = "ForgetNode"               // remove a retired node that the others no longer depend on, and its row in the table
	StepOpen        StepKind = "OpenService"              // open a new service
	StepReopen      StepKind = "ReopenService"            // open a recovered service whose only recovery share is the operator's
	StepShare       StepKind = "SubmitShare"              // submit the operator's recovery share
	StepVouch       StepKind = "VouchForRecovery"         // tell members and keepers that this server has started the recovery
	StepCheckDisks  StepKind = "CheckDisks"               // fails if a recovery might lose committed transactions
	StepRenew       StepKind = "RenewCertificates"        // renew those of all nodes, and the service's unless NodesOnly
	StepApprove     StepKind = "ProposeRelease"           // ask members to let a release join
	StepMark        StepKind = "MarkNode"                 // record that a node has to be replaced
	StepDisallow    StepKind = "DisallowOldRelease"       // remove the replaced release from the join policy
	StepLowerVoters StepKind = "LowerIntendedVoters"      // writes wait for more nodes than the network is now meant to have
	StepEndpoint    StepKind = "OpenEndpoint"
	StepPause       StepKind = "StopNodes"            // stop all nodes in order, and keep their files
	StepFinalBackup StepKind = "FinalBackup"          // back the disks up, and stop the nodes, before a deletion removes them
	StepTakeDown    StepKind = "RemoveNetwork"        // remove everything that belongs to the network
	StepFetch       StepKind = "FetchBackup"          // copy a backup to this machine, and verify it
	StepAdopt       StepKind = "AdoptBackup"          // replace the network's state with the backup
	StepAdoptDisks  StepKind = "AdoptDisks"           // continue the service of the disks that the network has found
	StepKeepDisk    StepKind = "KeepDisk"             // leave a found disk to the user, because the network runs another service
	StepSetAside    StepKind = model.StepSetAsideNode // stop a node whose data a backup replaces, and keep its files
	StepKeepAside   StepKind = "KeepOldDisks"         // leave these files to the user
	StepWait        StepKind = "Wait"                 // Reason names the cause
	StepWaitMembers StepKind = model.StepWaitForMembers
	StepFail        StepKind = "Fail" // the operation cannot succeed; Message has the cause
)

// Step is one action that brings a network closer to its desired state.
type Step struct {
	Kind     StepKind
	Ordinal  int         // number of the node that the step changes; -1 if there is none
	NodeID   string      // ID of this node in the network
	NodeKind driver.Kind // of StepStart
	Zone     string
	Release  string
	Reader   bool // the node, or the endpoint, is for read replicas
	// Reason is a word and Message a sentence; users see both.
	Reason, Message string
	// NodesOnly is set for a renewal that leaves the service's certificate as it is.
	NodesOnly bool
	// Background marks a step that does not keep the network from its desired state.
	Background bool
	// Independent marks a step that no later step of the plan needs. If it fails, those are still taken.
	Independent bool
	// Save: before a step removes a node's disk, it saves the ledger files for the other nodes.
	Save bool
	// History is for the new node of StepStart; see driver.Join.
	History *driver.History
	// Placement is for the new node of StepStart, if a voter moves.
	Placement *driver.Placement
}

// Name names the step in messages.
func (s Step) Name() string {
	name := string(s.Kind)
	if s.Kind == StepWait {
		name = model.StepWaitPrefix + s.Reason
	}
	if s.Ordinal >= 0 {
		name = fmt.Sprintf("%s %d", name, s.Ordinal)
	}
	return name
}

// RecordedName returns the name of a step in records. For a new node it includes the kind and zone.
func (s Step) RecordedName() string {
	if s.Kind == StepStart {
		return strings.TrimSpace(fmt.Sprintf("%s (%s) %s", s.Name(), s.NodeKind, s.Zone))
	}
	return s.Name()
}

// WaitsForOthers reports whether the step is a wait without a time limit.
func (s Step) WaitsForOthers() bool { return model.WaitsForOthers(s.Name()) }

// NothingToDo reports whether all steps are background waits, which do not keep the network from
// its desired state.
func NothingToDo(steps []Step) bool {
	return !slices.ContainsFunc(steps, func(s Step) bool { return !s.Background })
}
