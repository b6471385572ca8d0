package todo

// withSealing asks members to decide on sealed resume, which earlier releases have preselected. If a proposal about it
// is open, its vote says why it matters.
func (in *Input) withSealing(tasks []Task) []Task {
	if in.FoundedSealing == nil || in.Electorate == nil {
		return tasks
	}
	if in.Electorate.Rules.RaisesThreshold && !in.FoundedSealing.RulesReplaced {
		return tasks // the first rules are of 0.7.0 or later, so the founder has asked for it
	}
	const why = "Sealed resume is on since the founding, so whoever has a virtual node's disk can open the private data. "
	p := in.openProposal(Remedy{Actions: []string{"set_sealed_resume"}}.isProposedBy)
	if p != nil {
		explainVote(tasks, p.ID, why, why)
		return tasks
	}
	return append(tasks, Task{
		Kind: KindSealing, Members: in.voters(), Command: "proposal create --action set_sealed_resume --arg allowed=false --vote",
		Text: why + "Propose to turn it off once no node runs 0.6.0. To keep it, pass set_sealed_resume with allowed=true",
	})
}
