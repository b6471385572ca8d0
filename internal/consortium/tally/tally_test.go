package tally

import (
	"os"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/constitutions"
	"synod/internal/base/sha256hex"
	"synod/internal/consortium/rules"
	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
)

type ballots = map[synod.MemberID]string

const (
	yes    = client.BallotFor
	no     = client.BallotAgainst
	script = "export function vote(p) { return p.length > 9 }"
)

// electorate has an operator, and a member for each letter. Those in lower case are not active.
func electorate(constitution, letters string) *Electorate {
	e := &Electorate{Constitution: constitution, Rules: rules.Of(constitution)}
	e.Members = []Member{{ID: "op", Name: "op", Active: true, Data: []byte(`{"is_operator":true}`)}}
	for _, letter := range letters {
		e.Members = append(e.Members, Member{ID: synod.MemberID(letter), Name: string(letter), Active: letter < 'a'})
	}
	return e
}

func fileText(path string) string { return string(testkit.Must(os.ReadFile(path))) }

func TestOpenProposals(t *testing.T) {
	managed, old := constitutions.Managed(), fileText("../rules/testdata/managed-0.3.0.txt")
	body := []byte(`{"actions":[{"name":"set_user"}]}`)
	only := func(text []byte) string { return digestBallotStart + sha256hex.Sum(text) + digestBallotEnd }
	for _, test := range []struct {
		rules, members string
		ballots        ballots
		want           string
	}{
		{managed, "ABC", ballots{"A": only(body), "B": only(nil)}, "for: A; against: B; missing: C; needs 2 in favour"},
		{managed, "AB", ballots{"op": yes, "X": yes}, "for: none; against: none; missing: A, B; not counted: X [no longer a member], op [has no vote]; needs 2 in favour"},
		{managed, "ABc", nil, "for: none; against: none; missing: A, B, c [not active yet]; needs 2 in favour"},
		{managed, "Ab", nil, "for: none; against: none; missing: A, b [not active yet]"},
		{old, "Ab", nil, "for: none; against: none; missing: A, b [not active yet]; needs 1 in favour"},
		{old, "ABC", ballots{"A": yes, "B": no, "C": no}, "for: A; against: B, C; missing: none; " + CannotPassText},
		{old, "ABCD", ballots{"B": no, "C": no}, "for: none; against: B, C; missing: A, D; " + CannotPassText},
		{old, "ABC", ballots{"A": script, "B": no}, "for: none; against: B; missing: C; unclear: A [ballot is a script]; needs 2 in favour"},
		{constitutions.Default(), "ABC", ballots{"op": yes}, "for: op; against: none; missing: A, B, C; needs 3 in favour"},
		{constitutions.Veto(), "AB", ballots{"A": yes}, "for: A; against: none; missing: B, op; needs 2 in favour"},
		{constitutions.OperatorProvisioner(), "A", nil, "for: none; against: none; missing: A; needs 1 in favour"},
		{"export function resolve() {}", "ABC", ballots{"A": no, "B": no}, "for: none; against: A, B; missing: C"},
	} {
		got := electorate(test.rules, test.members).Count(tables.ProposalInfo{State: tables.ProposalOpen, Ballots: test.ballots}, body)
		if got.String() != test.want {
			t.Errorf("got  %s\nwant %s", got, test.want)
		}
	}
	e := electorate(old, "Abc")
	e.Founders = map[synod.MemberID]bool{"b": true, "c": false}
	if got := e.Needed([]byte(`{"actions":[{"name":"remove_member"}]}`)); got != 2 {
		t.Errorf("a change of members under 0.3.0 needs %d votes, want 2", got)
	}
}

func TestAcceptedProposalHasTheResultsAndMembersOfItsTime(t *testing.T) {
	body := []byte(`{"actions":[{"name":"remove_member","args":{"member_id":"X"}}]}`)
	info := tables.ProposalInfo{
		State: tables.ProposalAccepted, Ballots: ballots{"A": script, "B": script, "X": yes},
		FinalVotes: map[synod.MemberID]bool{"A": true, "X": true}, VoteFailures: map[synod.MemberID]tables.Failure{"B": {}},
	}
	got := electorate(constitutions.Managed(), "ABc").before(info, body).Count(info, body).String()
	if want := "for: A, X; against: none; missing: none; unclear: B [ballot failed]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestNoOfAReplacedKeyStaysANo(t *testing.T) {
	for _, x := range []struct {
		final map[synod.MemberID]bool
		want  string
	}{
		{nil, "for: A; against: X; missing: B"},
		{map[synod.MemberID]bool{"A": true, "X": false}, "for: A; against: X; missing: B"},
		{map[synod.MemberID]bool{"A": true}, "for: A; against: none; missing: B; not counted: X [no longer a member]"},
	} {
		info := tables.ProposalInfo{State: tables.ProposalDropped, Ballots: ballots{"A": yes, "X": no}, FinalVotes: x.final}
		got := electorate(constitutions.Managed(), "AB").withVoters(info).Count(info, nil).String()
		if got != x.want {
			t.Errorf("got %s, want %s", got, x.want)
		}
	}
}

func TestNamesCannotBeConfused(t *testing.T) {
	e := &Electorate{Members: []Member{{ID: "1", Name: "West"}, {ID: "2", Name: "west "}, {ID: "3", Name: "A,\nB"}, {ID: "4"}, {ID: "5", Name: "none"}}}
	for id, want := range map[synod.MemberID]string{"1": "West (1)", "2": "west (2)", "3": `"A, B"`, "4": "4", "5": "none (5)"} {
		if got := e.Names()[id]; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestUpgradeNeverLocksANetwork(t *testing.T) {
	first := fileText("../../../e2e/managed/testdata/release-0.1.0/data/networks/bank/nodes/0/constitution.js")
	for members, refused := range map[string]bool{"ABc": false, "ABcd": true, "Ac": true} {
		u := testkit.Must(electorate(first, members).Upgrade())
		if (u.Refusal != "") != refused || !strings.Contains(strings.Join(u.Changes, ""), "begin to count in every vote: c") {
			t.Errorf("%s: got %q and the refusal %q", members, u.Changes, u.Refusal)
		}
	}
}

func TestPortalWritesTheBallotThatIsRead(t *testing.T) {
	if !strings.Contains(fileText("../../../portal/src/intents.ts"), "`"+BallotForText("${digest}")+"`") {
		t.Error("acceptBallot has changed: teach SideOf the new script, and keep the old one")
	}
}
