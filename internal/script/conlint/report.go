package conlint

import (
	"cmp"
	"slices"
)

// Severity is the importance of a finding.
type Severity string

// The severities.
const (
	Error   Severity = "error"   // do not adopt this constitution as it is
	Warning Severity = "warning" // read this place before voting
	Note    Severity = "note"    // worth knowing
)

// Place is a position in a source file.
type Place struct {
	File string `json:"file"`
	Line int    `json:"line"` // counted from 1
}

// Finding is one result of the review. ID stays the same in later versions.
type Finding struct {
	ID       string   `json:"id"`
	Severity Severity `json:"severity"`
	Place
	What string `json:"what"` // one sentence: what is wrong and why it matters
	Do   string `json:"do"`   // one sentence: what to do
}

// Votes has the lowest number of votes that accepts a member's proposal, with the
// proposer's own vote. Members is the number of members, who all have the same rights.
// Needed is nil if the proposal is never accepted.
type Votes struct {
	Members int  `json:"members"`
	Needed  *int `json:"needed"`
}

// Action is an action that the constitution supports. For some actions, each way to use
// them has its own entry.
type Action struct {
	Name    string `json:"name"`
	Variant string `json:"variant,omitempty"` // such as "an operator"
	Place
	Valid  bool     `json:"valid"`  // whether validate accepts the tested arguments
	Votes  []Votes  `json:"votes"`  // by number of members
	Alone  []string `json:"alone"`  // types of proposer that can pass it alone in a larger service
	Veto   bool     `json:"veto"`   // whether one vote against it rejects it
	Powers []string `json:"powers"` // areas that it can change, such as "constitution"
	Writes []string `json:"writes"` // tables that apply wrote
	// Outcomes has the observed results of resolve: Accepted, Open, Rejected, "throws", or
	// any other returned value.
	Outcomes []string `json:"outcomes"`
}

// label is the action with its variant.
func (a *Action) label() string {
	if a.Variant == "" {
		return a.Name
	}
	return a.Name + " (" + a.Variant + ")"
}

// Unreached is a branch or function that no run has reached.
type Unreached struct {
	Place
	What string `json:"what"`
}

// Report is the result of one lint.
type Report struct {
	Files     []string    `json:"files"` // in the order in which they are joined
	SHA256    string      `json:"sha256"`
	Kinds     []string    `json:"kinds"` // types of proposers that were tested
	Actions   []Action    `json:"actions"`
	Findings  []Finding   `json:"findings"`
	Unreached []Unreached `json:"unreached"`
	Branches  int         `json:"branches"` // total number of branches
}

// Count returns the number of findings with a severity.
func (r *Report) Count(s Severity) int {
	n := 0
	for _, f := range r.Findings {
		if f.Severity == s {
			n++
		}
	}
	return n
}

func rank(s Severity) int { return map[Severity]int{Error: 0, Warning: 1, Note: 2}[s] }

func byWeight(a, b Finding) int {
	return cmp.Or(cmp.Compare(rank(a.Severity), rank(b.Severity)), cmp.Compare(a.ID, b.ID),
		cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.What, b.What))
}

// EndsGovernance returns the error that says that members could never correct this constitution, or nil. One that
// has left out the action for its own replacement gets only a warning, because that can be intended.
func (r *Report) EndsGovernance() *Finding {
	final := []string{"syntax", "import", "top-level", "contract", "validate-result", "no-actions", "frozen"}
	for _, f := range r.Findings {
		if f.Severity == Error && slices.Contains(final, f.ID) {
			return &f
		}
	}
	return nil
}
