package rules

import (
	"regexp"
	"strings"
)

// Voting names the shipped constitution whose resolve.js counts the votes.
type Voting string

// The ways to count votes.
const (
	Unknown             Voting = ""
	Default             Voting = "default"
	Managed             Voting = "managed"
	Veto                Voting = "veto"
	Operator            Voting = "operator"
	OperatorProvisioner Voting = "operator_provisioner"
	Seats               Voting = "seats"
	Sandbox             Voting = "sandbox"
)

// CountsOperators reports whether a member with is_operator is known to have a vote like any other.
func (v Voting) CountsOperators() bool { return v == Default || v == Veto || v == Sandbox }

// ownResolve matches the usual ways in which a network's own text replaces the shipped function.
var ownResolve = regexp.MustCompile(`^\s*(resolve\s*=|export\b.*\bresolve\b)`)

// hasOwnResolve tries only the lines with that word. A search of the whole text takes milliseconds,
// and a server reads the rules for each request about votes.
func hasOwnResolve(text string) bool {
	at := 0
	for line := range strings.Lines(text) {
		if strings.Contains(line, "resolve") && ownResolve.MatchString(text[at:]) {
			return true
		}
		at += len(line)
	}
	return false
}

// votingOf returns Unknown unless a constitution has exactly one shipped resolve.js, and none of its own.
func votingOf(parts []part) Voting {
	voting := Unknown
	for _, p := range parts {
		name, resolves := strings.CutSuffix(p.path, "/resolve.js")
		switch {
		case resolves && voting == Unknown:
			voting = Voting(name)
		case resolves, p.path == "" && hasOwnResolve(p.text):
			return Unknown
		}
	}
	return voting
}
