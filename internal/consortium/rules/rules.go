package rules

import "strings"

// Rules are the rules that a constitution's text contains.
type Rules struct {
	// Voting is known only for an unedited resolve.js of this or an earlier release.
	Voting Voting
	// CountsFoundersForMembers is the rule of 0.3.0: inactive first members count only in changes of who decides.
	CountsFoundersForMembers bool

	CountsFounders bool // the first members count before they are active; under Seats, only until the service opens
	KeepsVoters    bool // an active member who is set again stays active
	Rejects        bool // a proposal that can no longer get a majority is rejected
	ReplacesKeys   bool // set_member has the argument "replaces"
	HasSeats       bool // it has the actions of seats/seats.js

	// RaisesThreshold says that the recovery threshold rises when a new share holder activates, and that each rise is a rekey.
	RaisesThreshold bool
}

// RetentionAdvice says how members get set_retention, if a constitution's refusal says that it lacks this action. Otherwise it returns "".
func RetentionAdvice(refusal string) string {
	if !strings.Contains(refusal, "set_retention: no such action") {
		return ""
	}
	return "the constitution is older than retention: members first pass the new rules, with synod constitution upgrade"
}

// Of looks for the line of each rule.
func Of(text string) Rules {
	return Rules{
		Voting:                   votingOf(split(text)),
		CountsFoundersForMembers: strings.Contains(text, `voters.size + (proposed.some(changesWhoDecides) ? awaited : 0)`),

		CountsFounders: strings.Contains(text, `if (inFavour * 2 > voters.size + awaited) return "Accepted";`),
		KeepsVoters:    strings.Contains(text, `const staysActive = isActive(id);`),
		Rejects:        strings.Contains(text, `if (against > 0 && against * 2 >= voters.size + awaited) return "Rejected";`),
		ReplacesKeys:   strings.Contains(text, `const old = given(args.replaces) ? replacedMember(args) : undefined;`),
		HasSeats:       strings.Contains(text, `const SEATS = "synod.seats";`),

		RaisesThreshold: strings.Contains(text, `followHolder(id, isNewHolder, proposalId);`),
	}
}
