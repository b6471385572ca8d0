package tally

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"synod"
	"synod/internal/base/printable"
	"synod/internal/store/tables"
)

// What to tell members if Tally.CannotPass is set.
const (
	CannotPassText = "cannot pass with the present members"
	WithdrawAdvice = "Its proposer should withdraw it: while it is open, a change of members could still let it pass"
)

// Group is one list of a tally.
type Group struct {
	Label  string
	Voters []Voter
}

// Groups returns for, against and missing, and the other lists unless they are empty.
func (t *Tally) Groups() []Group {
	groups := []Group{{"for", t.For}, {"against", t.Against}, {"missing", t.Missing}}
	for _, g := range []Group{{"unclear", t.Unclear}, {"not counted", t.NotCounted}} {
		if len(g.Voters) > 0 {
			groups = append(groups, g)
		}
	}
	return groups
}

// String returns one line, such as "for: North; against: none; missing: East, West; needs 2 in favour".
func (t *Tally) String() string {
	if len(t.For)+len(t.Against)+len(t.Missing)+len(t.Unclear)+len(t.NotCounted) == 0 {
		return "no votes"
	}
	var parts []string
	for _, g := range t.Groups() {
		parts = append(parts, g.Label+": "+list(g.Voters, func(v Voter) string { return v.Name }))
	}
	switch {
	case t.CannotPass:
		parts = append(parts, CannotPassText)
	case t.Needed > 0:
		parts = append(parts, fmt.Sprintf("needs %d in favour", t.Needed))
	}
	return strings.Join(parts, "; ")
}

// ListWithIDs names voters on one line, each with the start of its ID.
func ListWithIDs(voters []Voter) string {
	return list(voters, func(v Voter) string { return withID(v.Name, v.ID) })
}

func list(voters []Voter, nameOf func(Voter) string) string {
	if len(voters) == 0 {
		return "none"
	}
	names := make([]string, len(voters))
	for i, v := range voters {
		names[i] = nameOf(v)
		if v.Note != "" {
			names[i] += " [" + v.Note + "]"
		}
	}
	return strings.Join(names, ", ")
}

// The portal imports the same file.
//
//go:embed endings.json
var endingsFile []byte

// Ending explains the states Rejected and Dropped. It returns "" for all others.
func Ending(state tables.ProposalState) string {
	var endings map[tables.ProposalState]string
	err := json.Unmarshal(endingsFile, &endings)
	if err != nil {
		panic(err) // cannot happen: the file is embedded
	}
	return endings[state]
}

// Names returns the members' names as Voter.Name has them.
func (e *Electorate) Names() map[synod.MemberID]string {
	uses := map[string]int{"": 1, "none": 1}
	for _, m := range e.Members {
		uses[strings.ToLower(safeName(m.Name))]++
	}
	names := map[synod.MemberID]string{}
	for _, m := range e.Members {
		name := safeName(m.Name)
		if uses[strings.ToLower(name)] > 1 {
			name = withID(name, m.ID)
		}
		names[m.ID] = name
	}
	return names
}

// safeName keeps a name, which its member has chosen, from looking like several members or like a part of the tally.
func safeName(name string) string {
	name = printable.Escape(fmt.Sprintf("%.64s", strings.Join(strings.Fields(name), " ")))
	if strings.ContainsAny(name, `,;:()[]"`) {
		return strconv.Quote(name)
	}
	return name
}

func withID(name string, id synod.MemberID) string {
	short := printable.Escape(fmt.Sprintf("%.12s", string(id)))
	if name == "" || name == short {
		return short
	}
	suffix := " (" + short + ")"
	return strings.TrimSuffix(name, suffix) + suffix
}
