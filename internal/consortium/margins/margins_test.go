package margins

import (
	"context"
	"encoding/json"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/constitutions"
	"synod/internal/consortium/genesis"
	"synod/internal/consortium/rules"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

// stateOf makes an open service under the managed constitution. Each letter is a member, named m0, m1 and so on:
// p is a participant, o an owner, n a non-participant, and k has no encryption key. x is an operator, and X one
// with a share. i is an inactive participant, and f an inactive founder.
func stateOf(letters string, threshold int) State {
	s := State{Threshold: threshold, Status: tables.ServiceOpen, Rules: rules.Rules{Voting: rules.Managed, CountsFounders: true, ReplacesKeys: true}}
	for i, letter := range letters {
		m := Member{Founder: letter == 'f', Role: map[rune]tables.RecoveryRole{'o': tables.RecoveryOwner, 'n': tables.RecoveryNonParticipant}[letter]}
		m.Name = fmt.Sprint("m", i)
		m.ID = synod.MemberID(m.Name)
		m.Active = !strings.ContainsRune("if", letter)
		m.HasEncryptionKey = !strings.ContainsRune("kx", letter)
		if strings.ContainsRune("xX", letter) {
			m.Data = operatorData
		}
		s.Members = append(s.Members, m)
	}
	return s
}

func randomMembers(r *rand.Rand) string {
	const kinds = "pppppponkxXif"
	letters := make([]byte, 1+r.IntN(8))
	for i := range letters {
		letters[i] = kinds[r.IntN(len(kinds))]
	}
	return string(letters)
}

// TestMarginsAgreeWithBruteForce tries each set of members who keep their keys.
func TestInactiveMembersCountWithSeatsOnlyUntilTheOpening(t *testing.T) {
	s := State{Threshold: 1, Rules: rules.Of(constitutions.Seats()), Members: make([]Member, 4)}
	s.Members[0].Active = true
	s.Members[1].mayBeFounder = true
	s.Members[2].mayBeFounder = true
	s.Members[3].Active = true
	s.Members[3].Data = []byte(`{"is_operator":true}`)
	for status, want := range map[tables.ServiceStatus]int{tables.ServiceOpening: 2, tables.ServiceOpen: 1} {
		s.Status = status
		got := s.Margin()
		if got.Majority != want || got.Voters != 1 || len(s.assumptions()) > 0 {
			t.Errorf("%s: got %+v and %q, want a majority of %d without assumptions", status, got, s.assumptions(), want)
		}
	}
}

func TestMarginsAgreeWithBruteForce(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // repeatable cases
	for range 3000 {
		letters := randomMembers(r)
		s := stateOf(letters, 1+r.IntN(5))
		voting, counted := "ponk", "ponkf"
		if r.IntN(2) == 0 {
			s.Rules = rules.Rules{Voting: rules.Default}
			voting, counted = "ponkxX", "ponkxX"
		}
		count := func(set uint, kinds string) (n int) {
			for i, letter := range letters {
				if set>>i&1 == 1 && strings.ContainsRune(kinds, letter) {
					n++
				}
			}
			return n
		}
		all := uint(1)<<len(letters) - 1
		votes, shares, recovery, openers := len(letters), len(letters), len(letters), 0
		for kept := range all + 1 {
			size := bits.OnesCount(kept)
			survived := len(letters) - size - 1
			passes := 2*count(kept, voting) > count(all, counted)
			opens := count(kept, "o") > 0 || count(kept, "pX") >= s.Threshold
			if !passes {
				votes = min(votes, survived)
			}
			if !opens {
				shares = min(shares, survived)
			}
			if !passes || !opens {
				recovery = min(recovery, survived)
			}
			if opens && (openers == 0 || size < openers) {
				openers = size
			}
		}
		m := s.Margin()
		if m.Votes != votes || m.Shares != shares || m.Recovery() != recovery || m.Openers != openers {
			t.Fatalf("%s under %s: got %#v, want votes %d, shares %d, recovery %d, openers %d", letters, s.Rules.Voting, m, votes, shares, recovery, openers)
		}
	}
}

type proposal = []tables.ProposedAction

func action(name, format string, a ...any) tables.ProposedAction {
	return tables.ProposedAction{Name: name, Args: fmt.Appendf(nil, "{"+format+"}", a...)}
}

func remove(id string) tables.ProposedAction { return action("remove_member", `"member_id":%q`, id) }

func setThreshold(n int) tables.ProposedAction {
	return action("set_recovery_threshold", `"recovery_threshold":%d`, n)
}

func add(t *testing.T, name, more string) tables.ProposedAction {
	t.Helper()
	key, err := identity.NewKey(identity.Secp384r1)
	if err != nil {
		t.Fatal(err)
	}
	der, err := identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=" + name, NotBefore: time.Now(), Days: 1})
	if err != nil {
		t.Fatal(err)
	}
	return action("set_member", `"cert":%q,"encryption_pub_key":"key"%s`, identity.CertPEM(der), more)
}

func TestActivationProposesTheThresholdUnderEarlierRules(t *testing.T) {
	for letters, want := range map[string]int{"ipp": 2, "ip": 2, "ipi": 2, "ik": 0, "ppp": 0, "ipppp": 3} {
		got := stateOf(letters, 1).RaiseAfter([]synod.MemberID{"m0"})
		if got != want {
			t.Errorf("%s: got %d, want %d", letters, got, want)
		}
	}
}

func TestReportForeseesTheRiseOfTheThreshold(t *testing.T) {
	west := add(t, "West", "")
	for name, c := range map[string]struct {
		state   State
		actions proposal
		want    int
	}{
		"second holder":       {stateOf("px", 1), proposal{west}, 2},
		"two at once":         {stateOf("ppx", 1), proposal{west, add(t, "East", "")}, 3},
		"higher already":      {stateOf("pppp", 4), proposal{west}, 4},
		"chosen after":        {stateOf("px", 1), proposal{west, setThreshold(1)}, 1},
		"chosen before":       {stateOf("px", 1), proposal{setThreshold(1), west}, 1},
		"no share":            {stateOf("pp", 1), proposal{add(t, "West", `,"recovery_role":"NonParticipant"`)}, 1},
		"new key":             {stateOf("ppp", 1), proposal{add(t, "m0", `,"replaces":"m0"`), remove("m0")}, 1},
		"new key, with share": {stateOf("kp", 1), proposal{add(t, "m0", `,"replaces":"m0"`), remove("m0")}, 2},
	} {
		c.state.Rules = rules.Of(constitutions.Managed())
		r := c.state.Report(c.actions)
		if r.After == nil || r.After.Threshold != c.want || r.Fit != 0 {
			t.Errorf("%s: got %+v, want a threshold of %d without a further action", name, r, c.want)
		}
	}
}

func TestAdmissionNeverLowersTheThresholdOrFails(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4)) //nolint:gosec // repeatable cases
	west := add(t, "West", "")
	for range 1000 {
		letters := randomMembers(r)
		s := stateOf(letters, 1+r.IntN(5))
		fit := s.Fit(proposal{west})
		active := strings.Count(letters, "p") + strings.Count(letters, "X")
		if fit != 0 && (fit <= s.Threshold || fit > active) {
			t.Fatalf("%s with a threshold of %d: got %+v", letters, s.Threshold, fit)
		}
	}
}

func TestGrowingNetworkReachesTheThresholdOfAFoundedOne(t *testing.T) {
	for size := 3; size < 12; size++ {
		grown := stateOf("px", 1).Invited(make([]string, size-1), true).After
		founded := Founding(size, size, constitutions.Managed()).Now
		first := genesis.Network{Founders: slices.Repeat([]genesis.Member{{EncryptionKey: "key"}}, size)}
		if *grown != founded || founded.Threshold != first.Threshold() {
			t.Errorf("%d members: got %v, want %v", size, grown, founded)
		}
	}
}

func TestReportWarnsOfEachTrapAndOfNothingElse(t *testing.T) {
	west := add(t, "West", "")
	replacement := proposal{add(t, "m0", `,"replaces":"m0"`), remove("m0")}
	foreign := stateOf("ppp", 3)
	foreign.Rules = rules.Of("export function resolve() {}")
	for name, c := range map[string]struct {
		state    State
		actions  proposal
		text     string
		warnings int
		fit      int
	}{
		"three members":           {stateOf("pppx", 2), nil, "survives 1 lost key for votes (2 of 3 needed) and 1 for recovery shares (2 of 3 needed)", 0, 0},
		"second member":           {stateOf("px", 1), proposal{west}, "Add a third member", 2, 0},
		"third member":            {stateOf("ppx", 1), proposal{west}, "Raise the recovery threshold to 2", 1, 2},
		"third with threshold":    {stateOf("ppx", 1), proposal{west, setThreshold(2)}, "Until West has joined, the network survives 0 lost keys", 0, 0},
		"two admissions at once":  {stateOf("pppx", 1), nil, "each of the 3 holders", 1, 2},
		"overtaken admission":     {stateOf("ppppx", 3), proposal{west, setThreshold(2)}, "lowers the recovery threshold from 3 to 2", 1, 0},
		"threshold too early":     {stateOf("px", 1), proposal{west, setThreshold(2)}, "cannot be 2", 0, 0},
		"removal at n of n":       {stateOf("ppp", 3), proposal{remove("m0")}, "Lower the recovery threshold to 2 before", 0, 2},
		"removal beside an owner": {stateOf("ppo", 2), proposal{remove("m0")}, "only 1 would be left", 0, 1},
		"removal to n of n":       {stateOf("pppp", 3), proposal{remove("m0")}, "Lower the recovery threshold to 2, or", 1, 2},
		"healthy removal":         {stateOf("pppp", 3), proposal{setThreshold(2), remove("m0")}, "After this change, the network survives 1 lost key", 0, 0},
		"last share":              {stateOf("pkk", 1), proposal{remove("m0")}, "last recovery share", 0, 0},
		"operator's share":        {stateOf("kkkX", 1), nil, "The operator can open", 2, 0},
		"inactive founder":        {stateOf("pppf", 3), nil, "Ask m3 to join", 1, 0},
		"replacement":             {stateOf("ppp", 2), replacement, "After this change, the network survives 1 lost key", 0, 0},
		"replacement at n of n":   {stateOf("ppp", 3), replacement, "After this change", 1, 0},
		"foreign replacement":     {foreign, replacement, "only 2 would be left", 0, 0},
		"foreign constitution":    {foreign, nil, "is not recognised", 1, 0},
		"same name":               {stateOf("pppp", 3), proposal{add(t, "M1", "")}, "synod member replace", 1, 0},
		"voter becomes operator":  {stateOf("ppp", 2), proposal{action("set_member_data", `"member_id":"m0","member_data":{"is_operator":1}`)}, "no proposal passes", 1, 0},
		"disguised threshold":     {stateOf("ppp", 2), proposal{action("set_service_configuration", `"recovery_threshold":3.0,"Recovery_threshold":2`)}, "(3 of 3 needed)", 1, 0},
		"unreadable certificate":  {stateOf("ppp", 2), proposal{action("set_member", `"cert":7`)}, "cannot be read", 1, 0},
	} {
		r := c.state.Report(c.actions)
		text := fmt.Sprint(r.Lines, r.Warnings, r.Refusal)
		if !strings.Contains(text, c.text) || len(r.Warnings) != c.warnings || r.Fit != c.fit {
			t.Errorf("%s: got %s and threshold %d, want %q, %d warnings and %d", name, text, r.Fit, c.text, c.warnings, c.fit)
		}
	}
	r := stateOf("pp", 1).Report(proposal{action("set_user", "")})
	if len(r.Lines)+len(r.Warnings) > 0 {
		t.Errorf("got %+v, want nothing about a new user", r)
	}
}

// The portal leaves out what a change does not make worse. It goes by the order of the lines and by Standing,
// and portal/src/network/margins.test.ts tests that with these reports.
func TestPortalIsTestedWithRealReports(t *testing.T) {
	west := add(t, "West", "")
	foreign := stateOf("pppp", 3)
	foreign.Rules = rules.Of("export function resolve() {}")
	got, err := json.MarshalIndent(map[string]Report{
		"no change":               stateOf("pp", 1).Report(nil),
		"nothing worse":           stateOf("pp", 1).Report(proposal{add(t, "m0", `,"replaces":"m0"`), remove("m0")}),
		"one spare key less":      stateOf("ppp", 2).Report(proposal{setThreshold(3)}),
		"one more holder":         stateOf("pp", 1).Report(proposal{west}),
		"a namesake":              stateOf("pppp", 3).Report(proposal{add(t, "M1", "")}),
		"an unknown constitution": foreign.Report(proposal{west}),

		"no spare key until the new member joins": stateOf("ppp", 2).Report(proposal{west, remove("m0")}),
	}, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	want, err := os.ReadFile("testdata/reports.json")
	if err != nil || string(got) != strings.TrimSpace(string(want)) {
		t.Errorf("testdata/reports.json differs (%v): replace it with this, and run the portal's tests:\n%s", err, got)
	}
}

func TestReadSaysWhatItAssumesOfFounders(t *testing.T) {
	responses := map[string]string{
		"service/info":    `{"status":"Open","configuration":{"recoveryThreshold":1}}`,
		"service/members": `{"value":[{"memberId":"a","status":"Active"},{"memberId":"b","status":"Accepted","memberData":{"name":"West\n\u001b"}}]}`,
	}
	read := func(_ context.Context, path string, out any) error {
		if text, ok := out.(*[]byte); ok {
			*text = []byte(constitutions.Managed())
			return nil
		}
		return json.Unmarshal([]byte(responses[path]), out)
	}
	s, err := Read(t.Context(), read)
	text := fmt.Sprint(s.Report(nil).Lines)
	if err != nil || !strings.Contains(text, "a majority is 2") || strings.ContainsAny(text, "\n\x1b") {
		t.Errorf("got %q, %v, want the assumption, without control characters", text, err)
	}
	s.SetFounders(map[synod.MemberID]bool{"b": true})
	if r := s.Report(nil); len(r.Lines) != 1 || r.Now.Votes != -1 {
		t.Errorf("got %+v, want no majority and no assumption", r)
	}
	responses["service/info"] = "{}"
	_, err = Read(t.Context(), read)
	if err == nil {
		t.Error("got margins without a threshold")
	}
}

// setAgain returns a state in which the member m0 has the certificate of an action.
func setAgain(t *testing.T, letters string, threshold int, constitution string) (State, proposal) {
	again := add(t, "m0", "")
	s := stateOf(letters, threshold)
	s.Rules = rules.Of(constitution)
	s.Members[0].ID = identity.MemberIDOf(identity.CertsDER([]byte(argumentsOf(again).text("cert")))[0])
	return s, proposal{again}
}

func TestARepeatedAdmissionStillRaisesTheThreshold(t *testing.T) {
	s, again := setAgain(t, "ip", 1, constitutions.Default())
	got := s.Report(again).After.Threshold
	if got != 2 {
		t.Errorf("got a threshold of %d, want 2", got)
	}
}

func TestOnlyEarlierRulesSuspendAMemberWhoIsSetAgain(t *testing.T) {
	for _, keepsVoters := range []bool{true, false} {
		s, again := setAgain(t, "kp", 1, constitutions.Default())
		s.Rules.KeepsVoters = s.Rules.KeepsVoters && keepsVoters
		r := s.Report(again)
		warns := strings.Contains(strings.Join(r.Warnings, " "), "m0 must join again")
		if warns == keepsVoters || (r.Until == nil) != keepsVoters || r.After.Threshold != 2 {
			t.Errorf("the rules keep voters: %t; got %+v", keepsVoters, r)
		}
	}
}
