package todo

import (
	"cmp"
	"fmt"
	"slices"

	"synod"
	"synod/internal/base/words"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/removal"
	"synod/internal/consortium/signing"
	"synod/internal/consortium/tally"
	"synod/internal/govwire"
	"synod/internal/store/tables"
)

// Kind says what a task is about. Its values are in the JSON of synod status.
type Kind string

// The kinds of tasks.
const (
	KindActivation Kind = "activation"
	KindVote       Kind = "vote"
	KindWithdrawal Kind = "withdrawal"
	KindRules      Kind = "rules"
	KindRecovery   Kind = "recovery"
	KindShare      Kind = "share"
	KindSuccession Kind = "succession"
	KindMembers    Kind = "members"
	KindRecord     Kind = "record"
	KindKeeper     Kind = "keeper"
	KindRemoval    Kind = "removal" // that a recovery has undone
	KindRemedy     Kind = "remedy"  // for a warning
	KindShares     Kind = "shares"  // to take them from the operator
	KindSealing    Kind = "sealing" // to decide on sealed resume
	// KindSilentKeeper needs no notification: after each election, all keepers are silent until their next report.
	KindSilentKeeper Kind = "silent_keeper"
)

// Task is one step that waits for some members.
type Task struct {
	Kind    Kind             `json:"kind"`
	Members []synod.MemberID `json:"memberIds"`
	// Text speaks to one of the members. Nodes and other members have chosen parts of it.
	Text string `json:"text"`
	// Command has the arguments of synod that take the step, without those that name the member and the service.
	Command string `json:"command"`
	// URL is set if the command must go to another node than the one that was asked.
	URL string `json:"url,omitempty"`

	// Proposal and Votes are set for a vote, a withdrawal, and a recovery whose opening has been proposed.
	Proposal string       `json:"proposalId,omitempty"`
	Votes    *tally.Tally `json:"votes,omitempty"`

	// Covers has the warnings that Text repeats.
	Covers []string `json:"-"`
}

// Input is what is known of a service. A part that is nil or empty adds no task.
type Input struct {
	// Members are those for whom tasks are listed.
	Members        []Member
	Electorate     *tally.Electorate
	Status         tables.ServiceStatus
	FoundedSealing *govwire.FoundedSealing
	// HasOldNodes says that some nodes have a known vulnerability, so that their upgrade comes first.
	HasOldNodes bool
	// Certificate is the service's, in PEM.
	Certificate string
	// Nodes has the IDs of the service's nodes. Read sets it only if a proposal names a node.
	Nodes     []string
	Proposals []Proposal
	// Dead has the IDs of the open proposals that Read has left out, because they can have no effect.
	Dead       []string
	Recovery   *Recovery
	Signatures *signing.Status
	Keepers    *delegation.Summary
	// Undone has the removals that no longer hold. Only a member's own machine knows them.
	Undone   removal.List
	Remedies []Remedy
}

// Member is somebody for whom tasks are listed.
type Member struct {
	ID        synod.MemberID
	Key       string // its fingerprint
	HasKeeper bool
	// Records is nil unless the caller runs where the member keeps them.
	Records *signing.Records
	// IsRecordBehind says that too few signatures lead from the member's record to the present members.
	IsRecordBehind bool
}

// Proposal is an open proposal.
type Proposal struct {
	ID       string
	Proposer synod.MemberID
	Body     []byte
	Title    string // optional
	Votes    *tally.Tally
}

// List returns what waits for the members. Each task has at least one of them.
func List(in *Input) []Task {
	tasks := in.activations()
	tasks = append(tasks, in.recoveryTasks()...)
	// A plain vote for the opening would skip the checks of a recovery, and all else can wait for its end.
	if !in.IsRecovering() {
		tasks = append(tasks, in.withSealing(in.withHandover(in.withRepairs(in.votes())))...)
		tasks = append(tasks, in.newRules()...)
		tasks = append(tasks, in.signatures()...)
		tasks = append(tasks, in.keepers()...)
	}
	return slices.DeleteFunc(tasks, func(t Task) bool { return len(t.Members) == 0 })
}

// IsRecovering reports whether the service is being recovered. List then leaves out all that can wait.
func (in *Input) IsRecovering() bool {
	return in.Status == tables.ServiceRecovering || in.Status == tables.ServiceWaitingForRecoveryShares
}

// those returns the members for whom a condition holds.
func (in *Input) those(holds func(Member) bool) []synod.MemberID {
	var ids []synod.MemberID
	for _, m := range in.Members {
		if holds(m) {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// listed returns a member as the service lists it, or nil.
func (in *Input) listed(id synod.MemberID) *tally.Member {
	if in.Electorate == nil {
		return nil
	}
	i := slices.IndexFunc(in.Electorate.Members, func(m tally.Member) bool { return m.ID == id })
	if i < 0 {
		return nil
	}
	return &in.Electorate.Members[i]
}

func (in *Input) isActive(m Member) bool {
	listed := in.listed(m.ID)
	return listed != nil && listed.Active
}

func (in *Input) activations() []Task {
	inactive := in.those(func(m Member) bool { return in.listed(m.ID) != nil && !in.isActive(m) })
	return []Task{{Kind: KindActivation, Members: inactive, Text: "Join, so that you can vote", Command: "network join"}}
}

func (in *Input) votes() []Task {
	var tasks []Task
	for _, p := range in.Proposals {
		if in.hasNoEffect(p.Body) {
			continue
		}
		id := words.ShortID(p.ID)
		title := cmp.Or(p.Title, "proposal "+id)
		t := Task{Kind: KindVote, Proposal: p.ID, Votes: p.Votes, Text: fmt.Sprintf("Vote on: %s (%s)", title, p.Votes), Command: "proposal vote " + id}
		t.Members = in.those(func(m Member) bool { return p.Votes.WaitsFor(m.ID) })
		if p.Votes.CannotPass {
			t.Kind = KindWithdrawal
			t.Members = in.those(func(m Member) bool { return m.ID == p.Proposer })
			t.Text = "Your proposal " + tally.CannotPassText + ": " + title
			t.Command = "proposal withdraw " + id
		}
		tasks = append(tasks, t)
	}
	return tasks
}

// newRules offers an upgrade of the constitution, unless a proposal for it is open. The vote for new nodes would drop
// that proposal.
func (in *Input) newRules() []Task {
	if in.Electorate == nil || in.HasOldNodes {
		return nil
	}
	upgrade, _ := in.Electorate.Upgrade() // there is none for rules that are up to date, or are the members' own
	if upgrade == nil || upgrade.Refusal != "" {
		return nil
	}
	if slices.ContainsFunc(in.Proposals, func(p Proposal) bool { return upgrade.IsProposedBy(p.Body) }) {
		return nil
	}
	text := "Propose the new rules: the constitution still has the rules of release " + upgrade.From
	return []Task{{Kind: KindRules, Members: in.those(in.isActive), Text: text, Command: "constitution upgrade"}}
}

// keepers leaves out the keeper of an inactive member, whose step is to activate.
func (in *Input) keepers() []Task {
	if in.Keepers == nil {
		return nil
	}
	var tasks []Task
	for _, k := range in.Keepers.Keepers {
		t := Task{Kind: KindKeeper, Command: "keeper run --dir DIR"}
		t.Members = in.those(func(m Member) bool { return m.ID == k.Member && in.isActive(m) })
		blocked := "Your keeper is blocked, and would not help in a recovery: " + k.Reason + ". "
		switch {
		case k.State == delegation.Silent:
			t.Kind = KindSilentKeeper
			t.Text = "Your keeper does not report, and may not help in a recovery. Read its log, or start it on its machine"
		case k.State != delegation.Blocked:
			continue
		case k.Remedy == delegation.RemedySetup:
			t.Text = blocked + "Stop the keeper, and repeat its set-up with your current keys and all flags"
			t.Command = "keeper setup --as MEMBER --dir DIR"
		case k.Remedy == delegation.RemedyAccept || k.Remedy == "":
			t.Text = blocked + "The keeper's log says what to do. For an alert, find the cause, and then accept the alert on the keeper's machine"
			t.Command = "keeper accept --dir DIR"
		default:
			t.Text = blocked + "The keeper's log says what to do. A restart of the keeper prints that advice again"
		}
		tasks = append(tasks, t)
	}
	return tasks
}
