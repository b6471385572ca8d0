package statuscmd

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"synod/internal/cli/command"
	"synod/internal/consortium/margins"
	"synod/internal/consortium/rules"
	"synod/internal/member/seats"
)

// The values of verdict.Answer, besides unknown.
const (
	yes = "yes"
	no  = "no"
)

const verdictLimits = "This counts hosts that switch off their node, and members that withhold their key. " +
	"The command cannot know whether two keys belong to one organisation."

// verdict says whether one party alone can stop a service now.
type verdict struct {
	Answer  string   `json:"answer"`
	Reasons []string `json:"reasons"`
	Limits  string   `json:"limits"`
}

func (v verdict) headline() string {
	return map[string]string{
		yes:     "One party alone can stop the service.",
		no:      "No party alone can stop the service.",
		unknown: "It is not known whether one party alone can stop the service.",
	}[v.Answer]
}

// judge gives the worse of the answers for hosts and for members, with the reasons that lead to it.
func judge(view *seats.View, members margins.Margin, voting rules.Voting) verdict {
	reasons := map[string][]string{}
	answer, reason := judgeHosts(view)
	reasons[answer] = append(reasons[answer], reason)
	answer, reason = judgeMembers(members, voting)
	reasons[answer] = append(reasons[answer], reason)
	for _, answer = range []string{yes, unknown, no} {
		if len(reasons[answer]) > 0 {
			break
		}
	}
	return verdict{Answer: answer, Reasons: reasons[answer], Limits: verdictLimits}
}

func judgeHosts(view *seats.View) (answer, reason string) {
	if view.Primary == "" {
		return unknown, "No primary has confirmed which nodes respond."
	}
	byKey := map[string][]string{} // one key can have several certificates, and so several seats
	seated := 0
	for _, s := range view.Standings() {
		if s.State == seats.Voting {
			key := cmp.Or(s.HostKey, string(s.HostID))
			byKey[key] = append(byKey[key], s.Name)
			seated++
		}
	}
	var most []string
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		if len(byKey[key]) > len(most) {
			most = byKey[key]
		}
	}
	seatless := 0
	for _, id := range view.Seatless() {
		if view.Heard[id] {
			seatless++
		}
	}
	working := seated + seatless
	quorum := len(view.Voters)/2 + 1
	if view.WritesWait != nil {
		quorum = max(quorum, view.WritesWait.Needed) // see checkVoters
	}
	spare := working - quorum
	count := fmt.Sprintf("Writes need %d of the %s", quorum, command.Counted(working, "responding voter"))
	switch {
	case spare < 0:
		return yes, fmt.Sprintf("Writes need %d voters, and too few respond.", quorum)
	case spare == 0:
		return yes, count + ", so each of their hosts is needed."
	case spare < len(most):
		return yes, count + ", and one key has the seats " + strings.Join(most, ", ") + "."
	case spare < len(most)+seatless:
		return unknown, count + ", and one host may also run the nodes without a seat."
	}
	return no, count + "."
}

func judgeMembers(m margins.Margin, voting rules.Voting) (answer, reason string) {
	switch {
	case voting != rules.Seats:
		return unknown, "The constitution does not count votes with the shipped seats/resolve.js."
	case m.Recovery() < 0:
		return yes, "Too few members are active to recover the service."
	case m.Votes == 0:
		return yes, fmt.Sprintf("Votes need %d of %s, so one member can block each vote and each recovery.", m.Majority, command.Counted(m.Voters, "active member"))
	case m.Shares == 0:
		return yes, "One member can block each recovery by withholding a share."
	}
	return no, "Votes and recoveries can do without any one member."
}
