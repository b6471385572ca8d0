package margins

import (
	"synod/internal/consortium/rules"
	"synod/internal/consortium/tally"
	"synod/internal/store/tables"
)

// Member is a member of a service, as far as its keys matter.
type Member struct {
	tally.Member

	Certificate string // PEM
	// Role matters only with an encryption key. "" is a participant.
	Role tables.RecoveryRole
	// Founder is set for a first member. Some constitutions count it before it is active.
	Founder bool

	mayBeFounder bool // it is only assumed to be none
}

func (m Member) isOwner() bool { return m.HasEncryptionKey && m.Role == tables.RecoveryOwner }

func (m Member) isParticipant() bool {
	return m.HasEncryptionKey && (m.Role == "" || m.Role == tables.RecoveryParticipant)
}

func (m Member) holdsShare() bool { return m.Active && (m.isOwner() || m.isParticipant()) }

// State is what the margins of a service depend on.
type State struct {
	Members   []Member
	Threshold int // the number of shares that a recovery needs
	Status    tables.ServiceStatus
	Rules     rules.Rules
	// OneShareChosen says that a vote has set the threshold to 1. It says nothing of another threshold.
	OneShareChosen bool
}

// Margin says how many lost keys a service survives at one time.
type Margin struct {
	// Votes and Shares are how many members can lose their keys while the others still have a
	// majority, or enough recovery shares. They are -1 if there are too few already.
	Votes  int `json:"votes"`
	Shares int `json:"shares"`
	// Openers is the smallest number of members whose shares open the private data; 0 if none do.
	Openers int `json:"openers"`

	Voters       int `json:"voters"` // active members with a vote
	Majority     int `json:"majority"`
	Participants int `json:"participants"` // active members with one share
	Owners       int `json:"owners"`       // active members with the whole key
	Threshold    int `json:"threshold"`
}

// Recovery returns how many lost keys a recovery survives. It needs both votes and shares.
func (m Margin) Recovery() int { return min(m.Votes, m.Shares) }

// Margin returns the margin of a state.
func (s State) Margin() Margin {
	m := Margin{
		Voters:       s.count(func(m Member) bool { return m.Active && s.hasVote(m) }),
		Majority:     majority(s.count(s.isCounted)),
		Participants: s.count(func(m Member) bool { return m.Active && m.isParticipant() }),
		Owners:       s.count(func(m Member) bool { return m.Active && m.isOwner() }),
		Threshold:    s.Threshold,
	}
	if s.Rules.Voting == rules.Sandbox {
		m.Majority = 1 // the proposer
	}
	m.Votes = max(m.Voters-m.Majority, -1)
	// The data is lost only when all owners are gone, and too few participants are left.
	m.Shares = m.Owners + max(m.Participants-m.Threshold, -1)
	switch {
	case m.Owners > 0:
		m.Openers = 1
	case m.Participants >= m.Threshold:
		m.Openers = m.Threshold
	}
	return m
}

// OnlyOperatorHoldsShare reports whether a recovery gets all its shares from the operator.
func (s State) OnlyOperatorHoldsShare() bool {
	operators := s.count(func(m Member) bool { return m.holdsShare() && tables.IsOperator(m.Data) })
	return operators > 0 && operators == s.count(Member.holdsShare)
}

func majority(n int) int { return n/2 + 1 }

func (s State) hasVote(m Member) bool { return (&tally.Electorate{Rules: s.Rules}).HasVote(m.Member) }

// isCounted reports whether a member is among those of whom a change of members needs a majority.
// That is the proposal which repairs a lost key.
func (s State) isCounted(m Member) bool {
	if s.Rules.Voting == rules.Seats {
		return s.hasVote(m) && (m.Active || s.Status == tables.ServiceOpening)
	}
	countsFounders := s.Rules.CountsFounders || s.Rules.CountsFoundersForMembers
	return s.hasVote(m) && (m.Active || (m.Founder && countsFounders))
}

func (s State) count(matches func(Member) bool) (n int) {
	for _, m := range s.Members {
		if matches(m) {
			n++
		}
	}
	return n
}
