package margins

import (
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/words"
	"synod/internal/consortium/rules"
	"synod/internal/store/tables"
)

// Report has the margins of a service, and what people read about them.
type Report struct {
	Now Margin `json:"now"`
	// After is the margin once the proposal has passed and its new members are active.
	After *Margin `json:"after,omitempty"`
	// Until is the margin between these two events, if it is another.
	Until *Margin `json:"until,omitempty"`
	// Fit is the result of State.Fit.
	Fit int `json:"fit,omitempty"`

	// Lines state the margins, and what was assumed. There are none for a proposal that does not concern them.
	Lines []string `json:"lines"`
	// Warnings each name a danger and its remedy. A healthy change has none.
	Warnings []string `json:"warnings"`
	// Standing has those of the Warnings whose danger the proposal does not make worse.
	Standing []string `json:"standing,omitempty"`
	// Refusal says why the proposal would fail if it passed now, and the remedy.
	Refusal string `json:"refusal,omitempty"`
}

// Report describes the margins before and after a proposal. Without actions, it describes the present ones.
func (s State) Report(actions []tables.ProposedAction) Report {
	r := Report{Now: s.Margin(), Lines: []string{}, Warnings: []string{}}
	switch {
	case len(actions) == 0:
		r.Lines = append([]string{"The network " + r.Now.String()}, s.assumptions()...)
		for _, w := range s.warnings() {
			if s.isChosen(w) {
				r.Lines = append(r.Lines, fmt.Sprintf("Members have chosen that each of the %d holders of a recovery share can open the private data alone.", r.Now.Participants))
				continue
			}
			r.Warnings = append(r.Warnings, w.text)
		}
	case Concerns(actions):
		r = s.reportOn(s.apply(actions))
	}
	r.Fit = s.Fit(actions)
	return r
}

func (s State) reportOn(c change) Report {
	r := Report{Now: s.Margin(), Warnings: []string{}}
	r.Lines = []string{"Now, the network " + r.Now.String()}
	if c.refusal != "" {
		r.Refusal = c.refusal
		r.Lines = append(r.Lines, s.assumptions()...)
		return r
	}
	waits := func(m Member) bool { return c.added[m.ID] && !m.Active }
	after := c.withActive(waits)
	if c.addsHolder && !c.chosen {
		after = after.withFittingThreshold()
	}
	r.After = new(after.Margin())
	r.Lines = append(r.Lines, "After this change, the network "+r.After.String())
	if until := c.Margin(); until != *r.After {
		r.Until = &until
		verb := "has"
		if c.count(waits) > 1 {
			verb = "have"
		}
		r.Lines = append(r.Lines, fmt.Sprintf("Until %s %s joined, the network %s", c.names(waits), verb, until))
	}
	r.Lines = append(r.Lines, after.assumptions()...)
	for _, w := range after.warnings() {
		r.Warnings = append(r.Warnings, w.text)
		if w.isStanding(r.Now, *r.After) {
			r.Standing = append(r.Standing, w.text)
		}
	}
	r.Warnings = append(r.Warnings, c.warningsSince(s, r)...)
	return r
}

// String completes a sentence about a network.
func (m Margin) String() string {
	votes := fmt.Sprintf("for votes (%d of %d needed)", m.Majority, m.Voters)
	shares := fmt.Sprintf("for recovery shares (%d of %d needed)", m.Threshold, m.Participants)
	switch {
	case m.Owners > 0 && m.Participants == 0:
		shares = fmt.Sprintf("for recovery shares (1 of %s needed)", words.Counted(m.Owners, "owner"))
	case m.Owners > 0:
		shares = fmt.Sprintf("for recovery shares (%d of %d needed, or an owner)", m.Threshold, m.Participants)
	}
	if m.Recovery() >= 0 {
		return fmt.Sprintf("%s %s and %d %s.", survives(m.Votes), votes, m.Shares, shares)
	}
	return fmt.Sprintf("%s %s and %s %s.", survives(m.Votes), votes, survives(m.Shares), shares)
}

func survives(lost int) string {
	switch lost {
	case -1:
		return "has too few active members"
	case 1:
		return "survives 1 lost key"
	}
	return fmt.Sprintf("survives %d lost keys", lost)
}

func (s State) assumptions() (lines []string) {
	if s.Rules.Voting == rules.Unknown {
		lines = append(lines, "The constitution is not recognised. These numbers assume the built-in actions, and that a majority of the active members decides, without operators.")
	}
	mayCount := func(m Member) bool {
		counts := s.isCounted(m)
		m.Founder = m.mayBeFounder
		return !counts && s.isCounted(m)
	}
	counted := s.count(s.isCounted)
	if most := majority(counted + s.count(mayCount)); most > majority(counted) {
		lines = append(lines, fmt.Sprintf("These numbers assume that a proposal has added %s. "+
			"Founders count before they are active, and then a majority is %d.", s.names(mayCount), most))
	}
	return lines
}

// danger is what a warning is about.
type danger int

const (
	tooFewActive danger = iota
	oneLostKey
	operatorShare
	oneShare
)

type warning struct {
	danger danger
	text   string
}

// Thresholds returns the warnings of the present state that a proposal of a recovery threshold would end, each with that threshold.
func (s State) Thresholds() map[string]int {
	holders := s.Margin().Participants
	if s.Status != tables.ServiceOpen || holders < 2 {
		return nil
	}
	fitted := s
	fitted.Threshold = Fitting(holders)
	found := map[string]int{}
	for _, w := range s.warnings() {
		remains := slices.ContainsFunc(fitted.warnings(), func(other warning) bool { return other.danger == w.danger })
		if !remains && !s.isChosen(w) && w.danger != operatorShare { // the operator's share has a task of its own
			found[w.text] = fitted.Threshold
		}
	}
	return found
}

// isChosen reports whether members have voted for the danger of the present state.
func (s State) isChosen(w warning) bool { return w.danger == oneShare && s.OneShareChosen }

// isStanding reports whether a change leaves the danger as it was. The gravest dangers never count as standing.
func (w warning) isStanding(now, after Margin) bool {
	switch w.danger {
	case oneLostKey:
		return after.Votes >= now.Votes && after.Shares >= now.Shares
	case oneShare:
		return after.Threshold == now.Threshold && after.Participants == now.Participants
	case tooFewActive, operatorShare:
	}
	return false
}

// warnings returns the dangers of a state. The one about lost keys comes first.
func (s State) warnings() (all []warning) {
	m := s.Margin()
	switch {
	case m.Recovery() < 0:
		all = append(all, warning{tooFewActive, "Too few members are active to recover the service. " + s.remedy()})
	case m.Votes == 0:
		all = append(all, warning{oneLostKey, "One lost key can end this network: without it, no proposal passes, and members cannot recover the service after an outage. " + s.remedy()})
	case m.Shares == 0:
		all = append(all, warning{oneLostKey, "One lost key can end this network: without its share, members cannot recover the private data after an outage. " + s.remedy()})
	}
	operatorOpens := func(x Member) bool {
		return tables.IsOperator(x.Data) && x.holdsShare() && (s.Threshold == 1 || x.isOwner())
	}
	remedy := "Give members an encryption key, so that they hold the shares."
	if m.Participants > 1 {
		remedy = fmt.Sprintf("Raise the recovery threshold to %d.", Fitting(m.Participants))
	}
	switch {
	case s.count(operatorOpens) > 0:
		all = append(all, warning{operatorShare, "The operator can open the private data alone, with its recovery share. Members can vote to take that share away."})
	case s.Threshold == 1 && m.Participants > 1:
		all = append(all, warning{oneShare, fmt.Sprintf("One recovery share is enough: each of the %d holders can open the private data alone. %s", m.Participants, remedy)})
	}
	return all
}

// safeSize is the smallest number of members whose majority can do without one of them.
const safeSize = 3

// remedy says how a state without a margin gets one.
func (s State) remedy() string {
	inactive := func(m Member) bool { return !m.Active }
	m := s.withActive(inactive).Margin()
	switch {
	case m.Recovery() > 0:
		return "Ask " + s.names(inactive) + " to join."
	case m.Voters == safeSize-1:
		return "Add a third member with a recovery share, and keep a copy of each key."
	case m.Voters < safeSize:
		return "Add members with a recovery share until there are three, and keep a copy of each key."
	case m.Participants < safeSize:
		return "Give at least three members an encryption key, so that they hold a recovery share."
	}
	return fmt.Sprintf("Lower the recovery threshold to %d, or add a member with a recovery share.", Fitting(m.Participants))
}

// warningsSince returns the dangers that lie in a change itself.
func (c change) warningsSince(before State, r Report) (all []string) {
	if c.unread {
		all = append(all, "The certificate of a new member cannot be read, so these numbers leave that member out.")
	}
	if r.Until != nil && r.Until.Recovery() < 0 && r.Now.Recovery() >= 0 {
		all = append(all, "Until then, too few members are active to recover the service. Change one member at a time, and let it join at once.")
	}
	losesVote := func(m Member) bool {
		i := before.index(string(m.ID))
		return i >= 0 && before.Members[i].Active && !m.Active && c.hasVote(m)
	}
	if c.count(losesVote) > 0 && r.Now.Voters > 1 {
		all = append(all, fmt.Sprintf("Under these rules, %s must join again after this change. Until then, the other members decide alone, "+
			"and can remove a member without that vote. To prevent that, pass the new rules first.", c.names(losesVote)))
	}
	// An admission can stay open while others pass. Its threshold may then be lower than the present one.
	if fitting := Fitting(r.After.Participants); c.Threshold < min(before.Threshold, fitting) {
		all = append(all, fmt.Sprintf("This lowers the recovery threshold from %d to %d, which is less than a majority of the %d holders. "+
			"If that is not intended, propose it again with a threshold of %d.", before.Threshold, c.Threshold, r.After.Participants, min(fitting, c.highestThreshold())))
	}
	for _, m := range c.Members {
		if c.added[m.ID] && before.index(string(m.ID)) < 0 && c.hasNamesake(m) {
			return append(all, fmt.Sprintf("Another member is named %s too, and each would have a vote. "+
				"If that member has a new key, replace its key instead (synod member replace). Otherwise choose another name.", m.Name))
		}
	}
	return all
}

func (s State) hasNamesake(m Member) bool {
	return slices.ContainsFunc(s.Members, func(other Member) bool {
		return other.ID != m.ID && strings.EqualFold(strings.TrimSpace(other.Name), strings.TrimSpace(m.Name))
	})
}

// names lists the members that match.
func (s State) names(matches func(Member) bool) string {
	const shown = 5
	var all []string
	for _, m := range s.Members {
		if matches(m) {
			all = append(all, m.Name)
		}
	}
	slices.Sort(all)
	if len(all) > shown {
		return fmt.Sprintf("%s and %d more", strings.Join(all[:shown], ", "), len(all)-shown)
	}
	return strings.Join(all, ", ")
}
