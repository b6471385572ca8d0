package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/release"
	"synod/internal/store/tables"
)

// Conditions returns the conditions of a network, from its observed state and the planned steps.
// newest is the release of new networks, if it is newer than the network's own.
func Conditions(old []model.Condition, d model.Desired, o Observed, steps []Step, newest string) []model.Condition {
	is := func(b bool) string {
		if b {
			return "True"
		}
		return "False"
	}
	s := o.Service
	voters := len(s.Voters)
	p := &planner{d: d, o: o}
	living := p.o.alive(s.Voters)
	var bad, full, stalled []string
	for _, n := range slices.Concat(o.Nodes, o.Lost) {
		if n.Stalled {
			stalled = append(stalled, fmt.Sprintf("node %d", n.Ordinal))
		}
		if n.DiskFull || n.NoFreeSpace {
			full = append(full, fmt.Sprintf("node %d", n.Ordinal))
		}
		if n.Status == tables.NodeTrusted && (!n.Alive || n.Silent) && !n.Reader {
			bad = append(bad, fmt.Sprintf("node %d", n.Ordinal))
		}
	}
	all := []model.Condition{
		{Type: model.ConditionAvailable, Status: is(o.AcceptsWrites()), Reason: availability(d, o, living), Message: o.EndpointError},
		{Type: model.ConditionDegraded, Status: is(len(bad)+len(full)+len(stalled) > 0 || s.Known && voters < d.NodeCount), Reason: "NodesMissing"},
		p.quorumAtRisk(),
		{Type: model.ConditionProgressing, Status: "False", Reason: "AsWanted"},
		{Type: model.ConditionWaitingForMembers, Status: "False", Reason: "Nothing"},
	}
	if all[0].Reason == model.ReasonQuorumLost {
		all[0].Message = p.describeLostQuorum()
	}
	if all[0].Reason == model.ReasonDisksFound {
		all[0].Message = o.describeFoundDisks()
	}
	if all[0].Reason == model.ReasonStatusLost {
		all[0].Message = statusLost
	}
	if o.MissingOperator != nil && o.MissingOperator.Unrecoverable {
		all[0].Reason, all[0].Message = model.CodeRecoverySharesMissing, lostShare
	}
	if s.CannotOpen != "" {
		all[0].Reason, all[0].Message = model.CodeRecoverySharesMissing, s.CannotOpen
	}
	if all[0].Reason == model.ReasonTooFewVoters {
		all[0].Message = p.describeWritesWait()
	}
	if len(stalled) > 0 {
		all[1].Reason, all[1].Message = model.ReasonNodesStalled, "no new transactions are stored by "+strings.Join(stalled, ", ")+": check the disks, and the links to the primary"
		if o.disksStopWrites() {
			all[0].Reason, all[0].Message = all[1].Reason, all[1].Message
		}
	}
	if len(full) > 0 {
		all[1].Reason, all[1].Message = model.ReasonDiskFull, "the disk is full: "+strings.Join(full, ", ")
		if o.disksStopWrites() {
			all[0].Status, all[0].Reason, all[0].Message = "False", model.ReasonDiskFull, "the network rejects writes until there is free space on the disks of its nodes"
		}
	}
	if len(bad) > 0 {
		lost := "no response from " + strings.Join(bad, ", ")
		if len(full)+len(stalled) > 0 {
			lost += "; " + all[1].Message
		}
		all[1].Reason, all[1].Message = "NodesLost", lost
	}
	if missing := missingReaders(d, o); missing != "" && all[1].Status == "False" {
		all[1].Status, all[1].Reason, all[1].Message = "True", "ReadersMissing", missing
	}
	if o.Headroom != nil && o.Headroom.Paused != "" && all[1].Status == "False" {
		all[1].Status, all[1].Reason, all[1].Message = "True", model.ReasonPartsPaused, o.Headroom.Paused
	}
	for _, step := range steps {
		switch {
		case step.Kind == StepWaitMembers:
			all[4] = model.Condition{Type: model.ConditionWaitingForMembers, Status: "True", Reason: step.Reason, Message: step.Message}
		case step.Kind == StepFail:
			all[3] = model.Condition{Type: model.ConditionProgressing, Status: "False", Reason: step.Reason, Message: step.Message}
		}
		if step.Kind != StepFail && !step.Background && all[3].Status == "False" && all[3].Reason == "AsWanted" {
			message := step.Message
			if step.Ordinal >= 0 {
				message = strings.TrimSpace(fmt.Sprintf("node %d %s", step.Ordinal, message))
			}
			all[3] = model.Condition{Type: model.ConditionProgressing, Status: "True", Reason: string(step.Kind), Message: message}
			if step.Kind == StepWait {
				all[3].Reason = step.Reason
			}
		}
	}
	all = append(all, certificates(d, o), upgradable(newest, o), allowedNodes(o), wholeLedger(o, steps))
	if c, ok := foreignNodes(old, o); ok {
		all = append(all, c)
	}
	if c, ok := durableDisks(old, o); ok {
		all = append(all, c)
	}
	if c, ok := confidential(o); ok {
		all = append(all, c)
	}
	if o.WatchMembers && s.Members > 0 {
		all = append(all, membersInControl(s))
	}
	if o.Trust != nil {
		all = append(all, o.Trust.conditions(o.MayBeCopy)...)
		old = withoutSolved(old, all)
	}
	if p.unattended() {
		all = append(all, survivesReboot(old, d.AfterReboot, o)...)
	} else {
		old = slices.DeleteFunc(slices.Clone(old), func(c model.Condition) bool { return c.Type == model.ConditionSurvivesReboot })
	}
	if o.KeptReason != "" {
		all = append(all, model.Condition{Type: model.ConditionDisksKept, Status: "True", Reason: o.KeptReason, Message: o.KeptMessage})
	} else {
		old = slices.DeleteFunc(slices.Clone(old), func(c model.Condition) bool { return c.Type == model.ConditionDisksKept })
	}
	if o.JobFailure != nil && *o.JobFailure != "" {
		all = append(all, model.Condition{Type: model.ConditionJobsFailing, Status: "True", Reason: "JobFailed", Message: *o.JobFailure})
	} else if o.JobFailure != nil || d.RunningState == model.RunningPaused {
		old = slices.DeleteFunc(slices.Clone(old), func(c model.Condition) bool { return c.Type == model.ConditionJobsFailing })
	}
	short, old := headroomConditions(old, d, o)
	all = append(all, short...)
	refusals, old := batchConditions(old, d, o)
	all = append(all, refusals...)
	ends, old := endingConditions(old, d, o)
	all = append(all, ends...)
	moving, old := hostConditions(old, o)
	all = append(all, moving...)
	if o.ExportsLogs {
		c := model.Condition{Type: model.ConditionLogsExported, Status: is(o.LogsError == ""), Reason: "Taken"}
		if o.LogsError != "" {
			c.Reason, c.Message = "NotTaken", "log lines are not exported: "+o.LogsError
		}
		all = append(all, c)
	}
	for i, c := range all[1:3] {
		if c.Status == "False" {
			all[1+i].Reason = "AllWell"
		}
	}
	if !s.Known && !o.Fresh && d.RunningState != model.RunningPaused {
		markNotSeen(all)
	}
	return keepSince(old, all, o.Now)
}

// markNotSeen makes the conditions Unknown that found no fault only because no node has responded.
func markNotSeen(all []model.Condition) {
	good := map[string]string{model.ConditionDegraded: "False", model.ConditionQuorumAtRisk: "False", model.ConditionNodesAllowed: "True"}
	for i, c := range all {
		if c.Status == good[c.Type] {
			all[i] = model.Condition{Type: c.Type, Status: "Unknown", Reason: model.ReasonNotSeen}
		}
	}
}

// confidential returns the condition Confidential, if the nodes are machines. It tells how this server has
// started them: only their evidence proves it.
func confidential(o Observed) (c model.Condition, ok bool) {
	for _, n := range o.Nodes {
		switch n.Platform {
		case release.PlatformVirtual:
			return model.Condition{
				Type: model.ConditionConfidential, Status: "False", Reason: n.Platform,
				Message: "nodes run in virtual machines without SEV-SNP: the host can read and change them",
			}, true
		case release.PlatformSNP:
			c, ok = model.Condition{Type: model.ConditionConfidential, Status: "True", Reason: n.Platform}, true
		}
	}
	return c, ok
}

func membersInControl(s Service) model.Condition {
	c := model.Condition{Type: model.ConditionMembersInControl, Status: "False"}
	const exposed = "the operator can recover the ledger alone, and so read its entries"
	switch {
	case s.Members == 1:
		c.Reason, c.Message = "NoMembers", "nobody can vote, so the ledger can never be upgraded or get members; "+exposed+": for data that matters, create a ledger with members"
	case s.OperatorHolds && s.Threshold <= 1:
		c.Reason, c.Message = "OperatorRecovers", exposed+": members end that with proposals (synod member take-shares)"
	default:
		c.Status, c.Reason = "True", "MembersRecover"
	}
	return c
}

func availability(d model.Desired, o Observed, living int) string {
	s := o.Service
	switch {
	case o.HasFoundDisks():
		return model.ReasonDisksFound
	case o.StatusLost:
		return model.ReasonStatusLost
	case d.RunningState == model.RunningPaused:
		return model.ReasonPaused
	case !s.Known && o.allUnresponsive():
		return model.ReasonQuorumLost
	case !s.Known:
		return "NoAnswer"
	case living*2 <= len(s.Voters):
		return model.ReasonQuorumLost
	case s.Primary == "":
		return model.ReasonNoPrimary
	case s.Status != tables.ServiceOpen:
		return model.ReasonNotOpen(s.Status)
	case !o.EndpointServes:
		return "Endpoint"
	case s.WritesWait != nil:
		return model.ReasonTooFewVoters
	}
	return "Serving"
}

// upgradable returns the condition UpgradeAvailable: whether the server has a newer release than
// the network's nodes.
func upgradable(newest string, o Observed) model.Condition {
	c := model.Condition{Type: model.ConditionUpgradeAvailable, Status: "False", Reason: "Newest"}
	if newest != "" && newest != o.Target {
		c.Status, c.Reason, c.Message = "True", "NewerRelease", "new release available: "+newest
	}
	return c
}

// allowedNodes returns the condition NodesAllowed: whether all nodes could still join.
func allowedNodes(o Observed) model.Condition {
	var refused []string
	for _, n := range o.Nodes {
		if n.Refused && n.Alive && n.Status == tables.NodeTrusted {
			refused = append(refused, fmt.Sprintf("node %d", n.Ordinal))
		}
	}
	if len(refused) == 0 {
		return model.Condition{Type: model.ConditionNodesAllowed, Status: "True", Reason: "Allowed"}
	}
	return model.Condition{
		Type: model.ConditionNodesAllowed, Status: "False", Reason: "NotAllowed",
		Message: "the join policy no longer allows the code or the firmware of " + strings.Join(refused, ", ") + ": its log has the reason",
	}
}

// durableDisks returns the condition DisksDurable, and false if no node has ever had a disk that keeps
// nothing.
func durableDisks(old []model.Condition, o Observed) (model.Condition, bool) {
	c := model.Condition{Type: model.ConditionDisksDurable, Status: "True", Reason: "Durable"}
	var nodes []string
	why := ""
	for _, n := range o.Nodes {
		if n.Volatile != "" {
			nodes, why = append(nodes, fmt.Sprintf("node %d", n.Ordinal)), n.Volatile
		}
	}
	if len(nodes) == 0 {
		return c, slices.ContainsFunc(old, func(before model.Condition) bool { return before.Type == c.Type })
	}
	c.Status, c.Reason = "False", "NothingKept"
	c.Message = "the ledger of " + strings.Join(nodes, ", ") + " would not outlast a stop. Make a backup now: " + why
	return c, true
}

// keepSince sets Since of each condition. It keeps the old time if status and reason have not
// changed. It also keeps old conditions of other types, which other functions write.
func keepSince(old, all []model.Condition, now time.Time) []model.Condition {
	for i, c := range all {
		all[i].Since = now.UTC()
		for _, before := range old {
			if before.Type == c.Type && before.Status == c.Status && before.Reason == c.Reason {
				all[i].Since = before.Since
			}
		}
	}
	for _, before := range old {
		if !slices.ContainsFunc(all, func(c model.Condition) bool { return c.Type == before.Type }) {
			all = append(all, before)
		}
	}
	return all
}
